/* The command "vrms storage add".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "cli/maintenance/fence_luns.h"
#include "cli/storage/commands.h"
#include "cli/storage/luns.h"
#include "cli/vm/disks.h"
#include "cli/volume/peers.h"
#include "cluster/devices.h"
#include "common/device.h"
#include "lvm/group.h"

/* Appends the devices from the command line that the group does not have yet to both arrays, and
 * checks that they are unused on all hosts. */
static int choose(struct vrms_task *task, json_t *all, json_t *new)
{
	for (int i = 1; i < task->arg_count; i++) {
		if (!vrms_luns_has(all, task->args[i])) {
			vrms_field_append(all, task->args[i]);
			vrms_field_append(new, task->args[i]);
		}
	}
	int rc = vrms_vg_check_devices(all, task->error);

	if (rc < 0) {
		return rc;
	}
	VRMS_EACH (device, new) {
		rc = vrms_device_check_blank(json_string_value(device), VRMS_LUNS_MIB_MIN,
					     task->error);
		if (rc < 0) {
			return rc;
		}
		rc = vrms_disks_check_unowned(task, json_string_value(device));
		if (rc < 0) {
			return rc;
		}
	}
	return vrms_peers_ask(task,
			      json_pack("{ss ss sO}", "verb", "check", "group", task->args[0],
					"devices", new),
			      true, NULL);
}

/* Compares the labels that the hosts see.  Equal device names on all hosts do not prove that they
 * are the same LUNs. */
static int check_shared(struct vrms_task *task, json_t *devices)
{
	json_t *answers = NULL, *first = NULL;
	int rc = vrms_peers_ask(task, json_pack("{ss sO}", "verb", "labels", "devices", devices),
				true, &answers);

	VRMS_EACH_MEMBER (host, labels, answers) {
		first = first ?: labels;
		if (rc == 0 && (json_object_size(labels) != json_array_size(devices) ||
				!json_equal(labels, first))) {
			rc = vrms_error_set(task->error, -EXDEV,
					    "%s sees other LUNs under these names", host);
		}
	}
	return rc;
}

static int label(const struct vrms_writer *writer, json_t *all, const json_t *new, size_t *count)
{
	for (; *count < json_array_size(new); ++*count) {
		int rc = vrms_luns_label(writer, json_string_value(json_array_get(new, *count)),
					 writer->task->error);

		if (rc < 0) {
			return rc;
		}
	}
	return check_shared(writer->task, all);
}

/* Removes the labels of the first `count` new devices.  Returns false when one of them stays. */
static bool undo_labels(const struct vrms_writer *writer, const json_t *new, size_t count)
{
	bool is_undone = true;

	for (struct vrms_error reason; count-- > 0;) {
		if (vrms_luns_unlabel(writer, json_string_value(json_array_get(new, count)),
				      &reason) < 0) {
			vrms_task_print(writer->task, "notes", "a label stays: %s", reason.text);
			is_undone = false;
		}
	}
	return is_undone;
}

static void undo_lists(struct vrms_task *task, const struct vrms_luns *luns)
{
	const struct vrms_error failure = *task->error;

	if (vrms_luns_store(task, luns->group, luns->listed) < 0) {
		vrms_task_print(task, "notes", "a host may still list the new LUNs: %s",
				task->error->text);
	}
	*task->error = failure;
}

/* The LUNs are fenced before a volume can lie on them, and only after they were found blank,
 * because the reservation would shut out another server that uses one. */
static int join(const struct vrms_writer *writer, const struct vrms_luns *luns, json_t *all)
{
	const char *const *words =
	    json_array_size(luns->members) > 0
		? VRMS_ARGV("vgextend", luns->group)
		: VRMS_ARGV("vgcreate", "--setautoactivation=n", "--systemid=", luns->group);
	struct vrms_task *task = writer->task;
	int rc = vrms_fence_luns_add(task, all);

	if (rc == -ENOTSUP) {
		rc = vrms_task_confirm(task, "a fenced host could write to the group: %s",
				       task->error->text);
	}
	if (rc < 0) {
		return rc;
	}
	/* All hosts store the devices before the group gets them.  The orphans join too, which
	 * finishes the work of a command that was killed. */
	rc = vrms_luns_store(task, luns->group, all);
	if (rc < 0) {
		return rc;
	}
	return vrms_luns_run(writer, luns->group, words,
			     vrms_luns_without(task, all, luns->members));
}

/* The label of a LUN that has joined the group cannot be removed.  So if LVM has failed after it
 * has written the metadata, the hosts keep the new list. */
static int join_or_undo(const struct vrms_writer *writer, const struct vrms_luns *luns, json_t *all,
			const json_t *new)
{
	size_t count = 0;
	int rc = label(writer, all, new, &count);
	bool is_labelled = rc == 0;

	if (is_labelled) {
		rc = join(writer, luns, all);
	}
	if (rc < 0 && undo_labels(writer, new, count) && is_labelled) {
		undo_lists(writer->task, luns);
	}
	return rc;
}

/* Checks that this host sees all of the group, if there is one.  An earlier release or one of LVM's
 * own commands may have marked a LUN as missing that is there again, and that mark is removed. */
static int check_view(const struct vrms_writer *writer, const struct vrms_luns *luns)
{
	if (json_array_size(luns->members) == 0) {
		return vrms_luns_check_no_group(writer->task, luns);
	}
	int rc = luns->lost_count > 0
		     ? 0
		     : vrms_luns_run(writer, luns->group,
				     VRMS_ARGV("vgextend", "--restoremissing", luns->group),
				     luns->marked);

	return rc < 0 ? rc : vrms_writer_check_whole(writer, luns->group);
}

/* Asks about the fence devices whose LUNs VRMS does not change itself. */
static int check_fencing(struct vrms_task *task)
{
	int rc = vrms_managed_vms_open(task);

	for (int i = 1; rc == 0 && task->cib != NULL && i < task->arg_count; i++) {
		const char *path = task->args[i];
		const char *fence = vrms_devices_find_lacking(task->cib, path, "fence_vrms_scsi",
							      vrms_device_is_same);

		if (fence != NULL) {
			rc = vrms_task_confirm(task,
					       "the fence device %s does not name %s, so a fenced "
					       "host could write to it",
					       fence, path);
		}
	}
	return rc;
}

static int add_devices(const struct vrms_writer *writer, const char *group, json_t *all)
{
	struct vrms_task *task = writer->task;
	json_auto_t *new = json_array();
	struct vrms_luns luns;
	int rc = vrms_luns_read(task, group, &luns);

	if (rc < 0) {
		return rc;
	}
	rc = check_view(writer, &luns);
	if (rc < 0) {
		return rc;
	}
	json_array_extend(all, vrms_luns_without(task, luns.listed, luns.others));
	if (json_array_size(all) == 0 && task->arg_count == 1) {
		return vrms_error_set(task->error, -ENOENT,
				      VRMS_VG_UNKNOWN " '%s': name its LUNs to make it", group);
	}
	rc = choose(task, all, new);
	return rc < 0 ? rc : join_or_undo(writer, &luns, all, new);
}

int vrms_storage_work_add(struct vrms_task *task)
{
	struct vrms_writer writer VRMS_CLEANUP(vrms_writer_done) = {0};
	const char *group = task->args[0];
	json_auto_t *all = json_array();
	int rc = vrms_vg_check_name(group, VRMS_VG_NAME_MAX, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = check_fencing(task);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_writer_begin(&writer, task);
	if (rc < 0) {
		return rc;
	}
	rc = add_devices(&writer, group, all);
	if (rc < 0) {
		return rc;
	}
	vrms_task_print(task, "results",
			"%s is a volume group on %zu LUN%s, which every host knows.", group,
			json_array_size(all), json_array_size(all) == 1 ? "" : "s");
	vrms_task_print(task, "notes",
			"exclude these LUNs with global_filter in each host's lvm.conf, as "
			"vrms-storage(8) shows");
	return 0;
}
