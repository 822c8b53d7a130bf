/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/restore_place.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/vm/known_disks.h"
#include "backup/vm/pairing.h"
#include "common/array.h"
#include "common/word_list.h"
#include "lvm/call.h"
#include "lvm/group.h"
#include "common/alloc.h"

void vrms_restore_place_done(struct vrms_restore_place *place)
{
	vrms_target_close(&place->target);
	vrms_differences_done(&place->differences);
	if (place->has_spool) {
		close(place->spool);
	}
	vrms_inventory_done(&place->inventory);
	free(place->path);
	free(place->file);
	free(place->layout.options);
	free(place->layout.data_file);
	memset(place, 0, sizeof(*place));
}

/* Looks for "--disk NAME[=TARGET]".  *ret_target is NULL when no target is given.  Returns -ENOENT
 * when other disks are named and this one is not. */
static int find_disk_option(const struct vrms_cli *cli, const char *disk, const char **ret_target)
{
	size_t length = strlen(disk);

	*ret_target = NULL;
	for (size_t i = 0; i < cli->disks.count; i++) {
		const char *row = cli->disks.rows[i];

		if (strncmp(row, disk, length) == 0 &&
		    (row[length] == '\0' || row[length] == '=')) {
			*ret_target = row[length] == '=' ? row + length + 1 : NULL;
			return 0;
		}
	}
	return cli->disks.count == 0 ? 0 : -ENOENT;
}

static int check_disk(const struct vrms_restore_request *request, const char *row,
		      struct vrms_error *error)
{
	const char *equals = strchr(row, '=');
	char name[64];

	snprintf(name, sizeof(name), "%.*s", (int)strcspn(row, "="), row);
	const struct vrms_point_part *part = vrms_point_find(request->point, name);

	if (part == NULL) {
		return vrms_error_set(error, -ENOENT, "%s@%" PRIu64 " has no disk '%s'",
				      request->point->vm, request->point->sequence, name);
	}
	if (request->cli->define && equals != NULL && vrms_image_is_uri(equals + 1) &&
	    (request->cli->name != NULL || strcmp(equals + 1, part->source) != 0)) {
		return vrms_error_set(error, -EINVAL,
				      "--define: only a VM that is put back keeps disks on the "
				      "network where they were ('%s')",
				      equals + 1);
	}
	return 0;
}

int vrms_restore_check_disks(const struct vrms_restore_request *request, struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; i < request->cli->disks.count && rc == 0; i++) {
		rc = check_disk(request, request->cli->disks.rows[i], error);
	}
	return rc;
}

bool vrms_restore_is_in_place(const struct vrms_restore_request *request)
{
	return request->cli->define && request->cli->name == NULL && request->cli->output == NULL;
}

bool vrms_restore_moves_disks(const struct vrms_restore_request *request)
{
	const struct vrms_known_vms *known = &request->restored_vm->known;
	bool keeps_file =
	    known->count > 0 && known->rows[0].file != NULL && !request->cli->cluster_config;

	return keeps_file ? vrms_restore_is_in_place(request) : request->cli->define;
}

/* Returns DIR/VM-DISK.FORMAT for a disk and DIR/VM-NAME for a file. */
static char *default_path(const struct vrms_restore_request *request,
			  const struct vrms_restore_place *place)
{
	char ending[16] = "";

	if (place->part->is_disk) {
		snprintf(ending, sizeof(ending), ".%s", place->format);
	}
	return VRMS_ALLOCATED(vrms_point_part_path(request->cli->output,
						   request->cli->name ?: request->point->vm,
						   place->part->name, ending));
}

/* Sets the path, and looks for it among the things of the VM. */
static int set_path(const struct vrms_restore_request *request, struct vrms_restore_place *place,
		    const char *path, struct vrms_error *error)
{
	char *folder VRMS_CLEANUP(vrms_freep) = getcwd(NULL, 0);
	char absolute[2 * PATH_MAX];
	bool is_relative = path[0] != '/' && !vrms_image_is_uri(path) && folder != NULL;

	snprintf(absolute, sizeof(absolute), "%s%s%s", is_relative ? folder : "",
		 is_relative ? "/" : "", path);
	free(place->path);
	place->path = vrms_xstrdup(path);
	vrms_inventory_done(&place->inventory);
	if (vrms_inventory_read_image(&place->inventory, absolute, "") < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	if (place->inventory.count == 0) {
		return vrms_error_set(error, -EINVAL, "disk '%s': the path is empty",
				      place->part->name);
	}
	place->owner =
	    vrms_known_vms_find_own(&request->restored_vm->known, place->inventory.items);
	place->own_item = place->owner != NULL ? vrms_inventory_find_same(&place->owner->inventory,
									  place->inventory.items)
					       : NULL;
	return 0;
}

/* The point's name is not used, because it may be that of a whole device of which the VM has only a
 * partition. */
static int take_present(const struct vrms_restore_request *request,
			struct vrms_restore_place *place, const struct vrms_known_vm *vm,
			const struct vrms_item *disk, struct vrms_error *error)
{
	const struct vrms_point_part *part = place->part;
	const char *path = disk->name[0] == '/'
			       ? disk->name
			       : vrms_domain_xml_find_drive(vm->parsed, disk->target)->path;

	/* The saved definition cannot be pointed at another disk on the network. */
	if (disk->name[0] != '/' && disk != place->own_item) {
		return vrms_error_set(error, -EINVAL,
				      "disk '%s' has moved to the network address '%s': restore it "
				      "with --disk %s=%s, and without --define",
				      part->name, path, part->name, path);
	}
	/* A volume or an overlay has to remain a qcow2 image, whatever the disk was before. */
	if (request->cli->format == NULL && disk->name[0] == '/' &&
	    strcmp(disk->format, "qcow2") == 0 &&
	    vrms_restore_is_luks(request->repository, request->point, part, NULL) == 0) {
		place->format = "qcow2";
	}
	return set_path(request, place, path, error);
}

/* Whether the name ends like that of a disk image.  Programs that act on every file in a folder
 * (cron, systemd, sudo, ssh) ignore such names. */
static bool is_image_name(const char *path)
{
	static const char *const ends[] = {".qcow2", ".raw",  ".img", ".qcow", ".disk",
					   ".vmdk",  ".vhdx", ".vdi", ".qed",  ".iso"};
	const char *end = strrchr(path, '.');

	return end != NULL && VRMS_WORD_LIST_HAS(ends, end);
}

/* Whether the file is named like "web1.raw" or "web1-vda.qcow2" for the VM "web1". */
static bool is_named_after(const char *path, const char *vm)
{
	const char *name = strrchr(path, '/') + 1;

	return vrms_starts_with(name, vm) && !isalnum((unsigned char)name[strlen(vm)]);
}

/* Returns whether a disk that the VM does not have now may be created at the path.
 *
 * The path is believed when this host has backed up the disk from there, or when the repository is
 * encrypted, because only a holder of the key can write a point into it.  Otherwise the image has
 * to lie in a folder that is meant for images.  In a shared group, beside other disks and where the
 * administrator works, it also has to be named after the VM that was asked for. */
static bool may_create(const struct vrms_restore_request *request, const char *path)
{
	const struct vrms_known_vms *vms = &request->restored_vm->known;
	bool is_sealed = vrms_repository_config(request->repository)->is_encrypted;
	bool is_known = vrms_known_disks_has(request->point->vm, path);
	json_auto_t *volume = NULL;
	struct stat status;

	if (vrms_lvm_volume(path, &volume, NULL) == -ENOENT) {
		char stem[VRMS_LV_STEM_BYTES];

		vrms_lv_name_stem(request->point->vm, stem);
		return is_known || is_sealed || is_named_after(path, stem) ||
		       is_named_after(path, request->point->vm);
	}
	if (vrms_sanitize_is_system_path(path) || lstat(path, &status) == 0) {
		return false;
	}
	if (is_known || !is_image_name(path)) {
		return is_known;
	}
	char *folder VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(strndup(path, (size_t)(strrchr(path, '/') - path)));

	if (is_sealed || vrms_known_vms_is_pool_folder(vms, folder)) {
		return true;
	}
	if (!is_named_after(path, request->point->vm)) {
		return false;
	}
	return vrms_image_is_same(folder, ".") || vrms_known_vms_is_disk_folder(vms, folder);
}

/* Refuses to give a disk without a partner its old place if that could cost the VM another disk. */
static int check_removed(const struct vrms_restore_request *request,
			 const struct vrms_restore_place *place, const struct vrms_known_vm *vm,
			 const struct vrms_pair *pair, struct vrms_error *error)
{
	const struct vrms_point_part *part = place->part;
	const struct vrms_item *other = pair->suspect ?: place->own_item;

	if (other != NULL) {
		return vrms_error_set(
		    error, -EINVAL,
		    "disk '%s' was at '%.150s', and the VM's disk at '%.150s' %s another one: say "
		    "with --disk %s=PATH where it is written",
		    part->name, part->source, other->name, other == pair->suspect ? "may be" : "is",
		    part->name);
	}
	if (vm->file != NULL && !request->cli->cluster_config) {
		return vrms_error_set(error, -EINVAL,
				      "disk '%s' has been removed from the VM's resource: \"vrms "
				      "vm restore\" brings it "
				      "back, and --cluster-config the whole definition",
				      part->name);
	}
	other = vrms_inventory_find(&vm->inventory, VRMS_ITEM_DISK, part->name);
	if (other != NULL) {
		VRMS_CLI_SAY("note: disk '%s' takes the target of '%s', which is left as it is\n",
			     part->name, other->name);
	}
	return 0;
}

static int put_back(const struct vrms_restore_request *request, struct vrms_restore_place *place,
		    struct vrms_error *error)
{
	const struct vrms_point_part *part = place->part;
	struct vrms_pair *pairs VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = set_path(request, place, part->source, error);
	const struct vrms_known_vms *known = &request->restored_vm->known;
	const struct vrms_known_vm *vm = place->owner ?: known->count > 0 ? known->rows : NULL;

	if (rc == 0 && vm != NULL) {
		rc = vrms_pair_disks(request->repository, request->point, vm, &pairs, error);
	}
	if (rc == 0 && vm != NULL) {
		const struct vrms_pair *pair = &pairs[part - request->point->parts];

		if (pair->partner != NULL) {
			return take_present(request, place, vm, pair->partner, error);
		}
		rc = check_removed(request, place, vm, pair, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (request->cli->trust) {
		return 0;
	}
	if (may_create(request, part->source)) {
		return vrms_known_vms_refuse_conflict(&request->restored_vm->known,
						      place->inventory.items, NULL, true, error);
	}
	return vrms_error_set(error, -EPERM,
			      "disk '%s' was at '%s', which is no disk of a VM '%s' on this host: "
			      "if it shall be written there, say --disk %s=%s, or --trust",
			      part->name, part->source, request->point->vm, part->name,
			      part->source);
}

/* A link in the folder of --output is not followed, because anybody may have put it there. */
static int find_file(const struct vrms_restore_request *request, struct vrms_restore_place *place,
		     bool is_named, struct vrms_error *error)
{
	struct stat status;
	bool is_there = stat(place->path, &status) == 0;
	const char *path = place->path;

	/* Of several hard links, the one that the VM opens gets the new file, so a new definition
	 * has to name that one. */
	if (is_there && place->own_item != NULL &&
	    vrms_image_is_same(path, place->own_item->name)) {
		path = place->own_item->name;
		int rc = status.st_nlink > 1 ? set_path(request, place, path, error) : 0;

		if (rc < 0) {
			return rc;
		}
	}
	/* A device keeps its name, and stat(2) obeys fs.protected_symlinks where readlink(2) does
	 * not. */
	bool may_follow = is_there ? S_ISREG(status.st_mode)
				   : errno == ENOENT && !vrms_starts_with(path, "/dev/");

	place->file = may_follow && (is_named || place->own_item != NULL)
			  ? vrms_target_path_resolve(path)
			  : vrms_xstrdup(place->path);
	return 0;
}

int vrms_restore_place_in_output(const struct vrms_restore_request *request, const char *path,
				 struct vrms_restore_place *place, struct vrms_error *error)
{
	int rc = set_path(request, place, path, error);

	return rc < 0 ? rc : find_file(request, place, false, error);
}

/* A disk that has moved keeps the format that it has at its new place. */
static void follow_format(const struct vrms_restore_request *request,
			  struct vrms_restore_place *place)
{
	const struct vrms_item *disk = place->own_item;

	if (request->cli->format == NULL && place->part->is_disk && disk != NULL &&
	    disk->kind == VRMS_ITEM_DISK &&
	    (strcmp(disk->format, "qcow2") == 0 || strcmp(disk->format, "raw") == 0) &&
	    !vrms_image_is_same(place->path, place->part->source) &&
	    vrms_restore_is_luks(request->repository, request->point, place->part, NULL) == 0) {
		place->format = strcmp(disk->format, "raw") == 0 ? "raw" : "qcow2";
	}
}

int vrms_restore_place_find(const struct vrms_restore_request *request,
			    const struct vrms_point_part *part, struct vrms_restore_place *place,
			    struct vrms_error *error)
{
	const char *named;
	int rc;

	place->part = part;
	place->format = request->cli->format ?: part->format[0] != '\0' ? part->format : "raw";
	if (find_disk_option(request->cli, part->name, &named) < 0) {
		return 0;
	}
	if (named != NULL) {
		rc = set_path(request, place, named, error);
	} else if (request->cli->output != NULL) {
		char *path VRMS_CLEANUP(vrms_freep) = default_path(request, place);

		return vrms_restore_place_in_output(request, path, place, error);
	} else if (!part->is_disk) {
		return 0;
	} else if (vrms_restore_is_in_place(request) && part->source[0] != '\0') {
		rc = put_back(request, place, error);
	} else {
		return vrms_error_set(
		    error, -EINVAL, "disk '%s' needs a target: give --disk %s=PATH or --output DIR",
		    part->name, part->name);
	}
	if (rc < 0) {
		return rc;
	}
	follow_format(request, place);
	return find_file(request, place, true, error);
}
