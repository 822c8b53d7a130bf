/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lvm/domain.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/device.h"
#include "common/field.h"
#include "common/file.h"
#include "hypervisor/image_header.h"
#include "lvm/call.h"
#include "lvm/group.h"

#define MAPPER "/dev/mapper/"

/* QEMU's header of an image, with the name of a backing file, ends before HEADER_BYTES, and the
 * rest of the first cluster is zero (qcow2_update_header()). */
enum { HEADER_BYTES = 4096, CLUSTER_BYTES = 65536, BOOT_SIGNATURE_AT = 510 };

json_t *vrms_lv_of_item(const struct vrms_item *item)
{
	json_auto_t *path = strncmp(item->name, MAPPER, strlen(MAPPER)) == 0
				? vrms_lv_path_of(item->name + strlen(MAPPER))
				: json_string(item->name);

	return path != NULL && vrms_lv_is(json_string_value(path)) ? VRMS_TAKE(path) : NULL;
}

/* Returns 1 when it has mapped volumes that `use` did not have, 0 when there are none, or a
 * negative errno. */
static int map_new(struct vrms_lv_use *use, const struct vrms_inventory *inventory,
		   struct vrms_error *error)
{
	size_t count = json_array_size(use->paths);

	VRMS_EACH_ITEM (item, inventory) {
		json_auto_t *path = vrms_lv_of_item(item);
		int rc = path == NULL ? 0 : vrms_lv_use_add(use, json_string_value(path), error);

		if (rc < 0) {
			return rc;
		}
	}
	if (json_array_size(use->paths) == count) {
		return 0;
	}
	int rc = vrms_lv_use_map(use, VRMS_LV_READY, error);

	return rc < 0 ? rc : 1;
}

int vrms_lv_use_image(struct vrms_lv_use *use, const char *path, const char *format,
		      struct vrms_error *error)
{
	int rc = vrms_vg_is_any();

	while (rc > 0) {
		struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};

		rc = vrms_inventory_read_image(&inventory, path, format);
		if (rc < 0) {
			return vrms_error_errno(error, rc, "%s", path);
		}
		rc = map_new(use, &inventory, error);
	}
	return rc;
}

/* A name without a slash is relative to the directory of the overlay. */
static bool names_volume(const char *name, const char *group, const char *path)
{
	json_auto_t *full =
	    strchr(name, '/') == NULL ? json_sprintf("/dev/%s/%s", group, name) : json_string(name);
	json_auto_t *volume =
	    vrms_lv_of_item(&(struct vrms_item){.name = json_string_value(full) ?: ""});

	return volume != NULL && strcmp(json_string_value(volume), path) == 0;
}

/* Gives {path: row} with the first segment of each volume of the group. */
static int list_first_segments(const char *group, json_t **ret_segments, struct vrms_error *error)
{
	json_auto_t *devices = json_array();
	json_auto_t *rows = NULL;
	int rc = vrms_vg_devices(group, devices, error);

	if (rc < 0) {
		return rc;
	}
	rc =
	    vrms_lvm_report(devices, "pvs",
			    "lv_path,lv_tags,seg_start,pv_name,pe_start,pvseg_start,vg_extent_size",
			    NULL, &rows, error);
	if (rc < 0) {
		return rc;
	}
	*ret_segments = json_object();
	VRMS_EACH (row, rows) {
		if (vrms_field_is(row, "seg_start", "0") &&
		    strstr(vrms_field_text(row, "lv_tags"), VRMS_LV_READY) != NULL &&
		    json_object_set(*ret_segments, vrms_field_text(row, "lv_path"), row) < 0) {
			return vrms_error_set(error, -ENOMEM, "out of memory");
		}
	}
	return 0;
}

static int read_header(const json_t *segment, struct vrms_image_header *header)
{
	off_t offset =
	    vrms_lvm_number(segment, "pe_start") +
	    vrms_lvm_number(segment, "pvseg_start") * vrms_lvm_number(segment, "vg_extent_size");

	return vrms_image_header_read_at(vrms_field_text(segment, "pv_name"), offset, "qcow2",
					 header);
}

int vrms_lv_read_header(const struct vrms_item *image, struct vrms_image_header *header)
{
	static json_t *groups;
	json_auto_t *path = strcmp(image->format, "qcow2") == 0 ? vrms_lv_of_item(image) : NULL;
	struct vrms_lv lv;

	if (path == NULL || vrms_lv_read(json_string_value(path), &lv, NULL) < 0) {
		return -ENOENT;
	}
	groups = groups ?: json_object();
	if (json_object_get(groups, lv.group) == NULL) {
		json_auto_t *listed = NULL;
		int rc = list_first_segments(lv.group, &listed, NULL);

		json_object_set(groups, lv.group, rc < 0 ? json_null() : listed);
	}
	const json_t *segments = json_object_get(groups, lv.group);
	const json_t *segment = json_object_get(segments, json_string_value(path));

	if (!json_is_object(segments)) {
		return -EIO;
	}
	return segment == NULL ? -ENOENT : read_header(segment, header);
}

/* A volume on a LUN that is missing is skipped. */
static int check_header(const json_t *segment, const char *group, const char *path,
			struct vrms_error *error)
{
	struct vrms_image_header header VRMS_CLEANUP(vrms_image_header_done) = {0};
	const char *overlay = vrms_field_text(segment, "lv_path");
	int rc = read_header(segment, &header);

	if (header.backing != NULL && names_volume(header.backing, group, path)) {
		return vrms_error_set(error, -EBUSY, "%s is the backing file of %s", path, overlay);
	}
	if (rc != 0 && rc != -EILSEQ && rc != -EBADMSG && rc != -ENOENT) {
		return vrms_error_errno(error, rc, "reading the header of %s", overlay);
	}
	return 0;
}

static int check_headers(const char *group, const char *path, struct vrms_error *error)
{
	json_auto_t *segments = NULL;
	int rc = list_first_segments(group, &segments, error);

	VRMS_EACH_MEMBER (overlay, segment, segments) {
		rc = check_header(segment, group, path, error);
		if (rc < 0) {
			return rc;
		}
	}
	return rc;
}

int vrms_lv_check_no_overlay(const char *path, struct vrms_error *error)
{
	json_auto_t *groups = vrms_vg_names();
	struct vrms_lv lv;
	int rc = vrms_lv_read(path, &lv, error);

	if (rc < 0) {
		return rc;
	}
	VRMS_EACH (group, groups) {
		rc = check_headers(json_string_value(group), path, error);
		if (rc == -EBUSY || (rc < 0 && strcmp(json_string_value(group), lv.group) == 0)) {
			return rc;
		}
	}
	return 0;
}

/* A group whose file cannot be read is skipped, so that it does not stop the VMs that have nothing
 * to do with it. */
static int check_group(const struct vrms_inventory *inventory, const char *group,
		       struct vrms_error *error)
{
	struct vrms_inventory luns VRMS_CLEANUP(vrms_inventory_done) = {0};
	json_auto_t *devices = json_array();

	if (vrms_vg_devices(group, devices, NULL) < 0) {
		return 0;
	}
	VRMS_EACH (device, devices) {
		if (vrms_inventory_read_image(&luns, json_string_value(device), "raw") < 0) {
			return vrms_error_set(error, -ENOMEM, "out of memory");
		}
	}
	VRMS_EACH_ITEM (item, inventory) {
		VRMS_EACH_ITEM (lun, &luns) {
			if (vrms_item_is_same(item, lun)) {
				return vrms_error_set(
				    error, -EPERM,
				    "the %s %.200s is a LUN of the volume group %s, and holds "
				    "the disks of other VMs (vrms storage list)",
				    item->what, item->name, group);
			}
		}
	}
	return 0;
}

static int check_luns(const struct vrms_inventory *inventory, struct vrms_error *error)
{
	json_auto_t *groups = vrms_vg_names();

	VRMS_EACH (group, groups) {
		int rc = check_group(inventory, json_string_value(group), error);

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

int vrms_vg_check_path(const char *path, struct vrms_error *error)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	int rc = vrms_inventory_read_image(&inventory, path, "raw");

	if (rc < 0) {
		return vrms_error_errno(error, rc, "%s", path);
	}
	return check_luns(&inventory, error);
}

/* libvirt takes a disk without a format for raw. */
static bool is_read_raw(const struct vrms_item *item)
{
	return item->kind == VRMS_ITEM_DISK
		   ? strcmp(item->format, "qcow2") != 0
		   : item->kind == VRMS_ITEM_BACKING && strcmp(item->format, "raw") == 0;
}

/* Has a guest made a raw disk of the volume?  That need not destroy the qcow2 magic, because
 * partitioning programs keep the first 440 bytes of a disk, and md keeps the first 4 KiB. */
static bool is_written_raw(const char *path)
{
	static const char zeros[CLUSTER_BYTES - HEADER_BYTES];
	char start[CLUSTER_BYTES];
	int fd VRMS_CLEANUP(vrms_closep) =
	    vrms_device_forget(path) ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	return fd >= 0 && read(fd, start, sizeof(start)) == sizeof(start) &&
	       (memcmp(start, "QFI\xfb", 4) != 0 ||
		memcmp(start + BOOT_SIGNATURE_AT, "\x55\xaa", 2) == 0 ||
		memcmp(start + HEADER_BYTES, zeros, sizeof(zeros)) != 0);
}

static int refuse_raw(const struct vrms_item *item, struct vrms_error *error)
{
	return vrms_error_set(
	    error, -EPERM,
	    "the %s %s is a volume and needs the format qcow2; as a raw one it would show old data",
	    item->what, item->name);
}

int vrms_vg_check_start(const struct vrms_inventory *inventory, struct vrms_error *error)
{
	VRMS_EACH_ITEM (item, inventory) {
		json_auto_t *path = is_read_raw(item) ? vrms_lv_of_item(item) : NULL;

		if (path != NULL && !is_written_raw(item->name)) {
			return refuse_raw(item, error);
		}
	}
	return check_luns(inventory, error);
}

static bool has_raw(const struct vrms_inventory *inventory, const struct vrms_item *volume)
{
	VRMS_EACH_ITEM (item, inventory) {
		if (is_read_raw(item) && vrms_item_is_same(item, volume)) {
			return true;
		}
	}
	return false;
}

/* A disk that the VM had before may go back to the image below a snapshot that was merged. */
static int check_change(const struct vrms_item *item, const struct vrms_inventory *old,
			struct vrms_error *error)
{
	json_auto_t *path = vrms_lv_of_item(item);
	struct vrms_error reason;

	if (path != NULL && is_read_raw(item) && !has_raw(old, item)) {
		return refuse_raw(item, error);
	}
	if (path != NULL && item->use != VRMS_USE_READ &&
	    vrms_inventory_find(old, item->kind, item->target) == NULL &&
	    vrms_lv_check_no_overlay(json_string_value(path), &reason) == -EBUSY) {
		return vrms_error_set(error, -EPERM, "%s, so it must not change", reason.text);
	}
	return 0;
}

static int read_domain(struct vrms_inventory *inventory, const char *xml, struct vrms_error *error)
{
	vrms_inventory_done(inventory);
	if (vrms_vg_is_any()) {
		return vrms_inventory_read(inventory, xml, "the definition", &vrms_inventory_here,
					   error);
	}
	return 0;
}

int vrms_vg_check_domain(const char *xml, const char *old_xml, struct vrms_error *error)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	struct vrms_inventory old VRMS_CLEANUP(vrms_inventory_done) = {0};
	int rc = read_domain(&inventory, xml, error);

	if (rc == 0 && old_xml != NULL) {
		rc = read_domain(&old, old_xml, error);
	}
	VRMS_EACH_ITEM (item, &inventory) {
		if (rc == 0) {
			rc = check_change(item, &old, error);
		}
	}
	return rc < 0 ? rc : check_luns(&inventory, error);
}

int vrms_lv_use_for_start(struct vrms_lv_use *use, const char *xml, struct vrms_error *error)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	int rc = 1;

	while (rc > 0) {
		rc = read_domain(&inventory, xml, error);
		if (rc < 0) {
			return rc;
		}
		rc = map_new(use, &inventory, error);
	}
	return rc < 0 ? rc : vrms_vg_check_start(&inventory, error);
}
