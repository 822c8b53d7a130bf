/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the nodes on which a VM cannot run although no location constraint bans it.  Either the VM
 * has failed there too often, or it depends on a resource that never runs there, such as the clone
 * of its storage. */
#include <string.h>
#include <strings.h>

#include "common/parse.h"
#include "common/xml.h"
#include "placement/io/cib_import.h"

enum { PASSES_MAX = 64 }; /* the longest chain of dependencies that is followed */

/* The dependent resource can run only on a node on which the primary runs. */
struct dependency {
	int dependent, primary;
	const xmlNode *constraint;
	bool is_promoted; /* the primary has to be promoted on that node */
	bool is_order;    /* the primary only has to run somewhere */
};

struct graph {
	const struct vrms_cib_import *import;
	struct dependency *dependency;
	int count;
	struct dependency next; /* the one that is being read */
};

/* ---- reading the dependencies */

static int take_primary(void *context, int resource)
{
	struct graph *graph = context;

	graph->next.primary = vrms_cib_resource(graph->import->cib, resource)->top;
	if (graph->next.primary != graph->next.dependent) {
		*VRMS_APPEND(graph->dependency, graph->count) = graph->next;
	}
	return 0;
}

static int take_first(void *context, int resource)
{
	*(int *)context = resource;
	return 1;
}

/* Adds the dependencies between two names of a constraint.  A tag or a template can stand for many
 * resources.  All of those count as primaries, but only the first counts as the dependent. */
static void add_pair(struct graph *graph, const char *dependent, const char *primary,
		     const char *role)
{
	int first = VRMS_CIB_NONE;

	vrms_cib_each_named(graph->import->cib, dependent, take_first, &first);
	if (first >= 0) {
		graph->next.dependent = vrms_cib_resource(graph->import->cib, first)->top;
		graph->next.is_promoted = vrms_cib_is_promoted_role(role);
		vrms_cib_each_named(graph->import->cib, primary, take_primary, graph);
	}
}

/* In a sequential set, each member depends on the one before it.  The members of a set also depend
 * on those of the next set. */
static void read_sets(struct graph *graph, const xmlNode *constraint)
{
	const xmlNode *previous_set = NULL;

	VRMS_XML_FOR_EACH (set, constraint, "resource_set") {
		const char *previous = NULL, *role = vrms_xml_get(set, "role");
		bool is_sequence = vrms_cib_is_true(vrms_xml_get(set, "sequential"), true);

		VRMS_XML_FOR_EACH (ref, set, "resource_ref") {
			const char *name = vrms_xml_get(ref, "id");

			if (is_sequence && previous != NULL) {
				add_pair(graph, name, previous, role);
			}
			VRMS_XML_FOR_EACH (dependent, previous_set, "resource_ref") {
				add_pair(graph, vrms_xml_get(dependent, "id"), name, role);
			}
			previous = name;
		}
		previous_set = set;
	}
}

/* With a mandatory ordering, the second resource cannot start while the first one is down. */
static void read_orders(struct graph *graph)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(graph->import->cib, "constraints"), "rsc_order") {
		if (strcasecmp(vrms_xml_get(at, "kind") ?: "Mandatory", "Mandatory") == 0 &&
		    !vrms_xml_has(at, "first-action", "stop") && !vrms_xml_has(at, "score", "0")) {
			graph->next = (struct dependency){.constraint = at, .is_order = true};
			add_pair(graph, vrms_xml_get(at, "then"), vrms_xml_get(at, "first"), NULL);
		}
	}
}

static int read_colocations(struct graph *graph)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(graph->import->cib, "constraints"),
			   "rsc_colocation") {
		const char *domain = vrms_xml_get(at, "node-attribute") ?: "#uname";
		int64_t score;
		int rc = vrms_cib_read_score(graph->import, at, &score);

		if (rc < 0) {
			return rc;
		}
		if (score < VRMS_CIB_INFINITY || strcmp(domain, "#uname") != 0) {
			continue;
		}
		graph->next = (struct dependency){.constraint = at};
		if (vrms_xml_child(at, "resource_set") != NULL) {
			read_sets(graph, at);
		} else {
			add_pair(graph, vrms_xml_get(at, "rsc"), vrms_xml_get(at, "with-rsc"),
				 vrms_xml_get(at, "with-rsc-role"));
		}
	}
	return 0;
}

/* ---- bans */

/* Bans the resource from a node.  Returns true if it is a VM, for which the caller then adds a
 * rule.  A VM is never banned from the node on which it runs. */
static bool ban(const struct vrms_cib_import *import, int resource, int node_index)
{
	const struct vrms_draft *draft = import->draft;
	int vm = import->vm[resource];

	if (vm >= 0 && draft->vm[vm].host == draft->node[node_index].name) {
		return false;
	}
	*vrms_cib_flags(import, resource, node_index) |= VRMS_LOCATION_BANNED;
	return vm >= 0;
}

/* Bans each resource from the nodes on which it has reached its migration-threshold. */
static void read_failures(const struct vrms_cib_import *import)
{
	for (int n = 0; n < vrms_cib_node_count(import->cib); n++) {
		int index = import->node_index[n];

		for (int i = 0; i < vrms_cib_resource_count(import->cib) && index >= 0; i++) {
			if (!vrms_cib_is_barred(import->cib, i, n) || !ban(import, i, index)) {
				continue;
			}
			struct vrms_draft_rule *rule =
			    vrms_draft_add_rule(import->draft, "migration-threshold",
						vrms_cib_resource(import->cib, i)->line,
						VRMS_RULE_DENY);

			vrms_cib_add_vm(import, &rule->vms, i);
			vrms_draft_list_add(&rule->nodes, import->draft->node[index].name);
		}
	}
}

/* Returns the first primitive inside the resource, or the resource itself. */
static int first_of(const struct vrms_cib *cib, int resource)
{
	while (vrms_cib_resource(cib, resource)->kind != VRMS_CIB_PRIMITIVE &&
	       resource + 1 < vrms_cib_resource_count(cib) &&
	       vrms_cib_resource(cib, resource + 1)->parent == resource) {
		resource++;
	}
	return resource;
}

/* A promotable clone with fewer instances than there are nodes, such as DRBD, has its data on the
 * nodes where it runs now.  It cannot be promoted on any other. */
static void read_instances(const struct vrms_cib_import *import, int clone)
{
	const struct vrms_cib *cib = import->cib;
	const char *limit = vrms_cib_meta(cib, clone, "clone-max");

	if (vrms_cib_resource(cib, clone)->kind != VRMS_CIB_CLONE ||
	    !vrms_cib_is_promotable(cib, clone) ||
	    vrms_int_or(limit, 1, import->draft->node_count - 1, 0) == 0 ||
	    vrms_cib_host(cib, clone) < 0) {
		return;
	}
	for (int n = 0; n < vrms_cib_node_count(cib); n++) {
		if (import->node_index[n] >= 0 &&
		    !vrms_cib_run(cib, first_of(cib, clone), n).is_running) {
			*vrms_cib_flags(import, clone, import->node_index[n]) |=
			    VRMS_LOCATION_UNPROMOTED;
		}
	}
}

static bool is_banned_everywhere(const struct vrms_cib_import *import, int resource)
{
	for (int n = 0; n < import->draft->node_count; n++) {
		if ((*vrms_cib_flags(import, resource, n) & VRMS_LOCATION_BANNED) == 0) {
			return false;
		}
	}
	return true;
}

/* Returns whether the primary is down and will stay down, which blocks the dependent on all nodes.
 */
static bool is_primary_down(const struct vrms_cib_import *import,
			    const struct dependency *dependency)
{
	return (vrms_cib_is_stopped(import->cib, dependency->primary) ||
		(dependency->is_order && is_banned_everywhere(import, dependency->primary))) &&
	       vrms_cib_host(import->cib, dependency->primary) < 0;
}

static bool is_primary_banned(const struct vrms_cib_import *import,
			      const struct dependency *dependency, int node_index)
{
	uint8_t bits =
	    VRMS_LOCATION_BANNED | (dependency->is_promoted ? VRMS_LOCATION_UNPROMOTED : 0);

	return !dependency->is_order && import->vm[dependency->primary] < 0 &&
	       (*vrms_cib_flags(import, dependency->primary, node_index) & bits) != 0;
}

/* Passes bans on from primaries to the dependents that are not VMs, until nothing changes. */
static void propagate_bans(const struct graph *graph)
{
	const struct vrms_cib_import *import = graph->import;
	bool is_changed = true;

	for (int pass = 0; pass < PASSES_MAX && is_changed; pass++) {
		is_changed = false;
		VRMS_EACH_IN (dependency, graph->dependency, graph->count) {
			bool is_blocked = import->vm[dependency->dependent] < 0 &&
					  is_primary_down(import, dependency);

			for (int n = 0; n < import->draft->node_count; n++) {
				uint8_t *flags = vrms_cib_flags(import, dependency->dependent, n);

				if (import->vm[dependency->dependent] < 0 &&
				    (*flags & VRMS_LOCATION_BANNED) == 0 &&
				    (is_blocked || is_primary_banned(import, dependency, n))) {
					*flags |= VRMS_LOCATION_BANNED;
					is_changed = true;
				}
			}
		}
	}
}

/* ---- rules for the VMs */

static void deny(const struct vrms_cib_import *import, const struct dependency *dependency)
{
	struct vrms_draft_rule *rule =
	    vrms_cib_add_rule(import, dependency->constraint, VRMS_RULE_DENY);
	bool is_blocked = is_primary_down(import, dependency);

	vrms_cib_add_vm(import, &rule->vms, dependency->dependent);
	for (int n = 0; n < import->draft->node_count; n++) {
		if ((is_blocked || is_primary_banned(import, dependency, n)) &&
		    ban(import, dependency->dependent, n)) {
			vrms_draft_list_add(&rule->nodes, import->draft->node[n].name);
		}
	}
	if (rule->nodes.count == 0) {
		vrms_cib_drop_rule(import);
	}
}

static int compare_dependencies(const void *one, const void *other)
{
	const struct dependency *a = one, *b = other;

	if (a->is_order != b->is_order) {
		return a->is_order - b->is_order;
	}
	return a->primary != b->primary ? a->primary - b->primary : a->dependent - b->dependent;
}

/* VMs that are colocated with the same primitive or group, such as an IP address, have to run
 * together.  Sorting makes the colocations with one primary adjacent, and puts the orderings last.
 */
static void keep_together(const struct graph *graph)
{
	const struct vrms_cib_import *import = graph->import;
	struct vrms_draft_rule *rule = NULL;

	if (graph->count > 0) {
		qsort(graph->dependency, (size_t)graph->count, sizeof(*graph->dependency),
		      compare_dependencies);
	}
	for (int i = 0; i < graph->count && !graph->dependency[i].is_order; i++) {
		const struct dependency *at = &graph->dependency[i];
		enum vrms_cib_resource_kind kind =
		    vrms_cib_resource(import->cib, at->primary)->kind;

		if (import->vm[at->primary] >= 0 || vrms_cib_is_stopped(import->cib, at->primary) ||
		    (kind != VRMS_CIB_PRIMITIVE && kind != VRMS_CIB_GROUP)) {
			continue;
		}
		if (rule == NULL || at[-1].primary != at->primary) {
			rule = vrms_cib_add_rule(import, at->constraint, VRMS_RULE_TOGETHER);
			rule->spec.score = VRMS_CIB_INFINITY;
		}
		vrms_cib_add_vm(import, &rule->vms, at->dependent);
	}
}

/* ---- VMs that cannot start on any node */

static void forget_vm(struct vrms_draft *draft, const char *name)
{
	for (int r = 0; r < draft->rule_count; r++) {
		struct vrms_draft_list *vms = &draft->rule[r].vms;

		for (int i = 0; i < vms->count; i++) {
			if (strcmp(vms->name[i], name) == 0) {
				vms->name[i--] = vms->name[--vms->count];
			}
		}
	}
}

/* Removes these VMs from the draft.  They need no capacity, and must not keep the other VMs from
 * getting a plan. */
static void drop_unstartable_vms(const struct vrms_cib_import *import)
{
	struct vrms_draft *draft = import->draft;
	int kept = 0;

	for (int i = 0; i < vrms_cib_resource_count(import->cib); i++) {
		if (vrms_cib_resource(import->cib, i)->top != i || import->vm[i] < 0) {
			continue;
		}
		const struct vrms_draft_vm *vm = &draft->vm[import->vm[i]];

		if (vm->host == NULL && draft->node_count > 0 && is_banned_everywhere(import, i)) {
			vrms_draft_note(draft, vm->line, "vm '%s' is down and may start nowhere",
					vm->name);
			forget_vm(draft, vm->name);
		} else {
			draft->vm[kept++] = *vm;
		}
	}
	draft->vm_count = kept;
}

/* Removes the rules without a VM, and the rules between VMs that have only one. */
static void drop_empty_rules(struct vrms_draft *draft)
{
	int kept = 0;

	VRMS_EACH_IN (rule, draft->rule, draft->rule_count) {
		bool is_for_many = rule->spec.kind >= VRMS_RULE_TOGETHER;

		if (rule->vms.count > (is_for_many ? 1 : 0)) {
			draft->rule[kept++] = *rule;
		} else {
			free(rule->vms.name);
			free(rule->nodes.name);
		}
	}
	draft->rule_count = kept;
}

int vrms_cib_read_dependencies(const struct vrms_cib_import *import)
{
	struct graph graph = {.import = import};
	int rc = read_colocations(&graph);

	if (rc < 0) {
		free(graph.dependency);
		return rc;
	}
	read_orders(&graph);
	read_failures(import);
	for (int i = 0; i < vrms_cib_resource_count(import->cib); i++) {
		read_instances(import, i);
	}
	propagate_bans(&graph);
	for (int i = 0; i < graph.count; i++) {
		if (import->vm[graph.dependency[i].dependent] >= 0) {
			deny(import, &graph.dependency[i]);
		}
	}
	keep_together(&graph);
	free(graph.dependency);
	drop_unstartable_vms(import);
	drop_empty_rules(import->draft);
	return 0;
}
