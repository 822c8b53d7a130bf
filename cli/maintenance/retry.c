/* "vrms retry", the job with which the DC's vrmsd takes up what Pacemaker has given up.
 *
 * One failed start bars a resource from its host for good (Pacemaker Explained,
 * start-failure-is-fatal), so a VM would stay down after its cause has gone.  A failure-timeout
 * would start it from a disk that is half copied, and would also forget its other failures.  This
 * job therefore clears failed starts itself, by the rule in vrms_failures(7).
 *
 * The job also connects a drained remote host whose standby crm or pcs has ended.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <fnmatch.h>
#include <mntent.h>
#include <sys/param.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "cli/base/task.h"
#include "cli/doctor/check.h"
#include "cli/maintenance/remote_host.h"
#include "cli/maintenance/site_host.h"
#include "cluster/cache.h"
#include "cluster/cib_query.h"
#include "cluster/gather_vm.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/fork_call.h"
#include "common/format.h"
#include "common/parse.h"
#include "common/text.h"
#include "common/word_list.h"
#include "hypervisor/domain_drive.h"
#include "hypervisor/domain_xml.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_hold.h"
#include "quorum/api/vm_message.h"

enum {
	FIRST_PAUSE_S = 15,
	PAUSE_S_MAX = 900,
	DOWN_PAUSE_S_MAX = 40, /* With vrmsd's interval, that is less than a minute. */
	DOUBLINGS_MAX = 6,
	SLOW_START_S = 30,
	UNWRITTEN_MS = 20000,
	ASK_MS = 10000, /* A host whose storage hangs must not hold up the others. */
	READ_MS = 3000,
	CALL_MS = 60000,
};

#define TRIES_PATH "/run/vrms/failed-starts.json"
#define STORAGE_AGENTS \
	"@(SanLun|Filesystem|LVM|LVM-activate|iscsi|*.mount|fence_@(vrms_scsi|scsi|mpath|sbd))"

struct round {
	struct vrms_task *task;
	const struct vrms_cib *cib;
	bool has_down_vm;
	/* {resource: {tries, refused_s, lacked, silent_ms, marks, marked_ms}} for those that do not
	 * run, or are barred from a host. The marks are those of cli/domain/writers.h, and are
	 * unchanged since that monotonic time. */
	json_t *records;
	json_t *silent; /* {storage and host: true} for what is not asked again in this round */
	json_t *due;    /* the ids of the resources that are cleaned up in this round */
};

/* ---- what the CIB says */

static bool has_down_vm(const struct vrms_cib *cib)
{
	VRMS_EACH_VM (vm, cib) {
		if (vrms_cib_host(cib, vm) < 0 && !vrms_cib_is_stopped(cib, vm)) {
			return true;
		}
	}
	return false;
}

/* Returns the date of the resource's last failure in that operation on the node, or 0. */
static int64_t failed_at_s(const struct vrms_cib *cib, int resource, int node,
			   const char *operation)
{
	struct vrms_format name =
	    vrms_format("last-failure-%s#%s_0", vrms_cib_resource(cib, resource)->id, operation);

	return vrms_int_or(vrms_cib_node_attribute(cib, node, name.text), 0, INT64_MAX / 2, 0);
}

/* Returns the date of the failed start that bars the resource from an online node, or 0. */
static int64_t barred_at_s(const struct vrms_cib *cib, int resource, int node)
{
	bool is_barred =
	    vrms_cib_node(cib, node)->is_online && vrms_cib_is_barred(cib, resource, node);

	return is_barred ? failed_at_s(cib, resource, node, "start") : 0;
}

/* Returns the date of the last start that has barred the resource, or 0. */
static int64_t last_barred_s(const struct vrms_cib *cib, int resource)
{
	int64_t last_s = 0;

	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		last_s = MAX(last_s, barred_at_s(cib, resource, node));
	}
	return last_s;
}

/* Returns how long the longest of those starts has taken. */
static int64_t failed_starts_ms(const struct vrms_cib *cib, int resource)
{
	int64_t longest_ms = 0;

	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		VRMS_XML_FOR_EACH (op, vrms_cib_history(cib, resource, node), "lrm_rsc_op") {
			if (vrms_xml_has(op, "operation", "start") &&
			    !vrms_xml_has(op, "rc-code", "0")) {
				longest_ms =
				    MAX(longest_ms, vrms_int_or(vrms_xml_get(op, "exec-time"), 0,
								INT32_MAX, 0));
			}
		}
	}
	return longest_ms;
}

/* crm_resource cleans up a whole group or clone, so Pacemaker must be done with all members. */
static bool is_settled(const struct vrms_cib *cib, int top)
{
	VRMS_EACH_RESOURCE (member, cib) {
		for (int node = 0; member->top == top && node < vrms_cib_node_count(cib); node++) {
			const struct vrms_cib_run run = vrms_cib_run(cib, member_at, node);

			if (run.is_busy || run.is_stuck || run.is_leaving || run.needs_stop ||
			    failed_at_s(cib, member_at, node, "stop") > 0 ||
			    (barred_at_s(cib, member_at, node) > 0 &&
			     !vrms_cib_is_managed(cib, member_at, node))) {
				return false;
			}
		}
	}
	return true;
}

/* ---- the storage of a VM */

/* Returns the length of that beginning of the path which names the storage that can hang.  That is
 * the mount point, or the directory if it lies in the root file system or in /dev. */
static int measure_storage(const char *path)
{
	FILE *mounts = setmntent("/proc/self/mounts", "re");
	size_t longest = 0;

	for (const struct mntent *mount; mounts != NULL && (mount = getmntent(mounts)) != NULL;) {
		size_t length = strlen(mount->mnt_dir);

		if (vrms_starts_with(path, mount->mnt_dir) && path[length] == '/' &&
		    strcmp(mount->mnt_dir, "/dev") != 0) {
			longest = MAX(longest, length);
		}
	}
	if (mounts != NULL) {
		endmntent(mounts);
	}
	return longest > 0 ? (int)longest : (int)((strrchr(path, '/') ?: path) - path);
}

/* Names the storage of all of the VM's images.  The caller frees the result. */
static char *name_storage(const char *xml)
{
	struct vrms_domain_xml *domain VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	int rc = vrms_domain_xml_parse(xml, strlen(xml), "definition", &domain, NULL);
	char *names = vrms_xstrdup("");

	for (size_t i = 0; rc == 0 && i < domain->drive_count; i++) {
		const char *path = domain->drives[i].path;
		struct vrms_format name = vrms_format("<%.*s>", measure_storage(path), path);

		vrms_xappendf(&names, "%s", strstr(names, name.text) == NULL ? name.text : "");
	}
	return names;
}

static json_t *find_record(const struct round *round, int resource)
{
	return json_object_get(round->records, vrms_cib_resource(round->cib, resource)->id);
}

static void note_silence(struct round *round, int vm, const char *place)
{
	vrms_field_set_bool(round->silent, place, true);
	vrms_field_set_int(find_record(round, vm), "silent_ms", vrms_now_ms());
}

/* A file server answers each statfs(2) itself, whereas a read may come from the cache. */
static void touch_file(void *data)
{
	const char *path = *(const char **)data;

	free(vrms_file_load(VRMS_DOMAIN_XML_BYTES_MAX, "%s", path));
	(void)!statfs(path, &(struct statfs){0});
}

/* The definition may lie on the storage too.  Returns -ETIMEDOUT if that hangs. */
static int read_definition(struct round *round, int vm, char **ret_xml)
{
	const char *path = vrms_cib_param(round->cib, vm, VRMS_CIB_NONE, "config") ?: "";
	const struct vrms_format place = vrms_format("<%.*s>", measure_storage(path), path);
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	if (vrms_field_true(round->silent, place.text)) {
		return -ETIMEDOUT;
	}
	if (vrms_fork_call(touch_file, &path, sizeof(path), READ_MS, NULL) == -ETIMEDOUT) {
		note_silence(round, vm, place.text);
		return -ETIMEDOUT;
	}
	if (vrms_text_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &text, NULL, NULL) < 0) {
		return -ENOENT;
	}
	*ret_xml = vrms_domain_eject_cds(text, NULL, NULL) ?: VRMS_TAKE(text);
	return 0;
}

/* Returns a new reference to the host's answer to "fit", or NULL. */
static json_t *ask(struct round *round, int vm, const char *xml, const char *host)
{
	const char *starts = vrms_cib_param(round->cib, vm, VRMS_CIB_NONE, "start_resources");
	json_auto_t *params = vrms_gather_vm_params(round->cib, vm);
	json_auto_t *request =
	    json_pack("{s:s, s:s, s:b, s:b, s:i}", "verb", "fit", "xml", xml, "start_resources",
		      vrms_cib_is_true(starts, false), "writers", true, "timeout_ms", ASK_MS);
	const struct vrms_vm_hosts hosts = {round->cib, vrms_own_name(round->cib), params};
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};
	char *place VRMS_CLEANUP(vrms_freep) = name_storage(xml);

	vrms_xappendf(&place, "%s", host);
	if (request == NULL || vrms_field_true(round->silent, place)) {
		return NULL;
	}
	vrms_gather_vm(&hosts, host, request, &replies);
	const struct vrms_reply *reply = vrms_replies_find(&replies, host);

	if (reply->answer == NULL || (reply->is_direct && !reply->is_self)) {
		note_silence(round, vm, place);
		return NULL;
	}
	return reply->failure == NULL ? json_incref(reply->answer) : NULL;
}

/* Returns the answer of a host from which the VM is barred and which has its disks and networks
 * now, or NULL.  Another resource or the agent may provide them only at the start. */
static json_t *find_fit(struct round *round, int vm, const char *xml)
{
	bool makes_disk = vrms_cib_param(round->cib, vm, VRMS_CIB_NONE, "backingfile") != NULL;

	VRMS_EACH_NODE (node, round->cib) {
		json_auto_t *fit = barred_at_s(round->cib, vm, node_at) > 0
				       ? ask(round, vm, xml, node->name)
				       : NULL;
		bool lacks = (vrms_field_inner(fit, "lacks", "disk") != NULL && !makes_disk) ||
			     vrms_field_inner(fit, "lacks", "network") != NULL;

		if (fit != NULL && (!lacks || !vrms_check_must_be_ready(round->cib, vm, node_at))) {
			return VRMS_TAKE(fit);
		}
	}
	return NULL;
}

/* Returns whether the images have not changed for a while.  No clock of a file server is trusted.
 */
static bool note_marks(json_t *record, const json_t *fit)
{
	json_t *marks = json_object_get(fit, "marks") ?: json_null();

	if (!json_equal(marks, json_object_get(record, "marks"))) {
		json_object_set(record, "marks", marks);
		vrms_field_set_int(record, "marked_ms", vrms_now_ms());
	}
	return vrms_now_ms() - vrms_field_int(record, "marked_ms") >= UNWRITTEN_MS;
}

/* A copy can stall, and one to a block device changes no mark. */
static bool has_writer(struct round *round, int vm, const char *xml)
{
	VRMS_EACH_NODE (node, round->cib) {
		json_auto_t *fit = node->is_online && node->kind != VRMS_CIB_NODE_GUEST
				       ? ask(round, vm, xml, node->name)
				       : NULL;

		if (vrms_field_true(fit, "written")) {
			return true;
		}
	}
	return false;
}

/* The images are watched during the pause too.  Only a start can tell about a VM whose definition
 * this host cannot read, but none is tried while the storage of the definition hangs. */
static bool may_start_now(struct round *round, int vm, json_t *record, bool is_due)
{
	bool runs = vrms_cib_host(round->cib, vm) >= 0;

	if (runs && !is_due) {
		return false;
	}
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = read_definition(round, vm, &xml);

	if (rc < 0) {
		vrms_field_set_bool(record, "lacked", true);
		return is_due && rc != -ETIMEDOUT;
	}
	json_auto_t *fit = find_fit(round, vm, xml);

	if (fit != NULL && !runs && vrms_field_true(record, "lacked")) {
		vrms_field_set_int(record, "tries",
				   0); /* The cause has gone, so no long pause is due. */
	}
	vrms_field_set_bool(record, "lacked", fit == NULL);
	return fit != NULL &&
	       (runs || (note_marks(record, fit) && is_due && !has_writer(round, vm, xml)));
}

/* ---- the clean-up */

static int forget_failed_starts(void *ids, const char *before, char **ret_after,
				struct vrms_error *error)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	int rc = vrms_cib_edit_open(&edit, before, error);

	if (rc < 0) {
		return rc;
	}
	VRMS_XML_FOR_EACH (state, vrms_xml_child(edit.root, "status"), "node_state") {
		VRMS_EACH (id, (json_t *)ids) {
			struct vrms_format name =
			    vrms_format("fail-count-%s#start_0", json_string_value(id));
			xmlNode *count = vrms_xml_search(state, "nvpair", "name", name.text);
			xmlNode *history =
			    vrms_xml_search(state, "lrm_resource", "id", json_string_value(id));

			if (count != NULL && history != NULL) {
				vrms_xml_remove(count);
				vrms_xml_remove(history);
				edit.changed = true;
			}
		}
	}
	return vrms_cib_edit_text(&edit, ret_after, error);
}

static bool stops_nothing(void *context, const struct vrms_action *action)
{
	(void)context;
	return action->kind != VRMS_ACTION_STOP || action->is_device;
}

/* A resource that runs may prefer the host from which it is barred.  One that is down may take the
 * room of a running VM, which would then be stopped for each attempt. */
static int check_harmless(json_t *ids, struct vrms_error *error)
{
	static const struct vrms_effect_policy policy = {stops_nothing,
							 .depth = VRMS_SCHEDULER_PLAN};
	const struct vrms_cib_commit trial = {forget_failed_starts, ids, &policy,
					      .is_dry_run = true};

	return vrms_cib_commit(&trial, error);
}

/* Usually one run of the scheduler answers for all resources.  With --operation, crm_resource
 * leaves a stop alone that has failed since the CIB was read (clear_rsc_failures() in
 * tools/crm_resource_runtime.c). */
static void clean_up(const struct round *round)
{
	struct vrms_error why;
	bool are_harmless =
	    json_array_size(round->due) > 1 && check_harmless(round->due, &why) >= 0;

	VRMS_EACH (element, round->due) {
		json_auto_t *alone = json_pack("[O]", element);
		const char *id = json_string_value(element);

		if ((!are_harmless && check_harmless(alone, &why) < 0) ||
		    VRMS_CHILD_CHECK(CALL_MS, &why, "crm_resource", "--cleanup", "--resource", id,
				     "--operation", "start", "--interval", "0") < 0) {
			vrms_field_set_int(json_object_get(round->records, id), "refused_s",
					   vrms_clock_date_s());
			VRMS_SAY(round->task, "The failed starts of %s stay: %s", id, why.text);
		} else {
			VRMS_SAY(round->task,
				 "The failed starts of %s are cleared, so that it is tried again.",
				 id);
		}
	}
	json_array_clear(round->due);
	(void)!vrms_cache_save(TRIES_PATH, round->records, NULL);
}

/* Pacemaker begins no fail-over while a start is under way.  So one that has kept failing slowly,
 * as when QEMU waits for a silent server, gets a pause that is longer than the start itself. */
static int64_t find_pause_s(const struct round *round, int resource, int64_t tries)
{
	int doublings = (int)MIN(MAX(tries, 0), DOUBLINGS_MAX);
	int64_t taken_s = failed_starts_ms(round->cib, resource) / 1000;

	if (tries > 0 && taken_s >= SLOW_START_S) {
		return MIN(taken_s << (doublings + 1), PAUSE_S_MAX);
	}
	return MIN(FIRST_PAUSE_S << doublings, round->has_down_vm ? DOWN_PAUSE_S_MAX : PAUSE_S_MAX);
}

/* Returns whether the resource needs another round. */
static bool retry(struct round *round, int resource)
{
	const struct vrms_cib *cib = round->cib;
	const struct vrms_cib_resource *row = vrms_cib_resource(cib, resource);
	int64_t failed_s = last_barred_s(cib, resource);
	bool is_vm = vrms_cib_is_vm(cib, resource), is_stopped = vrms_cib_is_stopped(cib, resource);

	if ((failed_s == 0 && !vrms_field_has(round->records, row->id)) ||
	    !is_settled(cib, row->top)) {
		return false;
	}
	if (is_stopped || (failed_s == 0 && vrms_cib_host(cib, resource) >= 0)) {
		json_object_del(round->records, row->id);
	}
	if (failed_s == 0 || is_stopped ||
	    (!is_vm && fnmatch(STORAGE_AGENTS, row->type ?: "", FNM_EXTMATCH) != 0)) {
		return false;
	}
	json_t *record = vrms_field_need(round->records, row->id, json_object);
	/* The clock may have been set back since the boot. */
	bool is_due =
	    llabs(vrms_clock_date_s() - MAX(failed_s, vrms_field_int(record, "refused_s"))) >=
	    find_pause_s(round, resource, vrms_field_int(record, "tries"));

	if (!vrms_param_is_set(vrms_cib_param(cib, resource, VRMS_CIB_NONE, "restoring")) &&
	    (is_vm ? may_start_now(round, resource, record, is_due) : is_due)) {
		vrms_field_add(record, "tries", 1);
		vrms_field_append(round->due, row->id);
	}
	return true;
}

/* A silence is laid to the storage of the VM's top images, although a backing file elsewhere may
 * have caused it.  The VM whose question has timed out therefore comes last in the next round, so
 * that it cannot keep its neighbours down. */
static int compare_turns(const void *one, const void *other, void *round)
{
	int first = *(const int *)one, second = *(const int *)other;
	int64_t first_ms = vrms_field_int(find_record(round, first), "silent_ms");
	int64_t second_ms = vrms_field_int(find_record(round, second), "silent_ms");

	return first_ms == second_ms ? first - second : first_ms < second_ms ? -1 : 1;
}

/* Returns all resources in the order of their turns.  The caller frees the result. */
static int *order_turns(struct round *round)
{
	size_t count = (size_t)vrms_cib_resource_count(round->cib);
	int *turns = vrms_xcalloc(count + 1, sizeof(*turns));

	for (size_t i = 0; i < count; i++) {
		turns[i] = (int)i;
	}
	qsort_r(turns, count, sizeof(*turns), compare_turns, round);
	return turns;
}

/* Returns whether another round is needed. */
static bool run_round(struct vrms_task *task, const struct vrms_cib *cib)
{
	json_auto_t *records = json_load_file(TRIES_PATH, 0, NULL) ?: json_object();
	json_auto_t *silent = json_object(), *due = json_array();
	struct round round = {task, cib, has_down_vm(cib), records, silent, due};
	int *turns VRMS_CLEANUP(vrms_freep) = order_turns(&round);
	int64_t cleaned_ms = vrms_now_ms();
	bool goes_on = false;

	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		if (vrms_cib_is_parked(cib, node) && !vrms_cib_node(cib, node)->is_standby) {
			(void)!vrms_remote_host_reconnect(cib, node, NULL);
			goes_on = true;
		}
	}
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		goes_on = retry(&round, turns[i]) || goes_on;
		if (vrms_now_ms() - cleaned_ms >=
		    ASK_MS) { /* What is due must not wait for storage that hangs. */
			clean_up(&round);
			cleaned_ms = vrms_now_ms();
		}
	}
	clean_up(&round);
	return goes_on;
}

/* The mark goes before the CIB is read, so that a failure in between leads to another run. */
int vrms_command_retry(struct vrms_task *task)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	unlink(VRMS_RETRY_MARK);
	int rc = vrms_cib_query_for_display(&cib, task->error);

	if (rc < 0) {
		return rc == -ENOTCONN ? VRMS_EXIT_OK : rc;
	}
	bool is_in_charge = vrms_cib_has_quorum(cib, false) &&
			    vrms_cib_controller(cib) == vrms_cib_find_node(cib, vrms_own_name(cib));

	return is_in_charge && run_round(task, cib) ? VRMS_EXIT_NOT_SO : VRMS_EXIT_OK;
}
