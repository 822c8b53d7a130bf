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
struct need {
	int who, what;
	const xmlNode *constraint;
	bool is_promoted; /* where it is promoted */
	bool is_order;    /* only that it runs at all */
};

struct needs {
	const struct vrms_cib_import *import;
	struct need *need;
	int count, room;
	struct need next; /* the one that is being read */
};

static int out_of_memory(const struct needs *needs)
{
	return vrms_error_set(needs->import->error, -ENOMEM, "out of memory");
}

/* ---- who needs whom */

static int add_need(struct needs *needs)
{
	if (needs->count == needs->room) {
		int room = needs->room == 0 ? 64 : 2 * needs->room;
		struct need *more = reallocarray(needs->need, (size_t)room, sizeof(*more));

		if (more == NULL) {
			return out_of_memory(needs);
		}
		needs->need = more;
		needs->room = room;
	}
	needs->need[needs->count++] = needs->next;
	return 0;
}

static int take_what(void *context, int resource)
{
	struct needs *needs = context;

	needs->next.what = vrms_cib_resource(needs->import->cib, resource)->top;
	return needs->next.what == needs->next.who ? 0 : add_need(needs);
}

static int take_first(void *context, int resource)
{
	*(int *)context = resource;
	return 1;
}

/* Names of one resource each: a tag may stand for many. */
static int add_pair(struct needs *needs, const char *who, const char *what, const char *role)
{
	int found = VRMS_CIB_NONE;

	if (vrms_cib_each_named(needs->import->cib, who, take_first, &found) < 0 || found < 0) {
		return 0;
	}
	needs->next.who = vrms_cib_resource(needs->import->cib, found)->top;
	needs->next.is_promoted =
	    role != NULL && (strcasecmp(role, "Promoted") == 0 || strcasecmp(role, "Master") == 0);
	return vrms_cib_each_named(needs->import->cib, what, take_what, needs);
}

/* In a sequence each one needs the one before it; of two sets, the first needs the second. */
static int read_sets(struct needs *needs, const xmlNode *constraint)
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
				rc = add_pair(needs, name, last, role);
			}
			for (const xmlNode *who = vrms_xml_child(before, "resource_ref");
			     who != NULL && rc == 0; who = vrms_xml_next(who, "resource_ref")) {
				rc = add_pair(needs, vrms_xml_get(who, "id"), name, role);
			}
			last = name;
		}
		before = set;
	}
	return rc;
}

/* What starts after another does not start while that is down. */
static int read_orders(struct needs *needs)
{
	const xmlNode *constraints = vrms_cib_section(needs->import->cib, "constraints");
	int rc = 0;

	needs->next.is_order = true;
	for (const xmlNode *at = vrms_xml_child(constraints, "rsc_order"); at != NULL && rc == 0;
	     at = vrms_xml_next(at, "rsc_order")) {
		const char *kind = vrms_xml_get(at, "kind");
		const char *action = vrms_xml_get(at, "first-action");
		const char *score = vrms_xml_get(at, "score");

		if ((kind == NULL || strcasecmp(kind, "Mandatory") == 0) &&
		    (action == NULL || strcmp(action, "stop") != 0) &&
		    (score == NULL || strcmp(score, "0") != 0)) {
			needs->next.constraint = at;
			rc = add_pair(needs, vrms_xml_get(at, "then"), vrms_xml_get(at, "first"),
				      NULL);
		}
	}
	needs->next.is_order = false;
	return rc;
}

static int read_colocations(struct needs *needs)
{
	const xmlNode *constraints = vrms_cib_section(needs->import->cib, "constraints");
	int rc = 0;

	for (const xmlNode *at = vrms_xml_child(constraints, "rsc_colocation");
	     at != NULL && rc == 0; at = vrms_xml_next(at, "rsc_colocation")) {
		const char *domain = vrms_xml_get(at, "node-attribute");
		int64_t score;

		rc = vrms_cib_read_score(needs->import, at, &score);
		if (rc < 0 || score < VRMS_CIB_INFINITY ||
		    (domain != NULL && strcmp(domain, "#uname") != 0)) {
			continue;
		}
		needs->next.constraint = at;
		rc = vrms_xml_child(at, "resource_set") != NULL
			 ? read_sets(needs, at)
			 : add_pair(needs, vrms_xml_get(at, "rsc"), vrms_xml_get(at, "with-rsc"),
				    vrms_xml_get(at, "with-rsc-role"));
	}
	return rc;
}

/* ---- where they cannot run */

/* Marks a host as none for the resource.  True: a rule has to say so.  Where a VM runs it can run.
 */
static bool bar(const struct vrms_cib_import *import, int resource, int place)
{
	const struct vrms_draft *draft = import->draft;
	int vm = import->vm[resource];

	if (vm >= 0 && draft->vm[vm].host == draft->node[place].name) {
		return false;
	}
	*vrms_cib_reach(import, resource, place) |= VRMS_REACH_NEVER;
	return vm >= 0;
}

/* Where it has failed too often. */
static int read_failures(const struct needs *needs)
{
	const struct vrms_cib_import *import = needs->import;
	int count = vrms_cib_resource_count(import->cib);

	for (int n = 0; n < vrms_cib_node_count(import->cib); n++) {
		for (int i = 0; i < count && import->place[n] >= 0; i++) {
			struct vrms_draft_rule *rule;

			if (!vrms_cib_is_barred(import->cib, i, n) ||
			    !bar(import, i, import->place[n])) {
				continue;
			}
			rule = vrms_draft_add_rule(import->draft);
			if (rule == NULL || vrms_cib_add_vm(import, &rule->vms, i) < 0 ||
			    vrms_draft_list_add(import->draft, &rule->nodes,
						import->draft->node[import->place[n]].name) < 0) {
				return out_of_memory(needs);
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
		if (import->place[n] >= 0 &&
		    !vrms_cib_run(cib, first_of(cib, clone), n).is_running) {
			*vrms_cib_reach(import, clone, import->place[n]) |= VRMS_REACH_UNPROMOTED;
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
		if ((*vrms_cib_reach(import, resource, n) & VRMS_REACH_NEVER) == 0) {
			return vrms_cib_is_stopped(import->cib, resource);
		}
	}
	return true;
}

/* Does `who` lack what it needs: everywhere, because that is down, or on the host? */
static bool is_without(const struct vrms_cib_import *import, const struct need *need)
{
	return (need->is_order || vrms_cib_is_stopped(import->cib, need->what)) &&
	       is_down(import, need->what);
}

static bool is_missing(const struct vrms_cib_import *import, const struct need *need, int place)
{
	uint8_t bits = VRMS_REACH_NEVER | (need->is_promoted ? VRMS_REACH_UNPROMOTED : 0);

	return !need->is_order && import->vm[need->what] < 0 &&
	       (*vrms_cib_reach(import, need->what, place) & bits) != 0;
}

/* What lacks something on a host is itself lacked there. */
static void spread(const struct needs *needs)
{
	const struct vrms_cib_import *import = needs->import;
	bool is_changed = true;

	for (int pass = 0; pass < PASSES_MAX && is_changed; pass++) {
		is_changed = false;
		for (int i = 0; i < needs->count; i++) {
			const struct need *need = &needs->need[i];
			bool is_lacking = import->vm[need->who] < 0 && is_without(import, need);

			for (int n = 0; n < import->draft->node_count; n++) {
				uint8_t *reach = vrms_cib_reach(import, need->who, n);

				if (import->vm[need->who] < 0 && (*reach & VRMS_REACH_NEVER) == 0 &&
				    (is_lacking || is_missing(import, need, n))) {
					*reach |= VRMS_REACH_NEVER;
					is_changed = true;
				}
			}
		}
	}
}

/* ---- as rules */

static int deny(const struct needs *needs, const struct need *need)
{
	const struct vrms_cib_import *import = needs->import;
	struct vrms_draft_rule *rule = vrms_cib_add_rule(import, need->constraint, VRMS_RULE_DENY);
	int rc = rule == NULL ? -ENOMEM : vrms_cib_add_vm(import, &rule->vms, need->who);
	bool is_lacking = is_without(import, need);

	for (int n = 0; n < import->draft->node_count && rc == 0; n++) {
		if ((is_lacking || is_missing(import, need, n)) && bar(import, need->who, n)) {
			rc = vrms_draft_list_add(import->draft, &rule->nodes,
						 import->draft->node[n].name);
		}
	}
	if (rc == 0 && rule->nodes.count == 0) {
		vrms_cib_drop_rule(import);
	}
	return rc < 0 ? out_of_memory(needs) : 0;
}

static int compare_needs(const void *one, const void *other)
{
	const struct need *a = one, *b = other;

	if (a->is_order != b->is_order) {
		return a->is_order - b->is_order;
	}
	return a->what != b->what ? (a->what > b->what) - (a->what < b->what)
				  : (a->who > b->who) - (a->who < b->who);
}

/* VMs that need the same single thing, such as an address, run where it does: together. */
static int join(const struct needs *needs, int first, int count)
{
	const struct vrms_cib_import *import = needs->import;
	struct vrms_draft_rule *rule =
	    vrms_cib_add_rule(import, needs->need[first].constraint, VRMS_RULE_TOGETHER);
	int rc = rule == NULL ? -ENOMEM : 0;

	for (int i = first; i < first + count && rc == 0; i++) {
		rc = vrms_cib_add_vm(import, &rule->vms, needs->need[i].who);
	}
	if (rc == 0 && rule->vms.count < 2) {
		vrms_cib_drop_rule(import);
	} else if (rc == 0) {
		rule->spec.score = VRMS_CIB_INFINITY;
	}
	return rc < 0 ? out_of_memory(needs) : 0;
}

static int make_rules(struct needs *needs)
{
	const struct vrms_cib_import *import = needs->import;
	int rc = 0;

	for (int i = 0; i < needs->count && rc == 0; i++) {
		if (import->vm[needs->need[i].who] >= 0) {
			rc = deny(needs, &needs->need[i]);
		}
	}
	if (needs->count > 0) {
		qsort(needs->need, (size_t)needs->count, sizeof(*needs->need), compare_needs);
	}
	for (int i = 0, next; i < needs->count && rc == 0; i = next) {
		int what = needs->need[i].what;
		enum vrms_cib_resource_kind kind = vrms_cib_resource(import->cib, what)->kind;

		for (next = i + 1; next < needs->count && needs->need[next].what == what &&
				   needs->need[next].is_order == needs->need[i].is_order;
		     next++) {
		}
		if (!needs->need[i].is_order && import->vm[what] < 0 && next - i > 1 &&
		    !vrms_cib_is_stopped(import->cib, what) &&
		    (kind == VRMS_CIB_PRIMITIVE || kind == VRMS_CIB_GROUP)) {
			rc = join(needs, i, next - i);
		}
	}
	return rc;
}

/* ---- VMs that start nowhere */

static bool is_homeless(const struct vrms_cib_import *import, int resource)
{
	int vm = import->vm[resource], places = import->draft->node_count;
	bool is_homeless = vm >= 0 && import->draft->vm[vm].host == NULL && places > 0;

	for (int n = 0; n < places && is_homeless; n++) {
		is_homeless = (*vrms_cib_reach(import, resource, n) & VRMS_REACH_NEVER) != 0;
	}
	return is_homeless;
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
static void leave_out_homeless(const struct vrms_cib_import *import)
{
	struct vrms_draft *draft = import->draft;
	int kept = 0;

	for (int i = 0; i < vrms_cib_resource_count(import->cib); i++) {
		if (vrms_cib_resource(import->cib, i)->top != i || import->vm[i] < 0) {
			continue;
		}
		if (is_homeless(import, i)) {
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

int vrms_cib_read_needs(const struct vrms_cib_import *import)
{
	struct needs needs = {.import = import};
	int rc = read_colocations(&needs);

	rc = rc < 0 ? rc : read_orders(&needs);
	rc = rc < 0 ? rc : read_failures(&needs);
	if (rc == 0) {
		for (int i = 0; i < vrms_cib_resource_count(import->cib); i++) {
			read_instances(import, i);
		}
		spread(&needs);
		rc = make_rules(&needs);
	}
	if (rc == 0) {
		leave_out_homeless(import);
	}
	free(needs.need);
	return rc;
}
