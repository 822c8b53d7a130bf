/* proof.h - fail-over lists that Pacemaker keeps, and promises held against its scheduler.
 *
 * The planner proposes.  Here its lists are written into a copy of the CIB so that nothing that
 * runs moves or stops, and the scheduler says what becomes of every loss for which a constraint
 * could make it decide in another way than the planner does.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_PROOF_H
#define VRMS_CLI_PLANNING_PROOF_H

#include "cli/planning/context.h"

/* What becomes of the loss of the nodes in desk->indices (or of none: who is down now and stays
 * so), with lists in the CIB: corrects desk->outcome, which has what the planner thinks, and the
 * planner.  Leaves it, with a note, when there is no scheduler to ask.
 */
void vrms_proof_fail(struct vrms_planning *planning, const struct vrms_planning_options *options);

/* Lists and proof for the cluster as it is after what was planned so far. */
VRMS_MUST_CHECK int vrms_planning_prove(struct vrms_planning *planning,
					const struct vrms_planning_options *options,
					struct vrms_report *report, struct vrms_error *error);

#endif
