/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm rename".  The VM keeps its UUID, and with it the state of its TPM.  Each
 * step leaves a VM that can start, and the command can be repeated after each. */
#include <unistd.h>

#include "cli/domain/backups.h"
#include "cli/domain/disk_guard.h"
#include "cli/domain/hosts.h"
#include "cli/domain/unfinished.h"
#include "cli/vm/add.h"
#include "cli/vm/commands.h"
#include "cli/vm/config_file.h"
#include "cli/vm/leftovers.h"
#include "cli/vm/sync.h"
#include "cli/vm/users.h"
#include "common/word_list.h"
#include "hypervisor/records/move_record.h"

struct renaming {
	struct vrms_managed_vm *old, new;
	struct vrms_xml_edit definition;
	const char *old_text;
};

static void renaming_done(struct renaming *renaming)
{
	vrms_xml_edit_done(&renaming->definition);
}

/* A resource id or a file that the administrator has chosen stays. */
static int choose_names(struct vrms_task *task, struct renaming *renaming, const char *name)
{
	const struct vrms_managed_vm *old = renaming->old;
	struct vrms_managed_vm *new = &renaming->new, *other = NULL;
	char id[VRMS_DELTA_ID_BYTES];
	int rc = vrms_managed_vm_find(task, name, &other);

	if (rc != -ENOENT && (rc < 0 || other != old)) {
		return rc < 0 ? rc
			      : vrms_error_set(task->error, -EEXIST, "the name %s is taken", name);
	}
	vrms_error_clear(task->error);
	*new = (struct vrms_managed_vm){name,
					old->uuid,
					old->id,
					old->config,
					.state = "stopped",
					.disks = old->disks,
					.is_selected = true};
	vrms_delta_id_of(old->name, id);
	bool has_usual_id = strcmp(id, old->id) == 0;

	vrms_delta_id_of(name, id);
	if (has_usual_id) {
		new->id = vrms_task_text(task, "%s", id);
	}
	if (vrms_vm_sync_keeps(old->config)) {
		new->config = vrms_task_text(task, VRMS_DEFINITIONS_FOLDER "/%s.xml",
					     vrms_delta_is_storable(name) ? name : id);
	}
	return strcmp(new->config, old->config) == 0 ? 0 : vrms_config_check_new(task, new);
}

/* libvirt would look for the UEFI variables under the new name. */
static int write_name(struct vrms_task *task, struct renaming *renaming)
{
	struct vrms_xml_edit *definition = &renaming->definition;
	json_t *items = NULL;

	vrms_xml_edit_done(definition);
	if (vrms_vm_sync_read(task, renaming->old, definition) < 0 ||
	    vrms_unfinished_refuse(task, renaming->old, definition) < 0 ||
	    vrms_users_list_items(task, definition->text, &items) < 0) {
		return -EIO;
	}
	const json_t *nvram = vrms_users_find_item(items, VRMS_ITEM_NVRAM, NULL);

	if (definition->domain->uuid[0] == '\0') {
		return vrms_error_set(
		    task->error, -ENOTSUP,
		    "%s has no UUID, by which its backups and its TPM could follow; "
		    "\"vrms vm edit --cpus %lld\" gives it one",
		    renaming->old->name, (long long)definition->cpu_count);
	}
	if (nvram != NULL && vrms_move_record_nvram(definition->root) == NULL) {
		vrms_xml_edit_move_nvram(definition, vrms_field_text(nvram, "name"));
	}
	renaming->old_text = vrms_task_text(task, "%s", definition->text);
	vrms_xml_set_text(vrms_xml_child(definition->root, "name"), renaming->new.name);
	return vrms_xml_edit_serialize(definition, task->error);
}

static void add_deltas(const struct renaming *renaming, struct vrms_deltas *deltas)
{
	const struct vrms_managed_vm *old = renaming->old, *new = &renaming->new;

	if (strcmp(old->id, new->id) != 0) {
		VRMS_DELTA(deltas, RENAME, old->id, new->id);
	}
	VRMS_DELTA(deltas, PARAM, new->id, "config", new->config);
}

static int check(struct vrms_task *task, struct renaming *renaming, const char *name)
{
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_managed_vm *vm = renaming->old;

	if (vm->id == NULL) {
		return vrms_error_set(task->error, -ENOTSUP,
				      "%s is not a VM of the cluster; use \"virsh domrename\"",
				      vm->name);
	}
	if (vrms_new_vm_check_name(task, name) < 0 || vrms_leftovers_take_over(task, vm) < 0 ||
	    choose_names(task, renaming, name) < 0 || write_name(task, renaming) < 0 ||
	    vrms_users_check_restart(task, vm) < 0) {
		return -EINVAL;
	}
	add_deltas(renaming, &deltas);
	int rc = vrms_deltas_apply(&deltas, task->cib_text, &after, task->error);

	if (rc < 0 || vrms_managed_vm_is(vm, "stopped")) {
		return rc;
	}
	return vrms_task_confirm(task,
				 "%s would be restarted, because libvirt renames no running VM",
				 vm->name);
}

/* `names` has the new name, a NUL, and the UUID. */
static int undo_backups(struct vrms_task *task, const char *names, const char *old)
{
	return vrms_backups_rename(task, names, old, names + strlen(names) + 1);
}

static int undo_section(struct vrms_task *task, const char *old, const char *name)
{
	return vrms_backups_name_in_section(task, old, name, false);
}

/* The section of backup.conf has both names until the VM has its new one.  So no prune meets
 * restore points without their policy, even if the command is killed. */
static int rename_backups(struct vrms_task *task, const struct vrms_managed_vm *old,
			  const char *name)
{
	if (vrms_backups_has_section(task, name) && !vrms_backups_has_section(task, old->name)) {
		VRMS_SAY(task, "the VM gets the policy that backup.conf has for %s", name);
	}
	vrms_task_push_undo(task, undo_section, old->name, name,
			    "editor " VRMS_CONFDIR "/backup.conf");
	int rc = vrms_backups_name_in_section(task, old->name, name, true);

	if (rc < 0) {
		return vrms_error_wrap(task->error, rc, "the policy of %s cannot follow",
				       old->name);
	}
	/* The points move one by one, so a failure may leave some with the new name. */
	vrms_task_push_undo(task, undo_backups,
			    vrms_task_text(task, "%s%c%s", name, '\0', old->uuid), old->name,
			    "vrms backup rename -- %s %s", vrms_task_quote(task, name),
			    vrms_task_quote(task, old->name));
	return vrms_backups_rename(task, old->name, name, old->uuid);
}

static int undo_stop(struct vrms_task *task, const char *id, const char *unused)
{
	struct vrms_managed_vm *vm = NULL;
	int rc = vrms_managed_vms_open(task);

	(void)unused;
	if (rc == 0) {
		rc = vrms_managed_vm_find(task, id, &vm);
	}
	return rc < 0 ? rc : vrms_power_on(task, vm);
}

/* A domain that still ran under the old name would be a second copy. */
static int stop(struct vrms_task *task, struct renaming *renaming, bool starts)
{
	struct vrms_managed_vm *vm = renaming->old;

	if (starts && !task->options.dry_run) {
		vrms_task_push_undo(task, undo_stop, vm->id, NULL, "vrms vm start %s", vm->id);
	}
	int rc = vrms_power_off(task, vm, vrms_vm_options(task)->force);

	if (rc < 0 || task->options.dry_run) {
		return rc;
	}
	rc = vrms_managed_vm_check_no_domain(task, vm);
	return rc < 0 ? rc
		      : write_name(task, renaming); /* The stop may have saved the definition. */
}

static int check_still_off(struct vrms_task *task, struct vrms_deltas *deltas, void *old)
{
	int resource = vrms_managed_vm_resource(task, old);

	(void)deltas;
	if (resource < 0 || vrms_cib_host(task->cib, resource) >= 0 ||
	    !vrms_cib_is_stopped(task->cib, resource)) {
		return vrms_error_set(task->error, -EBUSY, "somebody has started the VM meanwhile");
	}
	return 0;
}

static int switch_names(struct vrms_task *task, const struct renaming *renaming)
{
	const struct vrms_managed_vm *old = renaming->old, *new = &renaming->new;
	bool has_new_file = strcmp(old->config, new->config) != 0;
	struct vrms_deltas deltas = {0};

	if (has_new_file) {
		vrms_leftovers_note(task, old->config);
		vrms_leftovers_note(task, new->config);
	}
	int rc = vrms_config_put(task, new, renaming->definition.text,
				 has_new_file ? NULL : renaming->old_text);

	if (rc < 0) {
		return rc;
	}
	add_deltas(renaming, &deltas);
	vrms_vm_sync_add_version(task, new, &deltas);
	rc = vrms_commit_checked(task, &deltas, true, check_still_off, renaming->old);
	if (rc < 0) {
		return rc;
	}
	task->undo_count = 0;
	if (has_new_file && vrms_config_remove(task, old->config) < 0) {
		VRMS_SAY(task, "%s stays: %s", old->config, task->error->text);
	}
	if (vrms_backups_name_in_section(task, new->name, old->name, false) < 0) {
		VRMS_SAY(task, "backup.conf may still name %s: %s", old->name, task->error->text);
	}
	return 0;
}

static int carry_out(struct vrms_task *task, struct renaming *renaming)
{
	const struct vrms_managed_vm *old = renaming->old;
	const char *name = renaming->new.name;
	bool starts = !vrms_cib_is_stopped(task->cib, vrms_managed_vm_resource(task, old));
	int rc = rename_backups(task, old, name);

	if (rc < 0) {
		return rc;
	}
	rc = stop(task, renaming, starts);
	if (rc == 0) {
		rc = switch_names(task, renaming);
	}
	if (rc < 0 || task->options.dry_run) {
		return rc < 0 || !starts ? rc
					 : vrms_task_call(task, VRMS_ARGV("vrms", "vm", "start",
									  renaming->new.id));
	}
	struct vrms_managed_vm *vm = NULL;

	if (vrms_managed_vms_open(task) < 0 ||
	    vrms_managed_vm_find(task, renaming->new.id, &vm) < 0) {
		return -EIO;
	}
	vm->is_selected = true;
	rc = starts ? vrms_power_on(task, vm) : 0;
	vrms_managed_vm_report(task, vm,
			       vrms_task_text(task, "is the new name of %s, %s", old->name,
					      starts && rc == 0 ? "which runs again"
								: "which stays stopped"));
	vrms_preview_update_lists(task);
	return rc;
}

int vrms_work_rename(struct vrms_task *task)
{
	struct renaming renaming VRMS_CLEANUP(renaming_done) = {0};
	int rc = vrms_managed_vm_open(task, &renaming.old);

	if (rc == 0 && strcmp(renaming.old->name, task->args[1]) == 0) {
		vrms_managed_vm_report(task, renaming.old, "has that name already");
		return 0;
	}
	if (rc == 0) {
		rc = check(task, &renaming, task->args[1]);
	}
	return rc < 0 ? rc : carry_out(task, &renaming);
}
