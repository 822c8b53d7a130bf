/* The command table of "vrms storage", and its commands for single volumes.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#include "cli/storage/commands.h"
#include "cli/volume/peers.h"
#include "cli/volume/volumes.h"
#include "cli/volume/writer.h"
#include "cli/vm/disks.h"
#include "common/remote_hosts.h"
#include "common/word_list.h"
#include "lvm/call.h"
#include "lvm/domain.h"
#include "lvm/group.h"

enum { MAP_MS = 90000, STEP_BYTES_MIN = 64 << 20 };

struct settings {
	struct vrms_task_options common;
	const char *on;
	bool wipe, mappings;
};

static int work_create(struct vrms_task *task)
{
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	const char *path = task->args[0];
	uint64_t bytes = 0;

	if (vrms_volumes_parse_size(task->args[1], &bytes, task->error) < 0) {
		return -EINVAL;
	}
	int rc = vrms_volumes_create(task, path, bytes, &use);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_volumes_mark_ready(task, path);
	if (rc == 0) {
		vrms_task_print(task, "results", "%s is created as an empty qcow2 disk.", path);
	}
	return rc;
}

static int work_delete(struct vrms_task *task)
{
	const struct settings *settings = task->settings;
	const char *path = task->args[0];
	struct vrms_lv lv;
	int rc = vrms_lv_read(path, &lv, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vms_open(task);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_disks_check_unowned(task, path);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_task_confirm(task, "%s would be deleted for good", path);
	vrms_interrupt_defer();
	if (rc < 0) {
		return rc;
	}
	rc = vrms_volumes_delete(task, path, settings->wipe);
	if (rc == 0) {
		vrms_task_print(task, "results", "%s is deleted.", path);
	}
	return rc;
}

/* A volume stops growing at twice the size that its disk needs, so that one VM with internal
 * snapshots cannot fill the group. */
static int work_extend(struct vrms_task *task)
{
	const char *path = task->args[0];
	json_auto_t *volume = NULL;
	uint64_t disk_bytes = 0;
	int rc = vrms_lvm_volume(path, &volume, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_volumes_disk_bytes(task, path, "qcow2", &disk_bytes);
	if (rc < 0) {
		return rc;
	}
	uint64_t bytes = (uint64_t)vrms_field_int(volume, "bytes");

	if (bytes >= 2 * vrms_lv_bytes_for(disk_bytes)) {
		return vrms_error_set(task->error, -ENOSPC,
				      "%s has twice the size that its disk needs: delete internal "
				      "snapshots, or grow the disk",
				      path);
	}
	bytes = (bytes + MAX(bytes / 10, STEP_BYTES_MIN)) >> 20 << 20;
	rc = vrms_volumes_extend(task, path, bytes);
	if (rc == 0) {
		vrms_task_print(task, "results", "%s is extended to %" PRIu64 " MiB.", path,
				bytes >> 20);
	}
	return rc;
}

/* vrms-backup calls this before it restores a disk of that size onto the volume. */
static int work_prepare(struct vrms_task *task)
{
	uint64_t bytes = 0;

	if (vrms_volumes_parse_size(task->args[1], &bytes, task->error) < 0) {
		return -EINVAL;
	}
	int rc = vrms_lv_check_no_overlay(task->args[0], task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_volumes_check_idle(task, task->args[0]);
	return rc < 0 ? rc : vrms_volumes_extend(task, task->args[0], vrms_lv_bytes_for(bytes));
}

/* Sends a request about the volumes on the command line to this host, or to that of --on. */
static int ask_host(struct vrms_task *task, const char *verb, json_t **ret_answer)
{
	const struct settings *settings = task->settings;
	json_auto_t *request = json_pack("{ss s[]}", "verb", verb, "paths");
	const struct vrms_question question = {"storage", request, MAP_MS, settings->on};

	for (int i = 0; i < task->arg_count; i++) {
		vrms_field_append(json_object_get(request, "paths"), task->args[i]);
	}
	return settings->on == NULL ? vrms_peers_answer(request, ret_answer, task->error)
				    : vrms_gather_one(&question, ret_answer, task->error);
}

static int work_activate(struct vrms_task *task)
{
	json_auto_t *answer = NULL;

	return ask_host(task, "map", &answer);
}

static int work_deactivate(struct vrms_task *task)
{
	json_auto_t *answer = NULL;
	int rc = ask_host(task, "unmap", &answer);

	for (int i = 0; rc == 0 && i < task->arg_count; i++) {
		if (!vrms_field_true(answer, task->args[i])) {
			rc =
			    vrms_error_set(task->error, -EBUSY, "%s",
					   json_string_value(json_object_get(answer, task->args[i]))
					       ?: "a name is not UTF-8");
		}
	}
	return rc;
}

static int work_tidy(struct vrms_task *task)
{
	const struct settings *settings = task->settings;
	json_auto_t *groups = vrms_vg_names();
	int rc = 0;

	/* vrmsd starts this command, which must not keep vrmsd's priority. */
	(void)setpriority(PRIO_PROCESS, 0, 0);
	if (vrms_peers_is_confined()) {
		return vrms_task_spawn(task, VRMS_ARGV(VRMS_UNCONFINED_VRMS, "storage", "tidy",
						       settings->mappings ? "--mappings" : NULL));
	}
	if (settings->mappings) {
		(void)!vrms_lv_unmap_all(NULL); /* The mappings of running VMs stay. */
	}
	/* vrmsd runs this when a host boots, and hundreds of them must not queue for the lock. */
	if (settings->mappings && vrms_remote_is_this_host()) {
		return 0;
	}
	VRMS_EACH (group, groups) {
		int one = vrms_volumes_reclaim(task, json_string_value(group));

		rc = one < 0 ? one : rc;
	}
	return rc;
}

static const struct vrms_param options[] = {
    {"on", VRMS_STRING_IN(struct settings, on), .value = "HOST",
     .shortdesc = "do it on that host, not on this one"},
    {"wipe", VRMS_FLAG_IN(struct settings, wipe),
     .shortdesc = "overwrite the volume with zeros before it is freed"},
    {"mappings", VRMS_FLAG_IN(struct settings, mappings),
     .shortdesc = "also deactivate this host's volumes that are not open"},
    VRMS_OPTION_TIMEOUT(100, "how long to wait for the storage lock, by default 2min"),
    VRMS_OPTION_YES,
    VRMS_OPTION_JSON,
};

/* A host that already knows a group can read and map it while its vrmsd is down. */
static int check_and_work(struct vrms_task *task)
{
	json_t *hosts;

	if (geteuid() != 0) {
		return vrms_error_set(task->error, -EPERM, "only root may use the storage");
	}
	/* The other commands change something before they take the storage's lock, or without it.
	 */
	if (vrms_text_has_word("list show delete extend", " ", task->call->command->name)) {
		vrms_task_end_at_once(task);
	}
	int rc = vrms_vg_is_any() ? 0 : vrms_writer_hosts(task, &hosts);

	return rc < 0 ? rc : task->call->command->work(task);
}

static int run(const struct vrms_call *call, struct vrms_error *error)
{
	return vrms_task_run(call, check_and_work, error);
}

/* clang-format off */
#define ROW(name, function, arguments, names, summary, example_arguments) \
	{#name, arguments, summary, VRMS_OPTIONS(options, struct settings), .takes = names " json", \
	 .run = run, .work = function, .example = "vrms storage " #name example_arguments}

static const struct vrms_command commands[] = {
    ROW(add, vrms_storage_work_add, "GROUP [DEVICE]...", "timeout yes",
	"create a volume group on blank shared LUNs, or add LUNs to one", " vms /dev/mapper/lun1"),
    ROW(list, vrms_storage_work_list, NULL, "", "list the volume groups and their free space", ""),
    ROW(show, vrms_storage_work_show, "GROUP", "",
	"show a group's volumes with their VMs and hosts", " vms"),
    ROW(reduce, vrms_storage_work_reduce, "GROUP DEVICE...", "timeout yes",
	"take empty or lost LUNs out of a group", " vms /dev/mapper/lun2"),
    ROW(remove, vrms_storage_work_remove, "GROUP", "timeout yes", "remove an empty group", " vms"),
    ROW(create, work_create, "VOLUME SIZE", "timeout",
	"create an empty volume, which is named /dev/GROUP/NAME", " /dev/vms/data 40G"),
    ROW(delete, work_delete, "VOLUME", "wipe timeout yes", "delete a volume that no VM uses",
	" /dev/vms/data --wipe"),
    ROW(extend, work_extend, "VOLUME", "timeout", "enlarge a full volume by a tenth",
	" /dev/vms/data"),
    ROW(activate, work_activate, "VOLUME...", "on", "make volumes available as devices on a host",
	" /dev/vms/data"),
    ROW(deactivate, work_deactivate, "VOLUME...", "on", "remove the devices of volumes from a host",
	" /dev/vms/data --on kvm2"),
    ROW(tidy, work_tidy, NULL, "mappings timeout",
	"free the volumes that were deleted or never finished", " --mappings"),
    ROW(prepare, work_prepare, "VOLUME SIZE", "", NULL, ""),
    {NULL},
};
/* clang-format on */

static const struct vrms_command *command_rows(void)
{
	return commands;
}

const struct vrms_command *vrms_storage_rows(void)
{
	static vrms_command_rows *const parts[] = {command_rows, NULL};
	static const struct vrms_command rows[] = {
	    {"storage",
	     .summary = "manage the LVM volume groups on shared LUNs that hold VMs' disks",
	     .parts = parts, .example = "vrms storage list"},
	    {NULL},
	};

	return rows;
}
