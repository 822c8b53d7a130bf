/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/storage/luns.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/volume/peers.h"
#include "common/device.h"
#include "common/file.h"
#include "lvm/call.h"
#include "lvm/group.h"

enum {
	LABEL_BYTES = 17 << 20,  /* the label and the metadata area */
	LABEL_SCAN_BYTES = 2048, /* LVM looks for a label in the first four sectors (pvck(8)) */
	ASK_MS = 90000,
};

bool vrms_luns_has(const json_t *devices, const char *path)
{
	VRMS_EACH (device, devices) {
		if (vrms_device_is_same(json_string_value(device), path)) {
			return true;
		}
	}
	return false;
}

json_t *vrms_luns_without(struct vrms_task *task, const json_t *devices, const json_t *unwanted)
{
	json_t *rest = vrms_task_own(task, json_array());

	VRMS_EACH (device, devices) {
		if (!vrms_luns_has(unwanted, json_string_value(device))) {
			json_array_append(rest, device);
		}
	}
	return rest;
}

/* LVM reports a device under the name that it prefers, which need not be the listed one. */
static const json_t *find_row(const json_t *rows, const char *path)
{
	VRMS_EACH (row, rows) {
		if (vrms_device_is_same(vrms_field_text(row, "pv_name"), path)) {
			return row;
		}
	}
	return NULL;
}

static void sort_in(struct vrms_luns *luns, json_t *device, const json_t *row)
{
	if (row != NULL && vrms_field_is(row, "vg_name", luns->group)) {
		json_array_append(luns->members, device);
		if (vrms_field_is(row, "pv_missing", "missing")) {
			json_array_append(luns->marked, device);
		}
		luns->lost_count =
		    (size_t)vrms_lvm_number(row, "pv_count") - json_array_size(luns->members);
	} else {
		json_array_append(row != NULL && vrms_field_is(row, "vg_name", "") ? luns->orphans
										   : luns->others,
				  device);
	}
}

int vrms_luns_read(struct vrms_task *task, const char *group, struct vrms_luns *ret_luns)
{
	struct vrms_luns luns = {.group = group,
				 .listed = vrms_task_own(task, json_array()),
				 .members = vrms_task_own(task, json_array()),
				 .marked = vrms_task_own(task, json_array()),
				 .orphans = vrms_task_own(task, json_array()),
				 .others = vrms_task_own(task, json_array())};
	json_auto_t *rows = NULL;
	int rc = vrms_vg_devices(group, luns.listed, task->error);

	if (rc == 0) {
		rc = vrms_lvm_report(luns.listed, "pvs", "pv_name,vg_name,pv_missing,pv_count",
				     NULL, &rows, task->error);
	}
	if (rc < 0 && rc != -ENOENT) {
		return rc;
	}
	VRMS_EACH (device, luns.listed) {
		sort_in(&luns, device, find_row(rows, json_string_value(device)));
	}
	*ret_luns = luns;
	return 0;
}

/* LVM does not report a LUN that it cannot read, so its silence does not prove this. */
static bool has_no_label(const char *path)
{
	static const char zeros[LABEL_SCAN_BYTES];
	char start[LABEL_SCAN_BYTES];
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	return fd >= 0 && vrms_device_forget(path) &&
	       read(fd, start, sizeof(start)) == sizeof(start) &&
	       memcmp(start, zeros, sizeof(start)) == 0;
}

int vrms_luns_check_no_group(struct vrms_task *task, const struct vrms_luns *luns)
{
	json_auto_t *request = json_pack("{ss ss}", "verb", "volumes", "group", luns->group);
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};
	int rc =
	    vrms_gather(&(struct vrms_question){"storage", request, ASK_MS}, &hosts, task->error);

	if (rc < 0) {
		return rc;
	}
	VRMS_EACH_REPLY (reply, &hosts) {
		const char *reason = reply->failure;

		if (reply->answer != NULL) {
			return vrms_error_set(
			    task->error, -ESTALE,
			    "%s has a group %s that this host does not see: run \"vrms "
			    "storage add %s\" there first",
			    reply->host, luns->group, luns->group);
		}
		if (json_array_size(luns->listed) == 0 && strstr(reason, VRMS_VG_UNKNOWN) == NULL) {
			return vrms_error_set(task->error, -ESTALE,
					      "%s may have a group %s already: %s", reply->host,
					      luns->group, reason);
		}
	}
	VRMS_EACH (device, luns->others) {
		if (!has_no_label(json_string_value(device))) {
			return vrms_error_set(task->error, -ESTALE,
					      "this host does not see %s, or finds something other "
					      "than the group %s on it",
					      json_string_value(device), luns->group);
		}
	}
	return 0;
}

int vrms_luns_store(struct vrms_task *task, const char *group, json_t *devices)
{
	json_t *request =
	    json_pack("{ss ss sO*}", "verb", "store", "group", group, "devices", devices);

	return vrms_peers_ask(task, request, true, NULL);
}

int vrms_luns_run(const struct vrms_writer *writer, const char *group, const char *const *words,
		  const json_t *devices)
{
	const char *argv[VRMS_LVM_ARGUMENTS_MAX + 1] = {NULL};
	size_t count = 0;

	for (; words[count] != NULL; count++) {
		argv[count] = words[count];
	}
	if (count + json_array_size(devices) > VRMS_LVM_ARGUMENTS_MAX) {
		return vrms_error_set(writer->task->error, -E2BIG,
				      "at most %zu LUNs can be given at once",
				      VRMS_LVM_ARGUMENTS_MAX - count);
	}
	VRMS_EACH (device, devices) {
		argv[count++] = json_string_value(device);
	}
	return json_array_size(devices) == 0 ? 0 : vrms_writer_run(writer, group, argv);
}

/* Also zeroes the header of the metadata area.  pvremove leaves it behind, and the device would not
 * count as blank again. */
int vrms_luns_unlabel(const struct vrms_writer *writer, const char *path, struct vrms_error *error)
{
	json_auto_t *alone = json_pack("[s]", path);
	uint64_t range[] = {0, LABEL_BYTES};
	int rc = vrms_lvm_run(alone, VRMS_ARGV("pvremove", path), writer->host_lock_fd, error);

	if (rc < 0) {
		return rc;
	}
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_WRONLY | O_EXCL | O_CLOEXEC);

	if (fd < 0 || ioctl(fd, BLKZEROOUT, range) < 0 || fsync(fd) < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	return 0;
}

/* 16 MiB of metadata have room for about 25,000 volumes. */
int vrms_luns_label(const struct vrms_writer *writer, const char *path, struct vrms_error *error)
{
	json_auto_t *alone = json_pack("[s]", path);
	/* The check is repeated, because this may be a second path to a device that was just
	 * labelled. */
	int rc = vrms_device_check_blank(path, VRMS_LUNS_MIB_MIN, error);

	if (rc < 0) {
		return rc;
	}
	return vrms_lvm_run(alone, VRMS_ARGV("pvcreate", "--metadatasize=16m", path),
			    writer->host_lock_fd, error);
}
