/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hosts where a VM cannot run though no constraint of its own says so: it has failed there too
 * often, or what it needs never runs there, such as the clone of its storage.
 */
#include <errno.h>
#include <string.h>
#include <strings.h>

#include "common/parse.h"
#include "common/xml.h"
#include "placement/io/cib_import.h"

enum { PASSES_MAX = 64 }; /* a need of a need of a need ... */

/* One resource runs only where another does. */
struct dependency {
	int dependent, primary;
	const xmlNode *constraint;
	bool is_promoted; /* where it is promoted */
	bool is_order;    /* only that it runs at all */
};

struct graph {
	const struct vrms_cib_import *import;
	struct dependency *dependency;
	int count, room;
	struct dependency next; /* the one that is being read */
};

static int out_of_memory(const struct graph *graph)
{
	return vrms_error_set(graph->import->error, -ENOMEM, "out of memory");
}

/* ---- who needs whom */

static int add_need(struct graph *graph)
{
	if (graph->count == graph->room) {
		int room = graph->room == 0 ? 64 : 2 * graph->room;
		struct dependency *more =
		    reallocarray(graph->dependency, (size_t)room, sizeof(*more));

		if (more == NULL) {
			return out_of_memory(graph);
		}
		graph->dependency = more;
		graph->room = room;
	}
	graph->dependency[graph->count++] = graph->next;
	return 0;
}

static int take_primary(void *context, int resource)
{
	struct graph *graph = context;

	graph->next.primary = vrms_cib_resource(graph->import->cib, resource)->top;
	return graph->next.primary == graph->next.dependent ? 0 : add_need(graph);
}

static int take_first(void *context, int resource)
{
	*(int *)context = resource;
	return 1;
}

/* Names of one resource each: a tag may stand for many. */
static int add_pair(struct graph *graph, const char *dependent, const char *primary,
		    const char *role)
{
	int found = VRMS_CIB_NONE;

	if (vrms_cib_each_named(graph->import->cib, dependent, take_first, &found) < 0 ||
	    found < 0) {
		return 0;
	}
	graph->next.dependent = vrms_cib_resource(graph->import->cib, found)->top;
	graph->next.is_promoted =
	    role != NULL && (strcasecmp(role, "Promoted") == 0 || strcasecmp(role, "Master") == 0);
	return vrms_cib_each_named(graph->import->cib, primary, take_primary, graph);
}

/* In a sequence each one needs the one before it; of two sets, the first needs the second. */
static int read_sets(struct graph *graph, const xmlNode *constraint)
{
	const xmlNode *before = NULL;
	int rc = 0;

	for (const xmlNode *set = vrms_xml_child(constraint, "resource_set");
	     set != NULL && rc == 0; set = vrms_xml_next(set, "resource_set")) {
		const char *last = NULL, *role = vrms_xml_get(set, "role");
		bool is_sequence = vrms_cib_is_true(vrms_xml_get(set, "sequential"), true);

		for (const xmlNode *at = vrms_xml_child(set, "resource_ref"); at != NULL && rc == 0;
		     at = vrms_xml_next(at, "resource_ref")) {
			const char *name = vrms_xml_get(at, "id");

			if (is_sequence && last != NULL) {
				rc = add_pair(graph, name, last, role);
			}
			for (const xmlNode *dependent = vrms_xml_child(before, "resource_ref");
			     dependent != NULL && rc == 0;
			     dependent = vrms_xml_next(dependent, "resource_ref")) {
				rc = add_pair(graph, vrms_xml_get(dependent, "id"), name, role);
			}
			last = name;
		}
		before = set;
	}
	return rc;
}

/* What starts after another does not start while that is down. */
static int read_orders(struct graph *graph)
{
	const xmlNode *constraints = vrms_cib_section(graph->import->cib, "constraints");
	int rc = 0;

	graph->next.is_order = true;
	for (const xmlNode *at = vrms_xml_child(constraints, "rsc_order"); at != NULL && rc == 0;
	     at = vrms_xml_next(at, "rsc_order")) {
		const char *kind = vrms_xml_get(at, "kind");
		const char *action = vrms_xml_get(at, "first-action");
		const char *score = vrms_xml_get(at, "score");

		if ((kind == NULL || strcasecmp(kind, "Mandatory") == 0) &&
		    (action == NULL || strcmp(action, "stop") != 0) &&
		    (score == NULL || strcmp(score, "0") != 0)) {
			graph->next.constraint = at;
			rc = add_pair(graph, vrms_xml_get(at, "then"), vrms_xml_get(at, "first"),
				      NULL);
		}
	}
	graph->next.is_order = false;
	return rc;
}

static int read_colocations(struct graph *graph)
{
	const xmlNode *constraints = vrms_cib_section(graph->import->cib, "constraints");
	int rc = 0;

	for (const xmlNode *at = vrms_xml_child(constraints, "rsc_colocation");
	     at != NULL && rc == 0; at = vrms_xml_next(at, "rsc_colocation")) {
		const char *domain = vrms_xml_get(at, "node-attribute");
		int64_t score;

		rc = vrms_cib_read_score(graph->import, at, &score);
		if (rc < 0 || score < VRMS_CIB_INFINITY ||
		    (domain != NULL && strcmp(domain, "#uname") != 0)) {
			continue;
		}
		graph->next.constraint = at;
		rc = vrms_xml_child(at, "resource_set") != NULL
			 ? read_sets(graph, at)
			 : add_pair(graph, vrms_xml_get(at, "rsc"), vrms_xml_get(at, "with-rsc"),
				    vrms_xml_get(at, "with-rsc-role"));
	}
	return rc;
}

/* ---- where they cannot run */

/* Marks a host as none for the resource.  True: a rule has to say so.  Where a VM runs it can run.
 */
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

/* Where it has failed too often. */
static int read_failures(const struct graph *graph)
{
	const struct vrms_cib_import *import = graph->import;
	int count = vrms_cib_resource_count(import->cib);

	for (int n = 0; n < vrms_cib_node_count(import->cib); n++) {
		for (int i = 0; i < count && import->node_index[n] >= 0; i++) {
			struct vrms_draft_rule *rule;

			if (!vrms_cib_is_barred(import->cib, i, n) ||
			    !ban(import, i, import->node_index[n])) {
				continue;
			}
			rule = vrms_draft_add_rule(import->draft);
			if (rule == NULL || vrms_cib_add_vm(import, &rule->vms, i) < 0 ||
			    vrms_draft_list_add(import->draft, &rule->nodes,
						import->draft->node[import->node_index[n]].name) <
				0) {
				return out_of_memory(graph);
			}
			rule->name = "migration-threshold";
			rule->line = vrms_cib_resource(import->cib, i)->line;
			rule->spec = (struct vrms_rule_spec){.kind = VRMS_RULE_DENY, .limit = 1};
		}
	}
	return 0;
}

/* The first primitive that it holds, or itself. */
static int first_of(const struct vrms_cib *cib, int resource)
{
	while (vrms_cib_resource(cib, resource)->kind != VRMS_CIB_PRIMITIVE &&
	       resource + 1 < vrms_cib_resource_count(cib) &&
	       vrms_cib_resource(cib, resource + 1)->parent == resource) {
		resource++;
	}
	return resource;
}

/* Fewer instances than hosts: the data of a promotable one, such as DRBD, is where they run. */
static void read_instances(const struct vrms_cib_import *import, int clone)
{
	const struct vrms_cib *cib = import->cib;
	const char *limit = vrms_cib_meta(cib, clone, "clone-max");
	int64_t most;

	if (vrms_cib_resource(cib, clone)->kind != VRMS_CIB_CLONE ||
	    !vrms_cib_is_promotable(cib, clone) || limit == NULL ||
	    vrms_int_parse(limit, 1, import->draft->node_count - 1, &most, NULL) < 0 ||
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

/* Is it down, and will it stay so? */
static bool is_down(const struct vrms_cib_import *import, int resource)
{
	if (vrms_cib_host(import->cib, resource) >= 0) {
		return false;
	}
	for (int n = 0; n < import->draft->node_count; n++) {
		if ((*vrms_cib_flags(import, resource, n) & VRMS_LOCATION_BANNED) == 0) {
			return vrms_cib_is_stopped(import->cib, resource);
		}
	}
	return true;
}

/* Does `who` lack what it needs: everywhere, because that is down, or on the host? */
static bool is_primary_down(const struct vrms_cib_import *import,
			    const struct dependency *dependency)
{
	return (dependency->is_order || vrms_cib_is_stopped(import->cib, dependency->primary)) &&
	       is_down(import, dependency->primary);
}

static bool is_primary_banned(const struct vrms_cib_import *import,
			      const struct dependency *dependency, int node_index)
{
	uint8_t bits =
	    VRMS_LOCATION_BANNED | (dependency->is_promoted ? VRMS_LOCATION_UNPROMOTED : 0);

	return !dependency->is_order && import->vm[dependency->primary] < 0 &&
	       (*vrms_cib_flags(import, dependency->primary, node_index) & bits) != 0;
}

/* What lacks something on a host is itself lacked there. */
static void propagate_bans(const struct graph *graph)
{
	const struct vrms_cib_import *import = graph->import;
	bool is_changed = true;

	for (int pass = 0; pass < PASSES_MAX && is_changed; pass++) {
		is_changed = false;
		for (int i = 0; i < graph->count; i++) {
			const struct dependency *dependency = &graph->dependency[i];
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

/* ---- as rules */

static int deny(const struct graph *graph, const struct dependency *dependency)
{
	const struct vrms_cib_import *import = graph->import;
	struct vrms_draft_rule *rule =
	    vrms_cib_add_rule(import, dependency->constraint, VRMS_RULE_DENY);
	int rc =
	    rule == NULL ? -ENOMEM : vrms_cib_add_vm(import, &rule->vms, dependency->dependent);
	bool is_blocked = is_primary_down(import, dependency);

	for (int n = 0; n < import->draft->node_count && rc == 0; n++) {
		if ((is_blocked || is_primary_banned(import, dependency, n)) &&
		    ban(import, dependency->dependent, n)) {
			rc = vrms_draft_list_add(import->draft, &rule->nodes,
						 import->draft->node[n].name);
		}
	}
	if (rc == 0 && rule->nodes.count == 0) {
		vrms_cib_drop_rule(import);
	}
	return rc < 0 ? out_of_memory(graph) : 0;
}

static int compare_dependencies(const void *one, const void *other)
{
	const struct dependency *a = one, *b = other;

	if (a->is_order != b->is_order) {
		return a->is_order - b->is_order;
	}
	return a->primary != b->primary
		   ? (a->primary > b->primary) - (a->primary < b->primary)
		   : (a->dependent > b->dependent) - (a->dependent < b->dependent);
}

/* VMs that need the same single thing, such as an address, run where it does: together. */
static int keep_together(const struct graph *graph, int first, int count)
{
	const struct vrms_cib_import *import = graph->import;
	struct vrms_draft_rule *rule =
	    vrms_cib_add_rule(import, graph->dependency[first].constraint, VRMS_RULE_TOGETHER);
	int rc = rule == NULL ? -ENOMEM : 0;

	for (int i = first; i < first + count && rc == 0; i++) {
		rc = vrms_cib_add_vm(import, &rule->vms, graph->dependency[i].dependent);
	}
	if (rc == 0 && rule->vms.count < 2) {
		vrms_cib_drop_rule(import);
	} else if (rc == 0) {
		rule->spec.score = VRMS_CIB_INFINITY;
	}
	return rc < 0 ? out_of_memory(graph) : 0;
}

static int make_rules(struct graph *graph)
{
	const struct vrms_cib_import *import = graph->import;
	int rc = 0;

	for (int i = 0; i < graph->count && rc == 0; i++) {
		if (import->vm[graph->dependency[i].dependent] >= 0) {
			rc = deny(graph, &graph->dependency[i]);
		}
	}
	if (graph->count > 0) {
		qsort(graph->dependency, (size_t)graph->count, sizeof(*graph->dependency),
		      compare_dependencies);
	}
	for (int i = 0, next; i < graph->count && rc == 0; i = next) {
		int primary = graph->dependency[i].primary;
		enum vrms_cib_resource_kind kind = vrms_cib_resource(import->cib, primary)->kind;

		for (next = i + 1;
		     next < graph->count && graph->dependency[next].primary == primary &&
		     graph->dependency[next].is_order == graph->dependency[i].is_order;
		     next++) {
		}
		if (!graph->dependency[i].is_order && import->vm[primary] < 0 && next - i > 1 &&
		    !vrms_cib_is_stopped(import->cib, primary) &&
		    (kind == VRMS_CIB_PRIMITIVE || kind == VRMS_CIB_GROUP)) {
			rc = keep_together(graph, i, next - i);
		}
	}
	return rc;
}

/* ---- VMs that start nowhere */

static bool can_start_nowhere(const struct vrms_cib_import *import, int resource)
{
	int vm = import->vm[resource], node_count = import->draft->node_count;
	bool can_start_nowhere = vm >= 0 && import->draft->vm[vm].host == NULL && node_count > 0;

	for (int n = 0; n < node_count && can_start_nowhere; n++) {
		can_start_nowhere =
		    (*vrms_cib_flags(import, resource, n) & VRMS_LOCATION_BANNED) != 0;
	}
	return can_start_nowhere;
}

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

/* Nobody has to make room for them, and they are no reason to refuse the others a plan. */
static void drop_unstartable_vms(const struct vrms_cib_import *import)
{
	struct vrms_draft *draft = import->draft;
	int kept = 0;

	for (int i = 0; i < vrms_cib_resource_count(import->cib); i++) {
		if (vrms_cib_resource(import->cib, i)->top != i || import->vm[i] < 0) {
			continue;
		}
		if (can_start_nowhere(import, i)) {
			const struct vrms_draft_vm *vm = &draft->vm[import->vm[i]];

			vrms_draft_note(draft, vm->line, "vm '%s' is down and may start nowhere",
					vm->name);
			forget_vm(draft, vm->name);
		} else {
			draft->vm[kept++] = draft->vm[import->vm[i]];
		}
	}
	draft->vm_count = kept;
	/* A rule about too few is none. */
	kept = 0;
	for (int r = 0; r < draft->rule_count; r++) {
		struct vrms_draft_rule *rule = &draft->rule[r];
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

	rc = rc < 0 ? rc : read_orders(&graph);
	rc = rc < 0 ? rc : read_failures(&graph);
	if (rc == 0) {
		for (int i = 0; i < vrms_cib_resource_count(import->cib); i++) {
			read_instances(import, i);
		}
		propagate_bans(&graph);
		rc = make_rules(&graph);
	}
	if (rc == 0) {
		drop_unstartable_vms(import);
	}
	free(graph.dependency);
	return rc;
}
