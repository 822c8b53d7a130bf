/* vm_saved.h - the parameter `snapshot`: a stop saves the guest's memory, a start goes on from it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_VM_SAVED_H
#define VRMS_AGENTS_VM_VM_SAVED_H

#include <stdbool.h>
#include <stdint.h>

#include "agents/vm/vm.h"

/* Saves the memory, which ends the machine.
 *
 * deadline_ms: on the call's clock, for libvirt.
 * Returns false when `snapshot` is not set, or after a failure, which is logged.
 */
bool vrms_vm_save_memory(struct vrms_vm *vm, const struct vrms_domain_id *id, int64_t deadline_ms);

/* Starts the machine of this name from its saved memory, which is used up by that.  Memory that is
 * older than an image file is set aside.
 *
 * Returns 1: it runs; 0: there is no memory to go on from; or -errno of the files and of libvirt.
 */
VRMS_MUST_CHECK int vrms_vm_restore_memory(struct vrms_vm *vm, const char *name,
					   struct vrms_error *error);

#endif
