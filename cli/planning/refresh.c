/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/refresh.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/base/live.h"
#include "cli/planning/relocate.h"
#include "pacemaker/cib_change.h"
#include "placement/io/cib_write.h"
#include "placement/io/import.h"
#include "placement/core/keep.h"

enum { REHEARSALS = 4, REHEARSED_MS = 60000 };

/* Old lists may lead to loads that are so much higher than new ones would. */
static const double TOLERANCE = 0.05;

struct finding {
	const char *state;
	char text[256];
	int survives, moves;
};

/* Why nothing may be touched now; false: it may. */
static int is_frozen(const struct vrms_planning *planning, struct finding *finding,
		     bool *ret_frozen, struct vrms_error *error)
{
	bool idle = false;
	int rc = vrms_live_is_idle(planning->facts.controller, &idle, error);
	const char *why = !planning->facts.has_quorum               ? "no quorum"
			  : vrms_relocate_is_busy(&planning->facts) ? "VMs are being moved"
			  : !idle                                   ? "the cluster is not idle"
								    : NULL;

	*ret_frozen = why != NULL;
	if (why != NULL) {
		finding->state = "frozen";
		snprintf(finding->text, sizeof(finding->text), "%s", why);
	}
	return rc;
}

static int judge(const struct vrms_planning *planning, struct vrms_keep_verdict *verdict,
		 struct vrms_error *error)
{
	size_t cells = (size_t)vrms_model_vm_count(planning->model) * VRMS_LIST_MAX + 1;
	int *lists VRMS_CLEANUP(vrms_freep) = calloc(cells, sizeof(*lists));
	int rc = lists == NULL ? -ENOMEM
			       : vrms_cib_read_lists(planning->text, planning->model, lists, error);

	rc = rc < 0 ? rc
		    : vrms_keep_judge(planning->model, lists, planning->lists, TOLERANCE, verdict);
	return rc == -ENOMEM ? vrms_error_set(error, rc, "out of memory") : rc;
}

/* VMs that run nowhere, and survivors that have to move for them; not those that Pacemaker has been
 * seen not to start, whatever room there is.
 */
static int recover(struct vrms_planning *planning, const struct vrms_planning_options *options,
		   struct vrms_error *error)
{
	int count = 0;

	(void)error;
	for (int vm = 0; vm < vrms_model_vm_count(planning->model); vm++) {
		if (vrms_planner_where(planning->planner, vm) < 0 &&
		    json_object_get(options->fixed, vrms_model_vm_name(planning->model, vm)) ==
			NULL) {
			planning->indices[count++] = vm;
		}
	}
	vrms_planner_place(planning->planner, planning->indices, count, planning->outcome);
	return 0;
}

/* Who runs where in a CIB, by the numbers of another model; returns how many run. */
static int read_where(const char *cib, const struct vrms_model *model, int *where)
{
	struct vrms_model *now VRMS_CLEANUP(vrms_model_freep) = NULL;
	struct vrms_error error;
	int running = 0;

	if (vrms_import_text(cib, "rehearsed CIB", NULL, &now, &error) < 0) {
		return -1;
	}
	for (int vm = 0; vm < vrms_model_vm_count(model); vm++) {
		int there = vrms_model_find_vm(now, vrms_model_vm_name(model, vm));
		int node = there < 0 ? VRMS_NODE_NONE : vrms_model_vm_host(now, there);

		where[vm] = node < 0 ? VRMS_NODE_NONE
				     : vrms_model_find_node(model, vrms_model_node_name(now, node));
		running += where[vm] >= 0;
	}
	return running;
}

int vrms_make_room_simulate(const char *cib, const struct vrms_model *model, int *where,
			    json_t *fixed)
{
	const struct vrms_planning_options options = {.survive = -1,
						      .timeout_ms = REHEARSED_MS,
						      .fixed = fixed};
	const struct vrms_relocation steer = {.options = &options,
					      .decide = recover,
					      .moves_max = INT_MAX,
					      .is_recovery = true};
	size_t vms = (size_t)vrms_model_vm_count(model) + 1;
	int *old VRMS_CLEANUP(vrms_freep) = calloc(vms, sizeof(*old));
	int *new VRMS_CLEANUP(vrms_freep) = calloc(vms, sizeof(*new));
	int before = old == NULL || new == NULL ? -1 : read_where(cib, model, old), moved = 0;

	for (int tries = 0; before >= 0 && tries < REHEARSALS; tries++) {
		struct vrms_dry_run cluster VRMS_CLEANUP(vrms_dry_run_done) = {0};
		struct vrms_error error;
		size_t known = json_object_size(fixed);
		int rc = vrms_relocate_simulate(&steer, cib, &cluster, fixed, &error);

		if (rc == 0 && read_where(cluster.cib, model, new) > before) {
			for (size_t vm = 0; vm + 1 < vms; vm++) {
				moved += old[vm] >= 0 && new[vm] != old[vm];
				where[vm] = new[vm];
			}
			return moved;
		}
		if (rc != -ECANCELED || json_object_size(fixed) == known) {
			break;
		}
	}
	return 0;
}

static int count_room_moves(const struct vrms_outcome *outcome)
{
	int count = 0;

	for (int i = 0; i < outcome->move_count; i++) {
		count += outcome->moves[i].kind == VRMS_MOVE_ROOM;
	}
	return count;
}

static int write_lists(const struct vrms_planning *planning,
		       const struct vrms_planning_options *options, struct finding *finding,
		       struct vrms_error *error)
{
	int rc;

	finding->state = "stale";
	if (options->dry_run) {
		return 0;
	}
	rc = planning->after == NULL ? 0 : vrms_cib_change(planning->text, planning->after, error);
	finding->state = rc == 0 ? "written" : finding->state;
	return rc;
}

/* Pacemaker itself starts what fits; this is for what does not. */
static int make_room(const struct vrms_planning_options *options, struct finding *finding,
		     struct vrms_error *error)
{
	const struct vrms_relocation steer = {.options = options,
					      .decide = recover,
					      .moves_max = INT_MAX,
					      .is_recovery = true};

	finding->state = "room";
	snprintf(finding->text, sizeof(finding->text), "%d live migrations make room for VMs",
		 finding->moves);
	return options->dry_run ? 0 : vrms_relocate_run(&steer, error);
}

/* Does Pacemaker's scheduler agree that more VMs would run then? */
static bool helps(struct vrms_planning *planning, const struct vrms_planning_options *options)
{
	return vrms_make_room_simulate(planning->text, planning->model, planning->indices,
				       options->fixed) > 0;
}

static int look(struct vrms_planning *planning, const struct vrms_planning_options *options,
		struct finding *finding, struct vrms_error *error)
{
	struct vrms_report report = {.holds = true};
	struct vrms_keep_verdict verdict;
	bool frozen = false;
	int rc = vrms_planning_open(planning, options, error);

	rc = rc < 0 ? rc : is_frozen(planning, finding, &frozen, error);
	if (rc < 0 || frozen) {
		return rc;
	}
	rc = recover(planning, options, error);
	if (rc < 0) {
		return rc;
	}
	finding->moves = count_room_moves(planning->outcome);
	if (finding->moves > 0 && helps(planning, options)) {
		return make_room(options, finding, error);
	}
	finding->moves = 0;
	vrms_planner_reset(planning->planner);
	rc = vrms_planning_prove(planning, options, &report, error);
	rc = rc < 0 ? rc : judge(planning, &verdict, error);
	if (rc < 0) {
		return rc;
	}
	finding->survives = planning->survival.survives;
	vrms_keep_text(&verdict, finding->text, sizeof(finding->text));
	finding->state = "good";
	return verdict.reason == VRMS_KEEP_GOOD ? 0
						: write_lists(planning, options, finding, error);
}

static int tell(const struct finding *finding, struct vrms_error *error)
{
	json_t *line =
	    json_pack("{s:s, s:s, s:i, s:i}", "state", finding->state, "text", finding->text,
		      "survives", finding->survives, "moves", finding->moves);
	int rc = line == NULL || json_dumpf(line, stdout, JSON_COMPACT) < 0 ? -ENOMEM : 0;

	putchar('\n');
	json_decref(line);
	return rc < 0 ? vrms_error_set(error, rc, "the JSON could not be written") : 0;
}

int vrms_refresh_plan(const struct vrms_planning_options *options, struct vrms_error *error)
{
	struct vrms_planning planning = {0};
	struct finding finding = {.state = "frozen", .survives = -1};
	int k = options->survive >= 0 ? (int)options->survive : 1;
	int rc = look(&planning, options, &finding, error);

	if (rc == -ESTALE) { /* somebody is at work: the next look will see */
		finding.state = "frozen";
		snprintf(finding.text, sizeof(finding.text), "%.200s", error->text);
		rc = 0;
	}
	rc = rc < 0 ? rc : tell(&finding, error);
	vrms_planning_close(&planning);
	return vrms_planning_conclude(rc, finding.survives < 0 || finding.survives >= k, error);
}
