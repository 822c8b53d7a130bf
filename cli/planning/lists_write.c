/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/lists_write.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/local_time.h"
#include "pacemaker/cib_change.h"
#include "placement/io/cib_write.h"

enum { REWRITES_MAX = 8, TRY_AGAIN = 1 };

int vrms_lists_count(const struct vrms_planning *planning)
{
	int lists = 0;

	for (int vm = 0; vm < vrms_model_vm_count(planning->model); vm++) {
		int count;

		vrms_failover_list(planning->lists, vm, &count);
		lists += count > 0;
	}
	return lists;
}

/* Returns the running VM that the action takes from its host now, or a negative number. */
static int displaced_vm(const struct vrms_model *model, const struct vrms_action *action)
{
	int vm = vrms_dry_run_find_vm(model, action->id, action->group);
	bool leaves = action->kind == VRMS_ACTION_STOP || action->kind == VRMS_ACTION_MIGRATE;

	if (vm < 0 || !leaves || action->is_blocked || action->is_deferred) {
		return -ENOENT;
	}
	return vrms_model_vm_host(model, vm) >= 0 ? vm : -ENOENT;
}

static bool is_allowed(void *model, const struct vrms_action *action)
{
	return !action->is_outage && displaced_vm(model, action) < 0;
}

/* Deferred effects count only once there are no others, whose cure may end them too. */
static bool has_outage(const struct vrms_effects *effects)
{
	for (size_t i = 0; i < effects->count; i++) {
		if (effects->rows[i].is_outage &&
		    effects->rows[i].is_deferred == effects->rows[0].is_deferred) {
			return true;
		}
	}
	return false;
}

/* Removes the lists of the VMs that would move, and returns how many of them had one. */
static int unlist_moved(struct vrms_planning *planning, const struct vrms_effects *effects)
{
	int unlisted = 0;

	for (size_t i = 0; i < effects->count; i++) {
		int vm = displaced_vm(planning->model, &effects->rows[i]), count = 0;

		if (vm >= 0) {
			vrms_failover_list(planning->lists, vm, &count);
		}
		if (count > 0) {
			vrms_failover_forget(planning->lists, vm);
			planning->top_scores[vm] = 0;
			unlisted++;
		}
	}
	return unlisted;
}

static int refuse(struct vrms_error *error)
{
	return vrms_error_set(error, -ECANCELED,
			      "with fail-over lists Pacemaker would move or stop VMs that run; "
			      "a higher resource-stickiness keeps them where they are");
}

/* Sets planning->top_scores, and removes the lists of the VMs that can have no score. */
static int choose_scores(struct vrms_planning *planning, struct vrms_error *error)
{
	struct vrms_cib *file VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc =
	    planning->live != NULL ? 0 : vrms_cib_read_lean(planning->cib, "CIB", &file, error);
	bool had_lists = vrms_lists_count(planning) > 0;

	if (rc < 0) {
		return rc;
	}
	free(planning->top_scores);
	planning->top_scores = vrms_cib_top_scores(planning->live ?: file, planning->model);
	for (int vm = 0; vm < vrms_model_vm_count(planning->model); vm++) {
		if (planning->top_scores[vm] == 0) {
			vrms_failover_forget(planning->lists, vm);
		}
	}
	return had_lists && vrms_lists_count(planning) == 0 ? refuse(error) : 0;
}

/* Writes the lists into planning->after and simulates the result.  If a VM would move or stop, it
 * switches off the counting of sizes or removes lists, and returns TRY_AGAIN.  Otherwise it returns
 * 0 or an error. */
static int try_to_write(struct vrms_planning *planning, struct vrms_cib_write_config *config,
			struct vrms_error *error)
{
	const struct vrms_model *model = planning->model;
	const struct vrms_effect_policy policy = {is_allowed, .context = planning->model,
						  .depth = VRMS_SCHEDULER_SETTLE};
	struct vrms_effects effects VRMS_CLEANUP(vrms_effects_done) = {0};

	free(VRMS_TAKE(planning->after));
	int rc =
	    vrms_cib_write(planning->cib, model, planning->lists, config, &planning->after, error);

	if (rc < 0 || planning->after == NULL) {
		return rc;
	}
	rc = vrms_effects_find(planning->cib, planning->after, &policy, &effects, error);
	if (rc < 0 || effects.count == 0) {
		return rc;
	}
	if (has_outage(&effects) && !config->count_nothing) {
		config->count_nothing = true;
		return TRY_AGAIN;
	}
	if (unlist_moved(planning, &effects) > 0 && vrms_lists_count(planning) > 0) {
		return TRY_AGAIN;
	}
	return refuse(error);
}

int vrms_lists_write(struct vrms_planning *planning, struct vrms_error *error)
{
	struct vrms_cib_write_config config = {
	    .exclusive = planning->is_exclusive,
	    .count_nothing = planning->notes.unlimited[0] != '\0' || planning->ignores_sizes,
	};

	if (planning->notes.undeclared[0] != '\0') {
		return vrms_error_set(
		    error, -EINVAL,
		    "some hosts declare sizes that others lack: %s; \"crm_attribute "
		    "--node HOST --utilization --name SIZE --update N\" declares one",
		    planning->notes.undeclared);
	}
	int rc = choose_scores(planning, error);

	if (rc < 0) {
		return rc;
	}
	for (int i = 0; i < REWRITES_MAX; i++) {
		rc = try_to_write(planning, &config, error);
		if (rc != TRY_AGAIN) {
			return rc;
		}
	}
	return vrms_error_set(error, -ECANCELED, "Pacemaker would move VMs that run");
}

static int renew(void *context, const char *before, char **ret_after, struct vrms_error *error)
{
	const struct vrms_planning_reader *reader = context;
	struct vrms_planning *planning = reader->planning;

	(void)before;
	/* A renewal in the background gives way to the next move, which ends with its own. */
	if (!planning->facts.has_lists ||
	    (reader->options->is_automatic &&
	     strcmp(planning->facts.until, vrms_utc_date_in(0).text) > 0)) {
		return VRMS_CIB_SKIP;
	}
	vrms_planning_list(planning, 1, false);
	int rc = vrms_lists_count(planning) == 0 ? 0 : vrms_lists_write(planning, error);

	/* The caller has made its change, which does not depend on new lists. */
	if (rc == -ECANCELED) {
		fprintf(stderr, "warning: the old lists stay, because %s\n", error->text);
		vrms_error_clear(error);
		return VRMS_CIB_SKIP;
	}
	*ret_after = VRMS_TAKE(planning->after);
	return rc == 0 && *ret_after == NULL ? VRMS_CIB_SKIP : rc;
}

int vrms_planning_refresh_lists(const struct vrms_planning_options *given, struct vrms_error *error)
{
	struct vrms_planning_options options = *given;
	struct vrms_planning planning VRMS_CLEANUP(vrms_planning_close) = {0};
	struct vrms_planning_reader reader = {&planning, &options};
	const struct vrms_cib_commit commit = {renew, &reader, .read = vrms_planning_reopen,
					       .reader = &reader};

	/* Like those of "vrms plan", these lists depend on the VMs' sizes and not on their measured
	 * load. */
	options.load = NULL;
	options.denied = NULL;
	options.keep = true; /* exclusive lists stay exclusive */
	int rc = vrms_cib_commit(&commit, error);

	if (rc < 0) {
		return vrms_error_wrap(error, rc, "fail-over lists");
	}
	return 0;
}
