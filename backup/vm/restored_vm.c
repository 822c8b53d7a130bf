/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/restored_vm.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backup/disk/restore.h"
#include "backup/vm/definition_xml.h"
#include "common/remote_hosts.h"
#include "common/alloc.h"
#include "hypervisor/firmware_files.h"
#include "hypervisor/records/restore_record.h"

void vrms_restored_vm_done(struct vrms_restored_vm *restored_vm)
{
	vrms_cluster_close(restored_vm->cluster);
	free(restored_vm->saved);
	vrms_domain_xml_free(restored_vm->saved_parsed);
	free(restored_vm->old_xml);
	vrms_domain_xml_free(restored_vm->old);
	free(restored_vm->nvram);
	free(restored_vm->tpm_folder);
	vrms_known_vms_done(&restored_vm->known);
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
	rc = vrms_live_xml(live, true, &restored_vm->old_xml, error);
	restored_vm->record = vrms_restore_record_find(restored_vm->old_xml);
	if (restored_vm->record.text[0] != '\0') {
		char *marked VRMS_CLEANUP(vrms_freep) = restored_vm->old_xml;

		restored_vm->old_xml = VRMS_ALLOCATED(vrms_restore_record_put(marked, NULL));
	}
	return rc;
}

/* Returns the definition from which the old VM starts, or NULL. */
static const struct vrms_known_vm *find_old(const struct vrms_restored_vm *restored_vm)
{
	return restored_vm->known.count > 0 ? restored_vm->known.rows : NULL;
}

int vrms_restored_vm_check_probe(const struct vrms_restored_vm *restored_vm,
				 const struct vrms_cluster *cluster, struct vrms_error *error)
{
	bool has_probed = restored_vm->known.name != NULL;

	if (has_probed && (cluster == NULL) != (restored_vm->cluster == NULL)) {
		return vrms_error_set(error, -EAGAIN,
				      "Pacemaker did not answer one of two queries; try again");
	}
	return 0;
}

int vrms_restored_vm_probe(struct vrms_restored_vm *restored_vm, struct vrms_error *error)
{
	const struct vrms_cib *cib = vrms_cluster_open(&restored_vm->cluster, NULL) == 0
					 ? vrms_cluster_cib(restored_vm->cluster)
					 : NULL;

	if (cib == NULL && restored_vm->is_replacing && vrms_remote_is_this_host()) {
		return vrms_error_set(error, -EHOSTDOWN,
				      "--overwrite could hit a disk of any VM: Pacemaker is not "
				      "connected to this remote host");
	}
	int rc = vrms_known_vms_read(restored_vm->connect, cib, restored_vm->vm,
				     &restored_vm->known, error);

	if (rc < 0) {
		return rc;
	}
	restored_vm->known.is_forced = restored_vm->is_forced;
	rc = ask_libvirt(restored_vm, error);
	/* Another host may have finished the restore that has left a record in this libvirt. */
	if (vrms_cluster_resource(restored_vm->cluster, restored_vm->vm) != NULL) {
		const char *in_cib =
		    vrms_cluster_param(restored_vm->cluster, restored_vm->vm, VRMS_RESTORE_PARAM);

		restored_vm->record = vrms_format("%s", in_cib ?: "");
	}
	/* The resource agents start VMs as transient domains, so libvirt does not know a cluster's
	 * VM while it is off. */
	if (restored_vm->old_xml == NULL && find_old(restored_vm) != NULL) {
		restored_vm->old_xml = vrms_xstrdup(find_old(restored_vm)->xml);
	}
	if (rc < 0 || restored_vm->old_xml == NULL) {
		return rc;
	}
	return vrms_domain_xml_parse(restored_vm->old_xml, strlen(restored_vm->old_xml), "libvirt",
				     &restored_vm->old, error);
}

int vrms_restored_vm_try_probe(struct vrms_restored_vm *restored_vm, struct vrms_error *error)
{
	int rc = vrms_restored_vm_probe(restored_vm, error);

	if (rc == -ENOTCONN) {
		restored_vm->lacks_libvirt = true;
		vrms_error_clear(error);
		return 0;
	}
	return rc;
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
	int rc = vrms_live_open(restored_vm->connect, saved->uuid, &live, error);

	if (rc == -ENOENT) {
		vrms_error_clear(error);
		return 0;
	}
	if (rc < 0) {
		return rc;
	}
	return vrms_error_set(error, -EEXIST,
			      "VM '%s' of this host has its UUID: restore it as another "
			      "(--name)",
			      vrms_live_name(live));
}

/* Returns the path that the old VM has on this host for an item of that kind, or NULL. */
static const struct vrms_item *find_old_state(const struct vrms_restored_vm *restored_vm,
					      enum vrms_item_kind kind)
{
	const struct vrms_known_vm *old = find_old(restored_vm);
	const struct vrms_item *item =
	    old != NULL ? vrms_inventory_find(&old->inventory, kind, NULL) : NULL;

	return item != NULL && item->is_created && item->name[0] == '/' ? item : NULL;
}

/* Chooses the file for the UEFI variables.  The saved path is ignored, because it could name any
 * file of this host. */
static int choose_nvram(struct vrms_restored_vm *restored_vm, const struct vrms_point *point,
			struct vrms_error *error)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	int rc = vrms_inventory_read(&inventory, restored_vm->saved, "domain.xml", NULL, error);
	const struct vrms_item *saved = vrms_inventory_find(&inventory, VRMS_ITEM_NVRAM, NULL);
	const struct vrms_item *old = find_old_state(restored_vm, VRMS_ITEM_NVRAM);

	if (rc < 0 || saved == NULL) {
		return rc;
	}
	if (vrms_point_find_file(point, "nvram") != NULL && restored_vm->folder != NULL) {
		restored_vm->nvram =
		    vrms_xasprintf("%s/%s-nvram", restored_vm->folder, restored_vm->vm);
	} else if (old != NULL) {
		restored_vm->nvram = vrms_xstrdup(old->name);
	} else { /* Source: libvirt, qemuDomainNVRAMPathFormat(). */
		restored_vm->nvram =
		    vrms_xasprintf(VRMS_NVRAM_FOLDER "/%s_VARS.%s", restored_vm->vm,
				   strcmp(saved->format, "qcow2") == 0 ? "qcow2" : "fd");
	}
	return 0;
}

/* The saved path of the TPM's state is ignored for the same reason. */
static void choose_tpm_folder(struct vrms_restored_vm *restored_vm)
{
	const struct vrms_item *old = find_old_state(restored_vm, VRMS_ITEM_TPM_STATE);

	if (old != NULL && !old->is_default) {
		restored_vm->tpm_folder = vrms_xstrdup(old->name);
	}
}

int vrms_restored_vm_plan(struct vrms_restored_vm *restored_vm, struct vrms_repository *repository,
			  const struct vrms_point *point, struct vrms_error *error)
{
	const struct vrms_point_part *part = vrms_point_find_file(point, "domain.xml");
	uint8_t *text = (uint8_t *)restored_vm->saved;

	if (text == NULL && part == NULL) {
		return vrms_error_set(error, -ENOENT, "the point has no 'domain.xml'");
	}
	int rc = text != NULL ? 0 : vrms_restore_read(repository, part, &text, error);

	if (rc < 0) {
		return rc;
	}
	restored_vm->repository = repository;
	restored_vm->point = point;
	restored_vm->saved = (char *)text;
	vrms_definition_follow_rename(&restored_vm->saved, point->taken_as, point->vm);
	if (strchr(restored_vm->vm, '/') != NULL) {
		return vrms_error_set(error, -EINVAL, "'%s' cannot be a VM's name",
				      restored_vm->vm);
	}
	rc = vrms_domain_xml_parse(restored_vm->saved, strlen(restored_vm->saved),
				   "the point's 'domain.xml'", &restored_vm->saved_parsed, error);
	if (rc < 0) {
		return rc;
	}
	const struct vrms_domain_xml *saved = restored_vm->saved_parsed;

	if (!restored_vm->is_renamed && strcmp(saved->name, restored_vm->vm) != 0) {
		return vrms_error_set(
		    error, -EINVAL,
		    "the point's 'domain.xml' is that of another VM than '%s' (--name)",
		    restored_vm->vm);
	}
	rc = choose_uuid(restored_vm, saved, error);
	if (rc < 0) {
		return rc;
	}
	choose_tpm_folder(restored_vm);
	return choose_nvram(restored_vm, point, error);
}

/* Names the disks that a renamed VM does not get, because the point does not hold them.
 * vrms_definition_edit() leaves them out, since two VMs that write to one disk destroy it. */
static void report_omitted_disks(const struct vrms_restored_vm *restored_vm)
{
	const struct vrms_point *point = restored_vm->point;

	for (size_t i = 0; restored_vm->is_renamed && i < point->gaps.count; i++) {
		/* A device of the host is reported when it is removed. */
		if (point->gaps.rows[i].is_of_host) {
			continue;
		}
		vrms_sanitize_note(&restored_vm->sanitizer,
				   "VM '%s' is without '%s', which the point does not hold",
				   restored_vm->vm, point->gaps.rows[i].name);
	}
}

/* Names the disks that have been attached since the backup, and that the VM therefore loses. */
static void report_detached_disks(const struct vrms_restored_vm *restored_vm)
{
	const struct vrms_known_vm *old = find_old(restored_vm);

	if (old == NULL) {
		return;
	}
	VRMS_EACH_ITEM (item, &old->inventory) {
		if (item->kind == VRMS_ITEM_DISK && item->use != VRMS_USE_READ &&
		    vrms_domain_xml_find_drive(restored_vm->saved_parsed, item->target) == NULL) {
			vrms_sanitize_note(
			    &restored_vm->sanitizer,
			    "the saved definition lacks the VM's present disk '%s' (%s)",
			    item->target, item->name);
		}
	}
}

/* Edits and sanitizes the saved definition for this host. */
static int make_xml(const struct vrms_restored_vm *restored_vm,
		    const struct vrms_definition *wanted, char **ret_xml, struct vrms_error *error)
{
	const char **placed VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(wanted->disk_count + 1, sizeof(*placed));
	char *edited VRMS_CLEANUP(vrms_freep) = NULL;
	/* The site's definitions may have been saved while the VM was restored. */
	char *saved VRMS_CLEANUP(vrms_freep) = vrms_restore_record_put(restored_vm->saved, NULL);
	int rc = vrms_definition_edit(saved ?: restored_vm->saved, wanted, &edited, error);
	struct vrms_sanitize_domain domain = {edited, restored_vm->old_xml, placed};

	for (size_t i = 0; i < wanted->disk_count; i++) {
		placed[i] = wanted->disks[i].target;
	}
	if (rc < 0) {
		return rc;
	}
	return vrms_sanitize_definition(&restored_vm->sanitizer, &domain, ret_xml, error);
}

/* Tells the administrator which disks lose their encryption, and refuses to give the guest the
 * encrypted bytes of an image that QEMU would no longer decrypt. */
static int check_encryption(const struct vrms_restored_vm *restored_vm,
			    const struct vrms_definition *wanted, struct vrms_error *error)
{
	const struct vrms_known_vm *old = find_old(restored_vm);

	for (size_t i = 0; i < restored_vm->saved_parsed->drive_count; i++) {
		const struct vrms_domain_drive *drive = &restored_vm->saved_parsed->drives[i];
		const struct vrms_domain_drive *now =
		    old != NULL ? vrms_domain_xml_find_drive(old->parsed, drive->target) : NULL;
		const struct vrms_definition_disk *placed =
		    vrms_definition_find(wanted, drive->target);

		if (placed == NULL || placed->is_luks ||
		    !(drive->is_encrypted || (now != NULL && now->is_encrypted))) {
			continue;
		}
		int rc =
		    vrms_restore_is_luks(restored_vm->repository, restored_vm->point,
					 vrms_point_find(restored_vm->point, drive->target), error);

		if (rc < 0) {
			return rc;
		}
		if (rc > 0) {
			return vrms_error_set(error, -EINVAL,
					      "the point holds disk '%s' as an encrypted image, "
					      "which only \"restore --format raw\" can give back",
					      drive->target);
		}
		vrms_sanitize_note(&restored_vm->sanitizer,
				   "disk '%s' was encrypted, and the restored image is not",
				   drive->target);
	}
	return 0;
}

/* A disk that is not restored may have moved to another image since the backup, as it does with an
 * external snapshot and with its merge.  The saved definition then names outdated data. */
static int refuse_outdated_disk(struct vrms_restored_vm *restored_vm, const struct vrms_item *item,
				struct vrms_error *error)
{
	const struct vrms_known_vm *old = find_old(restored_vm);

	if (old == NULL || item->kind != VRMS_ITEM_DISK || item->use == VRMS_USE_READ) {
		return 0;
	}
	const struct vrms_item *same = vrms_inventory_find_same(&old->inventory, item);

	if (same != NULL && same->kind == VRMS_ITEM_DISK) {
		return vrms_known_vms_refuse_base(&restored_vm->known, same, error);
	}
	if (same == NULL &&
	    vrms_inventory_find(&old->inventory, VRMS_ITEM_DISK, item->target) == NULL) {
		return 0;
	}
	return vrms_error_set(
	    error, -EINVAL,
	    "disk '%s' is not restored, and the VM has moved it from '%.200s' since the backup: "
	    "use \"restore --disk NAME=PATH\" without --define, or make a new VM with --name",
	    item->target, item->name);
}

/* The saved definition may name storage that the point does not hold, and that has been given to
 * another VM since.  The UEFI variables and the TPM state are among these items. */
static int refuse_conflicts(struct vrms_restored_vm *restored_vm,
			    const struct vrms_definition *wanted, const char *xml,
			    struct vrms_error *error)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	int rc = vrms_known_vm_inventory(restored_vm->connect, xml, &inventory, error);

	VRMS_EACH_ITEM (item, &inventory) {
		bool is_new = item->is_created && item->error == -ENOENT;
		bool is_host_file = item->kind == VRMS_ITEM_FILE && item->use == VRMS_USE_READ;

		if (rc == 0 && vrms_item_is_storage(item) && !is_new && !is_host_file &&
		    vrms_definition_find(wanted, item->target) == NULL) {
			/* A restore to a new place does not wait for the hosts because of a CD. */
			bool asks_hosts = item->use != VRMS_USE_READ;

			rc = vrms_known_vms_refuse_conflict(&restored_vm->known, item, xml,
							    asks_hosts, error);
			if (rc == 0) {
				rc = refuse_outdated_disk(restored_vm, item, error);
			}
		}
	}
	if (rc == -EBUSY) {
		return vrms_error_wrap(error, rc,
				       "the restored VM would share storage with another");
	}
	return rc;
}

static struct vrms_vm_state state_of(const struct vrms_restored_vm *restored_vm)
{
	return (struct vrms_vm_state){restored_vm->nvram, restored_vm->uuid,
				      restored_vm->tpm_folder, restored_vm->old_state};
}

int vrms_restored_vm_describe(struct vrms_restored_vm *restored_vm,
			      const struct vrms_definition *disks, char **ret_xml,
			      struct vrms_error *error)
{
	struct vrms_definition wanted = *disks;
	struct vrms_vm_state state = state_of(restored_vm);
	int rc = vrms_vm_state_check(restored_vm->repository, restored_vm->point, &state, error);

	if (rc < 0) {
		return rc;
	}
	wanted.name = restored_vm->is_renamed ? restored_vm->vm : NULL;
	wanted.uuid = restored_vm->uuid;
	wanted.nvram = restored_vm->nvram;
	wanted.tpm_folder = restored_vm->tpm_folder;
	wanted.sanitizer = &restored_vm->sanitizer;
	report_omitted_disks(restored_vm);
	report_detached_disks(restored_vm);
	rc = check_encryption(restored_vm, &wanted, error);
	if (rc < 0) {
		return rc;
	}
	rc = make_xml(restored_vm, &wanted, ret_xml, error);
	if (rc < 0) {
		return rc;
	}
	return refuse_conflicts(restored_vm, &wanted, *ret_xml, error);
}

int vrms_restored_vm_define(struct vrms_restored_vm *restored_vm,
			    const struct vrms_definition *disks, char **ret_xml,
			    struct vrms_error *error)
{
	int rc = vrms_restored_vm_describe(restored_vm, disks, ret_xml, error);

	return rc < 0 ? rc : vrms_live_define(restored_vm->connect, *ret_xml, error);
}

int vrms_restored_vm_put_state(const struct vrms_restored_vm *restored_vm, struct vrms_error *error)
{
	struct vrms_vm_state state = state_of(restored_vm);

	return vrms_vm_state_put(restored_vm->repository, restored_vm->point, &state, error);
}
