/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/refresh.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/planning/batch_turn.h"
#include "cli/planning/lists_write.h"
#include "cli/planning/make_room.h"
#include "cli/planning/proof.h"
#include "cli/planning/barred.h"
#include "cli/planning/relocate.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_site.h"
#include "pacemaker/controller.h"
#include "placement/io/cib_unfit.h"
#include "placement/io/cib_write.h"
#include "placement/core/keep.h"
#include "quorum/api/ipc.h"

/* Old lists may lead to loads that are so much higher than new ones would. */
static const double TOLERANCE = 0.05;

struct finding {
	const char *state;
	char text[256];
	int survives, moves;
};

/* Writes into finding->text why nothing may be touched now, or leaves it empty. */
static int check_frozen(const struct vrms_planning *planning, struct finding *finding,
			struct vrms_error *error)
{
	bool idle = false;
	int rc = vrms_controller_is_idle(planning->facts.controller, VRMS_CONTROLLER_ASK_MS, &idle,
					 error);
	bool is_going_off = vrms_cib_site_is_going_off(planning->live);
	bool is_moving = vrms_moves_are_under_way(&planning->facts);
	const char *why = !planning->facts.has_quorum ? "no quorum"
			  : is_going_off              ? "the site is going off"
			  : is_moving                 ? "VMs are being moved"
			  : !idle                     ? "the cluster is not idle"
						      : NULL;

	if (why != NULL) {
		snprintf(finding->text, sizeof(finding->text), "%s", why);
	}
	return rc;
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
	const struct vrms_cib_commit commit = {.before = planning->text, .after = planning->after};
	int rc;

	finding->state = "stale";
	if (!planning->facts.has_lists &&
	    vrms_cib_property(planning->live, VRMS_REFRESH_HELD) != NULL) {
		snprintf(finding->text, sizeof(finding->text),
			 "setup has left the first lists out, and says why when it is repeated");
		return 0;
	}
	if (options->common.dry_run) {
		return 0;
	}
	rc = planning->after == NULL ? 0 : vrms_cib_commit(&commit, error);
	finding->state = rc == 0 ? "written" : finding->state;
	return rc;
}

/* Pacemaker itself starts what fits; this is for what does not. */
static int make_room(const struct vrms_planning_options *options, struct finding *finding,
		     struct vrms_error *error)
{
	const struct vrms_relocation steer = vrms_make_room_relocation(options);

	finding->state = "room";
	snprintf(finding->text, sizeof(finding->text), "%d live migrations make room for VMs",
		 finding->moves);
	return options->common.dry_run ? 0 : vrms_relocate_run(&steer, error);
}

/* Does Pacemaker's scheduler agree that more VMs would run then? */
static bool helps(struct vrms_planning *planning, const struct vrms_planning_options *options)
{
	return vrms_make_room_simulate(planning->cib, planning->model, planning->indices,
				       options->fixed) > 0;
}

/* Returns why the lists have to be written although their order is good, or NULL. */
static const char *find_flaw(const struct vrms_planning *planning)
{
	const struct vrms_model *model = planning->model;

	if (planning->after == NULL) {
		return NULL;
	}
	/* While no VM has another host, the old lists stay for the time afterwards. */
	if (vrms_lists_count(planning) > 0 && !vrms_cib_scores_fit(planning->live, model)) {
		return "their scores do not fit the hosts or the stickiness of the VMs";
	}
	if (vrms_lists_count(planning) > 0 &&
	    vrms_cib_property(planning->live, VRMS_CIB_LISTS_OUTDATED) != NULL) {
		return "a host has gained or lost something that a VM needs";
	}
	if (vrms_cib_unfit_is_listed(planning->live)) {
		return "a list has a host that lacks something which the VM needs";
	}
	if (!planning->is_exclusive) {
		return NULL;
	}
	for (int vm = 0; vm < vrms_model_vm_count(model); vm++) {
		if (vrms_model_vm_host(model, vm) < 0 &&
		    vrms_planner_where(planning->planner, vm) >= 0) {
			return "a VM is down although a host outside its list has room";
		}
	}
	return planning->facts.has_exclusive ? NULL
					     : "a cluster of this size needs exclusive lists";
}

/* A bad verdict may rest on an outdated record of unfit hosts, which vrmsd's checkup renews. */
static void ask_for_checkup(const struct vrms_cib *cib)
{
	json_auto_t *unfit = vrms_cib_unfit_read(cib);

	if (json_object_size(unfit) > 0) {
		vrms_ipc_ask_for_checkup();
	}
}

static int look(struct vrms_planning *planning, const struct vrms_planning_options *options,
		struct finding *finding, struct vrms_error *error)
{
	struct vrms_report report = {.holds = true};
	int rc = vrms_planning_open(planning, options, error);

	rc = rc < 0 ? rc : check_frozen(planning, finding, error);
	if (rc < 0 || finding->text[0] != '\0') {
		return rc;
	}
	vrms_make_room_decide(planning, options, error);
	finding->moves = count_room_moves(planning->outcome);
	if (finding->moves > 0 && helps(planning, options)) {
		return make_room(options, finding, error);
	}
	finding->moves = 0;
	vrms_planner_reset(planning->planner);
	rc = vrms_planning_prove(planning, options, &report, error);
	if (rc < 0) {
		return rc;
	}
	int *lists VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc((size_t)vrms_model_vm_count(planning->model) * VRMS_LIST_MAX, sizeof(int));

	vrms_cib_look_at_lists(vrms_cib_section(planning->live, "constraints"), planning->model,
			       lists);
	struct vrms_keep_verdict verdict =
	    vrms_keep_judge(planning->model, lists, planning->lists, TOLERANCE);

	vrms_barred_losses(planning, options, &report);
	finding->survives = planning->survival.survives;
	if (finding->survives < 1) {
		ask_for_checkup(planning->live);
	}
	vrms_keep_text(&verdict, finding->text, sizeof(finding->text));
	finding->state = "good";
	if (verdict.reason == VRMS_KEEP_GOOD) {
		const char *flaw = find_flaw(planning);

		if (flaw == NULL) {
			return 0;
		}
		snprintf(finding->text, sizeof(finding->text), "%s", flaw);
	}
	return write_lists(planning, options, finding, error);
}

int vrms_refresh_plan(const struct vrms_planning_options *options, struct vrms_error *error)
{
	struct vrms_planning planning VRMS_CLEANUP(vrms_planning_close) = {0};
	struct finding finding = {.state = "frozen", .survives = -1};
	int k = options->survive >= 0 ? (int)options->survive : 1;
	int rc = look(&planning, options, &finding, error);

	if (rc == -ESTALE) { /* somebody is at work: the next look will see */
		finding.state = "frozen";
		snprintf(finding.text, sizeof(finding.text), "%.200s", error->text);
		rc = 0;
	}
	json_auto_t *line =
	    json_pack("{s:s, s:s, s:i, s:i}", "state", finding.state, "text", finding.text,
		      "survives", finding.survives, "moves", finding.moves);

	rc = rc < 0 ? rc : vrms_report_dump(line, JSON_COMPACT, error);
	return vrms_planning_conclude(rc, finding.survives < 0 || finding.survives >= k, error);
}
