/* cib_import.c - Pacemaker's CIB as a scenario.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/parse.h"
#include "common/text.h"
#include "common/xml.h"
#include "pacemaker/cib_sick.h"
#include "pacemaker/cib_start_order.h"
#include "pacemaker/cib_vm_settings.h"
#include "placement/core/model_data.h"
#include "quorum/fencing/topology.h"
#include "simulator/import/cluster_import.h"
#include "simulator/scenario/constraints.h"
#include "simulator/scenario/settings.h"

enum { CIB_BYTES_MAX = 1 << 30, AMOUNT_MAX = 1 << 30 };

/* Of the names that Pacemaker's agents give memory, the first that is there; -1: none. */
static int memory_dim(const struct vrms_model *model)
{
	static const char *const names[] = {"hv_memory", "host_memory", "memory"};
	int dim = -1;

	for (size_t i = 0; dim < 0 && i < VRMS_COUNT_OF(names); i++) {
		dim = vrms_model_find_dim(model, names[i]);
	}
	return dim;
}

/* Returns what clones leave to the VMs.  Only the planner knows about overcommitment, so that
 * counts where Pacemaker ignores sizes. */
static int64_t room_of(const struct vrms_sim_scenario *scenario, const struct vrms_model *model,
		       int node, int dim)
{
	int64_t size = scenario->settings.strategy == VRMS_SIM_STRATEGY_DEFAULT
			   ? vrms_model_limit(model, node, dim)
			   : vrms_model_capacity(model, node, dim);

	return MIN(MAX(0, size - model->other[node * model->dim_count + dim]), AMOUNT_MAX);
}

static int add_nodes(struct vrms_sim_scenario *scenario, const struct vrms_model *model,
		     struct vrms_error *error)
{
	int memory = memory_dim(model), cores = vrms_model_find_dim(model, "cpu");

	for (int i = 0; i < vrms_model_node_count(model); i++) {
		int node =
		    vrms_sim_scenario_add_node(scenario, vrms_model_node_name(model, i), error);

		if (node < 0) {
			return node;
		}
		if (memory >= 0) {
			scenario->node[node].memory = room_of(scenario, model, i, memory) << 20;
		}
		if (cores >= 0) {
			scenario->node[node].cores = room_of(scenario, model, i, cores);
		}
		scenario->node[node].off = vrms_model_node_state(model, i) == VRMS_NODE_OFFLINE;
	}
	scenario->settings.nodes = scenario->node_count;
	return 0;
}

static int add_vms(struct vrms_sim_scenario *scenario, const struct vrms_model *model,
		   struct vrms_error *error)
{
	int memory = memory_dim(model), cores = vrms_model_find_dim(model, "cpu");

	for (int i = 0; i < vrms_model_vm_count(model); i++) {
		int vm = vrms_sim_scenario_add_vm(scenario, vrms_model_vm_name(model, i), error);
		int host = vrms_model_vm_host(model, i);

		if (vm < 0) {
			return vm;
		}
		if (memory >= 0) {
			scenario->vm[vm].memory =
			    MIN(vrms_model_vm_demand(model, i, memory), AMOUNT_MAX) << 20;
		}
		if (cores >= 0) {
			scenario->vm[vm].cores = vrms_model_vm_demand(model, i, cores);
		}
		scenario->vm[vm].utilization =
		    (scenario->vm[vm].memory > 0 ? VRMS_SIM_USES_MEMORY : 0) |
		    (scenario->vm[vm].cores > 0 ? VRMS_SIM_USES_CORES : 0);
		scenario->vm[vm].stickiness = scenario->vm[vm].members = 0;
		scenario->vm[vm].migrates = !model->vm[i].cold;
		scenario->vm[vm].priority = vrms_model_vm_priority(model, i);
		scenario->vm[vm].host = host;
		scenario->vm[vm].stopped = host < 0;
	}
	scenario->settings.vms = scenario->vm_count;
	return 0;
}

struct import {
	struct vrms_sim_scenario *scenario;
	const struct vrms_cib *cib;
	const char *path;
	unsigned operations_seen; /* a bit for each row of operations[] */
	struct vrms_error *error;
};

/* ---- settings */

/* Options and resource defaults. */
static const struct {
	const char *name, *setting;
} properties[] =
    {
	{"stonith-enabled", "stonith"},
	{"stonith-action", "stonith_action"},
	{"no-quorum-policy", "no_quorum_policy"},
	{"batch-limit", "batch_limit"},
	{"migration-limit", "migration_limit"},
	{"node-action-limit", "node_action_limit"},
	{"load-threshold", "load_threshold"},
	{"transition-delay", "transition_delay"},
	{"dc-deadtime", "dc_deadtime"},
	{"start-failure-is-fatal", "start_failure_is_fatal"},
},
  defaults[] = {
      {"migration-threshold", "migration_threshold"},
      {"failure-timeout", "failure_timeout"},
};

/* Operations of the VMs; the last VM's win. */
static const struct {
	const char *operation, *attribute, *setting;
} operations[] = {
    {"monitor", "interval", "monitor_interval"},
    {"start", "timeout", "start_timeout"},
    {"stop", "timeout", "stop_timeout"},
};

/* What Pacemaker calls otherwise than the simulator. */
static const char *translate(const char *value)
{
	static const struct {
		const char *theirs, *ours;
	} words[] = {
	    {"-1", "0"},                              /* no limit, as is INFINITY */
	    {"INFINITY", "0"},    {"demote", "stop"}, /* concerns clones only */
	    {"fence", "suicide"}, {"poweroff", "off"},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(words); i++) {
		if (strcasecmp(value, words[i].theirs) == 0) {
			return words[i].ours;
		}
	}
	return value;
}

/* Stores a value as Pacemaker writes it: a bare number of time is in seconds. */
static int store(const struct vrms_param *setting, void *base, const char *value,
		 struct vrms_error *error)
{
	char text[32];
	int64_t ms;

	if (setting->type == VRMS_PARAM_DURATION_US && vrms_duration_parse(value, &ms, NULL) == 0) {
		snprintf(text, sizeof(text), "%lldms", (long long)ms);
		value = text;
	}
	return vrms_sim_setting_store(setting, base, value, error);
}

static int assign(const struct import *import, int line, const char *key, const char *value)
{
	const struct vrms_sim_table *table = &vrms_sim_settings_table;
	int rc = store(vrms_param_find(table->rows, table->count, "pacemaker", key),
		       &import->scenario->settings, translate(value), import->error);

	if (rc < 0 && line > 0) {
		return vrms_error_wrap(import->error, rc, "%s:%d", import->path, line);
	}
	return rc < 0 ? vrms_error_wrap(import->error, rc, "%s", import->path) : 0;
}

static int read_properties(const struct import *import)
{
	const struct vrms_sim_table *table = &vrms_sim_settings_table;
	struct vrms_sim_settings *settings = &import->scenario->settings;
	int rc =
	    store(vrms_param_find(table->rows, table->count, "placement", "strategy"), settings,
		  vrms_cib_property(import->cib, "placement-strategy") ?: "default", import->error);

	if (rc < 0) {
		return vrms_error_wrap(import->error, rc, "%s", import->path);
	}
	settings->sick_hosts = vrms_cib_sick_is_on(import->cib);
	/* "vrms setup" records the setting "plan" of vrmsd here. */
	if (strcmp(vrms_cib_property(import->cib, "vrms-lists") ?: "", "keep") == 0) {
		settings->policy = VRMS_SIM_PLAN;
	}
	settings->pacemaker3 =
	    strtol(vrms_cib_property(import->cib, "dc-version") ?: "", NULL, 10) >= 3;
	settings->migration_threshold = 0; /* Pacemaker's default is INFINITY. */
	for (size_t i = 0; i < VRMS_COUNT_OF(properties) && rc == 0; i++) {
		const char *value = vrms_cib_property(import->cib, properties[i].name);

		rc = value == NULL ? 0 : assign(import, 0, properties[i].setting, value);
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(defaults) && rc == 0; i++) {
		const char *value = vrms_cib_meta(import->cib, VRMS_CIB_NONE, defaults[i].name);

		rc = value == NULL ? 0 : assign(import, 0, defaults[i].setting, value);
	}
	return rc;
}

/* A monitor of interval 0 is the probe before the first start. */
static bool is_recurring(const xmlNode *operation)
{
	const char *interval = vrms_xml_get(operation, "interval");
	int64_t ms;

	return interval != NULL && vrms_duration_parse(interval, &ms, NULL) == 0 && ms > 0;
}

static int read_operation(struct import *import, size_t row, const xmlNode *element,
			  const char *value)
{
	const struct vrms_sim_settings *settings = &import->scenario->settings;
	const int64_t *fields[] = {&settings->monitor_interval_us, &settings->start_timeout_us,
				   &settings->stop_timeout_us};
	int64_t before_us = *fields[row];
	int rc = assign(import, vrms_xml_line(element), operations[row].setting, value);

	if ((import->operations_seen >> row & 1) != 0 && *fields[row] != before_us) {
		vrms_sim_scenario_note(import->scenario,
				       "VMs differ in the %s of %s: the last one's counts for all",
				       operations[row].attribute, operations[row].operation);
	}
	import->operations_seen |= 1U << row;
	return rc;
}

static int read_operations(struct import *import, const xmlNode *element)
{
	int rc = 0;

	VRMS_XML_FOR_EACH (at, vrms_xml_child(element, "operations"), "op") {
		for (size_t i = 0; i < VRMS_COUNT_OF(operations) && rc == 0; i++) {
			const char *value = vrms_xml_get(at, operations[i].attribute);

			if (value != NULL && vrms_xml_has(at, "name", operations[i].operation) &&
			    (i > 0 || is_recurring(at))) {
				rc = read_operation(import, i, at, value);
			}
		}
	}
	return rc;
}

/* ---- all */

/* A node that takes no guests is told so at the beginning, also one that is off. */
static void read_nodes(const struct import *import)
{
	VRMS_EACH_NODE (from, import->cib) {
		int node = vrms_sim_scenario_node(import->scenario, from->name);
		const struct vrms_sim_fault fault = {.kind = VRMS_SIM_FAULT_STANDBY,
						     .link = -1,
						     .first = node,
						     .second = -1};
		bool is_closed =
		    from->is_online
			? from->is_standby || from->is_leaving || from->is_unhealthy
			: vrms_cib_is_true(vrms_cib_node_attribute(import->cib, from_at, "standby"),
					   false);

		if (node < 0) {
			continue;
		}
		import->scenario->node[node].id =
		    from->id == NULL ? 0 : strtoll(from->id, NULL, 10);
		import->scenario->node[node].votes = from->kind == VRMS_CIB_NODE_MEMBER;
		import->scenario->node[node].remote = from->kind == VRMS_CIB_NODE_REMOTE;
		if (is_closed || from->is_maintenance) {
			vrms_sim_scenario_add_fault(import->scenario, &fault);
		}
	}
}

/* Resources that are no VMs count when Pacemaker looks for the host with the fewest resources. */
static int add_others(const struct import *import)
{
	struct vrms_sim_scenario *scenario = import->scenario;
	const struct vrms_cib *cib = import->cib;
	int position = 0;

	VRMS_EACH_RESOURCE (from, cib) {
		if (vrms_sim_scenario_vm(scenario, from->id) >= 0) {
			position++;
			continue;
		}
		if (from->top != from_at || from->kind == VRMS_CIB_CLONE ||
		    from->kind == VRMS_CIB_BUNDLE || strlen(from->id) >= VRMS_SIM_NAME_BYTES ||
		    vrms_cib_is_connection(cib, from_at)) {
			continue;
		}
		int index = vrms_sim_scenario_add_other(scenario, from->id, import->error);

		if (index < 0) {
			return vrms_error_wrap(import->error, index, "%s:%d", import->path,
					       from->line);
		}
		struct vrms_sim_vm_spec *other = &scenario->other[index];
		int host = vrms_cib_host(cib, from_at);

		other->host =
		    host < 0
			? -1
			: MAX(-1, vrms_sim_scenario_node(scenario, vrms_cib_node(cib, host)->name));
		other->position = position;
		other->stopped = vrms_cib_is_stopped(cib, from_at) || vrms_cib_is_vm(cib, from_at);
		other->priority = vrms_cib_score_or(vrms_cib_meta(cib, from_at, "priority"), 0);
		other->stickiness = other->members = 0;
	}
	return 0;
}

/* Source: ocf_vrms_VirtualMachine(7), "ready", which is a time or a test. */
static void read_ready(const struct vrms_cib *cib, int resource, struct vrms_sim_vm_spec *vm)
{
	const char *ready = vrms_cib_vm_setting(cib, resource, VRMS_CIB_READY);

	vm->ready_by_test = vrms_param_is_set(ready) && vrms_topology_ms(ready, -1) < 0;
	vm->ready_us = vrms_topology_ms(ready, 0) * 1000;
	vm->ready_timeout_us =
	    vrms_topology_ms(vrms_cib_vm_setting(cib, resource, VRMS_CIB_READY_TIMEOUT), 0) * 1000;
}

/* A VM that has been added to a saved CIB was never probed, and Pacemaker will start it. */
static bool is_new(const struct vrms_cib *cib, int resource)
{
	bool has_member = false;

	VRMS_EACH_NODE (node, cib) {
		if (vrms_cib_run(cib, resource, node_at).call >= 0) {
			return false;
		}
		has_member |= node->is_online;
	}
	return has_member && !vrms_cib_is_stopped(cib, resource);
}

static int read_resources(struct import *import)
{
	const struct vrms_cib *cib = import->cib;
	int index, rc = add_others(import);

	for (int i = 0; i < vrms_cib_resource_count(cib) && rc == 0; i++) {
		const struct vrms_cib_resource *resource = vrms_cib_resource(cib, i);

		if (resource->kind != VRMS_CIB_PRIMITIVE ||
		    !vrms_sim_scenario_find(import->scenario,
					    vrms_cib_resource(cib, resource->top)->id, &index)) {
			continue;
		}
		struct vrms_sim_vm_spec *spec = vrms_sim_scenario_resource(import->scenario, index);

		spec->members++;
		spec->stickiness = vrms_sim_score_add(
		    spec->stickiness,
		    vrms_cib_score_or(vrms_cib_meta(cib, i, "resource-stickiness"), 0));
		spec->managed &= vrms_cib_is_managed(cib, i, vrms_cib_host(cib, i));
		if (index >= 0 && (resource->top == i || vrms_cib_is_vm(cib, i))) {
			spec->stopped &= !(spec->managed && is_new(cib, i));
			read_ready(cib, i, spec);
			rc = read_operations(import, resource->template);
			rc = rc < 0 ? rc : read_operations(import, resource->element);
		}
	}
	return rc;
}

static void note_model(struct vrms_sim_scenario *scenario, const struct vrms_model *model,
		       const struct vrms_import_notes *notes)
{
	for (int i = 0; i < notes->count && i < VRMS_IMPORT_NOTES_MAX; i++) {
		vrms_sim_scenario_note(scenario, "left out: %s", notes->text[i]);
	}
	if (notes->count > VRMS_IMPORT_NOTES_MAX) {
		vrms_sim_scenario_note(scenario, "%d more things of that kind are left out",
				       notes->count - VRMS_IMPORT_NOTES_MAX);
	}
	if (notes->unlimited[0] != '\0' && strcmp(notes->unlimited, "VMs") != 0) {
		vrms_sim_scenario_note(scenario,
				       "no host declares %s, so each has room for all VMs",
				       notes->unlimited);
	}
	for (int dim = 0; dim < vrms_model_dim_count(model); dim++) {
		bool is_needed = false;

		for (int vm = 0; vm < model->vm_count; vm++) {
			is_needed |= vrms_model_vm_demand(model, vm, dim) > 0;
		}
		if (is_needed && dim != memory_dim(model) &&
		    dim != vrms_model_find_dim(model, "cpu") &&
		    dim != vrms_model_find_dim(model, "VMs")) {
			vrms_sim_scenario_note(
			    scenario, "only memory and cpu limit what a host takes, not \"%s\"",
			    vrms_model_dim_name(model, dim));
		}
	}
}

int vrms_sim_cib_import(struct vrms_sim_scenario *scenario, const char *path,
			struct vrms_error *error)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = NULL;
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_import_notes notes = {.count = 0};
	struct import import = {.scenario = scenario, .path = path, .error = error};
	size_t bytes;
	int rc = vrms_text_read(path, CIB_BYTES_MAX, &text, &bytes, error);

	rc = rc < 0 ? rc : vrms_cib_read(text, bytes, path, &cib, error);
	rc = rc < 0 ? rc : vrms_import_text(text, path, &notes, &model, error);
	import.cib = cib;
	rc = rc < 0 ? rc : read_properties(&import);
	rc = rc < 0 ? rc : add_nodes(scenario, model, error);
	rc = rc < 0 ? rc : add_vms(scenario, model, error);
	if (rc == 0 && scenario->node_count != model->node_count) {
		rc = vrms_error_set(error, -EEXIST, "%s: two nodes differ only in letter case",
				    path);
	}
	rc = rc < 0 ? rc : read_resources(&import);
	if (rc < 0) {
		return rc;
	}
	read_nodes(&import);
	vrms_sim_cib_rules(scenario, cib, model);
	note_model(scenario, model, &notes);
	vrms_sim_cib_notes(scenario, cib);
	return vrms_sim_cib_fencing(scenario, cib, path, error);
}
