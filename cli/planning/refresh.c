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
static int is_frozen(const struct vrms_desk *desk, struct finding *finding, bool *ret_frozen,
		     struct vrms_error *error)
{
	bool idle = false;
	int rc = vrms_live_is_idle(desk->facts.controller, &idle, error);
	const char *why = !desk->facts.has_quorum            ? "no quorum"
			  : vrms_steer_is_busy(&desk->facts) ? "VMs are being moved"
			  : !idle                            ? "the cluster is not idle"
							     : NULL;

	*ret_frozen = why != NULL;
	if (why != NULL) {
		finding->state = "frozen";
		snprintf(finding->text, sizeof(finding->text), "%s", why);
	}
	return rc;
}

static int judge(const struct vrms_desk *desk, struct vrms_keep_verdict *verdict,
		 struct vrms_error *error)
{
	size_t cells = (size_t)vrms_model_vm_count(desk->model) * VRMS_LIST_MAX + 1;
	int *lists VRMS_CLEANUP(vrms_freep) = calloc(cells, sizeof(*lists));
	int rc =
	    lists == NULL ? -ENOMEM : vrms_cib_read_lists(desk->text, desk->model, lists, error);

	rc = rc < 0 ? rc : vrms_keep_judge(desk->model, lists, desk->lists, TOLERANCE, verdict);
	return rc == -ENOMEM ? vrms_error_set(error, rc, "out of memory") : rc;
}

/* VMs that run nowhere, and survivors that have to move for them; not those that Pacemaker has been
 * seen not to start, whatever room there is.
 */
static int recover(struct vrms_desk *desk, const struct vrms_desk_options *options,
		   struct vrms_error *error)
{
	int count = 0;

	(void)error;
	for (int vm = 0; vm < vrms_model_vm_count(desk->model); vm++) {
		if (vrms_planner_where(desk->planner, vm) < 0 &&
		    json_object_get(options->fixed, vrms_model_vm_name(desk->model, vm)) == NULL) {
			desk->indices[count++] = vm;
		}
	}
	vrms_planner_place(desk->planner, desk->indices, count, desk->outcome);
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

int vrms_keep_rehearse(const char *cib, const struct vrms_model *model, int *where, json_t *fixed)
{
	const struct vrms_desk_options options = {.survive = -1,
						  .timeout_ms = REHEARSED_MS,
						  .fixed = fixed};
	const struct vrms_steer steer = {.options = &options,
					 .decide = recover,
					 .moves_max = INT_MAX,
					 .is_recovery = true};
	size_t vms = (size_t)vrms_model_vm_count(model) + 1;
	int *old VRMS_CLEANUP(vrms_freep) = calloc(vms, sizeof(*old));
	int *new VRMS_CLEANUP(vrms_freep) = calloc(vms, sizeof(*new));
	int before = old == NULL || new == NULL ? -1 : read_where(cib, model, old), moved = 0;

	for (int tries = 0; before >= 0 && tries < REHEARSALS; tries++) {
		struct vrms_scene scene VRMS_CLEANUP(vrms_scene_done) = {0};
		struct vrms_error error;
		size_t known = json_object_size(fixed);
		int rc = vrms_steer_rehearse(&steer, cib, &scene, fixed, &error);

		if (rc == 0 && read_where(scene.cib, model, new) > before) {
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

static int write_lists(const struct vrms_desk *desk, const struct vrms_desk_options *options,
		       struct finding *finding, struct vrms_error *error)
{
	int rc;

	finding->state = "stale";
	if (options->dry_run) {
		return 0;
	}
	rc = desk->after == NULL ? 0 : vrms_cib_change(desk->text, desk->after, error);
	finding->state = rc == 0 ? "written" : finding->state;
	return rc;
}

/* Pacemaker itself starts what fits; this is for what does not. */
static int make_room(const struct vrms_desk_options *options, struct finding *finding,
		     struct vrms_error *error)
{
	const struct vrms_steer steer = {.options = options,
					 .decide = recover,
					 .moves_max = INT_MAX,
					 .is_recovery = true};

	finding->state = "room";
	snprintf(finding->text, sizeof(finding->text), "%d live migrations make room for VMs",
		 finding->moves);
	return options->dry_run ? 0 : vrms_steer_run(&steer, error);
}

/* Does Pacemaker's scheduler agree that more VMs would run then? */
static bool helps(struct vrms_desk *desk, const struct vrms_desk_options *options)
{
	return vrms_keep_rehearse(desk->text, desk->model, desk->indices, options->fixed) > 0;
}

static int look(struct vrms_desk *desk, const struct vrms_desk_options *options,
		struct finding *finding, struct vrms_error *error)
{
	struct vrms_report report = {.holds = true};
	struct vrms_keep_verdict verdict;
	bool frozen = false;
	int rc = vrms_desk_open(desk, options, error);

	rc = rc < 0 ? rc : is_frozen(desk, finding, &frozen, error);
	if (rc < 0 || frozen) {
		return rc;
	}
	rc = recover(desk, options, error);
	if (rc < 0) {
		return rc;
	}
	finding->moves = count_room_moves(desk->outcome);
	if (finding->moves > 0 && helps(desk, options)) {
		return make_room(options, finding, error);
	}
	finding->moves = 0;
	vrms_planner_reset(desk->planner);
	rc = vrms_desk_prove(desk, options, &report, error);
	rc = rc < 0 ? rc : judge(desk, &verdict, error);
	if (rc < 0) {
		return rc;
	}
	finding->survives = desk->survival.survives;
	vrms_keep_text(&verdict, finding->text, sizeof(finding->text));
	finding->state = "good";
	return verdict.reason == VRMS_KEEP_GOOD ? 0 : write_lists(desk, options, finding, error);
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

int vrms_keep(const struct vrms_desk_options *options, struct vrms_error *error)
{
	struct vrms_desk desk = {0};
	struct finding finding = {.state = "frozen", .survives = -1};
	int k = options->survive >= 0 ? (int)options->survive : 1;
	int rc = look(&desk, options, &finding, error);

	if (rc == -ESTALE) { /* somebody is at work: the next look will see */
		finding.state = "frozen";
		snprintf(finding.text, sizeof(finding.text), "%.200s", error->text);
		rc = 0;
	}
	rc = rc < 0 ? rc : tell(&finding, error);
	vrms_desk_close(&desk);
	return vrms_desk_conclude(rc, finding.survives < 0 || finding.survives >= k, error);
}
