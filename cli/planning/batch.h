/* batch.h - checks and follows one batch of planned moves in the running cluster.
 *
 * A move that drain, rebalance or place has planned needs the same care as one that an
 * administrator asks for.  So this module takes the steps of "vrms vm migrate"
 * (cli/domain/migration.h) for each running VM of the batch.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_BATCH_H
#define VRMS_CLI_PLANNING_BATCH_H

#include "cli/planning/relocate.h"

/* One move of a plan.  The names are copies, because the model is replaced while the plan is
 * carried out. */
struct vrms_planned_move {
	char *vm, *from, *to; /* `from` is "" for a VM that does not run */
	enum vrms_move_kind kind;
	int batch;
	bool is_cold;
};

/* Returns the name of the node, or "" for none. */
const char *vrms_planned_host(const struct vrms_model *model, int node);

/* Returns the name of some VM that runs on the host, or NULL. */
const char *vrms_planned_vm_on(const struct vrms_model *model, const char *host);

/* A VM that was deleted meanwhile has nowhere to arrive, so its move counts as done. */
bool vrms_planned_move_is_done(const struct vrms_planned_move *move,
			       const struct vrms_model *model);

/* Returns a copy of the moves of planning->outcome.  There are outcome->move_count of them. */
struct vrms_planned_move *vrms_planned_moves_new(const struct vrms_planning *planning);
void vrms_planned_moves_free(struct vrms_planned_move *moves, int count);

/* The caller fills in the members up to `online`, and zeroes the others. */
struct vrms_batch {
	const struct vrms_relocation *steer;
	const struct vrms_planned_move *moves;
	int count; /* 0: the batch consists of the moves that the standby of steer->close causes */
	json_t *online; /* as in struct vrms_vm_moves */
	struct vrms_task task;
	int undone;             /* how many of the VMs have not arrived */
	bool needs_constraints; /* as in struct vrms_vm_moves */
	int turn;               /* counts the questions for a backup */
	int64_t asked_ms;
	json_t *checked; /* as for vrms_batch_check_plan() */
};

/* Reads the cluster's VMs, which has to be done before the CIB is changed.  The other functions
 * leave their messages in the same `error`.  Call vrms_batch_done() in every case. */
VRMS_MUST_CHECK int vrms_batch_open(struct vrms_batch *batch, struct vrms_error *error);
void vrms_batch_done(struct vrms_batch *batch);

/* Waits for the VMs' backups, and checks the hosts of each move.
 *
 * Returns 0; -EAGAIN when a move is refused, which is reported and added to options->denied;
 * -EHOSTDOWN when a host has left meanwhile; -EINTR; or another negative errno.
 */
VRMS_MUST_CHECK int vrms_batch_check(struct vrms_batch *batch, const struct vrms_model *model);

/* Runs the same checks for all moves of planning->outcome.  It is for moves that Pacemaker is going
 * to make by itself, without move constraints, and for a look at later batches.
 * checked: NULL, or {VM: target} for the moves that are skipped.  The others are added to it. */
VRMS_MUST_CHECK int vrms_batch_check_plan(const struct vrms_planning *planning,
					  const struct vrms_planning_options *options,
					  json_t *checked, struct vrms_error *error);

/* Follows the live migrations of a batch that has been written into the CIB.
 *
 * Returns 0 when they have ended or Pacemaker does not begin them, -EHOSTDOWN when a host was lost
 * meanwhile, -EAGAIN when the backup of a waiting VM has begun, or another error of
 * vrms_vm_moves_follow().
 */
VRMS_MUST_CHECK int vrms_batch_follow(struct vrms_batch *batch);

#endif
