/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Colocations as rules (source: Pacemaker Explained, "Colocation Sets"; unpack_colocation_set() and
 * colocate_rsc_sets() in lib/pacemaker/pcmk_sched_colocation.c of 2.1).
 *
 * Those between VMs stay what they are.  A VM that needs what is no VM, such as a clone of its
 * storage, is barred from the hosts where that never runs: see cib_needs.c.
 */
#include <errno.h>
#include <string.h>

#include "common/xml.h"
#include "placement/io/cib_import.h"

enum { PAIRS_MAX = 100000 };

struct colocation {
	const struct vrms_cib_import *import;
	const xmlNode *element;
	const char *domain; /* kind of domain; NULL: the host itself */
	int64_t score;
	int pairs;
};

static int out_of_memory(const struct colocation *colocation)
{
	return vrms_error_set(colocation->import->error, -ENOMEM, "out of memory");
}

static bool is_domain(const struct vrms_draft *draft, const char *kind)
{
	for (int n = 0; n < draft->node_count; n++) {
		if (vrms_draft_domain(&draft->node[n], kind) != NULL) {
			return true;
		}
	}
	return false;
}

struct list {
	const struct vrms_cib_import *import;
	struct vrms_draft_list *vms;
};

static int take_vm(void *context, int resource)
{
	const struct list *list = context;

	return vrms_cib_add_vm(list->import, list->vms, resource);
}

/* The VMs that a name stands for. */
static int add_named(const struct colocation *colocation, struct vrms_draft_list *vms,
		     const char *name)
{
	struct list list = {colocation->import, vms};

	return vrms_cib_each_named(colocation->import->cib, name, take_vm, &list);
}

static int add_set(const struct colocation *colocation, struct vrms_draft_list *vms,
		   const xmlNode *set)
{
	int rc = 0;

	for (const xmlNode *ref = vrms_xml_child(set, "resource_ref"); ref != NULL && rc == 0;
	     ref = vrms_xml_next(ref, "resource_ref")) {
		rc = add_named(colocation, vms, vrms_xml_get(ref, "id"));
	}
	return rc;
}

static struct vrms_draft_rule *begin_rule(const struct colocation *colocation, int64_t score)
{
	enum vrms_rule_kind kind = score > 0                    ? VRMS_RULE_TOGETHER
				   : colocation->domain != NULL ? VRMS_RULE_SPREAD
								: VRMS_RULE_APART;
	struct vrms_draft_rule *rule =
	    vrms_cib_add_rule(colocation->import, colocation->element, kind);

	if (rule != NULL) {
		rule->spec.soft = score > -VRMS_CIB_INFINITY && score < VRMS_CIB_INFINITY;
		rule->spec.score = score > 0 ? score : -score;
		rule->spec.domain =
		    colocation->domain == NULL
			? NULL
			: vrms_draft_keep(colocation->import->draft, colocation->domain);
	}
	return rule;
}

/* Ends the rule that was begun last, unless it is about nobody. */
static int end_rule(const struct colocation *colocation, int rc)
{
	const struct vrms_draft *draft = colocation->import->draft;

	if (rc == 0 && draft->rule[draft->rule_count - 1].vms.count < 2) {
		vrms_cib_drop_rule(colocation->import);
	}
	return rc < 0 ? out_of_memory(colocation) : 0;
}

/* ---- sets */

static bool is_sequential(const xmlNode *set)
{
	return vrms_cib_is_true(vrms_xml_get(set, "sequential"), true);
}

/* The members of a sequence are parted from each other. */
static int separate_members(const struct colocation *colocation, const xmlNode *set, int64_t score)
{
	struct vrms_draft_rule *rule = begin_rule(colocation, score);

	return rule == NULL ? out_of_memory(colocation)
			    : end_rule(colocation, add_set(colocation, &rule->vms, set));
}

/* Of two neighbouring sets, those of the first are parted from those of the second; of a sequence
 * only its first counts there, and its last here. */
static int separate_sets(struct colocation *colocation, const xmlNode *one, const xmlNode *other)
{
	int rc = 0;

	for (const xmlNode *a = vrms_xml_child(one, "resource_ref"); a != NULL && rc == 0;
	     a = is_sequential(one) ? NULL : vrms_xml_next(a, "resource_ref")) {
		for (const xmlNode *b = vrms_xml_child(other, "resource_ref"); b != NULL && rc == 0;
		     b = vrms_xml_next(b, "resource_ref")) {
			struct vrms_draft_rule *rule;

			if (is_sequential(other) && vrms_xml_next(b, "resource_ref") != NULL) {
				continue;
			}
			if (++colocation->pairs > PAIRS_MAX) {
				vrms_error_set(colocation->import->error, -ENOSPC,
					       "constraint '%s': more than %d pairs",
					       vrms_xml_get(colocation->element, "id"), PAIRS_MAX);
				return vrms_draft_fail(colocation->import->draft,
						       vrms_xml_line(colocation->element), -ENOSPC,
						       colocation->import->error);
			}
			rule = begin_rule(colocation, colocation->score);
			rc = rule == NULL
				 ? -ENOMEM
				 : add_named(colocation, &rule->vms, vrms_xml_get(a, "id"));
			rc = rc < 0 ? rc : add_named(colocation, &rule->vms, vrms_xml_get(b, "id"));
			rc = end_rule(colocation, rc);
		}
	}
	return rc;
}

static int read_anti_colocation_sets(struct colocation *colocation)
{
	const xmlNode *last = NULL;
	int rc = 0;

	for (const xmlNode *set = vrms_xml_child(colocation->element, "resource_set");
	     set != NULL && rc == 0; set = vrms_xml_next(set, "resource_set")) {
		int64_t score = colocation->score;

		if (vrms_xml_get(set, "score") != NULL) {
			rc = vrms_cib_read_score(colocation->import, set, &score);
		}
		if (rc == 0 && is_sequential(set) && score < 0) {
			rc = separate_members(colocation, set, score);
		}
		if (rc == 0 && last != NULL) {
			rc = separate_sets(colocation, last, set);
		}
		last = set;
	}
	return rc;
}

/* ---- all that run together, or two that are parted */

static int read_one_rule(const struct colocation *colocation)
{
	const xmlNode *element = colocation->element,
		      *set = vrms_xml_child(element, "resource_set");
	struct vrms_draft_rule *rule;
	int rc;

	/* One set without a sequence says nothing about its members. */
	if (set != NULL && !is_sequential(set) && vrms_xml_next(set, "resource_set") == NULL) {
		return 0;
	}
	rule = begin_rule(colocation, colocation->score);
	if (rule == NULL) {
		return out_of_memory(colocation);
	}
	rc = add_named(colocation, &rule->vms, vrms_xml_get(element, "rsc"));
	for (; set != NULL && rc == 0; set = vrms_xml_next(set, "resource_set")) {
		rc = add_set(colocation, &rule->vms, set);
	}
	rc = rc < 0 ? rc : add_named(colocation, &rule->vms, vrms_xml_get(element, "with-rsc"));
	return end_rule(colocation, rc);
}

/* ---- together in one domain */

/* The value that counts for the first VM of a rule that runs; NULL: none runs. */
static const char *domain_now(const struct vrms_draft *draft, const struct vrms_draft_list *vms,
			      const char *kind)
{
	for (int i = 0; i < vms->count; i++) {
		for (int v = 0; v < draft->vm_count; v++) {
			const char *host =
			    strcmp(draft->vm[v].name, vms->name[i]) == 0 ? draft->vm[v].host : NULL;

			for (int n = 0; host != NULL && n < draft->node_count; n++) {
				if (strcmp(draft->node[n].name, host) == 0) {
					return vrms_draft_domain(&draft->node[n], kind);
				}
			}
		}
	}
	return NULL;
}

/* A rule of its own there is not: they stay in the domain where they run now, which is safe. */
static int keep_in_domain(const struct colocation *colocation)
{
	struct vrms_draft *draft = colocation->import->draft;
	struct vrms_draft_rule *rule = begin_rule(colocation, colocation->score);
	const char *now;
	int rc = rule == NULL ? -ENOMEM
			      : add_named(colocation, &rule->vms,
					  vrms_xml_get(colocation->element, "with-rsc"));

	rc = rc < 0 ? rc
		    : add_named(colocation, &rule->vms, vrms_xml_get(colocation->element, "rsc"));
	if (rc < 0) {
		return out_of_memory(colocation);
	}
	now = domain_now(draft, &rule->vms, colocation->domain);
	if (rule->vms.count < 2 || now == NULL || rule->spec.soft) {
		vrms_cib_drop_rule(colocation->import);
		return 0;
	}
	rule->spec = (struct vrms_rule_spec){.kind = VRMS_RULE_ALLOW, .limit = 1};
	for (int n = 0; n < draft->node_count && rc == 0; n++) {
		const char *value = vrms_draft_domain(&draft->node[n], colocation->domain);

		if (value != NULL && strcmp(value, now) == 0) {
			rc = vrms_draft_list_add(draft, &rule->nodes, draft->node[n].name);
		}
	}
	return rc < 0 ? out_of_memory(colocation) : 0;
}

static int read_colocation(const struct vrms_cib_import *import, const xmlNode *element)
{
	struct colocation colocation = {import, element, vrms_xml_get(element, "node-attribute"), 0,
					0};
	const char *id = vrms_xml_get(element, "id");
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
				id == NULL ? "" : id, colocation.domain);
		return 0;
	}
	if (colocation.score > 0 && colocation.domain != NULL) {
		return keep_in_domain(&colocation);
	}
	return colocation.score < 0 && vrms_xml_child(element, "resource_set") != NULL
		   ? read_anti_colocation_sets(&colocation)
		   : read_one_rule(&colocation);
}

int vrms_cib_read_colocations(const struct vrms_cib_import *import)
{
	const xmlNode *constraints = vrms_cib_section(import->cib, "constraints");
	int rc = 0;

	for (const xmlNode *at = vrms_xml_child(constraints, "rsc_colocation");
	     at != NULL && rc == 0; at = vrms_xml_next(at, "rsc_colocation")) {
		rc = read_colocation(import, at);
	}
	return rc;
}
