/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands "vrms vm add" and "clone".  Each makes all checks first, and then creates
 * the disks, the definition and the resource. */
#include "cli/vm/add.h"

#include "cli/domain/backups.h"
#include "cli/domain/disk_guard.h"
#include "cli/domain/hardware.h"
#include "cli/domain/hosts.h"
#include "cli/domain/pci.h"
#include "cli/domain/turn.h"
#include "cli/domain/unfinished.h"
#include "cli/vm/commands.h"
#include "cli/vm/config_file.h"
#include "cli/vm/disks.h"
#include "cli/vm/fit.h"
#include "cli/vm/machine.h"
#include "cli/vm/resource.h"
#include "cli/vm/start_order.h"
#include "cli/vm/sync.h"
#include "cli/vm/users.h"
#include "cli/vm/leftovers.h"
#include "cluster/definitions.h"
#include "common/array.h"
#include "common/printable.h"
#include "common/word_list.h"
#include "hypervisor/domain_identity.h"

enum { NAME_BYTES_MAX = 200 }; /* libvirt makes file names from a VM's name. */

void vrms_new_vm_done(struct vrms_new_vm *new_vm)
{
	vrms_xml_edit_done(&new_vm->definition);
}

/* ---- checks */

int vrms_new_vm_confirm_standalone(struct vrms_task *task)
{
	if (task->cib != NULL || (task->vms == NULL && task->why_outdated == NULL)) {
		return 0;
	}
	return vrms_task_confirm(
	    task, "Pacemaker does not answer on this host, so the VM would not be protected");
}

int vrms_new_vm_check_name(struct vrms_task *task, const char *name)
{
	if (name[0] == '\0') {
		return vrms_error_set(task->error, -EINVAL, "the VM's name is empty");
	}
	if (strlen(name) > NAME_BYTES_MAX || strchr(name, '/') != NULL || name[0] == '.' ||
	    name[0] == ' ' || name[strlen(name) - 1] == ' ' ||
	    strcmp(vrms_printable(name).text, name) != 0) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "'%.80s' is not a valid name for a VM: it may have at most %d bytes, no '/' or "
		    "control character, no leading dot, and no blank at either end",
		    name, NAME_BYTES_MAX);
	}
	return 0;
}

static int check_unique(struct vrms_task *task, const struct vrms_new_vm *new_vm)
{
	const struct vrms_domain_xml *domain = new_vm->definition.domain;

	vrms_managed_vms_ask_hosts(task);
	for (const struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		bool has_name =
		    strcmp(at->name, domain->name) == 0 || strcmp(at->id ?: "", domain->name) == 0;
		bool has_uuid = strcmp(at->uuid ?: "", domain->uuid) == 0;
		bool is_same = new_vm->imported != NULL && at->id == NULL && has_name && has_uuid;

		if ((has_name || has_uuid) && !is_same) {
			return vrms_error_set(task->error, -EEXIST, "the %s is taken by %s (%s %s)",
					      has_name ? "name" : "UUID", at->name,
					      at->id != NULL ? "resource" : "libvirt of",
					      at->id ?: at->host);
		}
	}
	return 0;
}

static int register_vm(struct vrms_task *task, struct vrms_new_vm *new_vm)
{
	const struct vrms_domain_xml *domain = new_vm->definition.domain;
	const char *folder = vrms_vm_options(task)->config_folder ?: VRMS_DEFINITIONS_FOLDER;
	struct vrms_managed_vm vm = {.name = vrms_task_text(task, "%s", domain->name),
				     .uuid = vrms_task_text(task, "%s", domain->uuid),
				     .state = "stopped",
				     .is_selected = true};
	char id[VRMS_DELTA_ID_BYTES];

	if (task->cib != NULL && (new_vm->original == NULL || new_vm->original->id != NULL)) {
		vrms_delta_id_of(vm.name, id);
		vm.id = vrms_task_text(task, "%s", id);
		vm.config = vrms_task_text(task, "%s/%s.xml", vrms_task_path(task, folder),
					   vrms_delta_is_storable(vm.name) ? vm.name : id);
		vm.host = new_vm->imported == NULL || vrms_vm_options(task)->no_start
			      ? NULL
			      : new_vm->imported->host;
		vrms_resource_choose_params(task, &vm);
	} else {
		vm.host = vrms_hosts_here(task);
	}
	if (vrms_vm_options(task)->backup == NULL && !vrms_backups_has_policy(task, vm.name)) {
		vrms_vm_options(task)->backup = "daily";
	}
	int rc = vrms_resource_check_options(task, &vm);

	if (rc == 0) {
		rc = vrms_start_order_check(task, &vm);
	}
	new_vm->vm = vrms_managed_vm_add(task, &vm);
	return rc;
}

static int check_inventory(struct vrms_task *task, struct vrms_new_vm *new_vm)
{
	struct vrms_xml_edit *definition = &new_vm->definition;
	json_t *items = NULL;
	int rc = vrms_users_list_items(task, definition->text, &items);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_disks_check_formats(task, items, NULL);
	if (rc < 0) {
		return rc;
	}
	/* A copy of the variables would miss what a running guest writes until its next start. */
	if (new_vm->vm->id != NULL &&
	    (new_vm->imported == NULL || vrms_managed_vm_is(new_vm->imported, "stopped"))) {
		rc = vrms_disks_plan_nvram(task, definition, items, new_vm->plan);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_users_check_definition(task, new_vm->vm, definition->text, NULL);
	if (rc < 0) {
		return rc;
	}
	json_auto_t *planned = json_copy(new_vm->plan);

	json_object_update(planned, new_vm->seed.plan);
	return vrms_fit_check(task, new_vm->vm, definition, planned, VRMS_FIT_NEW);
}

int vrms_new_vm_check(struct vrms_task *task, struct vrms_new_vm *new_vm)
{
	struct vrms_xml_edit *definition = &new_vm->definition;
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};

	vrms_domain_identity_complete(definition->root);
	int rc = vrms_xml_edit_serialize(definition, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_new_vm_check_name(task, definition->domain->name);
	if (rc < 0) {
		return rc;
	}
	rc = check_unique(task, new_vm);
	if (rc < 0) {
		return rc;
	}
	rc = register_vm(task, new_vm);
	if (rc == 0 && (new_vm->had_seed || vrms_seed_is_asked(vrms_vm_options(task)))) {
		rc = vrms_seed_plan(task, definition, &new_vm->seed);
	}
	if (rc < 0) {
		return rc;
	}
	rc = check_inventory(task, new_vm);
	if (rc < 0 || new_vm->vm->id == NULL || vrms_vm_options(task)->no_start) {
		return rc;
	}
	vrms_resource_create(task, new_vm->vm, definition, true, &deltas);
	return vrms_preview_check_capacity(task, &deltas, new_vm->vm);
}

/* ---- creating */

static int undo_create(struct vrms_task *task, const char *name, const char *old)
{
	struct vrms_managed_vm *vm = NULL;
	int rc = vrms_managed_vm_find(task, name, &vm);

	(void)old;
	if (rc < 0) {
		return rc;
	}
	rc = vm->id == NULL ? vrms_hosts_act(task, vm, "state") : vrms_task_refresh(task);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_power_off(task, vm, true);
	if (rc < 0) {
		return rc;
	}
	if (vm->id == NULL) {
		return vrms_hosts_act(task, vm, "undefine");
	}
	return vrms_commit_one(task, VRMS_DELTA_DELETE, vm->id);
}

void vrms_new_vm_report(struct vrms_task *task, const struct vrms_new_vm *new_vm)
{
	const struct vrms_managed_vm *vm = new_vm->vm;
	const struct vrms_domain_xml *domain = new_vm->definition.domain;
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};
	bool is_scheduled = strcmp(vrms_vm_options(task)->backup ?: "no", "no") != 0;
	const char *problem = NULL, *unsafe = vrms_hardware_find_unsafe(new_vm->definition.devices);
	int rc = 0;

	vrms_managed_vm_report(task, vm, NULL);
	if (vm->id == NULL && vrms_vm_options(task)->backup != NULL) {
		rc = vrms_backups_set_policy(task, vm->name, vrms_vm_options(task)->backup);
	}
	if (rc < 0 || (is_scheduled && vrms_backups_check(task) < 0)) {
		VRMS_SAY(task, "--backup %s is not in force: %s", vrms_vm_options(task)->backup,
			 task->error->text);
	} else if (is_scheduled && (problem = vrms_backups_find_timer_problem()) != NULL) {
		VRMS_SAY(task, "--backup %s: %s", vrms_vm_options(task)->backup, problem);
	}
	for (size_t i = 0; i < domain->drive_count; i++) {
		if (vrms_domain_drive_is_raw_lun(&domain->drives[i])) {
			VRMS_SAY(task, "%s " VRMS_RAW_LUN_ADVICE, domain->drives[i].target);
		}
	}
	if (unsafe != NULL) {
		VRMS_SAY(task,
			 "the disk %s has cache='unsafe', so QEMU drops the guest's flushes, and a "
			 "power cut loses data",
			 unsafe);
	}
	if (vm->id != NULL && !task->options.dry_run && vrms_task_is_verbose(task)) {
		vrms_resource_create(task, vm, &new_vm->definition,
				     !vrms_vm_options(task)->no_start, &deltas);
		vrms_commit_print(task, &deltas);
	}
	vrms_preview_update_lists(task);
}

int vrms_new_vm_make_disks(struct vrms_task *task, struct vrms_new_vm *new_vm)
{
	int rc = vrms_disks_make(task, new_vm->plan, new_vm->original);

	if (rc < 0 || json_object_size(new_vm->plan) == 0 || task->options.dry_run) {
		return rc;
	}
	/* The hosts are checked again now that the disks exist.  A folder that every host has may
	 * still not be the same one. */
	return vrms_fit_check(task, new_vm->vm, &new_vm->definition, new_vm->seed.plan,
			      VRMS_FIT_AGAIN);
}

int vrms_new_vm_define(struct vrms_task *task, const struct vrms_new_vm *new_vm, bool is_held)
{
	const struct vrms_managed_vm *vm = new_vm->vm;
	struct vrms_deltas deltas = {0};

	if (vm->id != NULL && vrms_vm_sync_keeps(vm->config) && access(vm->config, F_OK) < 0) {
		vrms_leftovers_note(task, vm->config);
	}
	int rc = vrms_config_put(task, vm, new_vm->definition.text, new_vm->present);

	if (rc < 0 || vm->id == NULL) {
		return rc;
	}
	vrms_resource_create(task, vm, &new_vm->definition, !vrms_vm_options(task)->no_start,
			     &deltas);
	vrms_vm_sync_add_version(task, vm, &deltas);
	if (is_held) {
		VRMS_DELTA(&deltas, HOLD, vm->id);
	}
	rc = vrms_preview_commit(task, &deltas);
	if (rc == 0) {
		vrms_leftovers_forget();
	}
	return rc;
}

int vrms_new_vm_start(struct vrms_task *task, struct vrms_new_vm *new_vm)
{
	struct vrms_managed_vm *vm = new_vm->vm;
	int rc = vm->id == NULL ? 0 : vrms_task_refresh(task);

	if (rc < 0) {
		return rc;
	}
	/* If the original was started during the copy, the copied disks are inconsistent. */
	if (new_vm->original != NULL && vrms_managed_vm_is(new_vm->original, "stopped")) {
		rc = vrms_managed_vm_check_stayed_off(task, new_vm->original,
						      new_vm->original_calls);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_seed_make(task, &new_vm->seed);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_task_sleep(task, 0);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_new_vm_define(task, new_vm, false);
	if (rc < 0) {
		return rc;
	}
	vrms_task_push_undo(task, undo_create, vm->name, NULL, "vrms vm remove --force %s",
			    vrms_task_argument(task, vm->name));
	if (!vrms_vm_options(task)->no_start &&
	    (vm->id != NULL ? vrms_power_await(task, vm) : vrms_hosts_act(task, vm, "start")) < 0) {
		return vrms_error_wrap(task->error, -EIO, "%s is not added", vm->name);
	}
	vrms_new_vm_report(task, new_vm);
	return 0;
}

static int create_vm(struct vrms_task *task, struct vrms_new_vm *new_vm)
{
	int rc = vrms_new_vm_check(task, new_vm);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_new_vm_make_disks(task, new_vm);
	return rc < 0 ? rc : vrms_new_vm_start(task, new_vm);
}

/* ---- add */

static int read_definition(struct vrms_task *task, const char *path,
			   struct vrms_xml_edit *definition)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);

	if (options->virt_type != NULL || options->firmware != NULL) {
		return vrms_error_set(task->error, -EINVAL,
				      "--%s cannot be combined with an XML file; change %s instead",
				      options->virt_type != NULL ? "virt-type" : "firmware", path);
	}
	int rc = vrms_managed_vm_read_file(task, path, definition);

	if (rc < 0) {
		return rc;
	}
	return vrms_xml_edit_resize(definition,
				    vrms_vm_options_resolve_memory(task, definition->memory_mib),
				    options->cpu_count, task->error);
}

static int build_definition(struct vrms_task *task, const char *name,
			    struct vrms_xml_edit *definition)
{
	if (vrms_vm_options(task)->memory.bytes == 0) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "a new VM needs --memory; the name of a file has a '/' or ends in .xml");
	}
	if (vrms_vm_options(task)->memory.is_added) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "--memory: a new VM has no memory to add to; leave the + out");
	}
	int rc = vrms_new_vm_check_name(task, name);

	return rc < 0 ? rc
		      : vrms_machine_open(task, vrms_machine_from_options(task, name), definition);
}

/* A playbook may have written the file to where the definition is kept. */
static const char *find_present(struct vrms_task *task, const struct vrms_new_vm *new_vm,
				const char *text)
{
	const char *config = new_vm->vm->config;

	return vrms_text_is(config, vrms_task_path(task, task->args[0])) &&
		       !vrms_config_is_used(task, config)
		   ? text
		   : NULL;
}

/* `text` is that of the file, or NULL for a VM that the options describe. */
static int add(struct vrms_task *task, struct vrms_new_vm *new_vm, const char *text)
{
	const struct vrms_texts *nets = &vrms_vm_options(task)->nets;
	struct vrms_xml_edit *definition = &new_vm->definition;
	bool is_windows = vrms_machine_os_is(task, "win");

	if (vrms_new_vm_confirm_standalone(task) < 0) {
		return -ECANCELED;
	}
	int rc = vrms_disks_plan_new(task, definition, is_windows, new_vm->plan);

	for (size_t i = 0; rc == 0 && i < nets->count; i++) {
		rc = vrms_builder_connect_card(vrms_builder_add_card(definition, is_windows),
					       nets->rows[i], task->error);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_machine_add_devices(task, definition);
	if (text == NULL) {
		vrms_pci_place_all(definition);
	}
	rc = vrms_new_vm_check(task, new_vm);
	if (rc < 0) {
		return rc;
	}
	/* The released versions of add accepted a file that breaks the schema, so only apply
	 * refuses it. */
	if (text != NULL && vrms_fit_check_schema(task, NULL, definition) < 0) {
		if (vrms_vm_options(task)->is_applied) {
			return -EINVAL;
		}
		VRMS_SAY(task, "%.*s", (int)strcspn(task->error->text, ";"), task->error->text);
	}
	new_vm->present = find_present(task, new_vm, text);
	rc = vrms_new_vm_make_disks(task, new_vm);
	return rc < 0 ? rc : vrms_new_vm_start(task, new_vm);
}

json_t *vrms_add_named_disks(struct vrms_task *task)
{
	json_t *paths = json_array();

	for (size_t i = 0; i < vrms_vm_options(task)->disks.count; i++) {
		const char *text = vrms_vm_options(task)->disks.rows[i];

		if (strchr(text, '/') != NULL) {
			vrms_field_append(paths,
					  vrms_task_path(task,
							 vrms_task_slice(task, text,
									 strchrnul(text, ','))));
		}
	}
	return paths;
}

int vrms_add_take_turn(struct vrms_task *task, const char *id,
		       const struct vrms_xml_edit *definition)
{
	json_auto_t *names = vrms_add_named_disks(task);

	VRMS_EACH_IN (drive, definition->domain->drives, definition->domain->drive_count) {
		if (!drive->is_readonly && drive->path[0] != '\0') {
			vrms_field_append(names, drive->path);
		}
	}
	vrms_field_append(names, id);
	int rc = vrms_turn_take(task, &(struct vrms_turn_wish){VRMS_TURN_VMS, names});

	return rc < 0 ? rc : vrms_managed_vms_open(task);
}

int vrms_add_file(struct vrms_task *task, struct vrms_xml_edit *definition)
{
	struct vrms_new_vm new_vm VRMS_CLEANUP(
	    vrms_new_vm_done) = {*definition, vrms_task_own(task, json_object())};

	*definition = (struct vrms_xml_edit){0};
	return add(task, &new_vm, vrms_task_text(task, "%s", new_vm.definition.text));
}

int vrms_work_add(struct vrms_task *task)
{
	struct vrms_new_vm new_vm VRMS_CLEANUP(vrms_new_vm_done) = {
	    .plan = vrms_task_own(task, json_object())};
	const char *word = task->args[0];
	bool is_file =
	    strchr(word, '/') != NULL || strcasecmp(strrchr(word, '.') ?: "", ".xml") == 0;
	int rc = is_file ? 0 : vrms_managed_vms_open(task);

	if (rc < 0) {
		return rc;
	}
	rc = is_file ? read_definition(task, word, &new_vm.definition)
		     : build_definition(task, word, &new_vm.definition);
	if (rc < 0) {
		return rc;
	}
	if (!is_file) {
		return add(task, &new_vm, NULL);
	}
	char id[VRMS_DELTA_ID_BYTES];

	vrms_delta_id_of(new_vm.definition.domain->name, id);
	rc = vrms_add_take_turn(task, id, &new_vm.definition);
	return rc < 0 ? rc : vrms_add_file(task, &new_vm.definition);
}

/* ---- clone */

static int check_original(struct vrms_task *task, struct vrms_managed_vm *original)
{
	int rc = vrms_users_check_disks(task, original);

	if (rc < 0 || vrms_managed_vm_is(original, "stopped")) {
		return rc;
	}
	if (!vrms_vm_options(task)->running) {
		return vrms_error_set(
		    task->error, -EBUSY,
		    "%s runs: stop it, or use --running to clone it from a restore point",
		    original->name);
	}
	return vrms_backups_check(task);
}

int vrms_work_clone(struct vrms_task *task)
{
	struct vrms_new_vm new_vm VRMS_CLEANUP(vrms_new_vm_done) = {
	    .plan = vrms_task_own(task, json_object())};
	const char *name = task->args[1];
	int rc = vrms_new_vm_check_name(task, name);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vm_open(task, &new_vm.original);
	if (rc < 0) {
		return rc;
	}
	rc = check_original(task, new_vm.original);
	if (rc < 0) {
		return rc;
	}
	new_vm.original_calls = vrms_managed_vm_sum_calls(task, new_vm.original);
	rc = vrms_vm_sync_read(task, new_vm.original, &new_vm.definition);
	if (rc == 0) {
		rc = vrms_unfinished_refuse(task, new_vm.original, &new_vm.definition);
	}
	if (rc < 0) {
		return rc;
	}
	new_vm.had_seed = vrms_seed_remove(&new_vm.definition);
	rc = vrms_xml_edit_serialize(&new_vm.definition, task->error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_disks_plan_copies(task, &new_vm.definition, new_vm.original, name, new_vm.plan);
	if (rc < 0) {
		return rc;
	}
	vrms_domain_identity_renew(new_vm.definition.root, name, NULL);
	return create_vm(task, &new_vm);
}
