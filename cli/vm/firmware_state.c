/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm firmware-state". */
#include "cluster/firmware_state.h"
#include "cli/vm/commands.h"

int vrms_work_firmware_state(struct vrms_task *task)
{
	struct vrms_managed_vm *vm = NULL;
	struct vrms_firmware_files files;
	struct vrms_error doubt = {""};
	int rc = vrms_managed_vm_open(task, &vm);

	if (rc < 0) {
		return rc;
	}
	if (!vrms_firmware_files_load(vm->config, &files)) {
		return vrms_error_set(task->error, -ENOENT,
				      "the cluster keeps no firmware state of %s", vm->name);
	}
	if (vm->host != NULL) {
		return vrms_error_set(task->error, -EBUSY, "%s runs on %s: stop it first", vm->name,
				      vm->host);
	}
	vrms_interrupt_defer();
	rc = vrms_firmware_fetch(&files,
				 vrms_vm_options(task)->force ? VRMS_FIRMWARE_FORCE
							      : VRMS_FIRMWARE_READ,
				 &doubt, task->error);
	if (rc == 0) {
		vrms_task_print(task, "results", "%s: this host's firmware state %s%s", vm->name,
				doubt.text[0] == '\0' ? "is current" : "may be blank or old: ",
				doubt.text);
	}
	return rc;
}
