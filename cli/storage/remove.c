/* The commands "vrms storage reduce" and "vrms storage remove".
 *
 * Both change the metadata first, then remove the labels, and change the hosts' lists last.  So a
 * command that was interrupted is finished by running it again.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "cli/maintenance/fence_luns.h"
#include "cli/storage/commands.h"
#include "cli/storage/luns.h"
#include "cli/volume/peers.h"
#include "cli/volume/volumes.h"
#include "cli/vm/disks.h"
#include "lvm/call.h"
#include "lvm/group.h"

/* Takes the lock, checks that all hosts answer, and reads the view. */
static int begin(struct vrms_task *task, struct vrms_writer *writer, struct vrms_luns *ret_luns)
{
	int rc = vrms_writer_begin(writer, task);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_peers_ask(task, json_pack("{ss}", "verb", "mappings"), true, NULL);
	return rc < 0 ? rc : vrms_luns_read(task, task->args[0], ret_luns);
}

/* Removes the labels of all listed LUNs except those in `rest`, which becomes every host's list. */
static int keep_only(const struct vrms_writer *writer, const struct vrms_luns *luns, json_t *rest)
{
	struct vrms_task *task = writer->task;
	const json_t *leaving =
	    vrms_luns_without(task, vrms_luns_without(task, luns->listed, rest), luns->others);

	VRMS_EACH (device, leaving) {
		int rc = vrms_luns_unlabel(writer, json_string_value(device), task->error);

		if (rc < 0) {
			return rc;
		}
	}
	return vrms_luns_store(task, luns->group, rest);
}

/* ---- reduce */

/* Returns -ENOTEMPTY when a volume has extents on one of the devices.  LVM lists the place of a
 * linear segment as "DEVICE(FIRST EXTENT)". */
static int check_empty(struct vrms_task *task, const struct vrms_luns *luns, const json_t *devices)
{
	json_auto_t *rows = NULL;
	json_auto_t *paths = json_array();
	int rc = vrms_lvm_report(luns->listed, "lvs", "lv_path,devices", luns->group, &rows,
				 task->error);

	VRMS_EACH (row, rows) {
		const char *place = vrms_field_text(row, "devices");

		if (vrms_luns_has(devices,
				  vrms_task_text(task, "%.*s", (int)strcspn(place, "("), place))) {
			json_array_append(paths, json_object_get(row, "lv_path"));
		}
	}
	if (json_array_size(paths) > 0) {
		return vrms_error_set(task->error, -ENOTEMPTY,
				      "volumes still lie on these LUNs: %s",
				      (char *)vrms_task_adopt(task, vrms_lvm_join(paths, "", " ")));
	}
	return rc;
}

/* Checks that the LUNs that this host misses are exactly the named ones, and that no other host
 * sees more of the group.  A lost LUN has no label to identify it, so the LUNs can only be counted.
 */
static int check_lost(struct vrms_task *task, const struct vrms_luns *luns, const json_t *named)
{
	json_t *answers = NULL;

	if (json_array_size(luns->marked) > 0 ||
	    luns->lost_count != json_array_size(luns->others) ||
	    json_array_size(vrms_luns_without(task, luns->others, named)) > 0) {
		return vrms_error_set(task->error, -ENODEV,
				      "this host misses a LUN of %s that is not named here",
				      luns->group);
	}
	int rc = vrms_peers_ask(task, json_pack("{ss ss}", "verb", "labels", "group", luns->group),
				true, &answers);

	/* Release 0.2.0 wants the devices in the request.  This host's list must not stand in for
	 * that host's own, which may have the missing LUN under another name. */
	if (rc == -EREMOTEIO && strstr(task->error->text, "no \"devices\"") != NULL) {
		return vrms_error_wrap(task->error, rc,
				       "upgrade all hosts before you take a lost LUN out");
	}
	if (rc < 0) {
		return rc;
	}
	VRMS_EACH_MEMBER (host, labels, answers) {
		if (json_object_size(labels) > json_array_size(luns->listed) - luns->lost_count) {
			return vrms_error_set(
			    task->error, -ENODEV,
			    "%s sees a LUN of %s that this host misses: run the command there",
			    host, luns->group);
		}
	}
	return 0;
}

/* vgreduce runs without --force, with which it would also remove the volumes of a LUN that has been
 * lost since the check. */
static int drop_lost(const struct vrms_writer *writer, const struct vrms_luns *luns,
		     const json_t *named, const json_t *doomed)
{
	int rc = check_lost(writer->task, luns, named);

	for (size_t i = 0; rc == 0 && i < json_array_size(doomed); i++) {
		rc = vrms_volumes_check_idle(writer->task,
					     json_string_value(json_array_get(doomed, i)));
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_luns_run(writer, luns->group, VRMS_ARGV("lvremove", "--yes"), doomed);
	if (rc < 0) {
		return rc;
	}
	return vrms_writer_run(writer, luns->group,
			       VRMS_ARGV("vgreduce", "--removemissing", luns->group));
}

static int reduce(const struct vrms_writer *writer, const struct vrms_luns *luns,
		  const json_t *named, const json_t *doomed)
{
	struct vrms_task *task = writer->task;
	const json_t *staying = vrms_luns_without(task, luns->members, named);
	const json_t *leaving = vrms_luns_without(task, luns->members, staying);

	if (json_array_size(staying) == 0) {
		return vrms_error_set(task->error, -EINVAL,
				      "this host sees no other LUN of %s; \"vrms storage remove\" "
				      "gives up a whole group",
				      luns->group);
	}
	int rc = check_empty(task, luns, leaving);

	if (rc < 0) {
		return rc;
	}
	rc = luns->lost_count > 0 ? drop_lost(writer, luns, named, doomed)
				  : vrms_writer_check_whole(writer, luns->group);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_luns_run(writer, luns->group, VRMS_ARGV("vgreduce", luns->group), leaving);
	return rc < 0 ? rc : keep_only(writer, luns, vrms_luns_without(task, luns->listed, named));
}

/* Appends the volumes that lie on a lost LUN.  They go with it, so no VM may have them. */
static int list_doomed(struct vrms_task *task, const char *group, json_t *doomed)
{
	json_auto_t *volumes = NULL;
	int rc = vrms_lvm_volumes(group, &volumes, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vms_open(task);
	VRMS_EACH_MEMBER (path, volume, volumes) {
		if (rc == 0 && vrms_field_true(volume, "partial")) {
			vrms_field_append(doomed, path);
			if (vrms_field_is(volume, "tag", "")) {
				rc = vrms_error_set(task->error, -EPERM, "%s was not made by VRMS",
						    path);
			} else {
				rc = vrms_disks_check_unowned(task, path);
			}
		}
	}
	if (rc < 0 && json_array_size(doomed) > 0) {
		return vrms_error_wrap(task->error, rc, "this host misses the LUN of a volume");
	}
	return rc;
}

static int confirm_reduction(struct vrms_task *task, json_t *named, json_t *doomed)
{
	const char *group = task->args[0];
	json_auto_t *listed = json_array();
	int rc = vrms_vg_devices(group, listed, task->error);

	if (rc < 0) {
		return rc;
	}
	for (int i = 1; i < task->arg_count; i++) {
		if (!vrms_luns_has(listed, task->args[i])) {
			return vrms_error_set(task->error, -ENOENT,
					      "%s is not a LUN of %s; see \"vrms storage list\"",
					      task->args[i], group);
		}
		vrms_field_append(named, task->args[i]);
	}
	rc = list_doomed(task, group, doomed);
	if (rc < 0) {
		return rc;
	}
	char *luns VRMS_CLEANUP(vrms_freep) = vrms_lvm_join(named, "", " ");
	char *volumes VRMS_CLEANUP(vrms_freep) = vrms_lvm_join(doomed, " ", "");

	return vrms_task_confirm(task, "%s would be taken out of %s%s%s", luns, group,
				 json_array_size(doomed) > 0
				     ? ", and these volumes would be deleted for good:"
				     : "",
				 volumes);
}

int vrms_storage_work_reduce(struct vrms_task *task)
{
	struct vrms_writer writer VRMS_CLEANUP(vrms_writer_done) = {0};
	json_auto_t *named = json_array();
	json_auto_t *doomed = json_array();
	struct vrms_luns luns;
	int rc = confirm_reduction(task, named, doomed);

	if (rc < 0) {
		return rc;
	}
	rc = begin(task, &writer, &luns);
	if (rc < 0) {
		return rc;
	}
	rc = reduce(&writer, &luns, named, doomed);
	if (rc < 0) {
		return rc;
	}
	VRMS_EACH (device, named) {
		vrms_task_print(task, "results",
				"%s is taken out of %s; data that was not wiped is still on it.",
				json_string_value(device), luns.group);
	}
	rc = vrms_fence_luns_remove(task, named);
	if (rc < 0) {
		return vrms_error_wrap(
		    task->error, rc,
		    "the fence device still has these LUNs (vrms fence remove-lun)");
	}
	return 0;
}

/* ---- remove */

/* vgremove runs without --force, so it also refuses a group that has volumes.  If it skips the
 * group, the labels cannot be removed, and the command fails there. */
static int remove_group(const struct vrms_writer *writer, const char *group)
{
	struct vrms_task *task = writer->task;
	json_auto_t *volumes = NULL;
	int rc = vrms_writer_check_whole(writer, group);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_lvm_volumes(group, &volumes, task->error);
	if (rc < 0) {
		return rc;
	}
	if (json_object_size(volumes) > 0) {
		return vrms_error_set(task->error, -ENOTEMPTY,
				      "%s still has volumes: vrms storage show %s", group, group);
	}
	return vrms_writer_run(writer, group, VRMS_ARGV("vgremove", VRMS_WRITER_IF_WHOLE, group));
}

int vrms_storage_work_remove(struct vrms_task *task)
{
	struct vrms_writer writer VRMS_CLEANUP(vrms_writer_done) = {0};
	const char *group = task->args[0];
	json_auto_t *devices = json_array();
	struct vrms_luns luns;
	int rc = vrms_vg_devices(group, devices, task->error);

	if (rc < 0) {
		return rc;
	}
	if (vrms_task_confirm(task, "the group %s and the labels on its LUNs would be removed",
			      group) < 0) {
		return -ECANCELED;
	}
	rc = begin(task, &writer, &luns);
	if (rc < 0) {
		return rc;
	}
	rc = json_array_size(luns.members) > 0 ? remove_group(&writer, group)
					       : vrms_luns_check_no_group(task, &luns);
	if (rc < 0) {
		return rc;
	}
	rc = keep_only(&writer, &luns, NULL);
	if (rc < 0) {
		return rc;
	}
	vrms_task_print(task, "results",
			"%s is removed; data that was not wiped is still on its LUNs.", group);
	return 0;
}
