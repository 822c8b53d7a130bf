/* volumes.h - maps, unmaps and extends the disks that a VM has on shared volume groups
 * (lvm/mapping.h).
 *
 * A volume has to be mapped on a host before QEMU can open it there, so a start and a migration map
 * it first.  The functions about a lack of space also serve VMs without such disks.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_DISKS_VOLUMES_H
#define VRMS_AGENTS_VM_DISKS_VOLUMES_H

#include <stdbool.h>

#include "agents/vm/vm.h"
#include "lvm/mapping.h"

/* Maps the volumes of `config`, including those in backing chains.  `use` protects them until QEMU
 * has opened them.  It refuses what vrms_lv_use_for_start() refuses.  Returns 0 or -EIO. */
VRMS_MUST_CHECK int vrms_vm_map_volumes(const struct vrms_vm *vm, struct vrms_lv_use *use,
					struct vrms_error *error);

/* Asks vrmsd on the migration's target to map the volumes of the running domain.
 * Returns 0 or -EIO. */
VRMS_MUST_CHECK int vrms_vm_map_volumes_on_target(struct vrms_vm *vm, const char *uuid,
						  struct vrms_error *error);

/* Undoes that after a migration that has failed.  A failure is logged. */
void vrms_vm_unmap_volumes_on_target(struct vrms_vm *vm, const char *uuid);

/* Unmaps the volumes that `config` names after a stop.  A failure is only logged, because a failed
 * stop would have the host fenced, and a mapping that stays does not justify that. */
void vrms_vm_unmap_volumes(const struct vrms_vm *vm);

/* Returns whether the VM is paused only because its storage of any kind is full.  That is never a
 * failure, because no other host has more space. */
bool vrms_vm_lacks_space(const struct vrms_vm *vm, const struct vrms_vm_look *look);

/* Handles a VM that an I/O error has paused.  Returns true when lack of space is the only cause.
 * In that case full volumes have been extended as far as possible, and the VM has been resumed. */
bool vrms_vm_retry_full_disks(struct vrms_vm *vm, const struct vrms_domain_id *id);

#endif
