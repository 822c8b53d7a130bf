/* vm_cib_status.c - changes the CIB's sections status and nodes without starting an election.
 *
 *     vm-cib-status --modify XML              updates or creates the element
 *     vm-cib-status --modify XML XPATH        updates the match, if there is one
 *     vm-cib-status --merge XPATH <XML        updates the match, which has to exist
 *     vm-cib-status --patch <PATCH            does what "cibadmin --patch" does
 *     vm-cib-status --delete XPATH            deletes all matches
 *     vm-cib-status --refresh RESOURCE NODE   refreshes the VM here and on its record's nodes
 *     vm-cib-status --refresh RESOURCE        refreshes it on all nodes
 *     vm-cib-status --refresh-stale RESOURCE  does so if an action is pending and the DC is idle
 *
 * Since Pacemaker 2.1.7, the DC starts an election when cibadmin or an unknown client changes these
 * sections (do_cib_updated() in controld_control.c).  The election cancels the transition, so a
 * running migrate_to is ordered again, and it writes back any history that was deleted.  Pacemaker
 * tells clients apart only by their names (cib__client_triggers_refresh()), and none of its trusted
 * tools makes these changes, so this program connects under the name of one.  It is meant only for
 * changes that contradict no state of a daemon: our own records, attributes of nodes, and history
 * that is to be probed again.
 *
 * Unlike that of crm_resource, this refresh keeps the fail counts, erases all histories in one
 * change, and returns as soon as this node's executor has dropped the resource
 * (migration/refresh.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <crm/cib.h>
#include <crm/common/ipc_controld.h>
#include <crm/common/xml.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib_migration.h"
#include "pacemaker/cibadmin.h"
#include "pacemaker/controller.h"

enum { REPLY_MS = 15000, POLL_MS = 100, CANCEL_MS = 20 };

static int modify(cib_t *cib, const char *text, const char *xpath)
{
	xmlDoc *element VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);

	if (element == NULL) {
		return -EBADMSG;
	}
	int rc = cib->cmds->modify(cib, xpath ?: "status", xmlDocGetRootElement(element),
				   (xpath != NULL ? cib_xpath : cib_can_create) | cib_sync_call);

	return xpath != NULL && rc == -ENXIO ? 0 : rc;
}

/* libcib's public interface cannot send a patch.  cibadmin calls this function of
 * crm/cib/internal.h, which is the same in Pacemaker 2.1 and 3.0.  It is NULL if libcib lacks it.
 */
extern int cib_internal_op(cib_t *cib, const char *op, const char *host, const char *section,
			   xmlNode *data, xmlNode **output, int options, const char *user)
    __attribute__((weak));

/* Merges the standard input into the match, or applies it as a patch if `xpath` is NULL. */
static int send_input(cib_t *cib, const char *xpath)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t room = 0;
	xmlDoc *input VRMS_CLEANUP(xmlFreeDocp) =
	    getdelim(&text, &room, '\0', stdin) > 0 ? vrms_xml_parse(text) : NULL;
	xmlNode *root = xmlDocGetRootElement(input);

	if (root == NULL) {
		return -EBADMSG;
	}
	if (xpath != NULL) {
		return cib->cmds->modify(cib, xpath, root, cib_xpath | cib_sync_call);
	}
	return cib_internal_op(cib, "cib_apply_diff", NULL, NULL, root, NULL, cib_sync_call, NULL);
}

static int delete_all(cib_t *cib, const char *xpath)
{
	return cib->cmds->remove(cib, xpath, NULL, cib_xpath | cib_multiple | cib_sync_call);
}

/* A probe on a remote host waits for the move of its connection, which waits for the stops that the
 * host's standby causes, and these wait for the probe (apply_remote_ordering()). */
static bool blocks_probe(const struct vrms_cib *cib, int node)
{
	const struct vrms_cib_node *host = vrms_cib_node(cib, node);
	int holder =
	    host->kind == VRMS_CIB_NODE_REMOTE ? vrms_cib_connection(cib, node).holder : -1;

	return holder >= 0 && host->is_standby &&
	       (vrms_cib_node(cib, holder)->is_standby || vrms_cib_node(cib, holder)->is_leaving);
}

/* `here` is this node's name, or NULL for all nodes.  A node that shuts down does not wait for a
 * probe, whose time-out would then make Pacemaker see the VM there too. */
static bool is_refreshed(const struct vrms_cib *cib, int resource, int node, const char *here)
{
	const xmlNode *record = vrms_cib_migration_record(cib, VRMS_CIB_MIGRATION_PREFIX, resource);
	const struct vrms_cib_node *host = vrms_cib_node(cib, node);

	if (!host->is_online || host->is_leaving || host->kind == VRMS_CIB_NODE_GUEST) {
		return false;
	}
	if (vrms_xml_has(record, "target", host->name)) {
		return true;
	}
	return here == NULL ||
	       (!blocks_probe(cib, node) && (vrms_cib_find_node(cib, here) == node ||
					     vrms_xml_has(record, "source", host->name)));
}

/* If one history went before the other, a probe could show the VM on two nodes.  The other nodes
 * lose each migrate_to that a stop has superseded (vrms_vm_destination_close()), because the probe
 * of an older agent would leave it. */
static int erase_histories(cib_t *connection, const struct vrms_cib *cib, int resource,
			   const char *here)
{
	g_autoptr(GString) nodes = g_string_new("false()");

	VRMS_EACH_NODE (node, cib) {
		if (is_refreshed(cib, resource, node_at, here)) {
			g_string_append_printf(nodes, " or @uname='%s'", node->name);
		}
	}
	const char *id = vrms_cib_resource(cib, resource)->id;
	g_autofree char *xpath =
	    g_strdup_printf("/cib/status/node_state[%s]/lrm/*/lrm_resource[@id='%s'] | "
			    "/cib/status/node_state[not(%s)]/lrm/*/lrm_resource[@id='%s']/"
			    "*[@operation='migrate_to']"
			    "[@op-status!='-1'][" VRMS_CIB_IS_SUPERSEDED "]",
			    nodes->str, id, nodes->str, id);

	return delete_all(connection, xpath);
}

/* Each member is ETIME until that reply has come. */
struct replies {
	int info, refresh;
};

static void on_reply(pcmk_ipc_api_t *controller, enum pcmk_ipc_event event, crm_exit_t status,
		     void *data, void *context)
{
	const pcmk_controld_api_reply_t *reply = data;
	struct replies *replies = context;

	(void)controller;
	if (event != pcmk_ipc_event_reply || status != CRM_EX_OK) {
		return;
	}
	if (reply->reply_type == pcmk_controld_reply_info) {
		replies->info = pcmk_rc_ok;
	} else if (reply->reply_type == pcmk_controld_reply_resource && replies->refresh == ETIME) {
		const xmlNode *state = reply->data.resource.node_state;

		replies->refresh = vrms_xml_search(state, NULL, "rc-code", "0") ? pcmk_rc_ok : EIO;
	}
}

static int await_reply(pcmk_ipc_api_t *controller, const int *reply)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, REPLY_MS);

	while (*reply == ETIME && pcmk_ipc_is_connected(controller) &&
	       !vrms_deadline_has_passed(&deadline)) {
		if (pcmk_poll_ipc(controller, POLL_MS) == pcmk_rc_ok) {
			pcmk_dispatch_ipc(controller);
		}
	}
	return *reply;
}

/* The request is that of send_lrm_rsc_op() in tools/crm_resource_runtime.c. */
static int request(pcmk_ipc_api_t *controller, const struct vrms_cib *cib, int resource, int node)
{
	const struct vrms_cib_resource *vm = vrms_cib_resource(cib, resource);
	const struct vrms_cib_node *host = vrms_cib_node(cib, node);
	int router =
	    host->kind == VRMS_CIB_NODE_REMOTE ? vrms_cib_connection(cib, node).holder : node;

	if (router < 0) {
		return ENOTCONN;
	}
	return pcmk_controld_api_refresh(controller, host->name, vrms_cib_node(cib, router)->name,
					 vm->id, NULL, "ocf", vm->provider, vm->type, false);
}

/* A request is lost if its client leaves before the controller has read it, so a question follows
 * it.
 *
 * The controller answers the request itself only after the running action has ended.  But the
 * executor drops the resource at once, so a second request is answered at once (do_lrm_invoke() in
 * controld_execd.c).  It must not overtake the cancellation of a queued monitor, of which the DC
 * would then never hear (process_lrm_event()).  The executor itself must not be asked: on a remote
 * host a new client has the host fenced (remote_lrm_op_callback()). */
static int tell_controller(const struct vrms_cib *cib, int resource, int node, bool confirms)
{
	struct replies replies = {ETIME, ETIME};
	pcmk_ipc_api_t *controller = NULL;
	int rc = pcmk_new_ipc_api(&controller, pcmk_ipc_controld);

	if (rc == pcmk_rc_ok) {
		pcmk_register_ipc_callback(controller, on_reply, &replies);
		rc = pcmk_connect_ipc(controller, pcmk_ipc_dispatch_poll);
	}
	if (rc == pcmk_rc_ok) {
		rc = request(controller, cib, resource, node);
	}
	if (rc == pcmk_rc_ok) {
		rc = pcmk_controld_api_node_info(controller, 0);
	}
	if (rc == pcmk_rc_ok) {
		rc = await_reply(controller, &replies.info);
	}
	if (rc == pcmk_rc_ok && confirms) {
		vrms_sleep_ms(CANCEL_MS);
		rc = request(controller, cib, resource, node);
	}
	if (rc == pcmk_rc_ok && confirms) {
		rc = await_reply(controller, &replies.refresh);
	}
	pcmk_free_ipc_api(controller);
	return pcmk_rc2legacy(rc);
}

static bool is_dc_idle(void)
{
	bool is_idle = false;

	return vrms_controller_is_idle(NULL, VRMS_CONTROLLER_ASK_MS, &is_idle, NULL) == 0 &&
	       is_idle;
}

static int refresh(cib_t *connection, const char *id, const char *here, bool only_if_stale)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (vrms_cib_fetch(&text, NULL) < 0 ||
	    vrms_cib_read(text, strlen(text), "cibadmin", &cib, NULL) < 0) {
		return -ENOTCONN;
	}
	int resource = vrms_cib_find_resource(cib, id);

	if (resource < 0) {
		return -ENXIO;
	}
	if (only_if_stale && !(vrms_cib_may_have_stale_action(cib, resource) && is_dc_idle())) {
		return -EALREADY;
	}
	int host = vrms_cib_host(cib, resource);

	/* Without a record, only the probe on the VM's last host stands before a second copy. */
	if (here == NULL && host >= 0 && vrms_cib_refresh_obstacle(cib, resource, host) != NULL) {
		return -EPERM;
	}
	int rc = erase_histories(connection, cib, resource, here);
	int last = vrms_cib_find_node(cib, here);

	for (int node = 0; rc == 0 && node < vrms_cib_node_count(cib); node++) {
		if (node != last && is_refreshed(cib, resource, node, here)) {
			rc = tell_controller(cib, resource, node, false);
		}
	}
	if (rc < 0 || here == NULL) {
		return rc;
	}
	if (last < 0 || !is_refreshed(cib, resource, last, here)) {
		return -ESHUTDOWN;
	}
	return tell_controller(cib, resource, last, true);
}

/* The DC has to be idle both before and after the CIB is read.  vm-watch does not wait for the
 * result, so it goes to the log. */
static int refresh_stale(cib_t *connection, const char *id)
{
	int rc = is_dc_idle() ? refresh(connection, id, NULL, true) : -EALREADY;

	if (rc == -EALREADY) {
		return 0;
	}
	vrms_log_open("vm-cib-status", false);
	vrms_log(LOG_WARNING,
		 "%s: refreshing the VM, whose action is pending while the DC is idle: %s", id,
		 pcmk_strerror(rc));
	return rc;
}

static int change(cib_t *cib, char **argv)
{
	int rc = cib->cmds->signon(cib, "crm_resource", cib_command);

	if (rc < 0) {
		return rc;
	}
	if (strcmp(argv[1], "--refresh") == 0) {
		rc = refresh(cib, argv[2], argv[3], false);
	} else if (strcmp(argv[1], "--refresh-stale") == 0) {
		rc = refresh_stale(cib, argv[2]);
	} else if (strcmp(argv[1], "--merge") == 0 || strcmp(argv[1], "--patch") == 0) {
		rc = send_input(cib, argv[2]);
	} else {
		rc = strcmp(argv[1], "--modify") == 0 ? modify(cib, argv[2], argv[3])
						      : delete_all(cib, argv[2]);
	}
	(void)cib->cmds->signoff(cib);
	return rc;
}

int main(int argc, char **argv)
{
	static const char *const options[] = {"--modify", "--merge", "--delete", "--refresh",
					      "--refresh-stale"};
	bool is_patch = argc == 2 && strcmp(argv[1], "--patch") == 0 && cib_internal_op != NULL;

	if (!is_patch && (argc < 3 || !VRMS_WORD_LIST_HAS(options, argv[1]))) {
		fputs("usage: vm-cib-status --modify XML [XPATH] | --merge XPATH | --patch | "
		      "--delete XPATH | --refresh RESOURCE [NODE] | --refresh-stale RESOURCE\n",
		      stderr);
		return 2;
	}
	if (getenv("CIB_file") != NULL) {
		crm_xml_init(); /* A CIB in a file is validated on this side. */
	}
	cib_t *cib = cib_new();
	int rc = cib == NULL ? -ENOMEM : change(cib, argv);

	if (rc < 0) {
		fprintf(stderr, "vm-cib-status %s: %s\n", argv[1], pcmk_strerror(rc));
	}
	cib_delete(cib);
	return pcmk_rc2exitc(pcmk_legacy2rc(rc)) == CRM_EX_OLD ? CRM_EX_OLD : rc < 0;
}
