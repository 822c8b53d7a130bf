/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/fencing/remote_facts.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/xml.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_ops.h"
#include "quorum/fencing/topology.h"

/* A fence that the scheduler has not asked for ends no pending operation, so all recovery would
 * wait for that operation's time-out.  The monitor's time-out ends it (lrm_state_disconnect()).
 * Such a fence also erases the history, which alone says that a migrating VM may run on its target
 * already (agents/vm/migration/destination.h), so Pacemaker would order a second copy. */
static bool has_unfinished_action(const struct vrms_cib *cib, int index)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		const struct vrms_cib_run run = vrms_cib_run(cib, i, index);

		if (run.is_leaving || run.is_stuck) {
			return true;
		}
		VRMS_XML_FOR_EACH (operation, vrms_cib_history(cib, i, index), "lrm_rsc_op") {
			/* A recurring monitor whose first run has failed stays pending. */
			if (vrms_xml_has(operation, "op-status", "-1") &&
			    (run.is_running || vrms_xml_has(operation, "interval", "0"))) {
				return true;
			}
		}
	}
	return false;
}

/* Returns whether the admin has asked for something else than a fence at the loss of this host, or
 * only Pacemaker can ask for it safely. */
static bool is_exempt(const struct vrms_cib *cib, int index)
{
	const struct vrms_cib_node *node = vrms_cib_node(cib, index);

	return node->is_maintenance || node->is_leaving ||
	       vrms_cib_is_stopped(cib, node->resource) ||
	       !vrms_cib_is_recovered(cib, node->resource) || has_unfinished_action(cib, index);
}

/* The fencer waits for a watchdog at a level that names it, and without levels whenever it finds no
 * device (request_peer_fencing() in fenced_remote.c). */
bool vrms_remote_facts_has_watchdog(const struct vrms_cib *cib, const char *name)
{
	const char *wait = vrms_cib_property(cib, "stonith-watchdog-timeout");
	const xmlNode *cursor = NULL;
	struct vrms_topology_level level;
	bool has_level = false;

	if (wait == NULL || vrms_topology_ms(wait, -1) == 0) {
		return false;
	}
	int device = vrms_cib_find_resource(cib, "watchdog");

	while (vrms_topology_next_level(cib, name, &cursor, &level)) {
		for (int i = 0; i < level.device_count; i++) {
			level.has_watchdog |= level.devices[i] == device;
		}
		if (level.has_watchdog) {
			return true;
		}
		has_level |= level.has_usual_index;
	}
	return !has_level;
}

const char *vrms_remote_facts_failed_monitor(const struct vrms_cib *cib, int index)
{
	const struct vrms_cib_node *node = vrms_cib_node(cib, index);

	if (node->is_online || vrms_cib_state_is_down(node->state)) {
		return NULL;
	}
	for (int i = 0; i < vrms_cib_node_count(cib); i++) {
		VRMS_XML_FOR_EACH (operation, vrms_cib_history(cib, node->resource, i),
				   "lrm_rsc_op") {
			if (!vrms_xml_has(operation, "interval", "0") &&
			    !vrms_xml_has(operation, "rc-code", "0") &&
			    !vrms_xml_has(operation, "op-status", "-1")) {
				return vrms_xml_get(operation, "transition-key");
			}
		}
	}
	return NULL;
}

/* Source: pcmk__probe_rsc_on_node(). */
static bool is_probed(const struct vrms_cib *cib, int resource, int node)
{
	const struct vrms_cib_resource *of = vrms_cib_resource(cib, resource);

	return of->kind == VRMS_CIB_PRIMITIVE && strcasecmp(of->class ?: "", "stonith") != 0 &&
	       vrms_cib_resource(cib, of->top)->kind != VRMS_CIB_BUNDLE &&
	       !vrms_cib_is_connection(cib, resource) &&
	       vrms_cib_meta(cib, resource, "remote-node") == NULL &&
	       vrms_cib_is_discovered(cib, resource, node);
}

/* Only the host's history keeps Pacemaker from starting its resources elsewhere until it has
 * connected.  The new connection erases that history (remote_node_up() in controld_remote_ra.c),
 * and from then on only the probes do.  Returns why one of the two would miss the resource, or
 * NULL. */
static const char *find_doubt(const struct vrms_cib *cib, int resource, int node)
{
	const struct vrms_cib_resource *of = vrms_cib_resource(cib, resource);
	const xmlNode *history = vrms_cib_history(cib, resource, node);

	VRMS_XML_FOR_EACH (operation, history, "lrm_rsc_op") {
		if (vrms_xml_has(operation, "interval", "0") &&
		    vrms_xml_has(operation, "op-status", "8")) {
			return "had an action under way there";
		}
	}
	if (history == NULL) {
		bool runs_elsewhere = vrms_cib_resource(cib, of->top)->kind != VRMS_CIB_CLONE &&
				      vrms_cib_host(cib, resource) >= 0;

		return runs_elsewhere || !is_probed(cib, resource, node)
			   ? NULL
			   : "has not been probed there";
	}
	const struct vrms_cib_run run = vrms_cib_run(cib, resource, node);

	if ((run.is_running || run.needs_stop) && !is_probed(cib, resource, node)) {
		return "runs there and would not be probed";
	}
	return NULL;
}

int vrms_remote_facts_check_reconnect(const struct vrms_cib *cib, int node,
				      struct vrms_error *error)
{
	if (vrms_cib_connection(cib, node).holder >= 0) {
		return vrms_error_set(error, -EPERM, "its old connection has not been stopped");
	}
	if (is_exempt(cib, node) || vrms_cib_has_orphaned_vm(cib, node)) {
		return vrms_error_set(error, -EPERM,
				      "it is not connected again, because an action there is "
				      "unfinished, or its connection is stopped or unmanaged");
	}
	VRMS_EACH_RESOURCE (resource, cib) {
		const char *doubt = find_doubt(cib, resource_at, node);

		if (doubt != NULL) {
			return vrms_error_set(error, -EPERM,
					      "it is not connected again, because %s %s",
					      resource->id, doubt);
		}
	}
	return 0;
}

static void read_host(const struct vrms_cib *cib, int index, struct vrms_remote_host_facts *host)
{
	const struct vrms_cib_node *node = vrms_cib_node(cib, index);
	const struct vrms_cib_connection connection = vrms_cib_connection(cib, index);

	snprintf(host->name, sizeof(host->name), "%s", node->name);
	snprintf(host->server, sizeof(host->server), "%s", connection.address);
	host->port = (uint16_t)connection.port;
	host->is_exempt = is_exempt(cib, index);
	host->has_watchdog = vrms_remote_facts_has_watchdog(cib, node->name);
	if (connection.is_fenced) {
		host->standing = connection.holder >= 0 ? VRMS_REMOTE_FENCED : VRMS_REMOTE_RELEASED;
	} else if (node->is_online || node->is_unclean) {
		host->standing = VRMS_REMOTE_ONLINE;
	} else {
		host->standing = connection.has_failed && connection.holder < 0
				     ? VRMS_REMOTE_WAITING
				     : VRMS_REMOTE_OFFLINE;
		host->is_exempt |= vrms_remote_facts_failed_monitor(cib, index) != NULL &&
				   vrms_remote_facts_check_reconnect(cib, index, NULL) < 0;
	}
}

void vrms_remote_facts_read(const struct vrms_cib *cib, const char *node,
			    struct vrms_remote_facts *facts)
{
	struct vrms_remote_policy *policy = &facts->policy;
	int here = vrms_cib_find_node(cib, node);

	VRMS_EACH_NODE (other, cib) {
		if (other->kind == VRMS_CIB_NODE_REMOTE &&
		    strlen(other->name) < VRMS_REMOTE_FACTS_NAME_BYTES &&
		    facts->count < VRMS_REMOTE_FACTS_HOSTS_MAX) {
			read_host(cib, other_at, &facts->hosts[facts->count++]);
		}
	}
	if (facts->count == 0) {
		return;
	}

	policy->is_dc = here >= 0 && vrms_cib_controller(cib) == here;
	policy->fences = vrms_cib_is_true(vrms_cib_property(cib, "stonith-enabled"), true);
	policy->reboots = vrms_topology_reboots(cib);
	policy->timeout_ms =
	    vrms_topology_ms(vrms_cib_property(cib, "stonith-timeout"), VRMS_TOPOLOGY_TIMEOUT_MS);
}

bool vrms_remote_facts_is_own_client(const char *client)
{
	static const char controller[] = "pacemaker-controld.";

	return client != NULL && (strncmp(client, controller, strlen(controller)) == 0 ||
				  strstr(client, "." VRMS_REMOTE_FACTS_TAG ".") != NULL);
}
