/* barred.h - corrects a plan for the losses after which Pacemaker starts nothing, however much room
 * is left: the quorum ends, or the lost VMs are not managed.
 *
 * The correction follows the proof, so the fail-over lists are made for the cluster as it will be
 * when quorum and management are back.  A state file has no votes, so its quorum always remains.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_BARRED_H
#define VRMS_CLI_PLANNING_BARRED_H

#include "cli/planning/context.h"

/* If the loss of the nodes of --fail ends the quorum, this replaces the report's outcome by one in
 * which no VM is started, and sets its members no_quorum and holds. */
void vrms_barred_fail(struct vrms_planning *planning, const struct vrms_planning_options *options,
		      struct vrms_report *report);

/* Follows vrms_planning_prove().  It lowers the number of losses that are survived, and sets the
 * report's members no_quorum, barred and holds. */
void vrms_barred_losses(struct vrms_planning *planning, const struct vrms_planning_options *options,
			struct vrms_report *report);

/* Returns a new array of messages with their remedies: why the named host cannot be drained, why
 * the named VMs do not run, or why no VM can be rebalanced.  It is empty or NULL if no reason is
 * known. */
json_t *vrms_barred_moves(const struct vrms_planning *planning, enum vrms_report_question question,
			  const char *const *names, int count);

#endif
