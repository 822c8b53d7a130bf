/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/from_running.h"

#include "cli/domain/hardware.h"
#include "cli/domain/hosts.h"
#include "cli/vm/config_file.h"
#include "cli/vm/fit.h"
#include "cli/vm/sync.h"
#include "cli/vm/users.h"
#include "common/word_list.h"
#include "hypervisor/records/disk_identity.h"
#include "hypervisor/local_path.h"
#include "hypervisor/records/move_record.h"

static bool runs_in_cluster(const struct vrms_managed_vm *vm)
{
	return vm->id != NULL && vm->host != NULL && !vrms_managed_vm_is(vm, "lost");
}

json_t *vrms_from_running_ask(struct vrms_task *task, const struct vrms_managed_vm *vm,
			      const char *defined, bool marks)
{
	json_t *answer = NULL;

	if (!runs_in_cluster(vm)) {
		return NULL;
	}
	json_t *request = json_pack("{ss ss* ss* sb}", "verb", "drift", "config", vm->config, "xml",
				    defined, "marks", marks);

	return request == NULL || vrms_hosts_ask(task, vm, vm->host, request, &answer) < 0 ? NULL
											   : answer;
}

static void replace_children(xmlNode *parent, const xmlNode *live_parent, const char *name)
{
	vrms_xml_remove_all(parent, name);
	VRMS_XML_FOR_EACH (child, live_parent, name) {
		vrms_xml_add_copy(parent, child);
	}
}

/* The device's other settings stay, because they may wait for the next start. */
static void take_source(xmlNode *device, const xmlNode *live)
{
	vrms_xml_set(device, "type", vrms_xml_get(live, "type"));
	for (const char *const *name =
		 VRMS_ARGV("source", "backingStore", "auth", "encryption", "virtualport");
	     *name != NULL; name++) {
		replace_children(device, live, *name);
	}
	if (vrms_xml_is_named(device, "disk")) {
		vrms_xml_set(vrms_xml_ensure(device, "driver"), "type",
			     vrms_xml_get(vrms_xml_child(live, "driver"), "type"));
	}
}

/* For a SCSI disk without its controller, libvirt would add one of the default model. */
static void add_device(xmlNode *devices, const xmlNode *live)
{
	vrms_xml_add_copy(devices, live);
	if (vrms_hardware_scsi_of(devices, live) == NULL) {
		vrms_xml_add_copy(devices, vrms_hardware_scsi_of(live->parent, live));
	}
}

static void take_part(xmlNode *root, const xmlNode *live_root, const struct vrms_drift_part *part)
{
	xmlNode *devices = vrms_xml_ensure(root, "devices"),
		*defined = part->elements[VRMS_DRIFT_DEFINED];
	const xmlNode *live = part->elements[VRMS_DRIFT_LIVE];
	const struct vrms_format kind = vrms_format("%s", (live ?: defined)->name);

	if (strcmp(part->name, "memory") == 0) {
		replace_children(root, live_root, "memory");
		replace_children(root, live_root, "currentMemory");
		/* The size is the sum of the cells and the modules. */
		replace_children(vrms_xml_child(root, "cpu"), vrms_xml_child(live_root, "cpu"),
				 "numa");
		replace_children(devices, vrms_xml_child(live_root, "devices"), "memory");
	} else if (strcmp(part->name, "processors") == 0) {
		replace_children(root, live_root, "vcpu");
		replace_children(root, live_root, "vcpus");
	} else if (strcmp(kind.text, "disk") != 0 && strcmp(kind.text, "interface") != 0) {
		replace_children(devices, vrms_xml_child(live_root, "devices"), kind.text);
	} else if (live == NULL) {
		vrms_xml_remove(defined);
	} else if (defined == NULL) {
		add_device(devices, live);
	} else {
		take_source(defined, live);
	}
}

/* Returns the number of parts that were taken, or -ECANCELED. */
static int take_parts(struct vrms_task *task, const struct vrms_drift *drift)
{
	const xmlNode *live = xmlDocGetRootElement(drift->documents[VRMS_DRIFT_LIVE]);
	int count = 0;

	/* libvirt finds a backing chain anew at each start.  Whatever else belongs to one run is
	 * not in the migratable XML (virDomainDefCopy() in qemuDomainDefFormatBufInternal()). */
	VRMS_XML_FOR_EACH (disk, vrms_xml_child(live, "devices"), "disk") {
		vrms_xml_remove_all(disk, "backingStore");
	}
	VRMS_EACH_PART (part, drift) {
		const struct vrms_format what = vrms_drift_describe(part);

		if (part->state == VRMS_DRIFT_CONFLICT &&
		    vrms_task_confirm(task,
				      "%s; the definition's value may be meant for the next start, "
				      "and would be lost",
				      what.text) < 0) {
			return -ECANCELED;
		}
		if (part->state >= VRMS_DRIFT_CHANGED) {
			VRMS_SAY(task, "%s; the running state is taken", what.text);
			take_part(xmlDocGetRootElement(drift->documents[VRMS_DRIFT_DEFINED]), live,
				  part);
			count++;
		}
	}
	return count;
}

int vrms_from_running_take(struct vrms_task *task, const struct vrms_managed_vm *vm,
			   const struct vrms_xml_edit *old, struct vrms_xml_edit *new)
{
	if (!runs_in_cluster(vm)) {
		return vrms_error_set(task->error, -EINVAL,
				      "--from-running: %s does not run in the cluster; without the "
				      "option, an editor opens its definition",
				      vm->name);
	}
	const json_t *answer = vrms_from_running_ask(task, vm, old->text, false);
	struct vrms_drift drift VRMS_CLEANUP(vrms_drift_done) = {
	    .texts = {vrms_field_text(answer, "live"), old->text}};

	if (answer == NULL || vrms_drift_compare(&drift, task->error) < 0) {
		return -EIO;
	}
	VRMS_EACH (row, json_object_get(answer, "drift")) {
		if (!vrms_field_true(row, "takes")) {
			VRMS_SAY(task, "%s", vrms_field_text(row, "text"));
		}
	}
	int count = take_parts(task, &drift);

	if (count <= 0) {
		return count;
	}
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_xml_print_document(drift.documents[VRMS_DRIFT_DEFINED],
				    VRMS_XML_INDENT | VRMS_XML_UTF8);

	return vrms_xml_edit_open(new, VRMS_ALLOCATED(text), "the new definition", task->error);
}

/* ---- pivots */

bool vrms_from_running_has_pivoted(const struct vrms_managed_vm *vm, const struct vrms_drift *drift,
				   const struct vrms_drift_part *part)
{
	const char *old = vrms_move_record_name(part->elements[VRMS_DRIFT_DEFINED]);

	for (const xmlNode *at = part->elements[VRMS_DRIFT_LIVE]; at != NULL && old != NULL;
	     at = vrms_xml_child(at, "backingStore")) {
		if (vrms_text_is(vrms_move_record_name(at), old)) {
			return false;
		}
	}
	return vrms_drift_has_left(drift, part) &&
	       (vrms_vm_sync_keeps(vm->config) || !vrms_path_is_local(vm->config));
}

int vrms_from_running_take_pivot(struct vrms_task *task, struct vrms_managed_vm *vm,
				 const struct vrms_drift_part *part,
				 struct vrms_xml_edit *definition)
{
	const xmlNode *live = part->elements[VRMS_DRIFT_LIVE];
	int rc = vrms_managed_vm_read(task, vm, definition);

	if (rc < 0) {
		return rc;
	}
	const char *old = vrms_task_text(task, "%s", definition->text);
	xmlNode *disk =
	    vrms_hardware_find_disk(definition->devices,
				    vrms_xml_get(vrms_xml_child(live, "target"), "dev"));

	if (disk == NULL || vrms_move_record_name(live) == NULL ||
	    !vrms_text_is(vrms_move_record_name(disk),
			  vrms_move_record_name(part->elements[VRMS_DRIFT_DEFINED]) ?: "")) {
		return vrms_error_set(task->error, -EPERM, "%s is no file or device", part->name);
	}
	vrms_disk_identity_note_move(disk, vrms_move_record_name(live));
	take_source(disk, live);
	vrms_xml_remove_all(disk, "backingStore");
	vrms_xml_set(vrms_xml_child(disk, "source"), "index", NULL);
	if (vrms_xml_edit_serialize(definition, task->error) < 0 ||
	    vrms_users_check_definition(task, vm, definition->text, old) < 0 ||
	    vrms_fit_check(task, vm, definition, NULL, VRMS_FIT_MOVED) < 0 ||
	    vrms_config_check_shared(task, vm, old) < 0) {
		return -EPERM;
	}
	return vrms_config_commit(task, vm, definition->text, old);
}
