/* scheduler.h - Pacemaker's own scheduler says what would become of a CIB.
 *
 * crm_simulate does what the scheduler decides, again and again, until nothing is left to do.
 * What this program believes about Pacemaker is a proposal; this is the proof.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_SCHEDULER_H
#define VRMS_CLI_PLANNING_SCHEDULER_H

#include <libxml/tree.h>

#include "placement/core/model.h"

/* Nothing is written when the scheduler has not answered after this time. */
enum { VRMS_SCHEDULER_MS = 60000 };

/* A copy of the CIB for questions: without the probes that found nothing, which are most of a
 * status section and of the scheduler's time, and told not to probe again.  To be freed.
 */
VRMS_MUST_CHECK int vrms_scheduler_prepare(const char *cib, char **ret_prepared,
					   struct vrms_error *error);

/* The cluster at rest. */
struct vrms_simulation {
	bool is_stable;        /* it is: the last transition did nothing */
	char *cib;             /* as it is then */
	xmlDoc *before, *last; /* crm_simulate's words about the first and the last transition */
};

void vrms_simulation_done(struct vrms_simulation *simulation); /* accepts a zeroed one */

/* Lets the cluster do one transition, as Pacemaker would from here; rest->is_stable: there was
 * nothing to do.  Otherwise like vrms_scheduler_settle().
 */
VRMS_MUST_CHECK int vrms_scheduler_step(const char *prepared, int64_t limit_ms,
					struct vrms_simulation *simulation,
					struct vrms_error *error);

/* Lets the cluster come to rest after these hosts have died at once (unames; count may be 0).
 *
 * prepared: by vrms_scheduler_prepare(), or the cib of an earlier rest.
 * limit_ms: for all of it.
 * Returns 0; -ETIMEDOUT; -EIO: the scheduler takes this CIB for wrong; -ENOENT: no crm_simulate.
 * Call vrms_simulation_done() in every case.
 */
VRMS_MUST_CHECK int vrms_scheduler_settle(const char *prepared, const char *const *lost, int count,
					  int64_t limit_ms, struct vrms_simulation *simulation,
					  struct vrms_error *error);

/* Prepares a CIB and lets it settle without a loss, within VRMS_SCHEDULER_MS.  `simulation` must be
 * zeroed. */
VRMS_MUST_CHECK int vrms_scheduler_simulate(const char *cib, struct vrms_simulation *simulation,
					    struct vrms_error *error);

/* where[vm] of the model: a node, or VRMS_NODE_NONE.  A group runs when all its members do. */
void vrms_simulation_where(const struct vrms_simulation *simulation, const struct vrms_model *model,
			   int *where);

/* Resources, VMs or not, that ran before and do not run (or on fewer hosts) at rest: how many, and
 * the first names, separated by ", ".
 */
int vrms_simulation_stopped(const struct vrms_simulation *simulation, char *names, size_t size);

/* The same for VMs of the model that were stopped to be started on another host: not those that
 * moved live.
 */
int vrms_simulation_interrupted(const struct vrms_simulation *simulation,
				const struct vrms_model *model, char *names, size_t size);

#endif
