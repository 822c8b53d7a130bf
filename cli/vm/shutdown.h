/* shutdown.h - shuts guests down before Pacemaker's stop action begins.
 *
 * Pacemaker begins no fence and no recovery while a stop action waits for a guest.  So the command
 * holds the resource in maintenance, asks the guest itself, and releases the resource when the
 * guest is off; the stop action then only cleans up.  The hold has an end date, so Pacemaker
 * finishes the stop when the command dies.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_SHUTDOWN_H
#define VRMS_CLI_VM_SHUTDOWN_H

#include "cli/domain/commit.h"

enum { VRMS_SHUTDOWN_MS_MAX = 3600000 }; /* for a guest that keeps writing to its disks */

/* Adds the constraints of a restart for the VMs that have a next_host.  Both have an end date, so a
 * VM comes back by itself if the command dies. */
void vrms_shutdown_add_cycle(struct vrms_task *task, const struct vrms_managed_vm *first,
			     struct vrms_deltas *deltas);

/* Commits the changes that stop the VMs, as vrms_preview_commit() does, and adds a hold for each
 * guest that needs nothing from the agent's stop. */
VRMS_MUST_CHECK int vrms_shutdown_begin(struct vrms_task *task, struct vrms_managed_vm *first,
					struct vrms_deltas *deltas);

/* Shuts the held guests down, in reverse start order, and destroys one that has written nothing to
 * its disks for its stop time-out.  A guest that cannot be asked is left to the agent.  The holds
 * are removed in every case, also after an interrupt.
 *
 * earlier_rc is 0, or an error that the caller has met since vrms_shutdown_begin().  In that case
 * the holds are only removed, and the error is returned. */
VRMS_MUST_CHECK int vrms_shutdown_finish(struct vrms_task *task, struct vrms_managed_vm *first,
					 int earlier_rc);

/* Returns VRMS_TASK_NOT_SO if a guest was destroyed after VRMS_SHUTDOWN_MS_MAX, and otherwise 0. */
VRMS_MUST_CHECK int vrms_shutdown_check_cuts(struct vrms_task *task);

/* Shuts the guests of all the task's VMs down in the same way, but without holds.  If there is such
 * a guest, begin_maintenance() has to put all hosts into maintenance instead. */
VRMS_MUST_CHECK int vrms_shutdown_site(struct vrms_task *task,
				       int (*begin_maintenance)(struct vrms_task *task));

#endif
