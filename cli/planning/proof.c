/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/proof.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cli/planning/refresh.h"
#include "cli/planning/unconstrained.h"
#include "common/clock.h"
#include "placement/io/cib_write.h"

enum {
	REWRITES_MAX = 8,
	SINGLES_MS = 60000, /* of the scheduler's time, as estimated: beyond it cases stay open */
	PAIRS_MS = 10000,
};

/* What a question costs, measured: 25 ms to start, 1 ms for 30 pairs of a VM and a host. */
int64_t vrms_proof_cost_ms(const struct vrms_model *model)
{
	return 2 * (25 + (int64_t)vrms_model_vm_count(model) * vrms_model_node_count(model) / 30);
}

/* ---- writing */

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

/* ---- one loss */

/* The cluster with the lists that "plan --apply" would write, or as it is when it would not. */
static int prepare_loss(struct vrms_planning *planning, const struct vrms_planning_options *options,
			char **ret_prepared, struct vrms_error *error)
{
	struct vrms_error ignored;
	int rc;

	vrms_planner_reset(planning->planner);
	rc = vrms_planning_list(planning, 1, false, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_proof_write(planning, options, &ignored);
	return vrms_scheduler_prepare(rc == 0 && planning->after != NULL ? planning->after
									 : planning->cib,
				      ret_prepared, error);
}

static int count_down(const struct vrms_planning *planning, const int *where)
{
	int down = 0;

	for (int vm = 0; vm < vrms_model_vm_count(planning->model); vm++) {
		down += where[vm] < 0;
	}
	return down;
}

int vrms_proof_fail(struct vrms_planning *planning, const struct vrms_planning_options *options,
		    struct vrms_error *error)
{
	struct vrms_simulation simulation VRMS_CLEANUP(vrms_simulation_done) = {0};
	char *prepared VRMS_CLEANUP(vrms_freep) = NULL;
	const char **lost VRMS_CLEANUP(vrms_freep) =
	    calloc((size_t)options->fail_count + 1, sizeof(*lost));
	int *where VRMS_CLEANUP(vrms_freep) =
	    calloc((size_t)vrms_model_vm_count(planning->model) + 1, sizeof(*where));
	int planned = planning->outcome->stopped_count, rc;

	if (lost == NULL || where == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	if (vrms_proof_cost_ms(planning->model) > VRMS_SCHEDULER_MS) {
		vrms_planning_note(planning,
				   "Pacemaker's scheduler: this cluster is too large to ask it");
		return 0;
	}
	for (int i = 0; i < options->fail_count; i++) {
		lost[i] = vrms_model_node_name(planning->model, planning->indices[i]);
	}
	rc = prepare_loss(planning, options, &prepared, error);
	rc = rc < 0 ? rc
		    : vrms_scheduler_settle(prepared, lost, options->fail_count, VRMS_SCHEDULER_MS,
					    &simulation, error);
	if (rc < 0) { /* the plan has to do */
		vrms_planning_note(planning, error->text);
		vrms_planner_reset(planning->planner);
		vrms_planner_fail(planning->planner, planning->indices, options->fail_count,
				  planning->outcome);
		return rc == -ENOMEM ? rc : 0;
	}
	vrms_simulation_where(&simulation, planning->model, where);
	if (options->fail_count > 0 && count_down(planning, where) > planned) {
		json_t *fixed = json_object();

		vrms_make_room_simulate(simulation.cib, planning->model, where, fixed);
		json_decref(fixed);
	}
	vrms_planner_lose(planning->planner, planning->indices, options->fail_count);
	vrms_planner_follow(planning->planner, where, VRMS_NODE_NONE, planning->outcome);
	return 0;
}

/* ---- asking */

struct verification {
	struct vrms_planning *planning;
	const struct vrms_planning_options *options;
	char *cib;            /* prepared, with the lists */
	bool *is_constrained; /* [vm] a constraint may take it elsewhere than its list */
	int *where;           /* [vm] scratch */
	bool has_stopped_vm;
};

/* Does nothing but the lists and room decide? */
static bool is_predictable(const struct verification *verification, const struct vrms_case *found)
{
	const struct vrms_model *model = verification->planning->model;

	if (!found->by_list || verification->has_stopped_vm) {
		return false;
	}
	for (int vm = 0; vm < vrms_model_vm_count(model); vm++) {
		int host = vrms_planner_where(verification->planning->planner, vm);

		if (host >= 0 && (host == found->node[0] || host == found->node[1]) &&
		    (verification->is_constrained[vm] || verification->planning->unlisted[vm])) {
			return false;
		}
	}
	return true;
}

static int verify_case(struct verification *verification, int index, struct vrms_error *error)
{
	struct vrms_simulation simulation VRMS_CLEANUP(vrms_simulation_done) = {0};
	struct vrms_planning *planning = verification->planning;
	const struct vrms_case *found = vrms_failover_case(planning->lists, index);
	int planned = found->down, shifts = found->shifts, down = 0;
	const struct vrms_planning_options *options = verification->options;
	const char **lost VRMS_CLEANUP(vrms_freep) =
	    calloc((size_t)options->fail_count + 2, sizeof(*lost));
	int count = 0, rc;

	if (lost == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	for (; count < options->fail_count; count++) { /* those are lost already */
		lost[count] = options->fail[count];
	}
	for (int k = 0; k < 2 && found->node[k] >= 0; k++) {
		lost[count++] = vrms_model_node_name(planning->model, found->node[k]);
	}
	rc = vrms_scheduler_settle(verification->cib, lost, count, VRMS_SCHEDULER_MS, &simulation,
				   error);
	if (rc < 0) {
		return rc;
	}
	vrms_simulation_where(&simulation, planning->model, verification->where);
	for (int vm = 0; vm < vrms_model_vm_count(planning->model); vm++) {
		down +=
		    verification->where[vm] < 0 && vrms_planner_where(planning->planner, vm) >= 0;
	}
	/* With live migrations, by "plan --keep", more of them may find room. */
	if (down > planned && shifts > 0) {
		json_t *fixed = json_object();

		shifts = vrms_make_room_simulate(simulation.cib, planning->model,
						 verification->where, fixed);
		json_decref(fixed);
	} else {
		shifts = 0;
	}
	vrms_failover_amend(planning->lists, index, verification->where, shifts);
	return 0;
}

/* Asks about all losses of so many nodes, as far as that is possible in the time. */
static void verify_cases(struct verification *verification, int losses, int64_t limit_ms)
{
	struct vrms_failover *lists = verification->planning->lists;
	int64_t cost_ms = vrms_proof_cost_ms(verification->planning->model), spent_ms = 0;
	struct vrms_error error;

	for (int i = 0; i < vrms_failover_case_count(lists); i++) {
		const struct vrms_case *found = vrms_failover_case(lists, i);

		if ((found->node[1] < 0 ? 1 : 2) != losses || is_predictable(verification, found)) {
			continue;
		}
		spent_ms += cost_ms;
		if (spent_ms > limit_ms || verify_case(verification, i, &error) < 0) {
			vrms_failover_leave_open(lists, i);
		}
	}
}

int vrms_proof_verify_cases(struct vrms_planning *planning,
			    const struct vrms_planning_options *options, const char *cib,
			    struct vrms_error *error)
{
	size_t vms = (size_t)vrms_model_vm_count(planning->model) + 1;
	char *prepared VRMS_CLEANUP(vrms_freep) = NULL;
	int *where VRMS_CLEANUP(vrms_freep) = calloc(vms, sizeof(*where));
	bool *is_constrained VRMS_CLEANUP(vrms_freep) = calloc(vms, sizeof(*is_constrained));
	struct verification verification = {.planning = planning,
					    .options = options,
					    .where = where,
					    .is_constrained = is_constrained};
	int rc = where == NULL || is_constrained == NULL
		     ? vrms_error_set(error, -ENOMEM, "out of memory")
		     : vrms_scheduler_prepare(cib, &prepared, error);

	rc = rc < 0 ? rc : vrms_find_constrained_vms(cib, planning->model, is_constrained, error);
	if (rc < 0) {
		return rc;
	}
	verification.cib = prepared;
	for (int vm = 0; vm + 1 < (int)vms; vm++) {
		verification.has_stopped_vm =
		    verification.has_stopped_vm || vrms_planner_where(planning->planner, vm) < 0;
	}
	verify_cases(&verification, 1, SINGLES_MS);
	verify_cases(&verification, 2, PAIRS_MS);
	return 0;
}
