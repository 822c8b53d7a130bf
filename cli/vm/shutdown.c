/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/shutdown.h"

#include "cli/domain/hosts.h"
#include "cli/domain/explain.h"
#include "cli/vm/preview.h"
#include "hypervisor/domain_xml.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_start_order.h"

enum {
	POLL_MS = 250,
	/* libvirt may wait for the guest agent, and goes on with the request after this time-out.
	 */
	REQUEST_MS = 2000,
	/* A guest that is still in its firmware misses the first request. */
	ASK_AGAIN_MS = 10000,
	HOLD_SPARE_MS = 120000, /* shorter than CYCLE_SPARE_MS in restart.c */
};

/* ---- which guests */

/* These parameters change what the agent's stop does with a running guest. */
static bool needs_agent(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	static const char *const names[] = {"force_stop", "snapshot", "shutdown_mode",
					    "save_config_on_stop", "sync_config_on_stop"};

	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		const char *value = vrms_hosts_param(task, vm, names[i]) ?: "";

		if (value[0] != '\0' && vrms_cib_is_true(value, true)) {
			return true;
		}
	}
	return false;
}

/* A constraint of --after has no effect unless both of its VMs are stopped. */
static bool is_idle_order(const struct vrms_task *task, const xmlNode *order)
{
	int selected = 0;

	for (const struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		selected +=
		    at->is_selected && at->id != NULL &&
		    (vrms_xml_has(order, "first", at->id) || vrms_xml_has(order, "then", at->id));
	}
	return selected < 2 && vrms_cib_edit_begins(order, VRMS_CIB_AFTER_PREFIX) &&
	       vrms_xml_has(order, "kind", "Optional");
}

/* Whether Pacemaker stops the VM in an order with other resources.  It does not wait for a resource
 * in maintenance, so it could stop the storage below a guest that is still shutting down. */
static bool is_ordered(const struct vrms_task *task, int resource)
{
	const struct vrms_cib *cib = task->cib;
	const struct vrms_cib_resource *own = vrms_cib_resource(cib, resource);

	if (vrms_cib_meta(cib, resource, "remote-node") != NULL ||
	    (own->parent >= 0 &&
	     (resource > own->parent + 1 || vrms_xml_next(own->element, "primitive") != NULL))) {
		return true;
	}
	VRMS_XML_FOR_EACH (order, vrms_cib_section(cib, "constraints"), "rsc_order") {
		if (vrms_explain_applies_to(cib, order, resource) && !is_idle_order(task, order)) {
			return true;
		}
	}
	return false;
}

static bool can_shut_down(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	int resource = vrms_managed_vm_resource(task, vm);

	return resource >= 0 && vm->uuid != NULL && vrms_managed_vm_is(vm, "running") &&
	       strcmp(vrms_cib_resource(task->cib, resource)->type, "Xen") != 0 &&
	       vrms_cib_is_managed(task->cib, resource, vrms_cib_host(task->cib, resource)) &&
	       !needs_agent(task, vm) && !is_ordered(task, resource);
}

static int64_t stop_timeout_ms(const struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	return vrms_cib_op(task->cib, vrms_managed_vm_resource(task, vm), "stop").timeout_ms;
}

int vrms_shutdown_begin(struct vrms_task *task, struct vrms_managed_vm *first,
			struct vrms_deltas *deltas)
{
	bool has_holds = false;

	for (struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		at->shutdown = (struct vrms_managed_vm_shutdown){
		    .is_held = !task->options.dry_run && can_shut_down(task, at)};
		has_holds = has_holds || at->shutdown.is_held;
	}
	if (!has_holds) {
		return vrms_preview_commit(task, deltas);
	}
	/* With the holds in the CIB, the scheduler would not show what the stop leads to. */
	int rc = vrms_preview_confirm(task, deltas);

	if (rc < 0) {
		vrms_deltas_done(deltas);
		return rc;
	}
	for (struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		if (at->shutdown.is_held) {
			int64_t hold_ms = stop_timeout_ms(task, at) + HOLD_SPARE_MS;

			VRMS_DELTA(deltas, HOLD, at->id, at->host,
				   .until = vrms_task_date(task, hold_ms));
		}
	}
	return vrms_preview_commit_confirmed(task, deltas);
}

/* ---- one guest */

/* Until Pacemaker has cancelled the monitor, a guest that goes off would count as failed. */
static bool is_monitored(const struct vrms_cib *cib, int resource, int node)
{
	VRMS_XML_FOR_EACH (op, vrms_cib_history(cib, resource, node), "lrm_rsc_op") {
		if (!vrms_xml_has(op, "interval", "0") &&
		    strstr(vrms_xml_get(op, "id") ?: "", "_last_failure_0") == NULL) {
			return true;
		}
	}
	return false;
}

static bool has_unnamed_disk(const struct vrms_managed_vm *vm, const char *live)
{
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	int rc = vrms_domain_xml_parse(live, strlen(live), "libvirt", &xml, NULL);

	for (size_t i = 0; rc == 0 && i < xml->drive_count; i++) {
		if (!xml->drives[i].is_readonly &&
		    !vrms_field_has(vm->disks, xml->drives[i].path)) {
			return true;
		}
	}
	return false;
}

/* libvirt turns the shutdown of a domain with on_poweroff=restart into a reboot
 * (qemuDomainShutdownFlags()); only the agent changes that setting first.  The agent also has to
 * see an external snapshot that was taken after the last monitor. */
static bool domain_needs_agent(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	json_t *info = NULL;

	return vrms_hosts_ask(task, vm, vm->host, VRMS_REQUEST("look"), &info) < 0 ||
	       strstr(vrms_field_text(info, "live"), "<on_poweroff>restart") != NULL ||
	       has_unnamed_disk(vm, vrms_field_text(info, "live"));
}

/* Returns false when libvirt has refused the request. */
static bool request_shutdown(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	if (vrms_managed_vm_is(vm, "paused") && vrms_hosts_act(task, vm, "resume") < 0) {
		return false;
	}
	int64_t began_ms = vrms_task_elapsed_ms(task);

	vm->shutdown.ask_at_ms = began_ms + ASK_AGAIN_MS;
	return vrms_hosts_ask(task, vm, vm->host,
			      json_pack("{ss si}", "verb", "shutdown", "timeout_ms", REQUEST_MS),
			      NULL) == 0 ||
	       vrms_task_elapsed_ms(task) - began_ms >= REQUEST_MS;
}

/* Takes the next step with a guest.  Returns false when the rest is up to Pacemaker. */
static bool advance(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	struct vrms_managed_vm_shutdown *shutdown = &vm->shutdown;
	int resource = vrms_managed_vm_resource(task, vm);

	vrms_managed_vm_locate(task, vm);
	int node = vrms_cib_find_node(task->cib, vm->host);

	if (resource < 0 || !vrms_managed_vm_is(vm, "running") ||
	    vrms_cib_is_managed(task->cib, resource, node) ||
	    vrms_cib_node(task->cib, node)->is_leaving) {
		return false;
	}
	if (is_monitored(task->cib, resource, node)) {
		return true;
	}
	if (vrms_hosts_act(task, vm, "state") < 0 || vrms_managed_vm_is(vm, "stopped") ||
	    vrms_managed_vm_is(vm, "failed") || vrms_managed_vm_is(vm, "waiting")) {
		return false;
	}
	int64_t now_ms = vrms_task_elapsed_ms(task);

	if (shutdown->destroy_at_ms == 0) {
		shutdown->destroy_at_ms = now_ms + stop_timeout_ms(task, vm);
		return !domain_needs_agent(task, vm) && request_shutdown(task, vm);
	}
	if (now_ms >= shutdown->destroy_at_ms) {
		if (vrms_hosts_act(task, vm, "destroy") == 0) {
			VRMS_SAY(task,
				 "%s did not shut down within its stop time-out, and was "
				 "switched off",
				 vm->name);
		}
		return false;
	}
	if (now_ms >= shutdown->ask_at_ms) {
		(void)request_shutdown(task, vm); /* A guest that is going down may refuse. */
	}
	return true;
}

/* ---- all of them */

static const struct vrms_managed_vm *first_held(const struct vrms_managed_vm *at)
{
	while (at != NULL && !at->shutdown.is_held) {
		at = at->next_selected;
	}
	return at;
}

/* Takes the next step with each held guest, and removes the hold of those that are finished.  With
 * `all` it only removes every hold. */
static int release(struct vrms_task *task, struct vrms_managed_vm *first, bool all)
{
	struct vrms_deltas deltas = {0};

	for (struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		if (!at->shutdown.is_held || (!all && advance(task, at))) {
			continue;
		}
		at->shutdown.is_held = false;
		if (vrms_managed_vm_resource(task, at) >= 0) {
			VRMS_DELTA(&deltas, UNHOLD, at->id);
		}
		vrms_managed_vm_locate(task, at);
	}
	return vrms_commit(task, &deltas);
}

static int await_guests(struct vrms_task *task, struct vrms_managed_vm *first)
{
	while (first_held(first) != NULL) {
		const char *name = first_held(first)->name;

		vrms_task_progress(task, "%s: shutting down", name);
		int rc = vrms_task_refresh(task);

		if (rc < 0) {
			return rc;
		}
		rc = release(task, first, false);

		if (rc < 0 || first_held(first) == NULL) {
			return rc;
		}
		rc = vrms_task_sleep(task, POLL_MS);
		if (rc < 0) {
			return vrms_error_wrap(task->error, rc, "Pacemaker goes on stopping %s",
					       name);
		}
	}
	return 0;
}

int vrms_shutdown_finish(struct vrms_task *task, struct vrms_managed_vm *first, int earlier_rc)
{
	int rc = earlier_rc < 0 ? earlier_rc : await_guests(task, first);

	if (rc == 0) {
		return 0;
	}
	const struct vrms_error reason = *task->error;

	if (release(task, first, true) < 0) {
		VRMS_SAY(task,
			 "%s; Pacemaker takes over when the resource's maintenance has expired",
			 task->error->text);
	}
	*task->error = reason;
	return rc;
}
