/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_allowed.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "common/xml.h"
#include "pacemaker/cib_data.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_sick.h"

enum {
	PATTERN_BYTES_MAX = 512,
	REPEATS_MAX = 1000,
	/* A resource with more partners than this is examined only up to here. */
	PARTNERS_MAX = 64,
};

/* regcomp(3) expands counted repetitions, so a pattern such as "((a{999}){999}){999}" would exhaust
 * any memory. */
static bool is_safe_pattern(const char *pattern)
{
	long repeats = 1;

	if (strlen(pattern) > PATTERN_BYTES_MAX) {
		return false;
	}
	for (const char *at = strchr(pattern, '{'); at != NULL && repeats <= REPEATS_MAX;
	     at = strchr(at + 1, '{')) {
		const char *comma = at + 1 + strspn(at + 1, "0123456789");
		long least = strtol(at + 1, NULL, 10);
		long most = *comma == ',' ? strtol(comma + 1, NULL, 10) : 0;

		least = least > most ? least : most;
		repeats *= least > REPEATS_MAX ? REPEATS_MAX + 1 : least > 1 ? least : 1;
	}
	return repeats <= REPEATS_MAX;
}

int vrms_cib_pattern_compile(const char *pattern, regex_t *ret_expression)
{
	if (!is_safe_pattern(pattern) ||
	    regcomp(ret_expression, pattern + (pattern[0] == '!'), REG_EXTENDED | REG_NOSUB) != 0) {
		return -EINVAL;
	}
	return 0;
}

/* ---- the resources that a constraint names */

struct subject {
	const struct vrms_cib *cib;
	int resource;
	bool is_promoted; /* constraints on the promoted role apply too */
};

static int stop_at_subject(void *context, int resource)
{
	const struct subject *subject = context;

	for (int at = subject->resource; at >= 0; at = subject->cib->resource[at].parent) {
		if (at == resource) {
			return -EEXIST;
		}
	}
	return 0;
}

bool vrms_cib_name_covers(const struct vrms_cib *cib, const char *name, int resource)
{
	struct subject subject = {cib, resource};

	return vrms_cib_each_named(cib, name, stop_at_subject, &subject) < 0;
}

/* Returns true if the name stands for the subject, or for its group or clone. */
static bool is_named(struct subject subject, const char *name)
{
	return vrms_cib_name_covers(subject.cib, name, subject.resource);
}

bool vrms_cib_pattern_covers(const struct vrms_cib *cib, const char *pattern, int resource)
{
	const struct vrms_cib_resource *all = cib->resource;
	regex_t expression;

	if (pattern == NULL || vrms_cib_pattern_compile(pattern, &expression) < 0) {
		return false;
	}
	bool matches = regexec(&expression, all[all[resource].top].id, 0, NULL, 0) == 0;

	regfree(&expression);
	return matches != (pattern[0] == '!');
}

static bool is_in_set(struct subject subject, const xmlNode *set)
{
	VRMS_XML_FOR_EACH (ref, set, "resource_ref") {
		if (is_named(subject, vrms_xml_get(ref, "id"))) {
			return true;
		}
	}
	return false;
}

static bool has_promoted_role(const xmlNode *element, const char *attribute)
{
	return vrms_xml_has(element, attribute, "Promoted") ||
	       vrms_xml_has(element, attribute, "Master");
}

static bool is_located_by(struct subject subject, const xmlNode *location)
{
	if (has_promoted_role(location, "role") && !subject.is_promoted) {
		return false;
	}
	VRMS_XML_FOR_EACH (set, location, "resource_set") {
		if (is_in_set(subject, set)) {
			return true;
		}
	}
	return is_named(subject, vrms_xml_get(location, "rsc")) ||
	       vrms_cib_pattern_covers(subject.cib, vrms_xml_get(location, "rsc-pattern"),
				       subject.resource);
}

/* ---- locations */

/* Returns the score that the constraint has for the node, or NULL if it has none. */
static const char *score_on(const struct vrms_cib *cib, const xmlNode *location,
			    struct vrms_cib_scope scope)
{
	VRMS_XML_FOR_EACH (at, location, "rule") {
		const xmlNode *rule = vrms_cib_resolve_ref(cib, at);
		const char *attribute = vrms_xml_get(rule, "score-attribute");

		if (vrms_cib_rule_holds_in(cib, rule, scope)) {
			return attribute == NULL
				   ? vrms_xml_get(rule, "score")
				   : vrms_cib_node_attribute(cib, scope.node, attribute) ?: "-INFINITY";
		}
	}
	return vrms_cib_find_node(cib, vrms_xml_get(location, "node")) == scope.node
		   ? vrms_xml_get(location, "score")
		   : NULL;
}

static int64_t sum_scores(struct subject subject, int node, bool ignores_dates)
{
	const struct vrms_cib *cib = subject.cib;
	const struct vrms_cib_scope scope = {node, VRMS_CIB_NONE, ignores_dates, NULL};
	bool is_enabled = vrms_cib_is_true(vrms_cib_property(cib, "symmetric-cluster"), true);
	bool has_exclusive = false, is_among_exclusive = false;
	int64_t sum = 0;

	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_location") {
		if (vrms_cib_edit_begins(at, VRMS_CIB_LIST_PREFIX) ||
		    (ignores_dates && vrms_cib_edit_begins(at, VRMS_CIB_SICK_BAN)) ||
		    !is_located_by(subject, at)) {
			continue;
		}
		const char *text = score_on(cib, at, scope);
		int64_t score = vrms_cib_score_or(text, 0);
		bool is_exclusive = vrms_xml_has(at, "resource-discovery", "exclusive");

		if (score == -VRMS_CIB_INFINITY) {
			return score;
		}
		sum += score;
		is_enabled |= text != NULL;
		has_exclusive |= is_exclusive;
		is_among_exclusive |= is_exclusive && text != NULL;
	}
	return is_enabled && has_exclusive == is_among_exclusive
		   ? MAX(-VRMS_CIB_INFINITY, MIN(sum, VRMS_CIB_INFINITY))
		   : -VRMS_CIB_INFINITY;
}

int64_t vrms_cib_location_score(const struct vrms_cib *cib, int resource, int node)
{
	return sum_scores((struct subject){cib, resource, false}, node, false);
}

const xmlNode *vrms_cib_strongest_location(const struct vrms_cib *cib, int resource, int node,
					   int sign)
{
	const struct vrms_cib_scope scope = {node, VRMS_CIB_NONE, false, NULL};
	const xmlNode *strongest = NULL;
	int64_t highest = 0;

	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_location") {
		int64_t score = sign * vrms_cib_score_or(score_on(cib, at, scope), 0);

		if (score > highest && !vrms_cib_edit_begins(at, VRMS_CIB_LIST_PREFIX) &&
		    is_located_by((struct subject){cib, resource, false}, at)) {
			strongest = at;
			highest = score;
		}
	}
	return strongest;
}

/* Source: pcmk__probe_rsc_on_node() and pcmk__schedule_probes() of Pacemaker. */
bool vrms_cib_is_discovered(const struct vrms_cib *cib, int resource, int node)
{
	const struct vrms_cib_scope scope = {node, VRMS_CIB_NONE, false, NULL};
	bool has_exclusive = false, is_among_exclusive = false;

	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_location") {
		bool is_exclusive = vrms_xml_has(at, "resource-discovery", "exclusive");

		if ((!is_exclusive && !vrms_xml_has(at, "resource-discovery", "never")) ||
		    !is_located_by((struct subject){cib, resource, false}, at)) {
			continue;
		}
		bool applies = score_on(cib, at, scope) != NULL;

		if (applies && !is_exclusive) {
			return false;
		}
		has_exclusive |= is_exclusive;
		is_among_exclusive |= applies;
	}
	return has_exclusive == is_among_exclusive &&
	       vrms_cib_is_true(vrms_cib_property(cib, "enable-startup-probes"), true) &&
	       (cib->node[node].kind == VRMS_CIB_NODE_MEMBER ||
		vrms_cib_is_true(vrms_cib_node_attribute(cib, node, "resource-discovery-enabled"),
				 true));
}

bool vrms_cib_is_confined(const struct vrms_cib *cib, int resource)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_location") {
		if (vrms_cib_edit_begins(at, VRMS_CIB_LIST_PREFIX) &&
		    vrms_xml_has(at, "resource-discovery", "exclusive") &&
		    is_located_by((struct subject){cib, resource, false}, at)) {
			return true;
		}
	}
	return false;
}

/* ---- colocations */

/* The resources that must all be allowed on a node.  Each is listed once, so that constraints
 * which form a circle do no harm. */
struct partners {
	struct subject rows[PARTNERS_MAX];
	int count;
	bool adds_promoted;
};

static int add_partner(void *context, int resource)
{
	struct partners *partners = context;

	for (int i = 0; i < partners->count; i++) {
		if (partners->rows[i].resource == resource &&
		    partners->rows[i].is_promoted == partners->adds_promoted) {
			return 0;
		}
	}
	if (partners->count < PARTNERS_MAX) {
		partners->rows[partners->count++] =
		    (struct subject){partners->rows[0].cib, resource, partners->adds_promoted};
	}
	return 0;
}

static void add_named(struct partners *partners, const char *name, bool is_promoted)
{
	partners->adds_promoted = is_promoted;
	vrms_cib_each_named(partners->rows[0].cib, name, add_partner, partners);
}

/* A member of a sequential set runs with the members before it, and with all members of the next
 * set.  Source: Pacemaker Explained, "Colocating Sets of Resources". */
static void add_from_set(struct partners *partners, struct subject subject, const xmlNode *set)
{
	const xmlNode *next = vrms_xml_next(set, "resource_set");
	bool is_before = vrms_cib_is_true(vrms_xml_get(set, "sequential"), true);

	VRMS_XML_FOR_EACH (ref, set, "resource_ref") {
		is_before = is_before && !is_named(subject, vrms_xml_get(ref, "id"));
		if (is_before) {
			add_named(partners, vrms_xml_get(ref, "id"),
				  has_promoted_role(set, "role"));
		}
	}
	VRMS_XML_FOR_EACH (ref, next, "resource_ref") {
		add_named(partners, vrms_xml_get(ref, "id"), has_promoted_role(next, "role"));
	}
}

static void add_colocated(struct partners *partners, struct subject subject)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(subject.cib, "constraints"), "rsc_colocation") {
		if (vrms_cib_score_or(vrms_xml_get(at, "score"), 0) < VRMS_CIB_INFINITY ||
		    strcmp(vrms_xml_get(at, "node-attribute") ?: "#uname", "#uname") != 0 ||
		    (has_promoted_role(at, "rsc-role") && !subject.is_promoted)) {
			continue;
		}
		if (is_named(subject, vrms_xml_get(at, "rsc"))) {
			add_named(partners, vrms_xml_get(at, "with-rsc"),
				  has_promoted_role(at, "with-rsc-role"));
		}
		VRMS_XML_FOR_EACH (set, at, "resource_set") {
			if (is_in_set(subject, set)) {
				add_from_set(partners, subject, set);
			}
		}
	}
}

/* A member of a group runs with the member before it.  A group or clone needs its first member,
 * which has the next number. */
static void add_relatives(struct partners *partners, struct subject subject)
{
	const struct vrms_cib_resource *all = subject.cib->resource;
	int own = subject.resource, parent = all[own].parent;

	partners->adds_promoted = subject.is_promoted;
	if (parent >= 0 && all[parent].kind == VRMS_CIB_GROUP && own - 1 != parent) {
		add_partner(partners, own - 1);
	}
	if (own + 1 < subject.cib->resource_count && all[own + 1].parent == own) {
		add_partner(partners, own + 1);
	}
}

bool vrms_cib_may_run(const struct vrms_cib *cib, int resource, int node)
{
	struct partners partners = {.rows = {{cib, resource, false}}, .count = 1};

	for (int i = 0; i < partners.count; i++) {
		if (sum_scores(partners.rows[i], node, true) == -VRMS_CIB_INFINITY) {
			return false;
		}
		add_relatives(&partners, partners.rows[i]);
		add_colocated(&partners, partners.rows[i]);
	}
	return true;
}

bool vrms_cib_takes_resources(const struct vrms_cib_node *node)
{
	return node->is_online && !node->is_standby && !node->is_maintenance && !node->is_leaving &&
	       !node->is_unhealthy;
}

bool vrms_cib_only_votes(const struct vrms_cib *cib, int node)
{
	VRMS_EACH_VM (vm, cib) {
		if (vrms_cib_may_run(cib, vm, node)) {
			return false;
		}
	}
	return vrms_cib_next_vm(cib, 0) != VRMS_CIB_NONE;
}
