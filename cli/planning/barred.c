/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/barred.h"

#include <sys/param.h>

#include "cli/domain/explain.h"
#include "cli/planning/proof.h"
#include "cli/planning/votes.h"
#include "common/field.h"

static int node_in_cib(const struct vrms_planning *planning, int node)
{
	return vrms_cib_find_node(planning->live, vrms_model_node_name(planning->model, node));
}

static bool is_among(const int *nodes, int count, int node)
{
	while (count > 0 && nodes[count - 1] != node) {
		count--;
	}
	return count > 0;
}

/* Returns whether quorum outlasts the loss of these nodes of the model, together with the nodes of
 * --fail. */
static bool outlasts(struct vrms_planning *planning, const struct vrms_planning_options *options,
		     const int *nodes, int count)
{
	int *lost VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc((size_t)(count + options->fail_count) + 1, sizeof(*lost));
	int lost_count = 0;

	for (int i = 0; i < count + options->fail_count; i++) {
		int node = i < count ? node_in_cib(planning, nodes[i])
				     : vrms_cib_find_node(planning->live, options->fail[i - count]);

		if (node >= 0 && !is_among(lost, lost_count, node)) {
			lost[lost_count++] = node;
		}
	}
	return vrms_votes_outlast(planning->votes, planning->live, lost, lost_count);
}

static bool count_votes(struct vrms_planning *planning, const struct vrms_planning_options *options)
{
	if (options->state == NULL && planning->votes == NULL) {
		planning->votes = vrms_votes_count(planning->live);
	}
	return planning->votes != NULL;
}

/* With every no-quorum-policy but freeze, the remaining hosts stop their VMs too.
 * Source: Pacemaker Explained, "Cluster Options". */
void vrms_barred_fail(struct vrms_planning *planning, const struct vrms_planning_options *options,
		      struct vrms_report *report)
{
	if (options->fail_count == 0 || !count_votes(planning, options) ||
	    outlasts(planning, options, planning->indices, options->fail_count)) {
		return;
	}
	int vms = vrms_model_vm_count(planning->model);
	int *where VRMS_CLEANUP(vrms_freep) = vrms_xcalloc((size_t)vms + 1, sizeof(*where));
	bool freezes = vrms_cib_no_quorum_policy(planning->live) == VRMS_CIB_NO_QUORUM_FREEZE;

	vrms_planner_reset(planning->planner);
	vrms_planner_lose(planning->planner, planning->indices, options->fail_count);
	for (int vm = 0; vm < vms; vm++) {
		where[vm] = freezes ? vrms_planner_where(planning->planner, vm) : VRMS_NODE_NONE;
	}
	vrms_proof_follow(planning, options, where);
	planning->no_quorum = (struct vrms_loss){0};
	report->no_quorum = &planning->no_quorum;
	report->holds = false;
}

/* Returns the living node that is not in the loss yet and weighs most for the quorum, or
 * VRMS_NODE_NONE. */
static int find_heaviest(const struct vrms_planning *planning, const struct vrms_loss *loss)
{
	int best = VRMS_NODE_NONE;
	int64_t best_rank = 0;

	for (int node = 0; node < vrms_model_node_count(planning->model); node++) {
		int there = node_in_cib(planning, node);
		int64_t rank =
		    there < 0 ? 0 : vrms_votes_rank(planning->votes, planning->live, there);

		if (rank > best_rank && vrms_planner_is_alive(planning->planner, node) &&
		    !is_among(loss->node, loss->count, node)) {
			best = node;
			best_rank = rank;
		}
	}
	return best;
}

/* Returns for each node the number of its VMs that Pacemaker does not manage.  The caller frees
 * the array. */
static int *count_unmanaged(const struct vrms_planning *planning,
			    const struct vrms_planning_options *options)
{
	const struct vrms_model *model = planning->model;
	int *counts = vrms_xcalloc((size_t)vrms_model_node_count(model) + 1, sizeof(*counts));
	/* Lists are often written during maintenance, for the time after it. */
	bool counts_now = planning->cib != NULL && !options->apply && options->write == NULL;

	for (int vm = 0; counts_now && vm < vrms_model_vm_count(model); vm++) {
		int node = vrms_planner_where(planning->planner, vm);

		if (node >= 0 && (vrms_model_vm_is_pinned(model, vm) ||
				  vrms_model_node_state(model, node) == VRMS_NODE_MAINTENANCE)) {
			counts[node]++;
		}
	}
	return counts;
}

static void bar_cases(struct vrms_planning *planning, const struct vrms_planning_options *options)
{
	int *unmanaged VRMS_CLEANUP(vrms_freep) = count_unmanaged(planning, options);
	int cases = vrms_failover_case_count(planning->lists);
	struct vrms_survival *survival = &planning->survival;
	bool has_votes = count_votes(planning, options);

	planning->barred = vrms_xcalloc((size_t)cases + 1, sizeof(*planning->barred));
	for (int i = 0; i < cases; i++) {
		const struct vrms_case *found = vrms_failover_case(planning->lists, i);
		struct vrms_loss loss = {.node = {found->node[0], found->node[1]},
					 .count = found->node[1] < 0 ? 1 : 2};

		for (int k = 0; k < loss.count; k++) {
			loss.down += unmanaged[loss.node[k]];
		}
		if (loss.down > found->down) {
			planning->barred[i] = "not managed";
			survival->survives = 0;
			survival->fatal += found->down == 0 && !found->is_open;
			survival->worst = loss.down > survival->worst.down ? loss : survival->worst;
		}
		if (has_votes && !outlasts(planning, options, loss.node, loss.count)) {
			planning->barred[i] = "no quorum";
		}
	}
}

/* Looks for the fewest nodes whose loss ends the quorum, among as many as were examined. */
static void find_loss_of_quorum(struct vrms_planning *planning,
				const struct vrms_planning_options *options,
				struct vrms_report *report)
{
	struct vrms_loss *loss = &planning->no_quorum;

	for (*loss = (struct vrms_loss){0}; outlasts(planning, options, loss->node, loss->count);) {
		int node = find_heaviest(planning, loss);

		if (node < 0 || loss->count >= MAX(report->survive, planning->survival.survives)) {
			return;
		}
		loss->node[loss->count++] = node;
	}
	planning->survival.survives = MIN(planning->survival.survives, MAX(0, loss->count - 1));
	report->no_quorum = loss;
}

void vrms_barred_losses(struct vrms_planning *planning, const struct vrms_planning_options *options,
			struct vrms_report *report)
{
	bar_cases(planning, options);
	if (count_votes(planning, options)) {
		find_loss_of_quorum(planning, options, report);
	}
	report->barred = planning->barred;
	report->holds = report->holds && planning->survival.survives >= report->survive;
}

/* The planner knows a VM in a group by the group's id. */
static void add_not_running(const struct vrms_cib *cib, const char *name, json_t *groups)
{
	int named = vrms_cib_find_resource(cib, name);

	VRMS_EACH_VM (vm, cib) {
		if (vrms_cib_resource(cib, vm)->top == named && vrms_cib_host(cib, vm) < 0) {
			json_auto_t *reasons = vrms_explain_not_running(cib, vm);

			VRMS_EACH (reason, reasons) {
				vrms_field_push(groups, json_string_value(reason),
						json_string(vrms_cib_resource(cib, vm)->id));
			}
		}
	}
}

json_t *vrms_barred_moves(const struct vrms_planning *planning, enum vrms_report_question question,
			  const char *const *names, int count)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (planning->cib == NULL || vrms_cib_read_lean(planning->cib, "CIB", &cib, NULL) < 0) {
		return NULL;
	}
	if (question == VRMS_REPORT_DRAIN) {
		return vrms_explain_not_leaving(cib, vrms_cib_find_node(cib, names[0]));
	}
	if (question == VRMS_REPORT_REBALANCE) {
		int vm = vrms_cib_next_vm(cib, 0);

		if (vm < 0 ||
		    !vrms_cib_is_true(vrms_cib_property(cib, "maintenance-mode"), false)) {
			return NULL;
		}
		return json_pack("[s]",
				 vrms_explain_sentence(vrms_explain_unmanaged(cib, vm)).text);
	}
	json_auto_t *groups = json_object();
	json_t *lines = json_array();

	for (int i = 0; i < count; i++) {
		add_not_running(cib, names[i], groups);
	}
	vrms_explain_add_grouped(groups, lines);
	return lines;
}
