/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/volume/peers.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "cli/volume/writer.h"
#include "cluster/cib_query.h"
#include "cluster/verbs.h"
#include "common/host.h"
#include "common/remote_hosts.h"
#include "lvm/call.h"
#include "lvm/domain.h"
#include "lvm/group.h"
#include "lvm/mapping.h"

enum { ASK_MS = 90000 };

bool vrms_peers_is_confined(void)
{
	return prctl(PR_CAPBSET_READ, CAP_SYS_ADMIN) == 0 && getenv("VRMS_UNCONFINED") == NULL &&
	       vrms_host_has_systemd();
}

/* Maps the volumes in "paths". */
static int map(const json_t *request, json_t *answer, struct vrms_error *error)
{
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_leave) = {0};
	struct vrms_lv lv;

	(void)answer;
	VRMS_EACH (row, json_object_get(request, "paths")) {
		const char *path = json_string_value(row) ?: "";
		int rc = vrms_lv_read(path, &lv, error);

		if (rc < 0) {
			return rc;
		}
		rc = vrms_lv_use_add(&use, path, error);
		if (rc < 0) {
			return rc;
		}
	}
	return vrms_lv_use_map(&use, VRMS_LV_READY, error);
}

/* Maps the volumes that the definition "xml" needs. */
static int map_domain(const json_t *request, json_t *answer, struct vrms_error *error)
{
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_leave) = {0};

	(void)answer;
	return vrms_lv_use_for_start(&use, vrms_field_text(request, "xml"), error);
}

/* Unmaps the volumes in "paths".  The answer has true for each path that is unmapped, and the
 * reason for each other one. */
static int unmap(const json_t *request, json_t *answer, struct vrms_error *error)
{
	VRMS_EACH (row, json_object_get(request, "paths")) {
		const char *path = json_string_value(row) ?: "";

		json_object_set_new(answer, path,
				    vrms_lv_unmap(path, VRMS_LV_UNMAP_MS, error) == 0
					? json_true()
					: vrms_json_message("%s", error->text));
	}
	return 0;
}

/* Gives the mapping of the volume "path" its present size. */
static int refresh(const json_t *request, json_t *answer, struct vrms_error *error)
{
	(void)answer;
	return vrms_lv_refresh(vrms_field_text(request, "path"), error);
}

/* Answers with the result of vrms_lv_mappings(). */
static int report_mappings(const json_t *request, json_t *answer, struct vrms_error *error)
{
	json_auto_t *mappings = NULL;
	int rc = vrms_lv_mappings(&mappings, error);

	(void)request;
	json_object_update(answer, mappings);
	return rc;
}

/* Answers with the result of vrms_lvm_volumes() for the "group". */
static int report_volumes(const json_t *request, json_t *answer, struct vrms_error *error)
{
	json_auto_t *volumes = NULL;
	int rc = vrms_lvm_volumes(vrms_field_text(request, "group"), &volumes, error);

	json_object_update(answer, volumes);
	return rc;
}

/* Checks that the "devices" are free to join the "group".  O_EXCL fails on a device that is
 * mounted, is a path of a multipath device, or is part of anything else (open(2)). */
static int check_free(const json_t *request, json_t *answer, struct vrms_error *error)
{
	const char *group = vrms_field_text(request, "group");
	json_auto_t *known = json_array();
	json_auto_t *folder = json_sprintf("/dev/%s", group);

	(void)answer;
	if (vrms_vg_devices(group, known, NULL) < 0 &&
	    access(json_string_value(folder), F_OK) == 0) {
		return vrms_error_set(error, -EEXIST, "/dev/%s exists: take another name", group);
	}
	VRMS_EACH (device, json_object_get(request, "devices")) {
		const char *path = json_string_value(device) ?: "";
		int fd = open(path, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);

		if (fd < 0) {
			return vrms_error_errno(error, -errno, "%s", path);
		}
		close(fd);
	}
	return 0;
}

/* Answers with {UUID: group} for the LVM labels on the "devices" or, without those, on the devices
 * that this host lists for the "group". */
static int report_labels(const json_t *request, json_t *answer, struct vrms_error *error)
{
	json_auto_t *devices = json_array();
	json_auto_t *rows = NULL;
	int rc = json_array_extend(devices, json_object_get(request, "devices")) == 0
		     ? vrms_vg_check_devices(devices, error)
		     : vrms_vg_devices(vrms_field_text(request, "group"), devices, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_lvm_report(devices, "pvs", "pv_uuid,vg_name,pv_missing", NULL, &rows, error);

	VRMS_EACH (row, rows) {
		if (!vrms_field_is(row, "pv_missing", "missing") &&
		    !vrms_field_is(row, "pv_missing", "1")) {
			vrms_field_set_text(answer, vrms_field_text(row, "pv_uuid"),
					    vrms_field_text(row, "vg_name"));
		}
	}
	return rc;
}

/* Stores on this host that the "group" consists of the "devices". */
static int store(const json_t *request, json_t *answer, struct vrms_error *error)
{
	(void)answer;
	return vrms_vg_store(vrms_field_text(request, "group"), json_object_get(request, "devices"),
			     error);
}

static const struct vrms_verb handlers[] = {
    {"map", map},           {"unmap", unmap},
    {"refresh", refresh},   {"mappings", report_mappings},
    {"check", check_free},  {"labels", report_labels},
    {"store", store},       {"volumes", report_volumes},
    {"domain", map_domain},
};

static int answer_unconfined(const json_t *request, json_t **ret_answer, struct vrms_error *error)
{
	const struct vrms_question question = {"storage", request, ASK_MS, vrms_host_name(),
					       .route = VRMS_VIA_SYSTEMD};
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};

	vrms_gather(&question, &replies, NULL);
	if (replies.rows->failure != NULL) {
		return vrms_error_set(error, -EIO, "%s", replies.rows->failure);
	}
	*ret_answer = json_incref(replies.rows->answer);
	return 0;
}

int vrms_peers_answer(const json_t *request, json_t **ret_answer, struct vrms_error *error)
{
	json_auto_t *hosts =
	    vrms_field_true(request, "lacks_relay_key") ? vrms_remote_hosts() : NULL;

	/* That host would free a volume without having asked the remote hosts. */
	if (hosts != NULL) {
		return vrms_error_set(error, -ENOKEY,
				      "the host that asks has no " VRMS_REMOTE_RELAY_KEY_PATH
				      ": run \"vrms node add\" for it on this host");
	}
	if (vrms_peers_is_confined()) {
		return answer_unconfined(request, ret_answer, error);
	}
	const struct vrms_verb *verb =
	    VRMS_VERB_FIND(handlers, vrms_field_text(request, "verb"), error);

	if (verb == NULL) {
		return -ENOSYS;
	}
	return vrms_verb_run(verb, request, ret_answer, error);
}

/* vm-watch's list of the remote hosts may be missing or late, so the CIB says who had to answer. */
static int check_remote_hosts(const json_t *answers, bool needs_all, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (!vrms_remote_has_relay_key()) {
		return 0;
	}
	if (vrms_cib_query_for_display(&cib, error) < 0) {
		if (needs_all) {
			return vrms_error_wrap(error, -EHOSTDOWN, "the remote hosts are not known");
		}
		return 0;
	}
	VRMS_EACH_NODE (node, cib) {
		if (node->kind == VRMS_CIB_NODE_REMOTE && (needs_all || node->is_online) &&
		    !vrms_field_has(answers, node->name)) {
			return vrms_error_set(error, -EHOSTDOWN, "%s is offline", node->name);
		}
	}
	return 0;
}

int vrms_peers_ask(struct vrms_task *task, json_t *request, bool needs_all, json_t **ret_answers)
{
	json_t *answers = vrms_task_own(task, json_object()), *listed = NULL;
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};

	vrms_task_own(task, request);
	if (ret_answers != NULL) {
		*ret_answers = answers;
	}
	int rc = vrms_writer_hosts(task, &listed);

	if (rc < 0) {
		return rc;
	}
	vrms_field_set_bool(request, "lacks_relay_key", !vrms_remote_has_relay_key());
	rc =
	    vrms_gather(&(struct vrms_question){"storage", request, ASK_MS}, &replies, task->error);
	VRMS_EACH_REPLY (reply, &replies) {
		if (replies.alone != NULL ||
		    json_object_set(answers, reply->host, reply->answer) < 0) {
			rc = vrms_error_set(task->error, -EREMOTEIO, "%s: %s", reply->host,
					    replies.alone ?: reply->failure);
		}
	}
	VRMS_EACH (name, listed) {
		if (rc == 0 && needs_all && !vrms_field_has(answers, json_string_value(name))) {
			return vrms_error_set(task->error, -EHOSTDOWN, "%s is offline",
					      json_string_value(name));
		}
	}
	return rc < 0 ? rc : check_remote_hosts(answers, needs_all, task->error);
}
