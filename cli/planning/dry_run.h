/* dry_run.h - the cluster that a command works on: the running one, or a rehearsal of it.
 *
 * In a rehearsal the cluster is a text, and Pacemaker's scheduler has done what it wants after
 * each change.  What works there is then done in earnest by the same code.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_DRY_RUN_H
#define VRMS_CLI_PLANNING_DRY_RUN_H

#include "cli/planning/scheduler.h"

struct vrms_dry_run {
	char *cib;      /* the rehearsed cluster as it is now; NULL: the running one */
	bool is_stable; /* Pacemaker has nothing left to do there */
};

/* Begins a rehearsal with the cluster of `cib`.  Returns 0, -EINVAL (not a CIB) or -ENOMEM. */
VRMS_MUST_CHECK int vrms_dry_run_begin(struct vrms_dry_run *cluster, const char *cib,
				       struct vrms_error *error);

/* Lets the rehearsed cluster come to rest.  Returns as vrms_scheduler_settle() does. */
VRMS_MUST_CHECK int vrms_dry_run_settle(struct vrms_dry_run *cluster, struct vrms_error *error);
void vrms_dry_run_done(struct vrms_dry_run *cluster); /* accepts a zeroed one */

/* The whole CIB, status included; to be freed.  -EIO: no cluster runs here. */
VRMS_MUST_CHECK int vrms_dry_run_query(const struct vrms_dry_run *cluster, char **ret_text,
				       struct vrms_error *error);

/* Makes `after` of `before`, unless Pacemaker's scheduler would then stop something that runs.
 *
 * Returns 0; -ECANCELED: it would, or does not say so in time: nothing was changed; -ESTALE,
 * -ENOTCONN and others as vrms_live_change().
 */
VRMS_MUST_CHECK int vrms_dry_run_change(struct vrms_dry_run *cluster, const char *before,
					const char *after, struct vrms_error *error);

/* Would the change stop something that runs, or (model: not NULL) move one of its VMs other than
 * live?
 * Returns 0 or -ECANCELED, which names them.
 */
VRMS_MUST_CHECK int vrms_dry_run_check(const char *before, const char *after,
				       const struct vrms_model *model, struct vrms_error *error);

/* Has the controller (its node's name) nothing to do?  In a rehearsal it does it now. */
VRMS_MUST_CHECK int vrms_dry_run_is_idle(struct vrms_dry_run *cluster, const char *controller,
					 bool *ret_idle, struct vrms_error *error);

#endif
