/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/restore_plan.h"

#include <fnmatch.h>
#include <sys/stat.h>

#include "cli/domain/backups.h"
#include "cli/domain/builder.h"
#include "cli/domain/hardware.h"
#include "cli/vm/config_file.h"
#include "cli/vm/disks.h"
#include "cli/vm/fit.h"
#include "cli/vm/users.h"
#include "common/alloc.h"
#include "common/array.h"
#include "common/word_list.h"
#include "hypervisor/records/disk_identity.h"
#include "hypervisor/firmware_files.h"
#include "lvm/group.h"

#define NEW "new" /* as the value of --disk */

void vrms_restore_plan_done(struct vrms_restore_plan *plan)
{
	vrms_xml_edit_done(&plan->definition);
	json_decref(plan->targets);
	json_decref(plan->disks);
}

/* ---- new images */

static const char *folder_of(struct vrms_task *task, const char *path)
{
	return vrms_task_slice(task, path, strrchr(path, '/') ?: path);
}

/* Returns the path of a disk beside which the part belongs.  Others may have written the point, so
 * its own path counts only if the VM has a disk there too, or has no disk at all. */
static const char *find_neighbour(struct vrms_task *task, const struct vrms_restore_plan *plan,
				  const char *source)
{
	const struct vrms_domain_xml *domain = plan->definition.domain;
	const char *first = NULL;

	for (size_t i = 0; domain != NULL && i < domain->drive_count; i++) {
		const char *path = vrms_disks_path(plan->items, &domain->drives[i]);

		if (vrms_xml_edit_owns_disk(&domain->drives[i])) {
			first = first == NULL ||
					strcmp(folder_of(task, path), folder_of(task, source)) == 0
				    ? path
				    : first;
		}
	}
	return first ?: source;
}

static bool is_plain_name(const char *text)
{
	return fnmatch("+([a-z0-9])", text, FNM_EXTMATCH) == 0;
}

/* Chooses a path that does not exist, because an image that was left there may be newer. */
static int place_new(struct vrms_task *task, const struct vrms_restore_plan *plan, const char *name,
		     const json_t *part, const char **ret_path)
{
	const char *to = vrms_vm_options(task)->to, *target = vrms_field_text(part, "name");
	const char *neighbour = find_neighbour(task, plan, vrms_field_text(part, "source"));
	const char *format = vrms_field_text(part, "format");
	struct vrms_lv volume;
	struct stat status;

	if (to != NULL ? strchr(to, '/') == NULL : vrms_lv_read(neighbour, &volume, NULL) == 0) {
		return vrms_disks_name_volume(task, to ?: volume.group, name, ret_path);
	}
	const char *folder = to != NULL ? vrms_task_path(task, to) : folder_of(task, neighbour);

	if (folder[0] != '/' || vrms_starts_with(vrms_task_text(task, "%s/", folder), "/dev/") ||
	    stat(folder, &status) < 0 || !is_plain_name(target) || !is_plain_name(format)) {
		return vrms_error_set(task->error, -EINVAL,
				      "the disk %.60s has no place in '%.200s'; name a directory "
				      "or a volume group with --to",
				      target, folder);
	}
	*ret_path = vrms_task_text(task, "%s/%s-%s.%s", folder, name, target, format);
	for (int i = 2; lstat(*ret_path, &status) == 0; i++) {
		*ret_path = vrms_task_text(task, "%s/%s-%s-%d.%s", folder, name, target, i, format);
	}
	return 0;
}

int vrms_restore_plan_new(struct vrms_task *task, const struct vrms_managed_vm *original,
			  const char *name, struct vrms_restore_plan *plan)
{
	int rc = original != NULL ? vrms_managed_vm_read(task, original, &plan->definition) : 0;

	if (rc == 0 && original != NULL) {
		rc = vrms_users_list_items(task, plan->definition.text, &plan->items);
	}
	if (rc == 0 && vrms_vm_options(task)->disks.count > 0) {
		return vrms_error_set(task->error, -EINVAL,
				      "--disk is for a restore into a VM that exists");
	}
	VRMS_EACH (part, json_object_get(plan->point, "parts")) {
		const char *path = NULL;

		if (rc < 0 || !vrms_field_is(part, "kind", "disk")) {
			continue;
		}
		rc = place_new(task, plan, name, part, &path);
		if (rc == 0) {
			vrms_field_set_text(plan->targets, vrms_field_text(part, "name"), path);
			VRMS_SAY(task, "the disk %s goes to %s", vrms_field_text(part, "name"),
				 path);
		}
	}
	if (rc < 0 || vrms_vm_options(task)->name != NULL) {
		return rc;
	}
	return vrms_task_confirm(task,
				 "there is no VM %s, so it would be created from its point of %s",
				 vrms_field_text(plan->point, "vm"),
				 vrms_format_date(vrms_field_int(plan->point, "time")).text);
}

/* ---- the VM's own disks */

/* The disk gets its old identity, so that a repeated command finds it, and its old target if that
 * is free. */
static int bring_back(struct vrms_task *task, const struct vrms_managed_vm *vm,
		      struct vrms_restore_plan *plan, const json_t *part, const json_t *pair)
{
	struct vrms_xml_edit *definition = &plan->definition;
	const char *target = vrms_field_text(part, "name"),
		   *serial = vrms_field_text(pair, "serial");
	const xmlNode *first = vrms_hardware_next_disk(definition->devices, NULL);
	struct vrms_xml_edit_disk disk = {.serial = serial[0] != '\0' ? serial : NULL};
	int rc = place_new(task, plan, vm->name, part, &disk.path);

	if (rc < 0) {
		return rc;
	}
	if (definition->domain->drive_count + json_object_size(plan->disks) >=
	    VRMS_BUILDER_DISKS_MAX) {
		return vrms_error_set(task->error, -E2BIG, "%s has too many disks to get %s back",
				      vm->name, target);
	}
	disk.is_device = vrms_lv_is(disk.path);
	disk.format = disk.is_device || !vrms_field_is(part, "format", "raw") ? "qcow2" : "raw";
	if (fnmatch("[sv]d[a-z]", target, 0) == 0 &&
	    vrms_hardware_find_disk(definition->devices, target) == NULL) {
		disk.target = target;
	}
	const xmlNode *element =
	    vrms_builder_add_disk(definition, &disk,
				  first != NULL &&
				      !vrms_starts_with(vrms_hardware_controller(first), "virtio"));

	if (disk.serial == NULL) {
		vrms_disk_identity_set_first(definition->root, disk.path,
					     vrms_field_text(pair, "first"));
	}
	VRMS_SAY(task, "the disk %s has been removed since, and comes back as %s in %s", target,
		 vrms_hardware_target(element), disk.path);
	vrms_field_set_text(plan->targets, target, disk.path);
	return vrms_disks_plan_path(task, plan->disks, disk.path,
				    json_pack("{ss sI}", "format", disk.format, "bytes",
					      vrms_field_int(part, "bytes")));
}

int vrms_restore_plan_add_disks(struct vrms_task *task, const struct vrms_managed_vm *vm,
				struct vrms_restore_plan *plan)
{
	if (json_object_size(plan->disks) == 0) {
		return 0;
	}
	const char *old = vrms_task_text(task, "%s", plan->definition.text);
	int rc = vrms_xml_edit_serialize(&plan->definition, task->error);

	if (rc == 0) {
		rc = vrms_disks_make(task, plan->disks, NULL);
	}
	return rc < 0 ? rc : vrms_config_put(task, vm, plan->definition.text, old);
}

/* vrms-backup converts a disk that has moved. */
static int overwrite(struct vrms_task *task, struct vrms_restore_plan *plan, const json_t *part,
		     const struct vrms_domain_drive *drive)
{
	const char *path = vrms_disks_path(plan->items, drive), *format = vrms_disks_format(drive);
	bool is_converted = !vrms_field_is(part, "source", path) &&
			    (strcmp(format, "qcow2") == 0 || strcmp(format, "raw") == 0);

	if (path[0] == '\0' || drive->is_encrypted ||
	    !(is_converted || vrms_field_is(part, "format", format))) {
		return vrms_error_set(
		    task->error, -ENOTSUP,
		    "the disk %s has no path, is encrypted, or has another format than in "
		    "the point; \"vrms backup restore\" can put back what the point has",
		    drive->target);
	}
	vrms_field_set_text(plan->targets, vrms_field_text(part, "name"), path);
	return 0;
}

/* Fills `choices` with {disk of the point: target of the VM, "new", or ""} from --disk, or else
 * with all disks that the VM had or has for itself. */
static int read_choices(struct vrms_task *task, const struct vrms_restore_plan *plan, json_t *pairs,
			json_t *choices)
{
	const struct vrms_texts *texts = &vrms_vm_options(task)->disks;

	VRMS_EACH_IN (text, texts->rows, texts->count) {
		const char *end = strchrnul(*text, '='), *disk = vrms_task_slice(task, *text, end);
		const char *choice = end + (*end == '=');

		if (!vrms_field_has(pairs, disk)) {
			return vrms_error_set(task->error, -ENOENT,
					      "--disk: the point has no disk '%s'", disk);
		}
		if (*end == '=' && strcmp(choice, NEW) != 0 &&
		    vrms_xml_edit_find_own(&plan->definition, choice) == NULL) {
			return vrms_error_set(
			    task->error, -ENOENT,
			    "--disk: '%s' is neither a target of the VM's own disks nor '" NEW "'",
			    choice);
		}
		vrms_field_set_text(choices, disk, choice);
	}
	VRMS_EACH_MEMBER (disk, pair, texts->count == 0 ? pairs : NULL) {
		const char *partner = json_string_value(json_object_get(pair, "partner"));

		if (partner != NULL ? vrms_xml_edit_find_own(&plan->definition, partner) != NULL
				    : vrms_field_true(pair, "own")) {
			vrms_field_set_text(choices, disk, "");
		}
	}
	return 0;
}

static int refuse_doubt(struct vrms_task *task, const struct vrms_restore_plan *plan, json_t *pairs,
			json_t *choices)
{
	const char *all = "", *doubted = NULL;

	VRMS_EACH_MEMBER (disk, choice, choices) {
		const char *text = json_string_value(choice);
		const char *suspect = vrms_field_text(json_object_get(pairs, disk), "suspect");

		if (text[0] == '\0' && suspect[0] != '\0') {
			text = suspect;
			doubted = disk;
			VRMS_SAY(task,
				 "the disk %s was at %s, and nothing shows whether that is the "
				 "present %s",
				 disk,
				 vrms_field_text(vrms_field_find(json_object_get(plan->point,
										 "parts"),
								 "name", disk),
						 "source"),
				 suspect);
		}
		all = vrms_task_text(task, "%s --disk %s%s%s", all, vrms_task_quote(task, disk),
				     text[0] != '\0' ? "=" : "", text);
	}
	if (doubted == NULL) {
		return 0;
	}
	return vrms_error_set(task->error, -EINVAL,
			      "nothing is restored: if the disk has only moved, add \"%s\"; if it "
			      "was replaced, write %s=" NEW
			      " there, and it comes back as a further disk",
			      all + 1, doubted);
}

static int place_disks(struct vrms_task *task, const struct vrms_managed_vm *vm,
		       struct vrms_restore_plan *plan, json_t *pairs, json_t *choices)
{
	json_auto_t *overwritten = json_object();
	const struct vrms_domain_xml *domain = plan->definition.domain;
	int rc = 0;

	VRMS_EACH (part, json_object_get(plan->point, "parts")) {
		const char *disk = vrms_field_text(part, "name"),
			   *choice = vrms_field_text(choices, disk);
		const json_t *pair = json_object_get(pairs, disk);
		const char *target = choice[0] != '\0' ? choice : vrms_field_text(pair, "partner");
		const struct vrms_domain_drive *drive =
		    vrms_xml_edit_find_own(&plan->definition, target);

		if (rc < 0 || !vrms_field_is(part, "kind", "disk") ||
		    !vrms_field_has(choices, disk)) {
			continue;
		}
		if (json_is_string(json_object_get(pair, "partner")) && drive == NULL) {
			return vrms_error_set(task->error, -EINVAL,
					      "the VM still has the disk %s, as %s%s", disk,
					      vrms_field_text(pair, "partner"),
					      choice[0] == '\0' ? ", but not for itself" : "");
		}
		rc = drive != NULL ? overwrite(task, plan, part, drive)
				   : bring_back(task, vm, plan, part, pair);
		if (drive != NULL && vrms_field_has(overwritten, target)) {
			return vrms_error_set(task->error, -EINVAL,
					      "two disks of the point would be written to %s",
					      target);
		}
		vrms_field_set_bool(overwritten, target, true);
	}
	VRMS_EACH_IN (drive, domain->drives, domain->drive_count) {
		if (rc == 0 && vrms_xml_edit_owns_disk(drive) &&
		    !vrms_field_has(overwritten, drive->target)) {
			rc = vrms_vm_options(task)->disks.count > 0
				 ? 0
				 : vrms_task_confirm(task, "the disk %s is not in the point",
						     drive->target);
			if (rc == 0) {
				VRMS_SAY(task, "the VM's present disk %s keeps its content",
					 drive->target);
			}
		}
	}
	return rc;
}

/* The keys on the restored disks may be sealed to a TPM that has been cleared since. */
static void place_tpm(const struct vrms_xml_edit *definition, const json_t *parts, json_t *targets)
{
	struct vrms_firmware_files files;

	if (!vrms_firmware_files_read(definition->text, &files) || !files.has_tpm) {
		return;
	}
	VRMS_EACH_FIRMWARE_PART (part) {
		if (strcmp(*part, "nvram") != 0 && vrms_field_find(parts, "name", *part) != NULL) {
			vrms_field_set_text(targets, *part,
					    vrms_firmware_path(files.id.uuid, "", *part).text);
		}
	}
}

/* The firmware's state goes back only together with all disks. */
static void place_firmware(struct vrms_restore_plan *plan, json_t *pairs)
{
	const char *nvram =
	    vrms_field_text(vrms_users_find_item(plan->items, VRMS_ITEM_NVRAM, NULL), "name");
	const json_t *parts = json_object_get(plan->point, "parts");

	VRMS_EACH_MEMBER (disk, pair, pairs) {
		if (vrms_field_true(pair, "own") && !vrms_field_has(plan->targets, disk)) {
			return;
		}
	}
	if (nvram[0] == '/' && vrms_field_find(parts, "name", "nvram") != NULL) {
		vrms_field_set_text(plan->targets, "nvram", nvram);
	}
	place_tpm(&plan->definition, parts, plan->targets);
}

/* Every host has to be able to use a disk that comes back. */
static int check_added(struct vrms_task *task, const struct vrms_managed_vm *vm,
		       const struct vrms_restore_plan *plan)
{
	struct vrms_xml_edit added VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_xml_print(plan->definition.root, 0));
	int rc = vrms_xml_edit_open(&added, text, vm->name, task->error);

	return rc < 0 ? rc : vrms_fit_check(task, vm, &added, plan->disks, VRMS_FIT_MOVED);
}

int vrms_restore_plan_pair(struct vrms_task *task, const struct vrms_managed_vm *vm,
			   struct vrms_restore_plan *plan)
{
	const struct vrms_domain_xml *domain = plan->definition.domain;
	json_auto_t *choices = json_object();
	json_t *pairs = NULL;
	int rc = vrms_backups_pair(task, vm, plan->point, &pairs);

	if (rc == 0) {
		rc = read_choices(task, plan, pairs, choices);
	}
	if (rc == 0) {
		rc = refuse_doubt(task, plan, pairs, choices);
	}
	if (rc == 0) {
		rc = place_disks(task, vm, plan, pairs, choices);
	}
	if (rc == 0 && json_object_size(plan->disks) > 0) {
		rc = check_added(task, vm, plan);
	}
	if (rc < 0) {
		return rc;
	}
	if (json_object_size(plan->targets) == 0) {
		return vrms_error_set(task->error, -ENOENT,
				      "%s has no disk of its own in the point", domain->name);
	}
	place_firmware(plan, pairs);
	if (domain->uuid[0] != '\0' &&
	    strcmp(domain->uuid, vrms_field_text(plan->point, "uuid")) != 0) {
		return vrms_task_confirm(task, "the point is of another VM that had this name");
	}
	return 0;
}
