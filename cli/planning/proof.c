/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/proof.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "cli/planning/lists_write.h"
#include "cli/planning/make_room.h"
#include "cli/planning/unconstrained.h"
#include "placement/io/cib_unfit.h"

enum {
	/* A command that only shows a plan does not try to write the lists when one simulation is
	 * estimated to take longer than this. */
	SHOW_ONLY_MS = 20000,
	/* The estimated time that may be spent on simulating losses of one node, and of two nodes.
	 * The cases that do not fit stay open.  All losses of one node fit in a full ring of 32
	 * hosts with 1,000 VMs. */
	SINGLES_MS = 75000,
	PAIRS_MS = 10000,
};

/* Sets where[vm] to the node on which each VM of the model ends up, or to VRMS_NODE_NONE.  A group
 * counts as running only when all its members run. */
static void read_hosts(const struct vrms_simulation *simulation, const struct vrms_model *model,
		       int *where)
{
	struct vrms_instance *rows VRMS_CLEANUP(vrms_freep) = NULL;
	size_t count = vrms_simulation_instances(simulation, &rows);
	int vms = vrms_model_vm_count(model);
	bool *is_seen VRMS_CLEANUP(vrms_freep) = vrms_xcalloc((size_t)vms, sizeof(bool));

	for (int vm = 0; vm < vms; vm++) {
		where[vm] = VRMS_NODE_NONE;
	}
	for (size_t i = 0; i < count; i++) {
		int vm = vrms_dry_run_find_vm(model, rows[i].id, rows[i].group);
		int node = vrms_model_find_node(model, rows[i].host ?: "");

		if (vm >= 0) {
			where[vm] =
			    node < 0 || (is_seen[vm] && where[vm] != node) ? VRMS_NODE_NONE : node;
			is_seen[vm] = true;
		}
	}
}

/* Estimates the time of one simulation.  A run of crm_simulate was measured to take 25 ms to start,
 * and 1 ms for every 30 pairs of a VM and a host. */
static int64_t simulation_cost_ms(const struct vrms_model *model)
{
	return 2 * (25 + (int64_t)vrms_model_vm_count(model) * vrms_model_node_count(model) / 30);
}

static int prepare(const struct vrms_planning *planning, const char *cib, char **ret_prepared,
		   struct vrms_error *error)
{
	int rc = vrms_scheduler_prepare(cib, ret_prepared, error);

	return rc < 0 ? rc : vrms_cib_unfit_ban(ret_prepared, planning->model, error);
}

/* ---- the loss that the command line names */

/* Simulates the loss in a CIB that has the lists which "plan --apply" would write.  If it would
 * write none, the CIB is used as it is. */
static int simulate_loss(struct vrms_planning *planning,
			 const struct vrms_planning_options *options,
			 struct vrms_simulation *simulation, struct vrms_error *error)
{
	char *prepared VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error ignored;

	vrms_planner_reset(planning->planner);
	vrms_planning_list(planning, 1, false);
	bool has_lists = vrms_lists_write(planning, &ignored) == 0 && planning->after != NULL;
	int rc = prepare(planning, has_lists ? planning->after : planning->cib, &prepared, error);

	if (rc < 0) {
		return rc;
	}
	return vrms_scheduler_settle(prepared, options->fail, options->fail_count, simulation,
				     error);
}

void vrms_proof_follow(struct vrms_planning *planning, const struct vrms_planning_options *options,
		       const int *where)
{
	struct vrms_outcome *outcome = planning->outcome, planned = *outcome;
	int dims = vrms_model_dim_count(planning->model);
	size_t count = (size_t)vrms_model_node_count(planning->model) * (size_t)dims;
	int64_t *before VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(count + 1, sizeof(*before));

	memcpy(before, outcome->before, count * sizeof(*before));
	vrms_planner_reset(planning->planner);
	vrms_planner_lose(planning->planner, planning->indices, options->fail_count);
	vrms_planner_follow(planning->planner, where, VRMS_NODE_NONE, outcome);
	memcpy(outcome->before, before, count * sizeof(*before));
	for (int d = 0; d < dims; d++) {
		outcome->highest_before[d] = planned.highest_before[d];
		outcome->bound[d] = MIN(planned.bound[d], outcome->highest_after[d]);
	}
}

void vrms_proof_fail(struct vrms_planning *planning, const struct vrms_planning_options *options)
{
	struct vrms_simulation simulation VRMS_CLEANUP(vrms_simulation_done) = {0};
	int vms = vrms_model_vm_count(planning->model), down = 0;
	int *where VRMS_CLEANUP(vrms_freep) = vrms_xcalloc((size_t)vms, sizeof(*where));
	struct vrms_error error;

	if (simulation_cost_ms(planning->model) > VRMS_SCHEDULER_MS) {
		vrms_planning_note(planning,
				   "Pacemaker's scheduler: this cluster is too large to ask it");
		return;
	}
	if (simulate_loss(planning, options, &simulation, &error) < 0) {
		/* The planner's result stands. */
		vrms_planning_note(planning, error.text);
		vrms_planner_reset(planning->planner);
		vrms_planner_fail(planning->planner, planning->indices, options->fail_count,
				  planning->outcome);
		return;
	}
	read_hosts(&simulation, planning->model, where);
	for (int vm = 0; vm < vms; vm++) {
		down += where[vm] < 0;
	}
	if (options->fail_count > 0 && down > planning->outcome->stopped_count) {
		vrms_make_room_simulate(simulation.cib, planning->model, where, NULL);
	}
	/* The scheduler leaves a VM that it does not manage on its lost node. */
	for (int vm = 0; vm < vms; vm++) {
		for (int i = 0; i < options->fail_count; i++) {
			where[vm] = where[vm] == planning->indices[i] ? VRMS_NODE_NONE : where[vm];
		}
	}
	vrms_proof_follow(planning, options, where);
}

/* ---- all losses that the lists cover */

struct verification {
	struct vrms_planning *planning;
	const struct vrms_planning_options *options;
	char *cib;            /* contains the lists, and is prepared for the scheduler */
	bool *is_constrained; /* [vm] a constraint may override the VM's list */
	int *where;           /* [vm] scratch */
	bool has_stopped_vm;
};

/* Returns whether only the lists and the capacities decide this case, so that the planner's result
 * needs no simulation.  A list puts as many hosts in order as its top score says. */
static bool is_predictable(const struct verification *verification, const struct vrms_case *found)
{
	const struct vrms_model *model = verification->planning->model;
	const int *top_scores = verification->planning->top_scores;
	int losses = found->node[1] < 0 ? 1 : 2;

	if (!found->by_list || verification->has_stopped_vm) {
		return false;
	}
	for (int vm = 0; vm < vrms_model_vm_count(model); vm++) {
		int host = vrms_planner_where(verification->planning->planner, vm);

		if (host >= 0 && (host == found->node[0] || host == found->node[1]) &&
		    (verification->is_constrained[vm] ||
		     (top_scores != NULL && top_scores[vm] < losses))) {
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
	int shifts = 0, down = 0;
	const struct vrms_planning_options *options = verification->options;
	const char **lost VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc((size_t)options->fail_count + 2, sizeof(*lost));
	int count = 0, rc;

	for (; count < options->fail_count; count++) { /* the nodes of --fail are lost, too */
		lost[count] = options->fail[count];
	}
	for (int k = 0; k < 2 && found->node[k] >= 0; k++) {
		lost[count++] = vrms_model_node_name(planning->model, found->node[k]);
	}
	rc = vrms_scheduler_settle(verification->cib, lost, count, &simulation, error);
	if (rc < 0) {
		return rc;
	}
	read_hosts(&simulation, planning->model, verification->where);
	for (int vm = 0; vm < vrms_model_vm_count(planning->model); vm++) {
		down +=
		    verification->where[vm] < 0 && vrms_planner_where(planning->planner, vm) >= 0;
	}
	/* More VMs may find a host after the live migrations that "plan --keep" would make. */
	if (down > found->down && found->shifts > 0) {
		shifts = vrms_make_room_simulate(simulation.cib, planning->model,
						 verification->where, NULL);
	}
	vrms_failover_amend(planning->lists, index, verification->where, shifts);
	return 0;
}

/* Simulates the cases in which `losses` nodes fail at once.  A case stays open when the time is
 * used up or its simulation fails. */
static void verify_cases(struct verification *verification, int losses, int64_t limit_ms)
{
	struct vrms_failover *lists = verification->planning->lists;
	int64_t cost_ms = simulation_cost_ms(verification->planning->model), spent_ms = 0;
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

static int verify_all_cases(struct vrms_planning *planning,
			    const struct vrms_planning_options *options, const char *cib,
			    struct vrms_error *error)
{
	size_t vms = (size_t)vrms_model_vm_count(planning->model) + 1;
	char *prepared VRMS_CLEANUP(vrms_freep) = NULL;
	int *where VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(vms, sizeof(*where));
	bool *is_constrained VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(vms, sizeof(*is_constrained));
	int rc = prepare(planning, cib, &prepared, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_find_constrained_vms(prepared, planning->model, is_constrained, error);
	if (rc < 0) {
		return rc;
	}
	struct verification verification = {planning, options, prepared, is_constrained, where};

	for (int vm = 0; vm + 1 < (int)vms; vm++) {
		verification.has_stopped_vm |= vrms_planner_where(planning->planner, vm) < 0;
	}
	verify_cases(&verification, 1, SINGLES_MS);
	verify_cases(&verification, 2, PAIRS_MS);
	return 0;
}

/* Writes the lists into a copy of the CIB and verifies their cases there.  If they cannot be
 * written, a command that would write them fails.  A command that only shows the plan goes on, and
 * reports the reason. */
static int verify_lists(struct vrms_planning *planning, const struct vrms_planning_options *options,
			struct vrms_report *report, struct vrms_error *error)
{
	bool writes = options->apply || options->keep || options->write != NULL;
	int rc;

	if (!writes && simulation_cost_ms(planning->model) > SHOW_ONLY_MS) {
		rc = vrms_error_set(
		    &planning->why, -ETIMEDOUT,
		    "Pacemaker's scheduler: a cluster of this size takes it too long");
	} else {
		rc = vrms_lists_write(planning, writes ? error : &planning->why);
	}
	if (rc < 0 && writes) {
		return rc;
	}
	if (rc == -ECANCELED || rc == -EINVAL) { /* the cluster would get no lists */
		report->reason = planning->why.text;
		free(planning->top_scores);
		planning->top_scores =
		    vrms_xcalloc((size_t)vrms_model_vm_count(planning->model) + 1, sizeof(int));
	} else if (rc < 0) {
		vrms_planning_note(planning, planning->why.text);
	}
	bool has_lists = rc == 0 && planning->after != NULL;

	return verify_all_cases(planning, options, has_lists ? planning->after : planning->cib,
				error);
}

int vrms_planning_prove(struct vrms_planning *planning, const struct vrms_planning_options *options,
			struct vrms_report *report, struct vrms_error *error)
{
	int k = options->survive >= 0 ? (int)options->survive : 1, rc;
	struct vrms_outcome *scratch VRMS_CLEANUP(vrms_outcome_freep) =
	    vrms_outcome_new(planning->model);
	int covered = vrms_planning_list(planning, k, options->next_only);

	if (planning->cib != NULL && !options->clear) {
		rc = verify_lists(planning, options, report, error);
		if (rc < 0) {
			return rc;
		}
	}
	rc = vrms_survive(planning->planner, planning->lists, k > covered ? k : covered, scratch,
			  &planning->survival);
	if (rc < 0) {
		return vrms_error_set(
		    error, rc, "--survive %d: more than %d losses to examine; give a lower number",
		    k, VRMS_SURVIVE_LOSSES);
	}
	report->lists = planning->lists;
	report->survival = &planning->survival;
	report->survive = k;
	report->holds = report->holds && planning->survival.survives >= k;
	return 0;
}
