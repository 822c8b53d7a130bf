/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/stray.h"

#include "cli/domain/disk_guard.h"
#include "cli/vm/preview.h"
#include "cluster/gather.h"
#include "pacemaker/cib_off.h"

static bool is_stopped_resource(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	vrms_managed_vm_locate(task, vm);
	return vm->id != NULL && vm->host == NULL;
}

/* If a probe or a stop is outstanding on its host, Pacemaker finds the domain by itself. */
static bool is_stray(struct vrms_task *task, struct vrms_managed_vm *vm, const json_t *domain)
{
	if (domain == NULL || !is_stopped_resource(task, vm)) {
		return false;
	}
	int node = vrms_cib_find_node(task->cib, vrms_field_text(domain, "host"));
	int resource = vrms_managed_vm_resource(task, vm);

	return node < 0 || resource < 0 ||
	       vrms_cib_check_stopped_on(task->cib, resource, node, NULL) != -EAGAIN;
}

bool vrms_stray_is_possible(struct vrms_task *task, struct vrms_managed_vm *first)
{
	while (first != NULL && !is_stopped_resource(task, first)) {
		first = first->next_selected;
	}
	return first != NULL;
}

/* Sets strays to {resource: domain}.  A resource has to be stopped both before and after the hosts
 * answer, because Pacemaker may start or stop it meanwhile. */
static int find_all(struct vrms_task *task, json_t *strays, json_t *inactive)
{
	const json_t *active = vrms_active_domains(task, NULL, inactive);

	for (struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		if (is_stopped_resource(task, at)) {
			json_object_set(strays, at->id, json_object_get(active, at->name));
		}
	}
	int rc = json_object_size(strays) == 0 ? 0 : vrms_task_refresh(task);

	for (struct vrms_managed_vm *at = task->vms; rc == 0 && at != NULL; at = at->next) {
		if (!is_stray(task, at, json_object_get(strays, at->id))) {
			json_object_del(strays, at->id);
		}
	}
	return rc;
}

/* chosen is the host on which Pacemaker would start the VM, or "". */
static int check_take_over(struct vrms_task *task, const struct vrms_managed_vm *vm,
			   const json_t *domain, const char *chosen)
{
	/* The command goes on to make room for a selected VM that has no host. */
	if (chosen[0] == '\0' && !vm->is_selected) {
		return 0;
	}
	if (!vrms_field_is(domain, "host", chosen)) {
		return vrms_error_wrap(task->error, vrms_managed_vm_refuse_domain(task, vm, domain),
				       "a second copy could start");
	}
	if (vrms_managed_vm_other_disk(vm, domain) != NULL) {
		return vrms_managed_vm_refuse_domain(task, vm, domain);
	}
	return 0;
}

/* A booted VM leaves its definition behind.  It may have been given up, so this is no refusal. */
static void note_other_disks(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     const json_t *inactive)
{
	VRMS_EACH (domain, inactive) {
		const char *disk =
		    vm->id != NULL && vm->disks != NULL && vrms_field_is(domain, "name", vm->name)
			? vrms_managed_vm_other_disk(vm, domain)
			: NULL;

		if (disk != NULL) {
			VRMS_SAY(task,
				 "%s starts without the disk '%s', which libvirt's definition on "
				 "%s has; see vrms_failures(7)",
				 vm->name, disk, vrms_field_text(domain, "host"));
		}
	}
}

int vrms_stray_check_start(struct vrms_task *task, struct vrms_managed_vm *first,
			   const struct vrms_deltas *deltas)
{
	json_t *strays = vrms_task_own(task, json_object());
	json_auto_t *inactive = json_array();
	int rc = vrms_stray_is_possible(task, first) ? find_all(task, strays, inactive) : 0;

	for (const struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		note_other_disks(task, at, inactive);
	}
	if (rc < 0 || json_object_size(strays) == 0) {
		return rc;
	}
	const char *cib = task->cib_text, *unchanged = task->cib_text;

	rc = vrms_preview_simulate(task, NULL, &unchanged);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_preview_simulate(task, deltas, &cib);
	for (const struct vrms_managed_vm *at = task->vms; rc == 0 && at != NULL; at = at->next) {
		const json_t *domain = json_object_get(strays, at->id);

		/* A refusal would not prevent a start that Pacemaker makes anyway. */
		if (domain != NULL &&
		    (at->is_selected || vrms_preview_host(task, unchanged, at->id)[0] == '\0')) {
			rc =
			    check_take_over(task, at, domain, vrms_preview_host(task, cib, at->id));
		}
	}
	return rc;
}

int vrms_stray_check_stop(struct vrms_task *task)
{
	json_t *strays = vrms_task_own(task, json_object());
	int rc = find_all(task, strays, NULL);

	for (const struct vrms_managed_vm *at = task->vms; rc == 0 && at != NULL; at = at->next) {
		const json_t *domain = json_object_get(strays, at->id);

		if (at->is_selected && domain != NULL) {
			vrms_managed_vm_refuse_domain(task, at, domain);
			return VRMS_TASK_NOT_SO;
		}
	}
	return rc;
}

int vrms_command_find_domain(const struct vrms_call *call, struct vrms_error *error)
{
	json_auto_t *request =
	    json_pack("{ss ss ss*}", "verb", "state", "name", call->argv[0], "uri", call->argv[2]);
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};
	int rc = vrms_gather(&(struct vrms_question){"vm", request, VRMS_DOMAINS_ASK_MS}, &replies,
			     error);

	VRMS_EACH_REPLY (reply, &replies) {
		const json_t *answer = reply->answer;
		/* An older release gives no UUID. */
		bool is_same = strcmp(call->argv[1], "any") == 0 ||
			       !vrms_field_has(answer, "uuid") ||
			       vrms_field_is(answer, "uuid", call->argv[1]);

		if (is_same && !reply->is_self && vrms_field_has(answer, "state") &&
		    !vrms_field_is(answer, "state", "stopped")) {
			puts(reply->host);
			break;
		}
	}
	return rc;
}
