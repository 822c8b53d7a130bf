/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm restore". */
#include <unistd.h>

#include "backup/repository/point_name.h"
#include "cli/domain/backups.h"
#include "cli/domain/disk_guard.h"
#include "cli/domain/unfinished.h"
#include "cli/vm/add.h"
#include "cli/vm/commands.h"
#include "cli/vm/disks.h"
#include "cli/vm/restore_plan.h"
#include "cli/vm/snapshot.h"
#include "cli/vm/sync.h"
#include "cli/vm/users.h"
#include "common/alloc.h"
#include "common/format.h"
#include "common/word_list.h"
#include "hypervisor/records/restore_record.h"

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

static int revert(struct vrms_task *task, struct vrms_managed_vm *vm,
		  struct vrms_restore_plan *plan)
{
	const json_t *point = plan->point;
	json_t *targets = plan->targets;
	const char *before = vrms_snapshot_name_by_time(task, VRMS_POINT_BEFORE_RESTORE);
	bool was_up = !vrms_managed_vm_is(vm, "stopped");
	const struct vrms_format record = vrms_unfinished_find(task, vm, NULL).restore;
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

		rc = vrms_backups_take(task, vm, before, VRMS_BACKUPS_KEPT, &saved);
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
	rc = vrms_restore_plan_add_disks(task, vm, plan);
	if (rc < 0) {
		return rc;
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
 * group.  Under "ssh -tt" the command leads the session too.  --force already says that the VM is
 * to be switched off. */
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
	    tcgetpgrp(STDERR_FILENO) != getpid() || getsid(0) == getpid()) {
		return 0;
	}
	return vrms_task_confirm(task, "%s would be shut down, and get its disks of %s back",
				 vm->name, vrms_format_date(vrms_field_int(point, "time")).text);
}

static int plan_revert(struct vrms_task *task, struct vrms_managed_vm *vm,
		       struct vrms_restore_plan *plan)
{
	int rc = vrms_managed_vm_check_disks(task, vm);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vm_check_persistent(task, vm);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_vm_sync_read(task, vm, &plan->definition);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_users_list_items(task, plan->definition.text, &plan->items);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_users_refuse_bases(task, vm, plan->items);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_restore_plan_pair(task, vm, plan);
	if (rc < 0) {
		return rc;
	}
	rc = check_unshared(task, &plan->definition, plan->items);
	return rc < 0 ? rc : confirm_restore(task, vm, plan->point);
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

static int put_back(struct vrms_task *task, struct vrms_managed_vm *vm,
		    struct vrms_restore_plan *plan)
{
	int rc = plan_revert(task, vm, plan);

	if (rc == 0) {
		rc = revert(task, vm, plan);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_task_print(task, "results", "%s has the %s of %s, taken at %s.", vm->name,
			vrms_vm_options(task)->disks.count > 0 ? "named disks" : "disks",
			vrms_backups_name(task, vm->name, plan->point),
			vrms_format_date(vrms_field_int(plan->point, "time")).text);
	vrms_managed_vm_report(task, vm, NULL);
	return 0;
}

/* ---- a VM that does not exist */

static int run_step(struct vrms_task *task, const char *command, const char *name,
		    const char *option)
{
	const char *connect = vrms_vm_options(task)->connect;
	const char *argv[9] = {"vrms", "vm", command};
	size_t count = 3;

	/* With --yes, a start would also migrate other VMs to make room. */
	if (task->options.yes && strcmp(command, "import") == 0) {
		argv[count++] = "--yes";
	}
	if (option != NULL) {
		argv[count++] = option;
	}
	if (connect != NULL) {
		argv[count++] = vrms_task_text(task, "--connect=%s", connect);
	}
	argv[count++] = "--";
	argv[count] = name;
	return vrms_task_spawn(task, argv);
}

static int check_new_name(struct vrms_task *task, const char *name)
{
	struct vrms_managed_vm *other = NULL;
	int rc = vrms_new_vm_check_name(task, name);

	if (rc == 0 && vrms_managed_vm_find(task, name, &other) != -ENOENT) {
		return vrms_error_set(task->error, -EEXIST, "there is a VM '%s' already", name);
	}
	return rc;
}

/* A VM that has been renamed still has the UUID and the addresses that its old points have. */
static struct vrms_managed_vm *find_by_uuid(struct vrms_task *task, const char *uuid)
{
	vrms_managed_vms_ask_hosts(task);
	for (struct vrms_managed_vm *vm = task->vms; vm != NULL && uuid[0] != '\0'; vm = vm->next) {
		if (strcasecmp(vm->uuid ?: "", uuid) == 0) {
			return vm;
		}
	}
	return NULL;
}

/* vrms-backup defines the VM in this host's libvirt.  A removed VM gets its resource back, and any
 * other one is then imported into the cluster.  `original` is NULL if the VM has been removed. */
static int create(struct vrms_task *task, struct vrms_managed_vm *original,
		  struct vrms_restore_plan *plan)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	const char *old_name = vrms_field_text(plan->point, "vm"),
		   *name = options->name ?: old_name;
	bool has_resource =
	    task->cib != NULL && options->name == NULL &&
	    vrms_field_find(json_object_get(plan->point, "parts"), "name", "cluster.xml") != NULL;
	bool is_offline = original != NULL && !options->links_up;
	int rc = check_new_name(task, name);

	if (rc == 0) {
		rc = vrms_restore_plan_new(task, original, name, plan);
	}
	if (rc < 0) {
		return rc;
	}
	const char *const *more =
	    options->name != NULL
		? VRMS_ARGV("--define", "--name", name, is_offline ? "--links-down" : NULL)
		: VRMS_ARGV("--define", has_resource ? "--cluster-config" : NULL);

	rc = vrms_backups_run(task, original, "restore", more, plan->targets,
			      vrms_backups_name(task, old_name, plan->point));
	if (rc == 0 && task->cib != NULL && !has_resource) {
		rc = run_step(task, "import", name, options->name != NULL ? "--backup=no" : NULL);
	}
	if (rc == 0 && is_offline) {
		VRMS_SAY(task,
			 "the links of %s are down, because its guest has the addresses of %s",
			 name, original->name);
	}
	return rc < 0 || options->no_start ? rc : run_step(task, "start", name, NULL);
}

int vrms_work_restore(struct vrms_task *task)
{
	struct vrms_restore_plan plan VRMS_CLEANUP(
	    vrms_restore_plan_done) = {.targets = json_object(), .disks = json_object()};
	struct vrms_managed_vm *vm = NULL;
	json_t *points = NULL;

	if (task->arg_count == 1 && split_argument(task) < 0) {
		return -EINVAL;
	}
	int found = vrms_managed_vm_open(task, &vm);
	const struct vrms_error why = *task->error;

	if (found < 0 && found != -ENOENT) {
		return found;
	}
	const char *name = found == 0 ? vm->name : task->args[0];
	int rc = vrms_snapshot_list(task, name, found == 0 ? vm->uuid : NULL, &points);

	if (found < 0 && (rc < 0 || json_array_size(points) == 0)) {
		*task->error = why; /* It may suggest another name. */
		return found;
	}
	if (rc < 0) {
		return rc;
	}
	plan.point = vrms_snapshot_choose(task, name, points, task->args[1]);
	if (plan.point == NULL) {
		return vrms_error_set(
		    task->error, -ENOENT,
		    "%s has no restore point '%s'; \"vrms %s %s\" lists its points", name,
		    task->args[1], found == 0 ? "vm points" : "backup list",
		    vrms_task_argument(task, name));
	}
	if (found == 0 && vrms_vm_options(task)->name == NULL) {
		return put_back(task, vm, &plan);
	}
	struct vrms_managed_vm *twin = find_by_uuid(task, vrms_field_text(plan.point, "uuid"));

	if (twin != NULL && vrms_vm_options(task)->name == NULL) {
		return vrms_error_set(
		    task->error, -EEXIST,
		    "the point is of the VM that is now called %s, so it can only "
		    "become a copy; name that with --name",
		    twin->name);
	}
	return create(task, twin ?: found == 0 ? vm : NULL, &plan);
}
