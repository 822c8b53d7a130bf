/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/unfinished.h"

#include <errno.h>

#include "cli/domain/hosts.h"
#include "common/field.h"
#include "hypervisor/records/move_record.h"
#include "hypervisor/records/restore_record.h"

static struct vrms_format find_restore(struct vrms_task *task, const struct vrms_managed_vm *vm,
				       const struct vrms_xml_edit *definition)
{
	json_t *info = NULL;

	if (vm->id != NULL) {
		return vrms_format("%s",
				   vrms_cib_param(task->cib, vrms_managed_vm_resource(task, vm),
						  VRMS_CIB_NONE, VRMS_RESTORE_PARAM)
				       ?: "");
	}
	if (definition != NULL) {
		return vrms_restore_record_find(definition->text);
	}
	/* The command itself reports a libvirt that does not answer. */
	if (vrms_managed_vm_is(vm, "stopped") &&
	    vrms_hosts_ask(task, vm, vm->host, VRMS_REQUEST("look"), &info) < 0) {
		vrms_error_clear(task->error);
	}
	return vrms_restore_record_find(vrms_field_text(info, "definition"));
}

struct vrms_unfinished vrms_unfinished_find(struct vrms_task *task,
					    const struct vrms_managed_vm *vm,
					    const struct vrms_xml_edit *definition)
{
	struct vrms_unfinished work = {find_restore(task, vm, definition),
				       definition == NULL
					   ? NULL
					   : vrms_move_record_find(definition->root)};

	work.text = vrms_restore_record_explain(work.restore.text);
	if (work.text.text[0] == '\0' && work.move != NULL) {
		work.text = vrms_format("%s; \"vrms vm move-disk %s\" finishes that",
					vrms_move_record_explain(work.move).text,
					vrms_format_argument(vm->name).text);
	}
	return work;
}

int vrms_unfinished_refuse(struct vrms_task *task, const struct vrms_managed_vm *vm,
			   const struct vrms_xml_edit *definition)
{
	const struct vrms_unfinished work = vrms_unfinished_find(task, vm, definition);
	int rc = vrms_restore_record_refuse(vm->name, work.restore.text, task->error);

	if (rc == 0 && work.move != NULL) {
		return vrms_error_set(task->error, -EBUSY, "%s", work.text.text);
	}
	return rc;
}
