/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands "vrms vm backup", "snapshot", "snapshots", "points" and "restore".  A snapshot is a
 * restore point of vrms-backup that is never pruned. */
#include <fcntl.h>
#include <unistd.h>
#include <time.h>

#include "backup/repository/point_name.h"
#include "cli/domain/backups.h"
#include "cli/domain/disk_guard.h"
#include "cli/vm/commands.h"
#include "cli/vm/sync.h"
#include "common/array.h"
#include "common/file.h"
#include "cli/vm/disks.h"
#include "cli/vm/users.h"
#include "common/format.h"
#include "common/word_list.h"
#include "hypervisor/firmware_files.h"
#include "hypervisor/restore_record.h"

enum { LIST_MS = 300000, READ_MIB_PER_S = 200, SLOW_READ_S = 10 };

/* vrms-backup fails when it is asked for a VM without restore points.  To tell that from other
 * errors, the list of all VMs is read after a failure. */
static int open_points(struct vrms_task *task, struct vrms_managed_vm **ret_machine,
		       json_t **ret_points)
{
	int rc = vrms_managed_vm_open(task, ret_machine);

	if (rc < 0 ||
	    vrms_backups_query(task, "list", (*ret_machine)->name, LIST_MS, ret_points) == 0) {
		return rc;
	}
	rc = vrms_backups_query(task, "list", NULL, LIST_MS, ret_points);
	for (size_t i = json_array_size(*ret_points); i-- > 0;) {
		if (!vrms_field_is(json_array_get(*ret_points, i), "vm", (*ret_machine)->name)) {
			json_array_remove(*ret_points, i);
		}
	}
	return rc;
}

/* Finds the newest point with that name, or a point by its number, such as "@3". */
static const json_t *find_point(struct vrms_task *task, const json_t *points, const char *name)
{
	for (size_t i = json_array_size(points); i-- > 0;) {
		const json_t *point = json_array_get(points, i);

		if (strcmp(vrms_field_text(point, "note"), name) == 0 ||
		    strcmp(vrms_backups_name(task, "", point), name) == 0) {
			return point;
		}
	}
	return NULL;
}

/* Finds a point by its number, or the newest one for "latest".  That is never the snapshot of a
 * restore, because it holds the state which the admin wanted to be rid of. */
static const json_t *find_numbered(struct vrms_task *task, const json_t *points, const char *number)
{
	if (strcasecmp(number, "latest") != 0) {
		return find_point(task, points, vrms_task_text(task, "@%s", number));
	}
	for (size_t i = json_array_size(points); i-- > 0;) {
		const char *note = vrms_field_text(json_array_get(points, i), "note");

		if (!vrms_starts_with(note, VRMS_POINT_BEFORE_RESTORE)) {
			return json_array_get(points, i);
		}
	}
	return NULL;
}

/* Takes "web1@3" as "vrms backup list" prints it, "@3", a snapshot's name, or "3", in this order.
 */
static const json_t *choose_point(struct vrms_task *task, const char *vm, const json_t *points,
				  const char *typed)
{
	const char *at = strrchr(typed, '@');
	const char *owner = at == NULL ? NULL : vrms_task_slice(task, typed, at);
	bool is_own = owner != NULL && (owner[0] == '\0' || strcmp(owner, vm) == 0);
	const json_t *point = is_own ? find_numbered(task, points, at + 1) : NULL;

	point = point ?: find_point(task, points, typed);
	return point != NULL || at != NULL ? point : find_numbered(task, points, typed);
}

static const char *name_by_time(struct vrms_task *task, const char *prefix)
{
	time_t now = time(NULL);
	struct tm parts;
	char text[32];

	strftime(text, sizeof(text), "%Y%m%d-%H%M%S", localtime_r(&now, &parts));
	return vrms_task_text(task, "%s%s", prefix, text);
}

static void warn_raw_disks(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	int rc = vrms_managed_vm_read(task, vm, &definition);

	for (size_t i = 0; rc == 0 && i < definition.domain->drive_count; i++) {
		const struct vrms_domain_drive *drive = &definition.domain->drives[i];

		if (drive->device == VRMS_DRIVE_REMOVABLE || strcmp(drive->format, "qcow2") == 0) {
			continue;
		}
		int fd VRMS_CLEANUP(vrms_closep) =
		    open(drive->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
		long long mib = fd < 0 ? 0 : lseek(fd, 0, SEEK_END) / (1 << 20);

		if (mib > (vrms_task_is_verbose(task) ? 0 : SLOW_READ_S * READ_MIB_PER_S)) {
			VRMS_SAY(task,
				 "%s is raw and keeps no record of changes: all %lld MiB "
				 "are read, in %lld s at %d MiB/s",
				 drive->path, mib, mib / READ_MIB_PER_S + 1, READ_MIB_PER_S);
		}
	}
}

int vrms_work_backup(struct vrms_task *task)
{
	struct vrms_managed_vm *vm = NULL;
	json_t *points = NULL, *point = NULL;
	int rc = open_points(task, &vm, &points);

	if (rc < 0) {
		return rc;
	}
	warn_raw_disks(task, vm);
	rc = vrms_backups_take(task, vm, "taken by hand", false, &point);
	if (rc < 0 || point == NULL) {
		return rc;
	}
	json_object_set(task->report, "point", point);
	vrms_task_print(task, "results", "%s is backed up as %s.", vm->name,
			vrms_backups_name(task, vm->name, point));
	return 0;
}

int vrms_work_snapshot(struct vrms_task *task)
{
	const char *name = task->arg_count > 1 ? task->args[1] : name_by_time(task, "");
	struct vrms_managed_vm *vm = NULL;
	json_t *points = NULL, *point = NULL;
	int rc = open_points(task, &vm, &points);

	if (rc < 0) {
		return rc;
	}
	if (name[0] == '@' || find_point(task, points, name) != NULL) {
		return vrms_error_set(task->error, -EEXIST, "the name '%s' %s", name,
				      name[0] == '@' ? "would be read as the number of a point"
						     : "is that of another snapshot");
	}
	warn_raw_disks(task, vm);
	rc = vrms_backups_take(task, vm, name, true, &point);
	if (rc < 0 || point == NULL) {
		return rc;
	}
	json_object_set(task->report, "point", point);
	vrms_task_print(task, "results",
			"%s has the snapshot '%s' of its disks (@%lld, consistency: %s).", vm->name,
			name, vrms_field_int(point, "sequence"),
			vrms_field_text(point, "consistency"));
	VRMS_EACH (need, json_object_get(point, "needs")) {
		VRMS_SAY(task, "the %s '%s' is not in the snapshot", vrms_field_text(need, "name"),
			 vrms_field_text(need, "source"));
	}
	if (vrms_field_count(point, "missing") > 0) {
		return vrms_error_set(
		    task->error, VRMS_TASK_NOT_SO,
		    "the point is incomplete; \"vrms backup show\" names what it lacks");
	}
	return 0;
}

int vrms_work_snapshots(struct vrms_task *task)
{
	struct vrms_columns table VRMS_CLEANUP(vrms_columns_done) = {0};
	struct vrms_managed_vm *vm = NULL;
	json_t *points = NULL;
	int rc = open_points(task, &vm, &points);

	if (rc < 0) {
		return rc;
	}
	vrms_field_need(task->report, "snapshots", json_array);
	vrms_columns_add(&table, "snapshot", "point", "taken", "consistency");
	VRMS_EACH (point, points) {
		if (vrms_field_true(point, "keep")) {
			vrms_task_report(task, "snapshots", json_incref(point));
			vrms_columns_add(&table, vrms_field_text(point, "note"),
					 vrms_backups_name(task, "", point),
					 vrms_format_date(vrms_field_int(point, "time")).text,
					 vrms_field_text(point, "consistency"));
		}
	}
	vrms_task_print_table(task, &table);
	return 0;
}

int vrms_work_points(struct vrms_task *task)
{
	struct vrms_columns table VRMS_CLEANUP(vrms_columns_done) = {0};
	struct vrms_managed_vm *vm = NULL;
	json_t *points = NULL;
	int rc = open_points(task, &vm, &points);

	if (rc < 0) {
		return rc;
	}
	json_object_set(task->report, "points", points);
	vrms_columns_add(&table, "point", "taken", "kind", "consistency", "name or note");
	VRMS_EACH (point, points) {
		vrms_columns_add(&table, vrms_backups_name(task, vm->name, point),
				 vrms_format_date(vrms_field_int(point, "time")).text,
				 vrms_field_true(point, "keep") ? "snapshot" : "backup",
				 vrms_field_text(point, "consistency"),
				 vrms_field_text(point, "note"));
	}
	vrms_task_print_table(task, &table);
	return 0;
}

/* The keys on the restored disks may be sealed to a TPM that has been cleared since. */
static void match_tpm(const struct vrms_xml_edit *definition, const json_t *parts, json_t *targets)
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

/* The paths that are overwritten come from the present definition, never from the repository. */
static int match_disks(struct vrms_task *task, const struct vrms_xml_edit *definition,
		       const json_t *items, const json_t *point, json_t *targets)
{
	const char *nvram =
	    vrms_field_text(vrms_users_find_item(items, VRMS_ITEM_NVRAM, NULL), "name");
	const struct vrms_domain_xml *domain = definition->domain;
	const json_t *parts = json_object_get(point, "parts");

	VRMS_EACH_IN (drive, domain->drives, domain->drive_count) {
		const json_t *part = vrms_field_find(parts, "name", drive->target);
		const char *path = vrms_disks_path(items, drive);

		if (!vrms_xml_edit_owns_disk(drive)) {
			continue;
		}
		if (part == NULL) {
			if (vrms_task_confirm(task, "the disk %s is not in the point",
					      drive->target) < 0) {
				return -ECANCELED;
			}
			VRMS_SAY(task, "the disk %s keeps its present content", drive->target);
			continue;
		}
		/* vrms-backup converts a disk that has moved. */
		const char *format = vrms_disks_format(drive);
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
		json_object_set_new(targets, drive->target, json_string(path));
	}
	if (json_object_size(targets) == 0) {
		return vrms_error_set(task->error, -ENOENT,
				      "%s has no disk of its own in the point", domain->name);
	}
	if (nvram[0] == '/' && vrms_field_find(parts, "name", "nvram") != NULL) {
		json_object_set_new(targets, "nvram", json_string(nvram));
	}
	match_tpm(definition, parts, targets);
	if (domain->uuid[0] != '\0' && strcmp(domain->uuid, vrms_field_text(point, "uuid")) != 0) {
		return vrms_task_confirm(task, "the point is of another VM that had this name");
	}
	return 0;
}

static int check_unshared(struct vrms_task *task, const struct vrms_xml_edit *definition,
			  const json_t *items)
{
	json_auto_t *paths = json_array();

	VRMS_EACH (item, items) {
		if (vrms_disks_is_own(definition, item)) {
			json_array_append(paths, json_object_get(item, "name"));
		}
	}
	const struct vrms_users users = vrms_users_of_paths(task, paths, definition->domain->name);
	const char *path = json_object_iter_key(json_object_iter(users.of_path));

	if (path != NULL) {
		return vrms_error_set(task->error, -EBUSY,
				      "nothing is restored: %s uses %s or is based on it",
				      vrms_field_text(users.of_path, path), path);
	}
	if (users.unknown == NULL && users.silent == NULL) {
		return 0;
	}
	return vrms_task_confirm(task, "it is not known whether %s uses these disks",
				 users.unknown ?: users.silent);
}

/* `id` is NULL for a VM outside the cluster.  A resource is found by its id alone, because
 * vrms_managed_vm_find() refuses an id that is also the name of another VM. */
static int start_again(struct vrms_task *task, const char *name, const char *id)
{
	struct vrms_managed_vm *vm = NULL;

	for (vm = task->vms; id != NULL && vm != NULL; vm = vm->next) {
		if (strcmp(vm->id ?: "", id) == 0) {
			return vrms_power_on(task, vm);
		}
	}
	int rc = vrms_managed_vm_find(task, name, &vm);

	return rc < 0 ? rc : vrms_power_on(task, vm);
}

/* The disks of a VM with the record of a restore cannot be saved.  That loses nothing if they are
 * all being replaced by this very point. */
static int confirm_unsaved(struct vrms_task *task, const struct vrms_managed_vm *vm,
			   const char *record, const json_t *point, const json_t *targets)
{
	const struct vrms_format changed = vrms_restore_record_get(record, "changed");
	bool is_same = strcmp(vrms_restore_record_get(record, "point").text,
			      vrms_backups_name(task, vm->name, point)) == 0;

	VRMS_EACH (part, json_object_get(point, "parts")) {
		const char *name = vrms_field_text(part, "name");

		if (vrms_field_is(part, "kind", "disk") && vrms_field_has(targets, name)) {
			is_same &= vrms_text_has_word(changed.text, ",", name);
		}
	}
	if (is_same || vrms_vm_options(task)->no_save) {
		return 0;
	}
	return vrms_task_confirm(task, "the present content of the disks would be lost, because it "
				       "cannot be saved while an earlier restore is unfinished");
}

static int revert(struct vrms_task *task, struct vrms_managed_vm *vm, const json_t *point,
		  json_t *targets)
{
	const char *before = name_by_time(task, VRMS_POINT_BEFORE_RESTORE);
	bool was_up = !vrms_managed_vm_is(vm, "stopped");
	const struct vrms_format record = vrms_managed_vm_restore_record(task, vm);
	bool is_repeated = record.text[0] != '\0'; /* The VM is off and unmanaged then. */
	int rc = is_repeated ? confirm_unsaved(task, vm, record.text, point, targets)
			     : vrms_power_off(task, vm, vrms_vm_options(task)->force);

	if (rc < 0) {
		return rc;
	}
	/* No undo may start the VM while a second copy runs. */
	rc = vrms_managed_vm_check_no_domain(task, vm);
	if (rc < 0) {
		return rc;
	}
	if (was_up) {
		vrms_task_push_undo(task, start_again, vm->name, vm->id, "vrms vm start %s",
				    vrms_task_argument(task, vm->name));
	}
	if (!vrms_vm_options(task)->no_save && !is_repeated) {
		json_t *saved = NULL;

		rc = vrms_backups_take(task, vm, before, true, &saved);
		if (rc == 0) {
			rc = vrms_task_sleep(task, 0);
		}
		if (rc < 0) {
			return vrms_error_wrap(task->error, rc,
					       "nothing is restored, because the present disks "
					       "were not saved (--no-save skips that)");
		}
		VRMS_SAY(task, "the previous disks are saved as the snapshot '%s'", before);
	}
	/* A VM whose disks are half restored must not be started again. */
	task->undo_count = 0;
	rc = vrms_backups_restore(task, vm, point, targets);
	if (rc < 0) {
		return vrms_error_wrap(
		    task->error, rc,
		    "%s stays stopped, because its disks may be half restored; repeat the command",
		    vm->name);
	}
	rc = vm->id == NULL ? 0 : vrms_task_refresh(task);
	return rc < 0 || !was_up ? rc : vrms_power_on(task, vm);
}

/* Scripts of release 0.3 restore a running VM without --yes, also from a terminal.  So only a
 * command that was typed asks, which a shell makes the leader of the terminal's foreground process
 * group.  --force already says that the VM is to be switched off. */
static int confirm_restore(struct vrms_task *task, const struct vrms_managed_vm *vm,
			   const json_t *point)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	bool runs = !vrms_managed_vm_is(vm, "stopped");

	if (options->no_save) {
		return vrms_task_confirm(task, "the %spresent content of the disks would be lost",
					 runs ? "VM would be stopped, and the " : "");
	}
	if (!runs || options->force || !vrms_task_is_interactive(task) ||
	    tcgetpgrp(STDERR_FILENO) != getpid()) {
		return 0;
	}
	return vrms_task_confirm(task, "%s would be shut down, and get its disks of %s back",
				 vm->name, vrms_format_date(vrms_field_int(point, "time")).text);
}

static int plan_revert(struct vrms_task *task, struct vrms_managed_vm *vm, const json_t *point,
		       json_t *targets)
{
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	int rc = vrms_managed_vm_check_disks(task, vm);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vm_check_persistent(task, vm);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_vm_sync_read(task, vm, &definition);
	if (rc < 0) {
		return rc;
	}
	json_t *items = NULL;

	rc = vrms_users_list_items(task, definition.text, &items);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_users_refuse_bases(task, vm, items);
	if (rc < 0) {
		return rc;
	}
	rc = match_disks(task, &definition, items, point, targets);
	if (rc < 0) {
		return rc;
	}
	rc = check_unshared(task, &definition, items);
	return rc < 0 ? rc : confirm_restore(task, vm, point);
}

/* Turns the one argument "web1@3" into the two arguments "web1" and "web1@3". */
static int split_argument(struct vrms_task *task)
{
	char *word = task->args[0];
	const char *at = strrchr(word, '@');

	if (at == NULL || at == word) {
		return vrms_error_set(task->error, -EINVAL,
				      "name the VM and its restore point, such as web1@3 or "
				      "web1@latest; \"vrms vm points\" lists a VM's points");
	}
	task->arg_count = 2;
	task->args = vrms_task_adopt(task, vrms_xcalloc(3, sizeof(char *)));
	task->args[0] = (char *)vrms_task_slice(task, word, at);
	task->args[1] = word;
	return 0;
}

int vrms_work_restore(struct vrms_task *task)
{
	struct vrms_managed_vm *vm = NULL;
	json_auto_t *targets = json_object();
	json_t *points = NULL;

	if (task->arg_count == 1 && split_argument(task) < 0) {
		return -EINVAL;
	}
	int rc = open_points(task, &vm, &points);

	if (rc < 0) {
		return rc;
	}
	const json_t *point = choose_point(task, vm->name, points, task->args[1]);

	if (point == NULL) {
		return vrms_error_set(
		    task->error, -ENOENT,
		    "%s has no restore point '%s'; \"vrms vm points %s\" lists its points",
		    vm->name, task->args[1], vrms_task_argument(task, vm->name));
	}
	rc = plan_revert(task, vm, point, targets);
	if (rc < 0) {
		return rc;
	}
	rc = revert(task, vm, point, targets);
	if (rc < 0) {
		return rc;
	}
	vrms_task_print(task, "results", "%s has the disks of %s, taken at %s.", vm->name,
			vrms_backups_name(task, vm->name, point),
			vrms_format_date(vrms_field_int(point, "time")).text);
	vrms_managed_vm_report(task, vm, NULL);
	return 0;
}
