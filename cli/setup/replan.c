/* Writes the planned change of the CIB although others have changed the configuration meanwhile.
 * vrmsd does that too, above all soon after a host has joined.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>

#include "cli/setup/setup.h"

enum { TRIES = 3 };

/* Returns false if another run of setup has come in between. */
static bool has_same_record(const struct vrms_cib *first, const struct vrms_cib *second)
{
	static const char *const names[] = {VRMS_SETUP_HOSTS, VRMS_SETUP_BEATS, VRMS_SETUP_BACKUPS,
					    VRMS_SETUP_PLAN, VRMS_SETUP_CHANGE_OVER};

	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		if (strcmp(vrms_cib_property(first, names[i]) ?: "",
			   vrms_cib_property(second, names[i]) ?: "") != 0) {
			return false;
		}
	}
	return true;
}

/* Plans the cluster's part from new facts with the same answers, and returns whether the
 * administrator has agreed to the result.  An undo also removes what vrmsd has added since. */
static bool plan_again(const struct vrms_setup *agreed, bool is_undo, struct vrms_setup *again)
{
	again->beats = agreed->beats;
	again->repository = agreed->repository;
	again->prune_hosts = agreed->prune_hosts;
	again->plan = agreed->plan;
	again->overcommit = agreed->overcommit;
	again->leaves_sick_hosts = agreed->leaves_sick_hosts;
	again->record = json_incref(agreed->record);
	for (size_t i = 0; i < agreed->host_step_count; i++) {
		json_array_append(again->steps, json_array_get(agreed->steps, i));
	}
	if (vrms_setup_open(again, NULL) < 0 || again->facts.cib == NULL ||
	    !has_same_record(agreed->facts.cib, again->facts.cib) ||
	    (is_undo ? vrms_setup_plan_cluster_undo : vrms_setup_plan_cluster)(again) < 0) {
		return false;
	}
	VRMS_EACH (note, again->notes) {
		if (!vrms_field_lists(agreed->notes, json_string_value(note))) {
			return false;
		}
	}
	return is_undo ||
	       (json_equal(again->steps, agreed->steps) && json_equal(again->left, agreed->left));
}

int vrms_setup_commit_or_replan(struct vrms_setup *setup, bool is_undo)
{
	int rc = vrms_setup_commit(setup);

	for (int tries = 1; rc == -ESTALE && tries < TRIES; tries++) {
		struct vrms_setup again VRMS_CLEANUP(vrms_setup_done) =
		    vrms_setup_begin(setup->task);
		const struct vrms_error stale = *setup->error;

		if (!plan_again(setup, is_undo, &again)) {
			*setup->error = stale;
			return rc;
		}
		rc = vrms_setup_commit(&again);
	}
	return rc;
}
