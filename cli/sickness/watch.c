/* "vrms watch-needs" probes on each host what the VMs need.
 *
 * Each need has a thread, and one more thread reads the CIB and the definitions.  All of them may
 * hang.  The main thread touches no shared storage, and publishes what the others have found.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <stdatomic.h>
#include <unistd.h>

#include "cli/sickness/jobs.h"
#include "cli/sickness/model.h"
#include "cli/sickness/needs.h"
#include "cli/sickness/probes.h"
#include "cluster/cache.h"
#include "cluster/cib_query.h"
#include "cluster/devices.h"
#include "cluster/gather.h"
#include "cluster/node_name.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/format.h"
#include "common/thread.h"
#include "common/word_list.h"
#include "pacemaker/cib_sick.h"
#include "pacemaker/cibadmin.h"
#include "quorum/api/vm_message.h"
#include "quorum/fencing/sbd_conf.h"

enum {
	STACK_BYTES = 1 << 20,
	SURVEY_MS = 30000,           /* An edit of a definition need not change the CIB. */
	REPEAT_MS = 15000,           /* Pacemaker forgets the attribute when it restarts. */
	RESTARTS_MS = 3 * SURVEY_MS, /* A survey that hangs must not leave its verdict in force. */
	SUSPICION_MS = 20000,
	ASK_MS = 5000,
	NEEDS_SHOWN = 2,
	MARK_BYTES_MAX = 64,
};

struct probe {
	char *name;
	struct vrms_need need;
	struct probe *next;
	struct vrms_probe_result last;
};

static atomic_bool is_survey_due;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
	json_t *files;        /* {need: [path]}; the thread of a need ends when it is not listed */
	json_t *former_views; /* those that the last run of this job has left */
	json_t *vms;          /* as in the survey */
	json_t *peers;        /* [the views of another host]; empty unless wants_peers() */
	json_t *restarts;     /* from find_restarts(), or NULL */
	struct probe *probes;
	struct vrms_format host;
	int64_t reads_until_ms, restarts_until_ms;
	bool lacks_storage; /* The storage of some VM is missing on this host. */
	bool is_off;
} locked;

static struct probe **find_probe(const char *name)
{
	struct probe **link = &locked.probes;

	while (*link != NULL && strcmp((*link)->name, name) != 0) {
		link = &(*link)->next;
	}
	return link;
}

static void remove_probe(struct probe *probe)
{
	*find_probe(probe->name) = probe->next;
	free(probe->name);
	free(probe);
}

/* Only the other hosts can tell whether a bridge has no port on purpose, and whether a VM whose
 * storage is missing could start elsewhere. */
static bool wants_peers(const struct vrms_probe_result *result)
{
	return result->lacks_port || result->state == VRMS_NEED_MISSING;
}

static bool have_all_peers_a_port(const char *name)
{
	VRMS_EACH (views, locked.peers) {
		if (!vrms_field_true(json_object_get(views, name), "has_port")) {
			return false;
		}
	}
	return json_array_size(locked.peers) > 0;
}

static void *keep_probing(void *context)
{
	struct probe *probe = context;

	pthread_mutex_lock(&lock);
	while (vrms_field_has(locked.files, probe->name)) {
		json_auto_t *files = json_deep_copy(json_object_get(locked.files, probe->name));
		bool reads = vrms_now_ms() < locked.reads_until_ms;

		probe->need.probe_ms = vrms_now_ms();
		pthread_mutex_unlock(&lock);
		struct vrms_probe_result result = vrms_probe_run(probe->name, files, reads);

		pthread_mutex_lock(&lock);
		if (wants_peers(&result) && !wants_peers(&probe->last)) {
			is_survey_due =
			    true; /* It also finds a file system that Pacemaker has unmounted. */
		}
		probe->last = result;
		if (result.lacks_port && have_all_peers_a_port(probe->name)) {
			result.state = VRMS_NEED_FAILED;
		}
		vrms_need_record(&probe->need, result.state, vrms_now_ms());
		pthread_mutex_unlock(&lock);
		vrms_sleep_ms(VRMS_NEED_PROBE_MS);
		pthread_mutex_lock(&lock);
	}
	remove_probe(probe);
	pthread_mutex_unlock(&lock);
	return NULL;
}

static void start_probe(const char *name)
{
	const json_t *former = json_object_get(locked.former_views, name);
	struct probe *probe = vrms_xcalloc(1, sizeof(*probe));
	const struct vrms_thread_job job = {keep_probing, probe, STACK_BYTES};

	*probe = (struct probe){vrms_xstrdup(name), {vrms_probe_kind(name)}, locked.probes};
	if (former != NULL && vrms_field_int(former, "state") != VRMS_NEED_WORKS) {
		vrms_need_resume(&probe->need, vrms_now_ms());
	}
	json_object_del(locked.former_views, name);
	locked.probes = probe;
	if (vrms_thread_start(&job, NULL, NULL, NULL) < 0) {
		remove_probe(probe); /* The need stays unknown until the next survey. */
	}
}

static void want(const char *name, const char *file)
{
	vrms_field_append(vrms_field_need(locked.files, name, json_array), file);
	if (*find_probe(name) == NULL) {
		start_probe(name);
	}
}

static void follow(const json_t *survey)
{
	pthread_mutex_lock(&lock);
	locked.host = vrms_format("%s", vrms_field_text(survey, "host"));
	locked.is_off = vrms_field_true(survey, "is_off");
	json_decref(locked.vms);
	locked.vms = json_deep_copy(json_object_get(survey, "vms"));
	json_object_clear(locked.files);
	VRMS_EACH_MEMBER (id, vm, json_object_get(survey, "vms")) {
		if (vrms_field_true(vm, "is_stopped")) {
			continue; /* Its storage or network may be gone on purpose. */
		}
		VRMS_EACH_MEMBER (name, need, json_object_get(vm, "needs")) {
			want(name, json_string_value(json_object_get(need, "file")));
		}
	}
	/* No VM moves for this disk, but a host without it may be reset when another one reboots.
	 */
	char *disks VRMS_CLEANUP(vrms_freep) =
	    vrms_field_true(survey, "has_sbd") ? vrms_sbd_conf_copy("SBD_DEVICE") : NULL;

	for (char *rest = disks, *disk; (disk = strsep(&rest, "; ")) != NULL;) {
		if (disk[0] == '/') {
			want(vrms_format(VRMS_PROBE_DEVICE "%s", disk).text, NULL);
		}
	}
	pthread_mutex_unlock(&lock);
}

/* Returns {VM: true} for the VMs that the rule allows to be restarted. */
static json_t *find_restarts(const struct vrms_replies *replies)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	json_t *restarts = json_object();
	struct vrms_error error;

	vrms_task_init(&task, &(struct vrms_task_options){0}, stdout, &error);
	if (vrms_cib_fetch(&text, &error) < 0 ||
	    vrms_cib_read_lean(text, "live CIB", &cib, &error) < 0) {
		return restarts;
	}
	struct vrms_sick_model model = {&task, text, cib, replies};

	vrms_sick_model_build(&model);
	vrms_sickness_allow_restarts(&model.cluster);
	VRMS_EACH_VM (vm, cib) {
		if (model.cluster.vms[vm].may_restart) {
			vrms_field_set_bool(restarts, vrms_cib_resource(cib, vm)->id, true);
		}
	}
	return restarts;
}

/* An old answer still tells how a bridge is meant to be, but not that its host could run a VM. */
static void ask_peers(const struct vrms_cib *cib)
{
	const struct vrms_question question = {"needs", NULL, ASK_MS, .cib = cib,
					       .route = VRMS_VIA_RING};
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};

	pthread_mutex_lock(&lock);
	bool lacks_storage = locked.lacks_storage, is_wanted = lacks_storage;

	for (const struct probe *probe = locked.probes; probe != NULL; probe = probe->next) {
		is_wanted = is_wanted || wants_peers(&probe->last);
	}
	pthread_mutex_unlock(&lock);
	if (is_wanted) {
		vrms_gather(&question, &replies, NULL);
	}
	json_auto_t *peers = json_array();
	json_t *restarts = lacks_storage ? find_restarts(&replies) : NULL;

	VRMS_EACH_REPLY (reply, &replies) {
		json_auto_t *views = json_deep_copy(json_object_get(reply->answer, "views"));

		if (!reply->is_self && json_object_size(views) > 0) {
			json_array_append(peers, views);
		}
	}
	pthread_mutex_lock(&lock);
	json_decref(locked.restarts);
	locked.restarts = restarts;
	locked.restarts_until_ms = vrms_now_ms() + RESTARTS_MS;
	if (!is_wanted || json_array_size(peers) > 0) {
		json_decref(locked.peers);
		locked.peers = VRMS_TAKE(peers);
	}
	pthread_mutex_unlock(&lock);
}

static void renew(json_t *survey)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int node = vrms_cib_query_for_display(&cib, NULL) < 0
		       ? VRMS_CIB_NONE
		       : vrms_cib_find_node(cib, vrms_own_name(cib));

	if (node < 0) {
		return;
	}
	json_auto_t *before = json_incref(json_object_get(survey, "vms"));

	json_object_clear(survey);
	vrms_field_set_text(survey, "host", vrms_cib_node(cib, node)->name);
	if (vrms_cib_sick_is_on(cib)) {
		json_object_set_new(survey, "vms", vrms_needs_of_vms(cib, node, before));
		vrms_field_set_bool(survey, "has_sbd", vrms_devices_has_sbd(cib));
	}
	vrms_cache_write(VRMS_SICK_CACHE_VMS, survey);
	vrms_field_set_bool(survey, "is_off", !vrms_cib_sick_is_on(cib));
	follow(survey);
	ask_peers(cib);
}

static struct vrms_format read_mark(void)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(MARK_BYTES_MAX, VRMS_NEEDS_MARK);

	return vrms_format("%s", text ?: "");
}

static void *keep_surveying(void *survey)
{
	for (;;) {
		struct vrms_format mark = read_mark();

		is_survey_due = false;
		renew(survey);
		const struct vrms_deadline next = vrms_deadline_in(NULL, SURVEY_MS);

		while (vrms_deadline_pause(&next, VRMS_NEED_PROBE_MS) && !is_survey_due &&
		       vrms_text_is(read_mark().text, mark.text)) {
		}
	}
	return NULL;
}

static const char *describe(enum vrms_need_kind kind, enum vrms_need_state state)
{
	if (state == VRMS_NEED_MISSING) {
		return kind == VRMS_NEED_STORAGE ? "lacks the VMs' data" : "is missing";
	}
	return kind == VRMS_NEED_NETWORK ? "has no uplink" : "hangs or gives errors";
}

static bool has_storage_in(const json_t *vm, enum vrms_need_state state)
{
	VRMS_EACH_MEMBER (name, need, json_object_get(vm, "needs")) {
		const struct probe *probe = *find_probe(name);

		if (probe != NULL && probe->need.kind == VRMS_NEED_STORAGE &&
		    (vrms_field_true(need, "vital") || vrms_starts_with(name, VRMS_PROBE_DEVICE)) &&
		    vrms_need_view(&probe->need, vrms_now_ms()).state == state) {
			return true;
		}
	}
	return false;
}

/* Writes or removes VRMS_SICK_STORAGE_MARK.  Returns whether the storage of any VM fails. */
static bool mark_vms(void)
{
	char *ids VRMS_CLEANUP(vrms_freep) = vrms_xstrdup("");
	const json_t *restarts = vrms_now_ms() < locked.restarts_until_ms ? locked.restarts : NULL;
	bool storage_fails = false, lacks_storage = false;

	VRMS_EACH_MEMBER (id, vm, locked.vms) {
		if (has_storage_in(vm, VRMS_NEED_FAILED)) {
			storage_fails = true;
		} else if (has_storage_in(vm, VRMS_NEED_MISSING)) {
			lacks_storage = true;
			if (vrms_field_true(restarts, id)) {
				vrms_xappendf(&ids, "%s ", id);
			}
		}
	}
	if (lacks_storage && !locked.lacks_storage) {
		is_survey_due = true;
	}
	locked.lacks_storage = lacks_storage;
	if (ids[0] == '\0') {
		unlink(VRMS_SICK_STORAGE_MARK);
	} else {
		(void)!vrms_file_write_text(VRMS_SICK_STORAGE_MARK, ids, 0644, NULL);
	}
	return storage_fails;
}

/* Stores the states of the needs, and returns the value for the node attribute. */
static struct vrms_format store_views(void)
{
	json_auto_t *stored = json_object();
	json_auto_t *faults = json_array();
	json_t *views = vrms_field_need(stored, "views", json_object);
	bool is_recovering = false, storage_fails = mark_vms();

	for (const struct probe *probe = locked.probes; probe != NULL; probe = probe->next) {
		struct vrms_need_view view = vrms_need_view(&probe->need, vrms_now_ms());
		const char *fault = describe(probe->need.kind, view.state);

		if (!vrms_field_has(locked.files, probe->name)) {
			continue;
		}
		json_object_set_new(views, probe->name,
				    json_pack("{s:i, s:I, s:b}", "state", (int)view.state, "for_ms",
					      (json_int_t)view.for_ms, "has_port",
					      probe->last.has_port));
		if (view.state < VRMS_NEED_UNKNOWN) {
			vrms_field_append(faults, vrms_format("%s %s", probe->name, fault).text);
		}
		is_recovering = is_recovering || view.state == VRMS_NEED_RECOVERING;
	}
	vrms_cache_write(VRMS_SICK_CACHE_VIEWS, stored);
	if (json_array_size(faults) == 0) {
		return vrms_format("%s", is_recovering ? VRMS_CIB_RECOVERING : "");
	}
	return vrms_format("%s%s", vrms_format_list(faults, NEEDS_SHOWN).text,
			   storage_fails && vrms_now_ms() < locked.reads_until_ms
			       ? VRMS_CIB_IO_ERRORS
			       : "");
}

/* A file server may answer for a directory and fail each read.  But a read takes delegations from
 * the guest's host and flushes its cache, so the images are read only after I/O errors. */
static void update_suspicion(void)
{
	if (unlink(VRMS_IO_ERROR_MARK) == 0 || strstr(read_mark().text, VRMS_NEEDS_READ) != NULL) {
		locked.reads_until_ms = vrms_now_ms() + SUSPICION_MS;
	}
}

/* Returns when the cluster property is off and the attribute is deleted. */
static void keep_publishing(void)
{
	struct vrms_format published = {""};
	int64_t due_ms = 0;

	for (bool is_off = false; !is_off || due_ms != INT64_MAX;) {
		vrms_sleep_ms(VRMS_NEED_PROBE_MS);
		pthread_mutex_lock(&lock);
		struct vrms_format host = locked.host, value = store_views();

		is_off = locked.is_off;
		update_suspicion();
		pthread_mutex_unlock(&lock);
		due_ms = strcmp(value.text, published.text) != 0 ? 0 : due_ms;
		if (host.text[0] != '\0' && vrms_now_ms() >= due_ms &&
		    vrms_sick_set_attribute(host.text, VRMS_CIB_SICK, value.text, NULL) == 0) {
			published = value;
			due_ms = value.text[0] != '\0' ? vrms_now_ms() + REPEAT_MS : INT64_MAX;
		}
	}
}

int vrms_command_watch_needs(struct vrms_task *task)
{
	/* The first survey may hang, so the probes begin with the needs of the last run. */
	json_t *survey = vrms_cache_read(VRMS_SICK_CACHE_VMS, INT64_MAX) ?: json_object();
	json_t *former = vrms_task_own(task, vrms_cache_read(VRMS_SICK_CACHE_VIEWS, SURVEY_MS));
	const struct vrms_thread_job job = {keep_surveying, survey, STACK_BYTES};

	xmlInitParser();
	locked.files = json_object();
	locked.peers = json_array();
	locked.former_views = json_object_get(former, "views");
	follow(survey);
	int rc = vrms_thread_start(&job, NULL, NULL, task->error);

	if (rc < 0) {
		return rc;
	}
	keep_publishing();
	_exit(VRMS_EXIT_OK); /* The other threads still use the libraries. */
}
