/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates the host and VM rows of an overview from the CIB. */
#include <assert.h>
#include <errno.h>

#include "cli/status/rows.h"
#include "common/field.h"
#include "common/xml.h"

static const char *state_of_host(const struct vrms_cib *cib, int number)
{
	const struct vrms_cib_node *node = vrms_cib_node(cib, number);

	if (!node->is_online) {
		bool fences = vrms_cib_is_true(vrms_cib_property(cib, "stonith-enabled"), true);

		return fences && !node->is_leaving && node->is_unclean ? "lost" : "offline";
	}
	if (node->is_maintenance) {
		return "maintenance";
	}
	const char *storage = vrms_cib_node_attribute(cib, number, "vrms-storage");

	if (storage != NULL && strcmp(storage, "waiting") == 0) {
		return "waiting";
	}
	if (node->is_standby) {
		const char *standby = vrms_cib_node_attribute(cib, number, "standby");

		return vrms_cib_is_true(standby, standby != NULL) ? "drained" : "joining";
	}
	return node->is_leaving ? "leaving" : node->is_unhealthy ? "ill" : "online";
}

static const char *state_of_vm(const struct vrms_cib *cib, int resource, int host)
{
	if (host < 0) {
		return vrms_cib_is_stopped(cib, resource) ? "stopped" : "down";
	}
	struct vrms_cib_run run = vrms_cib_run(cib, resource, host);

	if (!vrms_cib_node(cib, host)->is_online) {
		return "lost";
	}
	if (run.is_moving || run.is_leaving) {
		return "migrating";
	}
	if (run.is_busy) {
		return run.is_running ? "stopping" : "starting";
	}
	return run.is_stuck ? "failed" : "running";
}

/* Returns the time at which the VM started on its host, or of its last stop if it runs nowhere. */
static json_t *find_since(const struct vrms_cib *cib, int resource, int host)
{
	long since_s = host < 0 ? 0 : vrms_cib_run(cib, resource, host).since_s;

	for (int node = 0; host < 0 && node < vrms_cib_node_count(cib); node++) {
		long there_s = vrms_cib_run(cib, resource, node).since_s;

		since_s = there_s > since_s ? there_s : since_s;
	}
	return since_s > 0 ? json_integer(since_s) : json_null();
}

/* Takes a utilization attribute as the agents write it, with memory in MiB.  libvirt's values
 * replace it later. */
static int take_size(void *row, const char *name, const char *value, int line)
{
	json_int_t amount = strtoll(value, NULL, 10);

	(void)line;
	if (amount <= 0 || amount > INT32_MAX) {
		return 0;
	}
	if (strcmp(name, "cpu") == 0) {
		vrms_field_set_int(row, "cpus", amount);
	} else if (strcmp(name, "hv_memory") == 0 || strcmp(name, "host_memory") == 0 ||
		   strcmp(name, "memory") == 0) {
		vrms_field_set_int(row, "memory_bytes", amount << 20);
	}
	return 0;
}

static json_t *describe_vm(const struct vrms_overview *overview, int resource)
{
	const struct vrms_cib *cib = overview->cib;
	const char *id = vrms_cib_resource(cib, resource)->id;
	int host = vrms_cib_host(cib, resource);
	const char *name = host < 0 ? NULL : vrms_cib_node(cib, host)->name;
	const json_t *domains =
	    json_object_get(json_object_get(overview->answers, name), "resources");
	json_t *vm =
	    json_pack("{s:s, s:s, s:O?, s:s?, s:s, s:s?, s:n, s:b, s:b, s:o}", "name", id,
		      "resource", id, "domain", json_object_get(domains, id), "config",
		      vrms_cib_param(cib, resource, host, "config"), "state",
		      state_of_vm(cib, resource, host), "host", name, "next_host", "protected",
		      true, "managed", vrms_cib_is_managed(cib, resource, host), "since_s",
		      find_since(cib, resource, host));

	(void)!vrms_cib_resource_sizes(cib, resource, take_size, vm);
	return vm;
}

/* A Pacemaker that has just started reads its configuration from disk, but has no resource
 * histories until it has joined the others.  Its CIB would show all hosts as online and their VMs
 * as down. */
static bool is_joining(const struct vrms_overview *overview)
{
	for (int i = 0; i < vrms_cib_node_count(overview->cib); i++) {
		if (vrms_xml_child(vrms_cib_node(overview->cib, i)->state, "lrm") != NULL) {
			return false;
		}
	}
	const json_t *first = json_object_iter_value(json_object_iter(overview->answers));

	/* Without an answer of vrmsd, a CIB that has no histories may simply be a saved
	 * configuration. */
	return json_object_size(overview->answers) > 1 ||
	       (vrms_field_has(first, "daemon") && vrms_cib_controller(overview->cib) < 0);
}

static void forget_states(struct vrms_overview *overview)
{
	vrms_error_set(&overview->no_plan, -EAGAIN, "this host's Pacemaker has not joined yet");
	VRMS_EACH (host, overview->hosts) {
		vrms_field_set_text(host, "state", "unknown");
		json_object_set_new(host, "online",
				    json_boolean(vrms_field_has(overview->answers,
								vrms_field_text(host, "name"))));
	}
	VRMS_EACH (vm, overview->vms) {
		vrms_field_set_text(vm, "state", "unknown");
	}
}

void vrms_rows_of_cib(struct vrms_overview *overview)
{
	const struct vrms_cib *cib = overview->cib;

	assert(cib != NULL);
	for (int i = 0; i < vrms_cib_node_count(cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(cib, i);

		if (node->kind == VRMS_CIB_NODE_GUEST) {
			continue;
		}
		json_t *host =
		    json_pack("{s:s, s:s?, s:s, s:b, s:b, s:b, s:i}", "name", node->name, "id",
			      node->id, "state", state_of_host(cib, i), "online", node->is_online,
			      "remote", node->kind == VRMS_CIB_NODE_REMOTE, "controller",
			      vrms_cib_controller(cib) == i, "vms", 0);

		if (node->kind == VRMS_CIB_NODE_REMOTE) {
			int holder = vrms_cib_connection(cib, i).holder;

			vrms_field_set_text(host, "holder",
					    holder < 0 ? NULL : vrms_cib_node(cib, holder)->name);
		}
		(void)!vrms_cib_node_sizes(cib, i, take_size, host);
		json_array_append_new(overview->hosts, host);
	}
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (vrms_cib_is_vm(cib, i)) {
			json_array_append_new(overview->vms, describe_vm(overview, i));
		}
	}
	if (is_joining(overview)) {
		forget_states(overview);
	}
}
