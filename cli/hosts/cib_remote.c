/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/hosts/cib_remote.h"

#include <ctype.h>
#include <errno.h>

#include "cli/doctor/remote_settings.h"
#include "cluster/value.h"
#include "common/format.h"

static xmlNode *connection_of(struct vrms_host_edit *host)
{
	return vrms_cib_hosts_find_id(vrms_xml_child(host->edit.configuration, "resources"),
				      host->host);
}

/* Adds an element whose id is the host's name with a suffix. */
static xmlNode *add_part(const struct vrms_host_edit *host, xmlNode *parent, const char *name,
			 const char *suffix)
{
	return vrms_xml_add(parent, name, "id", vrms_format("%s-%s", host->host, suffix).text,
			    NULL);
}

static void add_op(const struct vrms_host_edit *host, xmlNode *operations, const char *name,
		   const char *interval, const char *timeout)
{
	vrms_xml_add(operations, "op", "id", vrms_format("%s-%s", host->host, name).text, "name",
		     name, "interval", interval, "timeout", timeout, NULL);
}

static void allow_on_ring(struct vrms_host_edit *host)
{
	xmlNode *location =
	    add_part(host, vrms_cib_edit_section(&host->edit, "constraints", "fencing-topology"),
		     "rsc_location", "on-ring");
	xmlNode *rule = add_part(host, location, "rule", "on-ring-rule");

	vrms_xml_set(location, "rsc", host->host);
	vrms_xml_set(rule, "score", "0");
	vrms_xml_add(rule, "expression", "id", vrms_format("%s-on-ring-kind", host->host).text,
		     "attribute", "#kind", "operation", "eq", "value", "cluster", NULL);
	VRMS_HOST_CHANGE(host, "allow the connection on all hosts of the ring");
}

/* The stickiness keeps Pacemaker from moving connections only to balance them, because a move that
 * fails gets the host fenced.  A ring host that is unfit for VMs still holds connections, and the
 * VMs of all remote hosts would stop if no host of the ring did. */
static void add_connection(struct vrms_host_edit *host)
{
	xmlNode *primitive = vrms_xml_add(vrms_xml_child(host->edit.configuration, "resources"),
					  "primitive", "id", host->host, "class", "ocf", "provider",
					  "pacemaker", "type", "remote", NULL);
	xmlNode *params = add_part(host, primitive, "instance_attributes", "params");
	xmlNode *meta = add_part(host, primitive, "meta_attributes", "meta");
	xmlNode *operations = vrms_xml_add(primitive, "operations", NULL);

	vrms_cib_set_nvpair(params, NULL, "server", host->address);
	vrms_cib_set_nvpair(params, NULL, "reconnect_interval", VRMS_REMOTE_RECONNECT);
	vrms_cib_set_nvpair(meta, NULL, "resource-stickiness", "100");
	vrms_cib_set_nvpair(meta, NULL, "allow-unhealthy-nodes", "true");
	vrms_cib_set_nvpair(meta, NULL, "requires", "fencing");
	vrms_cib_set_nvpair(meta, NULL, "target-role", "Stopped");
	add_op(host, operations, "monitor", VRMS_REMOTE_MONITOR, VRMS_REMOTE_MONITOR_TIMEOUT);
	add_op(host, operations, "start", "0", VRMS_REMOTE_START_TIMEOUT);
	VRMS_HOST_CHANGE(
	    host, "add the connection %s to %s, with reconnect_interval=" VRMS_REMOTE_RECONNECT,
	    host->host, host->address);
	if (!vrms_cib_is_true(vrms_cib_property(host->cib, "symmetric-cluster"), true)) {
		allow_on_ring(host);
	}
}

/* Pacemaker fences a remote host that has no state while its connection is stopped
 * (link_rsc2remotenode() and unpack_handle_remote_attrs() in lib/pengine/unpack.c). */
static void add_node(struct vrms_host_edit *host)
{
	xmlNode *nodes = vrms_xml_child(host->edit.configuration, "nodes");
	xmlNode *status = vrms_xml_ensure(host->edit.root, "status");

	if (vrms_xml_find(nodes, "node", "id", host->id) == NULL) {
		vrms_xml_add(nodes, "node", "id", host->id, "uname", host->host, "type", "remote",
			     NULL);
		VRMS_HOST_CHANGE(host, "add the remote node %s", host->host);
	}
	if (connection_of(host) == NULL &&
	    vrms_xml_find(status, "node_state", "id", host->id) == NULL) {
		vrms_xml_add(status, "node_state", "id", host->id, "uname", host->host,
			     "remote_node", "true", "in_ccm", "false", NULL);
	}
}

static void set_property(struct vrms_host_edit *host, const char *name, const char *value)
{
	vrms_cib_edit_property(&host->edit, "cib-bootstrap-options", NULL, name, value);
	VRMS_HOST_CHANGE(host, "set the property %s=%s", name, value);
}

int vrms_cib_remote_add(struct vrms_host_edit *host, struct vrms_error *error)
{
	bool is_new = vrms_cib_find_node(host->cib, host->host) < 0;

	/* The name becomes an id, which the schema defines as an XML name. */
	if (is_new && (isdigit((unsigned char)host->host[0]) ||
		       vrms_cib_hosts_find_id(host->edit.configuration, host->host) != NULL)) {
		return vrms_error_set(
		    error, -EEXIST,
		    "the connection needs the id %s, which is taken or begins with a digit",
		    host->host);
	}
	add_node(host);
	if (is_new) {
		add_connection(host);
	}
	if (!vrms_remote_fences_at_once(host->cib)) {
		set_property(host, "concurrent-fencing", "true");
	}
	if (vrms_remote_is_throttled(host->cib)) {
		set_property(host, "load-threshold", VRMS_REMOTE_LOAD_THRESHOLD);
	}
	if (vrms_remote_knows_quorum_option(host->cib) &&
	    vrms_remote_fences_without_quorum(host->cib)) {
		set_property(host, VRMS_REMOTE_QUORUM_OPTION, "false");
	}
	return vrms_cib_hosts_add(host, error);
}

int vrms_cib_remote_connect(struct vrms_host_edit *host, struct vrms_error *error)
{
	xmlNode *role =
	    vrms_cib_edit_find_pair(connection_of(host), "meta_attributes", "target-role");

	(void)error;
	if (vrms_value_is(vrms_xml_get(role, "value"), "Stopped")) {
		vrms_xml_set(role, "value", "Started");
		VRMS_HOST_CHANGE(host, "start the connection %s", host->host);
	}
	return 0;
}

int vrms_cib_remote_disconnect(struct vrms_host_edit *host, struct vrms_error *error)
{
	xmlNode *connection = connection_of(host);
	xmlNode *role = vrms_cib_edit_find_pair(connection, "meta_attributes", "target-role");

	(void)error;
	if (connection != NULL &&
	    vrms_cib_set_nvpair(role != NULL
				    ? role->parent
				    : add_part(host, connection, "meta_attributes", "removal"),
				NULL, "target-role", "Stopped")) {
		VRMS_HOST_CHANGE(host, "stop the connection %s", host->host);
	}
	return 0;
}
