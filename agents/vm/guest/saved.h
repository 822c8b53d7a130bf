/* saved.h - implements the parameter `snapshot`, with which a stop saves the guest's memory to a
 * file and the next start resumes from that file.
 *
 * A guest that resumed with memory that is older than its disks would destroy its file systems. So
 * each file is used at most once, and only if no image file has changed since it was saved.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_GUEST_SAVED_H
#define VRMS_AGENTS_VM_GUEST_SAVED_H

#include <stdbool.h>
#include <stdint.h>

#include "agents/vm/vm.h"

/* Saves the guest's memory, which also stops the VM.
 *
 * deadline_ms: the limit for libvirt, on the call's clock.
 * Returns false when `snapshot` is not set, or after a failure, which is logged. */
bool vrms_vm_save_memory(struct vrms_vm *vm, const struct vrms_domain_id *id, int64_t deadline_ms);

/* Starts the VM of this name from its saved memory and deletes the file.  A file that is older than
 * one of the VM's images is renamed and not used.
 *
 * Returns 1 when the VM runs, 0 when there is no usable memory, or a negative errno of the files or
 * of libvirt. */
VRMS_MUST_CHECK int vrms_vm_restore_memory(struct vrms_vm *vm, const char *name,
					   struct vrms_error *error);

#endif
