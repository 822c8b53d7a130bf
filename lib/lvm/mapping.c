/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lvm/mapping.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/child.h"
#include "common/device.h"
#include "common/field.h"
#include "common/file.h"
#include "lvm/call.h"
#include "lvm/group.h"
#include "lvm/host_lock.h"

bool vrms_lv_use_has(const struct vrms_lv_use *use, const char *path)
{
	return vrms_field_lists(use->paths, path);
}

int vrms_lv_use_add(struct vrms_lv_use *use, const char *path, struct vrms_error *error)
{
	if (!vrms_lv_is(path) || vrms_lv_use_has(use, path)) {
		return 0;
	}
	if (use->paths == NULL) {
		use->host_lock_fd = vrms_host_lock_open(error);
		if (use->host_lock_fd < 0) {
			return use->host_lock_fd;
		}
		use->paths = json_array();
	}
	vrms_field_append(use->paths, path);
	return vrms_host_lock_share_volume(use->host_lock_fd, path, error);
}

/* Returns the wwid of a SCSI disk or of a multipath device's paths, or NULL.  The caller frees it.
 */
static char *read_wwid(dev_t device)
{
	glob_t found VRMS_CLEANUP(globfree) =
	    vrms_glob(GLOB_BRACE, "/sys/dev/block/%u:%u/{,slaves/*/}device/wwid", major(device),
		      minor(device));

	return found.gl_pathc > 0 ? vrms_file_load(PATH_MAX, "%s", found.gl_pathv[0]) : NULL;
}

/* A device that is missing may be any LUN. */
static bool may_be_same_lun(const char *path, const char *other_path)
{
	struct stat one, other;

	if (stat(path, &one) < 0 || stat(other_path, &other) < 0 || one.st_rdev == other.st_rdev) {
		return true;
	}
	char *wwid VRMS_CLEANUP(vrms_freep) = read_wwid(one.st_rdev);
	char *other_wwid VRMS_CLEANUP(vrms_freep) = read_wwid(other.st_rdev);

	return wwid != NULL && other_wwid != NULL && strcmp(wwid, other_wwid) == 0;
}

/* A group on the host's own disks, or in a guest's LUN, may have the name of a shared one.  In
 * doubt a mapping counts as ours, because a volume is freed when no host maps it. disks: the
 * kernel's names of the devices below the mapping, separated by commas. */
static bool lies_on_group(const char *path, char *disks)
{
	json_auto_t *devices = json_array();
	struct vrms_lv lv;

	if (disks[0] == '\0' || !vrms_lv_parse(path, &lv) ||
	    vrms_vg_devices(lv.group, devices, NULL) < 0) {
		return true;
	}
	while (disks != NULL) {
		char disk[PATH_MAX];

		(void)snprintf(disk, sizeof(disk), "/dev/%s", strsep(&disks, ","));
		VRMS_EACH (device, devices) {
			if (may_be_same_lun(disk, json_string_value(device))) {
				return true;
			}
		}
	}
	return false;
}

/* Any mapping can have a volume's name, such as a multipath device with an alias.  LVM begins the
 * UUIDs of its own with "LVM-" (build_dm_uuid()). */
static void take_mapping(char *line, json_t *mappings)
{
	bool is_open = strtol(strsep(&line, ":"), NULL, 10) != 0;
	const char *uuid = strsep(&line, ":");
	char *disks = strsep(&line, ":");
	json_auto_t *name = line != NULL ? vrms_lv_path_of(line) : NULL;
	const char *path = json_string_value(name);

	if (path != NULL && strncmp(uuid, "LVM-", strlen("LVM-")) == 0 && vrms_lv_is(path) &&
	    lies_on_group(path, disks)) {
		json_object_set_new(mappings, path, json_boolean(is_open));
	}
}

static int list_mappings(int64_t timeout_ms, json_t **ret_mappings, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	if (VRMS_CHILD_RUN(timeout_ms, &result, error, "dmsetup", "info", "-c", "--noheadings",
			   "--separator=:", "-o", "open,uuid,blkdevs_used,name") < 0) {
		return -EIO;
	}
	if (result.exit_code != 0) {
		return vrms_error_set(error, -EIO, "dmsetup: %.*s",
				      (int)strcspn(result.errors, "\n"), result.errors);
	}
	*ret_mappings = json_object();
	for (char *rest = result.output, *line; (line = strsep(&rest, "\n")) != NULL;) {
		take_mapping(line, *ret_mappings);
	}
	return 0;
}

int vrms_lv_mappings(json_t **ret_mappings, struct vrms_error *error)
{
	return list_mappings(VRMS_LV_UNMAP_MS, ret_mappings, error);
}

/* This uses dmsetup, because lvchange hangs without the LUNs and does not know a volume that has
 * been removed.
 * retries: udev opens a device for a moment after its last writer has closed it. */
static int remove_mapping(const struct vrms_lv *lv, bool retries, int64_t timeout_ms,
			  struct vrms_error *error)
{
	if (VRMS_CHILD_CHECK(timeout_ms, error, "dmsetup", "remove", lv->mapping,
			     retries ? "--retry" : NULL) < 0) {
		return vrms_error_wrap(error, -EBUSY, "/dev/%s/%s is in use", lv->group, lv->name);
	}
	return 0;
}

int vrms_lv_unmap(const char *path, int64_t timeout_ms, struct vrms_error *error)
{
	int fd VRMS_CLEANUP(vrms_closep) = vrms_host_lock_open(error);
	json_auto_t *mappings = NULL;
	struct vrms_lv lv;
	int rc = fd < 0 ? fd : vrms_lv_read(path, &lv, error);

	if (rc < 0) {
		return rc;
	}
	if (!vrms_host_lock_own_volume(fd, path)) {
		return vrms_error_set(error, -EBUSY, "%s is in use by a command", path);
	}
	rc = list_mappings(timeout_ms, &mappings, error);
	if (json_object_get(mappings, path) == NULL) {
		return rc;
	}
	return remove_mapping(&lv, true, timeout_ms, error);
}

int vrms_lv_unmap_all(struct vrms_error *error)
{
	json_auto_t *mappings = NULL;
	int rc = vrms_vg_is_any() ? vrms_lv_mappings(&mappings, error) : 0;

	VRMS_EACH_MEMBER (path, is_open, mappings) {
		if (json_is_true(is_open)) {
			rc = vrms_error_set(error, -EBUSY, "%s is open", path);
			continue;
		}
		int one = vrms_lv_unmap(path, VRMS_LV_UNMAP_MS, error);

		rc = one < 0 ? one : rc;
	}
	return rc;
}

/* Returns true when the old mapping stays because somebody uses it. */
static bool drop_old_mapping(const struct vrms_lv_use *use, const char *path,
			     const struct vrms_lv *lv)
{
	if (access(path, F_OK) < 0) {
		return false;
	}
	json_auto_t *mappings = NULL;
	bool stays = !vrms_host_lock_own_volume(use->host_lock_fd, path) ||
		     vrms_lv_mappings(&mappings, NULL) < 0 ||
		     json_object_get(mappings, path) == NULL ||
		     remove_mapping(lv, false, VRMS_LV_UNMAP_MS, NULL) < 0;

	return vrms_host_lock_share_volume(use->host_lock_fd, path, NULL) < 0 || stays;
}

/* lvchange checks the tag in the same reading of the metadata from which it maps the volume.  A
 * failure is repeated once, for the reason given at vrms_lvm_report(). */
static int change(const struct vrms_lv_use *use, const json_t *devices, const char *tag,
		  const char *how, struct vrms_error *error)
{
	char *paths VRMS_CLEANUP(vrms_freep) = vrms_lvm_join(use->paths, "lv_path=", " || ");
	json_auto_t *choice = json_sprintf("lv_tags={%s} && (%s)", tag, paths ?: "");
	const char *const *arguments =
	    VRMS_ARGV("lvchange", how, "--select", json_string_value(choice));
	int rc = vrms_lvm_run(devices, arguments, use->host_lock_fd, error);

	return rc == -EIO ? vrms_lvm_run(devices, arguments, use->host_lock_fd, error) : rc;
}

/* lvchange also succeeds when it selects nothing, so the devices themselves are checked. */
static int check_mapped(const struct vrms_lv_use *use, struct vrms_error *error)
{
	VRMS_EACH (path, use->paths) {
		if (!vrms_device_forget(json_string_value(path))) {
			return vrms_error_set(error, -ENOENT,
					      "the volume %s is removed, not finished, or on a LUN "
					      "that this host does not see",
					      json_string_value(path));
		}
	}
	return 0;
}

/* Collects the devices of the volumes' groups, and removes the volumes' old mappings.
 * Returns 1 when an old mapping stays, 0 when none does, or a negative errno. */
static int prepare_mapping(const struct vrms_lv_use *use, json_t *devices, struct vrms_error *error)
{
	json_auto_t *groups = json_object();
	bool has_old = false;

	VRMS_EACH (path, use->paths) {
		struct vrms_lv lv;
		int rc = vrms_lv_read(json_string_value(path), &lv, error);

		if (rc < 0) {
			return rc;
		}
		if (!vrms_field_has(groups, lv.group)) {
			rc = vrms_vg_devices(lv.group, devices, error);
		}
		json_object_set_new(groups, lv.group, json_true());
		has_old = drop_old_mapping(use, json_string_value(path), &lv) || has_old;
		if (rc < 0) {
			return rc;
		}
	}
	return has_old;
}

/* Returns a descriptor that holds the gates of these volumes, or a negative errno. */
static int enter_gates(const json_t *paths, bool is_alone, struct vrms_error *error)
{
	int fd = vrms_host_lock_open(error);

	if (fd < 0) {
		return fd;
	}
	VRMS_EACH (path, paths) {
		int rc = vrms_host_lock_enter_gate(fd, json_string_value(path), is_alone, error);

		if (rc < 0) {
			close(fd);
			return rc;
		}
	}
	return fd;
}

int vrms_lv_use_map(const struct vrms_lv_use *use, const char *tag, struct vrms_error *error)
{
	if (use->paths == NULL) {
		return 0;
	}
	int gate VRMS_CLEANUP(vrms_closep) = enter_gates(use->paths, false, error);
	json_auto_t *devices = json_array();
	int has_old = gate < 0 ? gate : prepare_mapping(use, devices, error);

	if (has_old < 0) {
		return has_old;
	}
	int rc = change(use, devices, tag, "-ay", error);
	/* lvchange skips a group that it could not read, so it gets a second try. */
	if (rc == 0 && check_mapped(use, NULL) < 0) {
		rc = change(use, devices, tag, "-ay", error);
	}
	if (rc == 0 && has_old) {
		rc = change(use, devices, tag, "--refresh", error);
	}
	return rc < 0 ? rc : check_mapped(use, error);
}

void vrms_lv_use_leave(struct vrms_lv_use *use)
{
	if (use->paths != NULL) {
		close(use->host_lock_fd);
		json_decref(VRMS_TAKE(use->paths));
	}
}

/* A mapping that stays does no harm.  It is renewed before its next use, and the volume is freed
 * only when no host maps it. */
void vrms_lv_use_done(struct vrms_lv_use *use)
{
	json_auto_t *paths = json_incref(use->paths);

	vrms_lv_use_leave(use);
	VRMS_EACH (path, paths) {
		(void)!vrms_lv_unmap(json_string_value(path), VRMS_LV_UNMAP_MS, NULL);
	}
}

int vrms_lv_refresh(const char *path, struct vrms_error *error)
{
	json_auto_t *paths = json_pack("[s]", path);
	int gate VRMS_CLEANUP(vrms_closep) = enter_gates(paths, true, error);
	json_auto_t *devices = json_array();
	json_auto_t *mappings = NULL;
	struct vrms_lv lv;
	int rc = gate < 0 ? gate : vrms_lv_mappings(&mappings, error);

	if (json_object_get(mappings, path) == NULL) {
		return rc;
	}
	rc = vrms_lv_read(path, &lv, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_vg_devices(lv.group, devices, error);
	if (rc < 0) {
		return rc;
	}
	return vrms_lvm_run(devices, VRMS_ARGV("lvchange", "--refresh", path), gate, error);
}
