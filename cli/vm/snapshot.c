/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands "vrms vm backup", "snapshot", "snapshots", "points" and "remove-snapshot".  A
 * snapshot is a restore point of vrms-backup that is never pruned. */
#include "cli/vm/snapshot.h"

#include <fcntl.h>
#include <time.h>
#include <unistd.h>

#include "backup/repository/point_name.h"
#include "cli/domain/backups.h"
#include "cli/vm/commands.h"
#include "common/file.h"
#include "common/format.h"
#include "common/word_list.h"

enum { READ_MIB_PER_S = 200, SLOW_READ_S = 10 };

/* vrms-backup fails when it is asked for a VM without restore points.  To tell that from other
 * errors, the list of all VMs is read after a failure. */
int vrms_snapshot_list(struct vrms_task *task, const char *name, const char *uuid,
		       json_t **ret_points)
{
	int rc = 0;

	if (vrms_backups_query(task, "list", name, VRMS_BACKUPS_LIST_MS, ret_points) < 0) {
		rc = vrms_backups_query(task, "list", NULL, VRMS_BACKUPS_LIST_MS, ret_points);
	}
	for (size_t i = json_array_size(*ret_points); i-- > 0;) {
		json_t *point = json_array_get(*ret_points, i);

		vrms_field_set_bool(point, "backup",
				    vrms_point_is_backup(vrms_field_text(point, "note"),
							 vrms_field_text(point, "uuid"),
							 uuid ?: ""));
		if (!vrms_field_is(point, "vm", name)) {
			json_array_remove(*ret_points, i);
		}
	}
	return rc;
}

static int open_points(struct vrms_task *task, struct vrms_managed_vm **ret_machine,
		       json_t **ret_points)
{
	int rc = vrms_managed_vm_open(task, ret_machine);

	return rc < 0 ? rc
		      : vrms_snapshot_list(task, (*ret_machine)->name, (*ret_machine)->uuid,
					   ret_points);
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

/* Finds a point by its number, or the newest backup for "latest".  A VM that was made anew and has
 * none yet gets that of its predecessor. */
static const json_t *find_numbered(struct vrms_task *task, const json_t *points, const char *number)
{
	if (strcasecmp(number, "latest") != 0) {
		return find_point(task, points, vrms_task_text(task, "@%s", number));
	}
	const json_t *own = NULL, *any = NULL;

	VRMS_EACH (point, points) {
		own = vrms_field_true(point, "backup") ? point : own;
		any = vrms_point_is_backup(vrms_field_text(point, "note"), "", "") ? point : any;
	}
	return own ?: any;
}

const json_t *vrms_snapshot_choose(struct vrms_task *task, const char *vm, const json_t *points,
				   const char *typed)
{
	const char *at = strrchr(typed, '@');
	const char *owner = at == NULL ? NULL : vrms_task_slice(task, typed, at);
	bool is_own = owner != NULL && (owner[0] == '\0' || strcmp(owner, vm) == 0);
	const json_t *point = is_own ? find_numbered(task, points, at + 1) : NULL;

	point = point ?: find_point(task, points, typed);
	return point != NULL || at != NULL ? point : find_numbered(task, points, typed);
}

const char *vrms_snapshot_name_by_time(struct vrms_task *task, const char *prefix)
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

static int back_up(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	json_t *point = NULL;

	warn_raw_disks(task, vm);
	int rc = vrms_backups_take(task, vm, "taken by hand", VRMS_BACKUPS_BY_POLICY, &point);

	if (rc < 0 || point == NULL) {
		return rc;
	}
	vrms_task_report(task, "points", json_incref(point));
	vrms_task_print(task, "results", "%s is backed up as %s.", vm->name,
			vrms_backups_name(task, vm->name, point));
	VRMS_EACH (gap, json_object_get(point, "missing")) {
		VRMS_SAY(task, "%s is not in the point: %s", vrms_field_text(gap, "name"),
			 vrms_field_text(gap, "reason"));
	}
	return 0;
}

/* One VM's failure is not another's. */
static int back_up_all(struct vrms_task *task)
{
	struct vrms_managed_vm *first = NULL;
	int failed = 0, rc = vrms_managed_vms_open(task);

	task->options.yes = true; /* A backup harms no VM. */
	if (rc == 0) {
		rc = vrms_managed_vms_select(task, "back up", &first);
	}
	for (const struct vrms_managed_vm *at = first; rc == 0 && at != NULL;
	     at = at->next_selected) {
		if (vrms_backups_is_declined(task, at)) {
			VRMS_SAY(task, "%s is left out, because its policy is to take no backups",
				 at->name);
		} else if (back_up(task, at) < 0) {
			VRMS_SAY(task, "%s is not backed up: %s", at->name, task->error->text);
			failed++;
		}
		rc = vrms_task_sleep(task, 0);
	}
	if (rc == 0 && failed > 0) {
		return vrms_error_set(task->error, -EIO, "the backup of %s has failed",
				      vrms_format_vm_count(failed).text);
	}
	return rc;
}

int vrms_work_backup(struct vrms_task *task)
{
	struct vrms_managed_vm *vm = NULL;

	if (vrms_vm_options(task)->all == (task->arg_count > 0)) {
		return vrms_error_set(task->error, -EINVAL, "name one VM, or give --all");
	}
	int rc = task->arg_count > 0 ? vrms_managed_vm_open(task, &vm) : 0;

	if (rc == 0) {
		rc = vrms_backups_check(task);
	}
	if (rc < 0 || vm == NULL) {
		return rc < 0 ? rc : back_up_all(task);
	}
	rc = back_up(task, vm);
	json_object_set(task->report, "point",
			json_array_get(json_object_get(task->report, "points"), 0));
	return rc;
}

int vrms_work_snapshot(struct vrms_task *task)
{
	const char *name =
	    task->arg_count > 1 ? task->args[1] : vrms_snapshot_name_by_time(task, "");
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
	rc = vrms_backups_take(task, vm, name, VRMS_BACKUPS_KEPT, &point);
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

/* Only a point that is kept is a snapshot, so no backup goes because of its note.  The removal
 * needs the repository for itself. */
int vrms_work_remove_snapshot(struct vrms_task *task)
{
	struct vrms_managed_vm *vm = NULL;
	json_t *points = NULL;
	int rc = open_points(task, &vm, &points);
	const json_t *point = rc == 0 ? find_point(task, points, task->args[1]) : NULL;

	if (rc == 0 && !vrms_field_true(point, "keep")) {
		return vrms_error_set(
		    task->error, -ENOENT,
		    "%s has no snapshot '%s'; \"vrms vm snapshots %s\" lists them", vm->name,
		    task->args[1], vrms_task_argument(task, vm->name));
	}
	if (rc == 0 && vrms_task_is_interactive(task)) {
		rc = vrms_task_confirm(task, "the snapshot of %s would be removed for good",
				       vrms_format_date(vrms_field_int(point, "time")).text);
	}
	if (rc < 0) {
		return rc;
	}
	return vrms_backups_run(task, NULL, "remove", VRMS_ARGV("--yes"), NULL,
				vrms_backups_name(task, vm->name, point));
}
