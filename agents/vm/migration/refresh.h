/* refresh.h - ends every irregular migration by making Pacemaker probe the VM.
 *
 * Pacemaker deduces a VM's host from the recorded migrate_to, and answers every irregular record by
 * stopping the VM on both hosts (unpack_migrate_to_failure() in lib/pengine/unpack.c, and
 * pcmk__primitive_create_actions()).  So the agent erases the VM's history on both hosts while its
 * action still runs.  That aborts the transition, the controller records no result of the action
 * (process_lrm_event() in daemons/controld/controld_execd.c), and the next transition probes.  The
 * stops of the VM's storage and of resources that are ordered after it wait for those probes
 * (add_probe_orderings_for_stops()).  Until then the record of migration/destination.h guards
 * against a second copy.
 *
 * migrate_to refreshes unless it has succeeded undisturbed.  What it misses ends in a stop or a
 * start, and these refresh instead of acting.  They then exit with success, because the DC would
 * count a failure although it is not recorded (update_failcount()).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_MIGRATION_REFRESH_H
#define VRMS_AGENTS_VM_MIGRATION_REFRESH_H

#include "agents/vm/cluster.h"

/* Refreshes the resource on this host and on those of the record.  `host` is where the VM runs.
 *
 * Returns true when the action's result will be dropped.  The action then has to end at once,
 * because the result counts again if a new DC orders another action first.  Otherwise it logs why
 * Pacemaker has to get the true result. */
bool vrms_vm_refresh(const struct vrms_vm *vm, const char *host);

/* Refreshes at the end of migrate_to, when no other VM is being copied or a host is lost.  The
 * probe cannot come earlier, and until then Pacemaker would take the VM for stopped: it would shut
 * down without it, and crm would delete its resource. */
bool vrms_vm_refresh_after_others(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster,
				  const char *host);

/* Returns whether the guest is on this host and healthy, as far as that can be seen. */
bool vrms_vm_is_well(const struct vrms_vm *vm, const struct vrms_vm_look *look);

/* Returns whether the VM has migrated away without a migrate_to that saw it, as with virsh. */
bool vrms_vm_has_left_unseen(const struct vrms_vm *vm, const struct vrms_vm_look *look);

/* Returns whether this recurring monitor runs between a migrate_to and its stop.  The controller
 * cancels only the monitors that it has begun itself (do_lrm_rsc_op()), so that happens on a remote
 * host whose connection has moved. */
bool vrms_vm_is_late_monitor(const struct vrms_vm *vm, const struct vrms_vm_look *look);

/* Finds the new host of such a VM, records it and refreshes.  Returns whether Pacemaker may now be
 * told that the VM does not run here. */
bool vrms_vm_follow(struct vrms_vm *vm);

/* Refreshes if the VM is well or has migrated away, and Pacemaker has not seen the end of that
 * migration.  Returns true in that case.  A guest is spared only once for each migration, so a stop
 * that is really wanted takes effect after the probe. */
bool vrms_vm_refresh_if_unsettled(struct vrms_vm *vm, const struct vrms_vm_look *look);

#endif
