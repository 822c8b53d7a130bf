/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm restart".  VMs that an order ties together are restarted as one batch, so
 * that Pacemaker stops them in reverse order and starts them in order. */
#include "cli/domain/hosts.h"
#include "cli/vm/commands.h"
#include "cli/vm/fit.h"
#include "cli/vm/leftovers.h"
#include "cli/vm/shutdown.h"
#include "cli/vm/start_order.h"
#include "cli/vm/sync.h"
#include "cli/vm/users.h"
#include "common/parse.h"

/* `ids` has the resources, separated by blanks. */
static int undo_cycle(struct vrms_task *task, const char *ids, const char *old)
{
	struct vrms_deltas deltas = {0};

	(void)old;
	for (char word[VRMS_DELTA_LONG_ID_BYTES]; vrms_next_word(&ids, word, sizeof(word));) {
		const char *id = vrms_task_text(task, "%s", word);

		if (task->cib == NULL || vrms_cib_find_resource(task->cib, id) >= 0) {
			VRMS_DELTA(&deltas, UNOFF, id);
			VRMS_DELTA(&deltas, UNMOVE, id);
		}
	}
	VRMS_SAY(task, "Pacemaker finishes a stop that has begun, and starts the VM where it can");
	return vrms_commit(task, &deltas);
}

static int begin_stop(struct vrms_task *task, struct vrms_managed_vm *first, bool force)
{
	struct vrms_deltas deltas = {0};
	const char *ids = "", *constraints = "";

	vrms_shutdown_add_cycle(task, first, &deltas);
	for (struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		ids = vrms_task_text(task, "%s%s%s", ids, at == first ? "" : " ", at->id);
		constraints =
		    vrms_task_text(task, "%s " VRMS_CIB_OFF_PREFIX "%s " VRMS_CIB_MOVE_PREFIX "%s",
				   constraints, at->id, at->id);
	}
	int rc =
	    force ? vrms_preview_commit(task, &deltas) : vrms_shutdown_begin(task, first, &deltas);

	if (rc == 0) {
		vrms_task_push_undo(task, undo_cycle, ids, NULL, "crm configure delete%s",
				    constraints);
	}
	return rc;
}

static int commit_for_each(struct vrms_task *task, enum vrms_delta_kind kind,
			   struct vrms_managed_vm *first)
{
	struct vrms_deltas deltas = {0};

	for (struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		vrms_deltas_add(&deltas, (struct vrms_delta){kind, at->id});
	}
	return vrms_commit(task, &deltas);
}

static int stop_and_start(struct vrms_task *task, struct vrms_managed_vm *first, bool force)
{
	int rc = vrms_shutdown_finish(task, first, 0);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_power_await_off(task, first, force);
	if (rc < 0) {
		return rc;
	}
	rc = commit_for_each(task, VRMS_DELTA_UNOFF, first);
	for (struct vrms_managed_vm *at = first; rc == 0 && at != NULL; at = at->next_selected) {
		rc = vrms_power_await(task, at);
	}
	return rc < 0 ? rc : commit_for_each(task, VRMS_DELTA_UNMOVE, first);
}

/* Without a target, each VM starts on the host where it has run. */
static int cycle(struct vrms_task *task, struct vrms_managed_vm *first, const char *target,
		 bool force)
{
	for (struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		at->next_host = target ?: at->host;
		int rc =
		    vrms_vm_sync_for_start(task, &(struct vrms_managed_vm){.config = at->config});

		if (rc == 0) {
			rc = vrms_users_check_restart(task, at);
		}
		if (rc == 0 && target == NULL && !force) {
			rc = vrms_fit_check_restart(task, at);
		}
		if (rc < 0) {
			return rc;
		}
	}
	int rc = begin_stop(task, first, force);

	if (rc == 0) {
		rc = stop_and_start(task, first, force);
	}
	if (rc < 0 || task->options.dry_run) {
		return rc;
	}
	task->undo_count--;
	for (struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		const char *host = VRMS_TAKE(at->next_host);

		if (strcmp(at->host, host) != 0) {
			return vrms_error_set(
			    task->error, VRMS_TASK_NOT_SO,
			    "%s has started on %s, not on %s; \"vrms vm show\" has the failures",
			    at->name, at->host, host);
		}
	}
	return 0;
}

int vrms_power_cycle(struct vrms_task *task, struct vrms_managed_vm *vm, const char *host,
		     bool force)
{
	struct vrms_managed_vm *rest = VRMS_TAKE(vm->next_selected);
	int rc = cycle(task, vm, host, force);

	vm->next_selected = rest;
	return rc;
}

/* A VM outside the cluster is always alone in its batch. */
static int restart_batch(struct vrms_task *task, struct vrms_managed_vm *first)
{
	bool force = vrms_vm_options(task)->force;

	for (struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		int rc = at->id != NULL ? vrms_leftovers_take_over(task, at)
					: vrms_managed_vm_check_persistent(task, at);

		if (rc == 0) {
			rc = vrms_users_check_start(task, at, true);
		}
		if (rc < 0) {
			return rc;
		}
	}
	if (first->id != NULL) {
		return cycle(task, first, NULL, force);
	}
	int rc = vrms_power_stop_standalone(task, first, force);

	if (rc == 0) {
		rc = vrms_power_await_off(task, first, force);
	}
	return rc < 0 ? rc : vrms_hosts_act(task, first, "start");
}

int vrms_work_restart(struct vrms_task *task)
{
	struct vrms_managed_vm *first = NULL;
	size_t total, count;
	int rc = vrms_managed_vms_open(task);

	if (rc == 0) {
		rc = vrms_managed_vms_select(task, "restart", &first);
	}
	if (rc < 0) {
		return rc;
	}
	struct vrms_managed_vm **vms = vrms_start_order_sort(task, first, &total);

	for (size_t left = total; rc == 0 && left > 0; left -= count, vms += count) {
		count = vrms_start_order_take_tied(task, vms, left);
		rc = vms[0]->id == NULL ? 0 : vrms_commit_take_moves(task, vms[0], true);
		if (rc < 0) {
			return rc;
		}
		for (size_t i = 0; i < count; i++) {
			vms[i]->next_selected = i + 1 < count ? vms[i + 1] : NULL;
			vrms_managed_vm_locate(task, vms[i]);
		}
		if (!vrms_managed_vm_is(vms[0], "stopped")) {
			rc = restart_batch(task, vms[0]);
		} else if (total == 1) {
			rc = vrms_error_set(task->error, -ESRCH,
					    "%s does not run; \"vrms vm start\" starts it",
					    first->name);
		}
		for (size_t i = 0; rc == 0 && i < count; i++) {
			vrms_managed_vm_report(task, vms[i], NULL);
		}
	}
	return rc < 0 ? rc : vrms_shutdown_check_cuts(task);
}
