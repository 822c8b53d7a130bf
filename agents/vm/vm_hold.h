/* vm_hold.h - keeps Pacemaker from restarting a VM whose migration has failed without harm.
 *
 * Pacemaker answers a failed migrate_to by stopping the VM on both nodes and starting it anew
 * (unpack_migrate_to_failure() in lib/pengine/unpack.c).  Two steps prevent that:
 *
 * - The resource is refreshed on this node while migrate_to still runs.  The controller then
 *   records no result (process_lrm_event() in daemons/controld/controld_execd.c), and a probe
 *   finds the VM running.
 * - A set of meta attributes, the hold, puts the resource into maintenance until the cluster is
 *   idle.  Without it Pacemaker would begin the migration again beside the fail-over, and it also
 *   protects the VM when the refresh comes too late.  The program vm-release removes it.  Should
 *   that program die, a date rule ends the hold.
 *
 * A refresh must never hit a migration that succeeds: Pacemaker would not learn that the VM runs on
 * the target.  So a refresh is requested only while the hold is in force, and no migration begins
 * during that time.  Both steps are safe only in some configurations; vm_obstacle.h decides.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_VM_HOLD_H
#define VRMS_AGENTS_VM_VM_HOLD_H

#include "common/error.h"
#include "pacemaker/cib_hold.h"

enum { VRMS_VM_HOLD_S = 120 };

struct vrms_vm;
struct vrms_vm_cluster;

/* Takes both steps and deletes the move constraint.  The VM must run on this node and nowhere
 * else.  An obstacle, or a step that fails, is logged; Pacemaker then restarts the VM. */
void vrms_vm_hold(const struct vrms_vm *vm, const struct vrms_vm_cluster *cluster,
		  const char *reason);

/* Returns -EBUSY while a hold is in force, and deletes one that has expired.
 *
 * A newly elected DC does not know of the running migrate_to and orders a second one, which may
 * begin after the first has been aborted. */
VRMS_MUST_CHECK int vrms_vm_hold_check(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster,
				       struct vrms_error *error);

#endif
