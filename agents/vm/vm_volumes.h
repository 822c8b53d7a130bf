/* vm_volumes.h - a machine's disks on shared volume groups (lvm/mapping.h).  All of these do
 * nothing for a machine without any.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_VM_VOLUMES_H
#define VRMS_AGENTS_VM_VM_VOLUMES_H

#include <stdbool.h>

#include "agents/vm/vm.h"
#include "lvm/mapping.h"

/* Maps those of config, and keeps them in `use` until QEMU has them open.  Returns 0 or -EIO. */
VRMS_MUST_CHECK int vrms_vm_map_volumes(const struct vrms_vm *vm, struct vrms_lv_use *use,
					struct vrms_error *error);

/* Has the vrmsd of the migration's target map those of the running domain.  Returns 0 or -EIO. */
VRMS_MUST_CHECK int vrms_vm_map_volumes_on_target(struct vrms_vm *vm, const char *uuid,
						  struct vrms_error *error);

/* After the stop.  A failure is logged: a mapping that stays is no reason for a fence. */
void vrms_vm_unmap_volumes(const struct vrms_vm *vm);

/* For a machine that is paused by an I/O error: true when full volumes are the only cause.  They
 * were extended then and the machine runs, or the log says why it waits; no other host has more
 * room. */
bool vrms_vm_extend_full_volumes(struct vrms_vm *vm, const struct vrms_domain_id *id);

#endif
