/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/simulated.h"

#include <errno.h>

#include "common/alloc.h"
#include "common/names.h"
#include "common/xml.h"

enum {
	NAMES_SHOWN = 5,
	MEMBERS_MAX = 8, /* resources in a group or clone, on average */
	UNSEEN = -2,
};

/* Returns a top-level element of crm_simulate's output, or NULL. */
static xmlNode *part_of(const xmlDoc *output, const char *name)
{
	return vrms_xml_child(xmlDocGetRootElement(output), name);
}

static const xmlNode *resources_of(const xmlDoc *output, const char *status)
{
	return vrms_xml_child(part_of(output, status), "resources");
}

/* ---- reading the result */

struct walk {
	/* Is called for each resource of a status.  `host` is NULL when the resource does not run.
	 */
	void (*visit)(struct walk *walk, const xmlNode *resource, const char *host);
	const struct vrms_model *model;
	int *where;               /* [vm] */
	struct vrms_names *names; /* resource ids, without the numbers of clone instances */
	int *active;              /* [name] */
	int sign;
};

static void each_resource(const xmlNode *parent, struct walk *walk)
{
	VRMS_XML_FOR_EACH (at, parent, NULL) {
		if (vrms_xml_is_named(at, "resource")) {
			walk->visit(walk, at, vrms_xml_get(vrms_xml_child(at, "node"), "name"));
		} else {
			each_resource(at, walk);
		}
	}
}

static void record_host(struct walk *walk, const xmlNode *resource, const char *host)
{
	const char *id = vrms_xml_get(resource, "id");
	int vm = id == NULL ? -ENOENT : vrms_model_find_vm(walk->model, id);
	int node = host == NULL ? -ENOENT : vrms_model_find_node(walk->model, host);

	if (vm < 0 && vrms_xml_is_named(resource->parent, "group")) {
		id = vrms_xml_get(resource->parent, "id");
		vm = id == NULL ? -ENOENT : vrms_model_find_vm(walk->model, id);
	}
	if (vm >= 0) { /* a group is down when one of its members is */
		node = node < 0 ? VRMS_NODE_NONE : node;
		walk->where[vm] =
		    walk->where[vm] == UNSEEN || walk->where[vm] == node ? node : VRMS_NODE_NONE;
	}
}

static void read_hosts(const xmlNode *resources, const struct vrms_model *model, int *where)
{
	struct walk walk = {.visit = record_host, .model = model, .where = where};

	for (int v = 0; v < vrms_model_vm_count(model); v++) {
		where[v] = UNSEEN;
	}
	each_resource(resources, &walk);
	for (int v = 0; v < vrms_model_vm_count(model); v++) {
		where[v] = where[v] == UNSEEN ? VRMS_NODE_NONE : where[v];
	}
}

void vrms_simulation_where(const struct vrms_simulation *simulation, const struct vrms_model *model,
			   int *where)
{
	read_hosts(resources_of(simulation->last, "revised_cluster_status"), model, where);
}

/* Counts the resource's instances; a promoted one counts twice, so that a demotion is seen. */
static void count_instance(struct walk *walk, const xmlNode *resource, const char *host)
{
	const char *id = vrms_xml_get(resource, "id");
	bool promoted =
	    vrms_xml_has(resource, "role", "Promoted") || vrms_xml_has(resource, "role", "Master");
	char *colon = id == NULL ? NULL : strchr(id, ':');
	int index;

	if (id == NULL || host == NULL ||
	    strncmp(vrms_xml_get(resource, "resource_agent") ?: "", "stonith:", 8) == 0) {
		return; /* it does not matter where a fence device is monitored */
	}
	if (colon != NULL) {
		/* A colon occurs only before the number of an instance, as in "store:1". */
		*colon = '\0';
	}
	index = vrms_names_find(walk->names, id);
	if (index < 0 && walk->names->count < walk->names->limit) {
		index = vrms_names_add(walk->names, id);
	}
	if (index >= 0) {
		walk->active[index] += walk->sign * (1 + promoted);
	}
}

static void add_name(char *names, size_t size, int count, const char *name)
{
	size_t used = strlen(names);

	if (count < NAMES_SHOWN) {
		snprintf(names + used, size - used, "%s%s", used > 0 ? ", " : "", name);
	} else if (count == NAMES_SHOWN) {
		snprintf(names + used, size - used, " ...");
	}
}

int vrms_simulation_stopped(const struct vrms_simulation *simulation, char *names, size_t size)
{
	const xmlNode *before = resources_of(simulation->before, "cluster_status");
	int limit = (int)xmlChildElementCount((xmlNode *)before) * MEMBERS_MAX + 1, count = 0;
	struct vrms_names table = {0};
	int *active VRMS_CLEANUP(vrms_freep) = vrms_xcalloc((size_t)limit, sizeof(*active));
	struct walk walk = {.visit = count_instance, .names = &table, .active = active, .sign = 1};

	names[0] = '\0';
	if (vrms_names_init(&table, limit) < 0) {
		vrms_out_of_memory();
	}
	each_resource(before, &walk);
	walk.sign = -1;
	each_resource(resources_of(simulation->last, "revised_cluster_status"), &walk);
	for (int i = 0; i < table.count; i++) {
		if (active[i] > 0) {
			add_name(names, size, count++, table.name[i]);
		}
	}
	vrms_names_done(&table);
	return count;
}

int vrms_simulation_interrupted(const struct vrms_simulation *simulation,
				const struct vrms_model *model, char *names, size_t size)
{
	int vms = vrms_model_vm_count(model), count = 0;
	int *before VRMS_CLEANUP(vrms_freep) = vrms_xcalloc((size_t)vms, sizeof(int));
	int *after VRMS_CLEANUP(vrms_freep) = vrms_xcalloc((size_t)vms, sizeof(int));
	const xmlNode *actions = part_of(simulation->before, "actions");

	names[0] = '\0';
	read_hosts(resources_of(simulation->before, "cluster_status"), model, before);
	vrms_simulation_where(simulation, model, after);
	for (int v = 0; v < vms; v++) {
		const char *name = vrms_model_vm_name(model, v);

		if (before[v] >= 0 && after[v] != before[v] &&
		    !vrms_xml_has(vrms_xml_find(actions, NULL, "resource", name), "action",
				  "migrate")) {
			add_name(names, size, count++, name);
		}
	}
	return count;
}
