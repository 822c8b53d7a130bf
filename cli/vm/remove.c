/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm remove". */
#include <dirent.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cli/domain/backups.h"
#include "cli/domain/disk_guard.h"
#include "cli/vm/commands.h"
#include "cli/vm/config_file.h"
#include "cli/vm/disks.h"
#include "cli/domain/hosts.h"
#include "cli/base/script.h"
#include "cli/vm/start_order.h"
#include "cli/vm/sync.h"
#include "cli/vm/users.h"
#include "cli/vm/leftovers.h"
#include "cluster/firmware_state.h"
#include "common/file.h"

enum { TRASH_DAYS = 30 };

static void empty_trash(const char *folder)
{
	DIR *files = opendir(folder);
	struct stat status;

	if (files == NULL) {
		return;
	}
	for (const struct dirent *file; (file = readdir(files)) != NULL;) {
		if (fnmatch("*.removed-*Z.xml", file->d_name, 0) == 0 &&
		    fstatat(dirfd(files), file->d_name, &status, 0) == 0 &&
		    time(NULL) - status.st_mtime > (time_t)TRASH_DAYS * 86400) {
			unlinkat(dirfd(files), file->d_name, 0);
		}
	}
	closedir(files);
}

static int save_definition(struct vrms_task *task, const char *name, const char *config,
			   const char *xml)
{
	const char *folder = vrms_vm_options(task)->trash;
	const char *path =
	    vrms_task_text(task, "%s/%.200s.removed-%s.xml", folder, name, vrms_task_date(task, 0));

	/* The line that a dry run prints for a file of vrmsd saves that file too. */
	if (xml == NULL || (task->options.dry_run && vrms_vm_sync_keeps(config))) {
		return 0;
	}
	if (task->options.dry_run) {
		vrms_task_print_command(task, VRMS_ARGV("mkdir", "-p", "--", folder));
		vrms_script_write(task, path, xml, false);
		return 0;
	}
	vrms_interrupt_defer();
	empty_trash(folder);
	int rc = vrms_file_mkdir_all(folder, 0755, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_file_write_text(path, xml, 0600, task->error);

	if (rc == 0) {
		VRMS_DETAIL(task, "the definition is kept for %d days: %s", TRASH_DAYS, path);
	}
	return rc;
}

/* No option skips this question, not even --yes. */
static int ask_for_name(struct vrms_task *task, const struct vrms_managed_vm *vm,
			const json_t *paths)
{
	VRMS_EACH (path, paths) {
		vrms_task_print(task, "effects", "%s would be deleted", json_string_value(path));
	}
	if (json_array_size(paths) == 0 || task->options.dry_run ||
	    strcmp(vrms_task_prompt(task, "To delete these files for good, type the VM's name:"),
		   vm->name) == 0) {
		return 0;
	}
	return vrms_error_set(task->error, -ECANCELED,
			      "the answer is not '%s': nothing was removed", vm->name);
}

/* The firmware state stays as long as any disk does, which may be unreadable without it. */
static bool loses_firmware_state(struct vrms_task *task, const struct vrms_xml_edit *definition,
				 const json_t *paths, struct vrms_firmware_files *ret_files)
{
	json_t *items = NULL;

	if (!vrms_firmware_files_read(definition->text, ret_files) ||
	    !vrms_firmware_is_kept(ret_files->id.uuid) ||
	    vrms_users_list_items(task, definition->text, &items) < 0) {
		return false;
	}
	VRMS_EACH (item, items) {
		if (vrms_field_int(item, "kind") == VRMS_ITEM_DISK &&
		    vrms_disks_is_own(definition, item) &&
		    !vrms_field_lists(paths, vrms_field_text(item, "name"))) {
			VRMS_SAY(task, "the firmware state stays, because a disk does");
			return false;
		}
	}
	return vrms_vm_options(task)->delete_disks;
}

static int plan(struct vrms_task *task, struct vrms_managed_vm *vm,
		struct vrms_xml_edit *definition, json_t *paths)
{
	if (vrms_vm_options(task)->wipe && !vrms_vm_options(task)->delete_disks) {
		return vrms_error_set(task->error, -EINVAL, "--wipe needs --delete-disks");
	}
	if (!vrms_vm_options(task)->delete_disks) {
		int rc = vrms_managed_vm_read(task, vm, definition);

		/* It must be possible to remove a resource whose definition cannot be read. */
		if (rc < 0 && vm->id != NULL) {
			VRMS_SAY(task, "%s", task->error->text);
			return 0;
		}
		return rc;
	}
	/* An outdated copy may name disks that the VM no longer has. */
	int rc = vrms_vm_sync_read(task, vm, definition);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vm_check_disks(task, vm);
	if (rc < 0) {
		return rc;
	}
	/* Only variables that are on this host can be checked for other users and deleted. */
	bool is_blocked = vrms_interrupt_block();

	rc = task->options.dry_run ? 0 : vrms_firmware_fetch_to_read(definition->text, task->error);
	vrms_interrupt_unblock(&is_blocked);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_disks_plan_deletion(task, definition, paths);
	return rc < 0 ? rc : ask_for_name(task, vm, paths);
}

static void note_rest(const struct vrms_task *task, const struct vrms_managed_vm *vm,
		      const json_t *paths)
{
	VRMS_EACH (path, paths) {
		vrms_leftovers_note(task, json_string_value(path));
	}
	if (vrms_vm_sync_keeps(vm->config)) {
		vrms_leftovers_note(task, vm->config);
	}
}

static int remove_vm(struct vrms_task *task, struct vrms_managed_vm *vm, const json_t *paths)
{
	struct vrms_deltas deltas = {0};
	int rc = vrms_managed_vm_check_persistent(task, vm);
	bool is_transient = rc == -ENOTSUP, was_stopped = vm->host == NULL;

	if (rc < 0 && !is_transient) {
		return rc;
	}
	rc = vrms_power_off(task, vm, vrms_vm_options(task)->force);
	if (rc < 0) {
		return rc;
	}
	if (vm->id == NULL) {
		rc = is_transient ? 0 : vrms_hosts_act(task, vm, "undefine");
		return rc < 0 ? rc : vrms_backups_set_policy(task, vm->name, NULL);
	}
	const json_t *domain = vrms_vm_options(task)->delete_disks || was_stopped
				   ? json_object_get(vrms_active_domains(task, vm, NULL), vm->name)
				   : NULL;

	if (domain != NULL && vm->host == NULL) {
		if (vrms_vm_options(task)->delete_disks) {
			return vrms_managed_vm_refuse_domain(task, vm, domain);
		}
		VRMS_SAY(task, "%s goes on running on %s, outside the cluster", vm->name,
			 vrms_field_text(domain, "host"));
	}
	vrms_start_order_forget(task, vm->id, &deltas);
	VRMS_DELTA(&deltas, DELETE, vm->id);
	note_rest(task, vm, paths);
	rc = vrms_preview_commit(task, &deltas);
	if (rc < 0) {
		return vrms_error_wrap(task->error, rc, "%s is stopped, and not removed", vm->name);
	}
	rc = vrms_config_remove(task, vm->config);
	if (rc < 0) {
		return vrms_error_wrap(task->error, rc,
				       "the resource is gone; %s and the disks stay", vm->config);
	}
	return 0;
}

/* Removes a definition whose resource was deleted by hand.  If there is no such definition, the
 * error stays that of the unknown VM. */
static int remove_definition(struct vrms_task *task, const char *name)
{
	const char *path = vrms_vm_sync_find_file(task, name);
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;

	if (path == NULL || task->cib == NULL || vrms_config_is_used(task, path)) {
		return -ENOENT;
	}
	if (vrms_vm_options(task)->delete_disks) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "--delete-disks: %s has no resource, so nothing shows that the "
		    "VM is stopped",
		    path);
	}
	int rc = vrms_managed_vm_confirm_standalone(task, name);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_file_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &xml, NULL, task->error);
	if (rc < 0) {
		return rc;
	}
	rc = save_definition(task, vrms_definitions_name(path).text, path, xml);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_config_remove(task, path);
	if (rc == 0 && !task->options.dry_run) {
		vrms_task_print(task, "results",
				"%s had no resource and is removed; its disks stay.", path);
	}
	return rc;
}

/* Removes the VM, and deletes the planned files and the firmware state that goes with them. */
static int carry_out(struct vrms_task *task, struct vrms_managed_vm *vm,
		     const struct vrms_xml_edit *definition, json_t *paths)
{
	struct vrms_firmware_files files;
	bool loses_state = loses_firmware_state(task, definition, paths, &files);
	int rc = save_definition(task, vm->name, vm->config, definition->text);

	if (rc < 0) {
		return rc;
	}
	rc = remove_vm(task, vm, paths);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_disks_delete(task, paths);
	if (rc == 0 && loses_state && !task->options.dry_run) {
		const char *nvram =
		    vrms_field_lists(paths, files.nvram.text) ? files.nvram.text : "";

		rc = vrms_firmware_remove(files.id.uuid, nvram, task->error);
	}
	return rc;
}

int vrms_work_remove(struct vrms_task *task)
{
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	struct vrms_managed_vm *vm = NULL;
	json_auto_t *paths = json_array();

	if (vrms_vm_options(task)->keep_disks && vrms_vm_options(task)->delete_disks) {
		return vrms_error_set(task->error, -EINVAL,
				      "--keep-disks and --delete-disks exclude each other");
	}
	int rc = vrms_managed_vm_open(task, &vm);

	if (rc < 0) {
		return rc == -ENOENT ? remove_definition(task, task->args[0]) : rc;
	}
	rc = vm->id == NULL ? vrms_managed_vm_confirm_standalone(task, vm->name) : 0;
	if (rc < 0) {
		return rc;
	}
	rc = plan(task, vm, &definition, paths);
	if (rc < 0) {
		return rc;
	}
	vrms_interrupt_defer();
	rc = carry_out(task, vm, &definition, paths);
	if (rc < 0) {
		return rc;
	}
	vm->state = "removed";
	vrms_managed_vm_report(task, vm,
			       json_array_size(paths) > 0
				   ? "is removed, and those files are deleted"
				   : "is removed; its disks stay");
	vrms_preview_update_lists(task);
	return 0;
}
