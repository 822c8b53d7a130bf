/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands "vrms vm start", "stop", "pause" and "resume". */
#include <time.h>

#include "cli/vm/commands.h"
#include "cli/domain/hosts.h"
#include "cli/vm/leftovers.h"
#include "cli/vm/resume.h"
#include "cli/vm/shutdown.h"
#include "cli/vm/start_order.h"
#include "cli/vm/stray.h"
#include "cli/vm/sync.h"
#include "cli/vm/users.h"
#include "cli/domain/explain.h"
#include "common/format.h"
#include "common/json_output.h"
#include "common/units.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_hold.h"
#include "pacemaker/cib_start_order.h"

enum {
	POLL_MS = 250,
	ASK_AGAIN_MS = 10000, /* A guest that is still in its firmware misses the first request. */
	SHUTDOWN_MS = 300000, /* the limit for a VM outside the cluster, without --timeout */
};

static bool has_entry(const struct vrms_task *task, const struct vrms_managed_vm *vm,
		      const char *prefix)
{
	return vm->id != NULL && vrms_delta_find(task->cib, prefix, vm->id) != NULL;
}

/* ---- starting */

/* Starts a VM outside the cluster.  It asks first if this host cannot read the definition of some
 * resource, because that resource may be this very domain. */
static int start_standalone(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	const struct vrms_managed_vm *unread = task->vms;

	if (!vrms_managed_vm_is(vm, "stopped") && !task->options.dry_run) {
		return 0;
	}
	while (unread != NULL && unread->uuid != NULL) {
		unread = unread->next;
	}
	if (unread != NULL &&
	    vrms_task_confirm(
		task,
		"%s may be the resource '%s', whose definition '%s' cannot be read on this host",
		vm->name, unread->id, unread->config) < 0) {
		return -ECANCELED;
	}
	int rc = vrms_managed_vm_confirm_standalone(task, vm->name);

	return rc < 0 ? rc : vrms_hosts_act(task, vm, "start");
}

static bool is_barred(const struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	for (int node = 0; vm->host == NULL && node < vrms_cib_node_count(task->cib); node++) {
		if (vrms_cib_node(task->cib, node)->is_online &&
		    vrms_cib_is_barred(task->cib, vrms_managed_vm_resource(task, vm), node)) {
			return true;
		}
	}
	return false;
}

/* Handles a resource that Pacemaker would not start now.  It clears the fail counts or makes room,
 * if one of these is the reason. */
static int make_startable(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	const char *cib = task->simulated_cib;
	int rc = vrms_preview_simulate(task, &(struct vrms_deltas){0}, &cib);

	if (rc < 0 || vrms_preview_host(task, cib, vm->id)[0] != '\0') {
		return rc;
	}
	int resource = vrms_managed_vm_resource(task, vm);
	const char *top =
	    vrms_cib_resource(task->cib, vrms_cib_resource(task->cib, resource)->top)->id;

	/* A host outside the VM's exclusive fail-over list may have room. */
	if (vrms_cib_is_confined(task->cib, resource) && !is_barred(task, vm) &&
	    !vrms_explain_lacks_capacity(task->cib, resource) &&
	    vrms_task_spawn(task, VRMS_ARGV(program_invocation_name, "place", top)) == 0) {
		vrms_json_output_note_change();
		return 0;
	}
	vrms_preview_explain(task, cib, vm->id);
	if (is_barred(task, vm)) {
		VRMS_SAY(task,
			 "%s: those failures are from earlier starts; clearing their fail counts",
			 vm->name);
		vrms_json_output_note_change();
		return vrms_task_call(task,
				      VRMS_ARGV("crm_resource", "--cleanup", "--resource", vm->id));
	}
	if (!vrms_explain_lacks_capacity(task->cib, resource)) {
		return vrms_error_set(task->error, VRMS_TASK_NOT_SO,
				      "Pacemaker cannot start %s on any host now, and will start "
				      "it as soon as it can",
				      vm->name);
	}
	if (vrms_task_confirm(task, "\"vrms place\" would migrate other VMs to make room") < 0 ||
	    vrms_task_spawn(task, VRMS_ARGV(program_invocation_name, "place", top)) < 0) {
		return vrms_error_wrap(task->error, VRMS_TASK_NOT_SO, "%s waits for room",
				       vm->name);
	}
	vrms_json_output_note_change();
	return 0;
}

/* To Pacemaker, a guest that waits for other VMs is running. */
static void tell_waiting(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	json_t *answer = NULL;

	if (vrms_managed_vm_is(vm, "running") &&
	    vrms_cib_awaits_any(task->cib, vrms_managed_vm_resource(task, vm)) &&
	    vrms_hosts_ask(task, vm, vm->host, VRMS_REQUEST("state"), &answer) == 0 &&
	    vrms_field_has(answer, "waits_for")) {
		vm->state = vrms_hosts_state(answer);
		VRMS_SAY(task, "%s waits for %s, and then boots by itself", vm->name,
			 vrms_field_text(answer, "waits_for"));
	}
}

int vrms_power_await(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	int rc = 0;

	if (!task->options.no_wait) {
		rc = vrms_commit_await(task, vm, "starting", vrms_commit_is_running, NULL);
	}
	if (rc == VRMS_TASK_NOT_SO && vm->host == NULL) {
		vrms_preview_explain(task, task->cib_text, vm->id);
	}
	if (rc == 0) {
		tell_waiting(task, vm);
	}
	return rc;
}

static void set_role(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *role,
		     struct vrms_deltas *deltas)
{
	int group = vrms_cib_resource(task->cib, vrms_managed_vm_resource(task, vm))->parent;

	if (has_entry(task, vm, VRMS_CIB_OFF_PREFIX)) {
		VRMS_DELTA(deltas, UNOFF, vm->id);
	}
	if (group >= 0 && strcmp(role, "Started") == 0 && vrms_cib_is_stopped(task->cib, group)) {
		VRMS_DELTA(deltas, META,
			   vrms_task_text(task, "%s", vrms_cib_resource(task->cib, group)->id),
			   "target-role", role);
	}
	VRMS_DELTA(deltas, META, vm->id, "target-role", role);
}

/* vrmsd deletes stale holds too, but it may not be running. */
static int delete_stale_hold(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	int resource = vrms_managed_vm_resource(task, vm);
	char stale[VRMS_CIB_HOLD_XPATH_BYTES];

	if (resource < 0 || !vrms_cib_hold_find(task->cib, resource, stale) || stale[0] == '\0') {
		return 0;
	}
	int rc = task->options.dry_run ? 0 : vrms_cib_confirm(task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_task_call(task, VRMS_ARGV(VRMS_CIB_DELETE(stale)));
	return rc < 0 ? rc : vrms_task_refresh(task);
}

/* Only "vrms vm start" asks about a refused edit.  The other commands start a VM again that they
 * have stopped, and a question would leave it down. */
static int power_on(struct vrms_task *task, struct vrms_managed_vm *first, bool asks)
{
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};

	for (struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		int rc = delete_stale_hold(task, at);

		if (rc < 0) {
			return rc;
		}
		/* In a change of its own, the hold's end would let a killed stop go on. */
		rc = vrms_leftovers_add_release(task, at, &deltas)
			 ? 0
			 : vrms_managed_vm_check_managed(task, at);
		if (rc < 0) {
			return rc;
		}
		if (at->id != NULL) {
			set_role(task, at, "Started", &deltas);
		}
	}
	int rc = vrms_vm_sync_for_start(task, first);

	for (struct vrms_managed_vm *at = first; asks && rc == 0 && at != NULL;
	     at = at->next_selected) {
		rc = vrms_vm_sync_confirm_disks(task, at);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_stray_check_start(task, first, &deltas);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_preview_commit(task, &deltas);
	for (struct vrms_managed_vm *at = first; rc == 0 && at != NULL; at = at->next_selected) {
		if (at->id == NULL) {
			rc = start_standalone(task, at);
		} else if (vrms_preview_host(task, task->simulated_cib, at->id)[0] == '\0') {
			rc = make_startable(task, at);
		}
	}
	for (struct vrms_managed_vm *at = first; rc == 0 && at != NULL; at = at->next_selected) {
		rc = at->id == NULL ? 0 : vrms_power_await(task, at);
	}
	return rc;
}

int vrms_power_on(struct vrms_task *task, struct vrms_managed_vm *first)
{
	return power_on(task, first, false);
}

/* ---- stopping */

int vrms_power_stop_standalone(struct vrms_task *task, struct vrms_managed_vm *vm, bool force)
{
	if (vrms_managed_vm_is(vm, "stopped")) {
		return 0;
	}
	int rc =
	    !force && vrms_managed_vm_is(vm, "paused") ? vrms_hosts_act(task, vm, "resume") : 0;

	return rc < 0 ? rc : vrms_hosts_act(task, vm, force ? "destroy" : "shutdown");
}

static int await_standalone(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	int64_t began_ms = vrms_task_elapsed_ms(task);
	int rc = 0;

	for (int n = 1; rc == 0 && !task->options.dry_run && !vrms_managed_vm_is(vm, "stopped");
	     n++) {
		vrms_task_progress(task, "%s: stopping", vm->name);
		rc = vrms_task_sleep(task, POLL_MS);
		if (rc == 0 && task->options.timeout_ms == 0 &&
		    vrms_task_elapsed_ms(task) - began_ms > SHUTDOWN_MS) {
			rc = vrms_error_set(task->error, VRMS_TASK_NOT_SO, "not done within %d s",
					    SHUTDOWN_MS / 1000);
		}
		if (rc < 0) {
			return vrms_error_wrap(
			    task->error, rc,
			    "%s was asked to shut down and still runs (--force switches it off)",
			    vm->name);
		}
		if (n % (ASK_AGAIN_MS / POLL_MS) != 0 || vrms_hosts_act(task, vm, "shutdown") < 0) {
			rc = vrms_hosts_act(task, vm, "state");
		}
	}
	return rc;
}

/* Destroys the domain, but only once the agent's stop has begun.  Pacemaker would count an earlier
 * end as a failure, and the resources that are ordered after the VM would not have stopped yet. */
static int is_switched_off(struct vrms_task *task, struct vrms_managed_vm *vm, void *was_up)
{
	int resource = vrms_managed_vm_resource(task, vm),
	    node = vrms_cib_find_node(task->cib, vm->host);

	if (vrms_explain_has_operation(task->cib, resource, node, "stop", "op-status", "-1") &&
	    vrms_cib_follower_confirm(&task->follower) &&
	    vrms_hosts_ask(task, vm, vm->host, VRMS_REQUEST("destroy"), NULL) == 0) {
		return 0;
	}
	return vrms_commit_is_stopped(task, vm, was_up);
}

static int await_off(struct vrms_task *task, struct vrms_managed_vm *vm, bool force)
{
	bool was_up = vrms_managed_vm_is(vm, "running");
	int rc = force && was_up && task->options.dry_run ? vrms_hosts_act(task, vm, "destroy") : 0;

	if (force && vm->uuid == NULL) {
		VRMS_SAY(task,
			 "%s cannot be read here, so the domain is not known: the guest is "
			 "asked to shut down",
			 vm->config);
		force = false;
	}
	vrms_commit_test *is_off = force ? is_switched_off : vrms_commit_is_stopped;

	return rc < 0 ? rc : vrms_commit_await(task, vm, "stopping", is_off, &was_up);
}

/* Pacemaker stops the later VM first, so that one has to be destroyed first. */
int vrms_power_await_off(struct vrms_task *task, struct vrms_managed_vm *first, bool force)
{
	size_t count;
	struct vrms_managed_vm **vms = vrms_start_order_sort(task, first, &count);
	int rc = 0;

	while (rc == 0 && count-- > 0) {
		rc = vms[count]->id == NULL ? await_standalone(task, vms[count])
					    : await_off(task, vms[count], force);
	}
	return rc;
}

static int plan_stop(struct vrms_task *task, struct vrms_managed_vm *vm, struct vrms_deltas *deltas)
{
	int64_t for_ms = vrms_vm_options(task)->for_ms;

	vm->is_selected = true;
	if (vm->id == NULL && for_ms > 0) {
		return vrms_error_set(
		    task->error, -ENOTSUP,
		    "--for: %s is not a VM of the cluster, so nothing would start it again",
		    vm->name);
	}
	if (vm->id == NULL) {
		return 0;
	}
	set_role(task, vm, for_ms > 0 ? "Started" : "Stopped", deltas);
	if (for_ms > 0) {
		VRMS_DELTA(deltas, OFF, vm->id, .until = vrms_task_date(task, for_ms));
	}
	if (has_entry(task, vm, VRMS_CIB_HOLD_PREFIX)) {
		VRMS_DELTA(deltas, UNHOLD, vm->id);
		return 0;
	}
	return vrms_managed_vm_check_managed(task, vm);
}

int vrms_power_off(struct vrms_task *task, struct vrms_managed_vm *first, bool force)
{
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};
	bool waits = force || !task->options.no_wait;
	int rc = 0;

	for (struct vrms_managed_vm *at = first; rc == 0 && at != NULL; at = at->next_selected) {
		rc = plan_stop(task, at, &deltas);
	}
	if (rc < 0) {
		return rc;
	}
	rc = force || !waits ? vrms_preview_commit(task, &deltas)
			     : vrms_shutdown_begin(task, first, &deltas);
	if (rc < 0) {
		return rc;
	}
	for (struct vrms_managed_vm *at = first; rc == 0 && at != NULL; at = at->next_selected) {
		rc = at->id == NULL ? vrms_power_stop_standalone(task, at, force) : 0;
	}
	rc = vrms_shutdown_finish(task, first, rc);
	return rc < 0 || !waits ? rc : vrms_power_await_off(task, first, force);
}

/* ---- pausing */

/* Both resource agents report a paused domain as running, so it stays protected.  Only
 * monitor_scripts would fail, so a resource that has them is held. */
static int pause_one(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	if (vrms_hosts_act(task, vm, "state") < 0) {
		return -EIO;
	}
	if (vm->id == NULL || (vrms_hosts_param(task, vm, "monitor_scripts") ?: "")[0] == '\0') {
		return vrms_hosts_act(task, vm, "suspend");
	}
	int rc = vrms_commit_one(task, VRMS_DELTA_HOLD, vm->id);

	if (rc < 0) {
		return rc;
	}
	VRMS_SAY(task,
		 "%s has monitor_scripts: Pacemaker neither watches nor recovers it "
		 "until \"vrms vm resume\"",
		 vm->name);
	rc = vrms_hosts_act(task, vm, "suspend");
	return rc < 0 ? vrms_commit_release(task, vm->id, rc) : 0;
}

static int resume_one(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	int rc = vm->host == NULL ? 0 : vrms_resume_domain(task, vm);

	if (rc < 0 || !has_entry(task, vm, VRMS_CIB_HOLD_PREFIX)) {
		return rc;
	}
	return vrms_commit_release(task, vm->id, 0);
}

/* ---- the commands */

static int select_vms(struct vrms_task *task, const char *verb, struct vrms_managed_vm **ret_first)
{
	int rc = vrms_managed_vms_open(task);

	return rc < 0 ? rc : vrms_managed_vms_select(task, verb, ret_first);
}

static int each_running(struct vrms_task *task, const char *verb,
			int (*act)(struct vrms_task *, struct vrms_managed_vm *))
{
	struct vrms_managed_vm *first = NULL;
	int rc = select_vms(task, verb, &first);

	for (struct vrms_managed_vm *at = first; rc == 0 && at != NULL; at = at->next_selected) {
		vrms_managed_vm_locate(task, at);
		if (!vrms_managed_vm_is(at, "stopped") ||
		    (act == resume_one && has_entry(task, at, VRMS_CIB_HOLD_PREFIX))) {
			rc = act(task, at);
		} else if (first->next_selected == NULL) {
			rc = vrms_error_set(task->error, -ESRCH,
					    "%s does not run; \"vrms vm start\" starts it",
					    at->name);
		}
		if (rc == 0) {
			vrms_managed_vm_report(task, at, NULL);
		}
	}
	return rc;
}

int vrms_work_pause(struct vrms_task *task)
{
	return each_running(task, "pause", pause_one);
}

int vrms_work_resume(struct vrms_task *task)
{
	return each_running(task, "resume", resume_one);
}

int vrms_work_start(struct vrms_task *task)
{
	struct vrms_managed_vm *first = NULL;
	int rc = select_vms(task, "start", &first);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_users_check_start(task, first, false);
	if (rc < 0) {
		return rc;
	}
	rc = power_on(task, first, true);
	for (; rc == 0 && first != NULL; first = first->next_selected) {
		vrms_managed_vm_report(task, first, NULL);
	}
	return rc;
}

/* Pacemaker runs no agent for a resource that is stopped already, so it would miss a domain.  A
 * stop for a time orders a later start, and is therefore checked first. */
static int stop_checked(struct vrms_task *task, struct vrms_managed_vm *first)
{
	bool needs_check = vrms_stray_is_possible(task, first),
	     is_timed = vrms_vm_options(task)->for_ms > 0;
	int rc = needs_check && is_timed ? vrms_stray_check_stop(task) : 0;

	if (rc < 0) {
		return rc;
	}
	rc = vrms_power_off(task, first, vrms_vm_options(task)->force);
	if (rc < 0 || !needs_check || is_timed || task->options.no_wait) {
		return rc;
	}
	return vrms_stray_check_stop(task);
}

int vrms_work_stop(struct vrms_task *task)
{
	struct vrms_managed_vm *first = NULL;
	const char *result = NULL;
	int rc = select_vms(task, "stop", &first);

	if (rc < 0) {
		return rc;
	}
	if (vrms_vm_options(task)->for_ms > 0 && !task->options.no_wait) {
		int64_t for_ms = vrms_vm_options(task)->for_ms;

		result = vrms_task_text(task, "is stopped for %s, until %s",
					vrms_units_span_precise(1000.0 * (double)for_ms).text,
					vrms_format_date(time(NULL) + for_ms / 1000).text);
	}
	rc = stop_checked(task, first);
	for (; rc == 0 && first != NULL; first = first->next_selected) {
		vrms_managed_vm_report(task, first, result);
	}
	return rc < 0 ? rc : vrms_shutdown_check_cuts(task);
}
