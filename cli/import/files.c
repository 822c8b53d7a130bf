/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/import/files.h"

#include <unistd.h>

#include "cli/import/adapt.h"
#include "cli/import/convert.h"
#include "cli/import/domain.h"
#include "cli/import/image.h"
#include "cli/import/kinds.h"
#include "cli/import/manifest.h"
#include "cli/import/record.h"
#include "cli/import/signs.h"
#include "cli/import/source.h"
#include "cli/import/uefi.h"
#include "cli/vm/config_file.h"
#include "cli/vm/disks.h"
#include "cli/vm/machine.h"
#include "common/array.h"
#include "common/clock.h"
#include "lvm/domain.h"

struct import {
	struct vrms_import_job *job;
	struct vrms_task *task;
	struct vrms_import_source source;
	struct vrms_import_record record;
	json_t *sums;  /* of the manifest */
	bool is_image; /* The source is a disk image without a description. */
	bool has_kept; /* The import goes on with a disk of an earlier run. */
	size_t count;  /* of the copies: the disks, and then the UEFI variables if the VM has any */
};

static void import_done(struct import *import)
{
	vrms_import_record_done(&import->record);
}

static struct vrms_import_disk *disk_of(const struct import *import, size_t index)
{
	struct vrms_import_description *vm = &import->job->vm;

	return index < vm->disk_count ? &vm->disks[index] : &vm->nvram;
}

/* ---- the description */

bool vrms_import_has_suffix(const char *word)
{
	return vrms_import_is_description(word) || vrms_import_image_suffix(word) != NULL;
}

static int describe(struct import *import)
{
	import->is_image = !vrms_import_is_description(import->job->source);
	if (import->is_image) {
		return vrms_import_describe_image(import->job);
	}
	return vrms_import_describe(import->job, &import->source, &import->sums);
}

static void apply_hardware_options(struct import *import)
{
	const struct vrms_vm_options *options = vrms_vm_options(import->task);
	struct vrms_import_description *vm = &import->job->vm;

	if (options->os != NULL) {
		vm->is_windows = vrms_machine_os_is(import->task, "win");
	}
	vm->has_tpm |=
	    options->tpm || (import->is_image && vrms_machine_os_is(import->task, "win11"));
	if (options->firmware != NULL) {
		vm->is_uefi = strcmp(options->firmware, "uefi") == 0;
		vm->has_secure_boot = false;
	}
	for (size_t i = 0; options->bus != NULL && i < vm->disk_count; i++) {
		vm->disks[i].bus = strcmp(options->bus, "virtio") == 0 ? VRMS_IMPORT_VIRTIO
				   : strcmp(options->bus, "ide") == 0  ? VRMS_IMPORT_IDE
								       : VRMS_IMPORT_SATA;
	}
	if (vm->nvram.key[0] == '\0') {
		strcpy(vm->nvram.key, "nvram");
	}
	const xmlNode *os = vrms_xml_child(import->job->new_vm.definition.root, "os");

	import->count =
	    vm->disk_count + (vm->is_uefi && !options->base &&
			      !vrms_xml_has(vrms_xml_child(os, "loader"), "stateless", "yes"));
}

/* ---- the disks */

/* Returns the FILE of --disk KEY=FILE, or NULL. */
static const char *find_named(const struct vrms_task *task, const char *key)
{
	return vrms_import_find_value(&vrms_vm_options(task)->disks, key);
}

static int check_named(const struct import *import)
{
	size_t count = 0;

	for (size_t i = 0; i <= import->job->vm.disk_count; i++) {
		count += find_named(import->task, disk_of(import, i)->key) != NULL;
	}
	if (count != vrms_vm_options(import->task)->disks.count) {
		return vrms_error_set(
		    import->task->error, -EINVAL,
		    "each --disk must be KEY=FILE or KEY=none for another disk of "
		    "the VM, such as %s=FILE",
		    import->job->vm.disks[0].key);
	}
	return 0;
}

static int examine_disk(struct import *import, struct vrms_import_disk *disk,
			struct vrms_import_copy *copy)
{
	struct vrms_task *task = import->task;
	bool is_source = import->is_image && disk != &import->job->vm.nvram;
	const char *named = is_source ? import->job->source : find_named(task, disk->key);

	copy->is_left_out = strcmp(named ?: "", "none") == 0;
	if (copy->is_left_out || (named == NULL && disk->file[0] == '\0')) {
		copy->needed_bytes = 1;
		return 0;
	}
	if (disk->obstacle != NULL) {
		return vrms_error_set(task->error, -ENOTSUP, "%s; --disk %s=none leaves it out",
				      disk->obstacle, disk->key);
	}
	copy->chain = vrms_task_own(task, json_array());
	int rc = 0;

	if (!disk->is_lun || named != NULL) {
		rc = vrms_import_source_chain(&import->source, disk, named, copy->chain);
	}
	if (rc == -ENOENT && named == NULL && disk == &import->job->vm.nvram) {
		VRMS_SAY(task, "the UEFI variables stay behind, and the VM gets new ones: %s",
			 task->error->text);
		copy->chain = NULL;
		return 0;
	}
	size_t count = json_array_size(copy->chain);
	const json_t *top = json_array_get(copy->chain, count - 1);

	disk->bytes = vrms_field_int(top, "bytes") ?: disk->bytes;
	disk->is_lun = (disk->is_lun && named == NULL) || vrms_field_true(top, "lun");
	import->job->vm.left[VRMS_IMPORT_LEFT_SNAPSHOTS] |= count > 1;
	if (disk->is_lun) {
		return vrms_error_set(
		    task->error, -ENOTSUP,
		    "it is a LUN of the old host; --disk %s=DEVICE copies it, and "
		    "--disk %s=none leaves it out",
		    disk->key, disk->key);
	}
	if (rc < 0) {
		return rc;
	}
	copy->top = vrms_task_text(task, "%s", vrms_field_text(top, "path"));
	if (import->source.members == NULL &&
	    vrms_import_check_own_file(import->job, disk, copy) < 0) {
		return -EINVAL;
	}
	rc = vrms_import_check_chain(import->job, disk, copy, named != NULL);
	if (rc < 0) {
		return rc;
	}
	/* The running VM writes to the top of each chain. */
	if (vrms_vm_options(task)->base) {
		json_array_remove(copy->chain, count - 1);
		if (count == 1) {
			return 0;
		}
	}
	rc = vrms_import_source_check(&import->source, copy->chain);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_import_check_still(task, copy->chain);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_import_find_size(task, copy->chain, &disk->bytes);
	copy->is_readable = rc == 0;
	return rc;
}

static void examine(struct import *import)
{
	struct vrms_import_job *job = import->job;
	struct vrms_task *task = import->task;
	bool has_base = false;

	job->vm.nvram.bytes = 0; /* Proxmox may state a larger size than the file has. */
	vrms_import_note_problem(job, check_named(import));
	if (!vrms_vm_options(task)->base) {
		vrms_import_note_problem(job, vrms_import_check_off(task, import->source.path));
	}
	for (size_t i = 0; i < import->count; i++) {
		struct vrms_import_disk *disk = disk_of(import, i);

		if (examine_disk(import, disk, &job->copies[i]) < 0) {
			vrms_import_note_problem(job, vrms_error_wrap(task->error, -EINVAL,
								      "the disk %s", disk->key));
		}
		has_base |= json_array_size(job->copies[i].chain) > 0;
	}
	job->copies[job->vm.disk_count].is_left_out = false; /* The VM then gets new variables. */
	if (json_array_size(job->problems) > 0) {
		return;
	}
	if (vrms_vm_options(task)->base && !has_base) {
		vrms_import_note_problem(
		    job, vrms_error_set(task->error, -EINVAL,
					"--base needs a snapshot of the VM, and no disk has one"));
	} else if (import->is_image && vrms_vm_options(task)->firmware == NULL &&
		   job->vm.disks[0].bytes >= 1 << 20) {
		vrms_import_note_problem(job, vrms_import_needs_uefi(task, job->copies[0].chain,
								     &job->vm.is_uefi));
		import->count += job->vm.is_uefi && !vrms_vm_options(task)->base;
	}
}

static int place_disk(struct import *import, size_t index)
{
	struct vrms_import_job *job = import->job;
	struct vrms_import_copy *copy = &job->copies[index];
	const struct vrms_import_disk *disk = disk_of(import, index);
	enum vrms_import_bus bus = vrms_import_new_bus(&job->vm, disk);

	if (index == job->vm.disk_count) {
		copy->to = vrms_import_uefi_path(job);
		return 0;
	}
	if (job->new_vm.definition.root != NULL) {
		return vrms_import_place(job, disk->key, &copy->to);
	}
	copy->bus = bus == disk->bus ? NULL : vrms_import_bus_names[bus];
	return vrms_import_place(job, vrms_import_target_of(&job->vm, index).text, &copy->to);
}

static void place_disks(struct import *import)
{
	struct vrms_import_job *job = import->job;

	for (size_t i = 0; i < import->count; i++) {
		vrms_import_note_problem(job,
					 job->copies[i].is_left_out ? 0 : place_disk(import, i));
	}
	if (json_array_size(job->problems) == 0) {
		vrms_import_note_problem(job, vrms_import_record_open(&import->record, import->task,
								      job->vm.name));
	}
	for (size_t i = 0; json_array_size(job->problems) == 0 && i < job->vm.disk_count; i++) {
		if (!job->copies[i].is_left_out) {
			vrms_import_record_resume(&import->record, &job->vm.disks[i],
						  &job->copies[i]);
		}
	}
}

static void measure_disks(struct import *import)
{
	for (size_t i = 0; i < import->count; i++) {
		struct vrms_import_copy *copy = &import->job->copies[i];
		const struct vrms_import_disk *disk = disk_of(import, i);

		if (copy->is_readable &&
		    vrms_import_measure(import->task, copy->chain, copy->kept_count, disk->bytes,
					&copy->needed_bytes) < 0) {
			vrms_import_note_problem(import->job,
						 vrms_error_wrap(import->task->error, -EINVAL,
								 "the disk %s", disk->key));
		}
	}
}

/* A dry run has not deleted the disks of an earlier run. */
static int plan_disks(struct import *import)
{
	struct vrms_import_job *job = import->job;
	bool had_record = json_object_size(import->record.disks) > 0;
	int rc = vrms_import_record_sweep(&import->record, job->copies, import->count);

	for (size_t i = 0; rc == 0 && i < import->count; i++) {
		const struct vrms_import_copy *copy = &job->copies[i];

		if (copy->is_left_out || copy->kept_count > 0) {
			continue;
		}
		if (access(copy->to, F_OK) == 0 && !(had_record && import->task->options.dry_run)) {
			return vrms_error_set(import->task->error, -EEXIST,
					      "the new disk %s exists already", copy->to);
		}
		json_object_set_new(job->new_vm.plan, copy->to,
				    json_pack("{ss sI}", "format",
					      i < job->vm.disk_count ? "qcow2" : "raw", "bytes",
					      (json_int_t)disk_of(import, i)->bytes));
	}
	return rc;
}

/* ---- the definition */

static void print_notes(struct import *import)
{
	const struct vrms_import_job *job = import->job;
	const struct vrms_import_description *vm = &job->vm;
	struct vrms_task *task = import->task;

	if (job->copies[0].bus != NULL) {
		VRMS_SAY(task,
			 "QEMU cannot boot this VM from %s, so the guest needs the driver for "
			 "SATA (ahci) when it boots",
			 vrms_import_bus_names[vm->disks[0].bus]);
	}
	if (vm->board == VRMS_IMPORT_BOARD_VMWARE && vrms_import_is_i440fx(vm) &&
	    vm->card_count > 0) {
		VRMS_SAY(task, "the machine type with IDE lacks VMware's slots, so the network "
			       "cards get new names; --bus sata keeps their names instead");
	}
	if (vm->has_secure_boot && import->count > vm->disk_count &&
	    job->copies[vm->disk_count].chain == NULL) {
		VRMS_SAY(task, "Secure Boot starts with this host's default keys, so a key of your "
			       "own has to be enrolled again");
	}
	if (vm->has_tpm) {
		VRMS_SAY(task, "the TPM starts empty, so BitLocker will ask for its recovery key");
	}
}

static int make_definition(struct import *import)
{
	struct vrms_import_job *job = import->job;
	struct vrms_xml_edit *definition = &job->new_vm.definition;
	int rc = definition->root != NULL ? vrms_import_adapt_definition(job)
					  : vrms_import_build_definition(job);

	if (rc < 0) {
		return rc;
	}
	vrms_import_adapt_machine(job);
	if (import->count > job->vm.disk_count) {
		vrms_xml_edit_move_nvram(definition, job->copies[job->vm.disk_count].to);
	}
	rc = vrms_new_vm_check(import->task, &job->new_vm);
	return rc < 0 ? rc : vrms_config_check_new(import->task, job->new_vm.vm);
}

/* ---- the copy */

/* With --base only the disks that have a snapshot are created.  The disks of an earlier run and
 * their record outlast a failure of the copy. */
static int make_disks(struct import *import)
{
	struct vrms_import_job *job = import->job;
	struct vrms_task *task = import->task;

	import->has_kept = json_object_size(import->record.disks) > 0;
	if (!import->has_kept) {
		vrms_task_push_undo(task, vrms_import_record_remove, import->record.path, NULL,
				    "rm %s", vrms_task_quote(task, import->record.path));
	}
	VRMS_EACH_IN (copy, job->copies, import->count) {
		if (vrms_vm_options(task)->base && json_array_size(copy->chain) == 0) {
			json_object_del(job->new_vm.plan, copy->to ?: "");
			copy->is_left_out = true;
		}
	}
	int rc = vrms_vm_options(task)->base ? vrms_disks_make(task, job->new_vm.plan, NULL)
					     : vrms_new_vm_make_disks(task, &job->new_vm);

	for (size_t i = 0; rc == 0 && i < import->count; i++) {
		if (!job->copies[i].is_left_out && job->copies[i].kept_count == 0) {
			rc = vrms_import_record_put(&import->record, disk_of(import, i),
						    &job->copies[i], false);
		}
	}
	return rc;
}

/* The manifest does not apply to a file of --disk. */
static int convert_and_check(struct import *import, const struct vrms_import_disk *disk,
			     const json_t *chain, const struct vrms_import_target *target)
{
	struct vrms_import_check check VRMS_CLEANUP(vrms_import_check_done) = {0};
	struct vrms_task *task = import->task;

	if (task->options.dry_run || vrms_vm_options(task)->base ||
	    find_named(task, disk->key) != NULL) {
		return vrms_import_convert(task, chain, target);
	}
	int rc =
	    vrms_import_check_begin(&check, import->sums, disk->file,
				    json_array_get(chain, json_array_size(chain) - 1), task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_import_convert(task, chain, target);
	return rc < 0 ? rc : vrms_import_check_finish(&check, task);
}

static int copy_disk(struct import *import, size_t index)
{
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	struct vrms_task *task = import->task;
	const struct vrms_import_copy *copy = &import->job->copies[index];
	const struct vrms_import_disk *disk = disk_of(import, index);
	const struct vrms_import_target target = {copy->to, disk->bytes, copy->kept_count};
	int rc = 0;

	if (!task->options.dry_run) {
		rc = vrms_lv_use_image(&use, copy->to, "qcow2", task->error);
	}
	if (rc < 0) {
		return rc;
	}
	if (copy->kept_count > 0) {
		VRMS_SAY(task, "%s: %zu of %zu images were copied earlier, and have not changed",
			 disk->key, copy->kept_count, json_array_size(copy->chain));
		rc = vrms_import_record_put(&import->record, disk, copy, false);
	}
	if (rc == 0) {
		rc = convert_and_check(import, disk, copy->chain, &target);
	}
	if (rc < 0) {
		return vrms_error_wrap(task->error, rc, "the copy of the disk %s", disk->key);
	}
	return vrms_import_record_put(&import->record, disk, copy, true);
}

/* The VM may have been started while the disks were copied. */
static int copy_disks(struct import *import)
{
	const struct vrms_import_copy *copies = import->job->copies;
	int rc = make_disks(import);

	for (size_t i = 0; rc == 0 && i < import->count; i++) {
		if (i == import->job->vm.disk_count) {
			rc = vrms_import_uefi_write(import->job, &import->record);
		} else if (json_array_size(copies[i].chain) > 0) {
			rc = copy_disk(import, i);
		}
	}
	for (size_t i = 0; rc == 0 && i < import->count; i++) {
		rc = vrms_import_check_after_copy(import->task, &copies[i]);
	}
	if (rc < 0 || vrms_vm_options(import->task)->base) {
		return rc;
	}
	return vrms_import_check_off(import->task, import->source.path);
}

/* No record may name a disk that the guest has used. */
static int start(struct import *import)
{
	struct vrms_task *task = import->task;

	for (size_t i = 0; i < import->count; i++) {
		if (import->job->copies[i].kept_count > 0) {
			vrms_import_record_watch(task, import->job->copies[i].to);
		}
	}
	/* --timeout is for the start, however long the copy has taken. */
	task->began_ms = vrms_now_ms();
	int rc = vrms_import_record_remove(task, import->record.path, NULL);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_new_vm_start(task, &import->job->new_vm);
	if (rc < 0 && import->has_kept && vrms_import_directory(task) != NULL) {
		vrms_import_record_store(&import->record);
	}
	return rc;
}

static int prepare(struct import *import)
{
	struct vrms_import_job *job = import->job;
	int rc = vrms_import_source_open(&import->source, job->task, job->source);

	if (rc < 0) {
		return rc;
	}
	rc = job->vm.disk_count > 0 ? 0 : describe(import);
	if (rc < 0) {
		return rc;
	}
	vrms_import_apply_options(job);
	apply_hardware_options(import);
	examine(import);
	vrms_import_adapt_disks(job);
	vrms_import_grow_disk(job);
	vrms_import_map_networks(job);
	place_disks(import);
	measure_disks(import);
	rc = vrms_import_show(job);
	if (rc < 0) {
		return rc;
	}
	print_notes(import);
	rc = vrms_import_confirm_disks(job);
	if (rc < 0) {
		return rc;
	}
	rc = plan_disks(import);
	return rc < 0 ? rc : make_definition(import);
}

int vrms_import_files(struct vrms_import_job *job)
{
	struct import import VRMS_CLEANUP(import_done) = {job, job->task};
	struct vrms_task *task = job->task;
	int rc = prepare(&import);

	if (rc < 0) {
		return rc;
	}
	rc = copy_disks(&import);
	if (rc < 0) {
		return rc;
	}
	if (vrms_vm_options(task)->base) {
		vrms_task_print(task, "results",
				"%s: the disks below the snapshot %s copied; shut the VM down, and "
				"repeat this command here without --base",
				job->vm.name, task->options.dry_run ? "would be" : "are");
		return 0;
	}
	return start(&import);
}
