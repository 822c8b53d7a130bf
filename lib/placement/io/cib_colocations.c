/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns colocation constraints between VMs into the planner's rules.
 *
 * A colocation of a VM with another kind of resource, such as the clone of its storage, is handled
 * in cib_dependencies.c.  Sources: Pacemaker Explained, "Colocation Sets", and
 * unpack_colocation_set() and colocate_rsc_sets() in lib/pacemaker/pcmk_sched_colocation.c of
 * Pacemaker 2.1.
 */
#include <errno.h>
#include <string.h>

#include "common/xml.h"
#include "placement/io/cib_import.h"

enum { PAIRS_MAX = 100000 };

struct colocation {
	const struct vrms_cib_import *import;
	const xmlNode *element;
	const char *domain; /* the constraint's node attribute; NULL for the host itself */
	int64_t score;
	int pairs;
	struct vrms_draft_rule *rule; /* the one that is being filled */
};

static bool is_domain(const struct vrms_draft *draft, const char *kind)
{
	for (int n = 0; n < draft->node_count; n++) {
		if (vrms_draft_domain(&draft->node[n], kind) != NULL) {
			return true;
		}
	}
	return false;
}

static int take_vm(void *context, int resource)
{
	const struct colocation *colocation = context;

	vrms_cib_add_vm(colocation->import, &colocation->rule->vms, resource);
	return 0;
}

/* Adds the VMs that an attribute of the element names to the current rule. */
static void add_named(struct colocation *colocation, const xmlNode *element, const char *attribute)
{
	vrms_cib_each_named(colocation->import->cib, vrms_xml_get(element, attribute), take_vm,
			    colocation);
}

static void add_set(struct colocation *colocation, const xmlNode *set)
{
	VRMS_XML_FOR_EACH (ref, set, "resource_ref") {
		add_named(colocation, ref, "id");
	}
}

static void begin_rule(struct colocation *colocation, int64_t score)
{
	enum vrms_rule_kind kind = score > 0                    ? VRMS_RULE_TOGETHER
				   : colocation->domain != NULL ? VRMS_RULE_SPREAD
								: VRMS_RULE_APART;

	colocation->rule = vrms_cib_add_rule(colocation->import, colocation->element, kind);
	colocation->rule->spec.soft = score > -VRMS_CIB_INFINITY && score < VRMS_CIB_INFINITY;
	colocation->rule->spec.score = score > 0 ? score : -score;
	colocation->rule->spec.domain = colocation->domain;
}

/* ---- sets */

static bool is_sequential(const xmlNode *set)
{
	return vrms_cib_is_true(vrms_xml_get(set, "sequential"), true);
}

/* Keeps the members of a set apart from those of the next set.  If `one` is sequential, only its
 * first member counts.  If `other` is sequential, only its last member does. */
static int separate_sets(struct colocation *colocation, const xmlNode *one, const xmlNode *other)
{
	const struct vrms_cib_import *import = colocation->import;

	VRMS_XML_FOR_EACH (a, one, "resource_ref") {
		VRMS_XML_FOR_EACH (b, other, "resource_ref") {
			if (is_sequential(other) && vrms_xml_next(b, "resource_ref") != NULL) {
				continue;
			}
			if (++colocation->pairs > PAIRS_MAX) {
				vrms_error_set(import->error, -ENOSPC,
					       "constraint '%s': more than %d pairs",
					       vrms_xml_get(colocation->element, "id"), PAIRS_MAX);
				return vrms_draft_fail(import->draft,
						       vrms_xml_line(colocation->element), -ENOSPC,
						       import->error);
			}
			begin_rule(colocation, colocation->score);
			add_named(colocation, a, "id");
			add_named(colocation, b, "id");
		}
		if (is_sequential(one)) {
			break;
		}
	}
	return 0;
}

static int read_anti_colocation_sets(struct colocation *colocation)
{
	const xmlNode *previous = NULL;

	VRMS_XML_FOR_EACH (set, colocation->element, "resource_set") {
		int64_t score = colocation->score;
		int rc = vrms_xml_get(set, "score") == NULL
			     ? 0
			     : vrms_cib_read_score(colocation->import, set, &score);

		if (rc < 0) {
			return rc;
		}
		/* The members of a sequential set are kept apart from each other. */
		if (is_sequential(set) && score < 0) {
			begin_rule(colocation, score);
			add_set(colocation, set);
		}
		rc = separate_sets(colocation, previous, set);
		if (rc < 0) {
			return rc;
		}
		previous = set;
	}
	return 0;
}

/* ---- a constraint that becomes one rule */

static void read_one_rule(struct colocation *colocation)
{
	const xmlNode *first = vrms_xml_child(colocation->element, "resource_set");

	/* A single set that is not sequential does not constrain its members. */
	if (!is_sequential(first) && vrms_xml_next(first, "resource_set") == NULL) {
		return;
	}
	begin_rule(colocation, colocation->score);
	add_named(colocation, colocation->element, "rsc");
	VRMS_XML_FOR_EACH (set, colocation->element, "resource_set") {
		add_set(colocation, set);
	}
	add_named(colocation, colocation->element, "with-rsc");
}

/* ---- together in one domain */

/* Returns the failure domain of the first listed VM that runs, or NULL when none of them runs. */
static const char *domain_now(const struct vrms_draft *draft, const struct vrms_draft_list *vms,
			      const char *kind)
{
	for (int i = 0; i < vms->count; i++) {
		VRMS_EACH_IN (vm, draft->vm, draft->vm_count) {
			if (vm->host != NULL && strcmp(vm->name, vms->name[i]) == 0) {
				return vrms_draft_domain(vrms_draft_find_node(draft, vm->host),
							 kind);
			}
		}
	}
	return NULL;
}

/* The planner has no rule that keeps VMs together in one failure domain.  So they are confined to
 * the domain in which they run now, which is stricter and therefore safe. */
static void keep_in_domain(struct colocation *colocation)
{
	const struct vrms_draft *draft = colocation->import->draft;

	begin_rule(colocation, colocation->score);
	add_named(colocation, colocation->element, "with-rsc");
	add_named(colocation, colocation->element, "rsc");
	struct vrms_draft_rule *rule = colocation->rule;
	const char *now = domain_now(draft, &rule->vms, colocation->domain);

	if (rule->vms.count < 2 || now == NULL || rule->spec.soft) {
		vrms_cib_drop_rule(colocation->import);
		return;
	}
	rule->spec = (struct vrms_rule_spec){.kind = VRMS_RULE_ALLOW, .limit = 1};
	for (int n = 0; n < draft->node_count; n++) {
		const char *value = vrms_draft_domain(&draft->node[n], colocation->domain);

		if (value != NULL && strcmp(value, now) == 0) {
			vrms_draft_list_add(&rule->nodes, draft->node[n].name);
		}
	}
}

static int read_colocation(const struct vrms_cib_import *import, const xmlNode *element)
{
	struct colocation colocation = {import, element,
					.domain = vrms_xml_get(element, "node-attribute")};
	int rc = vrms_cib_read_score(import, element, &colocation.score);

	if (rc < 0 || colocation.score == 0) {
		return rc;
	}
	if (colocation.domain != NULL && strcmp(colocation.domain, "#uname") == 0) {
		colocation.domain = NULL;
	}
	if (colocation.domain != NULL && !is_domain(import->draft, colocation.domain)) {
		vrms_draft_note(import->draft, vrms_xml_line(element),
				"constraint '%s': no node has the attribute '%s'",
				vrms_xml_get(element, "id") ?: "", colocation.domain);
		return 0;
	}
	if (colocation.score < 0 && vrms_xml_child(element, "resource_set") != NULL) {
		return read_anti_colocation_sets(&colocation);
	}
	if (colocation.score > 0 && colocation.domain != NULL) {
		keep_in_domain(&colocation);
	} else {
		read_one_rule(&colocation);
	}
	return 0;
}

int vrms_cib_read_colocations(const struct vrms_cib_import *import)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(import->cib, "constraints"), "rsc_colocation") {
		int rc = read_colocation(import, at);

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}
