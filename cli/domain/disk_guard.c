/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/disk_guard.h"

#include <errno.h>

#include "cli/domain/hosts.h"
#include "cli/domain/unfinished.h"
#include "common/field.h"
#include "pacemaker/cib_off.h"

/* Only a sleep that is longer than zero obeys --timeout. */
static int on_wait(void *task)
{
	return vrms_task_sleep(task, 1);
}

/* The state of a VM that Pacemaker runs is known too. */
static int await_known_state(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	const struct vrms_off_guard guard = {vm->name, vm->id, .on_wait = on_wait, .context = task};
	int rc = vrms_off_check_cib(guard, &task->cib_text, &task->cib, task->error);

	vrms_managed_vm_locate(task, vm);
	return rc == -EREMOTE && vm->host != NULL ? 0 : rc;
}

json_t *vrms_active_domains(struct vrms_task *task, const struct vrms_managed_vm *vm,
			    json_t *inactive)
{
	const struct vrms_vm_hosts hosts = vrms_hosts_reachable(task, vm);
	json_auto_t *notes = json_array();
	json_t *active = vrms_off_find_domains(&hosts, NULL, NULL, inactive, notes);

	VRMS_EACH (note, notes) {
		const char *text = json_string_value(note);

		/* A command may ask several times, but names a silent host once. */
		if (!vrms_field_lists(json_object_get(task->report, "notes"), text)) {
			VRMS_SAY(task, "%s", text);
		}
	}
	return vrms_task_own(task, active);
}

const char *vrms_managed_vm_other_disk(const struct vrms_managed_vm *vm, const json_t *domain)
{
	VRMS_EACH_MEMBER (path, format, json_object_get(domain, "disks")) {
		if (path[0] != '\0' && !vrms_field_has(vm->disks, path) &&
		    !vrms_field_has(json_object_get(domain, "read_only_disks"), path)) {
			return path;
		}
	}
	return NULL;
}

int vrms_managed_vm_refuse_domain(struct vrms_task *task, const struct vrms_managed_vm *vm,
				  const json_t *domain)
{
	const char *disk = vrms_managed_vm_other_disk(vm, domain);
	const char *advice =
	    disk == NULL ? "shut it down there with virsh"
			 : vrms_task_text(task,
					  "the resource would start without its disk '%s', and "
					  "vrms_failures(7) says how to keep that",
					  disk);

	return vrms_error_set(task->error, -EBUSY,
			      "%s runs on %s, although Pacemaker takes it for stopped; %s",
			      vm->name, vrms_field_text(domain, "host"), advice);
}

int vrms_managed_vm_check_no_domain(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	if (vm->id == NULL || vm->host != NULL) {
		return 0;
	}
	const json_t *domain = json_object_get(vrms_active_domains(task, vm, NULL), vm->name);

	return domain == NULL ? 0 : vrms_managed_vm_refuse_domain(task, vm, domain);
}

int vrms_managed_vm_check_disks(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	if (vm->id != NULL) {
		int rc = await_known_state(task, vm);

		return rc < 0 ? rc : vrms_managed_vm_check_no_domain(task, vm);
	}
	if (task->why_outdated != NULL) {
		return vrms_error_set(
		    task->error, -ENOTCONN,
		    "%s may have become a VM of the cluster, so its disks are left alone: %s",
		    vm->name, task->why_outdated);
	}
	return vrms_managed_vm_check_host(task, vm);
}

uint64_t vrms_managed_vm_sum_calls(const struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	return vrms_cib_sum_calls(task->cib, vrms_managed_vm_resource(task, vm));
}

int vrms_managed_vm_check_stayed_off(struct vrms_task *task, struct vrms_managed_vm *vm,
				     uint64_t calls)
{
	int rc = vrms_managed_vm_refresh(task, vm);

	if (rc < 0) {
		return rc;
	}
	if (!vrms_managed_vm_is(vm, "stopped") || vrms_managed_vm_sum_calls(task, vm) != calls) {
		return vrms_error_set(task->error, -EBUSY,
				      "%s was started or probed while its disks were copied",
				      vm->name);
	}
	rc = vrms_unfinished_refuse(task, vm, NULL);
	return rc < 0 ? rc : vrms_managed_vm_check_no_domain(task, vm);
}
