/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/disk_guard.h"

#include <errno.h>

#include "cli/domain/hosts.h"
#include "common/clock.h"
#include "common/field.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_off.h"

static int check_stopped_resource(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	int resource = vrms_managed_vm_resource(task, vm);

	if (resource < 0 || vm->host != NULL) {
		return 0;
	}
	return vrms_cib_has_quorum(task->cib, true)
		   ? vrms_cib_check_off(task->cib, resource, task->error)
		   : vrms_error_set(task->error, -ENOTCONN,
				    "%s may run elsewhere: this partition has no quorum", vm->name);
}

static int await_known_state(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, VRMS_CIB_OFF_WAIT_MS);
	int rc;

	vrms_managed_vm_locate(task, vm);
	while ((rc = check_stopped_resource(task, vm)) == -EAGAIN &&
	       !vrms_deadline_has_passed(&deadline)) {
		rc = vrms_task_sleep(task, VRMS_CIB_OFF_POLL_MS)
			 ?: vrms_managed_vm_refresh(task, vm);
		if (rc < 0) {
			return rc;
		}
	}
	return rc;
}

/* A host that only votes needs no libvirt.  A command may ask several times, but says this once. */
static void note_unchecked(struct vrms_task *task, const char *host)
{
	int node = task->cib == NULL ? VRMS_CIB_NONE : vrms_cib_find_node(task->cib, host);
	const char *text = vrms_task_text(
	    task,
	    "libvirt on %s does not answer, so a VM that was started there by hand is not seen",
	    host);

	VRMS_EACH (note, json_object_get(task->report, "notes")) {
		if (strcmp(json_string_value(note) ?: "", text) == 0) {
			return;
		}
	}
	if (node >= 0 && !vrms_cib_only_votes(task->cib, node)) {
		vrms_task_print(task, "notes", "%s", text);
	}
}

json_t *vrms_active_domains(struct vrms_task *task, json_t *inactive)
{
	json_t *active = vrms_task_own(task, json_object());
	const struct vrms_replies replies =
	    vrms_hosts_ask_reachable(task, json_pack("{ss si}", "verb", "domains", "timeout_ms",
						     VRMS_DOMAINS_ASK_MS));

	VRMS_EACH_REPLY (reply, &replies) {
		if (reply->failure != NULL) {
			note_unchecked(task, reply->host);
		}
		VRMS_EACH (row, json_object_get(reply->answer, "domains")) {
			const char *name = vrms_field_text(row, "name");

			vrms_field_set_text(row, "host", reply->host);
			if (vrms_field_is(row, "state", "stopped")) {
				json_array_append(inactive, row);
			} else if (!vrms_field_has(active, name)) {
				json_object_set(active, name, row);
			}
		}
	}
	return active;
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
	const json_t *domain = json_object_get(vrms_active_domains(task, NULL), vm->name);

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
	return vrms_managed_vm_check_no_domain(task, vm);
}
