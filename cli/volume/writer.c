/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/volume/writer.h"

#include <sys/param.h>
#include <unistd.h>

#include "cluster/gather.h"
#include "common/entropy.h"
#include "common/remote_hosts.h"
#include "common/shut_out_marks.h"
#include "common/xml.h"
#include "lvm/call.h"
#include "lvm/group.h"
#include "lvm/host_lock.h"
#include "quorum/api/ipc.h"

enum {
	WAIT_MS = 120000,
	STEP_MS = 300000,
	WIPE_MS = 23 * 3600000,
	PAUSE_MS_MIN = 5,
	PAUSE_MS_MAX = 500
};

static int ask_vrmsd(struct vrms_task *task, json_t *request, json_t **ret_reply)
{
	vrms_field_set_text(request, "command", "lock");
	int rc = vrms_ipc_ask(json_incref(request), ret_reply, task->error);

	if (rc == -ECONNREFUSED) {
		return vrms_error_wrap(task->error, rc, "volume groups need vrmsd");
	}
	if (rc == -EREMOTEIO) {
		return vrms_error_wrap(task->error, rc, "vrmsd's lock");
	}
	return rc;
}

/* Returns the names of the ring's hosts as a remote host knows them. */
static json_t *list_ring(bool must_be_online)
{
	json_auto_t *hosts = vrms_remote_hosts();
	json_t *names = json_array();

	VRMS_EACH (host, hosts) {
		if (!vrms_field_true(host, "remote") &&
		    (!must_be_online || vrms_field_true(host, "online"))) {
			json_array_append(names, json_object_get(host, "name"));
		}
	}
	return names;
}

int vrms_writer_hosts(struct vrms_task *task, json_t **ret_hosts)
{
	if (vrms_remote_is_this_host()) {
		*ret_hosts = vrms_task_own(task, list_ring(false));
		if (json_array_size(*ret_hosts) == 0) {
			return vrms_error_set(
			    task->error, -ENOTCONN,
			    "this host's vrmsd has not reached a host that runs Corosync");
		}
		return 0;
	}
	json_auto_t *request = json_object();
	json_t *reply = NULL;
	int rc = ask_vrmsd(task, request, &reply);

	*ret_hosts = json_object_get(vrms_task_own(task, reply), "hosts");
	if (rc < 0 || json_array_size(*ret_hosts) > 0) {
		return rc;
	}
	return vrms_error_set(task->error, -ENOTCONN,
			      "this host's vrmsd is not connected to Corosync");
}

/* Collects in `off` the ids of the hosts that are known to be down.  Both a fence and a clean stop
 * set "expected" to "down" (Pacemaker Explained, "Node Status").  Returns -EAGAIN unless this host
 * is a member of Pacemaker's cluster, because the loss of a writer that is not a member would look
 * like a clean stop. */
static int read_cib(struct vrms_task *task, json_int_t self, json_t *off)
{
	struct vrms_task own VRMS_CLEANUP(vrms_task_done) = {.error = task->error,
							     .began_ms = task->began_ms,
							     .is_undoing = task->is_undoing};
	int rc = vrms_task_refresh(&own);
	const struct vrms_cib *cib = own.cib;
	bool is_member = false;

	if (rc < 0) {
		return vrms_error_wrap(task->error, rc, "the storage's lock needs Pacemaker");
	}
	json_array_clear(off);
	VRMS_EACH_NODE (node, cib) {
		json_int_t id =
		    node->kind == VRMS_CIB_NODE_MEMBER ? strtoll(node->id ?: "", NULL, 10) : 0;

		if (id == self) {
			is_member =
			    node->is_online && vrms_xml_has(node->state, "expected", "member");
		} else if (!node->is_online && vrms_xml_has(node->state, "expected", "down")) {
			json_array_append_new(off, json_integer(id));
		}
	}
	if (!is_member) {
		return vrms_error_set(task->error, -EAGAIN,
				      "this host has not joined Pacemaker's cluster");
	}
	return 0;
}

/* Makes one attempt to get the lock.  *reply is vrmsd's last reply, and is replaced.  With -EAGAIN
 * the message says what has to be waited for. */
static int try_lock(struct vrms_writer *writer, json_t *request, json_t **reply)
{
	struct vrms_task *task = writer->task;

	/* A host that is fenced at the storage must not take its host lock, which would keep it
	 * from rejoining. */
	if (access(VRMS_SHUT_OUT_MARK, F_OK) == 0) {
		return vrms_error_set(task->error, -EACCES, "this host is fenced from the storage");
	}
	int rc = *reply == NULL ? ask_vrmsd(task, request, reply) : 0;

	if (rc < 0) {
		return rc;
	}
	if (!vrms_host_lock_take_writer(writer->host_lock_fd)) {
		return vrms_error_set(task->error, -EAGAIN,
				      "another command on this host holds the lock");
	}
	if (!vrms_field_has(request, "writer") || vrms_field_true(*reply, "lost")) {
		rc = read_cib(task, vrms_field_int(*reply, "self"),
			      vrms_field_need(request, "off", json_array));
		vrms_field_copy(request, *reply, "view");
	}
	json_decref(VRMS_TAKE(*reply));
	if (rc < 0) {
		return rc;
	}
	json_object_update_missing_new(request,
				       json_pack("{sI}", "writer",
						 (json_int_t)getpid() << 32 | vrms_entropy()));
	rc = ask_vrmsd(task, request, reply);
	if (rc < 0 || vrms_field_true(*reply, "held")) {
		return rc;
	}
	return vrms_error_set(task->error, -EAGAIN, "%s", vrms_field_text(*reply, "why"));
}

static int64_t lock_limit_ms(const struct vrms_task *task)
{
	return (task->is_undoing ? 0 : task->options.timeout_ms) ?: WAIT_MS;
}

int vrms_writer_ask_ring(struct vrms_task *task, json_t *request)
{
	vrms_interrupt_defer();
	json_auto_t *ring = list_ring(true), *answer = NULL;
	const char *host = json_string_value(json_array_get(ring, 0));
	int64_t timeout_ms = vrms_field_is(request, "verb", "reclaim")
				 ? WIPE_MS
				 : MIN(lock_limit_ms(task) + STEP_MS, WIPE_MS);

	if (vrms_task_own(task, request) == NULL) {
		return vrms_error_set(task->error, -EINVAL, "a name is not UTF-8");
	}
	if (host == NULL) {
		return vrms_error_set(task->error, -ENOTCONN,
				      "this host knows of no online host that runs Corosync");
	}
	vrms_field_set_int(request, "lock_ms", lock_limit_ms(task));
	int rc = vrms_gather_one(&(struct vrms_question){"volume", request, timeout_ms, host},
				 &answer, task->error);

	VRMS_EACH (note, json_object_get(answer, "notes")) {
		vrms_task_print(task, "notes", "%s", json_string_value(note) ?: "");
	}
	return rc;
}

int vrms_writer_begin(struct vrms_writer *writer, struct vrms_task *task)
{
	vrms_interrupt_defer();
	if (vrms_remote_is_this_host()) {
		return vrms_error_set(task->error, -EPERM,
				      "only a host that runs Corosync changes a volume group: run "
				      "this command there");
	}
	int64_t began_ms = vrms_task_elapsed_ms(task);
	int64_t limit_ms = lock_limit_ms(task);
	json_auto_t *request = json_object();
	json_auto_t *reply = NULL;
	int rc = vrms_host_lock_open(task->error);

	if (rc < 0) {
		return rc;
	}
	*writer = (struct vrms_writer){task, rc};
	while ((rc = try_lock(writer, request, &reply)) == -EAGAIN) {
		int64_t waited_ms = vrms_task_elapsed_ms(task) - began_ms;

		vrms_error_wrap(task->error, rc, "waiting for the storage's lock");
		vrms_task_progress(task, "%s", task->error->text);
		if (waited_ms > limit_ms) {
			return vrms_error_wrap(task->error, -ETIMEDOUT, "given up");
		}
		if (vrms_task_sleep(task, MIN(PAUSE_MS_MIN + waited_ms / 8, PAUSE_MS_MAX)) ==
		    -EINTR) {
			return -EINTR;
		}
	}
	return rc;
}

void vrms_writer_done(struct vrms_writer *writer)
{
	json_auto_t *reply = NULL;

	if (VRMS_TAKE(writer->task) != NULL) {
		close(writer->host_lock_fd);
		/* If this request fails, vrmsd notices the release at its next tick. */
		(void)!vrms_ipc_ask(json_pack("{ss}", "command", "lock"), &reply, NULL);
	}
}

static int check_whole(const char *group, const json_t *devices, struct vrms_error *error)
{
	json_auto_t *rows = NULL;
	int rc = vrms_lvm_report(devices, "vgs", "vg_missing_pv_count", group, &rows, error);

	if (rc < 0 || vrms_field_is(json_array_get(rows, 0), "vg_missing_pv_count", "0")) {
		return rc;
	}
	return vrms_error_set(
	    error, -ENODEV,
	    "this host misses a LUN of %s, so it does not change the group; if "
	    "the LUN is there, run \"vrms storage add %s\" on a host that lists it",
	    group, group);
}

int vrms_writer_check_whole(const struct vrms_writer *writer, const char *group)
{
	json_auto_t *devices = json_array();
	int rc = vrms_vg_devices(group, devices, writer->task->error);

	return rc < 0 ? rc : check_whole(group, devices, writer->task->error);
}

int vrms_writer_run(const struct vrms_writer *writer, const char *group, const char *const *args)
{
	json_auto_t *devices = json_array();
	struct vrms_error cause;
	int rc = vrms_vg_devices(group, devices, writer->task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_lvm_run(devices, args, writer->host_lock_fd, writer->task->error);
	/* LVM's own message about a missing LUN recommends commands that bypass the lock. */
	if (rc == -EIO && check_whole(group, devices, &cause) == -ENODEV) {
		return vrms_error_set(writer->task->error, -ENODEV, "%s", cause.text);
	}
	return rc;
}
