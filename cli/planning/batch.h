/* batch.h - checks and follows one batch of planned moves in the running cluster.
 *
 * A move that drain, rebalance or place has planned needs the same care as one that an
 * administrator asks for.  So this module takes the steps of "vrms vm migrate" (cli/domain/move.h)
 * for each running VM of the batch.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_BATCH_H
#define VRMS_CLI_PLANNING_BATCH_H

#include "cli/planning/context.h"

/* One move of a plan.  The names are copies, because the model is replaced while the plan is
 * carried out. */
struct vrms_planned_move {
	char *vm, *from, *to; /* `from` is "" for a VM that does not run */
	enum vrms_move_kind kind;
	int batch;
	bool is_cold;
};

/* Returns a copy of the moves of planning->outcome.  There are outcome->move_count of them. */
struct vrms_planned_move *vrms_planned_moves_new(const struct vrms_planning *planning);
void vrms_planned_moves_free(struct vrms_planned_move *moves, int count);

struct vrms_batch {
	const struct vrms_planning_options *options;
	const struct vrms_planned_move *moves;
	int count;
	json_t *online;   /* as in struct vrms_vm_moves */
	bool is_recovery; /* as in struct vrms_relocation */
};

/* Waits for the VMs' backups, and checks the hosts of each move.
 *
 * Returns 0; -EAGAIN when a move is refused, which is reported and added to options->denied;
 * -EHOSTDOWN when a host has left meanwhile; -EINTR; or another negative errno.
 */
VRMS_MUST_CHECK int vrms_batch_check(const struct vrms_batch *batch, const struct vrms_model *model,
				     struct vrms_error *error);

/* Runs the same checks for all moves of planning->outcome.  It is for moves that Pacemaker is going
 * to make by itself, without move constraints. */
VRMS_MUST_CHECK int vrms_batch_check_plan(const struct vrms_planning *planning,
					  const struct vrms_planning_options *options,
					  struct vrms_error *error);

/* Parses the text of a CIB and calls vrms_vm_check_members() on it. */
VRMS_MUST_CHECK int vrms_batch_check_members(const char *cib_text, json_t *online,
					     struct vrms_error *error);

/* Follows the live migrations of a batch whose constraints have been written.
 *
 * ret_undone: how many of the VMs have not arrived; set also on failure.
 * Returns 0 when they have ended or Pacemaker does not begin them, -EHOSTDOWN when a host was lost
 * meanwhile, or another error of vrms_vm_moves_follow().
 */
VRMS_MUST_CHECK int vrms_batch_follow(const struct vrms_batch *batch, int *ret_undone,
				      struct vrms_error *error);

#endif
