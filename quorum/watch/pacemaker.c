/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/pacemaker.h"

#include <crm/cib.h>
#include <crm/common/ipc_controld.h>
#include <crm/common/xml.h>
#include <errno.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/remote_hosts.h"
#include "common/word_list.h"
#include "pacemaker/cib.h"
#include "pacemaker/cib_copy.h"
#include "quorum/watch/cib_events.h"
#include "quorum/fencing/cib_fencing.h"
#include "quorum/watch/cib_vms.h"
#include "quorum/watch/dc_watch.h"
#include "quorum/watch/cib_repairs.h"
#include "quorum/watch/lost_history.h"
#include "quorum/watch/pacemaker_versions.h"
#include "quorum/watch/remote_views.h"
#include "quorum/watch/resources.h"
#include "quorum/watch/vm_reports.h"
#include "quorum/api/relay.h"
#include "quorum/api/vm_socket.h"

enum { RETRY_MS = 500, NEWS_MS = 300, HOLDS_MS = 1000, QUERY_S = 30 };

/* Where a notification holds the change (source: libcib of Pacemaker 2.1). */
static const char PATCH_FIELD[] = "cib_update_result";

struct vrms_pacemaker {
	int fd;
	int change_fd; /* the socket of those who wait for a change, or negative */
	cib_t *cib;
	bool is_signed_on;
	xmlNode *tree; /* a copy of the CIB; NULL: to be asked for */
	pcmk_ipc_api_t *controller;
	char node[VRMS_VM_RESOURCE_MAX]; /* this one's name; "": not known yet */
	bool is_retrying;
	struct vrms_preconditions_cluster fencing; /* as vrmsd was told */
	struct vrms_resources resources;
	struct vrms_vm_reports reports;
	struct vrms_remote_views views;
	struct vrms_cib_events events;
	struct vrms_dc_watch dc;
	xmlDoc *lost_histories;
	bool has_news;
	bool is_watching_holds;
};

/* Pacemaker's notifications of the CIB carry no context, so there can be one only. */
static struct vrms_pacemaker *listener;

static gboolean on_connect_time(void *context);

static void tell_connected(struct vrms_pacemaker *pacemaker, bool yes, const char *text)
{
	vrms_resources_send(&pacemaker->resources, NULL, VRMS_VM_MESSAGE_CLUSTER, yes, text);
}

/* ---- changes of the CIB */

/* `cib` is NULL if it cannot be read.  vrmsd must then not keep a short token on outdated facts. */
static void tell_fencing(struct vrms_pacemaker *pacemaker, const struct vrms_cib *cib)
{
	struct vrms_vm_message word = {.kind = VRMS_VM_MESSAGE_FENCING};
	const struct vrms_preconditions_cluster *old = &pacemaker->fencing;

	if (cib != NULL) {
		word.fencing = vrms_cib_fencing_read(cib, pacemaker->node);
	}
	if (old->is_known != word.fencing.is_known || old->freezes != word.fencing.freezes ||
	    old->asks_first != word.fencing.asks_first || old->grace_ms != word.fencing.grace_ms ||
	    old->timeout_ms != word.fencing.timeout_ms ||
	    old->moves_connections != word.fencing.moves_connections) {
		pacemaker->fencing = word.fencing;
		(void)vrms_vm_socket_send(pacemaker->fd, &word);
	}
}

/* Not at each change: it reads the histories of all hosts, and reports of failures come first. */
static gboolean on_news_time(void *context)
{
	struct vrms_pacemaker *pacemaker = context;
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	pacemaker->has_news = false;
	if (pacemaker->tree != NULL &&
	    vrms_cib_from_tree(pacemaker->tree, "CIB", &cib, NULL) == 0) {
		vrms_cib_events_send_changes(&pacemaker->events, cib);
		vrms_lost_history_keep(&pacemaker->lost_histories, cib);
	}
	vrms_remote_views_write(&pacemaker->views, pacemaker->is_retrying ? NULL : cib);
	return G_SOURCE_REMOVE;
}

void vrms_pacemaker_wake_at_changes(struct vrms_pacemaker *pacemaker, int change_fd)
{
	pacemaker->change_fd = change_fd;
}

xmlNode *vrms_pacemaker_cib(const struct vrms_pacemaker *pacemaker)
{
	return pacemaker->is_retrying ? NULL : pacemaker->tree;
}

/* It repeats while a hold may expire or a probe is overdue, which no change of the CIB shows. */
static gboolean on_holds_time(void *context)
{
	struct vrms_pacemaker *pacemaker = context;

	pacemaker->is_watching_holds =
	    vrms_cib_repairs_sweep(vrms_pacemaker_cib(pacemaker), pacemaker->node);
	return pacemaker->is_watching_holds;
}

static void send_host_policy(struct vrms_pacemaker *pacemaker, const struct vrms_cib *cib)
{
	struct vrms_resources *resources = &pacemaker->resources;
	struct vrms_host_policy policy = vrms_host_policy_read(cib, pacemaker->node);
	char *storage VRMS_CLEANUP(vrms_freep) =
	    vrms_host_policy_storage_input(cib, pacemaker->node);

	policy.storage_hash = pacemaker->node[0] == '\0'
				  ? resources->host_policy.storage_hash
				  : vrms_resources_keep_storage(resources, storage);
	vrms_resources_send_policy(resources, policy);
}

static void look_again(struct vrms_pacemaker *pacemaker)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	vrms_cib_copy_wake(pacemaker->change_fd);
	if (pacemaker->tree == NULL || pacemaker->node[0] == '\0') {
		return;
	}
	if (!pacemaker->has_news) {
		pacemaker->has_news = true;
		g_timeout_add_full(G_PRIORITY_LOW, NEWS_MS, on_news_time, pacemaker, NULL);
	}
	if (!pacemaker->is_watching_holds) {
		pacemaker->is_watching_holds = true;
		g_timeout_add_full(G_PRIORITY_LOW, HOLDS_MS, on_holds_time, pacemaker, NULL);
	}
	if (vrms_cib_from_tree(pacemaker->tree, "CIB", &cib, NULL) < 0) {
		tell_fencing(pacemaker, NULL);
		vrms_cib_events_send_remotes(&pacemaker->events, NULL, pacemaker->node);
		return; /* what is known of the VMs stays until it can be read */
	}
	vrms_dc_watch_take_cib(&pacemaker->dc, cib);
	tell_fencing(pacemaker, cib);
	vrms_cib_events_send_losses(&pacemaker->events, cib);
	vrms_cib_events_send_remotes(&pacemaker->events, cib, pacemaker->node);
	send_host_policy(pacemaker, cib);
	vrms_resources_begin(&pacemaker->resources);
	vrms_cib_vms_each(cib, pacemaker->node, vrms_resources_take, &pacemaker->resources);
	vrms_resources_end(&pacemaker->resources);
	vrms_vm_reports_follow(&pacemaker->reports, cib);
}

/* ---- connections */

static void disconnect(struct vrms_pacemaker *pacemaker)
{
	if (pacemaker->cib != NULL) {
		if (pacemaker->is_signed_on) {
			pacemaker->cib->cmds->signoff(pacemaker->cib);
		}
		cib_delete(pacemaker->cib);
		pacemaker->cib = NULL;
		pacemaker->is_signed_on = false;
	}
	if (pacemaker->controller != NULL) {
		pcmk_ipc_api_t *controller = pacemaker->controller;

		pacemaker->controller = NULL; /* its farewell is no loss */
		pcmk_disconnect_ipc(controller);
		pcmk_free_ipc_api(controller);
	}
	free_xml(VRMS_TAKE(pacemaker->tree));
	vrms_lost_history_keep(&pacemaker->lost_histories, NULL);
}

/* In the callback of a library that is still using it: taken apart at the next attempt. */
static void lose(struct vrms_pacemaker *pacemaker, const char *what)
{
	if (pacemaker->is_retrying) {
		return;
	}
	pacemaker->is_retrying = true;
	vrms_cib_copy_wake(pacemaker->change_fd);
	vrms_remote_views_write(&pacemaker->views, NULL);
	tell_connected(pacemaker, false, what);
	vrms_cib_events_send_remotes(&pacemaker->events, NULL, pacemaker->node);
	g_timeout_add(RETRY_MS, on_connect_time, pacemaker);
}

static void on_cib_lost(void *cib)
{
	if (listener != NULL && listener->cib == cib) {
		listener->is_signed_on = false;
		lose(listener, "the connection to the CIB is lost");
	}
}

static int query(struct vrms_pacemaker *pacemaker)
{
	free_xml(VRMS_TAKE(pacemaker->tree));
	return pacemaker->cib->cmds->query(pacemaker->cib, NULL, &pacemaker->tree,
					   cib_scope_local | cib_sync_call);
}

/* A patch that leaves the version as it is also counts as old (xml_patch_version_check()). */
static bool begins_at(const xmlNode *patch, const xmlNode *cib)
{
	const xmlNode *source = vrms_xml_child(vrms_xml_child(patch, "version"), "source");

	return vrms_xml_has(source, "admin_epoch", vrms_xml_get(cib, "admin_epoch")) &&
	       vrms_xml_has(source, "epoch", vrms_xml_get(cib, "epoch")) &&
	       vrms_xml_has(source, "num_updates", vrms_xml_get(cib, "num_updates"));
}

static void on_cib_change(const char *event, xmlNode *message)
{
	xmlNode *patch = vrms_pacemaker_message_xml(message, PATCH_FIELD);

	(void)event;
	/* pacemaker-based also announces a change that it has refused, with its patch and the error
	 * (cib_diff_notify()).  After a failed query, each queued change would wait for another. */
	if (listener == NULL || listener->cib == NULL || listener->is_retrying ||
	    !vrms_text_is(vrms_xml_get(message, "cib_rc") ?: "0", "0")) {
		return;
	}
	vrms_dc_watch_expect(&listener->dc);
	int rc = listener->tree == NULL || patch == NULL
		     ? -ENODATA
		     : xml_apply_patchset(listener->tree, patch, true);

	/* The last query has overtaken this change.  One more query for each such change would
	 * never catch up with a busy cluster.  pacemaker-fenced skips them too
	 * (update_cib_cache_cb()). */
	if (rc == -pcmk_err_old_data && !begins_at(patch, listener->tree)) {
		return;
	}
	/* A change that does not fit its predecessor: one was missed, or the CIB was replaced. */
	if (rc != 0 && query(listener) < 0) {
		lose(listener, "the CIB cannot be read"); /* a quiet cluster has no next */
		return;
	}
	look_again(listener);
}

static void on_controller(pcmk_ipc_api_t *api, enum pcmk_ipc_event event, crm_exit_t status,
			  void *data, void *context)
{
	struct vrms_pacemaker *pacemaker = context;
	const pcmk_controld_api_reply_t *reply = data;

	if (api != pacemaker->controller) {
		return;
	}
	if (event == pcmk_ipc_event_disconnect) {
		lose(pacemaker, "the connection to the controller is lost");
	} else if (event != pcmk_ipc_event_reply || status != CRM_EX_OK || reply == NULL) {
		return;
	} else if (reply->reply_type == pcmk_controld_reply_ping) {
		vrms_dc_watch_take_state(&pacemaker->dc, reply->data.ping.fsa_state);
	} else if (reply->reply_type == pcmk_controld_reply_info &&
		   reply->data.node_info.uname != NULL && pacemaker->node[0] == '\0') {
		snprintf(pacemaker->node, sizeof(pacemaker->node), "%s",
			 reply->data.node_info.uname);
		tell_connected(pacemaker, true, pacemaker->node);
		look_again(pacemaker);
	}
}

static const char *sign_on(struct vrms_pacemaker *pacemaker)
{
	cib_t *cib = cib_new_no_shadow();

	pacemaker->cib = cib;
	if (cib == NULL) {
		return "out of memory";
	}
	int rc = cib->cmds->signon(cib, "vrmsd", cib_query);

	/* An answer that is too large for the buffer never comes, and libcib would wait two minutes
	 * for it (cib_native_signon_raw()). */
	cib->call_timeout = QUERY_S;
	pacemaker->is_signed_on = rc >= 0;
	return rc < 0 ? pcmk_strerror(rc) : NULL;
}

static const char *follow_cib(struct vrms_pacemaker *pacemaker)
{
	cib_t *cib = pacemaker->cib;
	int rc = cib->cmds->set_connection_dnotify(cib, on_cib_lost);

	rc = rc < 0 ? rc : cib->cmds->add_notify_callback(cib, T_CIB_DIFF_NOTIFY, on_cib_change);
	rc = rc < 0 ? rc : query(pacemaker);
	return rc < 0 ? pcmk_strerror(rc) : NULL;
}

/* When a connection for the main loop fails, libcrmcommon 2.1.5 never frees its buffer of 128 KiB
 * (pcmk_disconnect_ipc()).  It does free that of a polled connection, so one of those goes first.
 */
static int probe_controller(void)
{
	pcmk_ipc_api_t *probe = NULL;
	int rc = pcmk_new_ipc_api(&probe, pcmk_ipc_controld);

	if (rc == 0) {
		rc = pcmk_connect_ipc(probe, pcmk_ipc_dispatch_poll);
		pcmk_free_ipc_api(probe);
	}
	return rc;
}

static const char *connect_controller(struct vrms_pacemaker *pacemaker)
{
	int rc = probe_controller();

	rc = rc != 0 ? rc : pcmk_new_ipc_api(&pacemaker->controller, pcmk_ipc_controld);
	if (rc == 0) {
		pcmk_register_ipc_callback(pacemaker->controller, on_controller, pacemaker);
		rc = pcmk_connect_ipc(pacemaker->controller, pcmk_ipc_dispatch_main);
	}
	rc = rc != 0 ? rc : pcmk_controld_api_node_info(pacemaker->controller, 0);
	return rc != 0 ? pcmk_rc_str(rc) : NULL;
}

static gboolean on_connect_time(void *context)
{
	struct vrms_pacemaker *pacemaker = context;
	struct vrms_cib *cib = NULL;

	disconnect(pacemaker);
	pacemaker->node[0] = '\0';
	vrms_dc_watch_expect(&pacemaker->dc);
	const char *trouble = sign_on(pacemaker);

	pacemaker->dc.has_seen_dc &= trouble == NULL;
	trouble = trouble != NULL ? trouble : connect_controller(pacemaker);
	trouble = trouble != NULL ? trouble : follow_cib(pacemaker);
	if (trouble == NULL) {
		pacemaker->is_retrying = false;
		look_again(pacemaker);
		return G_SOURCE_REMOVE;
	}
	/* What a watchdog asks of the token holds without a controller, too. */
	if (pacemaker->is_signed_on && query(pacemaker) >= 0 && pacemaker->tree != NULL &&
	    vrms_cib_from_tree(pacemaker->tree, "CIB", &cib, NULL) == 0) {
		send_host_policy(pacemaker, cib);
		vrms_cib_free(cib);
	}
	disconnect(pacemaker);
	if (!pacemaker->is_retrying) {
		tell_connected(pacemaker, false, trouble);
		pacemaker->is_retrying = true;
		g_timeout_add(RETRY_MS, on_connect_time, pacemaker);
		return G_SOURCE_REMOVE;
	}
	return G_SOURCE_CONTINUE;
}

/* ---- reports */

struct report {
	struct vrms_pacemaker *pacemaker;
	struct vrms_vm_message message;
};

static gboolean on_report(void *context)
{
	const struct report *report = context;
	struct vrms_pacemaker *pacemaker = report->pacemaker;
	struct vrms_resource_row *row =
	    vrms_resources_find(&pacemaker->resources, report->message.domain);
	struct vrms_error why = {""};

	if (row == NULL || row->vm.resource.is_busy) {
		return G_SOURCE_REMOVE; /* the word about that is on its way */
	}
	if (row->incident != report->message.incident &&
	    vrms_vm_reports_send(&pacemaker->reports, pacemaker->controller, pacemaker->tree,
				 pacemaker->node, NULL, &row->vm, &why) >= 0) {
		row->incident = report->message.incident;
	}
	vrms_resources_send(&pacemaker->resources, row, VRMS_VM_MESSAGE_REPORTED,
			    row->incident == report->message.incident, why.text);
	return G_SOURCE_REMOVE;
}

static gboolean on_remote_report(void *context)
{
	struct report *report = context;
	struct vrms_pacemaker *pacemaker = report->pacemaker;
	struct vrms_vm_message *message = &report->message;
	struct vrms_error why = {"Pacemaker has been told"};

	message->yes =
	    vrms_vm_reports_send_remote(&pacemaker->reports, pacemaker->controller,
					vrms_pacemaker_cib(pacemaker), message, &why) == 0;
	message->kind = VRMS_VM_MESSAGE_REMOTE_REPORTED;
	g_strlcpy(message->text, why.text, sizeof(message->text));
	(void)vrms_vm_socket_send(pacemaker->fd, message);
	return G_SOURCE_REMOVE;
}

/* Behind what the CIB has to say already: that may be the beginning of a stop. */
void vrms_pacemaker_fail(struct vrms_pacemaker *pacemaker, const struct vrms_vm_message *message)
{
	GSourceFunc send = message->kind == VRMS_VM_MESSAGE_FAIL ? on_report : on_remote_report;
	struct report *report = g_new0(struct report, 1);

	*report = (struct report){pacemaker, *message};
	g_idle_add_full(G_PRIORITY_DEFAULT, send, report, g_free);
}

int vrms_pacemaker_start(int fd, struct vrms_pacemaker **ret_pacemaker, struct vrms_error *error)
{
	struct vrms_pacemaker *pacemaker = calloc(1, sizeof(*pacemaker));

	if (pacemaker == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	/* Its trees need Pacemaker's mark on each node, and libxml2 keeps that hook by thread. */
	crm_xml_init();
	pacemaker->fd = fd;
	pacemaker->events = (struct vrms_cib_events){fd, json_object(), json_array()};
	pacemaker->resources.fd = fd;
	pacemaker->views =
	    (struct vrms_remote_views){VRMS_RELAY_VIEWS_FOLDER, VRMS_REMOTE_HOSTS_PATH};
	vrms_remote_views_write(&pacemaker->views, NULL);
	pacemaker->change_fd = -1;
	pacemaker->dc.controller = &pacemaker->controller;
	listener = pacemaker;
	g_idle_add(on_connect_time, pacemaker);
	*ret_pacemaker = pacemaker;
	return 0;
}
