/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/remote_host.h"

#include <errno.h>

#include "cli/doctor/facts.h"
#include "common/alloc.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/format.h"
#include "common/local_time.h"
#include "common/port.h"
#include "common/xml.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_hold.h"

enum { CALL_MS = 120000, DISCONNECT_MS = 300000, POLL_MS = 500 };

bool vrms_remote_host_listens(const char *address, json_int_t port)
{
	return vrms_port_is_open(address, vrms_format("%lld", port).text);
}

/* The CIB is out of reach on a remote host once its own connection is closed. */
static bool is_disconnected(const char *host)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	struct vrms_error why;
	int rc = vrms_facts_read_cib(NULL, &cib, &why);

	if (rc < 0) {
		return rc == -ENOTCONN && strcasecmp(host, vrms_own_name(NULL)) == 0;
	}
	int node = vrms_cib_find_node(cib, host);

	return node < 0 ||
	       (!vrms_cib_node(cib, node)->is_online && !vrms_cib_node(cib, node)->is_unclean);
}

static int wait_for_disconnection(const char *host, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, DISCONNECT_MS);

	while (!is_disconnected(host)) {
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			return vrms_error_set(error, -ETIMEDOUT,
					      "Pacemaker does not close its connection to %s",
					      host);
		}
	}
	return 0;
}

/* A patch would be refused whenever another host reports a result, so this uses --modify. */
int vrms_remote_host_disconnect(const struct vrms_cib *cib, int node, int64_t for_s,
				struct vrms_error *error)
{
	const struct vrms_cib_node *host = vrms_cib_node(cib, node);

	if (host->kind != VRMS_CIB_NODE_REMOTE) {
		return 0;
	}
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("constraints");
	struct vrms_format id = vrms_format(VRMS_CIB_OFF_PREFIX "%s", host->name);
	xmlNode *ban = vrms_xml_add(xmlDocGetRootElement(document), "rsc_location", "id", id.text,
				    "rsc", vrms_cib_resource(cib, host->resource)->id, NULL);
	xmlNode *rule = vrms_xml_add(ban, "rule", "id", vrms_format("%s-rule", id.text).text,
				     "score", "-INFINITY", NULL);

	vrms_xml_add(rule, "date_expression", "id", vrms_format("%s-end", id.text).text,
		     "operation", "lt", "end", vrms_utc_date_in(for_s).text, NULL);
	char *xml VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_xml_print(ban->parent, 0));
	int rc = vrms_cib_confirm(error);

	if (rc < 0) {
		return rc;
	}
	rc = VRMS_CHILD_CHECK(CALL_MS, error, VRMS_CIB_MODIFY("constraints", xml));
	return rc < 0 ? rc : wait_for_disconnection(host->name, error);
}

int vrms_remote_host_reconnect(const struct vrms_cib *cib, int node, struct vrms_error *error)
{
	const struct vrms_cib_node *host = vrms_cib_node(cib, node);

	if (host->kind != VRMS_CIB_NODE_REMOTE) {
		return 0;
	}
	struct vrms_cib_connection connection = vrms_cib_connection(cib, node);
	struct vrms_format id = vrms_format(VRMS_CIB_OFF_PREFIX "%s", host->name);
	const xmlNode *ban =
	    vrms_xml_find(vrms_cib_section(cib, "constraints"), "rsc_location", "id", id.text);
	const char *end =
	    vrms_xml_get(vrms_xml_child(vrms_xml_child(ban, "rule"), "date_expression"), "end");
	/* The failure of an unclean host has to stay, because it calls for the fence. */
	bool is_delayed = connection.has_failed && !host->is_online && !host->is_unclean;

	if ((end == NULL && !is_delayed) ||
	    !vrms_remote_host_listens(connection.address, connection.port)) {
		return 0;
	}
	int rc = 0;

	if (is_delayed) {
		rc = VRMS_CHILD_CHECK(CALL_MS, error, "crm_resource", "--cleanup", "--resource",
				      vrms_cib_resource(cib, host->resource)->id);
	}
	if (rc < 0 || end == NULL) {
		return rc;
	}
	/* The date keeps a late caller from lifting a newer ban. */
	struct vrms_format xpath =
	    vrms_format("//rsc_location[@id='%s'][rule/date_expression/@end='%.*s']", id.text,
			(int)strcspn(end, "'"), end);

	rc = vrms_cib_confirm(error);
	return rc < 0 ? rc : VRMS_CHILD_CHECK(CALL_MS, error, VRMS_CIB_DELETE(xpath.text));
}

json_t *vrms_remote_host_list(const struct vrms_cib *cib)
{
	json_t *hosts = json_array();

	for (int node = 0; cib != NULL && node < vrms_cib_node_count(cib); node++) {
		const struct vrms_cib_node *host = vrms_cib_node(cib, node);

		if (host->kind == VRMS_CIB_NODE_REMOTE && host->is_online) {
			struct vrms_cib_connection connection = vrms_cib_connection(cib, node);

			json_array_append_new(hosts,
					      json_pack("{s:s, s:s, s:i}", "name", host->name,
							"address", connection.address, "port",
							connection.port));
		}
	}
	return hosts;
}

void vrms_remote_host_find_silent(const json_t *hosts, size_t most, json_t *names)
{
	VRMS_EACH (host, hosts) {
		if (json_array_size(names) < most &&
		    !vrms_remote_host_listens(vrms_field_text(host, "address"),
					      vrms_field_int(host, "port"))) {
			json_array_append(names, json_object_get(host, "name"));
		}
	}
}
