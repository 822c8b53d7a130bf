/* migration.h - the steps that every command shares when it moves a running VM: the checks before
 * the move, and following its live migration to the end.
 *
 * To Pacemaker a migrate_to that fails, refused or aborted, is a reason to stop the VM on both
 * hosts and start it anew (unpack_migrate_to_failure() in lib/pengine/unpack.c).
 * ocf:vrms:VirtualMachine prevents that: it records the failure (pacemaker/cib_migration.h),
 * deletes the move constraint, and has the VM probed.  A command aborts only the migrations for
 * which the agent can do so, and lets the others finish.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_MIGRATION_H
#define VRMS_CLI_DOMAIN_MIGRATION_H

#include "cli/domain/lookup.h"

/* A move constraint expires after this time, unless the command that follows the move prolongs it.
 */
enum { VRMS_MOVE_LIFE_S = 1800 };

/* The caller fills in the members up to `problems`, and zeroes the others. */
struct vrms_vm_move {
	struct vrms_managed_vm *vm;
	const char *placed; /* the id of the resource or group that has the move constraint */
	const char *from, *to;
	const char *until; /* the end date of the constraint that "vrms vm migrate" has simulated */
	bool is_cold;      /* the VM is stopped and started */
	bool brings_storage; /* the target need not have the VM's disks and networks yet */
	json_t *taken_pages; /* NULL, or an object that the checks of simultaneous moves share */
	json_t *connections; /* NULL, or such an object for the connections that have worked */
	json_t *problems;    /* an array, to which the checks append messages */
	json_t *source_info, *source_fit; /* the source's answers to "look" and "fit" */
	bool is_target_unreachable;
	bool is_copied; /* The guest is on the target, although Pacemaker may not know that yet. */
	bool has_arrived, was_restarted;
	const char *failure;        /* why the migration failed; NULL: no failure is known */
	int failures;               /* how many the agent has recorded during this move */
	int64_t attempts, failed_s; /* from the agent's last record of a failure */
	const char *start;          /* identifies the VM's last start before the move */
	int size_mib;
};

/* Moves that Pacemaker has been asked for at the same time.  The caller fills in the members up to
 * `context`, and zeroes the others. */
struct vrms_vm_moves {
	struct vrms_vm_move *rows;
	int count;
	json_t *online;  /* the caller's object for vrms_vm_check_members() */
	bool is_standby; /* A standby causes the moves, so they cannot be withdrawn. */
	int64_t step_ms; /* Unless this is 0, each arrival gives the task so much time again. */
	/* This may be NULL, and is called at each poll.  After -EAGAIN or -ECANCELED the migrations
	 * under way finish, and no other one begins. */
	int (*go_on)(struct vrms_vm_moves *moves);
	void *context;
	const char *lost;       /* a host that was lost meanwhile, or NULL */
	bool needs_constraints; /* The end was not seen, so the constraints have to stay. */
	bool is_ending, aborts, is_under_way, is_held;
	int64_t began_ms, shown_ms;
};

/* Returns whether the VM keeps running if its migration between these hosts fails or is aborted. */
bool vrms_vm_survives_abort(const struct vrms_cib *cib, int resource, const char *from,
			    const char *to);

/* Returns whether the VM is in a group, or has a colocation, an order or a ticket.  With the agent
 * of VRMS 0.3 or older on the source, such a VM may not survive an abort either. */
bool vrms_vm_has_relations(const struct vrms_cib *cib, int resource);

/* Returns -EHOSTDOWN when a host that was online at the last call is not now, and otherwise 0.
 * online: an object, empty at first, in which the nodes are remembered. */
VRMS_MUST_CHECK int vrms_vm_check_members(const struct vrms_cib *cib, json_t *online,
					  struct vrms_error *error);

/* Returns the kind of the VM's libvirt job, or NULL if it has none.  A host that does not answer
 * also gives NULL, which the check of the source reports. */
const char *vrms_vm_move_query_job(struct vrms_task *task, const struct vrms_vm_move *move);

/* Waits while the VM has a libvirt job, such as a backup, which a move would cancel.
 * Returns 1 when it has waited, 0 when there was no job, -EINTR, VRMS_TASK_NOT_SO (the time-out)
 * or -EHOSTDOWN (a host has left). */
VRMS_MUST_CHECK int vrms_vm_move_await_job(struct vrms_task *task, const struct vrms_vm_move *move,
					   json_t *online);

/* Notes the problems that keep the VM from leaving its host.  -EIO: that host does not answer. */
VRMS_MUST_CHECK int vrms_vm_move_check_source(struct vrms_task *task, struct vrms_vm_move *move);

/* Notes the problems that keep the VM from arriving on `to`.  The source must have been checked
 * first. */
void vrms_vm_move_check_target(struct vrms_task *task, struct vrms_vm_move *move);

/* Follows live migrations until each has ended.  The task's CIB must date from before the change
 * that asks for them.  After a failure or the loss of a host, it withdraws the moves that have not
 * begun.
 *
 * may_abort: a signal or the time-out aborts the migrations; otherwise they go on.
 * Returns 0 when all VMs have arrived, also if a host was lost; -EHOSTDOWN when one has not, and a
 * host was lost; -EREMOTEIO when a migration has failed or a VM was restarted; -EINTR; -ETIMEDOUT;
 * VRMS_TASK_NOT_SO when Pacemaker is idle and has not moved a VM; or another negative errno.
 */
VRMS_MUST_CHECK int vrms_vm_moves_follow(struct vrms_task *task, struct vrms_vm_moves *moves,
					 bool may_abort);

#endif
