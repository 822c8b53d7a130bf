/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/edit_devices.h"

#include "cli/domain/hardware.h"
#include "cli/domain/pci.h"
#include "cli/vm/disks.h"
#include "cli/vm/machine.h"
#include "cli/volume/volumes.h"
#include "common/word_list.h"
#include "hypervisor/records/disk_identity.h"
#include "hypervisor/domain_identity.h"

#define RECORD "unfinished-edit"

struct editor {
	struct vrms_task *task;
	struct vrms_plug *plug;
	struct vrms_xml_edit *definition;
	json_t *plan, *growth;
	bool lacks_virtio, has_addresses;
	const char *option; /* the one that is being applied, such as "--net br0" */
};

/* ---- the record */

static void record_option(const struct editor *editor, const char *key)
{
	if (editor->plug->live.root != NULL && !editor->task->options.dry_run) {
		vrms_xml_add(vrms_hardware_ensure_record(editor->definition, RECORD), "option",
			     "text", editor->option, "device", key, NULL);
	}
}

/* Returns whether an interrupted command has added the device of this option, and takes it over. */
static bool resume(const struct editor *editor)
{
	VRMS_XML_FOR_EACH (row, vrms_hardware_find_record(editor->definition, RECORD), "option") {
		const char *key = vrms_xml_get(row, "device") ?: "";

		if (vrms_xml_has(row, "text", editor->option) &&
		    !vrms_field_lists(editor->plug->devices, key) &&
		    vrms_hardware_find_device(editor->definition->devices, key) != NULL) {
			VRMS_SAY(editor->task, "%s is %s, which an unfinished command has added",
				 editor->option, key);
			vrms_field_append(editor->plug->devices, key);
			return true;
		}
	}
	return false;
}

bool vrms_edit_devices_finish(struct vrms_xml_edit *definition)
{
	return vrms_hardware_remove_record(definition, RECORD);
}

/* ---- the options */

/* Gives a new device its address, and has it plugged. */
static int take_new(const struct editor *editor, const char *kind, xmlNode *device)
{
	const char *key = vrms_hardware_key(device);
	xmlNode *on_pci = vrms_hardware_scsi_of(device->parent, device) ?: device;

	if (vrms_hardware_find_device(editor->plug->live.devices, key) != NULL) {
		return vrms_error_set(editor->task->error, -EEXIST,
				      "%s: the running VM has a disk %s that its definition lacks; "
				      "use --from-running or --remove first",
				      editor->option, key);
	}
	if (editor->has_addresses && vrms_pci_lacks_address(on_pci)) {
		vrms_pci_place(editor->definition, on_pci);
	}
	VRMS_SAY(editor->task, "%s adds the %s %s", editor->option, kind, key);
	vrms_field_append(editor->plug->devices, key);
	record_option(editor, key);
	return 0;
}

static int add_card(struct editor *editor, const char *text)
{
	if (resume(editor)) {
		return 0;
	}
	xmlNode *card = vrms_builder_add_card(editor->definition, editor->lacks_virtio);
	int rc = vrms_builder_connect_card(card, text, editor->task->error);

	vrms_domain_identity_complete(editor->definition->root);
	return rc < 0 ? rc : take_new(editor, "network card", card);
}

static int add_drive(const struct editor *editor, const struct vrms_xml_edit_disk *disk)
{
	if (editor->definition->domain->drive_count + json_array_size(editor->plug->devices) >=
	    VRMS_BUILDER_DISKS_MAX) {
		return vrms_error_set(editor->task->error, -E2BIG,
				      "so many disks have to be described in the editor");
	}
	return take_new(editor, disk->is_cdrom ? "CD drive" : "disk",
			vrms_builder_add_disk(editor->definition, disk, editor->lacks_virtio));
}

static int plan_growth(const struct editor *editor, const struct vrms_disk_request *request)
{
	const struct vrms_domain_drive *drive =
	    vrms_xml_edit_find_own(editor->definition, request->target);
	unsigned long long bytes = request->bytes;

	/* vrms_disks_grow() refuses a disk without a path. */
	if (request->is_added && drive->path[0] != '\0') {
		uint64_t old_bytes = 0;
		int rc = vrms_volumes_disk_bytes(editor->task, drive->path,
						 vrms_disks_format(drive), &old_bytes);

		if (rc < 0) {
			return rc;
		}
		bytes = vrms_volumes_round_size(bytes + old_bytes);
		bool is_round = bytes % (1 << 20) == 0;

		VRMS_SAY(editor->task, "%s is taken as %s=%llu%s", editor->option, request->target,
			 is_round ? bytes >> 20 : bytes, is_round ? "M" : "");
	}
	vrms_field_set_int(editor->growth, request->target, (json_int_t)bytes);
	return 0;
}

static int add_or_grow_disk(struct editor *editor, const char *text)
{
	struct vrms_disk_request request = {0};
	struct vrms_xml_edit_disk disk = {.takes_blank = true};

	if (resume(editor)) {
		return 0;
	}
	if (vrms_disks_parse_request(editor->task, text, &request) > 0 && request.group == NULL &&
	    request.target != NULL &&
	    vrms_xml_edit_find_own(editor->definition, request.target) != NULL) {
		return plan_growth(editor, &request);
	}
	int rc = vrms_disks_plan_one(editor->task, editor->definition, text, &disk, editor->plan);

	if (rc < 0) {
		return rc;
	}
	if (vrms_xml_search(editor->definition->devices, "source", disk.is_device ? "dev" : "file",
			    disk.path) != NULL) {
		return vrms_error_set(editor->task->error, -EEXIST, "--disk: the VM has %s already",
				      disk.path);
	}
	return add_drive(editor, &disk);
}

/* Returns the first CD drive that no earlier --iso has used, or NULL. */
static xmlNode *next_cd(const struct editor *editor)
{
	VRMS_XML_FOR_EACH (drive, editor->definition->devices, "disk") {
		if (vrms_xml_has(drive, "device", "cdrom") &&
		    !vrms_field_lists(editor->plug->devices, vrms_hardware_target(drive))) {
			return drive;
		}
	}
	return NULL;
}

static int change_cd(struct editor *editor, const char *text)
{
	struct vrms_xml_edit_disk disk = {.is_cdrom = true};
	xmlNode *drive = next_cd(editor);

	if (text[0] == '\0' && drive == NULL) {
		return vrms_error_set(editor->task->error, -ENOENT,
				      "--iso '': there is no CD drive to empty");
	}
	if (text[0] == '\0') {
		vrms_hardware_eject(drive);
	} else if (vrms_disks_plan_one(editor->task, editor->definition, text, &disk,
				       editor->plan) < 0) {
		return -EINVAL;
	} else if (drive == NULL) {
		return add_drive(editor, &disk);
	} else {
		vrms_xml_edit_move_disk(editor->definition, vrms_hardware_target(drive), &disk);
	}
	vrms_field_append(editor->plug->devices, vrms_hardware_target(drive));
	return 0;
}

static int remove_device(struct editor *editor, const char *key)
{
	xmlNode *device = vrms_hardware_find_device(editor->definition->devices, key);
	const xmlNode *running = vrms_hardware_find_device(editor->plug->live.devices, key);
	const char *bus = vrms_xml_get(vrms_xml_child(running, "target"), "bus") ?: "none";
	const struct vrms_domain_drive *drive = vrms_xml_edit_find_own(editor->definition, key);

	if (vrms_field_lists(editor->plug->devices, key) || vrms_field_has(editor->growth, key)) {
		return vrms_error_set(editor->task->error, -EINVAL,
				      "%s: another option needs that device", editor->option);
	}
	if (device == NULL && running == NULL &&
	    vrms_xml_find(vrms_hardware_find_record(editor->definition, RECORD), "option", "text",
			  editor->option) == NULL) {
		return vrms_error_set(editor->task->error, -ENOENT,
				      "--remove: '%s' is neither the target of a disk nor the MAC "
				      "address of a card of %s",
				      key, editor->plug->vm->name);
	}
	if (drive != NULL) {
		VRMS_SAY(editor->task, "%s does not delete the image %s", editor->option,
			 drive->path);
		vrms_disk_identity_forget(editor->definition->root, drive->path);
	}
	const char *serial = vrms_xml_text(vrms_xml_child(device, "serial"));

	if (drive != NULL && serial != NULL) {
		VRMS_SAY(editor->task, "if you attach it again, it lacks its serial number %s",
			 serial);
	}
	vrms_xml_remove(device);
	record_option(editor, NULL);
	/* QEMU asks the guest only for a PCI device. */
	if (vrms_text_has_word("scsi usb", " ", bus) && !vrms_xml_has(running, "device", "cdrom")) {
		return vrms_task_confirm(editor->task,
					 "%s would be unplugged even if the guest uses it", key);
	}
	return 0;
}

/* Removals come last, so that no new device gets a target or an address that is still in use. */
static int apply_options(struct editor *editor)
{
	const struct vrms_vm_options *options = vrms_vm_options(editor->task);
	const struct {
		const char *name;
		const struct vrms_texts *texts;
		int (*apply)(struct editor *editor, const char *text);
	} steps[] = {
	    {"disk", &options->disks, add_or_grow_disk},
	    {"iso", &options->isos, change_cd},
	    {"net", &options->nets, add_card},
	    {"remove", &options->removals, remove_device},
	};
	int rc = 0;

	for (size_t i = 0; i < VRMS_COUNT_OF(steps); i++) {
		for (size_t k = 0; rc == 0 && k < steps[i].texts->count; k++) {
			editor->option = vrms_task_text(editor->task, "--%s %s", steps[i].name,
							steps[i].texts->rows[k]);
			rc = steps[i].apply(editor, steps[i].texts->rows[k]);
		}
	}
	return rc;
}

int vrms_edit_devices(struct vrms_task *task, struct vrms_plug *plug,
		      struct vrms_xml_edit *definition, json_t *plan, json_t *growth)
{
	const xmlNode *first = vrms_hardware_next_disk(definition->devices, NULL);
	const char *boot = vrms_task_text(task, "%s", vrms_hardware_target(first));
	struct editor editor = {.task = task,
				.plug = plug,
				.definition = definition,
				.plan = plan,
				.growth = growth,
				.lacks_virtio = vrms_machine_os_is(task, "win"),
				.has_addresses = true};

	if (vrms_vm_options(task)->os == NULL && first != NULL) {
		editor.lacks_virtio = !vrms_starts_with(vrms_hardware_controller(first), "virtio");
	}
	VRMS_XML_FOR_EACH (device, definition->devices, NULL) {
		editor.has_addresses &= plug->live.root != NULL || !vrms_pci_lacks_address(device);
	}
	int rc = apply_options(&editor);

	if (rc < 0 || json_array_size(plug->devices) + vrms_vm_options(task)->removals.count == 0) {
		return rc;
	}
	if (plug->why_silent != NULL) {
		return vrms_error_set(task->error, -EIO, "the devices of %s are not known: %s",
				      plug->vm->name, plug->why_silent);
	}
	if (!editor.has_addresses) {
		VRMS_SAY(task,
			 "the definition lacks PCI addresses, so the guest may find its devices in "
			 "other places; a change while the VM runs fixes the addresses");
	}
	first = vrms_hardware_next_disk(definition->devices, NULL);
	if (boot[0] != '\0' && strcmp(boot, vrms_hardware_target(first)) != 0) {
		return vrms_task_confirm(task, "%s would no longer boot from %s", plug->vm->name,
					 boot);
	}
	return 0;
}
