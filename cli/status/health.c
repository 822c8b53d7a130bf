/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/health.h"

#include "cli/doctor/fenceable.h"
#include "cli/planning/votes.h"
#include "cluster/devices.h"
#include "common/field.h"
#include "common/format.h"
#include "common/word_list.h"
#include "placement/io/cib_unfit.h"

/* Returns whether a fence of the host would fail, so that Pacemaker starts nothing.  A dummy device
 * reports success; that is the doctor's error.  The doctor also knows what the running fencer
 * offers, and which hosts without VMs matter. */
static bool lacks_fence(const json_t *status, const struct vrms_cib *cib,
			const struct vrms_status_host *host)
{
	enum vrms_obstacle_kind kind = vrms_fence_obstacle(cib, host->node, NULL).kind;

	if (!vrms_devices_are_on(cib) || kind == VRMS_OBSTACLE_DUMMY) {
		return false;
	}
	VRMS_EACH (finding, vrms_field_inner(status, "checkup", "findings")) {
		if (vrms_field_is(finding, "id", "fence.uncovered") &&
		    vrms_field_is(finding, "level", "error") &&
		    vrms_field_is(finding, "object", host->name)) {
			return true;
		}
	}
	return kind == VRMS_OBSTACLE_NO_DEVICE ||
	       (kind != VRMS_OBSTACLE_NONE && host->vm_count > 0);
}

/* Finds out whether Pacemaker would restart no VM after the loss of this host, however much
 * capacity is free. */
static void find_obstacle(const json_t *status, const struct vrms_cib *cib,
			  struct vrms_status_host *host)
{
	struct vrms_host_loss *loss = &host->if_lost;

	if (!vrms_votes_outlast(json_object_get(status, "votes"), cib, &host->node, 1) ||
	    (json_is_false(json_object_get(status, "quorate")) &&
	     vrms_cib_no_quorum_policy(cib) != VRMS_CIB_NO_QUORUM_IGNORE)) {
		loss->barred = "no quorum";
	} else if (host->state == VRMS_HOST_MAINTENANCE && host->vm_count > 0) {
		loss->barred = "in maintenance";
	} else if (lacks_fence(status, cib, host)) {
		loss->barred = "no fence device";
		loss->lacks_fence = true;
	}
	loss->is_survived = loss->barred == NULL && loss->why == NULL;
}

void vrms_health_find_obstacles(const json_t *status, struct vrms_overview *overview)
{
	VRMS_EACH_HOST_ROW (host, overview) {
		if (host->is_planned) {
			find_obstacle(status, overview->cib, host);
		}
	}
	VRMS_EACH_VM_ROW (vm, overview) {
		if (vm->is_managed && vm->host_row != NULL) {
			vm->stays_down = vm->host_row->if_lost.barred ?: vm->stays_down;
		}
	}
}

/* The plan checks of vrmsd and of the doctor ask Pacemaker's scheduler, which knows more than the
 * planner.  So their negative result overrides the planner's. */
static bool has_failed_plan_check(const json_t *status, const struct vrms_overview *overview)
{
	VRMS_EACH (finding, vrms_field_inner(status, "checkup", "findings")) {
		if (vrms_field_is(finding, "id", "plan.one-loss") &&
		    vrms_field_is(finding, "level", "error")) {
			return true;
		}
	}
	VRMS_EACH_MEMBER (host, answer, overview->answers) {
		const json_t *plan = vrms_field_inner(answer, "daemon", "plan");

		if (vrms_field_has(plan, "survives") && vrms_field_int(plan, "survives") == 0 &&
		    vrms_field_true(plan, "current")) {
			return true;
		}
	}
	return false;
}

static bool is_recorded_as_unfit(const struct vrms_cib *cib, json_t *unfit, int resource)
{
	VRMS_EACH_MEMBER (host, vms, unfit) {
		if (vrms_field_has(
			vms, vrms_cib_resource(cib, vrms_cib_resource(cib, resource)->top)->id)) {
			return true;
		}
	}
	return false;
}

/* The planner knows only the hosts that are recorded as unfit (cli/doctor/unfit.h).  It does not
 * know of a VM that no host can start, or whose definition is missing or refused. */
static bool has_unstartable_vm(const json_t *status, const struct vrms_overview *overview)
{
	json_auto_t *unfit = vrms_cib_unfit_read(overview->cib);

	VRMS_EACH (finding, vrms_field_inner(status, "checkup", "findings")) {
		const char *id = vrms_field_text(finding, "id");
		int vm = vrms_cib_find_resource(overview->cib, vrms_field_text(finding, "object"));

		if (vm < 0 || vrms_cib_is_stopped(overview->cib, vm) ||
		    !vrms_field_is(finding, "level", "error")) {
			continue;
		}
		if (vrms_text_has_word("vm.config-missing vm.refused", " ", id) ||
		    (vrms_text_has_word("vm.disk-missing vm.network-missing vm.device-missing", " ",
					id) &&
		     (vrms_field_true(finding, "everywhere") ||
		      !is_recorded_as_unfit(overview->cib, unfit, vm)))) {
			return true;
		}
	}
	VRMS_EACH_VM_ROW (vm, overview) {
		if (vm->state == VRMS_VM_DOWN ||
		    (vm->state == VRMS_VM_PAUSED && vm->trouble != NULL)) {
			return true;
		}
	}
	return false;
}

/* Evaluates the loss of each host, and returns the last clause of the verdict. */
static struct vrms_format evaluate_losses(json_t *status, struct vrms_overview *overview)
{
	json_auto_t *fatal = json_array();
	size_t known = 0;
	bool is_doubtful = has_failed_plan_check(status, overview) ||
			   vrms_health_buffer_pct(overview) >= 100 ||
			   vrms_health_is_unscheduled(overview) ||
			   (overview->cib != NULL && has_unstartable_vm(status, overview));
	bool needs_power = false;

	vrms_health_find_obstacles(status, overview);
	VRMS_EACH_HOST_ROW (host, overview) {
		known += host->is_planned;
		needs_power |= host->is_planned && vrms_devices_are_on(overview->cib) &&
			       vrms_fence_needs_power(overview->cib, host->node);
		if (host->is_planned && !host->if_lost.is_survived) {
			vrms_field_append(fatal, host->name);
		}
	}
	json_object_set_new(status, "survives",
			    known == 0 ? json_null()
				       : json_integer(json_array_size(fatal) == 0 && !is_doubtful));
	vrms_field_set_bool(status, "fence_needs_power", needs_power);
	if (known == 0) {
		return vrms_format("%s", "");
	}
	if (json_array_size(fatal) == known) {
		return vrms_format(", survives no loss of a host");
	}
	if (json_array_size(fatal) > 0) {
		return vrms_format(", does not survive the loss of %s",
				   vrms_format_list(fatal, 1).text);
	}
	if (is_doubtful) {
		return vrms_format(", may not survive the loss of a host");
	}
	return vrms_format(", survives the loss of any 1 host%s",
			   needs_power ? ", but not of its power" : "");
}

static struct vrms_format count_vms(const struct vrms_overview *overview)
{
	int running = 0, expected = 0;

	VRMS_EACH_VM_ROW (vm, overview) {
		if (overview->cib == NULL || vm->is_protected) {
			running += vm->state == VRMS_VM_RUNNING || vm->state == VRMS_VM_MIGRATING;
			expected += vm->state != VRMS_VM_STOPPED;
		}
	}
	return running == expected
		   ? vrms_format("%s run%s", vrms_format_vm_count(expected).text,
				 expected == 1 ? "s" : "")
		   : vrms_format("%d of %s run", running, vrms_format_vm_count(expected).text);
}

/* Returns the problems, the worst first, with their names before their texts. */
static json_t *list_problems(const json_t *status, const struct vrms_overview *overview,
			     const char **ret_blocker)
{
	static const char *const levels[] = {"error", "warning", "note"};
	json_auto_t *found = vrms_health_problems(status, overview);
	json_t *problems = json_array();
	json_int_t highest = 0;

	*ret_blocker = NULL;
	for (size_t i = 0; i < VRMS_COUNT_OF(levels); i++) {
		VRMS_EACH_MEMBER (text, problem, found) {
			const json_t *names = json_object_get(problem, "names");

			if (!vrms_field_is(problem, "level", levels[i])) {
				continue;
			}
			if (json_array_size(names) > 0) {
				struct vrms_format list = vrms_format_list(names, VRMS_NAMES_SHOWN);

				vrms_format_append(&list, ": %s", text);
				vrms_field_set_text(problem, "text", list.text);
			}
			if (vrms_field_int(problem, "blocker") > highest) {
				highest = vrms_field_int(problem, "blocker");
				*ret_blocker = vrms_field_text(problem, "text");
			}
			json_object_del(problem, "blocker");
			json_array_append(problems, problem);
		}
	}
	return problems;
}

void vrms_health_evaluate(json_t *status, struct vrms_overview *overview, const char **ret_blocker)
{
	const json_t *votes = json_object_get(status, "votes");
	struct vrms_format losses = evaluate_losses(status, overview);
	struct vrms_format count =
	    vrms_format(vrms_field_true(status, "quorate") ? "quorum %lld of %lld"
							   : "no quorum (%lld of %lld)",
			vrms_field_int(votes, "total"), vrms_field_int(votes, "expected"));
	const char *name =
	    vrms_field_text(status, vrms_field_has(status, "cluster") ? "cluster" : "node");
	json_t *problems = list_problems(status, overview, ret_blocker);
	const char *worst = vrms_field_text(json_array_get(problems, 0), "level");

	if (!vrms_field_true(status, "attached") && overview->cib == NULL) {
		count = vrms_format("in no cluster");
	} else if (votes == NULL) {
		count = vrms_format(vrms_field_true(status, "quorate") ? "quorum" : "no quorum");
	}
	vrms_field_set_text(status, "health",
			    worst[0] == '\0' || strcmp(worst, "note") == 0 ? "ok" : worst);
	struct vrms_format verdict =
	    vrms_format("%s: %s, %s%s", name, count.text, count_vms(overview).text, losses.text);

	vrms_field_set_text(status, "verdict", verdict.text);
	json_object_set_new(status, "problems", problems);
}
