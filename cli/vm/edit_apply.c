/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/edit_apply.h"

#include <sys/param.h>

#include "cli/domain/backups.h"
#include "cli/domain/hosts.h"
#include "cli/vm/config_file.h"
#include "cli/vm/disks.h"
#include "cli/vm/edit_devices.h"
#include "cli/vm/fit.h"
#include "cli/vm/from_running.h"
#include "cli/vm/preview.h"
#include "cli/vm/resource.h"
#include "cli/vm/leftovers.h"
#include "common/json_output.h"
#include "pacemaker/cib_migration.h"

static bool asks_for_size(const struct vrms_vm_options *options)
{
	return options->memory.bytes > 0 || options->cpu_count > 0;
}

static int write_definition(struct vrms_task *task, const struct vrms_revision *revision)
{
	struct vrms_xml_edit now VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	int rc = vrms_managed_vm_read(task, revision->vm, &now);

	if (rc < 0) {
		return rc;
	}
	if (strcmp(now.text, revision->old.text) != 0) {
		return vrms_error_set(
		    task->error, -ESTALE,
		    "somebody else has changed the definition meanwhile; repeat the command");
	}
	/* The mark of hypervisor/drift.h is updated first.  If that fails, the status may take
	 * this edit for a change of the running domain. */
	if (!task->options.dry_run &&
	    vrms_from_running_ask(task, revision->vm, now.text, true) == NULL) {
		vrms_error_clear(task->error);
	}
	return vrms_config_put(task, revision->vm, revision->new.text,
			       vrms_task_text(task, "%s", now.text));
}

static const struct vrms_xml_edit *outcome(const struct vrms_revision *revision)
{
	return revision->new.text != NULL ? &revision->new : &revision->old;
}

static bool exceeds(const struct vrms_xml_edit *one, const struct vrms_xml_edit *other)
{
	return other->root != NULL &&
	       (one->memory_mib > other->memory_mib || one->cpu_count > other->cpu_count);
}

static bool grows(const struct vrms_task *task, const struct vrms_revision *revision)
{
	return exceeds(outcome(revision), &revision->old) ||
	       (asks_for_size(vrms_vm_options(task)) &&
		exceeds(outcome(revision), &revision->plug.live));
}

static struct vrms_xml_edit larger_sizes(const struct vrms_xml_edit *one,
					 const struct vrms_xml_edit *other)
{
	return (struct vrms_xml_edit){.memory_mib = MAX(one->memory_mib, other->memory_mib),
				      .cpu_count = MAX(one->cpu_count, other->cpu_count)};
}

/* A running domain does not shrink, so Pacemaker must not give its room to other VMs. */
static struct vrms_xml_edit sizes_to_count(struct vrms_task *task, const struct vrms_managed_vm *vm,
					   const struct vrms_xml_edit *definition)
{
	struct vrms_xml_edit live VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	json_t *info = NULL;

	if (vm->host != NULL && vrms_hosts_inspect(task, vm, vm->host, "live", &info, &live) == 0 &&
	    exceeds(&live, definition)) {
		vrms_task_print(task, "waiting",
				"the utilization keeps the running size; after a restart, \"vrms "
				"vm edit --memory %lldM %s\" lowers it",
				(long long)definition->memory_mib,
				vrms_task_argument(task, vm->name));
	}
	return larger_sizes(definition, &live);
}

static int plan_resource(struct vrms_task *task, struct vrms_revision *revision)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	const struct vrms_xml_edit *old = &revision->old, *new = outcome(revision);
	bool is_resized = asks_for_size(options) || new->memory_mib != old->memory_mib ||
			  new->cpu_count != old->cpu_count;
	bool needs_more = grows(task, revision) ||
			  options->apart.count + options->together.count > 0 ||
			  options->only != NULL;

	/* vm-watch may not have deleted these yet.  If they stay, the preview shows the restart. */
	if (!task->options.dry_run && revision->vm->host != NULL) {
		(void)!vrms_task_call(task, VRMS_ARGV(VRMS_LIBEXECDIR "/vm-cib-status", "--delete",
						      VRMS_CIB_PROBE_COPIES));
		vrms_error_clear(task->error);
	}
	int rc = vrms_managed_vm_refresh(task, revision->vm);

	if (rc < 0) {
		return rc;
	}
	if (is_resized) {
		revision->counted = sizes_to_count(task, revision->vm, new);
	}
	vrms_resource_change(task, revision->vm, is_resized ? &revision->counted : NULL,
			     &revision->deltas);
	char *after VRMS_CLEANUP(vrms_freep) = NULL;

	if (vrms_deltas_apply(&revision->deltas, task->cib_text, &after, task->error) == 0 &&
	    after == NULL) {
		vrms_deltas_done(&revision->deltas);
		return 0;
	}
	if (!needs_more || revision->vm->host == NULL) {
		return 0;
	}
	return vrms_preview_check_capacity(task, &revision->deltas, revision->vm);
}

static int set_backup_policy(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	int rc = vrms_managed_vm_check_host(task, vm);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_backups_check(task);
	return rc < 0 ? rc : vrms_backups_set_policy(task, vm->name, vrms_vm_options(task)->backup);
}

/* The definition is read again, because another command may have changed its sizes. */
static int undo_reserve(struct vrms_task *task, const char *word, const char *unused)
{
	struct vrms_xml_edit now VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	struct vrms_deltas deltas = {0};
	struct vrms_managed_vm *vm = NULL;

	(void)unused;
	if (vrms_managed_vm_find(task, word, &vm) < 0 || vrms_managed_vm_read(task, vm, &now) < 0) {
		return -EIO;
	}
	const struct vrms_xml_edit sizes = sizes_to_count(task, vm, &now);

	vrms_resource_set_sizes(task, vm, &sizes, &deltas);
	return vrms_commit(task, &deltas);
}

static int has_room(struct vrms_task *task, struct vrms_managed_vm *vm, void *context)
{
	(void)vm;
	(void)context;
	return getenv("CIB_file") != NULL || vrms_commit_is_idle(task);
}

/* The utilization grows before the definition and shrinks after it, so that no crash in between
 * lets a VM start that is larger than Pacemaker believes. */
static int reserve(struct vrms_task *task, const struct vrms_revision *revision)
{
	const struct vrms_xml_edit *old = &revision->old;
	const struct vrms_xml_edit larger = larger_sizes(old, &revision->counted);
	struct vrms_deltas deltas = {0};

	if (revision->vm->id == NULL || !grows(task, revision)) {
		return 0;
	}
	vrms_resource_set_sizes(task, revision->vm, &larger, &deltas);
	int rc = vrms_preview_commit(task, &deltas);

	if (rc == 0) {
		vrms_task_push_undo(task, undo_reserve, revision->vm->id, NULL,
				    "vrms vm edit --cpus %lld %s", (long long)old->cpu_count,
				    revision->vm->id);
	}
	/* The VM gets its memory only when Pacemaker has made the room. */
	if (rc == 0 && vrms_field_has(task->report, "effects") && revision->vm->host != NULL) {
		rc = vrms_commit_await(task, revision->vm, "making room", has_room, NULL);
	}
	return rc;
}

static int change_disks(struct vrms_task *task, struct vrms_revision *revision)
{
	bool creates = json_object_size(revision->plan) > 0 && !task->options.dry_run;
	int rc = vrms_disks_make(task, revision->plan, NULL);

	/* A directory that every host has may still not be the same one. */
	if (rc == 0 && creates) {
		rc = vrms_fit_check(task, revision->vm, &revision->new, NULL, VRMS_FIT_AGAIN);
	}
	VRMS_EACH_MEMBER (target, bytes, revision->growth) {
		if (rc == 0) {
			rc = vrms_disks_grow(task, revision->vm,
					     vrms_xml_edit_find_own(&revision->old, target),
					     (uint64_t)json_integer_value(bytes));
			revision->has_grown |= rc == 0;
			rc = rc == -EALREADY ? 0 : rc;
		}
	}
	return rc;
}

static int redefine(struct vrms_task *task, struct vrms_revision *revision)
{
	int rc = vrms_plug_remove(task, &revision->plug, &revision->old);

	if (rc < 0 || revision->new.text == NULL) {
		return rc;
	}
	rc = write_definition(task, revision);
	/* A VM that has started from the old definition meanwhile has the device again. */
	return rc < 0 || task->options.dry_run
		   ? rc
		   : vrms_plug_remove(task, &revision->plug, &revision->old);
}

static int change_running(struct vrms_task *task, struct vrms_revision *revision)
{
	struct vrms_xml_edit now VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	int rc = vrms_plug_add(task, &revision->plug, outcome(revision));

	if (rc < 0 || task->options.dry_run) {
		return rc;
	}
	rc = vrms_managed_vm_read(task, revision->vm, &now);
	if (rc < 0 || !vrms_edit_devices_finish(&now)) {
		return rc;
	}
	const char *recorded = vrms_task_text(task, "%s", now.text);

	revision->has_finished = true;
	rc = vrms_xml_edit_serialize(&now, task->error);
	return rc < 0 ? rc : vrms_config_put(task, revision->vm, now.text, recorded);
}

static const char *describe_result(const struct vrms_revision *revision, bool has_settings)
{
	const struct vrms_plug *plug = &revision->plug;

	if (!plug->waits && (revision->new.text == NULL || plug->live.root != NULL)) {
		return has_settings || plug->has_changed || revision->has_finished ||
			       revision->new.text != NULL
			   ? "is changed"
			   : "is unchanged";
	}
	if (plug->has_changed) {
		return "is changed in part, and the rest applies from the next start";
	}
	return has_settings
		   ? "has the new settings now, and its definition applies from the next start"
		   : "has a new definition, which applies from the next start";
}

static int apply(struct vrms_task *task, struct vrms_revision *revision)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	const struct vrms_managed_vm *vm = revision->vm;
	bool sets_policy = vm->id == NULL && options->backup != NULL;
	bool has_settings = revision->deltas.count > 0 || sets_policy;
	int rc = reserve(task, revision);

	if (rc < 0) {
		return rc;
	}
	rc = change_disks(task, revision);
	if (rc < 0) {
		return rc;
	}
	has_settings |= revision->has_grown;
	rc = redefine(task, revision);
	if (rc < 0) {
		return rc;
	}
	vrms_leftovers_forget();
	rc = vrms_preview_commit(task, &revision->deltas);
	if (rc < 0) {
		return rc;
	}
	if (asks_for_size(options) ||
	    json_array_size(revision->plug.devices) + options->removals.count > 0) {
		rc = change_running(task, revision);
	}
	if (rc == 0 && sets_policy) {
		rc = set_backup_policy(task, vm);
	}
	if (rc < 0) {
		return rc;
	}
	if (vm->id != NULL && options->backup != NULL && vrms_backups_has_section(task, vm->name)) {
		VRMS_SAY(task,
			 "--backup %s is not in force, because the section of %s in backup.conf "
			 "overrules it",
			 options->backup, vm->name);
	}
	if (has_settings || revision->plug.has_changed) {
		vrms_json_output_note_change();
	}
	vrms_managed_vm_report(task, vm, describe_result(revision, has_settings));
	if (has_settings || revision->new.text != NULL || !revision->is_written) {
		vrms_preview_update_lists(task);
	}
	return 0;
}

int vrms_edit_apply(struct vrms_task *task, struct vrms_revision *revision)
{
	int rc = revision->vm->id == NULL ? 0 : plan_resource(task, revision);

	return rc < 0 ? rc : apply(task, revision);
}
