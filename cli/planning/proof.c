/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/proof.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cli/planning/lists_write.h"
#include "cli/planning/make_room.h"
#include "cli/planning/unconstrained.h"
#include "common/clock.h"
#include "placement/io/cib_write.h"

enum {
	PATIENCE_MS = 20000, /* of who only looks at a plan, for one question to the scheduler */
	SINGLES_MS = 60000,  /* of the scheduler's time, as estimated: beyond it cases stay open */
	PAIRS_MS = 10000,
};

/* What a question costs, measured: 25 ms to start, 1 ms for 30 pairs of a VM and a host. */
int64_t vrms_proof_cost_ms(const struct vrms_model *model)
{
	return 2 * (25 + (int64_t)vrms_model_vm_count(model) * vrms_model_node_count(model) / 30);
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

/* The lists as Pacemaker would have them.  Who only looks at a plan gets one also when nothing
 * could be written, and is told.
 */
static int ask_scheduler(struct vrms_planning *planning,
			 const struct vrms_planning_options *options, struct vrms_report *report,
			 struct vrms_error *error)
{
	bool writes = options->apply || options->keep || options->write != NULL;
	int rc =
	    !writes && vrms_proof_cost_ms(planning->model) > PATIENCE_MS
		? vrms_error_set(&planning->why, -ETIMEDOUT,
				 "Pacemaker's scheduler: a cluster of this size takes it too long")
		: vrms_proof_write(planning, options, writes ? error : &planning->why);

	if (rc < 0 && writes) {
		return rc;
	}
	if (rc == -ECANCELED || rc == -EINVAL) { /* there would be no lists */
		report->reason = planning->why.text;
		memset(planning->unlisted, true, (size_t)vrms_model_vm_count(planning->model));
	} else if (rc < 0) {
		vrms_planning_note(planning, planning->why.text);
	}
	return vrms_proof_verify_cases(planning, options,
				       rc == 0 && planning->after != NULL ? planning->after
									  : planning->cib,
				       error);
}

int vrms_planning_prove(struct vrms_planning *planning, const struct vrms_planning_options *options,
			struct vrms_report *report, struct vrms_error *error)
{
	int k = options->survive >= 0 ? (int)options->survive : 1, rc;
	struct vrms_outcome *scratch VRMS_CLEANUP(vrms_outcome_freep) =
	    vrms_outcome_new(planning->model);
	struct vrms_failover_config config;

	vrms_failover_config_default(&config, planning->model);
	config.losses = k >= 2 ? 2 : options->next_only ? 1 : config.losses;
	if (scratch == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	rc = vrms_planning_list(planning, k, options->next_only, error);
	if (rc == 0 && planning->cib != NULL && !options->clear) {
		rc = ask_scheduler(planning, options, report, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_survive(planning->planner, planning->lists, k > config.losses ? k : config.losses,
			  scratch, &planning->survival);
	if (rc < 0) {
		return vrms_error_set(error, rc, "--survive %d: more than %d losses to look at", k,
				      VRMS_SURVIVE_LOSSES);
	}
	report->lists = planning->lists;
	report->survival = &planning->survival;
	report->survive = k;
	report->holds = report->holds && planning->survival.survives >= k;
	return 0;
}
