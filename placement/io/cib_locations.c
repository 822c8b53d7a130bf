/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Location constraints as rules.
 *
 * What cannot be a rule here (expressions on dates and roles, order) is left to Pacemaker, which
 * obeys it whatever the plan says.  A node that is no host for VMs, or is gone, has no effect.
 */
#include <errno.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/xml.h"
#include "pacemaker/cib_edit.h"
#include "placement/io/cib_import.h"
#include "placement/io/cib_moves.h"
#include "placement/io/cib_write.h"

enum { PATTERN_BYTES_MAX = 512, REPEATS_MAX = 1000 };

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

	for (int i = 0; i < list->count; i++) {
		if (strcmp(list->name[i], name) == 0) {
			return;
		}
	}
	vrms_draft_list_add(list, name);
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

/* ---- whom a constraint is about */

struct targets {
	const struct vrms_cib_import *import;
	struct vrms_draft_list *vms;
	int node_index;
	uint8_t bits; /* what is now known of them there */
};

static int take_target(void *context, int resource)
{
	const struct targets *targets = context;

	*vrms_cib_flags(targets->import, resource, targets->node_index) |= targets->bits;
	vrms_cib_add_vm(targets->import, targets->vms, resource);
	return 0;
}

/* regcomp(3) builds what a pattern repeats: "((a{999}){999}){999}" is more than any memory. */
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

/* The resources whose ids match; a '!' before it means those that do not. */
static int each_matching(struct targets *targets, const xmlNode *constraint, const char *pattern)
{
	const struct vrms_cib_import *import = targets->import;
	bool inverted = pattern[0] == '!';
	regex_t expression;

	if (!is_safe_pattern(pattern) ||
	    regcomp(&expression, pattern + inverted, REG_EXTENDED | REG_NOSUB) != 0) {
		return vrms_draft_invalid(import->draft, vrms_xml_line(constraint), import->error,
					  "constraint '%s': rsc-pattern '%s'",
					  vrms_xml_get(constraint, "id") ?: "", pattern);
	}
	for (int i = 0; i < vrms_cib_resource_count(import->cib); i++) {
		const struct vrms_cib_resource *at = vrms_cib_resource(import->cib, i);

		if (at->top == i && (regexec(&expression, at->id, 0, NULL, 0) == 0) != inverted) {
			take_target(targets, i);
		}
	}
	regfree(&expression);
	return 0;
}

/* Those of rsc="...", of a pattern, and of all resource sets of a constraint. */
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

/* ---- where they shall run */

/* One location with a plain node and score.  A role that no VM has concerns clones only. */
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

/* A rule: its score counts on each node for which it holds. */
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
				"constraint '%s': a rule with dates, roles or scores from "
				"attributes",
				vrms_xml_get(constraint, "id") ?: "");
	}
	return rc;
}

static int read_location(const struct vrms_cib_import *import, const xmlNode *constraint)
{
	int64_t score;

	/* What was planned before must not pin down what is planned now. */
	if (vrms_cib_edit_begins(constraint, VRMS_CIB_PREFIX) ||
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

/* ---- who may run only where somebody says so */

static bool has_bit(const struct vrms_cib_import *import, int resource, uint8_t bit)
{
	for (int n = 0; n < import->draft->node_count; n++) {
		if ((*vrms_cib_flags(import, resource, n) & bit) != 0) {
			return true;
		}
	}
	return false;
}

/* The VM runs on the hosts with the bit only; what is no VM is barred from the others. */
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
