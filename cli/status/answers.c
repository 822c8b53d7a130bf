/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/answers.h"

#include <errno.h>
#include <libvirt/virterror.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/doctor/checkup.h"
#include "cli/status/losses.h"
#include "cluster/definitions.h"
#include "cluster/definitions_store.h"
#include "common/alloc.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"
#include "common/thread.h"
#include "hypervisor/records/boot_log.h"
#include "hypervisor/records/definition_record.h"
#include "hypervisor/libvirt/domain_stats.h"
#include "hypervisor/libvirt/drift_libvirt.h"
#include "hypervisor/libvirt/libvirt_connect.h"
#include "hypervisor/records/move_record.h"
#include "pacemaker/ipc_buffer.h"
#include "quorum/api/gather.h"
#include "quorum/api/ipc.h"
#include "quorum/api/settings.h"
#include "quorum/api/vm_message.h"
#include "quorum/watch/load.h"

enum {
	LIBVIRT_MS = 2000,
	JOBS_MS = 700,
	DRIFT_UNTIL_MS = 2000, /* after libvirt was first asked */
	DRIFT_MS_MIN = 200,
	LINKS_MS = 2000,
	PROBES_MS = 700,
	LAST_FAILURES = 5,
	BURST_MAX = 32, /* keeps an answer within the size of a request */
	UNDELIVERED_S = 300,
	STACK_BYTES = 2 << 20
};

struct vrms_background {
	json_t *(*work)(json_t *argument);
	json_t *argument, *result;
	pthread_t thread;
	bool has_thread;
};

static void *run_work(void *context)
{
	struct vrms_background *call = context;

	call->result = call->work(call->argument);
	return NULL;
}

struct vrms_background *vrms_background_start(json_t *(*work)(json_t *argument),
					      const json_t *argument)
{
	struct vrms_background *call = vrms_xcalloc(1, sizeof(*call));
	const struct vrms_thread_job job = {run_work, call, STACK_BYTES};

	*call = (struct vrms_background){.work = work, .argument = json_deep_copy(argument)};
	call->has_thread = vrms_thread_start(&job, NULL, &call->thread, NULL) == 0;
	return call;
}

json_t *vrms_background_wait(struct vrms_background *call, int64_t timeout_ms)
{
	if (call->has_thread && vrms_thread_join_within(call->thread, timeout_ms) < 0) {
		return NULL; /* The thread may still use the call, so that is not freed. */
	}
	json_t *result = call->result;

	json_decref(call->argument);
	free(call);
	return result;
}

json_t *vrms_run_within(json_t *(*work)(json_t *argument), const json_t *argument,
			int64_t timeout_ms)
{
	return vrms_background_wait(vrms_background_start(work, argument), timeout_ms);
}

static json_t *query_domains(json_t *uri)
{
	virNodeInfo node;
	json_t *answer = NULL;

	vrms_libvirt_silence();
	virConnectPtr connection = vrms_libvirt_connect_reader(json_string_value(uri));

	if (connection != NULL && virNodeGetInfo(connection, &node) == 0) {
		answer = json_pack("{s:i, s:I, s:o}", "processors", (int)node.cpus, "memory_bytes",
				   (json_int_t)node.memory * 1024, "domains",
				   vrms_domain_stats_query(connection, 0));
	}
	if (answer == NULL) {
		answer = json_pack("{s:s+}", "no_libvirt", "libvirt: ", virGetLastErrorMessage());
	}
	if (connection != NULL) {
		virConnectClose(connection);
	}
	return answer;
}

static json_t *query_jobs(json_t *uri)
{
	virConnectPtr connection = vrms_libvirt_connect_reader(json_string_value(uri));

	if (connection == NULL) {
		return NULL;
	}
	json_t *jobs = vrms_domain_stats_jobs(connection);

	virConnectClose(connection);
	return jobs;
}

/* `given` has libvirt's "uri" and vrmsd's "vms".  To keep the answer small, a domain gets only its
 * gravest difference, or null if it has none. */
static json_t *query_drift(json_t *given)
{
	virConnectPtr connection = vrms_libvirt_connect_reader(vrms_field_text(given, "uri"));

	if (connection == NULL) {
		return NULL;
	}
	json_t *found = json_object();

	VRMS_EACH (vm, json_object_get(given, "vms")) {
		const char *name = vrms_field_text(vm, "vm"),
			   *config = vrms_field_text(vm, "config");
		char *text VRMS_CLEANUP(vrms_freep) =
		    vrms_file_load(VRMS_DOMAIN_XML_BYTES_MAX, "%s", config);
		json_auto_t *rows =
		    text == NULL ? NULL : vrms_drift_query(connection, name, config, text, false);
		json_t *gravest = vrms_field_find(rows, "level", "error")
				      ?: vrms_field_find(rows, "level", "warning");

		vrms_field_set_text(gravest, "id", "vm.drift");
		json_object_set(found, name, rows == NULL ? NULL : gravest ?: json_null());
	}
	virConnectClose(connection);
	return found;
}

/* A definition may lie on storage that hangs, so this has a thread of its own. */
static void add_drift(json_t *answer, const json_t *uri, const json_t *status, int64_t left_ms)
{
	json_auto_t *given =
	    json_pack("{s:O, s:O}", "uri", uri, "vms", vrms_field_inner(status, "machines", "vms"));

	if (vrms_field_count(given, "vms") == 0 || !vrms_field_has(answer, "domains")) {
		return;
	}
	json_auto_t *found = vrms_run_within(query_drift, given, MAX(left_ms, DRIFT_MS_MIN));
	json_auto_t *note =
	    json_pack("{ss ss ss ss}", "id", "vm.uncompared", "level", "note", "text",
		      "not compared with the definition", "mend", "vrms vm show ");
	json_t *drift = vrms_field_need(answer, "drift", json_object);

	VRMS_EACH_MEMBER (name, domain, json_object_get(answer, "domains")) {
		json_t *row = json_object_get(found, name);

		if (json_is_object(row) ||
		    (row == NULL && vrms_field_is(domain, "state", "running"))) {
			json_object_set(drift, name, row ?: note);
		}
	}
}

static void add_disk_moves(json_t *answer, const json_t *status)
{
	VRMS_EACH (vm, vrms_field_inner(status, "machines", "vms")) {
		json_t *progress = json_load_file(
		    vrms_format(VRMS_MOVE_PROGRESS_PATH, vrms_field_text(vm, "resource")).text, 0,
		    NULL);

		if (progress != NULL) {
			json_object_set_new(vrms_field_need(answer, "disk_moves", json_object),
					    vrms_field_text(vm, "vm"), progress);
		}
	}
}

json_t *vrms_answer_ask_daemon(const char *command)
{
	json_t *reply = NULL;

	/* The reply stays NULL after a failure. */
	(void)!vrms_ipc_ask(json_pack("{s:s}", "command", command), &reply, NULL);
	return reply;
}

json_t *vrms_answer_settings(bool asks_daemon)
{
	json_t *from_daemon = asks_daemon ? vrms_answer_ask_daemon("settings") : NULL;
	const char *uri = getenv("LIBVIRT_DEFAULT_URI");
	struct vrms_settings settings VRMS_CLEANUP(vrms_settings_done) = {0};
	struct vrms_error error;

	if (from_daemon != NULL) {
		return from_daemon;
	}
	if (vrms_settings_load(VRMS_SETTINGS_PATH, &settings, &error) < 0) {
		return json_pack("{s:s}", "error", error.text);
	}
	return json_pack("{s:s, s:s}", "journal", settings.journal, "hypervisor",
			 uri ?: settings.hypervisor);
}

/* Adds vrmsd's status to the answer.  To keep the answer small, it leaves out the parts that are
 * the same on all hosts, and the VMs that have not failed too often. */
static void add_daemon(json_t *answer, json_t *status)
{
	json_t *resources = vrms_field_need(answer, "resources", json_object);
	json_t *vms = json_object_get(status, "machines"), *limited = json_array();

	VRMS_EACH (vm, json_object_get(vms, "vms")) {
		if (vrms_field_true(vm, "managed")) {
			json_object_set(resources, vrms_field_text(vm, "resource"),
					json_object_get(vm, "vm"));
		}
		if (vrms_field_int(vm, "limited_ms") > 0) {
			json_array_append(limited, vm);
		}
	}
	json_object_set_new(vms, "vms", limited);
	json_object_del(status, "members");
	json_object_del(json_object_get(status, "beats"), "slots");
	json_object_del(json_object_get(status, "beats"), "remotes");
	json_object_del(json_object_get(status, "tuning"), "measured");
	json_object_set(answer, "daemon", status);
}

static json_int_t unscheduled_s(void)
{
	struct stat mark;

	return stat(VRMS_UNSCHEDULED_MARK, &mark) < 0 ? 0 : vrms_wall_ms() / 1000 - mark.st_mtime;
}

json_t *vrms_answer_keep_last(json_t *rows, json_int_t burst_ms)
{
	json_int_t newest_ms =
	    vrms_field_int(json_array_get(rows, json_array_size(rows) - 1), "at_ms");

	while (json_array_size(rows) > LAST_FAILURES &&
	       (json_array_size(rows) > BURST_MAX ||
		newest_ms - vrms_field_int(json_array_get(rows, 0), "at_ms") > burst_ms)) {
		json_array_remove(rows, 0);
	}
	return rows;
}

static void add_failures(json_t *answer, const char *journal)
{
	json_auto_t *incidents = json_array(), *crashes = json_array();
	json_t *losses = NULL;

	if (vrms_losses_read(journal, 1, incidents, &losses, NULL) < 0) {
		return;
	}
	VRMS_EACH (incident, incidents) {
		if (vrms_field_is(incident, "kind", "vm")) {
			json_array_append(crashes, incident);
		} else if (vrms_field_is(incident, "kind", "absence")) {
			vrms_field_push(answer, "absences", json_incref(incident));
		}
	}
	/* The time is longer than that of the status, whose oldest loss needs all its witnesses. */
	json_object_set_new(answer, "losses",
			    vrms_answer_keep_last(losses, 2 * VRMS_LOSSES_BURST_MS));
	json_object_set(answer, "vm_failures",
			vrms_answer_keep_last(crashes, VRMS_LOSSES_BURST_MS));
}

/* Adds a target that has failed for some time: cli/notify/ledger.h and cli/notify/heartbeat.h. */
static void add_undelivered(json_t *undelivered, const json_t *records, const char *name,
			    const json_t *fate, json_int_t since_s)
{
	if (vrms_clock_date_s() - since_s >= UNDELIVERED_S &&
	    json_equal(json_object_get(fate, "added_s"),
		       vrms_field_inner(records, name, "added_s"))) {
		json_object_set(undelivered, name, json_object_get(fate, "error"));
	}
}

static json_t *find_undelivered(void)
{
	json_auto_t *file = json_load_file(VRMS_NOTIFY_PATH, 0, NULL);
	const json_t *records = json_object_get(file, "records");
	json_t *undelivered = json_object();

	VRMS_EACH_MEMBER (key, record, records) {
		VRMS_EACH (message, json_object_get(record, "messages")) {
			VRMS_EACH_MEMBER (name, fate, json_object_get(message, "to")) {
				add_undelivered(undelivered, records, name, fate,
						vrms_field_amount(message, "at_s"));
			}
		}
	}
	VRMS_EACH_MEMBER (name, fate, vrms_field_inner(records, "heartbeats", "failed")) {
		add_undelivered(undelivered, records, name, fate, vrms_field_amount(fate, "at_s"));
	}
	return undelivered;
}

json_t *vrms_answer_copies_digest(const json_t *copies)
{
	char *text VRMS_CLEANUP(vrms_freep) = json_dumps(copies, JSON_COMPACT | JSON_SORT_KEYS);

	return json_string(vrms_record_stamp_of(0, VRMS_ALLOCATED(text)).text);
}

static void add_copies(json_t *answer, const json_t *arguments)
{
	json_auto_t *copies = vrms_store_copies(VRMS_DEFINITIONS_FOLDER);
	json_auto_t *digest = vrms_answer_copies_digest(copies);

	if (json_equal(digest, json_object_get(arguments, "copies_digest"))) {
		vrms_field_set_bool(answer, "same_copies", true);
	} else {
		json_object_set(answer, "copies", copies);
	}
}

int vrms_answer_host(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	json_auto_t *status =
	    vrms_field_true(arguments, "no_daemon") ? NULL : vrms_answer_ask_daemon("status");
	json_auto_t *settings = vrms_answer_settings(status != NULL);
	json_auto_t *load = json_load_file(VRMS_LOAD_PATH, 0, NULL);
	const json_t *uri = json_object_get(settings, "hypervisor");
	int64_t drift_end_ms = vrms_now_ms() + DRIFT_UNTIL_MS;
	json_t *answer = vrms_run_within(query_domains, uri, LIBVIRT_MS);
	int64_t now_ms = vrms_now_ms();

	answer = answer ?: json_pack("{s:s}", "no_libvirt", "libvirt does not answer");
	(void)error;
	if (vrms_field_true(arguments, "jobs") && vrms_field_has(answer, "domains")) {
		json_object_set_new(answer, "jobs", vrms_run_within(query_jobs, uri, JOBS_MS));
	}
	if (vrms_field_true(arguments, "probes") && access(VRMS_COROSYNC_PID_FILE, F_OK) == 0) {
		json_object_set_new(answer, "probed",
				    vrms_run_within(vrms_checkup_probe, NULL, PROBES_MS)
					?: json_object());
	}
	vrms_field_copy(answer, settings, "hypervisor");
	/* The journal is read afterwards, so that it has the cause of each of these boots. */
	if (vrms_field_int(arguments, "boots_s") > 0) {
		int64_t since_ms = vrms_wall_ms() - vrms_field_amount(arguments, "boots_s") * 1000;

		json_object_set_new(answer, "boots",
				    vrms_boot_log_read(VRMS_BOOT_LOG_PATH, since_ms));
	}
	if (vrms_field_true(arguments, "losses")) {
		add_failures(answer, vrms_field_text(settings, "journal"));
	}
	vrms_field_set_int(answer, "ipc_buffer_bytes", vrms_ipc_buffer_in_force());
	if (status != NULL) {
		vrms_field_set_int(answer, "unscheduled_s", unscheduled_s());
	}
	json_object_set_new(answer, "checkup", vrms_checkup_offer());
	json_object_set_new(answer, "load", vrms_load_hour(load, now_ms));
	json_object_set_new(answer, "history", vrms_load_history(load, now_ms));
	if (vrms_field_true(arguments, "slots")) {
		json_object_set_new(answer, "slots", vrms_load_slots(load, now_ms));
		/* This tells the balancer that the host's agent is newer than that of VRMS 0.3. */
		vrms_field_set_bool(answer, "agent_refreshes", true);
	}
	vrms_field_set_int(answer, "definitions_s",
			   vrms_store_confirmed_s(VRMS_DEFINITIONS_FOLDER));
	if (geteuid() == 0) { /* Nobody else can read the definitions. */
		add_copies(answer, arguments);
	}
	json_object_set_new(answer, "conflicts",
			    vrms_store_conflicts(VRMS_DEFINITIONS_FOLDER, NULL));
	json_object_set_new(answer, "undelivered", find_undelivered());
	add_drift(answer, uri, status, drift_end_ms - vrms_now_ms());
	add_disk_moves(answer, status);
	add_daemon(answer, status);
	*ret_answer = answer;
	return 0;
}

int vrms_answer_losses(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	json_auto_t *settings = vrms_answer_settings(true);
	json_t *losses = NULL;

	(void)arguments;
	if (vrms_field_has(settings, "error")) {
		return vrms_error_set(error, -EINVAL, "%s", vrms_field_text(settings, "error"));
	}
	int rc = vrms_losses_read(vrms_field_text(settings, "journal"), VRMS_LOSSES_ALL_FILES, NULL,
				  &losses, error);

	if (rc < 0) {
		return rc;
	}
	*ret_answer = json_pack("{s:o}", "losses", losses);
	while (json_dumpb(*ret_answer, NULL, 0, JSON_COMPACT) > VRMS_GATHER_BYTES_MAX) {
		json_array_remove(losses, 0);
	}
	return 0;
}

/* corosync-cmapctl prints lines such as "stats.knet.node2.link0.connected (u8) = 1", sorted by key,
 * so a link's latency follows its "connected".  Source: cmap_keys(7). */
int vrms_answer_links(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = VRMS_CHILD_RUN(LINKS_MS, &result, error, "corosync-cmapctl", "-m", "stats",
				"stats.knet.node");

	(void)arguments;
	if (rc < 0) {
		return rc;
	}
	if (result.exit_code != 0) {
		return vrms_error_set(error, -ENOTCONN, "corosync does not answer");
	}
	json_t *links = json_array();

	for (char *rest = result.output, *line; (line = strsep(&rest, "\n")) != NULL;) {
		json_int_t node, link, value;
		char key[32];

		if (sscanf(line, "stats.knet.node%lld.link%lld.%31s %*s = %lld", &node, &link, key,
			   &value) != 4) {
			continue;
		}
		if (strcmp(key, "connected") == 0) {
			json_array_append_new(links,
					      json_pack("{s:I, s:I, s:b}", "node", node, "link",
							link, "connected", value != 0));
		} else if (strcmp(key, "latency_ave") == 0) {
			vrms_field_set_int(json_array_get(links, json_array_size(links) - 1),
					   "latency_us", value);
		}
	}
	*ret_answer = json_pack("{s:o}", "links", links);
	return 0;
}
