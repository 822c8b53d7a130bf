/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm edit".  This file makes the new definition and checks it. */
#include "cli/vm/edit.h"

#include <unistd.h>

#include "cli/vm/commands.h"
#include "cli/vm/disks.h"
#include "cli/domain/hardware.h"
#include "cli/domain/hosts.h"
#include "cli/domain/pci.h"
#include "cli/domain/turn.h"
#include "cli/domain/unfinished.h"
#include "cli/vm/edit_devices.h"
#include "cli/vm/fit.h"
#include "cli/vm/from_running.h"
#include "cli/vm/machine.h"
#include "cli/vm/resource.h"
#include "cli/vm/start_order.h"
#include "cli/vm/sync.h"
#include "cli/vm/users.h"
#include "common/word_list.h"
#include "hypervisor/domain_identity.h"
#include "common/file.h"
#include "common/alloc.h"
#include "hypervisor/records/move_record.h"

void vrms_revision_begin(struct vrms_task *task, struct vrms_revision *revision,
			 struct vrms_managed_vm *vm)
{
	revision->vm = vm;
	revision->plan = vrms_task_own(task, json_object());
	revision->growth = vrms_task_own(task, json_object());
	revision->plug = (struct vrms_plug){vm, vrms_task_own(task, json_array())};
}

void vrms_revision_done(struct vrms_revision *revision)
{
	vrms_xml_edit_done(&revision->old);
	vrms_xml_edit_done(&revision->new);
	vrms_xml_edit_done(&revision->plug.live);
	vrms_deltas_done(&revision->deltas);
}

/* The shell interprets $VISUAL or $EDITOR, as it does for virsh and git.  The editor also runs with
 * --dry-run. */
static int run_editor(struct vrms_task *task, struct vrms_revision *revision)
{
	vrms_interrupt_defer();
	vrms_turn_end(VRMS_TURN_VMS); /* An editor may stay open for days. */
	const char *editor = "eval \"${VISUAL:-${EDITOR:-vi}}\" '\"$1\"'",
		   *old = revision->old.text;
	char *path = vrms_task_adopt(task, vrms_xasprintf("%s/vrms-vm-XXXXXX.xml",
							  getenv("TMPDIR") ?: "/tmp"));
	int fd VRMS_CLEANUP(vrms_closep) = mkstemps(path, strlen(".xml"));

	if (fd < 0) {
		return vrms_error_errno(task->error, -errno, "%s", path);
	}
	revision->editor_file = path;
	revision->is_written = true;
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

static const char *print_tree(struct vrms_task *task, const struct vrms_xml_edit *definition)
{
	return vrms_task_adopt(task, VRMS_ALLOCATED(vrms_xml_print(definition->root, 0)));
}

/* Draws what libvirt would otherwise draw at each start.  A VM that runs keeps the UUID that it has
 * now, and with it the state of its TPM. */
static int complete(struct vrms_task *task, const struct vrms_managed_vm *vm,
		    struct vrms_xml_edit *definition)
{
	struct vrms_xml_edit live VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	const char *before = print_tree(task, definition);
	json_t *info = NULL;

	vrms_domain_identity_complete(definition->root);
	if (definition->domain->uuid[0] == '\0' && vm->host != NULL &&
	    vrms_hosts_inspect(task, vm, vm->host, "live", &info, &live) == 0) {
		vrms_xml_set_text(vrms_xml_child(definition->root, "uuid"), live.domain->uuid);
	}
	const char *after = print_tree(task, definition);

	/* The administrator's own layout stays unless something was added. */
	return strcmp(before, after) == 0 ? 0 : vrms_xml_edit_serialize(definition, task->error);
}

static int use_virtio(struct vrms_task *task, struct vrms_revision *revision)
{
	const struct vrms_managed_vm *vm = revision->vm;

	if (vrms_hardware_lacks_addresses(&revision->new)) {
		return vrms_error_set(
		    task->error, -ENOTSUP,
		    "a network card of %s has no PCI address in the definition, so "
		    "it would get another name: use --virtio while the VM runs",
		    vm->name);
	}
	int rc = vrms_hardware_use_virtio(&revision->new, task->error);

	if (rc > 0) {
		VRMS_SAY(task,
			 "the guest needs the drivers for virtio-scsi and virtio-net; if it "
			 "does not boot, use \"vrms vm edit --no-virtio %s\"",
			 vrms_task_argument(task, vm->name));
	}
	return rc;
}

/* Returns the number of devices that --virtio or --no-virtio has changed. */
static int change_models(struct vrms_task *task, struct vrms_revision *revision)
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

/* Applies the options whose change no running domain can take. */
static int change_machine(struct vrms_task *task, struct vrms_revision *revision)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	struct vrms_xml_edit *new = &revision->new;
	bool is_uefi = vrms_hardware_is_uefi(new->root);
	const xmlNode *agent =
	    vrms_xml_search(new->devices, "target", "name", "org.qemu.guest_agent.0");

	if (options->firmware != NULL && is_uefi != (strcmp(options->firmware, "uefi") == 0)) {
		if (vrms_task_confirm(task, "the guest may not boot with another firmware") < 0) {
			return -ECANCELED;
		}
		vrms_builder_set_firmware(new, !is_uefi, vrms_machine_os_is(task, "win11"));
	}
	if (options->virt_type != NULL) {
		vrms_xml_set(new->root, "type", options->virt_type);
	}
	if (options->tpm) {
		vrms_builder_add_tpm(new);
	}
	if (options->no_watchdog) {
		vrms_xml_remove_all(new->devices, "watchdog");
	}
	if (options->no_agent && agent != NULL) {
		vrms_xml_remove(agent->parent);
	}
	return change_models(task, revision);
}

static int apply_options(struct vrms_task *task, struct vrms_revision *revision)
{
	struct vrms_xml_edit *new = &revision->new;
	int rc = vrms_xml_edit_open(new, revision->old.text, revision->vm->name, task->error);

	if (rc < 0) {
		return rc;
	}
	vrms_pci_copy_addresses(new, &revision->plug.live);
	rc = complete(task, revision->vm, new);
	if (rc < 0) {
		return rc;
	}
	const char *before = print_tree(task, new);

	rc = change_machine(task, revision);
	if (rc < 0) {
		return rc;
	}
	if (revision->plug.live.root != NULL && strcmp(before, print_tree(task, new)) != 0) {
		vrms_task_print(task, "waiting",
				"the firmware, the hypervisor, the TPM, the watchdog, the agent's "
				"channel and the models of devices change only at a start");
		revision->plug.waits = true;
	}
	rc = vrms_xml_edit_resize(new, vrms_vm_options_resolve_memory(task, new->memory_mib),
				  vrms_vm_options(task)->cpu_count, task->error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_edit_devices(task, &revision->plug, new, revision->plan, revision->growth);
	if (rc < 0 || strcmp(before, print_tree(task, new)) == 0) {
		vrms_xml_edit_done(new);
		return rc;
	}
	return vrms_xml_edit_serialize(new, task->error);
}

static bool asks_for_hardware(const struct vrms_vm_options *options)
{
	size_t devices = options->disks.count + options->nets.count + options->isos.count +
			 options->removals.count;

	return options->memory.bytes > 0 || options->cpu_count > 0 || devices > 0 ||
	       options->virtio || options->no_virtio || options->os != NULL ||
	       options->firmware != NULL || options->virt_type != NULL || options->tpm ||
	       options->no_watchdog || options->no_agent;
}

static int revise(struct vrms_task *task, struct vrms_revision *revision)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	struct vrms_deltas requested VRMS_CLEANUP(vrms_deltas_done) = {0};
	bool has_options = asks_for_hardware(options);

	if (revision->vm->id != NULL && !vrms_start_order_is_asked(options)) {
		vrms_resource_change(task, revision->vm, NULL, &requested);
	}
	if (has_options && options->from_running) {
		return vrms_error_set(task->error, -EINVAL,
				      "--from-running excludes other changes of the definition");
	}
	if (!has_options && !options->from_running &&
	    (requested.count > 0 || options->backup != NULL || options->prefer != NULL ||
	     options->only != NULL || options->apart.count + options->together.count > 0 ||
	     vrms_start_order_is_asked(options))) {
		return 0;
	}
	int rc = has_options ? vrms_plug_read(task, &revision->plug) : 0;

	if (rc < 0) {
		return rc;
	}
	rc = vrms_vm_sync_read(task, revision->vm, &revision->old);
	if (rc < 0) {
		return rc;
	}
	if (options->from_running) {
		return vrms_from_running_take(task, revision->vm, &revision->old, &revision->new);
	}
	return has_options ? apply_options(task, revision) : run_editor(task, revision);
}

/* UEFI variables that the VM had before stay where they are, because any host may have them. */
static int check_edited(struct vrms_task *task, struct vrms_revision *revision)
{
	json_t *old = NULL, *new = NULL;

	if (vrms_users_list_items(task, revision->old.text, &old) < 0 ||
	    vrms_users_list_items(task, revision->new.text, &new) < 0) {
		return -EIO;
	}
	int rc = vrms_disks_check_formats(task, new, old);

	/* An editor only gets a warning, because it is also a step in discarding a snapshot. */
	if (rc == 0 && revision->is_written && revision->editor_file == NULL &&
	    !vrms_vm_options(task)->force &&
	    vrms_users_refuse_bases(task, revision->vm, old) == 0) {
		rc = vrms_users_refuse_bases(task, revision->vm, new);
	}
	if (rc == 0 && revision->vm->id != NULL && !revision->is_by_hand &&
	    vrms_users_find_item(old, VRMS_ITEM_NVRAM, NULL) == NULL) {
		rc = vrms_disks_plan_nvram(task, &revision->new, new, revision->plan);
	}
	if (rc < 0) {
		return rc;
	}
	return vrms_users_check_definition(task, revision->vm, revision->new.text,
					   revision->old.text);
}

int vrms_edit_check_identity(struct vrms_task *task, const struct vrms_revision *revision)
{
	const struct vrms_domain_xml *old = revision->old.domain, *new = revision->new.domain;

	if (strcmp(old->name, new->name) != 0 ||
	    (old->uuid[0] != '\0' && strcmp(old->uuid, new->uuid) != 0)) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "the name and the UUID have to stay, because hosts and backups know the VM by "
		    "them; \"vrms vm rename\" changes the name");
	}
	return 0;
}

static int check_definition(struct vrms_task *task, struct vrms_revision *revision)
{
	const struct vrms_managed_vm *vm = revision->vm;

	if (vrms_edit_check_identity(task, revision) < 0) {
		return -EINVAL;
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

	if (rc == 0 && (revision->is_written || vrms_vm_options(task)->from_running ||
			vrms_vm_options(task)->tpm || vrms_vm_options(task)->firmware != NULL ||
			json_array_size(revision->plug.devices) > 0)) {
		rc = check_edited(task, revision);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_fit_check(task, vm, &revision->new, revision->plan, VRMS_FIT_EDITED);
	if (rc < 0 || !revision->is_written) {
		return rc;
	}
	return vrms_fit_check_schema(task, &revision->old, &revision->new);
}

/* A disk that is being moved keeps its size, its images and its record.  --from-running may
 * take another image, which ends the move. */
static int check_move(struct vrms_task *task, const struct vrms_revision *revision)
{
	const xmlNode *record = vrms_move_record_find(revision->old.root);
	const char *target = vrms_xml_get(record, "disk");
	bool is_kept = revision->new.root == NULL || vrms_vm_options(task)->from_running;

	if (record != NULL && !is_kept) {
		const xmlNode *old = vrms_hardware_find_disk(revision->old.devices, target),
			      *new = vrms_hardware_find_disk(revision->new.devices, target);

		is_kept = vrms_xml_has(vrms_move_record_find(revision->new.root), "to",
				       vrms_xml_get(record, "to")) &&
			  vrms_text_is(vrms_move_record_name(new) ?: "",
				       vrms_move_record_name(old) ?: "") &&
			  (vrms_xml_child(new, "backingStore") != NULL ||
			   !vrms_move_record_has_overlay(record));
		is_kept |= (vrms_vm_options(task)->force || vrms_vm_options(task)->replace_disks) &&
			   revision->is_written;
	}
	if (!is_kept || vrms_field_has(revision->growth, target)) {
		return vrms_unfinished_refuse(task, revision->vm, &revision->old);
	}
	return 0;
}

int vrms_edit_check(struct vrms_task *task, struct vrms_revision *revision)
{
	int rc = check_move(task, revision);

	return rc < 0 || revision->new.text == NULL ? rc : check_definition(task, revision);
}

int vrms_edit_vm(struct vrms_task *task, struct vrms_revision *revision)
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
	rc = revision->is_written ? 0 : revise(task, revision);
	if (rc == 0) {
		rc = vrms_edit_check(task, revision);
	}
	if (rc == 0 && revision->new.text == NULL &&
	    vrms_vm_options(task)->only !=
		NULL &&vrms_managed_vm_read(task, revision->vm, &unchanged) == 0) {
		/* --only may allow hosts that have never been checked. */
		rc = vrms_fit_check(task, revision->vm, &unchanged, NULL, VRMS_FIT_AGAIN);
	}
	return rc < 0 ? rc : vrms_edit_apply(task, revision);
}

static bool adds_to_size(const struct vrms_vm_options *options)
{
	bool adds = options->memory.is_added;

	for (size_t i = 0; i < options->disks.count; i++) {
		adds |= strstr(options->disks.rows[i], "=+") != NULL;
	}
	return adds;
}

static int edit_once(struct vrms_task *task)
{
	struct vrms_revision revision VRMS_CLEANUP(vrms_revision_done) = {0};
	struct vrms_managed_vm *vm = NULL;
	int rc = vrms_managed_vm_open(task, &vm);

	if (rc < 0) {
		return rc;
	}
	vrms_revision_begin(task, &revision, vm);
	bool adds = adds_to_size(vrms_vm_options(task));

	rc = vrms_edit_vm(task, &revision);
	if (rc < 0 && adds &&
	    (revision.new.text != NULL || json_object_size(revision.growth) > 0)) {
		VRMS_SAY(task, "repeat the command only with the sizes above, because a + may add "
			       "to a size a second time");
	}
	/* The status shows no change that waits, so only a fail-over would bring this to light. */
	if (rc == 0 && revision.new.text != NULL && !task->options.dry_run &&
	    !vrms_vm_options(task)->from_running &&
	    vrms_users_check_restart(task, revision.vm) < 0) {
		VRMS_SAY(task, "its next start would fail: %s", task->error->text);
		vrms_error_clear(task->error);
	}
	if (revision.editor_file != NULL && rc < 0) {
		VRMS_SAY(task, "your text is kept in %s", revision.editor_file);
	} else if (revision.editor_file != NULL) {
		unlink(revision.editor_file);
	}
	return rc;
}

/* vrmsd takes a pivot into the definition too, and may just have done so. */
int vrms_work_edit(struct vrms_task *task)
{
	int rc = edit_once(task);

	if (vrms_vm_options(task)->from_running && (rc == -ESTALE || rc == -EAGAIN)) {
		task->vms = NULL;
		task->domains = (struct vrms_replies){0};
		rc = edit_once(task);
	}
	return rc;
}
