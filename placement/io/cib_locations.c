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
#include "placement/io/cib_import.h"
#include "placement/io/cib_moves.h"
#include "placement/io/cib_write.h"

enum { PATTERN_BYTES_MAX = 512, REPEATS_MAX = 1000 };

struct vrms_draft_rule *vrms_cib_add_rule(const struct vrms_cib_import *import,
					  const xmlNode *constraint, enum vrms_rule_kind kind)
{
	struct vrms_draft_rule *rule = vrms_draft_add_rule(import->draft);
	const char *id = vrms_xml_get(constraint, "id");

	if (rule == NULL) {
		return NULL;
	}
	rule->name = id == NULL ? "constraint without id" : vrms_draft_keep(import->draft, id);
	rule->line = vrms_xml_line(constraint);
	rule->spec.kind = kind;
	rule->spec.limit = 1;
	return rule->name == NULL ? NULL : rule;
}

void vrms_cib_drop_rule(const struct vrms_cib_import *import)
{
	struct vrms_draft_rule *rule = &import->draft->rule[--import->draft->rule_count];

	free(rule->vms.name);
	free(rule->nodes.name);
	*rule = (struct vrms_draft_rule){0};
}

int vrms_cib_add_vm(const struct vrms_cib_import *import, struct vrms_draft_list *list,
		    int resource)
{
	int vm = import->vm[resource];
	const char *name = vm < 0 ? NULL : import->draft->vm[vm].name;

	for (int i = 0; name != NULL && i < list->count; i++) {
		if (strcmp(list->name[i], name) == 0) {
			return 0;
		}
	}
	return name == NULL ? 0 : vrms_draft_list_add(import->draft, list, name);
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
	return vrms_cib_add_vm(targets->import, targets->vms, resource);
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
	int rc = 0;

	if (!is_safe_pattern(pattern) ||
	    regcomp(&expression, pattern + inverted, REG_EXTENDED | REG_NOSUB) != 0) {
		const char *id = vrms_xml_get(constraint, "id");

		vrms_error_set(import->error, -EINVAL, "constraint '%s': rsc-pattern '%s'",
			       id == NULL ? "" : id, pattern);
		return vrms_draft_fail(import->draft, vrms_xml_line(constraint), -EINVAL,
				       import->error);
	}
	for (int i = 0; i < vrms_cib_resource_count(import->cib) && rc == 0; i++) {
		const struct vrms_cib_resource *at = vrms_cib_resource(import->cib, i);

		if (at->top == i && (regexec(&expression, at->id, 0, NULL, 0) == 0) != inverted) {
			rc = take_target(targets, i);
		}
	}
	regfree(&expression);
	return rc;
}

/* Those of rsc="...", of a pattern, and of all resource sets of a constraint. */
static int each_target(struct targets *targets, const xmlNode *constraint)
{
	const struct vrms_cib *cib = targets->import->cib;
	const char *pattern = vrms_xml_get(constraint, "rsc-pattern");
	int rc = pattern != NULL ? each_matching(targets, constraint, pattern)
				 : vrms_cib_each_named(cib, vrms_xml_get(constraint, "rsc"),
						       take_target, targets);

	for (const xmlNode *set = vrms_xml_child(constraint, "resource_set");
	     set != NULL && rc == 0; set = vrms_xml_next(set, "resource_set")) {
		for (const xmlNode *ref = vrms_xml_child(set, "resource_ref");
		     ref != NULL && rc == 0; ref = vrms_xml_next(ref, "resource_ref")) {
			rc =
			    vrms_cib_each_named(cib, vrms_xml_get(ref, "id"), take_target, targets);
		}
	}
	return rc;
}

/* ---- where they shall run */

static bool is_for_promoted(const xmlNode *constraint, const xmlNode *rule)
{
	const char *role = vrms_xml_get(rule, "role");

	role = role != NULL ? role : vrms_xml_get(constraint, "role");
	return role != NULL &&
	       (strcasecmp(role, "Promoted") == 0 || strcasecmp(role, "Master") == 0);
}

/* One location with a plain node and score.  A role that no VM has concerns clones only. */
static int locate(const struct vrms_cib_import *import, const xmlNode *constraint, bool is_promoted,
		  int node, int64_t score)
{
	struct targets targets = {import, NULL, node < 0 ? -1 : import->node_index[node], 0};
	bool is_denied = score <= -VRMS_CIB_INFINITY;
	struct vrms_draft_rule *rule;
	int rc;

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
	rule = vrms_cib_add_rule(import, constraint, is_denied ? VRMS_RULE_DENY : VRMS_RULE_PREFER);
	targets.vms = rule == NULL ? NULL : &rule->vms;
	rc = rule == NULL ? -ENOMEM : each_target(&targets, constraint);
	if (rc == 0) {
		rule->spec.score = is_denied ? 0 : score;
		rc = vrms_draft_list_add(import->draft, &rule->nodes,
					 import->draft->node[targets.node_index].name);
	}
	if (rc == 0 && (rule->vms.count == 0 || is_promoted)) {
		vrms_cib_drop_rule(import);
	}
	return rc == -ENOMEM ? vrms_error_set(import->error, rc, "out of memory") : rc;
}

/* A rule: its score counts on each node for which it holds. */
static int locate_by_rule(const struct vrms_cib_import *import, const xmlNode *constraint,
			  const xmlNode *rule)
{
	const char *id = vrms_xml_get(constraint, "id");
	bool is_unknown = false;
	int64_t score;
	int rc = vrms_cib_read_score(import, rule, &score);

	for (int n = 0; rc == 0 && n < vrms_cib_node_count(import->cib); n++) {
		bool holds = false;

		if (vrms_xml_get(rule, "score-attribute") != NULL ||
		    vrms_cib_rule_holds(import->cib, rule, n, &holds) < 0) {
			is_unknown = true;
		} else if (holds) {
			rc =
			    locate(import, constraint, is_for_promoted(constraint, rule), n, score);
		}
	}
	if (rc == 0 && is_unknown) {
		vrms_draft_note(import->draft, vrms_xml_line(rule),
				"constraint '%s': a rule with dates, roles or scores from "
				"attributes",
				id == NULL ? "" : id);
	}
	return rc;
}

static bool begins(const char *id, const char *prefix)
{
	return id != NULL && strncmp(id, prefix, strlen(prefix)) == 0;
}

static int read_location(const struct vrms_cib_import *import, const xmlNode *constraint)
{
	const char *id = vrms_xml_get(constraint, "id");
	const xmlNode *rule = vrms_xml_child(constraint, "rule");
	int64_t score;
	int rc;

	/* What was planned before must not pin down what is planned now. */
	if (begins(id, VRMS_CIB_PREFIX) || begins(id, VRMS_CIB_MOVE_PREFIX)) {
		return 0;
	}
	rc = vrms_cib_read_score(import, constraint, &score);
	if (rc < 0 || rule == NULL) {
		return rc < 0 ? rc
			      : locate(import, constraint, is_for_promoted(constraint, NULL),
				       vrms_cib_find_node(import->cib,
							  vrms_xml_get(constraint, "node")),
				       score);
	}
	for (; rule != NULL && rc == 0; rule = vrms_xml_next(rule, "rule")) {
		rc = locate_by_rule(import, constraint, rule);
	}
	return rc;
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
static int allow_only(const struct vrms_cib_import *import, int resource, uint8_t bit,
		      const char *why)
{
	const struct vrms_draft *draft = import->draft;
	struct vrms_draft_rule *rule = NULL;
	int vm = import->vm[resource], rc = 0;

	if (vm >= 0) {
		rule = vrms_draft_add_rule(import->draft);
		rc = rule == NULL ? -ENOMEM : vrms_cib_add_vm(import, &rule->vms, resource);
	}
	for (int n = 0; n < draft->node_count && rc == 0; n++) {
		uint8_t *flags = vrms_cib_flags(import, resource, n);

		if ((*flags & bit) == 0) {
			*flags |= VRMS_LOCATION_BANNED;
		} else if (rule != NULL) {
			rc = vrms_draft_list_add(import->draft, &rule->nodes, draft->node[n].name);
		}
	}
	if (rc < 0) {
		return vrms_error_set(import->error, rc, "out of memory");
	}
	if (rule != NULL) {
		rule->name = why;
		rule->line = draft->vm[vm].line;
		rule->spec.kind = VRMS_RULE_ALLOW;
	}
	return 0;
}

int vrms_cib_read_locations(const struct vrms_cib_import *import)
{
	const xmlNode *constraints = vrms_cib_section(import->cib, "constraints");
	bool is_opt_in =
	    !vrms_cib_is_true(vrms_cib_property(import->cib, "symmetric-cluster"), true);
	int rc = 0;

	for (const xmlNode *at = vrms_xml_child(constraints, "rsc_location"); at != NULL && rc == 0;
	     at = vrms_xml_next(at, "rsc_location")) {
		rc = read_location(import, at);
	}
	for (int i = 0; i < vrms_cib_resource_count(import->cib) && rc == 0; i++) {
		if (vrms_cib_resource(import->cib, i)->top != i) {
			continue;
		}
		if (is_opt_in) {
			rc = allow_only(import, i, VRMS_LOCATION_WANTED, "symmetric-cluster=false");
		}
		if (rc == 0 && has_bit(import, i, VRMS_LOCATION_EXCLUSIVE)) {
			rc = allow_only(import, i, VRMS_LOCATION_EXCLUSIVE,
					"resource-discovery=exclusive");
		}
	}
	return rc;
}
