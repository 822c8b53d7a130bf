/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/restore_target.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "backup/disk/image_lock.h"
#include "backup/disk/space.h"
#include "backup/disk/target_path.h"
#include "common/child.h"
#include "lvm/call.h"
#include "lvm/domain.h"
#include "lvm/group.h"

enum { STORAGE_MS = 600000 };

/* Checks a target that is a volume of a shared group, and changes nothing.  Returns 1 when the
 * volume exists, 0 when it has to be created, -EEXIST without --overwrite, or -EINVAL for another
 * format than qcow2. */
static int check_volume(const struct vrms_restore_request *request,
			const struct vrms_restore_place *place, struct vrms_error *error)
{
	const char *path = place->path;
	json_auto_t *volume = NULL;

	if (strcmp(place->format, "qcow2") != 0) {
		return vrms_error_set(error, -EINVAL, "'%s' is a volume: say --format qcow2", path);
	}
	int rc = vrms_lvm_volume(path, &volume, error);

	if (rc < 0) {
		return rc == -ENOENT ? 0 : rc;
	}
	if (!request->cli->overwrite) {
		return vrms_error_set(error, -EEXIST, "'%s' exists; --overwrite replaces it", path);
	}
	return 1;
}

int vrms_restore_volume_prepare(const struct vrms_restore_request *request,
				const struct vrms_restore_place *place, struct vrms_lv_use *use,
				struct vrms_error *error)
{
	int rc = check_volume(request, place, error);
	const char *path = place->path;
	char size[24];

	if (rc < 0) {
		return rc;
	}
	snprintf(size, sizeof(size), "%" PRIu64, MAX(place->part->bytes, 1 << 20));
	rc = VRMS_CHILD_CHECK(STORAGE_MS, error, "vrms", "storage", rc > 0 ? "prepare" : "create",
			      path, size);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_lv_use_add(use, path, error);
	return rc < 0 ? rc : vrms_lv_use_map(use, VRMS_LV_READY, error);
}

bool vrms_restore_may_replace(const struct vrms_restore_request *request,
			      const struct vrms_restore_place *places, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (vrms_image_is_uri(places[i].path)) {
			return true;
		}
	}
	return request->cli->overwrite;
}

int vrms_restore_refuse_doubt(const struct vrms_restore_request *request,
			      const struct vrms_restore_place *places, size_t count,
			      struct vrms_error *error)
{
	const char *doubt = request->restored_vm->known.doubt.text;
	const char *note = request->restored_vm->known.note.text;

	if (note[0] != '\0') {
		vrms_cli_note(note);
	}
	if (doubt[0] == '\0' || request->cli->force || getenv(VRMS_USERS_CONFIRMED) != NULL ||
	    !vrms_restore_may_replace(request, places, count)) {
		return 0;
	}
	return vrms_error_set(error, -EAGAIN,
			      "%s; or restore to another path; if you know that no other VM uses "
			      "the disks, use --force",
			      doubt);
}

/* Opens a target on the network, where only raw data is written.  Another format is refused,
 * because a VM that had a qcow2 image there would find a raw disk. */
static int open_network(const struct vrms_restore_request *request,
			const struct vrms_restore_place *place, struct vrms_target *ret_target,
			struct vrms_error *error)
{
	const char *uri = place->path;
	bool is_own = place->own_item != NULL || strcmp(uri, place->part->source) == 0;

	if ((request->cli->format != NULL || is_own) && strcmp(place->format, "raw") != 0) {
		return vrms_error_set(error, -EINVAL, "'%s': on the network only raw is written",
				      uri);
	}
	if (is_own && !request->cli->overwrite) {
		return vrms_error_set(error, -EEXIST, "'%s' exists; --overwrite replaces it", uri);
	}
	return strncmp(uri, "nbd", 3) == 0
		   ? vrms_target_nbd_open(uri, place->part->bytes, ret_target, error)
		   : vrms_target_uri_open(uri, place->part->bytes, ret_target, error);
}

/* Whether the VM's next definition names the place instead of every image that is on top of it.  An
 * overlay that stayed in use would read a mixture of two states. */
static bool takes_place_of_top(const struct vrms_restore_request *request,
			       const struct vrms_restore_place *place)
{
	VRMS_EACH_ITEM (item, &place->owner->inventory) {
		if (strcmp(item->target, place->part->name) != 0 &&
		    vrms_item_is_same(item, place->inventory.items)) {
			return false;
		}
	}
	return place->owner->file != NULL ? vrms_restore_moves_disks(request)
					  : request->cli->define;
}

/* Checks that the VM can read the new image under the definition that it has. */
static int check_own_disk(const struct vrms_restore_request *request,
			  const struct vrms_restore_place *place, struct vrms_error *error)
{
	const struct vrms_item *item = place->own_item;
	const struct vrms_domain_drive *drive =
	    vrms_domain_xml_find_drive(place->owner->parsed, item->target);
	const char *read_as = item->format[0] != '\0' ? item->format : "raw";

	if (item->is_slice) {
		return vrms_error_set(error, -EINVAL,
				      "the VM uses only a slice of '%s', and a restore would "
				      "destroy the rest: restore to another path",
				      place->path);
	}
	if (item->kind != VRMS_ITEM_DISK) {
		if (!takes_place_of_top(request, place)) {
			return vrms_error_set(error, -EBUSY,
					      "the VM uses '%s' as its %s, not as a disk",
					      place->path, item->what);
		}
		return 0;
	}
	int rc = vrms_known_vms_refuse_base(&request->restored_vm->known, item, error);

	if (rc < 0 || request->cli->define) {
		return rc;
	}
	/* libvirt does not reveal a private secret, so the new image cannot be encrypted. */
	if (drive != NULL && drive->is_encrypted && !place->is_luks) {
		return vrms_error_set(
		    error, -EINVAL,
		    "'%s' is encrypted, and a restored image is not: --define restores it "
		    "unencrypted and changes the VM's definition accordingly",
		    place->path);
	}
	/* If QEMU read a raw disk as qcow2, the guest's first bytes could name any file of the host
	 * as a backing file. */
	if (request->cli->format == NULL && strcmp(place->format, read_as) != 0) {
		return vrms_error_set(
		    error, -EINVAL,
		    "'%s': the VM reads it as %s, the point's disk was %s (--format %s)",
		    place->path, read_as, place->format, read_as);
	}
	return 0;
}

/* Whether any definition of the VM has a backing file below the place.  libvirt opens a
 * <backingStore> whatever the image's header says (libvirt, kbase/backing_chains.rst), and other
 * hosts may keep a copy of the definition that the restore cannot change. */
static bool has_backing_file(const struct vrms_known_vms *vms,
			     const struct vrms_restore_place *place)
{
	for (size_t i = 0; i < vms->count; i++) {
		const struct vrms_known_vm *vm = &vms->rows[i];
		const struct vrms_item *item =
		    vrms_inventory_find_same(&vm->inventory, place->inventory.items);

		if (item != NULL &&
		    vrms_inventory_find(&vm->inventory, VRMS_ITEM_BACKING, item->target) != NULL) {
			return true;
		}
	}
	return false;
}

/* Something that is missing can be restored for the VMs that depend on it.  A volume or a disk on
 * the network may exist although this host does not see it. */
static int refuse_others(const struct vrms_restore_request *request, const struct vrms_item *item,
			 struct vrms_error *error)
{
	if (item->error == -ENOENT && !vrms_lv_is(item->name)) {
		return 0;
	}
	int rc =
	    vrms_known_vms_refuse_conflict(&request->restored_vm->known, item, NULL, true, error);

	if (rc == -EBUSY) {
		return vrms_error_set(
		    error, rc,
		    "%.300s: restore to another path, or choose the other disks with --disk",
		    error->text);
	}
	return rc;
}

/* Checks a file or a block device.  Returns 1 for a device, and 0 for a file. */
static int check_path(const struct vrms_restore_request *request,
		      const struct vrms_space_want *want, bool is_raw, struct vrms_error *error)
{
	struct vrms_target_path target VRMS_CLEANUP(vrms_target_path_done) = {0};
	int rc = vrms_target_path_init(&target, want->path, request->cli->overwrite, error);

	if (rc < 0 || !target.is_device) {
		return rc;
	}
	rc = vrms_vg_check_path(want->path, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_space_check_device(request->repository, want, is_raw, error);
	return rc < 0 ? rc : 1;
}

static int check_data_file(const struct vrms_restore_request *request,
			   const struct vrms_restore_place *place, struct vrms_error *error)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	struct vrms_space_want want = {place->layout.data_file, place->part};

	if (vrms_sanitize_is_system_path(want.path)) {
		return vrms_error_set(error, -EPERM,
				      "the data file of '%s' has a relative path or lies in a "
				      "directory of the system: restore to another path",
				      place->path);
	}
	if (vrms_inventory_read_image(&inventory, want.path, "") < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	int rc = refuse_others(request, inventory.items, error);

	if (rc < 0) {
		return rc;
	}
	rc = check_path(request, &want, true, error);
	return rc < 0 ? rc : 0;
}

/* A new qcow2 image is created like the one that it replaces.  The old header is believed only
 * where the VM or the administrator says that the file is such an image, because a guest can write
 * any header into a raw disk. */
static int keep_layout(const struct vrms_restore_request *request, struct vrms_restore_place *place,
		       struct vrms_error *error)
{
	const char *old_format = place->own_item != NULL        ? place->own_item->format
				 : request->cli->output == NULL ? vrms_image_format_of(place->path)
								: NULL;
	/* An earlier restore may have left the VM's image with only its partial name. */
	char *partial VRMS_CLEANUP(vrms_freep) = vrms_target_partial(place->file);
	const char *old = place->inventory.items->error == 0                      ? place->file
			  : place->own_item != NULL && access(partial, F_OK) == 0 ? partial
										  : NULL;

	if (strcmp(place->format, "qcow2") != 0 || old_format == NULL ||
	    strcmp(old_format, "qcow2") != 0 || old == NULL) {
		return 0;
	}
	int rc = vrms_image_read_layout(old, place->records_zeros, &place->layout, error);

	if (rc < 0 || place->layout.data_file == NULL) {
		return rc;
	}
	place->is_direct = true;
	place->records_zeros = true;
	return check_data_file(request, place, error);
}

static int check_local(const struct vrms_restore_request *request, struct vrms_restore_place *place,
		       struct vrms_error *error)
{
	const struct vrms_point_part *part = place->part;
	bool is_raw = strcmp(place->format, "raw") == 0;
	int rc = check_path(request, &(struct vrms_space_want){place->file, part}, is_raw, error);

	if (rc < 0) {
		return rc;
	}
	place->is_direct = rc > 0;
	/* A block device gets a qcow2 image only if the VM has or had such an image on a device. On
	 * any other device the guest would find no disk. */
	if (place->is_direct && !is_raw &&
	    (place->own_item == NULL || strcmp(place->own_item->format, "qcow2") != 0) &&
	    (strcmp(part->format, "qcow2") != 0 || strncmp(part->source, "/dev/", 5) != 0)) {
		return vrms_error_set(error, -EINVAL, "'%s' is a device: restore it as raw",
				      place->path);
	}
	return keep_layout(request, place, error);
}

static int check_disk(const struct vrms_restore_request *request, struct vrms_restore_place *place,
		      struct vrms_error *error)
{
	place->records_zeros = has_backing_file(&request->restored_vm->known, place);
	if (vrms_image_is_uri(place->path)) {
		struct vrms_target target VRMS_CLEANUP(vrms_target_close) = {0};

		place->is_direct = true;
		return open_network(request, place, &target, error);
	}
	if (vrms_lv_is(place->path)) {
		int rc = check_volume(request, place, error);

		place->is_direct = true;
		place->is_new_volume = rc == 0;
		return rc < 0 ? rc : 0;
	}
	if (strcmp(place->format, "qcow2") != 0 && strcmp(place->format, "raw") != 0) {
		return vrms_error_set(error, -EINVAL, "cannot write format '%s' (qcow2, raw)",
				      place->format);
	}
	return check_local(request, place, error);
}

int vrms_restore_refuse_open(const struct vrms_restore_place *place, struct vrms_error *error)
{
	/* Another restore may still be writing the partial file. */
	char *partial VRMS_CLEANUP(vrms_freep) = vrms_target_partial(place->file);
	const char *const paths[] = {place->file, place->layout.data_file, partial};

	for (size_t i = 0; i < VRMS_COUNT_OF(paths); i++) {
		if (paths[i] != NULL && vrms_image_is_open(paths[i])) {
			return vrms_error_set(error, -EBUSY, "'%s': another process is using it",
					      paths[i]);
		}
	}
	return 0;
}

int vrms_restore_check_target(const struct vrms_restore_request *request,
			      struct vrms_restore_place *place, struct vrms_error *error)
{
	int rc = refuse_others(request, place->inventory.items, error);

	if (rc < 0) {
		return rc;
	}
	if (!place->part->is_disk) {
		if (!request->cli->overwrite && access(place->file, F_OK) == 0) {
			return vrms_error_set(error, -EEXIST,
					      "'%s' exists; --overwrite replaces it", place->path);
		}
		return 0;
	}
	/* A damaged first block is dealt with when the disk is read. */
	place->is_luks =
	    strcmp(place->format, "raw") == 0 &&
	    vrms_restore_is_luks(request->repository, request->point, place->part, NULL) > 0;
	rc = place->own_item != NULL ? check_own_disk(request, place, error) : 0;
	if (rc < 0) {
		return rc;
	}
	char *partial VRMS_CLEANUP(vrms_freep) = vrms_target_partial(place->file);

	/* The check of an image that is resumed already writes to it. */
	if (vrms_image_is_reserved(partial)) {
		return vrms_error_set(error, -EBUSY, "'%s': another process is using it", partial);
	}
	rc = check_disk(request, place, error);
	return rc < 0 ? rc : vrms_restore_refuse_open(place, error);
}

int vrms_restore_open(const struct vrms_restore_request *request, struct vrms_restore_place *place,
		      struct vrms_error *error)
{
	struct vrms_qcow2 image = {
	    .path = place->file,
	    .bytes = place->part->bytes,
	    /* A volume always exists by now, because the restore may just have created it. */
	    .is_overwriting = request->cli->overwrite || vrms_lv_is(place->path),
	    .options = place->layout.options,
	    .records_zeros = place->records_zeros,
	};

	if (vrms_image_is_uri(place->path)) {
		return open_network(request, place, &place->target, error);
	}
	return strcmp(place->format, "qcow2") == 0
		   ? vrms_target_qcow2_open(&image, &place->target, error)
		   : vrms_target_file_open(image.path, image.bytes, image.is_overwriting,
					   &place->target, error);
}
