/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/restored_vm.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/disk/image.h"
#include "backup/disk/restore.h"
#include "backup/vm/stopped.h"
#include "backup/vm/volume.h"

void vrms_comeback_done(struct vrms_comeback *comeback)
{
	vrms_cluster_close(comeback->cluster);
	free(comeback->saved);
	free(comeback->old_xml);
	vrms_domain_xml_free(comeback->old);
	free(comeback->nvram);
	memset(comeback, 0, sizeof(*comeback));
}

static int ask_libvirt(struct vrms_comeback *comeback, struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	int rc = vrms_live_open(comeback->connect, comeback->vm, &live, error);

	if (rc == -ENOENT) {
		vrms_error_clear(error);
		return 0;
	}
	if (rc == 0) {
		rc = vrms_live_is_active(live, &comeback->is_active, error);
	}
	if (rc == 0) {
		comeback->is_defined = true;
		comeback->has_memory = vrms_live_has_memory(live);
		rc = vrms_live_xml(live, true, &comeback->old_xml, error);
	}
	return rc;
}

int vrms_comeback_look(struct vrms_comeback *comeback, struct vrms_error *error)
{
	int rc = ask_libvirt(comeback, error);

	/* Agents start VMs as transient domains: libvirt knows none of those that is off. */
	if (vrms_cluster_open(&comeback->cluster, NULL) == 0 && comeback->old_xml == NULL) {
		(void)!vrms_stopped_read(comeback->vm, &comeback->old_xml, NULL);
	}
	if (comeback->old_xml == NULL) {
		return rc;
	}
	int parsed = vrms_domain_xml_parse(comeback->old_xml, strlen(comeback->old_xml), "libvirt",
					   &comeback->old, error);

	return rc < 0       ? rc
	       : parsed < 0 ? parsed
			    : vrms_volumes_find(comeback->connect, comeback->old, error);
}

const struct vrms_domain_drive *vrms_comeback_drive(const struct vrms_comeback *comeback,
						    const char *path)
{
	for (size_t i = 0; comeback->old != NULL && i < comeback->old->drive_count; i++) {
		const struct vrms_domain_drive *drive = &comeback->old->drives[i];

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

/* Who has the name keeps its UUID: libvirt defines no second VM of a name, and a VM that was made
 * anew is replaced like any other. */
static int choose_uuid(struct vrms_comeback *comeback, const struct vrms_domain_xml *saved,
		       struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	int rc;

	if (comeback->old != NULL && !comeback->is_replacing && comeback->is_renamed) {
		return vrms_error_set(error, -EEXIST, "there is a VM '%s' already", comeback->vm);
	}
	if (comeback->old != NULL && comeback->old->uuid[0] != '\0') {
		if (!comeback->is_renamed && saved->uuid[0] != '\0' &&
		    strcmp(saved->uuid, comeback->old->uuid) != 0) {
			vrms_vet_note(&comeback->vet,
				      "VM '%s' was made anew since the point: it keeps its UUID %s",
				      comeback->vm, comeback->old->uuid);
		}
		memcpy(comeback->uuid, comeback->old->uuid, sizeof(comeback->uuid));
		return 0;
	}
	if (comeback->is_renamed || saved->uuid[0] == '\0') {
		return make_uuid(comeback->uuid, error);
	}
	memcpy(comeback->uuid, saved->uuid, sizeof(comeback->uuid));
	rc = vrms_live_open(comeback->connect, saved->uuid, &live, error);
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

/* The saved path decides nothing: it may name any file of this host. */
static int choose_nvram(struct vrms_comeback *comeback, const struct vrms_point *point,
			const struct vrms_domain_xml *saved)
{
	const struct vrms_point_part *part = vrms_point_find(point, "nvram");
	bool is_saved = part != NULL && !part->is_disk;
	int length;

	if (!saved->has_nvram && !saved->has_default_nvram) {
		return 0;
	}
	if (is_saved && comeback->folder != NULL) {
		length = asprintf(&comeback->nvram, "%s/%s-nvram", comeback->folder, comeback->vm);
	} else if (comeback->old != NULL && comeback->old->nvram[0] != '\0') {
		length = asprintf(&comeback->nvram, "%s", comeback->old->nvram);
	} else {
		length = asprintf(&comeback->nvram, VRMS_VM_STATE_NVRAM, comeback->vm);
	}
	if (length < 0) {
		comeback->nvram = NULL;
		return -ENOMEM;
	}
	return 0;
}

int vrms_comeback_plan(struct vrms_comeback *comeback, struct vrms_repository *repository,
		       const struct vrms_point *point, struct vrms_error *error)
{
	const struct vrms_point_part *part = vrms_point_find(point, "domain.xml");
	struct vrms_domain_xml *saved VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	uint8_t *text = NULL;
	int rc = part != NULL && !part->is_disk
		     ? vrms_restore_read(repository, part, &text, error)
		     : vrms_error_set(error, -ENOENT, "the point has no 'domain.xml'");

	if (rc < 0) {
		return rc;
	}
	comeback->saved = (char *)text;
	if (strchr(comeback->vm, '/') != NULL) {
		return vrms_error_set(error, -EINVAL, "'%s' cannot be a VM's name", comeback->vm);
	}
	rc = vrms_domain_xml_parse(comeback->saved, strlen(comeback->saved),
				   "the point's 'domain.xml'", &saved, error);
	if (rc == 0 && !comeback->is_renamed && strcmp(saved->name, comeback->vm) != 0) {
		rc = vrms_error_set(
		    error, -EINVAL,
		    "the point's 'domain.xml' is that of another VM than '%s' (--name)",
		    comeback->vm);
	}
	if (rc == 0) {
		rc = choose_uuid(comeback, saved, error);
	}
	return rc == 0 && choose_nvram(comeback, point, saved) < 0
		   ? vrms_error_set(error, -ENOMEM, "out of memory")
		   : rc;
}

/* Two VMs that write to one disk destroy it: vrms_definition_edit() leaves these out. */
static void tell_left_disks(const struct vrms_comeback *comeback, const struct vrms_point *point)
{
	for (size_t i = 0; comeback->is_renamed && i < point->gaps.count; i++) {
		vrms_vet_note(&comeback->vet,
			      "VM '%s' is without '%s', which the point does not hold",
			      comeback->vm, point->gaps.rows[i].name);
	}
}

/* The saved definition as this host gets it. */
static int make_xml(const struct vrms_comeback *comeback, const struct vrms_definition *wanted,
		    char **ret_xml, struct vrms_error *error)
{
	const char **placed VRMS_CLEANUP(vrms_freep) =
	    calloc(wanted->disk_count + 1, sizeof(*placed));
	char *edited VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = placed != NULL ? vrms_definition_edit(comeback->saved, wanted, &edited, error)
				: vrms_error_set(error, -ENOMEM, "out of memory");
	struct vrms_vet_domain domain = {edited, comeback->old_xml, placed};

	for (size_t i = 0; placed != NULL && i < wanted->disk_count; i++) {
		placed[i] = wanted->disks[i].target;
	}
	return rc < 0 ? rc : vrms_vet_definition(&comeback->vet, &domain, ret_xml, error);
}

int vrms_comeback_define(const struct vrms_comeback *comeback, struct vrms_repository *repository,
			 const struct vrms_point *point, const struct vrms_definition *disks,
			 enum vrms_vm_state_old old, char **ret_xml, struct vrms_error *error)
{
	struct vrms_definition wanted = *disks;
	struct vrms_vm_state state = {comeback->nvram, comeback->uuid, old};
	int rc;

	wanted.name = comeback->is_renamed ? comeback->vm : NULL;
	wanted.uuid = comeback->uuid;
	wanted.nvram = comeback->nvram;
	tell_left_disks(comeback, point);
	rc = make_xml(comeback, &wanted, ret_xml, error);
	if (rc == 0) {
		rc = vrms_vm_state_put(repository, point, &state, error);
	}
	return rc == 0 ? vrms_live_define(comeback->connect, *ret_xml, error) : rc;
}
