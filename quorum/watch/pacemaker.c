/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/pacemaker.h"

#include <crm/cib.h>
#include <crm/common/ipc_controld.h>
#include <crm/common/xml.h>
#include <errno.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "hypervisor/domain_xml.h"
#include "common/file.h"
#include "lvm/group.h"
#include "pacemaker/cib.h"
#include "quorum/watch/cib_events.h"
#include "quorum/fencing/cib_fencing.h"
#include "quorum/watch/cib_vms.h"
#include "quorum/watch/hold_watch.h"
#include "quorum/watch/pacemaker_versions.h"
#include "quorum/watch/vm_fail_count.h"
#include "quorum/api/vm_socket.h"

enum { RETRY_MS = 500, NEWS_MS = 300, HOLDS_MS = 1000 };

/* Where a notification holds the change (source: libcib of Pacemaker 2.1). */
static const char PATCH_FIELD[] = "cib_update_result";

struct row {
	struct vrms_cib_vm vm;
	char domain[VRMS_FAULT_NAME_MAX]; /* "": not known */
	bool is_told;                     /* the main loop knows `vm` and `domain` */
	bool is_there;
	bool has_volumes;               /* a full one is no failure, and only the agent can tell */
	unsigned incident;              /* the last one that the controller was told of */
	bool is_reported;               /* and it has not been started here since */
	struct vrms_fail_counts counts; /* before that report */
	long corrected;                 /* the count that it was last lowered to; -1: none */
};

struct vrms_pacemaker {
	int fd;
	cib_t *cib;
	bool is_signed_on;
	xmlNode *tree; /* a copy of the CIB; NULL: to be asked for */
	pcmk_ipc_api_t *controller;
	char node[VRMS_VM_RESOURCE_MAX]; /* this one's name; "": not known yet */
	bool is_retrying;
	struct vrms_preconditions_cluster fencing; /* as vrmsd was told */
	struct vrms_host_policy host_policy;       /* likewise */
	GArray *rows;                              /* of struct row */
	guint next;                                /* where the next resource is likely to be */
	struct vrms_cib_events events;
	bool has_news;
	bool is_watching_holds;
};

/* Pacemaker's notifications of the CIB carry no context, so there can be one only. */
static struct vrms_pacemaker *listener;

static gboolean on_connect_time(void *context);

static void put(struct vrms_pacemaker *pacemaker, const struct row *row,
		enum vrms_vm_message_kind kind, bool yes, const char *text)
{
	struct vrms_vm_message word = {.kind = kind, .yes = yes};

	if (row != NULL) {
		memcpy(word.domain, row->domain, sizeof(word.domain));
		word.resource = row->vm.resource;
		if (row->has_volumes && strcmp(word.resource.provider, "vrms") == 0) {
			word.resource.io_policy = VRMS_VM_IO_AGENT;
		}
	}
	snprintf(word.text, sizeof(word.text), "%s", text);
	/* Fails only when vrmsd is gone, and then this process ends. */
	(void)vrms_vm_socket_send(pacemaker->fd, &word);
}

/* ---- resources */

static int read_domain(const char *config, char *name, size_t bytes, bool *ret_has_volumes,
		       struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	size_t text_bytes = 0;
	int rc = vrms_file_read(config, VRMS_DOMAIN_XML_BYTES_MAX, &text, &text_bytes, error);

	rc = rc < 0 ? rc : vrms_domain_xml_parse(text, text_bytes, config, &xml, error);
	if (rc < 0) {
		return rc;
	}
	if (strlen(xml->name) >= bytes) {
		return vrms_error_set(error, -ENAMETOOLONG, "%s: its name is too long", config);
	}
	memcpy(name, xml->name, strlen(xml->name) + 1);
	*ret_has_volumes = false;
	for (size_t i = 0; i < xml->drive_count; i++) {
		*ret_has_volumes = *ret_has_volumes || vrms_lv_is(xml->drives[i].path);
	}
	return 0;
}

/* Read when the resource becomes active, not before: the agent has just read it here, too. */
static void find_domain(struct vrms_pacemaker *pacemaker, struct row *row)
{
	struct vrms_error error;
	char domain[VRMS_FAULT_NAME_MAX];

	if (read_domain(row->vm.config, domain, sizeof(domain), &row->has_volumes, &error) < 0) {
		put(pacemaker, row, VRMS_VM_MESSAGE_NOTE, false, error.text);
		return;
	}
	if (strcmp(domain, row->domain) != 0) {
		memcpy(row->domain, domain, sizeof(domain));
		row->is_told = false;
	}
}

static struct row *row_at(const struct vrms_pacemaker *pacemaker, guint index)
{
	return &g_array_index(pacemaker->rows, struct row, index);
}

/* Resources come in the order of the last time, nearly always. */
static struct row *row_of(struct vrms_pacemaker *pacemaker, const char *id)
{
	guint count = pacemaker->rows->len;

	for (guint i = 0; i < count; i++) {
		guint at = (pacemaker->next + i) % count;

		if (strcmp(row_at(pacemaker, at)->vm.resource.id, id) == 0) {
			pacemaker->next = at + 1;
			return row_at(pacemaker, at);
		}
	}
	const struct row empty = {.vm = {.call = -1}};

	g_array_append_val(pacemaker->rows, empty);
	return row_at(pacemaker, count);
}

static void tell(struct vrms_pacemaker *pacemaker, struct row *row)
{
	if (!row->is_told && row->domain[0] != '\0') {
		put(pacemaker, row, VRMS_VM_MESSAGE_RESOURCE, true, "");
		row->is_told = true;
	}
}

static bool is_same(const struct vrms_vm_resource *one, const struct vrms_vm_resource *other)
{
	return strcmp(one->id, other->id) == 0 && strcmp(one->provider, other->provider) == 0 &&
	       strcmp(one->type, other->type) == 0 && one->is_meant == other->is_meant &&
	       one->is_busy == other->is_busy && one->is_moving == other->is_moving &&
	       one->io_policy == other->io_policy;
}

/* See vm_fail_count.h.  Pacemaker has no public interface to its attribute manager. */
static void correct_fail_count(const struct vrms_pacemaker *pacemaker, struct row *row)
{
	const char *id = row->vm.resource.id;
	struct vrms_fail_counts now = vrms_fail_counts_read(pacemaker->tree, pacemaker->node, id);
	long due = now.reports - vrms_fail_counts_excess(row->counts, now);

	if (due == now.reports || due == row->corrected) {
		return;
	}
	g_autofree char *name = g_strdup_printf("--name=" VRMS_FAIL_COUNT_FORMAT, id);
	g_autofree char *value = g_strdup_printf("--update=%ld", due);
	const char *const argv[] = {"attrd_updater", name, value, NULL};
	const struct vrms_child_spec spec = {.argv = argv,
					     .closes_other_fds = true,
					     .is_detached = true};

	if (vrms_child_start(&spec, NULL) == 0) {
		row->corrected = due;
	}
}

static void take_resource(void *context, const struct vrms_cib_vm *vm)
{
	struct vrms_pacemaker *pacemaker = context;
	struct row *row = row_of(pacemaker, vm->resource.id);
	bool is_new_config = strcmp(row->vm.config, vm->config) != 0;
	bool is_new_run = !row->vm.resource.is_meant && row->vm.call != vm->call;
	/* A fence at the storage may come before its end (quorum/daemon/self_stop.h). */
	bool is_first_start = pacemaker->host_policy.storage_hash != 0 && row->domain[0] == '\0' &&
			      vm->resource.is_busy && !row->vm.resource.is_busy;

	row->is_there = true;
	row->is_told = row->is_told && is_same(&row->vm.resource, &vm->resource);
	row->vm = *vm;
	if (row->is_reported) {
		correct_fail_count(pacemaker, row);
	}
	row->is_reported = row->is_reported && !(vm->resource.is_meant && is_new_run);
	/* Never when it has just failed: its storage may hang, and others wait to be reported. */
	if (is_first_start || (vm->resource.is_meant && (is_new_run || is_new_config))) {
		find_domain(pacemaker, row);
	}
	tell(pacemaker, row);
}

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
	    old->timeout_ms != word.fencing.timeout_ms) {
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
	}
	return G_SOURCE_REMOVE;
}

xmlNode *vrms_pacemaker_cib(const struct vrms_pacemaker *pacemaker)
{
	return pacemaker->is_retrying ? NULL : pacemaker->tree;
}

/* It repeats while there is a hold, because a hold expires without a change of the CIB. */
static gboolean on_holds_time(void *context)
{
	struct vrms_pacemaker *pacemaker = context;

	pacemaker->is_watching_holds =
	    vrms_hold_watch_sweep(vrms_pacemaker_cib(pacemaker), pacemaker->node);
	return pacemaker->is_watching_holds;
}

static uint32_t keep_storage(const struct vrms_pacemaker *pacemaker, const struct vrms_cib *cib)
{
	uint32_t old = pacemaker->host_policy.storage_hash;

	if (pacemaker->node[0] == '\0') {
		return old;
	}
	char *text VRMS_CLEANUP(vrms_freep) = vrms_host_policy_storage_input(cib, pacemaker->node);
	uint32_t hash = text == NULL ? 0 : g_str_hash(text) | 1U << 31;

	if (text != NULL && hash != old &&
	    vrms_file_write(VRMS_HOST_POLICY_STORAGE_PATH, text, strlen(text), 0600, NULL) < 0) {
		return old; /* again at the next change */
	}
	return hash;
}

static void send_host_policy(struct vrms_pacemaker *pacemaker, const struct vrms_cib *cib)
{
	struct vrms_vm_message word = {.kind = VRMS_VM_MESSAGE_HOST_POLICY};
	struct vrms_host_policy *old = &pacemaker->host_policy, *now = &word.host_policy;

	*now = vrms_host_policy_read(cib, pacemaker->node);
	now->storage_hash = keep_storage(pacemaker, cib);
	if (old->priority != now->priority || old->vm_count != now->vm_count ||
	    old->watchdog_ms != now->watchdog_ms || old->resets_at_once != now->resets_at_once ||
	    old->storage_hash != now->storage_hash) {
		*old = *now;
		(void)vrms_vm_socket_send(pacemaker->fd, &word);
	}
}

static void look_again(struct vrms_pacemaker *pacemaker)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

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
		return; /* what is known of the VMs stays until it can be read */
	}
	tell_fencing(pacemaker, cib);
	vrms_cib_events_send_losses(&pacemaker->events, cib);
	send_host_policy(pacemaker, cib);
	for (guint i = 0; i < pacemaker->rows->len; i++) {
		row_at(pacemaker, i)->is_there = false;
	}
	pacemaker->next = 0;
	vrms_cib_vms_each(cib, pacemaker->node, take_resource, pacemaker);
	for (guint i = pacemaker->rows->len; i-- > 0;) {
		struct row *row = row_at(pacemaker, i);

		if (!row->is_there) { /* it was deleted from the CIB */
			row->vm.resource.is_meant = row->vm.resource.is_busy = false;
			row->is_told = false;
			tell(pacemaker, row);
			g_array_remove_index(pacemaker->rows, i);
		}
	}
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
	free_xml(pacemaker->tree);
	pacemaker->tree = NULL;
}

/* In the callback of a library that is still using it: taken apart at the next attempt. */
static void lose(struct vrms_pacemaker *pacemaker, const char *what)
{
	if (pacemaker->is_retrying) {
		return;
	}
	pacemaker->is_retrying = true;
	put(pacemaker, NULL, VRMS_VM_MESSAGE_CLUSTER, false, what);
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
	free_xml(pacemaker->tree);
	pacemaker->tree = NULL;
	return pacemaker->cib->cmds->query(pacemaker->cib, NULL, &pacemaker->tree,
					   cib_scope_local | cib_sync_call);
}

static void on_cib_change(const char *event, xmlNode *message)
{
	xmlNode *patch = vrms_pacemaker_message_xml(message, PATCH_FIELD);

	(void)event;
	if (listener == NULL || listener->cib == NULL) {
		return;
	}
	/* A change that does not fit its predecessor: one was missed, or the CIB was replaced. */
	if (listener->tree == NULL || patch == NULL ||
	    xml_apply_patchset(listener->tree, patch, true) != 0) {
		if (query(listener) < 0) {
			lose(listener, "the CIB cannot be read"); /* a quiet cluster has no next */
			return;
		}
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
	} else if (event == pcmk_ipc_event_reply && status == CRM_EX_OK && reply != NULL &&
		   reply->reply_type == pcmk_controld_reply_info &&
		   reply->data.node_info.uname != NULL && pacemaker->node[0] == '\0') {
		snprintf(pacemaker->node, sizeof(pacemaker->node), "%s",
			 reply->data.node_info.uname);
		put(pacemaker, NULL, VRMS_VM_MESSAGE_CLUSTER, true, pacemaker->node);
		look_again(pacemaker);
	}
}

/* The CIB first, and the controller only where there is one: libcrmcommon 2.1.5 loses 5 KiB at each
 * vain attempt to reach the controller, two a second as long as Pacemaker is stopped. */
static const char *sign_on(struct vrms_pacemaker *pacemaker)
{
	cib_t *cib = cib_new_no_shadow();

	pacemaker->cib = cib;
	if (cib == NULL) {
		return "out of memory";
	}
	int rc = cib->cmds->signon(cib, "vrmsd", cib_query);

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

static const char *connect_controller(struct vrms_pacemaker *pacemaker)
{
	int rc = pcmk_new_ipc_api(&pacemaker->controller, pcmk_ipc_controld);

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
	const char *trouble = sign_on(pacemaker);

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
		put(pacemaker, NULL, VRMS_VM_MESSAGE_CLUSTER, false, trouble);
		pacemaker->is_retrying = true;
		g_timeout_add(RETRY_MS, on_connect_time, pacemaker);
		return G_SOURCE_REMOVE;
	}
	return G_SOURCE_CONTINUE;
}

/* ---- reports */

struct report {
	struct vrms_pacemaker *pacemaker;
	char domain[VRMS_FAULT_NAME_MAX];
	unsigned incident;
};

static struct row *find_row(const struct vrms_pacemaker *pacemaker, const char *domain)
{
	for (guint i = 0; i < pacemaker->rows->len; i++) {
		struct row *row = row_at(pacemaker, i);

		if (strcmp(row->domain, domain) == 0 && row->vm.resource.is_meant) {
			return row;
		}
	}
	return NULL;
}

/* Pacemaker's return code. */
static int fail(const struct vrms_pacemaker *pacemaker, const struct vrms_vm_resource *resource)
{
	if (pacemaker->controller == NULL || pacemaker->node[0] == '\0') {
		return ENOTCONN;
	}
	return pcmk_controld_api_fail(pacemaker->controller, pacemaker->node, NULL, resource->id,
				      NULL, "ocf", resource->provider, resource->type);
}

static gboolean on_report(void *context)
{
	const struct report *report = context;
	struct vrms_pacemaker *pacemaker = report->pacemaker;
	struct row *row = find_row(pacemaker, report->domain);

	if (row == NULL || row->vm.resource.is_busy) {
		return G_SOURCE_REMOVE; /* the word about that is on its way */
	}
	/* What the controller is told of is a failure of no operation of the CIB's, for which
	 * on-fail does not count: it would restart (fail_lrm_resource() of Pacemaker 2.1 and 3.0).
	 */
	const char *on_fail = pacemaker->tree == NULL
				  ? "restart"
				  : vrms_cib_fencing_on_fail(pacemaker->tree, row->vm.resource.id);

	if (strcmp(on_fail, "restart") != 0) {
		char text[VRMS_VM_TEXT_MAX];

		snprintf(text, sizeof(text), "left to its monitor, which has on-fail=%s", on_fail);
		row->incident = report->incident;
		put(pacemaker, row, VRMS_VM_MESSAGE_REPORTED, true, text);
		return G_SOURCE_REMOVE;
	}
	int rc = row->incident == report->incident ? 0 : fail(pacemaker, &row->vm.resource);

	if (rc == 0 && row->incident != report->incident) {
		row->incident = report->incident;
		row->is_reported = pacemaker->tree != NULL;
		row->corrected = -1;
		if (row->is_reported) {
			row->counts = vrms_fail_counts_read(pacemaker->tree, pacemaker->node,
							    row->vm.resource.id);
		}
	}
	put(pacemaker, row, VRMS_VM_MESSAGE_REPORTED, rc == 0, rc == 0 ? "" : pcmk_rc_str(rc));
	return G_SOURCE_REMOVE;
}

void vrms_pacemaker_fail(struct vrms_pacemaker *pacemaker, const char *domain, unsigned incident)
{
	struct report *report = g_new0(struct report, 1);

	report->pacemaker = pacemaker;
	report->incident = incident;
	snprintf(report->domain, sizeof(report->domain), "%s", domain);
	/* Behind what the CIB has to say already: that may be the beginning of a stop. */
	g_idle_add_full(G_PRIORITY_DEFAULT, on_report, report, g_free);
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
	pacemaker->rows = g_array_new(FALSE, TRUE, sizeof(struct row));
	listener = pacemaker;
	g_idle_add(on_connect_time, pacemaker);
	*ret_pacemaker = pacemaker;
	return 0;
}
