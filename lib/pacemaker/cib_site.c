/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_site.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/parse.h"
#include "common/xml.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_hold.h"
#include "pacemaker/cib_start_order.h"

enum { ID_BYTES = 512 };

static bool is_online_host(const struct vrms_cib *cib, int node)
{
	const struct vrms_cib_node *host = vrms_cib_node(cib, node);

	return host->kind != VRMS_CIB_NODE_GUEST && host->is_online && host->state != NULL;
}

static const xmlNode *transient_attributes(const struct vrms_cib *cib, int node)
{
	return vrms_xml_child(vrms_cib_node(cib, node)->state, "transient_attributes");
}

static bool has_attribute(const struct vrms_cib *cib, int node, const char *name)
{
	VRMS_XML_FOR_EACH (set, transient_attributes(cib, node), "instance_attributes") {
		if (vrms_cib_edit_begins(set, VRMS_CIB_SITE_PREFIX) &&
		    vrms_cib_nvpair(set, name) != NULL) {
			return true;
		}
	}
	return false;
}

bool vrms_cib_site_has_standby(const struct vrms_cib *cib, int node)
{
	return has_attribute(cib, node, "standby");
}

bool vrms_cib_site_is_going_off(const struct vrms_cib *cib)
{
	int online = 0, in_standby = 0;

	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		online += is_online_host(cib, node);
		in_standby += is_online_host(cib, node) && vrms_cib_site_has_standby(cib, node);
	}
	return online > 0 && in_standby == online;
}

bool vrms_cib_site_is_written(const struct vrms_cib *cib)
{
	VRMS_EACH_NODE (node, cib) {
		if (node->is_unclean && !has_attribute(cib, node_at, "maintenance")) {
			return false;
		}
	}
	return vrms_cib_site_is_going_off(cib);
}

int vrms_cib_site_find_override(const struct vrms_cib *cib)
{
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		VRMS_XML_FOR_EACH (set, transient_attributes(cib, node), "instance_attributes") {
			const char *value = vrms_xml_get(vrms_cib_nvpair(set, "standby"), "value");

			if (is_online_host(cib, node) && !vrms_cib_is_true(value, true)) {
				return node;
			}
		}
	}
	return VRMS_CIB_NONE;
}

char *vrms_cib_site_standby_xml(const struct vrms_cib *cib, bool holds)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("status");
	xmlNode *status = xmlDocGetRootElement(document);

	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		const char *id = vrms_xml_get(vrms_cib_node(cib, node)->state, "id");
		bool is_lost = vrms_cib_node(cib, node)->is_unclean;
		char set_id[ID_BYTES], pair_id[ID_BYTES];

		if (id == NULL || (!is_lost && !is_online_host(cib, node))) {
			continue;
		}
		xmlNode *state = vrms_xml_add(status, "node_state", "id", id, NULL);
		xmlNode *sets = vrms_xml_add(state, "transient_attributes", "id", id, NULL);

		(void)snprintf(set_id, sizeof(set_id), VRMS_CIB_SITE_PREFIX "%s", id);
		/* Both attributes have this id, so that each replaces the other. */
		(void)snprintf(pair_id, sizeof(pair_id), VRMS_CIB_SITE_PREFIX "%s-standby", id);
		(void)vrms_xml_add(vrms_xml_add(sets, "instance_attributes", "id", set_id, NULL),
				   "nvpair", "id", pair_id, "name",
				   is_lost || holds ? "maintenance" : "standby", "value", "on",
				   NULL);
	}
	return vrms_xml_print(status, 0);
}

/* Returns the member that holds the connection of a remote host, and any other host itself. */
static int ring_host_of(const struct vrms_cib *cib, int node)
{
	return vrms_cib_node(cib, node)->kind == VRMS_CIB_NODE_REMOTE
		   ? vrms_cib_host(cib, vrms_cib_node(cib, node)->resource)
		   : node;
}

bool vrms_cib_site_is_left_running(const struct vrms_cib *cib, int resource, int node)
{
	char stale[VRMS_CIB_HOLD_XPATH_BYTES];

	return !vrms_cib_is_managed(cib, resource, node) &&
	       (!vrms_cib_hold_find(cib, resource, stale) || stale[0] != '\0');
}

/* A resource that needs no fence, such as a fence device, starts on another host while its history
 * still has it on the lost one.  The maintenance of the lost host then makes it unmanaged on both.
 * The instances of a clone are resources of their own. */
static bool is_on_lost_host(const struct vrms_cib *cib, int resource)
{
	enum vrms_cib_resource_kind top =
	    vrms_cib_resource(cib, vrms_cib_resource(cib, resource)->top)->kind;

	if (top == VRMS_CIB_CLONE ||
	    !vrms_cib_is_true(vrms_cib_property(cib, "stonith-enabled"), true)) {
		return false;
	}
	VRMS_EACH_NODE (node, cib) {
		if (node->is_unclean && has_attribute(cib, node_at, "maintenance") &&
		    vrms_cib_run(cib, resource, node_at).is_running) {
			return true;
		}
	}
	return false;
}

int vrms_cib_site_pending_host(const struct vrms_cib *cib, int resource)
{
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		struct vrms_cib_run run = vrms_cib_run(cib, resource, node);

		if ((run.is_busy || (run.is_running && !run.is_stuck)) &&
		    is_online_host(cib, node) &&
		    !vrms_cib_site_is_left_running(cib, resource, node) &&
		    !is_on_lost_host(cib, resource)) {
			return node;
		}
	}
	return VRMS_CIB_NONE;
}

int vrms_cib_site_held_by_fence(const struct vrms_cib *cib)
{
	int online = 0, lost = 0;

	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (vrms_cib_site_pending_host(cib, i) >= 0) {
			return 0;
		}
	}
	VRMS_EACH_NODE (node, cib) {
		online += is_online_host(cib, node_at) && node->kind == VRMS_CIB_NODE_MEMBER;
		lost += node->is_unclean;
	}
	return lost > 0 ? online : 0;
}

/* Returns the element of `free_ms` that is smallest. */
static int64_t *earliest(int64_t *free_ms, int64_t count)
{
	int64_t *first = free_ms;

	for (int64_t i = 1; i < count; i++) {
		first = free_ms[i] < *first ? &free_ms[i] : first;
	}
	return first;
}

/* Each VM begins to stop when all VMs that start after it are off and its host can take another
 * action.  The actions of a remote host count against the limit of the host that holds its
 * connection (graph_action_allowed() in controld_te_actions.c). */
int64_t vrms_cib_site_stop_ms(const struct vrms_cib *cib, int cores)
{
	int resources = vrms_cib_resource_count(cib);
	const char *limit = vrms_cib_property(cib, "node-action-limit");
	int64_t actions = vrms_int_or(limit, 1, INT32_MAX, 2LL * MAX(cores, 1)), end_ms = 0;

	actions = MIN(actions, resources);
	int *vms VRMS_CLEANUP(vrms_freep) = NULL;
	int count = vrms_cib_start_order(cib, &vms);
	int64_t *ready_ms VRMS_CLEANUP(vrms_freep) = calloc((size_t)resources + 1, sizeof(int64_t));
	int64_t *free_ms VRMS_CLEANUP(vrms_freep) =
	    calloc((size_t)(vrms_cib_node_count(cib) * actions) + 1, sizeof(int64_t));

	if (count < 0 || ready_ms == NULL || free_ms == NULL) {
		return -ENOMEM;
	}
	while (count-- > 0) {
		int vm = vms[count], host = vrms_cib_site_pending_host(cib, vm);

		if (host < 0) {
			continue;
		}
		bool *is_earlier VRMS_CLEANUP(vrms_freep) = vrms_cib_earlier(cib, vm);
		int64_t *off_ms = earliest(free_ms + ring_host_of(cib, host) * actions, actions);

		if (is_earlier == NULL) {
			return -ENOMEM;
		}
		*off_ms = MAX(*off_ms, ready_ms[vm]) + vrms_cib_op(cib, vm, "stop").timeout_ms;
		end_ms = MAX(end_ms, *off_ms);
		for (int i = 0; i < resources; i++) {
			ready_ms[i] = is_earlier[i] ? MAX(ready_ms[i], *off_ms) : ready_ms[i];
		}
	}
	return end_ms;
}
