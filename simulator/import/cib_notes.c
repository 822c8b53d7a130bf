/* cib_notes.c - adds a note to the scenario for each setting of a CIB that the simulator does not
 * model, so that the user knows the limits of the result.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <stdio.h>
#include <string.h>

#include "common/xml.h"
#include "pacemaker/cib_versions.h"
#include "simulator/import/cluster_import.h"

enum { NAMES_SHOWN = 3 };

/* Collects the names of all objects with the same limitation, for a single note. */
struct group {
	const char *what;
	char names[NAMES_SHOWN * 48];
	int count;
};

static void add(struct group *group, bool belongs, const char *name)
{
	size_t used = strlen(group->names);

	if (belongs && group->count++ < NAMES_SHOWN) {
		snprintf(group->names + used, sizeof(group->names) - used, "%s%.44s",
			 used > 0 ? ", " : "", name == NULL ? "?" : name);
	}
}

static void add_note(struct vrms_sim_scenario *scenario, const struct group *group)
{
	if (group->count > NAMES_SHOWN) {
		vrms_sim_scenario_note(scenario, "%s: %s and %d more", group->what, group->names,
				       group->count - NAMES_SHOWN);
	} else if (group->count > 0) {
		vrms_sim_scenario_note(scenario, "%s: %s", group->what, group->names);
	}
}

static void note_nodes(struct vrms_sim_scenario *scenario, const struct vrms_cib *cib)
{
	struct group unsized = {.what = "nodes without a size have host.memory"};
	struct group remote = {.what =
				   "the connections of remote hosts have the times of [remote]"};

	for (int i = 0; i < scenario->node_count; i++) {
		add(&unsized, scenario->node[i].memory == 0, scenario->node[i].name);
	}
	VRMS_EACH_NODE (node, cib) {
		add(&remote, node->kind == VRMS_CIB_NODE_REMOTE, node->name);
	}
	add_note(scenario, &unsized);
	add_note(scenario, &remote);
}

static bool has_own_meta(const struct vrms_cib *cib, int resource)
{
	static const char *const names[] = {"migration-threshold", "failure-timeout",
					    "resource-stickiness"};

	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		const char *own = vrms_cib_meta(cib, resource, names[i]);
		const char *common = vrms_cib_meta(cib, VRMS_CIB_NONE, names[i]);

		if (own != NULL && (common == NULL || strcmp(own, common) != 0)) {
			return true;
		}
	}
	return false;
}

static bool is_moving(const struct vrms_cib *cib, int resource)
{
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		struct vrms_cib_run run = vrms_cib_run(cib, resource, node);

		if (run.is_moving || run.is_leaving) {
			return true;
		}
	}
	return false;
}

static void note_resources(struct vrms_sim_scenario *scenario, const struct vrms_cib *cib)
{
	enum { OTHER, UNSIZED, DOWN, COLD, OWN, MOVING };
	struct group groups[] = {
	    [OTHER] = {.what = "resources that are stopped, cloned or no VMs are left out"},
	    [UNSIZED] = {.what = "VMs without a size have vm.memory"},
	    [DOWN] = {.what = "VMs that run nowhere stay stopped"},
	    [COLD] = {.what = "VMs without allow-migrate migrate live all the same"},
	    [OWN] = {.what = "a VM's own migration-threshold, failure-timeout and "
			     "resource-stickiness are not modelled"},
	    [MOVING] = {.what = "VMs in the middle of a migration begin on one of their two hosts"},
	};

	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		const struct vrms_cib_resource *resource = vrms_cib_resource(cib, i);
		int vm = vrms_sim_scenario_vm(scenario, vrms_cib_resource(cib, resource->top)->id);

		if (resource->kind != VRMS_CIB_PRIMITIVE ||
		    (resource->class != NULL && strcmp(resource->class, "stonith") == 0)) {
			continue;
		}
		add(&groups[OTHER], vm < 0, resource->id);
		if (vm >= 0) {
			add(&groups[UNSIZED], scenario->vm[vm].memory == 0, resource->id);
			add(&groups[DOWN], scenario->vm[vm].stopped, resource->id);
			add(&groups[COLD],
			    !vrms_cib_is_true(vrms_cib_meta(cib, i, "allow-migrate"), false),
			    resource->id);
			add(&groups[OWN], has_own_meta(cib, i), resource->id);
			add(&groups[MOVING], is_moving(cib, i), resource->id);
		}
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(groups); i++) {
		add_note(scenario, &groups[i]);
	}
}

static void note_elements(struct vrms_sim_scenario *scenario, const struct vrms_cib *cib)
{
	const xmlNode *constraints = vrms_cib_section(cib, "constraints");
	const xmlNode *resources = vrms_cib_section(cib, "resources");
	struct group orders = {.what = "order and ticket constraints are not modelled"};
	struct group failures = {.what = "on-fail of operations is not modelled"};

	for (const xmlNode *at = constraints; at != NULL; at = vrms_xml_walk(constraints, at)) {
		add(&orders,
		    vrms_xml_is_named(at, "rsc_order") || vrms_xml_is_named(at, "rsc_ticket"),
		    vrms_xml_get(at, "id"));
	}
	for (const xmlNode *at = resources; at != NULL; at = vrms_xml_walk(resources, at)) {
		add(&failures, vrms_xml_get(at, "on-fail") != NULL, vrms_xml_get(at, "id"));
	}
	add_note(scenario, &orders);
	add_note(scenario, &failures);
	if (vrms_xml_child(vrms_cib_section(cib, "op_defaults"), "meta_attributes") != NULL) {
		vrms_sim_scenario_note(scenario, "op_defaults are not modelled");
	}
	if (vrms_xml_child(vrms_cib_section(cib, "fencing-topology"), "fencing-level") != NULL) {
		vrms_sim_scenario_note(
		    scenario, "each fencing level counts for all hosts, whatever its target is");
	}
}

void vrms_sim_cib_notes(struct vrms_sim_scenario *scenario, const struct vrms_cib *cib)
{
	static const char *const properties[] = {
	    "priority-fencing-delay", "concurrent-fencing", "startup-fencing", "stonith-timeout",
	    "stonith-max-attempts",   "fence-reaction",     "shutdown-lock",   "stop-all-resources",
	};
	const char *strategy = vrms_cib_property(cib, "placement-strategy");

	for (size_t i = 0; i < VRMS_COUNT_OF(properties); i++) {
		const char *value = vrms_cib_property(cib, properties[i]);

		if (value != NULL) {
			vrms_sim_scenario_note(scenario, "%s=%s is not modelled",
					       vrms_cib_property_name(cib, properties[i]), value);
		}
	}
	if (strategy != NULL && strcmp(strategy, "balanced") != 0) {
		vrms_sim_scenario_note(scenario, "placement-strategy=%s is simulated as balanced",
				       strategy);
	}
	note_nodes(scenario, cib);
	note_resources(scenario, cib);
	note_elements(scenario, cib);
}
