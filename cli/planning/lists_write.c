/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/lists_write.h"

#include <errno.h>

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

/* The hosts on which the VMs end up without the lists and with them. */
struct comparison {
	int *was;          /* [vm] its node without the lists */
	int *is;           /* [vm] its node with the lists */
	bool is_simulated; /* was[] comes from a simulation, and not from the current status */
};

static int simulate(const char *cib, const struct vrms_model *model, int *where, int *ret_stopped,
		    struct vrms_error *error)
{
	struct vrms_simulation simulation VRMS_CLEANUP(vrms_simulation_done) = {0};
	char names[300];
	int rc = vrms_scheduler_simulate(cib, &simulation, error);

	if (rc == 0) {
		vrms_simulation_where(&simulation, model, where);
		*ret_stopped = vrms_simulation_stopped(&simulation, names, sizeof(names));
	}
	return rc;
}

/* Returns 1 if the lists would stop more resources once a maintenance ends, 0 if not, or an error.
 */
static int stops_later(const struct vrms_planning *planning, struct vrms_error *error)
{
	char *after VRMS_CLEANUP(vrms_freep) = vrms_scheduler_end_maintenance(planning->after);
	int *where VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc((size_t)vrms_model_vm_count(planning->model), sizeof(*where));
	int with = 0, without = 0;
	int rc = after != NULL ? simulate(after, planning->model, where, &with, error) : 0;

	if (rc < 0 || with == 0) {
		return rc;
	}
	char *before VRMS_CLEANUP(vrms_freep) = vrms_scheduler_end_maintenance(planning->cib);

	rc = simulate(before ?: planning->cib, planning->model, where, &without, error);
	return rc < 0 ? rc : with > without;
}

static bool is_moved(const struct comparison *comparison, int vm)
{
	return comparison->was[vm] >= 0 && comparison->is[vm] != comparison->was[vm];
}

static bool is_any_moved(const struct vrms_model *model, const struct comparison *comparison)
{
	for (int vm = 0; vm < vrms_model_vm_count(model); vm++) {
		if (is_moved(comparison, vm)) {
			return true;
		}
	}
	return false;
}

/* Removes the lists of the VMs that would move, and returns how many of them had one. */
static int unlist_moved(struct vrms_planning *planning, const struct comparison *comparison)
{
	int unlisted = 0;

	for (int vm = 0; vm < vrms_model_vm_count(planning->model); vm++) {
		int count;

		vrms_failover_list(planning->lists, vm, &count);
		if (is_moved(comparison, vm) && count > 0) {
			vrms_failover_forget(planning->lists, vm);
			planning->unlisted[vm] = true;
			unlisted++;
		}
	}
	return unlisted;
}

/* Writes the lists into planning->after and simulates the result.  If a VM would move or stop, it
 * switches off the counting of sizes or removes lists, and returns TRY_AGAIN.  Otherwise it returns
 * 0 or an error. */
static int try_to_write(struct vrms_planning *planning, struct comparison *comparison,
			struct vrms_cib_write_config *config, struct vrms_error *error)
{
	const struct vrms_model *model = planning->model;
	int stopped, ignored;

	free(VRMS_TAKE(planning->after));
	int rc =
	    vrms_cib_write(planning->cib, model, planning->lists, config, &planning->after, error);

	if (rc < 0 || planning->after == NULL) {
		return rc;
	}
	rc = simulate(planning->after, model, comparison->is, &stopped, error);
	if (rc < 0) {
		return rc;
	}
	if (is_any_moved(model, comparison) && !comparison->is_simulated) {
		rc = simulate(planning->cib, model, comparison->was, &ignored, error);
		if (rc < 0) {
			return rc;
		}
		comparison->is_simulated = true;
	}
	if (!is_any_moved(model, comparison) && (stopped == 0 || comparison->is_simulated)) {
		stopped = stops_later(planning, error);
		if (stopped <= 0) {
			return stopped;
		}
	}
	if (stopped > 0 && !config->count_nothing) {
		config->count_nothing = true;
		return TRY_AGAIN;
	}
	if (unlist_moved(planning, comparison) > 0 && vrms_lists_count(planning) > 0) {
		return TRY_AGAIN;
	}
	return vrms_error_set(error, -ECANCELED,
			      "with fail-over lists Pacemaker would move or stop VMs that run; "
			      "a higher resource-stickiness keeps them where they are");
}

int vrms_lists_write(struct vrms_planning *planning, struct vrms_error *error)
{
	struct vrms_cib_write_config config = {
	    .exclusive = planning->is_exclusive,
	    .count_nothing = planning->notes.unlimited[0] != '\0' || planning->ignores_sizes,
	};
	int vms = vrms_model_vm_count(planning->model);
	int *was VRMS_CLEANUP(vrms_freep) = vrms_xcalloc((size_t)vms, sizeof(*was));
	int *is VRMS_CLEANUP(vrms_freep) = vrms_xcalloc((size_t)vms, sizeof(*is));
	struct comparison comparison = {.was = was, .is = is};

	if (planning->notes.undeclared[0] != '\0') {
		return vrms_error_set(
		    error, -EINVAL,
		    "some hosts declare sizes that others lack: %s; \"crm_attribute "
		    "--node HOST --utilization --name SIZE --update N\" declares one",
		    planning->notes.undeclared);
	}
	for (int vm = 0; vm < vms; vm++) {
		was[vm] = vrms_model_vm_host(planning->model, vm);
	}
	for (int i = 0; i < REWRITES_MAX; i++) {
		int rc = try_to_write(planning, &comparison, &config, error);

		if (rc != TRY_AGAIN) {
			return rc;
		}
	}
	return vrms_error_set(error, -ECANCELED, "Pacemaker would move VMs that run");
}

static int refresh_once(const struct vrms_planning_options *options, struct vrms_error *error)
{
	struct vrms_planning planning VRMS_CLEANUP(vrms_planning_close) = {0};
	int rc = vrms_planning_open(&planning, options, error);

	if (rc < 0 || !planning.facts.has_lists) {
		return rc;
	}
	vrms_planning_list(&planning, 1, false);
	if (vrms_lists_count(&planning) == 0) {
		return 0;
	}
	rc = vrms_lists_write(&planning, error);
	return rc < 0 || planning.after == NULL
		   ? rc
		   : vrms_cib_change(planning.text, planning.after, error);
}

int vrms_planning_refresh_lists(const struct vrms_planning_options *given, struct vrms_error *error)
{
	struct vrms_planning_options options = *given;
	struct vrms_cib_retry retry = {2 * VRMS_PLANNING_TRIES, VRMS_PLANNING_STALE_MS};
	int rc;

	/* Like those of "vrms plan", these lists depend on the VMs' sizes and not on their measured
	 * load. */
	options.load = NULL;
	options.denied = NULL;
	options.keep = true; /* exclusive lists stay exclusive */
	do {
		rc = refresh_once(&options, error);
	} while (vrms_cib_should_retry(&retry, rc));
	return rc < 0 ? vrms_error_wrap(error, rc, "fail-over lists") : 0;
}
