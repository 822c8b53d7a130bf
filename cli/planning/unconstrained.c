/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/unconstrained.h"

#include <string.h>

#include "common/xml.h"
#include "pacemaker/cib.h"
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

/* Recognizes a permanent ban from one node, which the planner and Pacemaker treat alike. */
static bool is_ban(const xmlNode *constraint)
{
	const char *discovery = vrms_xml_get(constraint, "resource-discovery");

	return vrms_xml_is_named(constraint, "rsc_location") &&
	       vrms_xml_get(constraint, "node") != NULL &&
	       vrms_xml_has(constraint, "score", "-INFINITY") &&
	       vrms_xml_child(constraint, "rule") == NULL &&
	       (discovery == NULL || strcmp(discovery, "always") == 0);
}

static void read_constraints(struct finder *finder)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(finder->cib, "constraints"), NULL) {
		if (!is_ban(at) && !vrms_cib_edit_begins(at, VRMS_CIB_PREFIX)) {
			finder->all = finder->all || vrms_xml_get(at, "rsc-pattern") != NULL;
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

int vrms_find_constrained_vms(const char *text, const struct vrms_model *model,
			      bool *is_constrained, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	struct finder finder = {.model = model, .is_constrained = is_constrained};
	const char *health;
	int rc = vrms_cib_read(text, strlen(text), "CIB", &cib, error);

	if (rc < 0) {
		return rc;
	}
	finder.cib = cib;
	health = vrms_cib_property(cib, "node-health-strategy");
	finder.all = (health != NULL && strcmp(health, "none") != 0) ||
		     !vrms_cib_is_true(vrms_cib_property(cib, "symmetric-cluster"), true) ||
		     strstr(text, "\"fail-count-") != NULL;
	read_resources(&finder);
	read_constraints(&finder);
	for (int vm = 0; vm < vrms_model_vm_count(model); vm++) {
		is_constrained[vm] = is_constrained[vm] || finder.all;
	}
	return 0;
}
