/* destination.h - keeps the record of the host on which a VM may run without Pacemaker's
 * knowledge (pacemaker/cib_migration.h), and refuses a start elsewhere.
 *
 * Until migrate_from has run, only the source's history says that a VM may run on the target, and a
 * fence or a refresh erases it.  The scheduler also overlooks a remote target whose history it
 * reads later (unpack_node_history()), and takes the migrate_from of an earlier migration between
 * the same hosts for the end of the new one (unpack_migrate_to_success()).
 *
 * The record has the target and the transition key of the VM's last operation there.  A start asks
 * the target's libvirt, and goes on if the VM is not active there.  Without an answer it goes on
 * only if Pacemaker has run another operation for the VM on the target, or shows the target as
 * down.  A migration can arrive after a fence, so the source records that, and the target's silence
 * then no longer counts.  The start also asks the other hosts, because virsh may have moved the VM
 * on.
 *
 * A start that cannot read the record logs that and goes on, because a refusal would cost
 * fail-overs.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_MIGRATION_DESTINATION_H
#define VRMS_AGENTS_VM_MIGRATION_DESTINATION_H

#include "agents/vm/cluster.h"

/* Records that the VM may run on `target` from now on.  Returns whether that has succeeded. */
bool vrms_vm_destination_record(const struct vrms_vm *vm, const char *target, bool is_copying);

/* Asks libvirt on the other hosts.  Returns whether one has the VM. */
bool vrms_vm_destination_search(struct vrms_vm *vm, bool skips_down,
				char ret_host[VRMS_VM_NODE_BYTES]);

/* Deletes the record and that of a failure.  Call it in migrate_from. */
void vrms_vm_destination_clear(const struct vrms_vm *vm);

/* Turns this host's migrate_to into a stop if its migrate_from has succeeded.  Call it in the stop.
 *
 * When a clean-up or a new connection later erases the target's history, Pacemaker would take that
 * entry for a partial migration, and restart the VM wherever it is by then.  A deletion would abort
 * the transition (process_op_deletion()), and so make a drain wait for its slowest migration. */
void vrms_vm_destination_close(const struct vrms_vm *vm);

/* Deletes what earlier migrations have left.  Call it when a probe or a start finds the VM here. */
void vrms_vm_destination_clear_if_here(const struct vrms_vm *vm);

/* Returns whether there is a record that has not spared the guest yet, and its target.  It deletes
 * the records that have become needless, and writes one for a source that was lost in its stop. */
bool vrms_vm_destination_is_unsettled(const struct vrms_vm *vm,
				      char ret_target[VRMS_VM_NODE_BYTES]);

/* Returns 0 if the VM may start here, or -EBUSY and the host on which it may run.
 * answer: the result of a query that includes the record, or NULL. */
VRMS_MUST_CHECK int vrms_vm_destination_check(struct vrms_vm *vm, xmlDoc *answer,
					      char ret_target[VRMS_VM_NODE_BYTES],
					      struct vrms_error *error);

#endif
