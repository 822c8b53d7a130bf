/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/remote_watch.h"

#include <errno.h>

#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"
#include "common/remote_hosts.h"
#include "pacemaker/cib_change.h"
#include "quorum/api/relay.h"
#include "quorum/watch/remote_views.h"
#include "quorum/watch/resources.h"

enum { ANSWER_MS = 5000, AGAIN_MS = 1000, QUERY_EVERY_MS = 30000 };

struct vrms_remote_watch {
	const char *name;
	struct vrms_resources resources;
	bool has_news, is_attached; /* vrmsd has been told so */
	bool is_online;             /* Pacemaker is connected to this host */
};

/* ---- the view, in the main context */

struct news {
	struct vrms_remote_watch *watch;
	json_t *view; /* NULL: no host of the ring has one, for this reason: */
	struct vrms_error error;
};

static void take_view(struct vrms_remote_watch *watch, const json_t *view)
{
	struct vrms_resources *resources = &watch->resources;
	const char *storage = json_string_value(json_object_get(view, "storage"));
	struct vrms_cib_vm vm;

	vrms_resources_send_policy(
	    resources,
	    (struct vrms_host_policy){.is_disconnected = !watch->is_online,
				      .storage_hash =
					  vrms_resources_keep_storage(resources, storage)});
	vrms_resources_begin(resources);
	VRMS_EACH (element, json_object_get(view, "vms")) {
		if (vrms_remote_views_read_vm(element, &vm)) {
			vrms_resources_take(resources, &vm);
		}
	}
	vrms_resources_end(resources);
}

static gboolean on_news(void *context)
{
	struct news *news = context;
	struct vrms_remote_watch *watch = news->watch;
	json_auto_t *view = news->view;

	if (!watch->has_news || watch->is_attached != (view != NULL)) {
		watch->has_news = true;
		watch->is_attached = view != NULL;
		vrms_resources_send(&watch->resources, NULL, VRMS_VM_MESSAGE_CLUSTER, view != NULL,
				    view != NULL ? watch->name : news->error.text);
	}
	watch->is_online = vrms_field_true(view, "online");
	if (view != NULL) {
		take_view(watch, view);
	}
	return G_SOURCE_REMOVE;
}

/* ---- the thread that waits for the view */

struct follower {
	const char *name;
	json_t *hosts, *view;
	int64_t query_ms; /* when Pacemaker may next be asked for the ring's hosts */
};

/* Replaces the list of hosts.  A stable order of the ring would send all remote hosts to one relay,
 * so the host that has answered comes first. */
static void take_hosts(struct follower *follower, json_t *hosts, const char *first)
{
	json_t *ordered = json_array();

	VRMS_EACH (host, hosts) {
		json_array_insert(ordered,
				  vrms_field_is(host, "name", first) ? 0 : json_array_size(ordered),
				  host);
	}
	if (!json_equal(ordered, follower->hosts)) {
		(void)vrms_remote_views_store(VRMS_REMOTE_HOSTS_PATH, ordered, 0644);
	}
	json_decref(follower->hosts);
	follower->hosts = ordered;
}

/* A new host knows nobody, and the whole ring may have been replaced while a host was off. */
static void query_ring_hosts(struct follower *follower)
{
	const struct vrms_cibadmin_query query = {.scope = "nodes", .timeout_ms = ANSWER_MS};
	struct vrms_child_result answer VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (vrms_now_ms() < follower->query_ms || vrms_cibadmin_query(&query, &answer, NULL) < 0) {
		return;
	}
	g_autofree char *text = g_strdup_printf("<configuration>%s</configuration>", answer.output);

	follower->query_ms = vrms_now_ms() + QUERY_EVERY_MS;
	if (vrms_cib_read(text, strlen(text), "CIB", &cib, NULL) == 0) {
		json_auto_t *ring = vrms_remote_views_list_hosts(cib);

		VRMS_EACH (host, follower->hosts) {
			if (vrms_field_true(host, "remote")) {
				json_array_append(ring, host);
			}
		}
		take_hosts(follower, ring, "");
	}
}

static int ask_for_view(struct follower *follower, const json_t *host, struct vrms_error *error)
{
	json_auto_t *only = json_pack("[O]", host), *reply = NULL;
	json_auto_t *request = json_pack("{s:s, s:s, s:O*}", "command", "view", "host",
					 follower->name, "have", follower->view);
	int rc = vrms_relay_ask_ring(only, request, VRMS_RELAY_VIEW_MS + ANSWER_MS, &reply, error);
	json_t *view = json_object_get(reply, "view"), *hosts = json_object_get(reply, "hosts");

	if (rc == 0 && (!json_is_object(view) || json_array_size(hosts) == 0)) {
		rc = vrms_error_set(error, -EPROTO, "the answer cannot be read");
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "%s", vrms_field_text(host, "name"));
	}
	if (vrms_field_int(view, "members") != vrms_field_int(follower->view, "members") &&
	    vrms_file_mkdir_all(VRMS_STATEDIR, 0755, NULL) == 0) {
		(void)vrms_remote_views_store(VRMS_REMOTE_STORED_HOSTS_PATH, hosts, 0644);
	}
	take_hosts(follower, hosts, vrms_field_text(host, "name"));
	json_decref(follower->view);
	follower->view = json_incref(view);
	return 0;
}

/* Tries each host of the ring once.  Without a view, each remote host begins at another one. */
static int wait_for_view(struct follower *follower, struct vrms_error *error)
{
	json_auto_t *ring = json_array();
	int rc = vrms_error_set(error, -ENOENT, "no host of the ring is known yet");

	VRMS_EACH (host, follower->hosts) {
		if (!vrms_field_true(host, "remote")) {
			json_array_append(ring, host);
		}
	}
	size_t count = json_array_size(ring);
	size_t first = follower->view != NULL ? 0 : vrms_remote_id(follower->name);

	for (size_t i = 0; i < count && rc < 0; i++) {
		rc = ask_for_view(follower, json_array_get(ring, (first + i) % count), error);
		if (rc < 0) { /* The next host then answers at once. */
			json_decref(VRMS_TAKE(follower->view));
		}
	}
	return rc;
}

static void *follow(void *context)
{
	struct vrms_remote_watch *watch = context;
	struct follower follower = {.name = watch->name};
	json_auto_t *stored = json_load_file(VRMS_REMOTE_STORED_HOSTS_PATH, 0, NULL);

	take_hosts(&follower, stored, "");
	for (;;) {
		struct news *news = g_new0(struct news, 1);
		int rc = wait_for_view(&follower, &news->error);

		news->watch = watch;
		news->view = json_deep_copy(follower.view);
		g_idle_add_full(G_PRIORITY_DEFAULT, on_news, news, g_free);
		if (rc < 0) {
			vrms_sleep_ms(AGAIN_MS);
			query_ring_hosts(&follower);
		}
	}
	return NULL;
}

struct vrms_remote_watch *vrms_remote_watch_start(int fd, const char *name)
{
	struct vrms_remote_watch *watch = g_new0(struct vrms_remote_watch, 1);

	watch->name = name;
	watch->resources.fd = fd;
	json_object_seed(0); /* before two threads could do it at once */
	xmlInitParser();
	g_thread_unref(g_thread_new("view", follow, watch));
	return watch;
}

/* ---- reports */

struct report {
	struct vrms_remote_watch *watch;
	struct vrms_vm_message message;
	int rc;
	struct vrms_error error;
};

static gboolean on_sent(void *context)
{
	const struct report *report = context;
	struct vrms_remote_watch *watch = report->watch;
	struct vrms_resource_row *row =
	    vrms_resources_find(&watch->resources, report->message.domain);

	/* A later incident has a report of its own, for which this outcome must not pass. */
	if (row != NULL && row->incident == report->message.incident) {
		row->incident = report->rc == 0 ? row->incident : 0;
		vrms_resources_send(&watch->resources, row, VRMS_VM_MESSAGE_REPORTED,
				    report->rc == 0, report->rc == 0 ? "" : report->error.text);
	}
	return G_SOURCE_REMOVE;
}

static void *send_report(void *context)
{
	struct report *report = context;
	const struct vrms_vm_resource *resource = &report->message.resource;
	json_auto_t *hosts = vrms_remote_hosts(), *reply = NULL;
	json_auto_t *request =
	    json_pack("{s:s, s:s, s:s, s:s}", "command", "vm-failed", "host", report->watch->name,
		      "resource", resource->id, "run", resource->run);

	report->rc = vrms_relay_ask_ring(hosts, request, ANSWER_MS, &reply, &report->error);
	g_idle_add_full(G_PRIORITY_DEFAULT, on_sent, report, g_free);
	return NULL;
}

void vrms_remote_watch_fail(struct vrms_remote_watch *watch, const struct vrms_vm_message *message)
{
	struct vrms_resource_row *row = vrms_resources_find(&watch->resources, message->domain);

	/* vrmsd repeats its message while a thread still waits for the ring. */
	if (row == NULL || row->incident == message->incident) {
		return;
	}
	if (!watch->is_online) {
		vrms_resources_send(&watch->resources, row, VRMS_VM_MESSAGE_REPORTED, false,
				    "Pacemaker is not connected to this host");
		return;
	}
	struct report *report = g_new0(struct report, 1);

	row->incident = message->incident;
	*report = (struct report){.watch = watch, .message = *message};
	g_thread_unref(g_thread_new("report", send_report, report));
}
