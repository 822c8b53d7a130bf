/* effects.h - the one rule for what a change of the CIB makes Pacemaker do.
 *
 * An effect is an action that Pacemaker takes with the change and does not take without it.  Two
 * actions are the same only if they do the same to the same resource on the same hosts, with the
 * same result.  So a pending migration does not excuse a restart, nor a blocked stop a real one.
 *
 * The scheduler plans nothing for resources in maintenance, so both CIBs are compared a second time
 * with all maintenance ended.  The two comparisons are separate: a stop that is due after the
 * maintenance does not excuse a stop now.
 *
 * The unchanged CIB is simulated only if the changed one has an action that is not allowed.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_EFFECTS_H
#define VRMS_PACEMAKER_EFFECTS_H

#include "pacemaker/scheduler.h"

struct vrms_effects {
	struct vrms_action *rows; /* the deferred ones come last */
	size_t count;
	struct vrms_simulation now, later; /* of the changed CIB, with and without maintenance */
};

void vrms_effects_done(struct vrms_effects *effects); /* accepts a zeroed one */

/* The effects that a caller allows. */
struct vrms_effect_policy {
	bool (*allows)(void *context, const struct vrms_action *action);
	/* Gets the other effects, if there are any, and returns an error or accepts them with 0. If
	 * it is NULL, they are refused with -EBUSY and "Pacemaker would stop RESOURCE on HOST". */
	int (*review)(void *context, const struct vrms_effects *effects, struct vrms_error *error);
	void *context;
	enum vrms_scheduler_depth depth;
	/* The CIBs do not go through vrms_scheduler_prepare(), for example because probes cause
	 * unfencing. */
	bool keeps_probes;
	/* Actions that are due now count even if the change is not their cause. */
	bool counts_pending;
	/* The second comparison is left out.  The caller says in a comment why that is safe. */
	bool ignores_maintenance;
	/* A failure of the scheduler is returned as -ECANCELED, with "nothing is written". */
	bool cancels_on_failure;
	/* The simulations use vrms_scheduler_run_moves(). */
	bool expects_moves;
};

/* Finds the effects that policy->allows() does not allow.  `effects` must be zeroed, and needs
 * vrms_effects_done() in every case.  Returns 0 or an error of vrms_scheduler_settle(). */
VRMS_MUST_CHECK int vrms_effects_find(const char *before, const char *after,
				      const struct vrms_effect_policy *policy,
				      struct vrms_effects *effects, struct vrms_error *error);

/* Finds those effects and returns the result of their review. */
VRMS_MUST_CHECK int vrms_effects_check(const char *before, const char *after,
				       const struct vrms_effect_policy *policy,
				       struct vrms_error *error);

/* Returns whether this simulation of `after` shows that vrms_effects_find() would find nothing. */
bool vrms_effects_are_ruled_out(const char *after, struct vrms_simulation *simulation,
				const struct vrms_effect_policy *policy);

/* Serves as allows() for a caller that accepts everything after which the resource still runs. */
bool vrms_effect_is_no_outage(void *context, const struct vrms_action *action);

/* Returns " when the maintenance ends" or "", for the end of a message. */
const char *vrms_effect_when(const struct vrms_action *effect);

#endif
