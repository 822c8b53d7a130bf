/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/apply.h"

#include <sys/mman.h>
#include <unistd.h>

#include "cli/domain/disk_guard.h"
#include "cli/domain/hosts.h"
#include "cli/domain/inherit.h"
#include "cli/vm/commands.h"
#include "cli/vm/disks.h"
#include "cli/vm/edit.h"
#include "cli/vm/fit.h"
#include "cli/vm/leftovers.h"
#include "cli/vm/sync.h"
#include "cli/vm/users.h"
#include "cluster/definitions_store.h"
#include "common/alloc.h"
#include "common/file.h"
#include "common/word_list.h"

enum { DIFF_MS = 10000 };

/* Returns what the VM would do to an item of its old definition, or NULL if that is safe.  An image
 * counts as kept if an overlay lies above it. */
static const char *find_harm(const json_t *item, const json_t *old, const json_t *new)
{
	const json_t *now = vrms_field_find(new, "name", vrms_field_text(item, "name"));

	if (now == NULL) {
		return "lose";
	}
	const char *format = vrms_field_text(item, "format"),
		   *target = vrms_field_text(now, "target");

	if (format[0] != '\0' && !vrms_text_is(format, vrms_field_text(now, "format")[0] == '\0'
							   ? "raw"
							   : vrms_field_text(now, "format"))) {
		return "assume another format for";
	}
	if (vrms_field_int(now, "kind") == VRMS_ITEM_DISK &&
	    vrms_field_int(now, "use") == VRMS_USE_READ) {
		return "no longer write to";
	}
	return !vrms_field_is(item, "target", target) &&
		       vrms_users_find_item(old, VRMS_ITEM_DISK, target) != NULL
		   ? "give another disk's target to"
		   : NULL;
}

static int refuse_harm(struct vrms_task *task, const struct vrms_revision *revision,
		       const char *harm, const char *what)
{
	return vrms_error_set(task->error, -EPERM,
			      "%s would %s %s" VRMS_VM_SYNC_HAS_DATA "correct the file, or use "
			      "\"vrms vm apply --replace-disks\"",
			      revision->vm->name, harm, what);
}

static int check_disks_stay(struct vrms_task *task, const struct vrms_revision *revision)
{
	json_t *old = NULL, *new = NULL;

	if (vrms_users_list_items(task, revision->old.text, &old) < 0 ||
	    vrms_users_list_items(task, revision->new.text, &new) < 0) {
		return -EIO;
	}
	VRMS_EACH (item, old) {
		bool is_written = vrms_disks_is_own(&revision->old, item) ||
				  (vrms_field_int(item, "kind") == VRMS_ITEM_DISK &&
				   vrms_field_int(item, "use") != VRMS_USE_READ);
		const char *harm = is_written ? find_harm(item, old, new) : NULL;

		if (harm != NULL) {
			return refuse_harm(task, revision, harm, vrms_field_text(item, "name"));
		}
	}
	/* An edit by hand may remove the TPM, as it could in the released versions. */
	if (!revision->is_by_hand && vrms_users_find_item(old, VRMS_ITEM_TPM_STATE, NULL) != NULL &&
	    vrms_users_find_item(new, VRMS_ITEM_TPM_STATE, NULL) == NULL) {
		return refuse_harm(task, revision, "lose", "its TPM");
	}
	return 0;
}

static const char *outline(struct vrms_task *task, const struct vrms_xml_edit *definition)
{
	return vrms_task_adopt(task, vrms_inherit_outline(definition->root));
}

/* ---- an edit by hand */

/* Without Pacemaker the hosts that may run the VM are unknown, and its storage may still be away.
 */
static int check_alone(struct vrms_task *task, struct vrms_revision *revision)
{
	json_t *request = vrms_hosts_fit_request(task, NULL, revision->new.text, NULL), *fit = NULL;

	vrms_field_set_bool(request, "validate", true);
	if (vrms_hosts_ask(task, NULL, NULL, request, &fit) == 0 &&
	    vrms_field_has(fit, "invalid")) {
		return vrms_error_set(task->error, -EINVAL, "libvirt refuses the definition: %s",
				      vrms_field_text(fit, "invalid"));
	}
	return vrms_edit_check_identity(task, revision);
}

/* What a host lacks counts only if the old definition has not needed it too. */
static int check_in_cluster(struct vrms_task *task, struct vrms_revision *revision)
{
	int rc = vrms_edit_check(task, revision);
	json_auto_t *reasons = json_incref(json_object_get(task->report, "reasons"));

	if (rc != -ENODEV || reasons == NULL) {
		return rc;
	}
	json_object_del(task->report, "reasons");
	(void)!vrms_fit_check(task, revision->vm, &revision->old, NULL, VRMS_FIT_MOVED);
	VRMS_EACH (reason, reasons) {
		if (!vrms_field_lists(json_object_get(task->report, "reasons"),
				      json_string_value(reason))) {
			return vrms_error_set(task->error, rc, "%s", json_string_value(reason));
		}
	}
	return vrms_fit_check_schema(task, &revision->old, &revision->new);
}

/* The agent and a restore write what the VM really has.  "vrms vm add" checks a file that no
 * resource uses yet. */
static bool is_exempt(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	return vm == NULL ||
	       (task->cib != NULL && (vrms_hosts_saves_definition(task, vm) ||
				      vrms_param_is_set(vrms_hosts_param(task, vm, "restoring"))));
}

static int check_edit(struct vrms_task *task, const char *name, const char *old, const char *edit,
		      struct vrms_revision *revision)
{
	int rc = vrms_managed_vms_open(task);
	struct vrms_managed_vm *vm = task->vms;

	if (rc < 0) {
		return -EAGAIN;
	}
	while (vm != NULL && strcmp(vrms_definitions_name(vm->config).text, name) != 0) {
		vm = vm->next;
	}
	if (is_exempt(task, vm) || vrms_xml_edit_open(&revision->old, old, name, task->error) < 0) {
		return 0;
	}
	vm->name = revision->old.domain->name;
	vrms_revision_begin(task, revision, vm);
	rc = vrms_xml_edit_open(&revision->new, edit, vm->config, task->error);
	if (rc < 0) {
		return rc;
	}
	const char *before = outline(task, &revision->new);

	vrms_inherit_identity(&revision->new, &revision->old);
	if (strcmp(before, outline(task, &revision->new)) != 0) {
		rc = vrms_xml_edit_serialize(&revision->new, task->error);
	}
	if (rc == 0) {
		rc = check_disks_stay(task, revision);
	}
	return rc < 0 ? rc : (task->cib == NULL ? check_alone : check_in_cluster)(task, revision);
}

int vrms_apply_check_edit(const char *name, const char *old, const char *edit, char **ret_xml,
			  struct vrms_error *error)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};
	struct vrms_revision revision VRMS_CLEANUP(vrms_revision_done) = {.is_written = true,
									  .is_by_hand = true};
	struct vrms_vm_options options = {0};

	vrms_task_init(&task, &(struct vrms_task_options){.json = true, .yes = true}, stderr,
		       error);
	task.vm_options = &options;
	int rc = check_edit(&task, name, old, edit, &revision);

	if (rc == 0) {
		*ret_xml = vrms_xstrdup(revision.new.text ?: edit);
	}
	return rc;
}

/* ---- the command "vrms vm apply" */

static void print_difference(struct vrms_task *task, const char *name, const char *old,
			     const char *new)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int fd VRMS_CLEANUP(vrms_closep) = memfd_create("definition", MFD_CLOEXEC);
	const struct vrms_child_spec spec = {
	    .argv = VRMS_ARGV("diff", "--unified=2", "--label", name, "--label", task->args[0],
			      vrms_task_text(task, "/proc/%d/fd/%d", (int)getpid(), fd), "-"),
	    .input = new,
	    .timeout_ms = DIFF_MS};

	if (dprintf(fd, "%s", old) >= 0 && vrms_child_run(&spec, &result, NULL) == 0) {
		vrms_task_print_lines(task, "difference", result.output);
	}
}

static int change(struct vrms_task *task, struct vrms_managed_vm *vm,
		  struct vrms_revision *revision)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	int rc = vrms_vm_sync_read(task, vm, &revision->old);

	if (rc < 0) {
		return rc;
	}
	vrms_revision_begin(task, revision, vm);
	vrms_inherit_devices(&revision->new, &revision->old, !options->no_watchdog,
			     !options->no_agent);
	vrms_inherit_identity(&revision->new, &revision->old);
	const char *old = outline(task, &revision->old), *new = outline(task, &revision->new);

	if (strcmp(old, new) == 0) {
		vrms_xml_edit_done(&revision->new);
		return vrms_edit_vm(task, revision);
	}
	if (vrms_task_is_verbose(task)) {
		print_difference(task, vm->name, old, new);
	}
	rc = vrms_xml_edit_serialize(&revision->new, task->error);
	if (rc == 0 && !options->replace_disks) {
		rc = check_disks_stay(task, revision);
	}
	return rc < 0 ? rc : vrms_edit_vm(task, revision);
}

/* Takes the turn of the resource with that id, and then looks for the VM. */
static int find_in_turn(struct vrms_task *task, const char *id,
			const struct vrms_xml_edit *definition, struct vrms_managed_vm **ret_vm)
{
	int rc = vrms_add_take_turn(task, id, definition);

	return rc < 0 ? rc : vrms_managed_vm_find(task, definition->domain->name, ret_vm);
}

/* The file is the task's only argument.  `files` has the earlier ones by their VMs' names. */
static int apply_file(struct vrms_task *task, json_t *files)
{
	struct vrms_revision revision VRMS_CLEANUP(vrms_revision_done) = {.is_written = true};
	struct vrms_managed_vm *vm = NULL;
	const char *path = vrms_task_path(task, task->args[0]);
	char id[VRMS_DELTA_ID_BYTES];
	int rc = vrms_managed_vm_read_file(task, task->args[0], &revision.new);

	if (rc < 0) {
		return rc;
	}
	const char *name = vrms_task_text(task, "%s", revision.new.domain->name);

	if (vrms_field_has(files, name)) {
		return vrms_error_set(task->error, -EINVAL, "%s describes the VM %s too",
				      vrms_field_text(files, name), name);
	}
	vrms_field_set_text(files, name, task->args[0]);
	vrms_delta_id_of(name, id);
	rc = find_in_turn(task, id, &revision.new, &vm);
	if (rc == 0 && vm->id != NULL && strcmp(vm->id, id) != 0) {
		rc = find_in_turn(task, vm->id, &revision.new, &vm);
	}
	if (rc == -ENOENT) {
		vrms_error_clear(task->error);
		return vrms_add_file(task, &revision.new);
	}
	rc = rc < 0 ? rc : change(task, vm, &revision);
	if (rc == 0 && !task->options.dry_run &&
	    vrms_store_is_refused(VRMS_DEFINITIONS_FOLDER, path)) {
		unlink(path);
	}
	return rc;
}

/* The steps of one VM change some options, and are not undone if a later VM fails. */
int vrms_work_apply(struct vrms_task *task)
{
	const struct vrms_vm_options given = *vrms_vm_options(task);
	json_auto_t *files = json_object();
	int rc = 0;

	for (int left = task->arg_count; rc == 0 && left > 0; left--, task->args++) {
		*vrms_vm_options(task) = given;
		vrms_vm_options(task)->is_applied = true;
		task->arg_count = 1;
		task->undo_count = 0;
		vrms_leftovers_forget();
		rc = apply_file(task, files);
		if (rc < 0 && strstr(task->error->text, task->args[0]) == NULL) {
			vrms_error_wrap(task->error, rc, "%s", task->args[0]);
		}
	}
	return rc;
}
