/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns location constraints into the planner's rules.
 *
 * A rule with dates counts as it holds at this moment.  Expressions on roles, and orderings, have
 * no equivalent in the planner.  They are left to Pacemaker, which obeys them whatever the plan
 * says.  A constraint on a node that cannot host VMs, or that no longer exists, has no effect.
 */
#include <errno.h>
#include <regex.h>
#include <stdlib.h>
#include <strings.h>

#include "common/xml.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_edit.h"
#include "placement/io/cib_import.h"
#include "placement/io/cib_moves.h"
#include "placement/io/cib_write.h"
#include "common/word_list.h"

struct vrms_draft_rule *vrms_cib_add_rule(const struct vrms_cib_import *import,
					  const xmlNode *constraint, enum vrms_rule_kind kind)
{
	return vrms_draft_add_rule(import->draft,
				   vrms_xml_get(constraint, "id") ?: "constraint without id",
				   vrms_xml_line(constraint), kind);
}

void vrms_cib_drop_rule(const struct vrms_cib_import *import)
{
	struct vrms_draft_rule *rule = &import->draft->rule[--import->draft->rule_count];

	free(rule->vms.name);
	free(rule->nodes.name);
}

void vrms_cib_add_vm(const struct vrms_cib_import *import, struct vrms_draft_list *list,
		     int resource)
{
	if (import->vm[resource] < 0) {
		return;
	}
	const char *name = import->draft->vm[import->vm[resource]].name;

	if (!vrms_word_list_has(list->name, (size_t)list->count, name)) {
		vrms_draft_list_add(list, name);
	}
}

bool vrms_cib_is_promoted_role(const char *role)
{
	return role != NULL &&
	       (strcasecmp(role, "Promoted") == 0 || strcasecmp(role, "Master") == 0);
}

int vrms_cib_read_score(const struct vrms_cib_import *import, const xmlNode *element,
			int64_t *ret_score)
{
	const char *text = vrms_xml_get(element, "score");

	*ret_score = 0;
	if (text != NULL && vrms_cib_score_parse(text, ret_score, import->error) < 0) {
		vrms_error_wrap(import->error, -EINVAL, "score");
		return vrms_draft_fail(import->draft, vrms_xml_line(element), -EINVAL,
				       import->error);
	}
	return 0;
}

/* ---- the resources of a constraint */

struct targets {
	const struct vrms_cib_import *import;
	struct vrms_draft_list *vms;
	int node_index;
	uint8_t bits; /* the flags that the resources get on that node */
};

static int take_target(void *context, int resource)
{
	const struct targets *targets = context;

	*vrms_cib_flags(targets->import, resource, targets->node_index) |= targets->bits;
	vrms_cib_add_vm(targets->import, targets->vms, resource);
	return 0;
}

/* Visits the top-level resources whose ids match the pattern.  A leading '!' inverts the match. */
static int each_matching(struct targets *targets, const xmlNode *constraint, const char *pattern)
{
	const struct vrms_cib_import *import = targets->import;
	bool inverted = pattern[0] == '!';
	regex_t expression;

	if (vrms_cib_pattern_compile(pattern, &expression) < 0) {
		return vrms_draft_invalid(import->draft, vrms_xml_line(constraint), import->error,
					  "constraint '%s': rsc-pattern '%s'",
					  vrms_xml_get(constraint, "id") ?: "", pattern);
	}
	VRMS_EACH_RESOURCE (resource, import->cib) {
		if (resource->top == resource_at &&
		    (regexec(&expression, resource->id, 0, NULL, 0) == 0) != inverted) {
			take_target(targets, resource_at);
		}
	}
	regfree(&expression);
	return 0;
}

/* Visits the resources that a constraint names by "rsc", by "rsc-pattern" or in its resource sets.
 */
static int each_target(struct targets *targets, const xmlNode *constraint)
{
	const struct vrms_cib *cib = targets->import->cib;
	const char *pattern = vrms_xml_get(constraint, "rsc-pattern");
	int rc = pattern != NULL ? each_matching(targets, constraint, pattern)
				 : vrms_cib_each_named(cib, vrms_xml_get(constraint, "rsc"),
						       take_target, targets);

	VRMS_XML_FOR_EACH (set, constraint, "resource_set") {
		VRMS_XML_FOR_EACH (ref, set, "resource_ref") {
			vrms_cib_each_named(cib, vrms_xml_get(ref, "id"), take_target, targets);
		}
	}
	return rc;
}

/* ---- the nodes and scores of a constraint */

/* Applies the constraint with one score on one node.  `role` is that of its rule, or NULL.  A
 * constraint on the promoted role only sets flags, because no VM has that role. */
static int locate(const struct vrms_cib_import *import, const xmlNode *constraint, const char *role,
		  int node, int64_t score)
{
	struct targets targets = {import, NULL, node < 0 ? -1 : import->node_index[node], 0};
	bool is_denied = score <= -VRMS_CIB_INFINITY;
	bool is_promoted = vrms_cib_is_promoted_role(role ?: vrms_xml_get(constraint, "role"));

	if (targets.node_index < 0) {
		return 0;
	}
	targets.bits = is_denied && is_promoted ? VRMS_LOCATION_UNPROMOTED
		       : is_denied              ? VRMS_LOCATION_BANNED
		       : score >= 0             ? VRMS_LOCATION_WANTED
						: 0;
	if (vrms_xml_has(constraint, "resource-discovery", "exclusive")) {
		targets.bits |= VRMS_LOCATION_EXCLUSIVE;
	}
	struct vrms_draft_rule *rule =
	    vrms_cib_add_rule(import, constraint, is_denied ? VRMS_RULE_DENY : VRMS_RULE_PREFER);

	rule->spec.score = is_denied ? 0 : score;
	vrms_draft_list_add(&rule->nodes, import->draft->node[targets.node_index].name);
	targets.vms = &rule->vms;
	int rc = each_target(&targets, constraint);

	if (is_promoted) {
		vrms_cib_drop_rule(import);
	}
	return rc;
}

/* Applies the score of a <rule> on each node for which the rule holds. */
static int locate_by_rule(const struct vrms_cib_import *import, const xmlNode *constraint,
			  const xmlNode *rule)
{
	bool is_unknown = false;
	int64_t score;
	int rc = vrms_cib_read_score(import, rule, &score);

	for (int n = 0; rc == 0 && n < vrms_cib_node_count(import->cib); n++) {
		bool holds = false;

		if (vrms_xml_get(rule, "score-attribute") != NULL ||
		    vrms_cib_rule_holds(import->cib, rule, n, &holds) < 0) {
			is_unknown = true;
		} else if (holds) {
			rc = locate(import, constraint, vrms_xml_get(rule, "role"), n, score);
		}
	}
	if (rc == 0 && is_unknown) {
		vrms_draft_note(import->draft, vrms_xml_line(rule),
				"constraint '%s': a rule with roles or scores from attributes",
				vrms_xml_get(constraint, "id") ?: "");
	}
	return rc;
}

static int read_location(const struct vrms_cib_import *import, const xmlNode *constraint)
{
	int64_t score;

	/* The constraints of an earlier plan must not restrict the new one.  A VM that is
	 * stopped for a time or restarted keeps its room and its list. */
	if (vrms_cib_edit_begins(constraint, VRMS_CIB_OFF_PREFIX) ||
	    vrms_cib_edit_begins(constraint, VRMS_CIB_CRASH_PREFIX) ||
	    vrms_cib_edit_begins(constraint, VRMS_CIB_PREFIX) ||
	    vrms_cib_edit_begins(constraint, VRMS_CIB_MOVE_PREFIX)) {
		return 0;
	}
	int rc = vrms_cib_read_score(import, constraint, &score);

	if (rc < 0) {
		return rc;
	}
	if (vrms_xml_child(constraint, "rule") == NULL) {
		return locate(import, constraint, NULL,
			      vrms_cib_find_node(import->cib, vrms_xml_get(constraint, "node")),
			      score);
	}
	VRMS_XML_FOR_EACH (rule, constraint, "rule") {
		rc = locate_by_rule(import, constraint, rule);
		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

/* ---- resources that may run only on nodes that a constraint names */

static bool has_bit(const struct vrms_cib_import *import, int resource, uint8_t bit)
{
	for (int n = 0; n < import->draft->node_count; n++) {
		if ((*vrms_cib_flags(import, resource, n) & bit) != 0) {
			return true;
		}
	}
	return false;
}

/* Bans the resource from all nodes that lack the flag.  For a VM this also makes a rule. */
static void allow_only(const struct vrms_cib_import *import, int resource, uint8_t bit,
		       const char *why)
{
	struct vrms_draft_rule *rule =
	    vrms_draft_add_rule(import->draft, why, vrms_cib_resource(import->cib, resource)->line,
				VRMS_RULE_ALLOW);

	vrms_cib_add_vm(import, &rule->vms, resource);
	for (int n = 0; n < import->draft->node_count; n++) {
		uint8_t *flags = vrms_cib_flags(import, resource, n);

		if ((*flags & bit) == 0) {
			*flags |= VRMS_LOCATION_BANNED;
		} else {
			vrms_draft_list_add(&rule->nodes, import->draft->node[n].name);
		}
	}
}

int vrms_cib_read_locations(const struct vrms_cib_import *import)
{
	bool is_opt_in =
	    !vrms_cib_is_true(vrms_cib_property(import->cib, "symmetric-cluster"), true);

	VRMS_XML_FOR_EACH (at, vrms_cib_section(import->cib, "constraints"), "rsc_location") {
		int rc = read_location(import, at);

		if (rc < 0) {
			return rc;
		}
	}
	for (int i = 0; i < vrms_cib_resource_count(import->cib); i++) {
		if (vrms_cib_resource(import->cib, i)->top != i) {
			continue;
		}
		if (is_opt_in) {
			allow_only(import, i, VRMS_LOCATION_WANTED, "symmetric-cluster=false");
		}
		if (has_bit(import, i, VRMS_LOCATION_EXCLUSIVE)) {
			allow_only(import, i, VRMS_LOCATION_EXCLUSIVE,
				   "resource-discovery=exclusive");
		}
	}
	return 0;
}
