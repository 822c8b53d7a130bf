/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/health.h"

#include "cli/doctor/fenceable.h"
#include "cli/planning/votes.h"
#include "cluster/devices.h"
#include "common/field.h"
#include "common/format.h"

/* Returns whether a fence of the host would fail, so that Pacemaker starts nothing.  A dummy device
 * reports success; that is the doctor's error.  The doctor also knows what the running fencer
 * offers, and which hosts without VMs matter. */
static bool lacks_fence(const json_t *status, const struct vrms_cib *cib, const json_t *host,
			int node)
{
	enum vrms_obstacle_kind kind = vrms_fence_obstacle(cib, node, NULL).kind;

	if (!vrms_devices_are_on(cib) || kind == VRMS_OBSTACLE_DUMMY) {
		return false;
	}
	VRMS_EACH (finding, json_object_get(json_object_get(status, "checkup"), "findings")) {
		if (vrms_field_is(finding, "id", "fence.uncovered") &&
		    vrms_field_is(finding, "level", "error") &&
		    vrms_field_is(finding, "object", vrms_field_text(host, "name"))) {
			return true;
		}
	}
	return kind == VRMS_OBSTACLE_NO_DEVICE ||
	       (kind != VRMS_OBSTACLE_NONE && vrms_field_int(host, "vms") > 0);
}

/* Returns the reason why Pacemaker would restart no VM after the loss of this host, however much
 * capacity is free, or NULL if there is none. */
static const char *find_obstacle(const json_t *status, const struct vrms_cib *cib,
				 const json_t *host)
{
	int node = vrms_cib_find_node(cib, vrms_field_text(host, "name"));

	if (!vrms_votes_outlast(json_object_get(status, "votes"), cib, &node, 1) ||
	    (json_is_false(json_object_get(status, "quorate")) &&
	     vrms_cib_no_quorum_policy(cib) != VRMS_CIB_NO_QUORUM_IGNORE)) {
		return "no quorum";
	}
	if (vrms_field_is(host, "state", "maintenance") && vrms_field_int(host, "vms") > 0) {
		return "in maintenance";
	}
	return lacks_fence(status, cib, host, node) ? "no fence device" : NULL;
}

void vrms_health_find_obstacles(const json_t *status, const struct vrms_overview *overview)
{
	VRMS_EACH (host, overview->hosts) {
		json_t *loss = json_object_get(host, "if_lost");

		if (loss != NULL) {
			vrms_field_set_text(loss, "barred",
					    find_obstacle(status, overview->cib, host));
		}
	}
	VRMS_EACH (vm, overview->vms) {
		const json_t *host =
		    vrms_field_find(overview->hosts, "name", vrms_field_text(vm, "host"));
		const json_t *loss = json_object_get(host, "if_lost");

		if (vrms_field_true(vm, "managed") && vrms_field_has(loss, "barred")) {
			json_object_set(vm, "stays_down", json_object_get(loss, "barred"));
		}
	}
}

/* Returns the words that follow the names of the VMs that would stay down. */
static const char *describe_down(const json_t *loss)
{
	static const char *const words[][3] = {
	    {"no room", "finds no room", "find no room"},
	    {"no other host", "has no other host", "have no other host"},
	    {"not managed", "is not managed", "are not managed"},
	};
	bool is_one = json_array_size(json_object_get(loss, "down")) == 1;

	for (size_t i = 0; i < VRMS_COUNT_OF(words); i++) {
		if (vrms_field_is(loss, "why", words[i][0])) {
			return words[i][is_one ? 1 : 2];
		}
	}
	return is_one ? "stays down" : "stay down";
}

static struct vrms_format describe_loss(const json_t *loss)
{
	const json_t *down = json_object_get(loss, "down");
	json_int_t restart = vrms_field_int(loss, "restart"),
		   moves = vrms_field_int(loss, "migrations");
	const char *start = restart == 1 ? "starts" : "start";

	if (vrms_field_has(loss, "barred")) {
		return vrms_format("%s: nothing starts again", vrms_field_text(loss, "barred"));
	}
	if (json_array_size(down) > 0) {
		return vrms_format("%lld %s again, %s %s", restart, start,
				   vrms_format_list(down, 1).text, describe_down(loss));
	}
	if (moves > 0) {
		return vrms_format("%lld %s again after %lld migration%s", restart, start, moves,
				   moves == 1 ? "" : "s");
	}
	return restart == 0 ? vrms_format("-")
			    : vrms_format("%s %s again elsewhere",
					  vrms_format_vm_count(restart).text, start);
}

/* The plan checks of vrmsd and of the doctor ask Pacemaker's scheduler, which knows more than the
 * planner.  So their negative result overrides the planner's. */
static bool has_failed_plan_check(const json_t *status, const struct vrms_overview *overview)
{
	VRMS_EACH (finding, json_object_get(json_object_get(status, "checkup"), "findings")) {
		if (vrms_field_is(finding, "id", "plan.one-loss") &&
		    vrms_field_is(finding, "level", "error")) {
			return true;
		}
	}
	VRMS_EACH_MEMBER (host, answer, overview->answers) {
		const json_t *daemon = json_object_get(answer, "daemon"),
			     *plan = json_object_get(daemon, "plan");

		if (vrms_field_has(plan, "survives") && vrms_field_int(plan, "survives") == 0 &&
		    vrms_field_true(plan, "current")) {
			return true;
		}
	}
	return false;
}

/* Evaluates the loss of each host, and returns the last clause of the verdict. */
static struct vrms_format evaluate_losses(json_t *status, const struct vrms_overview *overview)
{
	json_auto_t *fatal = json_array();
	size_t known = 0;
	bool is_doubtful = has_failed_plan_check(status, overview);

	vrms_health_find_obstacles(status, overview);
	VRMS_EACH (host, overview->hosts) {
		json_t *loss = json_object_get(host, "if_lost");

		if (loss == NULL) {
			continue;
		}
		vrms_field_set_text(loss, "text", describe_loss(loss).text);
		bool is_fatal = vrms_field_has(loss, "barred") ||
				json_array_size(json_object_get(loss, "down")) > 0;

		json_object_set_new(loss, "survived", json_boolean(!is_fatal));
		if (is_fatal) {
			json_array_append(fatal, json_object_get(host, "name"));
		}
		known++;
	}
	json_object_set_new(status, "survives",
			    known == 0 ? json_null()
				       : json_integer(json_array_size(fatal) == 0 && !is_doubtful));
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
	return vrms_format(is_doubtful ? ", may not survive the loss of a host"
				       : ", survives the loss of any 1 host");
}

static struct vrms_format count_vms(const struct vrms_overview *overview)
{
	int running = 0, expected = 0;

	VRMS_EACH (vm, overview->vms) {
		if (overview->cib == NULL || vrms_field_true(vm, "protected")) {
			running += vrms_field_is(vm, "state", "running") ||
				   vrms_field_is(vm, "state", "migrating");
			expected += !vrms_field_is(vm, "state", "stopped");
		}
	}
	return running == expected
		   ? vrms_format("%s run%s", vrms_format_vm_count(expected).text,
				 expected == 1 ? "s" : "")
		   : vrms_format("%d of %s run", running, vrms_format_vm_count(expected).text);
}

void vrms_health_evaluate(json_t *status, const struct vrms_overview *overview)
{
	const json_t *votes = json_object_get(status, "votes");
	struct vrms_format losses = evaluate_losses(status, overview);
	struct vrms_format count =
	    vrms_format(vrms_field_true(status, "quorate") ? "quorum %lld of %lld"
							   : "no quorum (%lld of %lld)",
			vrms_field_int(votes, "total"), vrms_field_int(votes, "expected"));
	const char *name =
	    vrms_field_text(status, vrms_field_has(status, "cluster") ? "cluster" : "node");
	json_t *problems = vrms_health_problems(status, overview);
	const char *worst = vrms_field_text(json_array_get(problems, 0), "level");

	if (!vrms_field_true(status, "attached") && overview->cib == NULL) {
		count = vrms_format("in no cluster");
	} else if (votes == NULL) {
		count = vrms_format(vrms_field_true(status, "quorate") ? "quorum" : "no quorum");
	}
	vrms_field_set_text(status, "health",
			    worst[0] == '\0' || strcmp(worst, "note") == 0 ? "ok" : worst);
	vrms_field_set_text(status, "verdict",
			    vrms_format("%s: %s, %s%s", name, count.text, count_vms(overview).text,
					losses.text)
				.text);
	json_object_set_new(status, "problems", problems);
}
