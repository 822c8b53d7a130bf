/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/unconstrained.h"

#include <string.h>

#include "common/xml.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_edit.h"
#include "placement/io/cib_write.h"

struct finder {
	const struct vrms_cib *cib;
	const struct vrms_model *model;
	bool *is_constrained;
	bool all; /* a setting affects the placement of all VMs */
};

static int mark(void *context, int resource)
{
	struct finder *finder = context;
	int top = vrms_cib_resource(finder->cib, resource)->top;
	int vm = vrms_model_find_vm(finder->model, vrms_cib_resource(finder->cib, top)->id);

	if (vm >= 0) {
		finder->is_constrained[vm] = true;
	}
	return 0;
}

static void mark_named(struct finder *finder, const xmlNode *constraint)
{
	static const char *const names[] = {"rsc", "with-rsc", "first", "then"};

	for (const xmlNode *at = constraint; at != NULL; at = vrms_xml_walk(constraint, at)) {
		for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
			vrms_cib_each_named(finder->cib, vrms_xml_get(at, names[i]), mark, finder);
		}
		if (vrms_xml_is_named(at, "resource_ref")) {
			vrms_cib_each_named(finder->cib, vrms_xml_get(at, "id"), mark, finder);
		}
	}
}

/* Recognizes a permanent ban from one node or by #kind, which the planner and Pacemaker treat
 * alike. */
static bool is_ban(const xmlNode *constraint)
{
	const xmlNode *rule = vrms_xml_child(constraint, "rule");
	bool is_by_kind = xmlChildElementCount((xmlNode *)rule) == 1 &&
			  vrms_xml_next(rule, "rule") == NULL &&
			  vrms_xml_has(vrms_xml_child(rule, "expression"), "attribute", "#kind");

	return vrms_xml_is_named(constraint, "rsc_location") &&
	       (rule == NULL ? vrms_xml_get(constraint, "node") != NULL : is_by_kind) &&
	       vrms_xml_has(rule ?: constraint, "score", "-INFINITY") &&
	       !vrms_xml_has(constraint, "resource-discovery", "exclusive");
}

static void read_constraints(struct finder *finder)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(finder->cib, "constraints"), NULL) {
		if (!is_ban(at) && !vrms_cib_edit_begins(at, VRMS_CIB_PREFIX)) {
			finder->all |= vrms_xml_get(at, "rsc-pattern") != NULL;
			mark_named(finder, at);
		}
	}
}

static int note_utilization(void *context, const char *name, const char *value, int line)
{
	(void)name;
	(void)value;
	(void)line;
	*(bool *)context = true;
	return 0;
}

/* The members of a group start one after the other, so a group counts as constrained.  A clone with
 * utilization is placed before the VMs and takes capacity from them, so it affects them all. */
static void read_resources(struct finder *finder)
{
	for (int i = 0; i < vrms_cib_resource_count(finder->cib); i++) {
		const struct vrms_cib_resource *resource = vrms_cib_resource(finder->cib, i);

		if (resource->kind == VRMS_CIB_GROUP) {
			mark(finder, i);
		} else if (vrms_cib_resource(finder->cib, resource->top)->kind == VRMS_CIB_CLONE) {
			vrms_cib_resource_sizes(finder->cib, i, note_utilization, &finder->all);
		}
	}
}

/* In a large cluster something has always failed once.  That affects the other VMs only if the
 * resource is barred from the host, and never if it is a connection or a fence device. */
static void read_failures(struct finder *finder, int node)
{
	for (int i = 0; i < vrms_cib_resource_count(finder->cib); i++) {
		if (vrms_cib_failures(finder->cib, i, node) == 0 ||
		    vrms_cib_is_connection(finder->cib, i) ||
		    strcmp(vrms_cib_resource(finder->cib, i)->class ?: "", "stonith") == 0) {
			continue;
		}
		mark(finder, i);
		finder->all = finder->all || !vrms_cib_is_vm(finder->cib, i) ||
			      vrms_cib_is_barred(finder->cib, i, node);
	}
}

int vrms_find_constrained_vms(const char *text, const struct vrms_model *model,
			      bool *is_constrained, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	struct finder finder = {.model = model, .is_constrained = is_constrained};
	int rc = vrms_cib_read_lean(text, "CIB", &cib, error);

	if (rc < 0) {
		return rc;
	}
	finder.cib = cib;
	finder.all = !vrms_cib_is_true(vrms_cib_property(cib, "symmetric-cluster"), true);
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		finder.all = finder.all || vrms_cib_health_score(cib, node) != 0;
		read_failures(&finder, node);
	}
	read_resources(&finder);
	read_constraints(&finder);
	for (int vm = 0; vm < vrms_model_vm_count(model); vm++) {
		is_constrained[vm] = is_constrained[vm] || finder.all;
	}
	return 0;
}
