/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/remote_host.h"

#include <errno.h>
#include <qb/qbipcc.h>

#include "cli/doctor/facts.h"
#include "cluster/gather.h"
#include "common/alloc.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/format.h"
#include "common/local_time.h"
#include "common/port.h"
#include "common/remote_hosts.h"
#include "common/socket_peer.h"
#include "common/xml.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_hold.h"

enum { CALL_MS = 120000, DISCONNECT_MS = 300000, POLL_MS = 500, IPC_BYTES = 128 * 1024 };

VRMS_DEFINE_CLEANUP(qb_ipcc_connection_t *, qb_ipcc_disconnect);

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

/* The holder's controller crashes if a client connects on the remote host just before the
 * connection is stopped, because remote_config_check() in controld_execd_state.c then uses freed
 * memory.  So a host must not poll the CIB while it awaits its own disconnection.  It connects one
 * idle client beforehand, which pacemaker-remoted drops together with the connection
 * (ipc_proxy_remove_provider() in remoted_proxy.c).  Returns NULL on all other hosts. */
static qb_ipcc_connection_t *connect_idle_client(const char *host)
{
	if (strcasecmp(host, vrms_own_name(NULL)) != 0 || !vrms_ipc_is_served_by_root("cib_ro")) {
		return NULL;
	}
	return qb_ipcc_connect("cib_ro", IPC_BYTES);
}

static int wait_for_disconnection(const char *host, qb_ipcc_connection_t *idle_client,
				  struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, DISCONNECT_MS);

	while ((idle_client != NULL && qb_ipcc_is_connected(idle_client)) ||
	       !is_disconnected(host)) {
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			return vrms_error_set(error, -ETIMEDOUT,
					      "Pacemaker does not close its connection to %s",
					      host);
		}
	}
	return 0;
}

/* A patch would be refused whenever another host reports a result, so this uses --modify. */
static int ban_until(const struct vrms_cib *cib, int node, const char *end,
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
		     "operation", "lt", "end", end, NULL);
	char *xml VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_xml_print(ban->parent, 0));
	int rc = vrms_cib_confirm(error);

	if (rc < 0) {
		return rc;
	}
	qb_ipcc_connection_t *idle_client VRMS_CLEANUP(qb_ipcc_disconnectp) =
	    connect_idle_client(host->name);

	rc = VRMS_CHILD_CHECK(CALL_MS, error, VRMS_CIB_MODIFY("constraints", xml));
	/* On the host itself, the ban can close the connection before the answer has come through.
	 */
	if (rc < 0 && strcasecmp(host->name, vrms_own_name(NULL)) == 0 &&
	    is_disconnected(host->name)) {
		vrms_error_clear(error);
		return 0;
	}
	return rc < 0 ? rc : wait_for_disconnection(host->name, idle_client, error);
}

int vrms_remote_host_disconnect(const struct vrms_cib *cib, int node, int64_t for_s,
				struct vrms_error *error)
{
	return ban_until(cib, node, vrms_utc_date_in(for_s).text, error);
}

int vrms_remote_host_reconnect(const struct vrms_cib *cib, int node, struct vrms_error *error)
{
	const struct vrms_cib_node *host = vrms_cib_node(cib, node);

	if (host->kind != VRMS_CIB_NODE_REMOTE) {
		return 0;
	}
	struct vrms_cib_connection connection = vrms_cib_connection(cib, node);
	struct vrms_format id = vrms_format(VRMS_CIB_OFF_PREFIX "%s", host->name);
	const char *end = vrms_cib_connection_ban_end(cib, node);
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

/* ---- drained hosts */

int vrms_remote_host_park(const char *host, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_facts_read_cib(NULL, &cib, error);
	int node = rc < 0 ? VRMS_CIB_NONE : vrms_cib_find_node(cib, host);

	if (node < 0 || vrms_cib_node(cib, node)->kind != VRMS_CIB_NODE_REMOTE) {
		return rc;
	}
	if (vrms_cib_node(cib, node)->is_maintenance || !vrms_cib_node(cib, node)->is_standby) {
		return vrms_error_set(error, -EBUSY, "%s is in maintenance or has left standby",
				      host);
	}
	VRMS_EACH_RESOURCE (resource, cib) {
		if (vrms_cib_run(cib, resource_at, node).is_running) {
			return vrms_error_set(error, -EBUSY, "%s still runs %s", host,
					      resource->id);
		}
	}
	rc = ban_until(cib, node, VRMS_CIB_PARKED_END, error);
	return rc < 0 ? rc : 1;
}

int vrms_remote_host_answer(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_facts_read_cib(NULL, &cib, error);

	if (rc < 0) {
		return rc;
	}
	int node = vrms_cib_find_node(cib, vrms_field_text(arguments, "host"));
	json_auto_t *answer = json_object();

	if (vrms_cib_connection_ban_end(cib, node) != NULL) {
		const struct vrms_cib_connection connection = vrms_cib_connection(cib, node);

		vrms_field_set_bool(answer, "listens",
				    vrms_remote_host_listens(connection.address, connection.port));
		rc = vrms_remote_host_reconnect(cib, node, error);
	}
	if (rc == 0) {
		*ret_answer = VRMS_TAKE(answer);
	}
	return rc;
}

/* Returns 1 if a ring host has lifted the ban, and 0 if there is none.  All of them are asked,
 * because a firewall may keep some from the host. */
static int ask_ring_to_connect(const char *host, struct vrms_error *error)
{
	json_auto_t *arguments = json_pack("{s:s}", "host", host);
	const struct vrms_question question = {"connect", arguments, CALL_MS,
					       .route = VRMS_VIA_RING};
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};
	int rc = vrms_gather(&question, &replies, error);

	VRMS_EACH_REPLY (reply, &replies) {
		if (vrms_field_true(reply->answer, "listens")) {
			vrms_error_clear(error);
			return 1;
		}
		if (vrms_field_has(reply->answer, "listens")) {
			rc = vrms_error_set(error, -EHOSTDOWN,
					    "%s stays drained, because its pacemaker_remote does "
					    "not answer; repeat the command when that runs",
					    host);
		} else if (rc == 0) {
			rc = vrms_reply_check(reply, error);
		}
	}
	return rc;
}

static bool is_connected(const char *host)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int node = vrms_facts_read_cib(NULL, &cib, NULL) < 0 ? VRMS_CIB_NONE
							     : vrms_cib_find_node(cib, host);

	return node >= 0 && vrms_cib_node(cib, node)->is_online;
}

/* A disconnected host cannot read the CIB, so only the ring can tell whether it is parked. */
static bool may_be_parked(const char *host)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (vrms_facts_read_cib(NULL, &cib, NULL) < 0) {
		return vrms_remote_is_this_host() && strcasecmp(host, vrms_remote_own_name()) == 0;
	}
	return vrms_cib_is_parked(cib, vrms_cib_find_node(cib, host));
}

int vrms_remote_host_unpark(const char *host, struct vrms_error *error)
{
	int rc = may_be_parked(host) ? ask_ring_to_connect(host, error) : 0;
	struct vrms_deadline deadline = vrms_deadline_in(NULL, CALL_MS);

	while (rc > 0 && !is_connected(host)) {
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			return vrms_error_set(
			    error, -ETIMEDOUT,
			    "Pacemaker has not connected to %s: see \"crm_mon -1\"", host);
		}
	}
	return rc;
}
