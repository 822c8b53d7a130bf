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

struct vrms_scene {
	char *cib;       /* the rehearsed cluster as it is now; NULL: the running one */
	bool is_resting; /* Pacemaker has nothing left to do there */
};

/* Begins a rehearsal with the cluster of `cib`.  Returns 0, -EINVAL (not a CIB) or -ENOMEM. */
VRMS_MUST_CHECK int vrms_scene_rehearse(struct vrms_scene *scene, const char *cib,
					struct vrms_error *error);

/* Lets the rehearsed cluster come to rest.  Returns as vrms_scheduler_settle() does. */
VRMS_MUST_CHECK int vrms_scene_settle(struct vrms_scene *scene, struct vrms_error *error);
void vrms_scene_done(struct vrms_scene *scene); /* accepts a zeroed one */

/* The whole CIB, status included; to be freed.  -EIO: no cluster runs here. */
VRMS_MUST_CHECK int vrms_scene_query(const struct vrms_scene *scene, char **ret_text,
				     struct vrms_error *error);

/* Makes `after` of `before`, unless Pacemaker's scheduler would then stop something that runs.
 *
 * Returns 0; -ECANCELED: it would, or does not say so in time: nothing was changed; -ESTALE,
 * -ENOTCONN and others as vrms_live_change().
 */
VRMS_MUST_CHECK int vrms_scene_change(struct vrms_scene *scene, const char *before,
				      const char *after, struct vrms_error *error);

/* Would the change stop something that runs, or (model: not NULL) move one of its VMs other than
 * live?
 * Returns 0 or -ECANCELED, which names them.
 */
VRMS_MUST_CHECK int vrms_scene_check(const char *before, const char *after,
				     const struct vrms_model *model, struct vrms_error *error);

/* Has the controller (its node's name) nothing to do?  In a rehearsal it does it now. */
VRMS_MUST_CHECK int vrms_scene_is_idle(struct vrms_scene *scene, const char *controller,
				       bool *ret_idle, struct vrms_error *error);

#endif
