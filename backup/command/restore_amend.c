/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/restore_amend.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/command/restore_cluster.h"
#include "common/file.h"
#include "common/alloc.h"
#include "hypervisor/records/overlay.h"

/* Lists the disks of a definition that were restored, and returns their number.  When the VM is put
 * back as a whole, a disk that the definition has elsewhere is pointed at the restored image. */
static size_t list_disks(const struct vrms_restore_request *request, const struct vrms_known_vm *vm,
			 const struct vrms_restore_place *places, size_t count,
			 struct vrms_definition_disk *ret_disks)
{
	size_t found = 0;

	for (const struct vrms_restore_place *place = places; place < places + count; place++) {
		const struct vrms_item *item =
		    vrms_inventory_find_same(&vm->inventory, place->inventory.items);

		if (!place->part->is_disk) {
			continue;
		}
		if (item != NULL && item->kind == VRMS_ITEM_DISK) {
			ret_disks[found++] =
			    (struct vrms_definition_disk){item->target, NULL, place->format,
							  place->is_luks};
		} else if (vrms_restore_is_in_place(request) && !vrms_image_is_uri(place->path)) {
			ret_disks[found++] =
			    (struct vrms_definition_disk){place->part->name,
							  place->inventory.items->name,
							  place->format, place->is_luks};
		}
	}
	return found;
}

static int write_file(const char *path, const char *xml, struct vrms_error *error)
{
	char *file VRMS_CLEANUP(vrms_freep) = realpath(path, NULL);
	struct stat status;

	if (file == NULL || stat(file, &status) < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	int rc = vrms_file_write_text(file, xml, status.st_mode & 0777, error);

	if (rc < 0) {
		return rc;
	}
	if (chown(file, status.st_uid, status.st_gid) < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	vrms_restore_share_file(path);
	printf("the VM's resource starts from '%s', which was adapted to the restored disks; each "
	       "host needs that version\n",
	       path);
	return 0;
}

/* The definition is read again, because it may have been edited while the disks were written. */
static int read_present(const struct vrms_restore_request *request, const struct vrms_known_vm *vm,
			char **ret_xml, struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;

	if (vm->file != NULL) {
		return vrms_file_read(vm->file, VRMS_DOMAIN_XML_BYTES_MAX, ret_xml, NULL, error);
	}
	int rc = vrms_live_open(request->cli->connect, vm->parsed->name, &live, error);

	return rc < 0 ? rc : vrms_live_xml(live, true, ret_xml, error);
}

static int amend(const struct vrms_restore_request *request, const struct vrms_known_vm *vm,
		 const struct vrms_definition *disks, struct vrms_error *error)
{
	char *present VRMS_CLEANUP(vrms_freep) = NULL;
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = read_present(request, vm, &present, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_definition_amend(present, disks, &xml, error);
	if (rc < 0 || xml == NULL) {
		return rc;
	}
	if (vm->file != NULL) {
		return write_file(vm->file, xml, error);
	}
	rc = vrms_live_define(request->cli->connect, xml, error);
	if (rc == 0) {
		printf("the definition of '%s' was adapted to the restored disks\n",
		       vm->parsed->name);
	}
	return rc;
}

static void retire_overlays(const struct vrms_restore_place *places, size_t count)
{
	for (const struct vrms_restore_place *place = places; place < places + count; place++) {
		if (place->own_item != NULL && place->own_item->kind == VRMS_ITEM_BACKING) {
			char link[VRMS_OVERLAY_LINK_BYTES];

			if (place->owner->file !=
			    NULL) { /* A device has its link beside that file. */
				vrms_overlay_name_link(place->owner->file, place->own_item->target,
						       link);
				(void)unlink(link);
			}
			printf("the overlays of disk '%s' are no longer valid: move them to "
			       "another directory before you start the VM\n",
			       place->own_item->target);
		}
	}
}

int vrms_restore_amend(const struct vrms_restore_request *request,
		       const struct vrms_restore_place *places, size_t count,
		       struct vrms_error *error)
{
	const struct vrms_known_vms *vms = &request->restored_vm->known;
	struct vrms_definition_disk *rows VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(count, sizeof(*rows));
	bool keeps_libvirts = request->restored_vm->is_defined && !request->cli->define;
	int rc = 0;

	for (size_t i = 0; i < vms->count && rc == 0; i++) {
		const struct vrms_known_vm *vm = &vms->rows[i];
		struct vrms_definition disks = {.disks = rows};

		if (vm->file != NULL || keeps_libvirts) {
			disks.disk_count = list_disks(request, vm, places, count, rows);
		}
		rc = disks.disk_count > 0 ? amend(request, vm, &disks, error) : 0;
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "adapting the VM's definition");
	}
	retire_overlays(places, count);
	return 0;
}
