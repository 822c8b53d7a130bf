/* vm_destination.h - refuses the start of a VM that may run on the target of its last migration.
 *
 * Pacemaker can overlook such a VM (pacemaker/cib_reprobe.h).  A new probe of the target usually
 * comes first, but not if the source is fenced while it is online, or if the connection of a remote
 * target is stopped.  So the source records the migration in the CIB's status section, outside any
 * host's history, and each start reads that record.
 *
 * The record has the target and the transition key of the VM's last operation there.  A start goes
 * on when Pacemaker has run another operation for the VM on the target, or when the target's
 * libvirt says that the VM is not active there.  It also goes on when the CIB shows the target as
 * down and its libvirt does not answer.  Such a host is asked at all because a member on which
 * Pacemaker was stopped looks like a fenced one, and because a migration can arrive after a fence.
 * If the source finds the target down when the migration has succeeded, it records that, and the
 * target's silence then no longer counts.
 *
 * When the record cannot be written or read, the action logs that and goes on, because its failure
 * would stop a VM that is almost always safe.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_VM_DESTINATION_H
#define VRMS_AGENTS_VM_VM_DESTINATION_H

#include "agents/vm/vm.h"

/* Writes the record.  Call it before the migration begins. */
void vrms_vm_destination_record(const struct vrms_vm *vm);

/* Marks the record if the target is down.  Call it when the migration has succeeded. */
void vrms_vm_destination_note_arrival(const struct vrms_vm *vm);

/* Deletes the record.  Call it in migrate_from, or when the target is known not to have the VM. */
void vrms_vm_destination_clear(const struct vrms_vm *vm);

/* Deletes a record whose target is this host.  Call it when a probe or a start finds the VM. */
void vrms_vm_destination_clear_if_here(const struct vrms_vm *vm);

/* Writes an XPath that selects the record only if Pacemaker knows that the VM has arrived on
 * `target`.  The agent of release 0.2.0 does not delete the record there, so the source has to. */
void vrms_vm_destination_select_arrived(const struct vrms_vm *vm, const char *target, char *xpath,
					size_t size);

/* Returns 0 if the VM may start here.  Otherwise it has the target probed, and returns -EBUSY. */
VRMS_MUST_CHECK int vrms_vm_destination_check(struct vrms_vm *vm, struct vrms_error *error);

#endif
