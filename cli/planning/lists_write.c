/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/lists_write.h"

#include <errno.h>
#include <stdio.h>

#include "common/clock.h"
#include "pacemaker/cib_change.h"
#include "placement/io/cib_write.h"

enum { REWRITES_MAX = 8 };

int vrms_proof_has_lists(const struct vrms_planning *planning)
{
	int lists = 0;

	for (int vm = 0; vm < vrms_model_vm_count(planning->model); vm++) {
		int count;

		vrms_failover_list(planning->lists, vm, &count);
		lists += count > 0;
	}
	return lists;
}

/* A cluster at rest, and what the same cluster would do anyway. */
struct comparison {
	char *before;      /* prepared */
	int *was;          /* [vm] where it ends up without lists */
	int *is;           /* [vm] and with them */
	bool is_simulated; /* was[] is Pacemaker's answer, not just where the VM runs */
};

static int simulate_without_lists(const struct vrms_planning *planning,
				  struct comparison *comparison, struct vrms_error *error)
{
	struct vrms_simulation simulation VRMS_CLEANUP(vrms_simulation_done) = {0};
	int rc = vrms_scheduler_settle(comparison->before, NULL, 0, VRMS_SCHEDULER_MS, &simulation,
				       error);

	if (rc == 0) {
		vrms_simulation_where(&simulation, planning->model, comparison->was);
		comparison->is_simulated = true;
	}
	return rc;
}

static int count_moved(const struct vrms_planning *planning, const struct comparison *comparison)
{
	int moved = 0;

	for (int vm = 0; vm < vrms_model_vm_count(planning->model); vm++) {
		moved += comparison->was[vm] >= 0 && comparison->is[vm] != comparison->was[vm];
	}
	return moved;
}

/* Takes the lists of VMs that would move from them; returns how many had one. */
static int unlist_moved(struct vrms_planning *planning, const struct comparison *comparison)
{
	int unlisted = 0;

	for (int vm = 0; vm < vrms_model_vm_count(planning->model); vm++) {
		int count;

		vrms_failover_list(planning->lists, vm, &count);
		if (comparison->was[vm] >= 0 && comparison->is[vm] != comparison->was[vm] &&
		    count > 0) {
			vrms_failover_forget(planning->lists, vm);
			planning->unlisted[vm] = true;
			unlisted++;
		}
	}
	return unlisted;
}

/* Writes the lists as they are now; *ret_done: nothing that runs moves or stops. */
static int try_to_write(struct vrms_planning *planning, struct comparison *comparison,
			struct vrms_cib_write_config *config, bool *ret_done,
			struct vrms_error *error)
{
	struct vrms_simulation simulation VRMS_CLEANUP(vrms_simulation_done) = {0};
	char *prepared VRMS_CLEANUP(vrms_freep) = NULL;
	char names[300];
	int stopped, rc;

	free(planning->after);
	planning->after = NULL;
	rc = vrms_cib_write(planning->cib, planning->model, planning->lists, config,
			    &planning->after, error);
	if (rc < 0 || planning->after == NULL) {
		*ret_done = true; /* it says so already */
		return rc;
	}
	rc = vrms_scheduler_prepare(planning->after, &prepared, error);
	rc = rc < 0
		 ? rc
		 : vrms_scheduler_settle(prepared, NULL, 0, VRMS_SCHEDULER_MS, &simulation, error);
	if (rc < 0) {
		return rc;
	}
	vrms_simulation_where(&simulation, planning->model, comparison->is);
	if (count_moved(planning, comparison) > 0 && !comparison->is_simulated) {
		rc = simulate_without_lists(planning, comparison, error);
	}
	stopped = vrms_simulation_stopped(&simulation, names, sizeof(names));
	*ret_done = rc == 0 && count_moved(planning, comparison) == 0 &&
		    (stopped == 0 || comparison->is_simulated);
	if (rc < 0 || *ret_done) {
		return rc;
	}
	if (stopped > 0 && !config->count_nothing) {
		config->count_nothing = true;
		snprintf(planning->uncounted, sizeof(planning->uncounted), "%s", names);
		return 0;
	}
	return unlist_moved(planning, comparison) > 0 && vrms_proof_has_lists(planning) > 0
		   ? 0
		   : vrms_error_set(
			 error, -ECANCELED,
			 "with fail-over lists Pacemaker would move or stop VMs that run; "
			 "a higher resource-stickiness keeps them where they are");
}

int vrms_proof_write(struct vrms_planning *planning, const struct vrms_planning_options *options,
		     struct vrms_error *error)
{
	struct vrms_cib_write_config config = {
	    .exclusive = options->exclusive || (options->keep && planning->facts.has_exclusive),
	    .count_nothing = planning->notes.unlimited[0] != '\0',
	};
	size_t vms = (size_t)vrms_model_vm_count(planning->model) + 1;
	char *before VRMS_CLEANUP(vrms_freep) = NULL;
	int *was VRMS_CLEANUP(vrms_freep) = calloc(vms, sizeof(*was));
	int *is VRMS_CLEANUP(vrms_freep) = calloc(vms, sizeof(*is));
	struct comparison comparison = {.was = was, .is = is};
	bool done = false;
	int rc;

	if (was == NULL || is == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	if (planning->notes.undeclared[0] != '\0') {
		return vrms_error_set(
		    error, -EINVAL,
		    "some hosts declare sizes that others lack: %s; \"crm_attribute "
		    "--node HOST --utilization --name SIZE --update N\" declares one",
		    planning->notes.undeclared);
	}
	rc = vrms_scheduler_prepare(planning->cib, &before, error);
	comparison.before = before;
	for (int vm = 0; vm + 1 < (int)vms; vm++) {
		was[vm] = vrms_model_vm_host(planning->model, vm);
	}
	for (int i = 0; rc == 0 && !done && i < REWRITES_MAX; i++) {
		rc = try_to_write(planning, &comparison, &config, &done, error);
	}
	return rc == 0 && !done
		   ? vrms_error_set(error, -ECANCELED, "Pacemaker would move VMs that run")
		   : rc;
}

int vrms_planning_refresh_lists(const struct vrms_planning_options *given, struct vrms_error *error)
{
	struct vrms_planning_options options = *given;
	int rc = -ESTALE;

	options.load = NULL; /* lists go by sizes, as those of "vrms plan" */
	options.denied = NULL;
	options.keep = true; /* in the form in which they are there */
	for (int tries = 0; rc == -ESTALE && tries < 2 * VRMS_PLANNING_TRIES; tries++) {
		struct vrms_planning planning = {0};

		vrms_clock_sleep_ms(vrms_clock_system(), tries > 0 ? VRMS_PLANNING_STALE_MS : 0);
		rc = vrms_planning_open(&planning, &options, error);
		if (rc == 0 && planning.facts.has_lists) {
			rc = vrms_planning_list(&planning, 1, false, error);
			rc = rc < 0 || !vrms_proof_has_lists(&planning)
				 ? rc
				 : vrms_proof_write(&planning, &options, error);
			if (rc == 0 && planning.after != NULL) {
				rc = vrms_cib_change(planning.text, planning.after, error);
			}
		}
		vrms_planning_close(&planning);
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "fail-over lists") : 0;
}
