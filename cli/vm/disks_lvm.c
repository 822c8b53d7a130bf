/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/disks_lvm.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <unistd.h>

#include "cli/vm/disks.h"
#include "cli/vm/users.h"
#include "cli/volume/volumes.h"
#include "cli/domain/commit.h"
#include "cli/domain/hosts.h"
#include "cli/vm/leftovers.h"
#include "common/entropy.h"
#include "lvm/domain.h"
#include "lvm/group.h"

const char *vrms_disks_format(const struct vrms_domain_drive *drive)
{
	return drive->format[0] != '\0' ? drive->format : "raw";
}

int vrms_disks_parse_request(struct vrms_task *task, const char *text,
			     struct vrms_disk_request *ret_request)
{
	const char *equals = strchr(text, '='), *rest = equals != NULL ? equals + 1 : text;
	const char *colon = strchr(rest, ':'), *size = colon != NULL ? colon + 1 : rest;

	/* A comma begins an option of a file, unless it stands in a number such as 1,5G. */
	if (strchr(text, '/') != NULL || fnmatch("*,[!0-9]*", text, 0) == 0 ||
	    access(text, F_OK) == 0) {
		return 0;
	}
	ret_request->is_added = size[0] == '+';
	if (vrms_volumes_parse_size(size + ret_request->is_added, &ret_request->bytes,
				    task->error) < 0) {
		if (size != text) {
			return vrms_error_wrap(task->error, -EINVAL, "--disk");
		}
		return 0;
	}
	ret_request->target = equals == NULL ? NULL : vrms_task_slice(task, text, equals);
	ret_request->group = colon == NULL ? NULL : vrms_task_slice(task, rest, colon);
	return 1;
}

int vrms_disks_name_volume(struct vrms_task *task, const char *group, const char *vm,
			   const char **ret_path)
{
	json_auto_t *groups = vrms_vg_names();
	json_auto_t *devices = json_array();
	char stem[VRMS_LV_STEM_BYTES];

	if (group == NULL && json_array_size(groups) != 1) {
		return vrms_error_set(task->error, -EINVAL, "--disk: %s",
				      json_array_size(groups) == 0
					  ? "there is no volume group; create one with \"vrms "
					    "storage add\", or write PATH,size=SIZE for a file"
					  : "there are several volume groups: say GROUP:SIZE");
	}
	vrms_lv_name_stem(vm, stem);
	group = group ?: json_string_value(json_array_get(groups, 0));
	*ret_path = vrms_task_text(task, "/dev/%s/%s-%08x", group, stem, vrms_entropy());
	return vrms_vg_devices(group, devices, task->error);
}

int vrms_disks_delete_volume(struct vrms_task *task, const char *path, const char *unused)
{
	(void)unused;
	if (task->options.dry_run) {
		return vrms_task_call(task,
				      VRMS_ARGV("vrms", "storage", "delete", path,
						vrms_vm_options(task)->wipe ? "--wipe" : NULL));
	}
	int rc = vrms_volumes_delete(task, path, vrms_vm_options(task)->wipe);

	if (rc != -ENOENT && rc != 0) {
		return vrms_error_wrap(task->error, rc,
				       "%s stays until you run \"vrms storage delete\"", path);
	}
	return 0;
}

int vrms_disks_make_volume(struct vrms_task *task, const char *path, const json_t *entry,
			   struct vrms_managed_vm *original, bool is_filled_later)
{
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	const char *from = vrms_field_text(entry, "from"),
		   *format = vrms_field_text(entry, "format");
	uint64_t bytes = (uint64_t)vrms_field_int(entry, "bytes");
	int rc = from[0] == '\0' ? 0 : vrms_volumes_disk_bytes(task, from, format, &bytes);

	if (rc < 0) {
		return rc;
	}
	if (task->options.dry_run) {
		vrms_task_print_command(task, VRMS_ARGV("vrms", "storage", "create", path,
							vrms_task_text(task, "%" PRIu64, bytes)));
		vrms_task_print_command(task, VRMS_ARGV("vrms", "storage", "activate", path,
							vrms_lv_is(from) ? from : NULL));
	} else {
		vrms_leftovers_note(task, path);
		rc = vrms_volumes_create(task, path, bytes, &use);
		if (rc < 0) {
			return rc;
		}
	}
	vrms_task_push_undo(task, vrms_disks_delete_volume, path, NULL, "vrms storage delete %s",
			    path);
	if (from[0] != '\0' && !is_filled_later) {
		rc = vrms_disks_convert(task, path, entry, original);
	}
	return rc < 0 || task->options.dry_run ? rc : vrms_volumes_mark_ready(task, path);
}

static int resize_image(struct vrms_task *task, const struct vrms_domain_drive *drive,
			uint64_t bytes)
{
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	const char *const *argv =
	    VRMS_ARGV("qemu-img", "resize", "-q", "-f", vrms_disks_format(drive), drive->path,
		      vrms_task_text(task, "%" PRIu64, bytes));
	int rc = vrms_lv_is(drive->path) ? vrms_volumes_check_idle(task, drive->path) : 0;

	if (rc < 0) {
		return rc;
	}
	vrms_interrupt_defer();
	rc = vrms_lv_use_image(&use, drive->path, vrms_disks_format(drive), task->error);
	return rc < 0 ? rc : vrms_task_call(task, argv);
}

static int check_stays_off(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	int rc = vrms_managed_vm_refresh(task, vm), resource = vrms_managed_vm_resource(task, vm);

	if (rc < 0 ||
	    (vm->host == NULL && resource >= 0 && vrms_cib_is_stopped(task->cib, resource))) {
		return rc;
	}
	return vrms_error_set(task->error, -EBUSY,
			      "%s may start at any moment: stop it, or wait until it runs",
			      vm->name);
}

/* QEMU's locks on a device do not reach other hosts.  So the resource is held, which keeps
 * Pacemaker from starting the VM during the resize. */
static int resize_held(struct vrms_task *task, struct vrms_managed_vm *vm,
		       const struct vrms_domain_drive *drive, uint64_t bytes)
{
	int rc = vrms_managed_vm_check_managed(task, vm);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_commit_one(task, VRMS_DELTA_HOLD, vm->id);
	if (rc < 0) {
		return rc;
	}
	rc = check_stays_off(task, vm);
	return vrms_commit_release(task, vm->id, rc < 0 ? rc : resize_image(task, drive, bytes));
}

static int extend_volume(struct vrms_task *task, const struct vrms_domain_drive *drive,
			 uint64_t bytes)
{
	return vrms_lv_is(drive->path)
		   ? vrms_volumes_extend(task, drive->path, vrms_lv_bytes_for(bytes))
		   : 0;
}

static int resize(struct vrms_task *task, struct vrms_managed_vm *vm,
		  const struct vrms_domain_drive *drive, uint64_t bytes)
{
	int rc = extend_volume(task, drive, bytes);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vm_refresh(task, vm);
	if (rc < 0) {
		return rc;
	}
	if (vm->host == NULL || vrms_managed_vm_is(vm, "stopped")) {
		return vm->id == NULL ? resize_image(task, drive, bytes)
				      : resize_held(task, vm, drive, bytes);
	}
	json_t *request = json_pack("{ss ss sI}", "verb", "blockresize", "path", drive->path,
				    "bytes", (json_int_t)bytes);

	return vrms_hosts_ask(task, vm, vm->host, request, NULL);
}

/* Returns 1 if the disk is smaller, and 0 if it has that size. */
static int check_growth(struct vrms_task *task, const struct vrms_domain_drive *drive,
			uint64_t bytes)
{
	bool is_volume = vrms_lv_is(drive->path) && strcmp(drive->format, "qcow2") == 0;
	uint64_t old_bytes = 0;

	if (!is_volume && strcmp(drive->type, "file") != 0) {
		return vrms_error_set(task->error, -ENOTSUP,
				      "the disk %s is neither a file nor qcow2 on a volume",
				      drive->target);
	}
	int rc = vrms_volumes_disk_bytes(task, drive->path, vrms_disks_format(drive), &old_bytes);

	if (rc < 0 || bytes >= old_bytes) {
		return rc < 0 ? rc : bytes > old_bytes;
	}
	return vrms_error_set(task->error, -EINVAL,
			      "the disk %s has %" PRIu64
			      " MiB, and disks only grow; write +SIZE to add to it",
			      drive->target, old_bytes >> 20);
}

int vrms_disks_grow(struct vrms_task *task, struct vrms_managed_vm *vm,
		    const struct vrms_domain_drive *drive, uint64_t bytes)
{
	int rc = vrms_users_check_disks(task, vm);

	if (rc < 0) {
		return rc;
	}
	rc = check_growth(task, drive, bytes);
	/* Another program may have enlarged the image, but not its volume or the guest's device. */
	if (rc == 0 && !task->options.dry_run) {
		rc = vrms_managed_vm_is(vm, "stopped") ? extend_volume(task, drive, bytes)
						       : resize(task, vm, drive, bytes);
	}
	if (rc <= 0) {
		return rc < 0 ? rc : -EALREADY;
	}
	if (task->options.dry_run) {
		vrms_task_print(task, "effects", "%s would grow to %" PRIu64 " MiB", drive->path,
				bytes >> 20);
		/* No single program grows a disk safely, whether or not the VM runs. */
		return vrms_task_call(task, VRMS_ARGV("vrms", "vm", "edit", "--disk",
						      vrms_task_text(task, "%s=%" PRIu64,
								     drive->target, bytes),
						      "--", task->args[0]));
	}
	rc = resize(task, vm, drive, bytes);
	if (rc < 0) {
		return rc;
	}
	vrms_task_print(task, "results", "%s of %s has %" PRIu64 " MiB.", drive->target, vm->name,
			bytes >> 20);
	return 0;
}
