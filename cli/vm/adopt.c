/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "vrms vm import" takes a VM of this host's libvirt into the cluster, and keeps it running. */
#include "cli/domain/hosts.h"
#include "cli/vm/add.h"
#include "cli/vm/commands.h"
#include "cli/vm/preview.h"
#include "cli/vm/users.h"
#include "common/word_list.h"

static int release_imported(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	struct vrms_deltas deltas = {0};
	int rc = vrms_commit_await(task, vm, "looking for", vrms_commit_is_settled, NULL);

	if (rc < 0) {
		return rc;
	}
	/* The administrator is also asked if Pacemaker would move this VM. */
	vm->is_selected = false;
	VRMS_DELTA(&deltas, UNHOLD, vm->id);
	return task->options.dry_run ? vrms_commit(task, &deltas)
				     : vrms_preview_commit(task, &deltas);
}

/* The resource is held until Pacemaker has found the VM running and is known to leave it so.  This
 * step has no undo, because Pacemaker stops a resource that is deleted. */
static int create_for_import(struct vrms_task *task, const struct vrms_new_vm *new_vm)
{
	struct vrms_managed_vm *vm = new_vm->vm;
	bool runs = !vrms_vm_options(task)->no_start;
	int rc = vrms_new_vm_define(task, new_vm, runs);

	if (rc < 0 || !runs) {
		return rc;
	}
	task->undo_count = 0;
	rc = release_imported(task, vm);
	if (rc < 0) {
		return vrms_error_wrap(task->error, rc,
				       "%s keeps running, but its resource is in maintenance until "
				       "\"vrms vm resume %s\"",
				       vm->name, vm->id);
	}
	return 0;
}

/* A VM from "vrms-backup boot" reads from a server on this host until its copy is complete. */
static int refuse_served(struct vrms_task *task, const char *name, const char *live_xml)
{
	json_t *items = NULL;
	int rc = vrms_vm_options(task)->force ? 0 : vrms_users_list_items(task, live_xml, &items);

	VRMS_EACH (item, items) {
		if (vrms_field_int(item, "kind") == VRMS_ITEM_BACKING &&
		    vrms_starts_with(vrms_field_text(item, "name"), "nbd+unix:")) {
			return vrms_error_set(
			    task->error, -EBUSY,
			    "%s could not start on another host, because its disk %s "
			    "still reads from a server on this one; complete the copy "
			    "as vrms-backup(8) says under \"boot\", or use --force",
			    name, vrms_field_text(item, "target"));
		}
	}
	return rc;
}

static int read_imported(struct vrms_task *task, struct vrms_new_vm *new_vm, json_t **ret_info)
{
	const struct vrms_managed_vm *old = new_vm->imported;

	if (task->cib == NULL || old->id != NULL) {
		return vrms_error_set(task->error, -EINVAL, "%s: %s", old->name,
				      old->id != NULL ? "the VM is a resource already"
						      : "no cluster runs here that could take it");
	}
	int rc = vrms_managed_vm_check_host(task, old);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_hosts_ask(task, old, NULL, VRMS_REQUEST("look"), ret_info);
	if (rc < 0) {
		return rc;
	}
	if (vrms_field_true(*ret_info, "saved") || vrms_field_int(*ret_info, "snapshots") > 0) {
		return vrms_error_set(
		    task->error, -EBUSY,
		    "libvirt has saved memory or snapshots of %s, which a cluster would lose: "
		    "start it, or delete them (virsh snapshot-delete)",
		    old->name);
	}
	rc = refuse_served(task, old->name, vrms_field_text(*ret_info, "live"));
	if (rc < 0) {
		return rc;
	}
	vrms_vm_options(task)->no_start = vrms_managed_vm_is(old, "stopped");
	return vrms_xml_edit_open(&new_vm->definition, vrms_field_text(*ret_info, "definition"),
				  old->name, task->error);
}

int vrms_new_vm_adopt(struct vrms_task *task)
{
	struct vrms_new_vm new_vm VRMS_CLEANUP(vrms_new_vm_done) = {
	    .plan = vrms_task_own(task, json_object())};
	json_t *info = NULL;
	int rc = vrms_managed_vm_open(task, &new_vm.imported);

	if (rc < 0) {
		return rc;
	}
	rc = read_imported(task, &new_vm, &info);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_new_vm_check(task, &new_vm);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_new_vm_make_disks(task, &new_vm);
	if (rc < 0) {
		return rc;
	}
	rc = create_for_import(task, &new_vm);
	if (rc < 0) {
		return rc;
	}
	/* libvirt deletes the TPM's state when a transient domain ends, unless the definition says
	 * to keep it.  Such a domain stays defined here, and the agent undefines it before its next
	 * start. */
	if (vrms_field_true(info, "persistent") && !new_vm.definition.domain->loses_tpm_state &&
	    vrms_hosts_act(task, new_vm.imported, "undefine") < 0) {
		VRMS_SAY(task, "libvirt's own definition stays; never start it by virsh: %s",
			 task->error->text);
	}
	vrms_new_vm_report(task, &new_vm);
	return 0;
}
