/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_migration.h"

#include <errno.h>

#include "common/parse.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "pacemaker/cib_allowed.h"

/* ---- the records */

const xmlNode *vrms_cib_migration_record(const struct vrms_cib *cib, const char *prefix,
					 int resource)
{
	size_t length = strlen(prefix);

	VRMS_XML_FOR_EACH (record, vrms_xml_child(vrms_cib_root(cib), "status"), VRMS_CIB_RECORD) {
		const char *id = vrms_xml_get(record, "id") ?: "";

		if (strncmp(id, prefix, length) == 0 &&
		    strcmp(id + length, vrms_cib_resource(cib, resource)->id) == 0) {
			return record;
		}
	}
	return NULL;
}

struct vrms_cib_failed_migration vrms_cib_failed_migration_read(const xmlNode *record)
{
	return (struct vrms_cib_failed_migration){
	    .source = vrms_xml_get(record, "source") ?: "",
	    .target = vrms_xml_get(record, "target") ?: "",
	    .reason = vrms_xml_get(record, "reason") ?: "",
	    .lost_host = vrms_xml_get(record, "lost-host") ?: "",
	    .attempts = vrms_int_or(vrms_xml_get(record, "attempts"), 0, UINT32_MAX, 0),
	    .time_s = vrms_int_or(vrms_xml_get(record, "time"), 0, UINT32_MAX, 0),
	    .is_declined = vrms_xml_has(record, "declined", "true"),
	};
}

/* ---- whether a probe is certain */

static bool is_container(const struct vrms_cib *cib, int resource)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (vrms_text_is(vrms_cib_meta(cib, i, "container"),
				 vrms_cib_resource(cib, resource)->id)) {
			return true;
		}
	}
	return vrms_cib_meta(cib, resource, "remote-node") != NULL;
}

const char *vrms_cib_refresh_obstacle(const struct vrms_cib *cib, int resource, int node)
{
	if (resource == VRMS_CIB_NONE || node == VRMS_CIB_NONE) {
		return "the CIB lacks the resource or its host";
	}
	const struct vrms_cib_node *host = vrms_cib_node(cib, node);
	int top = vrms_cib_resource(cib, resource)->top;

	/* A shutdown does not wait for probes.  The planned stop of a remote host's connection does
	 * (apply_remote_ordering() in lib/pacemaker/pcmk_sched_remote.c). */
	if (host->state == NULL || !host->is_online || host->is_leaving) {
		return "its host is leaving the cluster";
	}
	if (host->kind == VRMS_CIB_NODE_GUEST || is_container(cib, resource) ||
	    vrms_cib_resource(cib, top)->kind == VRMS_CIB_CLONE) {
		return "it is a clone, or it or its host is a guest node";
	}
	if (!vrms_cib_is_discovered(cib, resource, node)) {
		return "Pacemaker might not probe it on its host";
	}
	return NULL;
}

static bool has_pending_action(const struct vrms_cib *cib, int resource)
{
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		if (vrms_cib_run(cib, resource, node).is_busy &&
		    vrms_xml_has(vrms_cib_history(cib, resource, node), "provider", "vrms")) {
			return true;
		}
	}
	return false;
}

bool vrms_cib_may_have_stale_action(const struct vrms_cib *cib, int resource)
{
	/* This comes first, because the search for an obstacle looks at all resources. */
	if (!has_pending_action(cib, resource)) {
		return false;
	}
	const xmlNode *record = vrms_cib_migration_record(cib, VRMS_CIB_MIGRATION_PREFIX, resource);

	VRMS_EACH_NODE (node, cib) {
		const struct vrms_cib_run run = vrms_cib_run(cib, resource, node_at);
		bool is_target = node->is_online && vrms_xml_has(record, "target", node->name);

		if ((run.is_busy && node->kind != VRMS_CIB_NODE_MEMBER) ||
		    ((run.is_busy || run.is_running || is_target) &&
		     vrms_cib_refresh_obstacle(cib, resource, node_at) != NULL)) {
			return false;
		}
	}
	return vrms_cib_has_quorum(cib, false);
}

/* ---- starts that wait for a migration */

static bool awaits_start(const struct vrms_cib *cib, int resource, int node)
{
	return vrms_cib_is_vm(cib, resource) && vrms_cib_host(cib, resource) == VRMS_CIB_NONE &&
	       !vrms_cib_is_stopped(cib, resource) && vrms_cib_is_managed(cib, resource, node) &&
	       vrms_cib_may_run(cib, resource, node) && !vrms_cib_is_barred(cib, resource, node);
}

static bool may_move(const struct vrms_cib *cib, int resource)
{
	int host = vrms_cib_host(cib, resource);

	return host != VRMS_CIB_NONE && (vrms_cib_run(cib, resource, host).is_moving ||
					 !vrms_cib_takes_resources(vrms_cib_node(cib, host)));
}

struct demand {
	const struct vrms_cib *cib;
	int node;
	const char *name; /* of the utilization attribute */
	int64_t sum;
};

static int add_demand(void *context, const char *name, const char *value, int line)
{
	struct demand *demand = context;

	(void)line;
	demand->sum += vrms_text_is(name, demand->name) ? vrms_int_or(value, 0, INT32_MAX, 0) : 0;
	return 0;
}

/* Returns -ENOSPC if the capacity is too small for what runs on the node and what may start there.
 */
static int check_capacity(void *context, const char *name, const char *value, int line)
{
	struct demand demand = *(struct demand *)context;

	(void)line;
	demand.name = name;
	for (int i = 0; i < vrms_cib_resource_count(demand.cib); i++) {
		const struct vrms_cib_run run = vrms_cib_run(demand.cib, i, demand.node);

		if (run.is_running || run.is_busy || awaits_start(demand.cib, i, demand.node)) {
			(void)!vrms_cib_resource_sizes(demand.cib, i, add_demand, &demand);
		}
	}
	return demand.sum > vrms_int_or(value, 0, INT32_MAX, 0) ? -ENOSPC : 0;
}

bool vrms_cib_migration_delays_start(const struct vrms_cib *cib, int resource, int node)
{
	struct demand demand = {.cib = cib, .node = node};
	bool does_one_wait = false;

	if (resource == VRMS_CIB_NONE || node == VRMS_CIB_NONE ||
	    !vrms_cib_takes_resources(vrms_cib_node(cib, node)) ||
	    vrms_text_is(vrms_cib_property(cib, "placement-strategy") ?: "default", "default")) {
		return false;
	}
	VRMS_EACH_VM (vm, cib) {
		if (vm != resource && may_move(cib, vm)) {
			return false;
		}
		does_one_wait = does_one_wait || awaits_start(cib, vm, node);
	}
	return does_one_wait && vrms_cib_node_sizes(cib, node, check_capacity, &demand) == 0;
}
