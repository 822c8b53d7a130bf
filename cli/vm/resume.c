/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/resume.h"

#include "cli/domain/requests.h"

enum { RESUME_POLL_MS = 250, RESUME_POLLS = 12 };

/* A guest takes a moment to wake, and one whose disk still fails takes a moment to pause again. */
static int await_resumed(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	json_t *answer = NULL;

	for (int i = 0; i < RESUME_POLLS; i++) {
		int rc = vrms_task_sleep(task, RESUME_POLL_MS);

		if (rc < 0) {
			return rc;
		}
		rc = vrms_hosts_ask(task, vm, vm->host, VRMS_REQUEST("state"), &answer);
		vm->state = vrms_hosts_state(answer);
		if (rc < 0 || vrms_managed_vm_is(vm, "running")) {
			return rc;
		}
	}
	return vrms_error_set(task->error, VRMS_TASK_NOT_SO, "%s was resumed, but it is %s",
			      vm->name,
			      json_string_value(json_object_get(answer, "illness")) ?: vm->state);
}

int vrms_resume_domain(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	json_t *answer = NULL;
	int rc = vrms_hosts_ask(task, vm, vm->host, VRMS_REQUEST("state"), &answer);

	if (rc < 0) {
		return vrms_error_wrap(task->error, rc, "%s", vm->name);
	}
	vm->state = vrms_hosts_state(answer);
	if (vrms_managed_vm_is(vm, "running") || vrms_managed_vm_is(vm, "stopped")) {
		return 0;
	}
	if (task->options.dry_run) {
		return vrms_hosts_act(task, vm,
				      vrms_field_true(answer, "sleeps") ? "dompmwakeup" : "resume");
	}
	rc = vrms_hosts_act(task, vm, "resume");
	return rc < 0 ? rc : await_resumed(task, vm);
}
