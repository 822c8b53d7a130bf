/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/restored_vm.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/disk/image.h"
#include "backup/disk/restore.h"
#include "backup/vm/live_list.h"
#include "backup/vm/volume.h"

void vrms_restored_vm_done(struct vrms_restored_vm *restored_vm)
{
	vrms_cluster_close(restored_vm->cluster);
	free(restored_vm->saved);
	free(restored_vm->old_xml);
	vrms_domain_xml_free(restored_vm->old);
	free(restored_vm->nvram);
	memset(restored_vm, 0, sizeof(*restored_vm));
}

static int ask_libvirt(struct vrms_restored_vm *restored_vm, struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	int rc = vrms_live_open(restored_vm->connect, restored_vm->vm, &live, error);

	if (rc == -ENOENT) {
		vrms_error_clear(error);
		return 0;
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_live_is_active(live, &restored_vm->is_active, error);
	if (rc < 0) {
		return rc;
	}
	restored_vm->is_defined = true;
	restored_vm->has_memory = vrms_live_has_memory(live);
	return vrms_live_xml(live, true, &restored_vm->old_xml, error);
}

int vrms_restored_vm_probe(struct vrms_restored_vm *restored_vm, struct vrms_error *error)
{
	int rc = ask_libvirt(restored_vm, error);

	/* The resource agents start VMs as transient domains, so libvirt does not know a cluster's
	 * VM while it is off. */
	if (vrms_cluster_open(&restored_vm->cluster, NULL) == 0 && restored_vm->old_xml == NULL) {
		(void)!vrms_stopped_read(restored_vm->vm, &restored_vm->old_xml, NULL);
	}
	if (restored_vm->old_xml == NULL) {
		return rc;
	}
	int parsed = vrms_domain_xml_parse(restored_vm->old_xml, strlen(restored_vm->old_xml),
					   "libvirt", &restored_vm->old, error);

	return rc < 0       ? rc
	       : parsed < 0 ? parsed
			    : vrms_volumes_find(restored_vm->connect, restored_vm->old, error);
}

const struct vrms_domain_drive *vrms_restored_vm_drive(const struct vrms_restored_vm *restored_vm,
						       const char *path)
{
	for (size_t i = 0; restored_vm->old != NULL && i < restored_vm->old->drive_count; i++) {
		const struct vrms_domain_drive *drive = &restored_vm->old->drives[i];

		if (drive->device != VRMS_DRIVE_REMOVABLE &&
		    vrms_image_is_same(path, drive->path)) {
			return drive;
		}
	}
	return NULL;
}

static int make_uuid(char *ret_uuid, struct vrms_error *error)
{
	struct vrms_id id;
	char text[VRMS_ID_TEXT_BYTES + 1];
	int rc = vrms_random_fill(&id, sizeof(id), error);

	if (rc < 0) {
		return rc;
	}
	vrms_id_print(&id, text);
	text[12] = '4'; /* RFC 9562, 5.4 */
	text[16] = '8';
	return vrms_uuid_normalise(text, ret_uuid);
}

/* If a VM of that name exists, the restored VM takes its UUID, because libvirt refuses a second VM
 * with the same name.  A VM that was created anew since the backup is thus replaced like any other.
 */
static int choose_uuid(struct vrms_restored_vm *restored_vm, const struct vrms_domain_xml *saved,
		       struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	int rc;

	if (restored_vm->old != NULL && !restored_vm->is_replacing && restored_vm->is_renamed) {
		return vrms_error_set(error, -EEXIST, "there is a VM '%s' already",
				      restored_vm->vm);
	}
	if (restored_vm->old != NULL && restored_vm->old->uuid[0] != '\0') {
		if (!restored_vm->is_renamed && saved->uuid[0] != '\0' &&
		    strcmp(saved->uuid, restored_vm->old->uuid) != 0) {
			vrms_sanitize_note(
			    &restored_vm->sanitizer,
			    "VM '%s' was made anew since the point: it keeps its UUID %s",
			    restored_vm->vm, restored_vm->old->uuid);
		}
		memcpy(restored_vm->uuid, restored_vm->old->uuid, sizeof(restored_vm->uuid));
		return 0;
	}
	if (restored_vm->is_renamed || saved->uuid[0] == '\0') {
		return make_uuid(restored_vm->uuid, error);
	}
	memcpy(restored_vm->uuid, saved->uuid, sizeof(restored_vm->uuid));
	rc = vrms_live_open(restored_vm->connect, saved->uuid, &live, error);
	if (rc == -ENOENT) {
		vrms_error_clear(error);
		return 0;
	}
	return rc < 0 ? rc
		      : vrms_error_set(error, -EEXIST,
				       "VM '%s' of this host has its UUID: restore it as another "
				       "(--name)",
				       vrms_live_name(live));
}

/* Chooses the file for the UEFI variables.  The saved path is ignored, because it could name any
 * file of this host. */
static int choose_nvram(struct vrms_restored_vm *restored_vm, const struct vrms_point *point,
			const struct vrms_domain_xml *saved, struct vrms_error *error)
{
	bool is_saved = vrms_point_find_file(point, "nvram") != NULL;
	int length;

	if (!saved->has_nvram && !saved->has_default_nvram) {
		return 0;
	}
	if (is_saved && restored_vm->folder != NULL) {
		length = asprintf(&restored_vm->nvram, "%s/%s-nvram", restored_vm->folder,
				  restored_vm->vm);
	} else if (restored_vm->old != NULL && restored_vm->old->nvram[0] != '\0') {
		length = asprintf(&restored_vm->nvram, "%s", restored_vm->old->nvram);
	} else {
		length = asprintf(&restored_vm->nvram, VRMS_VM_STATE_NVRAM, restored_vm->vm);
	}
	if (length < 0) {
		restored_vm->nvram = NULL;
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	return 0;
}

int vrms_restored_vm_plan(struct vrms_restored_vm *restored_vm, struct vrms_repository *repository,
			  const struct vrms_point *point, struct vrms_error *error)
{
	const struct vrms_point_part *part = vrms_point_find_file(point, "domain.xml");
	struct vrms_domain_xml *saved VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	uint8_t *text = NULL;
	int rc = part != NULL ? vrms_restore_read(repository, part, &text, error)
			      : vrms_error_set(error, -ENOENT, "the point has no 'domain.xml'");

	if (rc < 0) {
		return rc;
	}
	restored_vm->saved = (char *)text;
	if (strchr(restored_vm->vm, '/') != NULL) {
		return vrms_error_set(error, -EINVAL, "'%s' cannot be a VM's name",
				      restored_vm->vm);
	}
	rc = vrms_domain_xml_parse(restored_vm->saved, strlen(restored_vm->saved),
				   "the point's 'domain.xml'", &saved, error);
	if (rc < 0) {
		return rc;
	}
	if (!restored_vm->is_renamed && strcmp(saved->name, restored_vm->vm) != 0) {
		return vrms_error_set(
		    error, -EINVAL,
		    "the point's 'domain.xml' is that of another VM than '%s' (--name)",
		    restored_vm->vm);
	}
	rc = choose_uuid(restored_vm, saved, error);
	return rc < 0 ? rc : choose_nvram(restored_vm, point, saved, error);
}

/* Names the disks that a renamed VM does not get, because the point does not hold them.
 * vrms_definition_edit() leaves them out, since two VMs that write to one disk destroy it. */
static void report_omitted_disks(const struct vrms_restored_vm *restored_vm,
				 const struct vrms_point *point)
{
	for (size_t i = 0; restored_vm->is_renamed && i < point->gaps.count; i++) {
		vrms_sanitize_note(&restored_vm->sanitizer,
				   "VM '%s' is without '%s', which the point does not hold",
				   restored_vm->vm, point->gaps.rows[i].name);
	}
}

/* Edits and sanitizes the saved definition for this host. */
static int make_xml(const struct vrms_restored_vm *restored_vm,
		    const struct vrms_definition *wanted, char **ret_xml, struct vrms_error *error)
{
	const char **placed VRMS_CLEANUP(vrms_freep) =
	    calloc(wanted->disk_count + 1, sizeof(*placed));
	char *edited VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = placed != NULL ? vrms_definition_edit(restored_vm->saved, wanted, &edited, error)
				: vrms_error_set(error, -ENOMEM, "out of memory");
	struct vrms_sanitize_domain domain = {edited, restored_vm->old_xml, placed};

	for (size_t i = 0; placed != NULL && i < wanted->disk_count; i++) {
		placed[i] = wanted->disks[i].target;
	}
	return rc < 0 ? rc
		      : vrms_sanitize_definition(&restored_vm->sanitizer, &domain, ret_xml, error);
}

int vrms_restored_vm_define(const struct vrms_restored_vm *restored_vm,
			    struct vrms_repository *repository, const struct vrms_point *point,
			    const struct vrms_definition *disks, enum vrms_vm_state_old old,
			    char **ret_xml, struct vrms_error *error)
{
	struct vrms_definition wanted = *disks;
	struct vrms_vm_state state = {restored_vm->nvram, restored_vm->uuid, old};
	int rc;

	wanted.name = restored_vm->is_renamed ? restored_vm->vm : NULL;
	wanted.uuid = restored_vm->uuid;
	wanted.nvram = restored_vm->nvram;
	report_omitted_disks(restored_vm, point);
	rc = make_xml(restored_vm, &wanted, ret_xml, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_vm_state_put(repository, point, &state, error);
	return rc < 0 ? rc : vrms_live_define(restored_vm->connect, *ret_xml, error);
}
