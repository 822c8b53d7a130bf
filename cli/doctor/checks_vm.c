/* Checks of the VMs' resources.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>

#include "agents/vm/vm_params.h"
#include "agents/vm/vm_table.h"
#include "cli/doctor/check.h"
#include "cli/domain/delta.h"

static int64_t advised_ms(const char *action)
{
	struct vrms_vm_agent table;

	vrms_vm_agent_init(&table, NULL);
	for (size_t i = 0; i < VRMS_VM_ACTION_COUNT; i++) {
		if (strcmp(table.actions[i].name, action) == 0) {
			return vrms_exam_ms(table.actions[i].timeout, 0);
		}
	}
	return 0;
}

static bool migrates(const struct vrms_exam *exam, int vm)
{
	return vrms_cib_is_true(vrms_cib_meta(exam->cib, vm, "allow-migrate"), false);
}

static void no_migrate(struct vrms_exam *exam, int vm, const char *id)
{
	if (!migrates(exam, vm) &&
	    vrms_cib_resource(exam->cib, vrms_cib_resource(exam->cib, vm)->top)->kind !=
		VRMS_CIB_CLONE) {
		vrms_exam_find(exam, id, "%s is stopped and started where it could migrate", id);
		vrms_exam_fix_meta(exam, vm, "allow-migrate", "true");
	}
}

/* The largest value of an attribute in the records of its stops; node: NONE for all. */
static int64_t most_of_stops(const struct vrms_exam *exam, int vm, int node, const char *attribute)
{
	int64_t most = 0;

	for (int i = 0; i < vrms_cib_node_count(exam->cib); i++) {
		const xmlNode *history =
		    node < 0 || node == i ? vrms_cib_history(exam->cib, vm, i) : NULL;

		for (const xmlNode *op = vrms_xml_child(history, "lrm_rsc_op"); op != NULL;
		     op = vrms_xml_next(op, "lrm_rsc_op")) {
			int64_t value = vrms_xml_has(op, "operation", "stop")
					    ? vrms_exam_number(vrms_xml_get(op, attribute), 0)
					    : 0;

			most = value > most ? value : most;
		}
	}
	return most;
}

static void stop_timeout(struct vrms_exam *exam, int vm, const char *id)
{
	size_t count;
	const struct vrms_param *params = vrms_vm_params(&count);
	const struct vrms_param *reserve = vrms_param_find(params, count, NULL, "destroy_reserve");
	int64_t reserve_ms =
	    vrms_exam_ms(vrms_cib_param(exam->cib, vm, VRMS_CIB_NONE, reserve->name),
			 vrms_exam_ms(reserve->fallback, 0));
	int64_t timeout_ms = vrms_cib_op(exam->cib, vm, "stop").timeout_ms;
	int64_t seen_ms = most_of_stops(exam, vm, VRMS_CIB_NONE, "exec-time");
	int64_t wanted_ms = 2 * seen_ms + reserve_ms;

	if (timeout_ms <= VRMS_CIB_TIMEOUT_MS) {
		vrms_exam_find(exam, id,
			       "%s has %" PRId64 " s to stop; a late stop fences its host", id,
			       timeout_ms / 1000);
	} else if (seen_ms > 0 && timeout_ms < seen_ms + reserve_ms) {
		vrms_exam_find(exam, id,
			       "%s has %" PRId64 " s to stop, and has taken %" PRId64 " s", id,
			       timeout_ms / 1000, seen_ms / 1000);
	} else {
		return;
	}
	vrms_exam_fix_op(exam, vm, "stop", "0",
			 wanted_ms > advised_ms("stop") ? wanted_ms : advised_ms("stop"));
}

static void timeouts(struct vrms_exam *exam, int vm, const char *id)
{
	static const char *const actions[] = {"start", "migrate_to", "migrate_from"};
	json_auto_t *tight = json_array();

	for (size_t i = 0; i < (migrates(exam, vm) ? VRMS_COUNT_OF(actions) : 1); i++) {
		if (vrms_cib_op(exam->cib, vm, actions[i]).timeout_ms < advised_ms(actions[i])) {
			json_array_append_new(tight, json_string(actions[i]));
		}
	}
	if (json_array_size(tight) > 0) {
		vrms_exam_find(exam, id, "%s has less time than advised for %s", id,
			       vrms_exam_list(exam, tight));
	}
	VRMS_EACH (action, tight) {
		vrms_exam_fix_op(exam, vm, json_string_value(action), "0",
				 advised_ms(json_string_value(action)));
	}
}

static void no_monitor(struct vrms_exam *exam, int vm, const char *id)
{
	if (vrms_cib_op(exam->cib, vm, "monitor").element == NULL) {
		vrms_exam_find(exam, id, "Pacemaker never looks whether %s still runs", id);
		vrms_exam_fix_op(exam, vm, "monitor", "10s", advised_ms("monitor"));
	}
}

static void failed(struct vrms_exam *exam, int vm, const char *id)
{
	json_auto_t *hosts = json_array();

	for (int node = 0; node < vrms_cib_node_count(exam->cib); node++) {
		if (vrms_cib_failures(exam->cib, vm, node) > 0) {
			json_array_append_new(hosts,
					      json_sprintf("%s%s",
							   vrms_cib_node(exam->cib, node)->name,
							   vrms_cib_is_barred(exam->cib, vm, node)
							       ? " (now barred)"
							       : ""));
		}
	}
	if (json_array_size(hosts) > 0) {
		vrms_exam_find(exam, id, "%s has failed on %s", id, vrms_exam_list(exam, hosts));
		vrms_exam_advise(exam, "crm_resource -r %s --cleanup", id);
	}
}

static bool holds_vm(const struct vrms_exam *exam, int resource)
{
	for (int i = resource;
	     i >= 0 && i < vrms_cib_resource_count(exam->cib) &&
	     vrms_cib_resource(exam->cib, i)->top == vrms_cib_resource(exam->cib, resource)->top;
	     i++) {
		if (vrms_cib_is_vm(exam->cib, i)) {
			return true;
		}
	}
	return false;
}

static void banned(struct vrms_exam *exam)
{
	for (const xmlNode *at =
		 vrms_xml_child(vrms_cib_section(exam->cib, "constraints"), "rsc_location");
	     at != NULL; at = vrms_xml_next(at, "rsc_location")) {
		const xmlNode *rule = vrms_xml_child(at, "rule");
		const char *id = vrms_xml_get(at, "id"), *vm = vrms_xml_get(at, "rsc");
		const char *node = rule != NULL
				       ? vrms_xml_get(vrms_xml_child(rule, "expression"), "value")
				       : vrms_xml_get(at, "node");

		if (id == NULL || node == NULL || strncmp(id, "cli-", 4) != 0 ||
		    vrms_xml_child(rule, "date_expression") != NULL ||
		    !holds_vm(exam, vrms_cib_find_resource(exam->cib, vm))) {
			continue;
		}
		vrms_exam_find(exam, vm, "%s %s %s for ever (%s)", vm,
			       strncmp(id, "cli-prefer-", 11) == 0 ? "is drawn to"
								   : "may not run on",
			       node, id);
		vrms_exam_fix(exam, NULL,
			      vrms_exam_line(exam, "crm_resource -r %s --clear --node %s", vm,
					     node),
			      vrms_exam_line(exam, "cibadmin -C -o constraints -X %s",
					     vrms_exam_xml(exam, at)));
	}
}

/* The CIB keeps no date with a setting; the stop that followed it has one. */
static void date_by_stop(struct vrms_exam *exam, int64_t stopped_s)
{
	if (stopped_s > 0 && exam->now_s - stopped_s <= VRMS_DAY_S) {
		vrms_exam_level(exam, VRMS_NOTE);
	}
}

static bool is_in_maintenance(const struct vrms_exam *exam)
{
	return vrms_cib_is_true(vrms_cib_property(exam->cib, "maintenance-mode"), false);
}

static void cluster_left(struct vrms_exam *exam)
{
	if (is_in_maintenance(exam)) {
		vrms_exam_find(exam, "", "the cluster is in maintenance: no VM is protected");
		vrms_exam_fix_property(exam, "maintenance-mode", "false");
	}
}

static void fix_attribute(struct vrms_exam *exam, int node, const char *name)
{
	const struct vrms_cib_node *of = vrms_cib_node(exam->cib, node);
	const xmlNode *passing = vrms_xml_child(of->state, "transient_attributes");
	const char *lifetime = "forever";

	for (const xmlNode *at = passing; at != NULL; at = vrms_xml_walk(passing, at)) {
		lifetime = vrms_xml_has(at, "name", name) ? "reboot" : lifetime;
	}
	vrms_exam_fix(exam, NULL,
		      vrms_exam_line(exam, "crm_attribute -N %s -l %s -n %s --delete", of->name,
				     lifetime, name),
		      vrms_exam_line(exam, "crm_attribute -N %s -l %s -n %s -v on", of->name,
				     lifetime, name));
}

static void node_left(struct vrms_exam *exam, int node, const char *name)
{
	int64_t last_s = 0;

	if (vrms_cib_is_true(vrms_cib_node_attribute(exam->cib, node, "maintenance"), false)) {
		vrms_exam_find(exam, name, "%s is in maintenance: its VMs are not protected", name);
		fix_attribute(exam, node, "maintenance");
	} else if (vrms_cib_is_true(vrms_cib_node_attribute(exam->cib, node, "standby"), false)) {
		for (int i = 0; i < vrms_cib_resource_count(exam->cib); i++) {
			int64_t stopped_s = most_of_stops(exam, i, node, "last-rc-change");

			last_s = stopped_s > last_s ? stopped_s : last_s;
		}
		vrms_exam_find(exam, name, "%s is drained and takes no VM", name);
		fix_attribute(exam, node, "standby");
		date_by_stop(exam, last_s);
	}
}

/* "vrms vm pause" and its sisters hold a VM by a set of their own, which they take out again. */
static bool is_held(const struct vrms_exam *exam, const char *id)
{
	return vrms_delta_find(exam->cib, VRMS_DELTA_HOLD_PREFIX, id) != NULL;
}

static void vm_left(struct vrms_exam *exam, int vm, const char *id)
{
	if (vrms_cib_is_true(vrms_cib_meta(exam->cib, vm, "maintenance"), false)) {
		vrms_exam_find(exam, id, "%s is in maintenance, and not protected", id);
		if (is_held(exam, id)) {
			vrms_exam_advise(exam, "vrms vm resume %s", id);
			vrms_exam_level(exam, VRMS_NOTE);
		} else {
			vrms_exam_fix_meta(exam, vm, "maintenance", "false");
		}
	} else if (!vrms_cib_is_managed(exam->cib, vm, VRMS_CIB_NONE)) {
		vrms_exam_find(exam, id, "%s is not managed, and not protected", id);
		vrms_exam_fix_meta(exam, vm, "is-managed", "true");
	} else if (vrms_cib_is_stopped(exam->cib, vm)) {
		vrms_exam_find(exam, id, "%s has been told to stay stopped", id);
		vrms_exam_fix_meta(exam, vm, "target-role", "Started");
		date_by_stop(exam, most_of_stops(exam, vm, VRMS_CIB_NONE, "last-rc-change"));
	}
}

static void stickiness(struct vrms_exam *exam)
{
	json_auto_t *vms = json_array();

	for (int i = 0; i < vrms_cib_resource_count(exam->cib); i++) {
		const char *text = vrms_cib_meta(exam->cib, i, "resource-stickiness");
		int64_t score;

		if (vrms_cib_is_vm(exam->cib, i) &&
		    (text == NULL || vrms_cib_score_parse(text, &score, NULL) < 0 || score <= 0)) {
			json_array_append_new(vms,
					      json_string(vrms_cib_resource(exam->cib, i)->id));
		}
	}
	if (json_array_size(vms) > 0) {
		vrms_exam_find(exam, "", "a host that comes back may set %s moving",
			       vrms_exam_list(exam, vms));
		vrms_exam_advise(exam,
				 "crm_attribute -t rsc_defaults -n resource-stickiness -v 1000");
	}
}

const struct vrms_check vrms_checks_vm[] = {
    {"vm.no-migrate", VRMS_WARNING, "cib",
     "allow-migrate is not true, so every drain of the host is an outage of this VM. Mute this for "
     "a VM that cannot migrate, such as one with a device of the host.",
     .vm = no_migrate},
    {"vm.stop-timeout", VRMS_ERROR, "cib",
     "The stop has Pacemaker's default of 20 s or less, or less than the longest stop that the CIB "
     "remembers plus destroy_reserve. The guest is switched off in the middle of its shutdown, and "
     "a stop that overruns its time gets the host fenced with all its VMs. A guest that ignores "
     "the power button uses up any time-out: give it acpid or the guest agent.",
     .vm = stop_timeout},
    {"vm.timeouts", VRMS_WARNING, "cib",
     "start, migrate_to or migrate_from has less time than the agent's meta-data advise. Pacemaker "
     "does not use that advice by itself. A slow start counts as failed and bars the host; a slow "
     "migration ends in a restart.",
     .vm = timeouts},
    {"vm.no-monitor", VRMS_WARNING, "cib",
     "The resource has no enabled, recurring monitor. When the VM dies and vrmsd does not report "
     "it, nothing starts it again.",
     .vm = no_monitor},
    {"vm.failed", VRMS_WARNING, "cib",
     "The VM has a fail count. Without failure-timeout it never expires, and one failed start bars "
     "the host for good. vrms explain vm tells what happened.",
     .vm = failed},
    {"vm.banned", VRMS_WARNING, "cib",
     "crm resource move or ban has left a constraint without an end. A ban holds even when that "
     "host is the last one; a preference overrules the plan and pulls the VM back at each return "
     "of the host.",
     .once = banned},
    {"vm.left", VRMS_WARNING, "cib",
     "A VM, a host or the cluster is stopped, drained, unmanaged or in maintenance, and may have "
     "been forgotten. A stop or a drain is a note for its first day, where the CIB still has the "
     "time of the stop. Make sure that nobody is at work before you fix this.",
     .once = cluster_left, .node = node_left, .vm = vm_left},
    {"vm.stickiness", VRMS_WARNING, "cib",
     "With resource-stickiness 0 Pacemaker moves running VMs whenever a host joins or a resource "
     "is added. A VM's own value counts before the default.",
     .once = stickiness},
    {0},
};
