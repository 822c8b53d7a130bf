/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/move_disk_plan.h"

#include <inttypes.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "cli/domain/hardware.h"
#include "cli/domain/hosts.h"
#include "cli/domain/unfinished.h"
#include "cli/vm/disks.h"
#include "cli/vm/fit.h"
#include "cli/vm/sync.h"
#include "cli/vm/users.h"
#include "cli/volume/volumes.h"
#include "cluster/devices.h"
#include "common/command_parts.h"
#include "common/device.h"
#include "common/parse.h"
#include "common/units.h"
#include "common/word_list.h"
#include "hypervisor/libvirt/block_copy.h"
#include "hypervisor/firmware_files.h"
#include "hypervisor/records/move_record.h"
#include "lvm/call.h"
#include "lvm/domain.h"
#include "lvm/group.h"
#include "pacemaker/cib_definition.h"

enum { RATE_MIN = 64 << 10 };

int vrms_move_plan_check_options(struct vrms_task *task)
{
	struct vrms_vm_options *options = vrms_vm_options(task);
	const char *problem = NULL;
	uint64_t rate = 0;

	if (options->all ? task->arg_count > 0 || options->from == NULL : task->arg_count == 0) {
		problem = "name either a VM, or --all with --from";
	} else if (options->to == NULL && (options->from != NULL || task->arg_count > 1)) {
		problem = "--to is missing; a move that has begun is named by its VM alone";
	} else if ((options->back || options->pause) &&
		   (options->to != NULL || options->delete_old)) {
		problem = "--back and --pause exclude --to and --delete-old";
	} else if (vrms_size_parse(options->rate ?: "0", &rate, NULL) < 0 || rate > LONG_MAX ||
		   (rate > 0 && rate < RATE_MIN)) {
		problem = "--rate takes the bytes per second from 64K on, such as 200M, or 0";
	}
	if (problem != NULL) {
		return vrms_error_set(task->error, -EINVAL, "%s", problem);
	}
	options->rate = options->rate == NULL ? NULL : vrms_task_text(task, "%" PRIu64, rate);
	return 0;
}

/* ---- places */

static int read_place(struct vrms_task *task, const char *word, const char **ret_place)
{
	if (strchr(word, '/') == NULL && word[0] != '.') {
		*ret_place = word;
		return vrms_vg_devices(word, vrms_task_own(task, json_array()), task->error);
	}
	char *directory = realpath(vrms_task_text(task, "%s/.", word), NULL);

	if (directory == NULL) {
		return vrms_error_errno(task->error, -errno, "%s", word);
	}
	*ret_place = vrms_task_adopt(task, directory);
	if (vrms_starts_with(*ret_place, "/dev/")) {
		return vrms_error_set(task->error, -EINVAL,
				      "%s holds devices; give a volume group by its name alone",
				      word);
	}
	return 0;
}

/* Returns the rest of a path that lies in the place, or else NULL. */
static const char *find_in(struct vrms_task *task, const char *path, const char *place)
{
	json_t *volume = vrms_task_own(task, vrms_lv_of_item(&(struct vrms_item){.name = path}));
	const char *prefix = vrms_task_text(task, "%s%s/", place[0] == '/' ? "" : "/dev/", place);

	if (!vrms_starts_with(path, prefix) && path[0] == '/') {
		path = json_string_value(volume) ?: vrms_task_adopt(task, realpath(path, NULL));
	}
	return vrms_starts_with(path, prefix) ? path + strlen(prefix) : NULL;
}

int vrms_move_plan_name(struct vrms_task *task, const struct vrms_move_plan *plan,
			const json_t *disk, const char *format, const char **ret_path)
{
	const char *vm = vrms_field_text(disk, "vm");

	if (plan->to[0] != '/') {
		return vrms_disks_name_volume(task, plan->to, vm, ret_path);
	}
	const char *stem =
	    vrms_task_text(task, "%s/%s-%s", plan->to, vm, vrms_field_text(disk, "part"));

	*ret_path = vrms_task_text(task, "%s.%s", stem, format);
	for (int number = 2; access(*ret_path, F_OK) == 0; number++) {
		*ret_path = vrms_task_text(task, "%s-%d.%s", stem, number, format);
	}
	return 0;
}

static int read_free_bytes(struct vrms_task *task, const char *place, uint64_t *ret_bytes)
{
	json_auto_t *devices = json_array(), *rows = NULL;
	struct statvfs status;

	if (place[0] == '/') {
		if (statvfs(place, &status) < 0) {
			return vrms_error_errno(task->error, -errno, "%s", place);
		}
		*ret_bytes = (uint64_t)status.f_bavail * status.f_frsize;
		return 0;
	}
	if (vrms_vg_devices(place, devices, task->error) < 0 ||
	    vrms_lvm_report(devices, "vgs", "vg_free", place, &rows, task->error) < 0) {
		return -EIO;
	}
	*ret_bytes = (uint64_t)vrms_lvm_number(json_array_get(rows, 0), "vg_free");
	return 0;
}

static int check_fenced(struct vrms_task *task, const char *place)
{
	json_auto_t *devices = json_array();
	int rc =
	    task->cib == NULL || place[0] == '/' ? 0 : vrms_vg_devices(place, devices, task->error);

	VRMS_EACH (device, devices) {
		const char *lun = json_string_value(device);
		const char *id =
		    vrms_devices_find_lacking(task->cib, lun, NULL, vrms_device_is_same);

		if (id != NULL) {
			return vrms_error_set(task->error, -EPERM,
					      "a fenced host could still write to %s; add that LUN "
					      "to the fence device %s first",
					      lun, id);
		}
	}
	return rc;
}

static int check_room(struct vrms_task *task, const struct vrms_move_plan *plan)
{
	uint64_t needed = 0, available = 0;
	int rc = read_free_bytes(task, plan->to, &available);

	VRMS_EACH (disk, plan->disks) {
		uint64_t bytes = vrms_lv_bytes_for((uint64_t)vrms_field_int(disk, "bytes"));

		if (rc < 0 || !vrms_field_has(disk, "from")) {
			continue;
		}
		if (plan->to[0] == '/') {
			rc = vrms_volumes_copy_bytes(task, vrms_field_text(disk, "from"),
						     vrms_field_text(disk, "format"), &bytes);
		}
		needed += bytes;
	}
	if (rc == 0 && needed > available) {
		return vrms_error_set(task->error, -ENOSPC, "%s has %s free, and the move needs %s",
				      plan->to, vrms_units_size(available).text,
				      vrms_units_size(needed).text);
	}
	return rc;
}

/* ---- VMs */

static bool may_host(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *host)
{
	return vrms_fit_may_run_on(task, vm, host) || vrms_text_is(vm->host, host);
}

/* A host of an older release would neither go on with the move nor migrate the VM during it. */
static int check_hosts(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	const struct vrms_replies replies = vrms_hosts_ask_all(task, vm, VRMS_REQUEST("move-disk"));

	VRMS_EACH_REPLY (reply, &replies) {
		if ((reply->is_direct || !vrms_field_true(reply->answer, "copies")) &&
		    may_host(task, vm, reply->host)) {
			return vrms_error_set(
			    task->error, -ENOTSUP,
			    "%s needs vrmsd of this release to move a disk while %s runs (%s)",
			    reply->host, vm->name,
			    reply->failure
				?: reply->is_direct ? "vrmsd does not answer"
						    : "it has an older one");
		}
	}
	return 0;
}

static const char *find_vm_obstacle(struct vrms_task *task, const struct vrms_managed_vm *vm,
				    const json_t *info)
{
	int resource = vrms_managed_vm_resource(task, vm);

	if (vrms_field_true(info, "saved") ||
	    (vrms_hosts_param(task, vm, "snapshot") ?: "")[0] != '\0') {
		return "its saved memory would bring back the old disk";
	}
	if (vrms_field_int(info, "snapshots") > 0) {
		return "it has snapshots of libvirt, which the new disk would lack";
	}
	if (resource < 0) {
		return vrms_field_true(info, "persistent") ? NULL : "it is transient";
	}
	if (vm->host == NULL) {
		return vrms_cib_is_stopped(task->cib, resource)
			   ? NULL
			   : "it may start at any moment; stop it, or wait until it runs";
	}
	if (vrms_cib_is_true(vrms_hosts_param(task, vm, "save_config_on_stop"), false) ||
	    vrms_cib_is_true(vrms_hosts_param(task, vm, "sync_config_on_stop"), false)) {
		return "the agent would write over its definition (save_config_on_stop); stop it "
		       "first";
	}
	if (vrms_cib_definition_path(task->cib, resource) == NULL) {
		return "its agent is not ocf:vrms:VirtualMachine; stop it first";
	}
	return NULL;
}

int vrms_move_plan_check_vm(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	json_t *info = NULL;
	int rc = vrms_users_check_disks(task, vm);

	if (rc == 0 && vm->host == NULL) {
		rc = vrms_managed_vm_check_managed(task, vm);
	} else if (rc == 0) {
		rc = vrms_hosts_ask(task, vm, vm->host, VRMS_REQUEST("look"), &info);
	}
	if (rc < 0) {
		return rc;
	}
	const char *obstacle = find_vm_obstacle(task, vm, info);

	if (obstacle != NULL) {
		return vrms_error_set(task->error, -ENOTSUP, "no disk of %s can be moved: %s",
				      vm->name, obstacle);
	}
	return vm->id != NULL && vm->host != NULL ? check_hosts(task, vm) : 0;
}

/* ---- disks */

static const char *part_of(const json_t *item)
{
	return vrms_field_int(item, "kind") == VRMS_ITEM_NVRAM ? "nvram"
							       : vrms_field_text(item, "target");
}

static const char *find_obstacle(const struct vrms_managed_vm *vm,
				 const struct vrms_xml_edit *definition, const json_t *item,
				 const struct vrms_move_plan *plan)
{
	const char *part = part_of(item);
	const struct vrms_domain_drive *drive =
	    vrms_domain_xml_find_drive(definition->domain, part);
	const xmlNode *disk = vrms_hardware_find_disk(definition->devices, part);

	if (strcmp(part, "nvram") == 0) {
		if (plan->to[0] != '/') {
			return "UEFI variables move only to a directory";
		}
		return vrms_managed_vm_is(vm, "stopped") || vm->id != NULL
			   ? NULL
			   : "UEFI variables move only in a cluster, or while the VM is stopped";
	}
	if (drive == NULL) {
		return "it is not a disk; copy it, and name the copy with \"vrms vm edit\"";
	}
	if (drive->device == VRMS_DRIVE_REMOVABLE) {
		return "it is a CD; change or eject it with \"vrms vm edit --iso\"";
	}
	if (!vrms_xml_edit_owns_disk(drive) || drive->is_transient) {
		return "it is shareable, read-only or transient, so other VMs may use it";
	}
	if (drive->is_encrypted || drive->device == VRMS_DRIVE_LUN) {
		return drive->is_encrypted ? "it is encrypted" : "it is passed through";
	}
	if (vrms_field_text(item, "name")[0] != '/' ||
	    vrms_xml_child(vrms_xml_child(disk, "source"), "slices") != NULL) {
		return "it is not a whole file or block device";
	}
	if (!vrms_managed_vm_is(vm, "stopped") && vrms_block_copy_has_filter(disk)) {
		return VRMS_BLOCK_COPY_FILTER_ADVICE;
	}
	return NULL;
}

/* With --from, a disk is chosen if any image of its chain lies there.  Without it, UEFI variables
 * in libvirt's directory have to be named, because vrmsd copies those to all hosts. */
static bool is_chosen(struct vrms_task *task, const json_t *item, const json_t *named,
		      const struct vrms_move_plan *plan)
{
	const char *path = vrms_field_text(item, "name"), *rest = find_in(task, path, plan->to);
	json_int_t kind = vrms_field_int(item, "kind");

	if ((rest != NULL && strchr(rest, '/') == NULL) ||
	    (json_array_size(named) > 0 && !vrms_field_lists(named, part_of(item)))) {
		return false;
	}
	if (plan->from != NULL) {
		return find_in(task, path, plan->from) != NULL;
	}
	return kind == VRMS_ITEM_DISK ||
	       (kind == VRMS_ITEM_NVRAM &&
		(json_array_size(named) > 0 || !vrms_starts_with(path, VRMS_NVRAM_FOLDER)));
}

static int add_disk(struct vrms_task *task, const struct vrms_managed_vm *vm, const json_t *item,
		    json_t *disks)
{
	const char *path = vrms_field_text(item, "name"),
		   *format =
		       vrms_field_is(item, "format", "") ? "raw" : vrms_field_text(item, "format");
	uint64_t bytes = 0;
	int rc = vrms_volumes_disk_bytes(task, path, format, &bytes);

	json_array_append_new(disks, json_pack("{ss ss ss ss sI}", "vm", vm->name, "part",
					       part_of(item), "from", path, "format", format,
					       "bytes", (json_int_t)bytes));
	return rc;
}

static int choose_disks(struct vrms_task *task, const struct vrms_managed_vm *vm,
			const struct vrms_xml_edit *definition, const struct vrms_move_plan *plan,
			json_t *disks)
{
	const xmlNode *record = vrms_move_record_find(definition->root);
	json_auto_t *named = json_array();
	json_t *items = NULL;
	int rc = vrms_users_list_items(task, definition->text, &items);

	for (int i = 1; rc == 0 && i < task->arg_count; i++) {
		bool is_nvram = strcmp(task->args[i], "nvram") == 0;

		if (vrms_users_find_item(items, is_nvram ? VRMS_ITEM_NVRAM : VRMS_ITEM_DISK,
					 is_nvram ? NULL : task->args[i]) == NULL) {
			return vrms_error_set(task->error, -ENOENT, "%s has no disk '%s'", vm->name,
					      task->args[i]);
		}
		vrms_field_append(named, task->args[i]);
	}
	VRMS_EACH (item, items) {
		const char *part = part_of(item);

		if (rc < 0 || !is_chosen(task, item, named, plan) ||
		    vrms_xml_has(record, "disk", part) ||
		    vrms_field_find(disks, "part", part) != NULL) {
			continue;
		}
		const json_t *top = vrms_users_find_item(items, VRMS_ITEM_DISK, part) ?: item;
		const char *obstacle = find_obstacle(vm, definition, top, plan);

		if (obstacle == NULL) {
			rc = add_disk(task, vm, top, disks);
		} else if (json_array_size(named) > 0) {
			return vrms_error_set(task->error, -ENOTSUP, "%s of %s cannot be moved: %s",
					      part, vm->name, obstacle);
		} else {
			VRMS_PROBLEM(plan->left, "%s keeps %s: %s", vm->name,
				     vrms_field_text(item, "name"), obstacle);
		}
	}
	return rc;
}

int vrms_move_plan_renew(struct vrms_task *task, struct vrms_managed_vm *vm,
			 const struct vrms_xml_edit *definition, const struct vrms_move_plan *plan,
			 json_t *disk)
{
	json_auto_t *disks = json_array();
	const struct vrms_move_plan places = {plan->from, plan->to};

	/* The first disk of a single VM has only just been checked. */
	if (!vrms_vm_options(task)->all && disk == json_array_get(plan->disks, 0) &&
	    vrms_field_is(disk, "xml", definition->text) &&
	    vrms_field_is(disk, "state", vm->state)) {
		return 0;
	}
	if (vrms_unfinished_refuse(task, vm, definition) < 0 ||
	    vrms_move_plan_check_vm(task, vm) < 0 ||
	    choose_disks(task, vm, definition, &places, disks) < 0) {
		return -EBUSY;
	}
	if (json_object_update(disk,
			       vrms_field_find(disks, "part", vrms_field_text(disk, "part"))) < 0) {
		return vrms_error_set(task->error, -ESTALE,
				      "%s has changed meanwhile; repeat the command", vm->name);
	}
	return 0;
}

int vrms_move_plan_measure(struct vrms_task *task, const struct vrms_managed_vm *vm,
			   const char *xml, const char *part, json_t **ret_disk)
{
	json_t *items = NULL, *disks = vrms_task_own(task, json_array());
	bool is_nvram = strcmp(part, "nvram") == 0;
	int rc = vrms_users_list_items(task, xml, &items);

	if (rc == 0) {
		rc = add_disk(task, vm,
			      vrms_users_find_item(items,
						   is_nvram ? VRMS_ITEM_NVRAM : VRMS_ITEM_DISK,
						   is_nvram ? NULL : part),
			      disks);
	}
	*ret_disk = json_array_get(disks, 0);
	return rc;
}

int vrms_move_plan_check_running(struct vrms_task *task, const struct vrms_managed_vm *vm,
				 const char *xml, const json_t *disk)
{
	const char *part = vrms_field_text(disk, "part");
	json_t *answer = NULL,
	       *request = json_pack("{ss ss ss}", "verb", "drift", "disk", part, "xml", xml);
	int rc = vrms_hosts_ask(task, vm, vm->host, request, &answer);
	const json_t *row = vrms_field_find(json_object_get(answer, "drift"), "part",
					    vrms_format("disk %s", part).text);

	if (row != NULL) {
		return vrms_error_set(task->error, -ESTALE, "%s differs from its definition (%s)",
				      vm->name, vrms_field_text(row, "text"));
	}
	if (vrms_field_int(answer, "bytes") > vrms_field_int(disk, "bytes")) {
		return vrms_error_set(
		    task->error, -ESTALE,
		    "%s is smaller on this host than in the VM; rescan it if it has grown",
		    vrms_field_text(disk, "from"));
	}
	if (vrms_field_true(answer, "block_job")) {
		return vrms_error_set(task->error, -EBUSY, "%s of %s has a block job", part,
				      vm->name);
	}
	return rc;
}

static int plan_vm(struct vrms_task *task, struct vrms_managed_vm *vm,
		   const struct vrms_move_plan *plan)
{
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	json_auto_t *disks = json_array();
	int rc = vrms_vm_sync_read(task, vm, &definition);
	const xmlNode *record = vrms_move_record_find(definition.root);

	if (record != NULL &&
	    (vrms_xml_has(record, "phase", "back") || vrms_xml_has(record, "phase", "cancel") ||
	     find_in(task, vrms_xml_get(record, "to"), plan->to) == NULL)) {
		return vrms_unfinished_refuse(task, vm, &definition);
	}
	if (rc == 0) {
		rc = choose_disks(task, vm, &definition, plan, disks);
	}
	if (rc == 0 && json_array_size(disks) > 0) {
		rc = vrms_move_plan_check_vm(task, vm);
	}
	if (rc < 0) {
		return rc;
	}
	if (record != NULL) {
		json_array_append_new(plan->disks, json_pack("{ss}", "vm", vm->name));
	}
	vrms_field_set_text(json_array_get(disks, 0), "xml", definition.text);
	vrms_field_set_text(json_array_get(disks, 0), "state", vm->state);
	json_array_extend(plan->disks, disks);
	return 0;
}

int vrms_move_plan_make(struct vrms_task *task, struct vrms_managed_vm *vm,
			struct vrms_move_plan *plan)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);

	plan->disks = vrms_task_own(task, json_array());
	plan->left = vrms_task_own(task, json_array());
	if (read_place(task, options->to, &plan->to) < 0 || check_fenced(task, plan->to) < 0 ||
	    (options->from != NULL && read_place(task, options->from, &plan->from) < 0)) {
		return -ENOENT;
	}
	if (vrms_text_is(plan->from, plan->to)) {
		return vrms_error_set(task->error, -EINVAL, "--from and --to are the same place");
	}
	if (vm != NULL) {
		int rc = plan_vm(task, vm, plan);

		return rc < 0 ? rc : check_room(task, plan);
	}
	vrms_managed_vms_ask_hosts(task);
	for (vm = task->vms; vm != NULL; vm = vm->next) {
		if (vrms_task_sleep(task, 0) < 0) {
			return -EINTR;
		}
		if (plan_vm(task, vm, plan) < 0) {
			VRMS_PROBLEM(plan->left, "%s is left out: %s", vm->name, task->error->text);
		}
	}
	return check_room(task, plan);
}

void vrms_move_plan_print_script(struct vrms_task *task)
{
	const struct vrms_texts *given = vrms_command_given(task->call);
	const char *line = "vrms vm move-disk";

	for (size_t i = 0; i < given->count; i++) {
		if (!vrms_starts_with(given->rows[i], "dry-run")) {
			line = vrms_task_text(task, "%s --%s", line,
					      vrms_task_quote(task, given->rows[i]));
		}
	}
	for (int i = 0; i < task->arg_count; i++) {
		line = vrms_task_text(task, "%s %s", line, vrms_task_argument(task, task->args[i]));
	}
	vrms_task_print(task, "commands", "%s", line);
}

int vrms_move_plan_show(struct vrms_task *task, const struct vrms_move_plan *plan)
{
	bool asks = vrms_vm_options(task)->all && json_array_size(plan->disks) > 0;

	VRMS_EACH (disk, plan->disks) {
		if (vrms_field_has(disk, "part") && (asks || task->options.dry_run)) {
			vrms_task_print(task, "effects", "%s: %s (%s) moves from %s to %s",
					vrms_field_text(disk, "vm"), vrms_field_text(disk, "part"),
					vrms_units_capacity(vrms_field_int(disk, "bytes")).text,
					vrms_field_text(disk, "from"), plan->to);
		}
	}
	if (json_array_size(plan->disks) == 0) {
		vrms_task_print(task, "results", "there is no disk to move to %s", plan->to);
	}
	vrms_task_print_all(task, "reasons", plan->left);
	return asks ? vrms_task_confirm(task, "this would move these disks, one at a time") : 0;
}
