/* The commands "vrms storage add" and "vrms storage remove".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/doctor/devices.h"
#include "cli/storage/commands.h"
#include "cli/volume/peers.h"
#include "cli/volume/writer.h"
#include "cli/vm/disks.h"
#include "common/device.h"
#include "common/file.h"
#include "lvm/call.h"
#include "lvm/group.h"

enum {
	PIECE_BYTES = 65536,
	END_BYTES = 8 << 20,
	SAMPLES = 1024,
	SAMPLE_BYTES = 4096,
	DEVICE_BYTES_MIN = 128 << 20,
	LABEL_BYTES = 17 << 20, /* the label and the metadata area */
};

/* Checks that the device holds only zeros.  Both ends are read in full, because labels of all kinds
 * lie there.  Between them only samples are read. */
static int check_blank(const char *path, struct vrms_error *error)
{
	static const char zeros[PIECE_BYTES];
	char piece[PIECE_BYTES];
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	off_t size = vrms_device_forget(path) ? lseek(fd, 0, SEEK_END) : 0;

	if (size < DEVICE_BYTES_MIN) {
		return vrms_error_set(error, -EINVAL, "%s is no block device of 128 MiB or more",
				      path);
	}
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
	for (off_t at = 0; at < size;) {
		bool is_at_end = at < END_BYTES || at >= size - END_BYTES;
		ssize_t got = pread(fd, piece, is_at_end ? sizeof(piece) : SAMPLE_BYTES, at);

		if (got <= 0) {
			return vrms_error_errno(error, got < 0 ? -errno : -EIO, "%s", path);
		}
		if (memcmp(piece, zeros, (size_t)got) != 0) {
			return vrms_error_set(
			    error, -EEXIST,
			    "%s holds something (from %jd KiB on), and is left alone: wipefs names "
			    "what it knows, blkdiscard --zeroout destroys it",
			    path, (intmax_t)at >> 10);
		}
		at = is_at_end ? at + got : MIN(at + size / SAMPLES, size - END_BYTES);
	}
	return 0;
}

static bool has_device(const json_t *devices, const char *path)
{
	VRMS_EACH (device, devices) {
		if (vrms_device_is_same(json_string_value(device), path)) {
			return true;
		}
	}
	return false;
}

/* Sends a request about the group and its devices to every host. */
static int ask_all(struct vrms_task *task, const char *verb, json_t *devices)
{
	json_t *request =
	    json_pack("{ss ss sO*}", "verb", verb, "group", task->args[0], "devices", devices);

	return vrms_peers_ask(task, request, true, NULL);
}

/* Appends the devices from the command line that the group does not have yet to both arrays, and
 * checks that they are unused on all hosts. */
static int choose(struct vrms_task *task, json_t *all, json_t *new)
{
	for (int i = 1; i < task->arg_count; i++) {
		if (!has_device(all, task->args[i])) {
			json_array_append_new(all, json_string(task->args[i]));
			json_array_append_new(new, json_string(task->args[i]));
		}
	}
	int rc = vrms_vg_check_devices(all, task->error);

	if (rc < 0) {
		return rc;
	}
	VRMS_EACH (device, new) {
		rc = check_blank(json_string_value(device), task->error);
		if (rc < 0) {
			return rc;
		}
		rc = vrms_disks_check_unowned(task, json_string_value(device));
		if (rc < 0) {
			return rc;
		}
	}
	return ask_all(task, "check", new);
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

/* Also zeroes the header of the metadata area.  pvremove leaves it behind, and the device would not
 * count as blank again. */
static int unlabel(const struct vrms_writer *writer, const char *path, struct vrms_error *error)
{
	json_auto_t *alone = json_pack("[s]", path);
	uint64_t range[] = {0, LABEL_BYTES};
	int rc = vrms_lvm_run(alone, VRMS_ARGV("pvremove", path), writer->host_lock_fd, error);
	int fd VRMS_CLEANUP(vrms_closep) = rc < 0 ? -1 : open(path, O_WRONLY | O_EXCL | O_CLOEXEC);

	return rc < 0 || (fd >= 0 && ioctl(fd, BLKZEROOUT, range) == 0 && fsync(fd) == 0)
		   ? rc
		   : vrms_error_errno(error, -errno, "%s", path);
}

/* 16 MiB of metadata have room for about 25,000 volumes. */
static int label_one(const struct vrms_writer *writer, const char *path, struct vrms_error *error)
{
	json_auto_t *alone = json_pack("[s]", path);
	/* The check is repeated, because this may be a second path to a device that was just
	 * labelled. */
	int rc = check_blank(path, error);

	return rc < 0 ? rc
		      : vrms_lvm_run(alone, VRMS_ARGV("pvcreate", "--metadatasize=16m", path),
				     writer->host_lock_fd, error);
}

static int label(const struct vrms_writer *writer, json_t *all, const json_t *new, size_t *count)
{
	for (; *count < json_array_size(new); ++*count) {
		int rc = label_one(writer, json_string_value(json_array_get(new, *count)),
				   writer->task->error);

		if (rc < 0) {
			return rc;
		}
	}
	return check_shared(writer->task, all);
}

/* All hosts store the new devices before the group gets them.  If labelling fails, the labels that
 * were written are removed. */
static int label_or_undo(const struct vrms_writer *writer, json_t *all, const json_t *new)
{
	size_t count = 0;
	int rc = label(writer, all, new, &count);

	for (struct vrms_error reason; rc < 0 && count-- > 0;) {
		if (unlabel(writer, json_string_value(json_array_get(new, count)), &reason) < 0) {
			vrms_task_print(writer->task, "notes", "a label stays: %s", reason.text);
		}
	}
	return rc < 0 ? rc : ask_all(writer->task, "store", all);
}

/* Adds every labelled device that has no group yet.  So this also finishes the work of a command
 * that was killed. */
static int join(const struct vrms_writer *writer, const char *group, const json_t *all)
{
	json_auto_t *rows = NULL;
	int rc = vrms_lvm_report(all, "pvs", "pv_name,vg_name", NULL, &rows, writer->task->error);
	bool exists = vrms_field_find(rows, "vg_name", group) != NULL;

	VRMS_EACH (row, rows) {
		const char *path = vrms_field_text(row, "pv_name");

		if (rc == 0 && vrms_field_is(row, "vg_name", "")) {
			rc = vrms_writer_run(writer, group,
					     exists ? VRMS_ARGV("vgextend", group, path)
						    : VRMS_ARGV("vgcreate", "--setautoactivation=n",
								"--systemid=", group, path));
			exists = true;
		}
	}
	return rc;
}

static int check_fencing(struct vrms_task *task)
{
	int rc = vrms_managed_vms_open(task);

	for (int i = 1; rc == 0 && task->cib != NULL && i < task->arg_count; i++) {
		const char *path = task->args[i];
		const char *fence = vrms_devices_find_lacking(task->cib, path, vrms_device_is_same);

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
	int rc = vrms_vg_devices(group, all, task->error);

	if (rc < 0 && (rc != -ENOENT || task->arg_count == 1)) {
		return rc;
	}
	rc = choose(task, all, new);
	if (rc < 0) {
		return rc;
	}
	rc = label_or_undo(writer, all, new);
	return rc < 0 ? rc : join(writer, group, all);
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
	vrms_task_print(task, "results", "%s: a volume group on %zu LUN%s, which every host knows",
			group, json_array_size(all), json_array_size(all) == 1 ? "" : "s");
	vrms_task_print(
	    task, "notes",
	    "keep each host's own LVM off those LUNs by global_filter: vrms-storage(8)");
	return 0;
}

/* vgremove runs without --force, so it also refuses a group that has volumes. */
static int remove_group(const struct vrms_writer *writer, const char *group, const json_t *devices)
{
	struct vrms_task *task = writer->task;
	json_auto_t *rows = NULL;

	VRMS_EACH (device, devices) {
		if (!vrms_device_forget(json_string_value(device))) {
			return vrms_error_set(task->error, -ENODEV, "this host does not see %s",
					      json_string_value(device));
		}
	}
	int rc =
	    vrms_lvm_report(devices, "pvs", "pv_name,vg_name,lv_count", NULL, &rows, task->error);

	if (rc < 0) {
		return rc;
	}
	const json_t *member = vrms_field_find(rows, "vg_name", group);

	if (vrms_lvm_number(member, "lv_count") > 0) {
		return vrms_error_set(task->error, -ENOTEMPTY,
				      "%s still has volumes: vrms storage show %s", group, group);
	}
	rc = member == NULL ? 0 : vrms_writer_run(writer, group, VRMS_ARGV("vgremove", group));
	for (size_t i = 0; rc == 0 && i < json_array_size(rows); i++) {
		rc = unlabel(writer, vrms_field_text(json_array_get(rows, i), "pv_name"),
			     task->error);
	}
	return rc < 0 ? rc : ask_all(task, "store", NULL);
}

int vrms_storage_work_remove(struct vrms_task *task)
{
	struct vrms_writer writer VRMS_CLEANUP(vrms_writer_done) = {0};
	const char *group = task->args[0];
	json_auto_t *devices = json_array();
	int rc = vrms_vg_devices(group, devices, task->error);

	if (rc < 0) {
		return rc;
	}
	if (vrms_task_confirm(task, "the group %s and the labels on its LUNs would go", group) <
	    0) {
		return -ECANCELED;
	}
	rc = vrms_writer_begin(&writer, task);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_peers_ask(task, json_pack("{ss}", "verb", "mappings"), true, NULL);
	if (rc < 0) {
		return rc;
	}
	rc = remove_group(&writer, group, devices);
	if (rc < 0) {
		return rc;
	}
	vrms_task_print(task, "results", "%s: removed; what was not wiped is still on its LUNs",
			group);
	return 0;
}
