/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm edit". */
#include <unistd.h>

#include "cli/domain/backups.h"
#include "cli/vm/commands.h"
#include "cli/vm/config_file.h"
#include "cli/vm/disks.h"
#include "cli/domain/hardware.h"
#include "cli/domain/hosts.h"
#include "cli/vm/fit.h"
#include "cli/vm/from_running.h"
#include "cli/vm/resource.h"
#include "cli/vm/start_order.h"
#include "cli/vm/sync.h"
#include "cli/vm/users.h"
#include "common/array.h"
#include "hypervisor/domain_identity.h"
#include "common/file.h"
#include "common/alloc.h"
#include "pacemaker/cib_migration.h"

struct revision {
	struct vrms_managed_vm *vm;
	struct vrms_xml_edit old, new; /* `new` stays empty if the definition does not change. */
	struct vrms_deltas deltas;
	json_t *plan; /* the disks to be created (disks.h) */
	bool has_grown;
	const char *editor_file;
};

static void revision_done(struct revision *revision)
{
	vrms_xml_edit_done(&revision->old);
	vrms_xml_edit_done(&revision->new);
	vrms_deltas_done(&revision->deltas);
}

/* The shell interprets $VISUAL or $EDITOR, as it does for virsh and git.  The editor also runs with
 * --dry-run. */
static int run_editor(struct vrms_task *task, struct revision *revision)
{
	const char *editor = "eval \"${VISUAL:-${EDITOR:-vi}}\" '\"$1\"'",
		   *old = revision->old.text;
	char *path = vrms_task_adopt(task, vrms_xasprintf("%s/vrms-vm-XXXXXX.xml",
							  getenv("TMPDIR") ?: "/tmp"));
	int fd VRMS_CLEANUP(vrms_closep) = mkstemps(path, strlen(".xml"));

	if (fd < 0) {
		return vrms_error_errno(task->error, -errno, "%s", path);
	}
	revision->editor_file = path;
	int rc = vrms_file_write_text(path, old, 0600, task->error);

	if (rc < 0) {
		return rc;
	}
	bool dry_run = task->options.dry_run;

	task->options.dry_run = false;
	rc = vrms_task_spawn(task, VRMS_ARGV("sh", "-c", editor, "sh", path));
	task->options.dry_run = dry_run;
	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vm_read_file(task, path, &revision->new);
	if (rc == 0 && strcmp(revision->new.text, old) == 0) {
		vrms_xml_edit_done(&revision->new);
	}
	return rc;
}

static const struct vrms_domain_drive *find_own(const struct vrms_xml_edit *definition,
						const char *target)
{
	VRMS_EACH_IN (drive, definition->domain->drives, definition->domain->drive_count) {
		if (strcmp(drive->target, target) == 0 && vrms_xml_edit_owns_disk(drive)) {
			return drive;
		}
	}
	return NULL;
}

/* This is called twice.  The first call plans the new disks.  The second grows the existing ones,
 * after everything has been checked. */
static int apply_disk_options(struct vrms_task *task, struct revision *revision, bool grows)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < vrms_vm_options(task)->disks.count; i++) {
		const char *text = vrms_vm_options(task)->disks.rows[i];
		struct vrms_disk_request request = {0};

		if (vrms_disks_parse_request(task, text, &request) <= 0 || request.target == NULL) {
			return vrms_error_set(task->error, -EINVAL,
					      "--disk: '%s' is not TARGET=SIZE, such as vda=80G",
					      text);
		}
		const struct vrms_domain_drive *drive =
		    request.group != NULL ? NULL : find_own(&revision->old, request.target);

		if (drive == NULL && !grows) {
			rc = vrms_disks_plan_volume(task, &revision->new, &request, false,
						    revision->plan);
		} else if (drive != NULL && grows) {
			rc = vrms_disks_grow(task, revision->vm, drive, request.bytes);
			revision->has_grown = true;
		}
	}
	return rc;
}

/* Draws what libvirt would otherwise draw at each start.  A VM that runs keeps the UUID that it has
 * now, and with it the state of its TPM. */
static int complete(struct vrms_task *task, const struct vrms_managed_vm *vm,
		    struct vrms_xml_edit *definition)
{
	struct vrms_xml_edit live VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	char *before VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_xml_print(definition->root, 0));
	json_t *info = NULL;

	vrms_domain_identity_complete(definition->root);
	if (definition->domain->uuid[0] == '\0' && vm->host != NULL &&
	    vrms_hosts_inspect(task, vm, vm->host, "live", &info, &live) == 0) {
		vrms_xml_set_text(vrms_xml_child(definition->root, "uuid"), live.domain->uuid);
	}
	char *after VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_xml_print(definition->root, 0));

	/* The administrator's own layout stays unless something was added. */
	return strcmp(before, after) == 0 ? 0 : vrms_xml_edit_serialize(definition, task->error);
}

static int use_virtio(struct vrms_task *task, struct revision *revision)
{
	struct vrms_xml_edit live VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	const struct vrms_managed_vm *vm = revision->vm;
	json_t *info = NULL;
	int rc = complete(task, vm, &revision->new);

	if (rc < 0) {
		return rc;
	}
	if (vrms_hardware_lacks_addresses(&revision->new) && vm->host != NULL &&
	    vrms_hosts_inspect(task, vm, vm->host, "live", &info, &live) == 0) {
		vrms_hardware_copy_addresses(&revision->new, &live);
	}
	if (vrms_hardware_lacks_addresses(&revision->new)) {
		return vrms_error_set(
		    task->error, -ENOTSUP,
		    "a network card of %s has no PCI address in the definition, so "
		    "it would get another name: use --virtio while the VM runs",
		    vm->name);
	}
	rc = vrms_hardware_use_virtio(&revision->new, task->error);
	if (rc > 0) {
		VRMS_SAY(task,
			 "the guest needs the drivers for virtio-scsi and virtio-net; if it "
			 "does not boot, use \"vrms vm edit --no-virtio %s\"",
			 vrms_task_argument(task, vm->name));
	}
	return rc;
}

/* Returns the number of devices that --virtio or --no-virtio has changed. */
static int change_models(struct vrms_task *task, struct revision *revision)
{
	if (vrms_vm_options(task)->virtio && vrms_vm_options(task)->no_virtio) {
		return vrms_error_set(task->error, -EINVAL,
				      "--virtio and --no-virtio exclude each other");
	}
	if (vrms_vm_options(task)->no_virtio) {
		return vrms_hardware_undo_virtio(&revision->new, task->error);
	}
	return vrms_vm_options(task)->virtio ? use_virtio(task, revision) : 0;
}

static int apply_options(struct vrms_task *task, struct revision *revision, bool resizes)
{
	struct vrms_xml_edit *new = &revision->new;
	int rc = vrms_xml_edit_open(new, revision->old.text, revision->vm->name, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_xml_edit_resize(new, vrms_vm_options(task)->memory_bytes >> 20,
				  vrms_vm_options(task)->cpu_count, task->error);
	if (rc < 0) {
		return rc;
	}
	int changed = change_models(task, revision);

	if (changed < 0) {
		return changed;
	}
	rc = apply_disk_options(task, revision, false);
	if (!resizes && changed == 0 && json_object_size(revision->plan) == 0) {
		vrms_xml_edit_done(new);
		return rc;
	}
	return rc < 0 ? rc : vrms_xml_edit_serialize(new, task->error);
}

static int revise(struct vrms_task *task, struct revision *revision)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	struct vrms_deltas requested VRMS_CLEANUP(vrms_deltas_done) = {0};
	bool resizes = options->memory_bytes > 0 || options->cpu_count > 0;
	bool has_options =
	    resizes || options->disks.count > 0 || options->virtio || options->no_virtio;

	if (revision->vm->id != NULL) {
		vrms_resource_change(task, revision->vm, NULL, &requested);
	}
	if (has_options && options->from_running) {
		return vrms_error_set(task->error, -EINVAL,
				      "--from-running excludes other changes of the definition");
	}
	if (!has_options && !options->from_running &&
	    (requested.count > 0 || options->backup != NULL || options->prefer != NULL ||
	     vrms_start_order_is_asked(options))) {
		return 0;
	}
	int rc = vrms_vm_sync_read(task, revision->vm, &revision->old);

	if (rc < 0) {
		return rc;
	}
	if (options->from_running) {
		return vrms_from_running_take(task, revision->vm, &revision->old, &revision->new);
	}
	return has_options ? apply_options(task, revision, resizes) : run_editor(task, revision);
}

/* UEFI variables that the VM had before stay where they are, because any host may have them. */
static int check_edited(struct vrms_task *task, struct revision *revision)
{
	json_t *old = NULL, *new = NULL;

	if (vrms_users_list_items(task, revision->old.text, &old) < 0 ||
	    vrms_users_list_items(task, revision->new.text, &new) < 0) {
		return -EIO;
	}
	int rc = vrms_disks_check_formats(task, new, old);

	if (rc == 0 && revision->vm->id != NULL &&
	    vrms_users_find_item(old, VRMS_ITEM_NVRAM, NULL) == NULL) {
		rc = vrms_disks_plan_nvram(task, &revision->new, new, revision->plan);
	}
	if (rc < 0) {
		return rc;
	}
	return vrms_users_check_definition(task, revision->vm, revision->new.text,
					   revision->old.text);
}

static int check_definition(struct vrms_task *task, struct revision *revision)
{
	const struct vrms_managed_vm *vm = revision->vm;
	const struct vrms_domain_xml *old = revision->old.domain, *new = revision->new.domain;

	if (strcmp(old->name, new->name) != 0 ||
	    (old->uuid[0] != '\0' && strcmp(old->uuid, new->uuid) != 0)) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "name and UUID have to stay: by them hosts and backups know the VM");
	}
	if (vm->host != NULL &&
	    (vrms_cib_is_true(vrms_hosts_param(task, vm, "save_config_on_stop"), false) ||
	     vrms_cib_is_true(vrms_hosts_param(task, vm, "sync_config_on_stop"), false))) {
		return vrms_error_set(task->error, -EBUSY,
				      "the agent would write the running domain over the change "
				      "(save_config_on_stop): stop %s first",
				      vm->name);
	}
	int rc = complete(task, vm, &revision->new);

	if (rc == 0 && (revision->editor_file != NULL || vrms_vm_options(task)->from_running)) {
		rc = check_edited(task, revision);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_fit_check(task, vm, &revision->new, revision->plan, VRMS_FIT_EDITED);
	if (rc < 0 || revision->editor_file == NULL) {
		return rc;
	}
	return vrms_fit_check_schema(task, &revision->old, &revision->new);
}

static int write_definition(struct vrms_task *task, const struct revision *revision)
{
	struct vrms_xml_edit now VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	int rc = vrms_managed_vm_read(task, revision->vm, &now);

	if (rc < 0) {
		return rc;
	}
	if (strcmp(now.text, revision->old.text) != 0) {
		return vrms_error_set(task->error, -ESTALE,
				      "somebody else has changed the definition meanwhile");
	}
	/* Without the mark, the change may merely show as a warning. */
	if (!task->options.dry_run &&
	    vrms_from_running_ask(task, revision->vm, now.text, true) == NULL) {
		vrms_error_clear(task->error);
	}
	return vrms_config_put(task, revision->vm, revision->new.text,
			       vrms_task_text(task, "%s", now.text));
}

static int plan_resource(struct vrms_task *task, struct revision *revision)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	const struct vrms_xml_edit *old = &revision->old, *new = &revision->new;
	bool is_resized = new->text != NULL &&
			  (new->memory_mib != old->memory_mib || new->cpu_count != old->cpu_count);
	bool needs_more = new->memory_mib > old->memory_mib || new->cpu_count > old->cpu_count ||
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
	vrms_resource_change(task, revision->vm, is_resized ? new : NULL, &revision->deltas);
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

static int apply(struct vrms_task *task, struct revision *revision)
{
	const struct vrms_managed_vm *vm = revision->vm;
	bool is_redefined = revision->new.text != NULL;
	bool sets_policy = vm->id == NULL && vrms_vm_options(task)->backup != NULL;
	int rc = vrms_disks_make(task, revision->plan, NULL);

	if (rc < 0) {
		return rc;
	}
	rc = apply_disk_options(task, revision, true);
	if (rc < 0) {
		return rc;
	}
	bool holds_now = revision->deltas.count > 0 || revision->has_grown || sets_policy;

	rc = is_redefined ? write_definition(task, revision) : 0;
	if (rc < 0) {
		return rc;
	}
	rc = vrms_preview_commit(task, &revision->deltas);
	if (rc < 0) {
		return rc;
	}
	rc = sets_policy ? set_backup_policy(task, vm) : 0;
	if (rc < 0) {
		return rc;
	}
	vrms_preview_update_lists(task);
	vrms_managed_vm_report(
	    task, vm,
	    !is_redefined ? (holds_now ? "the change is in force now" : "nothing was changed")
	    : holds_now
		? "the settings are in force now, and the definition applies from the next start"
		: "the definition applies from the next start");
	return 0;
}

static int edit(struct vrms_task *task, struct revision *revision)
{
	struct vrms_xml_edit unchanged VRMS_CLEANUP(vrms_xml_edit_done) = {0};

	/* --apart and --together refuse a selected VM, so the VM cannot be its own partner. */
	revision->vm->is_selected = true;
	int rc = vrms_resource_check_options(task, revision->vm);

	/* The administrator is also asked if this VM would move or restart. */
	revision->vm->is_selected = false;
	if (rc < 0) {
		return rc;
	}
	rc = vrms_start_order_check(task, revision->vm);
	if (rc < 0) {
		return rc;
	}
	rc = revise(task, revision);
	if (rc < 0) {
		return rc;
	}
	if (revision->new.text != NULL) {
		rc = check_definition(task, revision);
	} else if (vrms_vm_options(task)->only != NULL &&
		   vrms_managed_vm_read(task, revision->vm, &unchanged) == 0) {
		/* --only may allow hosts that have never been checked. */
		rc = vrms_fit_check(task, revision->vm, &unchanged, NULL, VRMS_FIT_AGAIN);
	}
	if (rc < 0) {
		return rc;
	}
	rc = revision->vm->id == NULL ? 0 : plan_resource(task, revision);
	return rc < 0 ? rc : apply(task, revision);
}

int vrms_work_edit(struct vrms_task *task)
{
	struct revision revision VRMS_CLEANUP(revision_done) = {
	    .plan = vrms_task_own(task, json_object())};
	int rc = vrms_managed_vm_open(task, &revision.vm);

	if (rc < 0) {
		return rc;
	}
	rc = edit(task, &revision);
	if (revision.editor_file != NULL && rc < 0) {
		VRMS_SAY(task, "your text is kept in %s", revision.editor_file);
	} else if (revision.editor_file != NULL) {
		unlink(revision.editor_file);
	}
	return rc;
}
