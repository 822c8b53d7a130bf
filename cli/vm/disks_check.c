/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of disks.h that checks existing disks before they are used or deleted. */
#include <sys/stat.h>

#include "cli/vm/disks.h"
#include "cli/vm/users.h"
#include "cluster/firmware_state.h"
#include "common/alloc.h"
#include "common/array.h"
#include "common/word_list.h"
#include "hypervisor/records/move_record.h"
#include "lvm/group.h"

static bool had_disk(const json_t *old_items, const json_t *disk)
{
	VRMS_EACH (old, old_items) {
		if (vrms_field_is(old, "name", vrms_field_text(disk, "name")) &&
		    vrms_field_is(old, "format", vrms_field_text(disk, "format"))) {
			return true;
		}
	}
	return false;
}

/* A raw disk that looks like an image only gets a note, because its guest may have written that. */
static int check_format(struct vrms_task *task, const json_t *disk)
{
	const char *path = vrms_field_text(disk, "name"), *stated = vrms_field_text(disk, "format");
	const char *found = json_string_value(json_object_get(disk, "found")) ?: "raw";

	if (!vrms_field_true(disk, "misread") &&
	    (strcmp(found, "raw") == 0 || strcmp(found, stated) == 0)) {
		return 0;
	}
	if (strcmp(stated, "raw") == 0) {
		VRMS_SAY(task, "%s begins like a %s image, but its format is given as raw", path,
			 found);
		return 0;
	}
	if (stated[0] == '\0') {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "%s begins like a %s image, and libvirt would take it for raw: "
		    "give its format in <driver type='%s'/>",
		    path, found, found);
	}
	return vrms_error_set(task->error, -EINVAL,
			      "the format of %s is given as %s, but it begins like a %s image",
			      path, stated, found);
}

int vrms_disks_check_formats(struct vrms_task *task, const json_t *items, const json_t *old_items)
{
	VRMS_EACH (item, items) {
		if (vrms_field_int(item, "kind") != VRMS_ITEM_DISK || had_disk(old_items, item)) {
			continue;
		}
		int rc = check_format(task, item);

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

int vrms_disks_check_unowned(struct vrms_task *task, const char *path)
{
	json_auto_t *paths = json_pack("[s]", path);
	const struct vrms_users users = vrms_users_of_paths(task, paths, "");

	if (vrms_field_has(users.of_path, path)) {
		return vrms_error_set(task->error, -EBUSY, "%s is a disk of %s", path,
				      vrms_field_text(users.of_path, path));
	}
	if (task->why_outdated != NULL) {
		return vrms_error_set(task->error, -EAGAIN,
				      "it is not known whether a VM uses %s: %s", path,
				      task->why_outdated);
	}
	if (users.unknown != NULL) {
		return vrms_error_set(task->error, -EAGAIN, "it is not known which disks %s uses",
				      users.unknown);
	}
	return 0;
}

const char *vrms_disks_path(const json_t *items, const struct vrms_domain_drive *drive)
{
	const char *name =
	    vrms_field_text(vrms_users_find_item(items, VRMS_ITEM_DISK, drive->target), "name");

	return drive->volume[0] != '\0' && name[0] == '/' ? name : drive->path;
}

/* Nothing is known about what lies below an image that this host cannot read now. */
static bool lacks_backing(const struct vrms_inventory *named, const json_t *backing)
{
	struct vrms_inventory wanted VRMS_CLEANUP(vrms_inventory_done) = {0};

	if (vrms_inventory_read_image(&wanted, vrms_field_text(backing, "name"), "raw") < 0) {
		vrms_out_of_memory();
	}
	VRMS_EACH_ITEM (item, named) {
		if (item->error < 0 || item->header_error < 0 ||
		    (wanted.count > 0 && vrms_item_is_same(item, wanted.items))) {
			return false;
		}
	}
	return true;
}

int vrms_disks_check_chain(struct vrms_task *task, const json_t *items,
			   const struct vrms_domain_drive *drive)
{
	struct vrms_inventory named VRMS_CLEANUP(vrms_inventory_done) = {0};
	const char *path = vrms_disks_path(items, drive);

	if (vrms_inventory_read_image(&named, path, vrms_disks_format(drive)) < 0) {
		vrms_out_of_memory();
	}
	VRMS_EACH (item, path[0] == '/' ? items : NULL) {
		if (vrms_field_int(item, "kind") == VRMS_ITEM_BACKING &&
		    vrms_field_is(item, "target", drive->target) && lacks_backing(&named, item)) {
			return vrms_error_set(
			    task->error, -ENOTSUP,
			    "only the definition names %s as a backing file of the disk %s, so the "
			    "copy would lack it; \"qemu-img rebase -u\" writes the name into the "
			    "image above it",
			    vrms_field_text(item, "name"), drive->target);
		}
	}
	return 0;
}

bool vrms_disks_is_own(const struct vrms_xml_edit *definition, const json_t *item)
{
	json_int_t kind = vrms_field_int(item, "kind");

	VRMS_EACH_IN (drive, definition->domain->drives, definition->domain->drive_count) {
		if (vrms_field_is(item, "target", drive->target)) {
			return (kind == VRMS_ITEM_DISK || kind == VRMS_ITEM_DATA_FILE) &&
			       vrms_field_int(item, "use") == VRMS_USE_WRITE &&
			       vrms_xml_edit_owns_disk(drive);
		}
	}
	return kind == VRMS_ITEM_NVRAM;
}

/* Appends the item's path if it may be deleted as far as this VM is concerned. */
static void consider(struct vrms_task *task, const struct vrms_xml_edit *definition,
		     const json_t *item, json_t *candidates)
{
	const char *path = vrms_field_text(item, "name");
	json_int_t kind = vrms_field_int(item, "kind");
	bool is_missing = vrms_field_true(item, "missing");
	bool is_being_left = vrms_xml_has(vrms_move_record_find(definition->root), "from", path);
	struct stat status;

	if (!vrms_disks_is_own(definition, item) && !is_being_left) {
		if (kind == VRMS_ITEM_DISK) {
			VRMS_SAY(task, "%s stays: it is read-only or shareable", path);
		} else if (vrms_starts_with(path, VRMS_SWTPM_FOLDER) &&
			   vrms_firmware_is_kept(definition->domain->uuid)) {
			VRMS_SAY(task,
				 "all hosts delete the state of the TPM, unless a disk stays");
		} else if (kind == VRMS_ITEM_TPM_STATE && !is_missing) {
			VRMS_SAY(task, "%s stays: it is the state of the TPM", path);
		}
	} else if (vrms_lv_is(path) ||
		   (path[0] == '/' && lstat(path, &status) == 0 && S_ISREG(status.st_mode))) {
		vrms_field_append(candidates, path);
	} else if (kind != VRMS_ITEM_NVRAM || !is_missing) {
		VRMS_SAY(task, "%s stays: it is not a plain file on this host", path);
	}
}

int vrms_disks_plan_deletion(struct vrms_task *task, const struct vrms_xml_edit *definition,
			     json_t *paths)
{
	json_auto_t *candidates = json_array();
	json_t *items = NULL;
	int rc = vrms_users_list_items(task, definition->text, &items);

	if (rc < 0) {
		return rc;
	}
	VRMS_EACH (item, items) {
		consider(task, definition, item, candidates);
	}
	const char *copy = vrms_move_record_copy(vrms_move_record_find(definition->root));

	if (copy != NULL && !vrms_field_lists(candidates, copy)) {
		vrms_field_append(candidates, copy);
	}
	const struct vrms_users users =
	    vrms_users_of_paths(task, candidates, definition->domain->name);
	const char *unknown = users.unknown ?: users.silent;

	if (unknown != NULL) {
		return vrms_error_set(
		    task->error, -EAGAIN,
		    "no disk is deleted while it is not known which disks %s uses", unknown);
	}
	VRMS_EACH (candidate, candidates) {
		const char *path = json_string_value(candidate);

		if (vrms_field_has(users.of_path, path)) {
			VRMS_SAY(task, "%s stays: %s uses it", path,
				 vrms_field_text(users.of_path, path));
			continue;
		}
		json_array_append(paths, candidate);
		if (vrms_vm_options(task)->wipe && !vrms_lv_is(path)) {
			VRMS_SAY(task, "%s is not wiped: it is not a volume", path);
		}
	}
	return 0;
}
