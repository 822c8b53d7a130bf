/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/shutdown.h"

#include <sys/param.h>

#include "cli/domain/hosts.h"
#include "cli/domain/explain.h"
#include "cli/planning/batch_turn.h"
#include "cli/vm/preview.h"
#include "common/alloc.h"
#include "common/units.h"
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
	HOLD_SPARE_MS = 120000,
	CYCLE_SPARE_MS = 300000, /* A restart's constraints outlast the stops and the holds. */
	RENEW_MS = 60000,
	WRITTEN_MS = 5000,
};

/* ---- which guests */

static const struct vrms_managed_vm *first_held(const struct vrms_managed_vm *at)
{
	while (at != NULL && !at->shutdown.is_held) {
		at = at->next_selected;
	}
	return at;
}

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

/* The command keeps the order of --after itself.  A clone below the VM, such as its storage, goes
 * on running on the host. */
static bool is_harmless_order(const struct vrms_cib *cib, const xmlNode *order)
{
	int first = vrms_cib_find_resource(cib, vrms_xml_get(order, "first"));

	return (vrms_cib_edit_begins(order, VRMS_CIB_AFTER_PREFIX) &&
		vrms_xml_has(order, "kind", "Optional")) ||
	       (first >= 0 && vrms_cib_resource(cib, first)->kind == VRMS_CIB_CLONE);
}

/* Whether Pacemaker stops the VM in an order with other resources.  It does not wait for a resource
 * in maintenance, so it could stop the storage below a guest that is still shutting down. */
static bool is_ordered(const struct vrms_cib *cib, int resource)
{
	const struct vrms_cib_resource *own = vrms_cib_resource(cib, resource);

	if (own->parent >= 0 &&
	    (resource > own->parent + 1 || vrms_xml_next(own->element, "primitive") != NULL)) {
		return true;
	}
	VRMS_XML_FOR_EACH (order, vrms_cib_section(cib, "constraints"), "rsc_order") {
		if (vrms_explain_applies_to(cib, order, resource) &&
		    !is_harmless_order(cib, order)) {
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
	       vrms_cib_meta(task->cib, resource, "remote-node") == NULL && !needs_agent(task, vm);
}

/* Adds `later` to the lists of the VMs that start before the resource.  NULL stands for a resource
 * that only Pacemaker can stop, which therefore has to stop those VMs too. */
static void note_later(struct vrms_task *task, struct vrms_managed_vm *first, int resource,
		       struct vrms_managed_vm *later)
{
	bool *is_earlier VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_cib_earlier(task->cib, resource));
	size_t count = (size_t)vrms_cib_resource_count(task->cib);

	for (struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		struct vrms_managed_vm_shutdown *shutdown = &at->shutdown;

		if (!shutdown->is_held || !is_earlier[vrms_managed_vm_resource(task, at)]) {
			continue;
		}
		/* In a circle, each VM would wait for the others. */
		if (later == NULL || is_earlier[resource]) {
			shutdown->is_held = false;
			continue;
		}
		shutdown->later =
		    shutdown->later ?: vrms_task_adopt(task, vrms_xcalloc(count, sizeof(later)));
		shutdown->later[shutdown->later_count++] = later;
	}
}

/* Chooses the guests that the command shuts down itself, and returns whether there are any. */
static bool choose(struct vrms_task *task, struct vrms_managed_vm *first, bool has_whole_site)
{
	for (struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		at->shutdown = (struct vrms_managed_vm_shutdown){
		    .is_held = !task->options.dry_run && can_shut_down(task, at) &&
			       (has_whole_site ||
				!is_ordered(task->cib, vrms_managed_vm_resource(task, at))),
		    .written_bytes = -1};
	}
	for (struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		int resource = vrms_managed_vm_resource(task, at);

		if (resource >= 0 && !vrms_managed_vm_is(at, "stopped")) {
			note_later(task, first, resource, at->shutdown.is_held ? at : NULL);
		}
	}
	for (int i = 0; has_whole_site && i < vrms_cib_resource_count(task->cib); i++) {
		if (vrms_cib_resource(task->cib, i)->kind == VRMS_CIB_PRIMITIVE &&
		    !vrms_cib_is_vm(task->cib, i) && vrms_cib_host(task->cib, i) >= 0) {
			note_later(task, first, i, NULL);
		}
	}
	return first_held(first) != NULL;
}

static int64_t stop_timeout_ms(const struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	return vrms_cib_op(task->cib, vrms_managed_vm_resource(task, vm), "stop").timeout_ms;
}

static void add_holds(struct vrms_task *task, const struct vrms_managed_vm *first,
		      struct vrms_deltas *deltas)
{
	for (const struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		if (at->shutdown.is_held) {
			int64_t hold_ms = stop_timeout_ms(task, at) + HOLD_SPARE_MS;

			VRMS_DELTA(deltas, HOLD, at->id, at->host,
				   .until = vrms_task_date(task, hold_ms));
		}
	}
}

static void tell_of_time_limits(struct vrms_task *task, const struct vrms_managed_vm *first)
{
	for (const struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		if (!at->shutdown.is_held && !task->options.dry_run && can_shut_down(task, at)) {
			VRMS_SAY(task,
				 "%s has to stop in an order with other resources, so it gets only "
				 "its stop time-out of %s",
				 at->name, vrms_units_span(stop_timeout_ms(task, at)).text);
		}
	}
}

int vrms_shutdown_begin(struct vrms_task *task, struct vrms_managed_vm *first,
			struct vrms_deltas *deltas)
{
	bool holds = choose(task, first, false);

	tell_of_time_limits(task, first);
	if (!holds) {
		return vrms_preview_commit(task, deltas);
	}
	/* With the holds in the CIB, the scheduler would not show what the stop leads to. */
	int rc = vrms_preview_confirm(task, deltas);

	if (rc < 0) {
		vrms_deltas_done(deltas);
		return rc;
	}
	add_holds(task, first, deltas);
	return vrms_preview_commit_confirmed(task, deltas);
}

void vrms_shutdown_add_cycle(struct vrms_task *task, const struct vrms_managed_vm *first,
			     struct vrms_deltas *deltas)
{
	int64_t stop_ms = 0;

	for (const struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		stop_ms += vrms_managed_vm_resource(task, at) < 0 ? 0 : stop_timeout_ms(task, at);
	}
	const char *until = vrms_task_date(task, stop_ms + CYCLE_SPARE_MS);

	for (const struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		if (at->next_host != NULL) {
			VRMS_DELTA(deltas, OFF, at->id, .until = until);
			VRMS_DELTA(deltas, MOVE, at->id, at->next_host, .until = until);
		}
	}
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

/* A guest that has written to a disk, or waits for its storage, gets its whole stop time-out again.
 */
static void follow_writes(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	struct vrms_managed_vm_shutdown *shutdown = &vm->shutdown;
	json_t *answer = NULL;

	if (vrms_hosts_ask(task, vm, vm->host,
			   json_pack("{ss si}", "verb", "written", "timeout_ms", WRITTEN_MS),
			   &answer) < 0) {
		return;
	}
	bool waits = vrms_field_true(answer, "lacks_storage");
	int64_t bytes = waits ? shutdown->written_bytes : vrms_field_int(answer, "bytes");

	if (waits || (shutdown->written_bytes >= 0 && bytes != shutdown->written_bytes)) {
		shutdown->destroy_at_ms = vrms_task_elapsed_ms(task) + stop_timeout_ms(task, vm);
	}
	shutdown->written_bytes = bytes;
}

/* Returns false when the guest's time is over. */
static bool keep_asking(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	struct vrms_managed_vm_shutdown *shutdown = &vm->shutdown;
	int64_t now_ms = vrms_task_elapsed_ms(task), taken_ms = now_ms - shutdown->began_ms;

	if (now_ms < shutdown->ask_at_ms && now_ms < shutdown->destroy_at_ms) {
		return true;
	}
	follow_writes(task, vm);
	bool writes = now_ms < shutdown->destroy_at_ms;

	if (!writes || taken_ms >= MAX(VRMS_SHUTDOWN_MS_MAX, stop_timeout_ms(task, vm))) {
		if (vrms_hosts_act(task, vm, "destroy") == 0) {
			shutdown->is_off = true;
			shutdown->was_cut = writes;
			VRMS_SAY(task, "%s did not shut down within %s, and was switched off",
				 vm->name, writes ? "an hour" : "its stop time-out");
		}
		return false;
	}
	if (!shutdown->is_slow && taken_ms >= stop_timeout_ms(task, vm)) {
		shutdown->is_slow = true;
		VRMS_SAY(task,
			 "%s has not shut down yet, and gets up to an hour while it writes to its "
			 "disks; \"vrms vm stop --force %s\" ends that",
			 vm->name, vm->name);
	}
	(void)request_shutdown(task, vm); /* A guest that is going down may refuse. */
	return true;
}

/* An I/O error during the shutdown, or during the wait for its turn, only pauses a guest. */
static int read_state(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	json_t *answer = NULL;
	int rc = vrms_hosts_ask(task, vm, vm->host, VRMS_REQUEST("state"), &answer);

	if (rc == 0) {
		vm->shutdown.has_io_error =
		    (vm->shutdown.destroy_at_ms != 0 || vm->shutdown.later_count > 0) &&
		    vrms_field_true(answer, "io_error");
		vm->state = vm->shutdown.has_io_error ? "paused" : vrms_hosts_state(answer);
	}
	return rc;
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
	for (size_t i = 0; i < shutdown->later_count; i++) {
		if (!shutdown->later[i]->shutdown.is_off) {
			return shutdown->later[i]->shutdown.is_held;
		}
	}
	if (read_state(task, vm) < 0) { /* A restart of libvirtd must not end the guest's time. */
		return vrms_task_elapsed_ms(task) < shutdown->destroy_at_ms;
	}
	if (vrms_managed_vm_is(vm, "stopped") || vrms_managed_vm_is(vm, "failed") ||
	    vrms_managed_vm_is(vm, "waiting")) {
		shutdown->is_off = true;
		return false;
	}
	if (shutdown->destroy_at_ms != 0) {
		return keep_asking(task, vm);
	}
	shutdown->began_ms = vrms_task_elapsed_ms(task);
	shutdown->destroy_at_ms = shutdown->began_ms + stop_timeout_ms(task, vm);
	follow_writes(task, vm);
	/* libvirt refuses the shutdown of a guest that an I/O error has paused again. */
	return !domain_needs_agent(task, vm) &&
	       (request_shutdown(task, vm) || shutdown->has_io_error);
}

/* ---- all of them */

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

/* The end dates stay near, so that Pacemaker takes over soon if the command dies.  After a failure
 * there is time for another attempt. */
static void renew(struct vrms_task *task, const struct vrms_managed_vm *first)
{
	struct vrms_deltas deltas = {0};

	add_holds(task, first, &deltas);
	vrms_shutdown_add_cycle(task, first, &deltas);
	deltas.mover = first->next_host == NULL ? NULL : vrms_moves_mover(NULL);
	if (vrms_commit(task, &deltas) < 0) {
		VRMS_SAY(task, "the maintenance of the VMs was not extended: %s",
			 task->error->text);
	}
}

static int await_guests(struct vrms_task *task, struct vrms_managed_vm *first)
{
	for (int64_t renewed_ms = vrms_task_elapsed_ms(task); first_held(first) != NULL;) {
		const char *name = first_held(first)->name;

		vrms_task_progress(task, "%s: shutting down", name);
		int rc = vrms_task_follow(task);

		if (rc < 0) {
			return rc;
		}
		rc = release(task, first, false);

		if (rc < 0 || first_held(first) == NULL) {
			return rc;
		}
		if (vrms_task_elapsed_ms(task) - renewed_ms >= RENEW_MS) {
			renew(task, first);
			renewed_ms = vrms_task_elapsed_ms(task);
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

int vrms_shutdown_check_cuts(struct vrms_task *task)
{
	for (const struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		if (at->shutdown.was_cut) {
			return vrms_error_set(task->error, VRMS_TASK_NOT_SO,
					      "%s lost its power while it still wrote to its disks",
					      at->name);
		}
	}
	return 0;
}

int vrms_shutdown_site(struct vrms_task *task, int (*begin_maintenance)(struct vrms_task *task))
{
	for (struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		at->next_selected = at->next;
		vrms_managed_vm_locate(task, at);
	}
	int rc = choose(task, task->vms, true) ? begin_maintenance(task) : 0;

	while (rc == 0 && first_held(task->vms) != NULL) {
		rc = vrms_task_sleep(task, POLL_MS);
		if (rc == 0) {
			rc = vrms_task_follow(task);
		}
		for (struct vrms_managed_vm *at = task->vms; rc == 0 && at != NULL; at = at->next) {
			if (at->shutdown.is_held && !advance(task, at)) {
				at->shutdown.is_held = false;
				VRMS_SAY(task, "%s %s", at->name,
					 at->shutdown.is_off ? "has shut down"
							     : "is left to Pacemaker");
			}
		}
	}
	return rc;
}
