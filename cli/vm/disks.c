/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/disks.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/disk/image_lock.h"
#include "cli/domain/backups.h"
#include "cli/domain/builder.h"
#include "cli/domain/hardware.h"
#include "cli/vm/users.h"
#include "cli/volume/volumes.h"
#include "cli/vm/leftovers.h"
#include "cluster/firmware_state.h"
#include "common/word_list.h"
#include "hypervisor/records/disk_identity.h"
#include "hypervisor/image_header.h"
#include "lvm/domain.h"
#include "lvm/group.h"
#include "common/file.h"

enum { PLAN_MAX = VRMS_TASK_UNDOS_MAX - 8, DISK_BYTES_MIN = 1 << 20, COMPARE_MS = 60000 };

/* ---- plans */

int vrms_disks_plan_path(struct vrms_task *task, json_t *plan, const char *path, json_t *entry)
{
	struct stat status;
	bool exists = lstat(path, &status) == 0 && !vrms_field_true(entry, "blank");
	const char *reason = exists || json_object_get(plan, path) != NULL ? "exists already"
			     : vrms_starts_with(path, "/dev/") && !vrms_lv_is(path)
				 ? "would be a file among devices"
			     : json_object_size(plan) == PLAN_MAX ? "is one too many"
								  : NULL;

	if (json_object_set_new(plan, path, entry) < 0) {
		reason = "is not UTF-8";
	}
	if (reason != NULL) {
		return vrms_error_set(task->error, -EEXIST, "the new disk %s %s", path, reason);
	}
	return 0;
}

/* The content of a disk never decides its format, because a guest can write anything into a raw
 * disk, including a qcow2 header. */
static int inspect_existing(struct vrms_task *task, struct vrms_xml_edit_disk *disk)
{
	const char *found = NULL;
	struct stat status;
	int rc = -EISDIR;

	if (stat(disk->path, &status) < 0) {
		rc = -errno;
	} else if (!S_ISDIR(status.st_mode)) {
		rc = vrms_image_header_probe(disk->path, &found);
	}
	if (rc < 0) {
		return vrms_error_errno(task->error, rc, "%s%s", disk->path,
					disk->is_cdrom ? "" : " (,size=SIZE makes a new disk)");
	}
	if (disk->format == NULL && strcmp(found, "qcow2") == 0) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "%s begins like a qcow2 image: say ,format=qcow2 or ,format=raw", disk->path);
	}
	if (disk->format == NULL && strcmp(found, "raw") != 0) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "%s begins like a %s image: convert it by \"qemu-img convert -f "
		    "%s -O qcow2\", or say ,format=raw",
		    disk->path, found, found);
	}
	disk->format = disk->format ?: "raw";
	disk->is_device = S_ISBLK(status.st_mode);
	return 0;
}

static int refuse_setting(struct vrms_task *task, const char *setting)
{
	return vrms_error_set(task->error, -EINVAL,
			      "--disk: '%s' is not format=qcow2, format=raw, or a size from 1M to "
			      "1P such as size=40G",
			      setting);
}

/* Parses "PATH[,size=SIZE][,format=FORMAT]" from its end, because the path may contain commas. */
static int read_disk(struct vrms_task *task, const char *text, struct vrms_xml_edit_disk *disk,
		     uint64_t *ret_bytes)
{
	for (const char *at; (at = strrchr(text, ',')) != NULL && strchr(at, '=') != NULL;
	     text = vrms_task_slice(task, text, at)) {
		if (strcmp(at, ",format=raw") == 0 || strcmp(at, ",format=qcow2") == 0) {
			disk->format = strchr(at, '=') + 1;
		} else if (!vrms_starts_with(at, ",size=") ||
			   vrms_volumes_parse_size(strchr(at, '=') + 1, ret_bytes, NULL) < 0) {
			return refuse_setting(task, at + 1);
		}
	}
	const char *end = strrchr(text, '.') ?: "", *size = strstr(text, ",size=");

	/* A decimal comma has ended the loop. */
	if (size != NULL && *ret_bytes == 0 && access(text, F_OK) < 0) {
		return refuse_setting(task, size + 1);
	}
	if (disk->format == NULL && (strcmp(end, ".qcow2") == 0 || strcmp(end, ".raw") == 0)) {
		disk->format = end + 1;
	}
	disk->path = vrms_task_path(task, text);
	return 0;
}

/* Returns whether the file is as a command leaves it that was killed while it added the disk.
 * qemu-img takes images of different sizes for equal if the rest of the larger one is zero. */
static bool is_blank(const struct vrms_xml_edit_disk *disk)
{
	const struct vrms_child_spec compare = {.argv = VRMS_ARGV("qemu-img", "compare", "-f",
								  disk->format, "-F", "raw",
								  disk->path, "/dev/null"),
						.timeout_ms = COMPARE_MS};
	struct stat status;

	return lstat(disk->path, &status) == 0 && S_ISREG(status.st_mode) &&
	       status.st_blocks * S_BLKSIZE < DISK_BYTES_MIN &&
	       (status.st_size == 0 || vrms_child_check(&compare, NULL) == 0);
}

static int plan_disk(struct vrms_task *task, struct vrms_xml_edit_disk *disk, uint64_t bytes,
		     json_t *plan)
{
	disk->is_device = vrms_lv_is(disk->path);
	if (bytes == 0 && !disk->is_device) {
		return inspect_existing(task, disk);
	}
	disk->format = disk->format ?: "qcow2";
	if (disk->is_device && strcmp(disk->format, "qcow2") != 0) {
		return vrms_error_set(task->error, -EINVAL,
				      "%s: a volume holds qcow2; a raw one would show old data",
				      disk->path);
	}
	if (bytes == 0) {
		return 0;
	}
	disk->serial = vrms_task_text(task, "%s", vrms_disk_identity_draw().text);
	return vrms_disks_plan_path(task, plan, disk->path,
				    json_pack("{ss sI sb}", "format", disk->format, "bytes",
					      (json_int_t)bytes, "blank",
					      disk->takes_blank && is_blank(disk)));
}

/* Without a volume group, a disk with a target becomes a file beside the one from which the VM
 * boots. */
static int name_disk(struct vrms_task *task, const struct vrms_xml_edit *definition,
		     const struct vrms_disk_request *request, struct vrms_xml_edit_disk *disk)
{
	const char *name = vrms_xml_text(vrms_xml_child(definition->root, "name"));
	const xmlNode *first = vrms_hardware_next_disk(definition->devices, NULL);
	const char *file = vrms_xml_get(vrms_xml_child(first, "source"), "file") ?: "";

	if (request->is_added) {
		return vrms_error_set(task->error, -EINVAL,
				      "--disk: a size with + needs the target of a disk that the "
				      "VM has, such as vda=+10G");
	}
	disk->target = request->target;
	if (disk->target != NULL &&
	    (fnmatch("[sv]d[a-z]", disk->target, 0) != 0 ||
	     vrms_hardware_find_disk(definition->devices, disk->target) != NULL)) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "--disk: '%s' is not a free target from vda to vdz, or sda to sdz",
		    disk->target);
	}
	if (request->group != NULL || vrms_vg_is_any() || disk->target == NULL || file[0] != '/') {
		return vrms_disks_name_volume(task, request->group, name, &disk->path);
	}
	disk->path =
	    vrms_task_text(task, "%s/%s-%s.qcow2", vrms_task_slice(task, file, strrchr(file, '/')),
			   name, disk->target);
	return 0;
}

int vrms_disks_plan_one(struct vrms_task *task, const struct vrms_xml_edit *definition,
			const char *text, struct vrms_xml_edit_disk *disk, json_t *plan)
{
	struct vrms_disk_request request = {0};
	int rc = disk->is_cdrom ? 0 : vrms_disks_parse_request(task, text, &request);

	if (rc < 0) {
		return rc;
	}
	rc = rc > 0 ? name_disk(task, definition, &request, disk)
		    : read_disk(task, text, disk, &request.bytes);
	return rc < 0 ? rc : plan_disk(task, disk, request.bytes, plan);
}

static int plan_text(struct vrms_task *task, struct vrms_xml_edit *definition, const char *text,
		     bool is_cdrom, bool is_windows, json_t *plan)
{
	struct vrms_xml_edit_disk disk = {.is_cdrom = is_cdrom};
	int rc = vrms_disks_plan_one(task, definition, text, &disk, plan);

	if (rc == 0) {
		vrms_builder_add_disk(definition, &disk, is_windows);
	}
	return rc;
}

int vrms_disks_plan_new(struct vrms_task *task, struct vrms_xml_edit *definition, bool is_windows,
			json_t *plan)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	size_t count = options->disks.count + options->isos.count;
	int rc = 0;

	if (count > 0 && definition->domain->drive_count + count > VRMS_BUILDER_DISKS_MAX) {
		return vrms_error_set(task->error, -E2BIG,
				      "so many disks have to be described in a file");
	}
	for (size_t i = 0; rc == 0 && i < options->disks.count; i++) {
		rc = plan_text(task, definition, options->disks.rows[i], false, is_windows, plan);
	}
	for (size_t i = 0; rc == 0 && i < options->isos.count; i++) {
		rc = plan_text(task, definition, options->isos.rows[i], true, is_windows, plan);
	}
	return rc;
}

/* Chooses the path of a copy, or returns NULL.  `requested` is {part: path} from --disk, and the
 * entry that is used is removed from it. */
static const char *place_copy(struct vrms_task *task, json_t *requested, const json_t *entry,
			      const char *stem)
{
	const char *part = vrms_field_text(entry, "part"), *from = vrms_field_text(entry, "from"),
		   *path = NULL;
	struct stat status;

	struct vrms_lv lv;

	if (json_object_get(requested, part) != NULL) {
		path = vrms_task_text(task, "%s", vrms_field_text(requested, part));
		json_object_del(requested, part);
	} else if (vrms_lv_read(from, &lv, NULL) == 0) {
		return vrms_disks_name_volume(task, lv.group, stem, &path) < 0 ? NULL : path;
	} else if (from[0] == '/' && stat(from, &status) == 0 && S_ISREG(status.st_mode)) {
		path = vrms_task_text(task, "%.*s/%s-%s.%s", (int)(strrchr(from, '/') - from), from,
				      stem, part, vrms_field_text(entry, "format"));
	}
	return path;
}

static int plan_copy(struct vrms_task *task, struct vrms_xml_edit *definition,
		     const struct vrms_domain_drive *drive, const char *from, const char *stem,
		     json_t *requested, json_t *plan)
{
	json_auto_t *entry = json_pack("{ss ss ss}", "format", vrms_disks_format(drive), "part",
				       drive->target, "from", from);
	const char *path = place_copy(task, requested, entry, stem);

	if (drive->is_encrypted || drive->device == VRMS_DRIVE_LUN ||
	    (from[0] == '\0' && !vrms_vm_options(task)->running)) {
		return vrms_error_set(
		    task->error, -ENOTSUP,
		    "the disk %s is encrypted, passed through, or has no path: it "
		    "cannot be copied",
		    drive->target);
	}
	if (path == NULL) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "the disk %s is not a file on this host; name its copy with --disk %s=FILE",
		    drive->target, drive->target);
	}
	const struct vrms_xml_edit_disk copy = {path,
						vrms_lv_is(path) ? "qcow2"
								 : vrms_disks_format(drive),
						vrms_lv_is(path)};

	vrms_xml_edit_move_disk(definition, drive->target, &copy);
	return vrms_disks_plan_path(task, plan, path, json_incref(entry));
}

static bool is_in_libvirts_folder(const json_t *nvram)
{
	return vrms_field_true(nvram, "local") &&
	       fnmatch(VRMS_NVRAM_FOLDER "/*", vrms_field_text(nvram, "name"), 0) == 0;
}

/* Returns a path for UEFI variables beside the disk, or NULL if that is no file. */
static const char *place_nvram(struct vrms_task *task, const char *disk, const char *stem,
			       const json_t *nvram)
{
	if (disk == NULL || disk[0] != '/' || vrms_starts_with(disk, "/dev/")) {
		return NULL;
	}
	return vrms_task_text(task, "%.*s/%s-nvram.%s", (int)(strrchr(disk, '/') - disk), disk,
			      stem, vrms_field_text(nvram, "format"));
}

static json_t *copy_of_nvram(const json_t *nvram)
{
	return json_pack("{ss ss ss}", "format", vrms_field_text(nvram, "format"), "part", "nvram",
			 "from", vrms_field_text(nvram, "name"));
}

/* A running original has its variables in the restore point, on whichever host it runs. */
static int plan_nvram_copy(struct vrms_task *task, struct vrms_xml_edit *definition,
			   const json_t *nvram, const struct vrms_managed_vm *original,
			   const char *stem, json_t *requested, json_t *plan)
{
	json_auto_t *entry = copy_of_nvram(nvram);
	const char *from = vrms_field_text(nvram, "name"), *path = NULL;

	if (json_object_get(requested, "nvram") != NULL) {
		path = place_copy(task, requested, entry, stem);
	} else if (!vrms_field_true(nvram, "missing") || !vrms_managed_vm_is(original, "stopped")) {
		const char *disk = json_object_iter_key(json_object_iter(plan));

		path = place_nvram(task, is_in_libvirts_folder(nvram) ? disk : NULL, stem, nvram)
			   ?: place_nvram(task, from, stem, nvram);
	}
	vrms_xml_edit_move_nvram(definition, path ?: "");
	if (path == NULL) {
		VRMS_SAY(
		    task,
		    "the UEFI variables are in no file of this host: the clone gets blank ones");
		return 0;
	}
	return vrms_disks_plan_path(task, plan, path, json_incref(entry));
}

static int plan_copies(struct vrms_task *task, struct vrms_xml_edit *definition,
		       const struct vrms_managed_vm *original, const char *stem, json_t *requested,
		       json_t *plan)
{
	json_t *items = NULL;
	int rc = vrms_users_list_items(task, definition->text, &items);
	const json_t *nvram = vrms_users_find_item(items, VRMS_ITEM_NVRAM, NULL);

	for (size_t i = 0; rc == 0 && i < definition->domain->drive_count; i++) {
		const struct vrms_domain_drive *drive = &definition->domain->drives[i];

		if (!vrms_xml_edit_owns_disk(drive)) {
			continue;
		}
		/* The disks of a VM that runs are read through its QEMU. */
		if (vrms_managed_vm_is(original, "stopped")) {
			rc = vrms_disks_check_chain(task, items, drive);
		}
		if (rc == 0) {
			rc = plan_copy(task, definition, drive, vrms_disks_path(items, drive), stem,
				       requested, plan);
		}
	}
	if (rc < 0 || nvram == NULL) {
		return rc;
	}
	return plan_nvram_copy(task, definition, nvram, original, stem, requested, plan);
}

int vrms_disks_plan_nvram(struct vrms_task *task, struct vrms_xml_edit *definition,
			  const json_t *items, json_t *plan)
{
	const json_t *nvram = vrms_users_find_item(items, VRMS_ITEM_NVRAM, NULL);
	const char *from = vrms_field_text(nvram, "name"), *path = NULL;
	bool exists = !vrms_field_true(nvram, "missing");

	VRMS_EACH (item, items) {
		if (path == NULL && item != nvram && vrms_disks_is_own(definition, item)) {
			path = place_nvram(task, vrms_field_text(item, "name"),
					   definition->domain->name, nvram);
		}
	}
	/* A VM that has been renamed keeps its file. */
	if (path != NULL && is_in_libvirts_folder(nvram) && access(path, F_OK) == 0 &&
	    vrms_field_has(vrms_users_of_paths(task, vrms_task_own(task, json_pack("[s]", path)),
					       definition->domain->name)
			       .of_path,
			   path)) {
		path = place_nvram(task, path,
				   vrms_task_text(task, "%s-%.8s", definition->domain->name,
						  definition->domain->uuid),
				   nvram);
	}
	/* Nobody can tell which of two existing files has the VM's variables. */
	if (!is_in_libvirts_folder(nvram) || path == NULL || vrms_field_has(plan, from) ||
	    (exists && access(path, F_OK) == 0)) {
		return 0;
	}
	vrms_xml_edit_move_nvram(definition, path);
	VRMS_SAY(task, "the UEFI variables are kept in %s from the next start on%s", path,
		 exists ? ", as a copy of what they are now" : "");
	if (exists) {
		json_t *entry = copy_of_nvram(nvram);

		vrms_field_set_bool(entry, "in_use", true);
		json_object_set_new(plan, path, entry);
	}
	return vrms_xml_edit_serialize(definition, task->error);
}

int vrms_disks_plan_copies(struct vrms_task *task, struct vrms_xml_edit *definition,
			   const struct vrms_managed_vm *original, const char *stem, json_t *plan)
{
	json_auto_t *requested = json_object();

	for (size_t i = 0; i < vrms_vm_options(task)->disks.count; i++) {
		const char *text = vrms_vm_options(task)->disks.rows[i], *end = strchr(text, '=');

		if (end == NULL ||
		    json_object_setn_new(requested, text, (size_t)(end - text),
					 json_string(vrms_task_path(task, end + 1))) < 0) {
			return vrms_error_set(task->error, -EINVAL,
					      "--disk: '%s' is not TARGET=FILE", text);
		}
	}
	bool reads_files = vrms_managed_vm_is(original, "stopped") && !task->options.dry_run;
	bool is_blocked = vrms_interrupt_block();
	int rc = reads_files ? vrms_firmware_fetch_to_read(definition->text, task->error) : 0;

	vrms_interrupt_unblock(&is_blocked);
	if (rc == 0) {
		rc = plan_copies(task, definition, original, stem, requested, plan);
	}
	if (rc < 0 || json_object_size(requested) == 0) {
		return rc;
	}
	return vrms_error_set(task->error, -ENOENT, "--disk: the VM has no disk '%s' of its own",
			      json_object_iter_key(json_object_iter(requested)));
}

/* ---- creating and deleting */

static int delete_file(struct vrms_task *task, const char *path, const char *old)
{
	(void)old;
	if (task->options.dry_run) {
		return vrms_task_call(task, VRMS_ARGV("rm", path));
	}
	if (vrms_image_is_written(path)) {
		return vrms_error_set(task->error, -EBUSY, "%s stays: a process writes to it",
				      path);
	}
	return vrms_file_remove(path, task->error);
}

/* Creates the file before qemu-img fills it.  qemu-img would overwrite a file that somebody has
 * created meanwhile, and would make it readable for everybody. */
static int create_file(struct vrms_task *task, const char *path)
{
	if (task->options.dry_run) {
		vrms_task_print(task, "commands", "(umask 077; set -C; : >%s)",
				vrms_task_quote(task, path));
		return 0;
	}
	vrms_interrupt_defer();
	int fd VRMS_CLEANUP(vrms_closep) =
	    open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0) {
		return vrms_error_errno(task->error, -errno, "%s", path);
	}
	vrms_leftovers_note(task, path);
	vrms_task_push_undo(task, delete_file, path, NULL, "rm %s", vrms_task_quote(task, path));
	return 0;
}

static int fill(struct vrms_task *task, const char *path, const json_t *entry,
		struct vrms_managed_vm *original)
{
	const char *bytes = vrms_task_text(task, "%lld", vrms_field_int(entry, "bytes"));

	if (vrms_field_has(entry, "from")) {
		return vrms_disks_convert(task, path, entry, original);
	}
	return vrms_task_call(task, VRMS_ARGV("qemu-img", "create", "-q", "-f",
					      vrms_field_text(entry, "format"), path, bytes));
}

static int make_one(struct vrms_task *task, const char *path, const json_t *entry,
		    struct vrms_managed_vm *original, bool uses_backup)
{
	struct vrms_lv_use source VRMS_CLEANUP(vrms_lv_use_done) = {0};
	int rc = 0;

	vrms_interrupt_defer();
	if (!uses_backup) {
		rc = vrms_lv_use_image(&source, vrms_field_text(entry, "from"),
				       vrms_field_text(entry, "format"), task->error);
	}
	if (rc < 0) {
		return rc;
	}
	if (vrms_lv_is(path)) {
		return vrms_disks_make_volume(task, path, entry, original, uses_backup);
	}
	rc = vrms_field_true(entry, "blank") ? 0 : create_file(task, path);
	return rc < 0 || uses_backup ? rc : fill(task, path, entry, original);
}

int vrms_disks_make(struct vrms_task *task, json_t *plan, struct vrms_managed_vm *original)
{
	bool uses_backup = original != NULL && !vrms_managed_vm_is(original, "stopped") &&
			   json_object_size(plan) > 0;
	json_auto_t *targets = json_object();
	json_t *point = NULL;
	int rc = uses_backup
		     ? vrms_backups_take(task, original, "for a clone", VRMS_BACKUPS_WHOLE, &point)
		     : 0;

	if (rc < 0) {
		return rc;
	}
	VRMS_EACH_MEMBER (path, entry, plan) {
		rc = make_one(task, path, entry, original, uses_backup);
		if (rc < 0) {
			return rc;
		}
		json_object_set_new(targets, vrms_field_text(entry, "part"), json_string(path));
	}
	return uses_backup ? vrms_backups_restore(task, original, point, targets) : 0;
}

int vrms_disks_delete(struct vrms_task *task, const json_t *paths)
{
	VRMS_EACH (row, paths) {
		const char *path = json_string_value(row);
		int rc = vrms_lv_is(path) ? vrms_disks_delete_volume(task, path, NULL)
					  : delete_file(task, path, NULL);

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}
