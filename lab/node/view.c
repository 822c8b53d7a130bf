/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/view.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/array.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "lab/node/setup.h"

enum { ASK_TIMEOUT_MS = 15000 };

/* Copies an attribute; a missing one becomes "". */
static void get(const xmlNode *element, const char *key, char *to)
{
	snprintf(to, VRMS_LAB_VIEW_NAME_SIZE, "%s", vrms_xml_get(element, key) ?: "");
}

static void read_resource(const xmlNode *element, struct vrms_lab_resource *resource)
{
	get(element, "id", resource->name);
	get(element, "resource_agent", resource->agent);
	get(element, "role", resource->role);
	get(element, "pending", resource->pending);
	resource->failed = vrms_xml_has(element, "failed", "true");
	resource->blocked = vrms_xml_has(element, "blocked", "true");
	/* Pacemaker also calls a resource unmanaged that is blocked by its failure. */
	resource->is_unwanted =
	    strcasecmp(vrms_xml_get(element, "target_role") ?: "", "Stopped") == 0 ||
	    (vrms_xml_has(element, "managed", "false") && !resource->failed);
	VRMS_XML_FOR_EACH (node, element, "node") {
		if (resource->node_count++ == 0) {
			get(node, "name", resource->node);
		}
	}
}

/* Nodes of other names are left out. */
static void read_member(const xmlNode *node, const char *prefix, struct vrms_lab_member *members)
{
	int index = 0;

	if (vrms_lab_node_name_parse(prefix, vrms_xml_get(node, "name") ?: "", VRMS_LAB_NODES_MAX,
				     &index, NULL) == 0) {
		members[index] = (struct vrms_lab_member){
		    .is_known = true,
		    .is_online = vrms_xml_has(node, "online", "true"),
		    .is_pending = vrms_xml_has(node, "pending", "true"),
		    .is_standby = vrms_xml_has(node, "standby", "true"),
		    .is_unclean = vrms_xml_has(node, "unclean", "true"),
		    .is_dc = vrms_xml_has(node, "is_dc", "true"),
		};
	}
}

int vrms_lab_view_parse(const char *text, const char *prefix, struct vrms_lab_view *ret_view,
			struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);
	const xmlNode *root = xmlDocGetRootElement(document);

	if (!vrms_xml_is_named(root, "pacemaker-result")) {
		return vrms_error_set(error, -EINVAL,
				      "crm_mon: its answer is not a cluster's state");
	}
	if (vrms_xml_child(root, "summary") == NULL) {
		return vrms_error_set(error, -EINVAL, "crm_mon: its answer has no summary");
	}
	*ret_view = (struct vrms_lab_view){.has_members = vrms_xml_child(root, "nodes") != NULL};
	VRMS_XML_FOR_EACH (node, vrms_xml_child(root, "nodes"), "node") {
		read_member(node, prefix, ret_view->members);
	}
	VRMS_XML_FOR_EACH (element, vrms_xml_child(root, "resources"), "resource") {
		read_resource(element, VRMS_APPEND(ret_view->resources, ret_view->count));
	}
	return 0;
}

void vrms_lab_view_done(struct vrms_lab_view *view)
{
	free(view->resources);
	memset(view, 0, sizeof(*view));
}

const struct vrms_lab_resource *vrms_lab_view_find(const struct vrms_lab_view *view,
						   const char *name)
{
	for (size_t i = 0; i < view->count; i++) {
		if (strcmp(view->resources[i].name, name) == 0) {
			return &view->resources[i];
		}
	}
	return NULL;
}

bool vrms_lab_view_should_run(const struct vrms_lab_view *view, const char *name)
{
	const struct vrms_lab_resource *resource = vrms_lab_view_find(view, name);
	bool has_host = false;

	for (int i = 0; i < VRMS_LAB_NODES_MAX; i++) {
		has_host |= view->members[i].is_online && !view->members[i].is_standby;
	}
	return has_host && resource != NULL && !resource->is_unwanted;
}

bool vrms_lab_resource_is_vm(const struct vrms_lab_resource *resource)
{
	return strcmp(resource->agent, "ocf:vrms:VirtualMachine") == 0 ||
	       strcmp(resource->agent, "ocf:heartbeat:VirtualDomain") == 0 ||
	       strcmp(resource->agent, "ocf::heartbeat:VirtualDomain") == 0;
}

bool vrms_lab_resource_is_settled(const struct vrms_lab_resource *resource)
{
	return strcmp(resource->role, "Started") == 0 && resource->pending[0] == '\0' &&
	       !resource->failed && resource->node_count == 1;
}

int vrms_lab_members_read(const struct vrms_lab *lab, int index,
			  struct vrms_lab_member members[VRMS_LAB_NODES_MAX],
			  struct vrms_error *error)
{
	static const char *const argv[] = {"crm_mon", "--one-shot", "--output-as=xml", NULL};
	struct vrms_child_spec spec = {.argv = argv, .timeout_ms = ASK_TIMEOUT_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_lab_view view VRMS_CLEANUP(vrms_lab_view_done) = {0};
	int rc = vrms_lab_node_run(lab, index, &spec, &result, error);

	if (rc < 0) {
		return rc;
	}
	/* While Pacemaker starts, crm_mon succeeds with an answer that has no nodes in it. */
	if (result.exit_code != 0 ||
	    vrms_lab_view_parse(result.output, vrms_lab_prefix(lab), &view, NULL) < 0 ||
	    !view.has_members) {
		return vrms_error_set(error, -ENOTCONN, "pacemaker does not answer on %s",
				      vrms_lab_node_name(lab, index));
	}
	memcpy(members, view.members, sizeof(view.members));
	return 0;
}

const char *vrms_lab_member_name(const struct vrms_lab_member *member)
{
	if (!member->is_known) {
		return "unknown";
	}
	if (member->is_unclean) {
		return "unclean";
	}
	if (member->is_pending) {
		return "pending";
	}
	if (member->is_standby) {
		return "standby";
	}
	return member->is_online ? "online" : "offline";
}
