/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/effects.h"

#include <errno.h>

#include "common/array.h"

void vrms_effects_done(struct vrms_effects *effects)
{
	free(effects->rows);
	vrms_simulation_done(&effects->now);
	vrms_simulation_done(&effects->later);
}

static int simulate(const char *cib, const struct vrms_effect_policy *policy,
		    struct vrms_simulation *simulation, struct vrms_error *error)
{
	char *prepared VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = policy->keeps_probes ? 0 : vrms_scheduler_prepare(cib, &prepared, error);

	if (rc == 0) {
		rc = (policy->expects_moves
			  ? vrms_scheduler_run_moves
			  : vrms_scheduler_run)(prepared ?: cib, policy->depth, simulation, error);
	}
	if (rc < 0 && policy->cancels_on_failure) {
		return vrms_error_wrap(error, -ECANCELED, "nothing is written");
	}
	return rc;
}

/* The numbers of a clone's instances are not compared, because each run assigns them anew. */
static bool is_among(const struct vrms_action *action, const struct vrms_action *rows, size_t count)
{
	VRMS_EACH_IN (row, rows, count) {
		if (strcmp(row->id, action->id) == 0 && strcmp(row->verb, action->verb) == 0 &&
		    strcmp(row->host, action->host) == 0 &&
		    strcmp(row->target, action->target) == 0 &&
		    row->is_blocked == action->is_blocked && row->is_outage == action->is_outage) {
			return true;
		}
	}
	return false;
}

/* Appends the effects of one of the two comparisons. */
static int compare(const char *before, const char *after, bool is_deferred,
		   const struct vrms_effect_policy *policy, struct vrms_effects *effects,
		   struct vrms_error *error)
{
	struct vrms_simulation *changed = is_deferred ? &effects->later : &effects->now;
	struct vrms_simulation unchanged VRMS_CLEANUP(vrms_simulation_done) = {0};
	struct vrms_action *actions VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_action *anyway VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = simulate(after, policy, changed, error);

	if (rc < 0) {
		return rc;
	}
	size_t count = vrms_simulation_actions(changed, &actions), kept = 0;

	for (size_t i = 0; i < count; i++) {
		actions[i].is_deferred = is_deferred;
		if (!policy->allows(policy->context, &actions[i]) &&
		    !is_among(&actions[i], effects->rows, effects->count)) {
			actions[kept++] = actions[i];
		}
	}
	if (kept > 0 && (is_deferred || !policy->counts_pending)) {
		char *managed VRMS_CLEANUP(vrms_freep) =
		    is_deferred ? vrms_scheduler_end_maintenance(before) : NULL;

		rc = simulate(managed ?: before, policy, &unchanged, error);
		if (rc < 0) {
			return rc;
		}
	}
	size_t anyway_count = vrms_simulation_actions(&unchanged, &anyway);

	for (size_t i = 0; i < kept; i++) {
		if (!is_among(&actions[i], anyway, anyway_count)) {
			*VRMS_APPEND(effects->rows, effects->count) = actions[i];
		}
	}
	return 0;
}

int vrms_effects_find(const char *before, const char *after,
		      const struct vrms_effect_policy *policy, struct vrms_effects *effects,
		      struct vrms_error *error)
{
	int rc = compare(before, after, false, policy, effects, error);

	if (rc < 0 || policy->ignores_maintenance) {
		return rc;
	}
	char *managed VRMS_CLEANUP(vrms_freep) = vrms_scheduler_end_maintenance(after);

	if (managed == NULL) {
		return 0;
	}
	return compare(before, managed, true, policy, effects, error);
}

int vrms_effects_check(const char *before, const char *after,
		       const struct vrms_effect_policy *policy, struct vrms_error *error)
{
	struct vrms_effects effects VRMS_CLEANUP(vrms_effects_done) = {0};
	int rc = vrms_effects_find(before, after, policy, &effects, error);

	if (rc < 0 || effects.count == 0) {
		return rc;
	}
	if (policy->review != NULL) {
		return policy->review(policy->context, &effects, error);
	}
	const struct vrms_action *first = &effects.rows[0];

	if (first->kind == VRMS_ACTION_FENCE) {
		return vrms_error_set(error, -EBUSY, "%s is not unfenced yet", first->host);
	}
	return vrms_error_set(error, -EBUSY, "Pacemaker would stop %s on %s%s", first->id,
			      first->host, vrms_effect_when(first));
}

bool vrms_effects_are_ruled_out(const char *after, struct vrms_simulation *simulation,
				const struct vrms_effect_policy *policy)
{
	struct vrms_action *actions VRMS_CLEANUP(vrms_freep) = NULL;
	char *managed VRMS_CLEANUP(vrms_freep) = vrms_scheduler_end_maintenance(after);
	size_t count = vrms_simulation_actions(simulation, &actions);

	VRMS_EACH_IN (action, actions, count) {
		if (!policy->allows(policy->context, action)) {
			return false;
		}
	}
	return managed == NULL || policy->ignores_maintenance;
}

bool vrms_effect_is_no_outage(void *context, const struct vrms_action *action)
{
	(void)context;
	return !action->is_outage;
}

const char *vrms_effect_when(const struct vrms_action *effect)
{
	return effect->is_deferred ? " when the maintenance ends" : "";
}
