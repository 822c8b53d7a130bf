/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/commit.h"

#include "cli/domain/explain.h"
#include "cli/domain/turn.h"
#include "pacemaker/cib_change.h"
#include "common/alloc.h"
#include "common/printable.h"
#include "pacemaker/cib_migration.h"
#include "pacemaker/cib_off.h"
#include "pacemaker/controller.h"

enum {
	POLL_MS_MIN = 40,
	POLL_MS_MAX = 1000,
	IDLE_POLL_MS = 2000,
	/* When Pacemaker has been idle for this long, it is not going to do what is awaited. */
	IDLE_MS = 4000,
	UNDO_MS = 600000,
	/* Between the first and the third failure of a migration lies a whole transition. */
	REPEATS_MAX = 3,
};

/* ---- the change */

void vrms_commit_print(struct vrms_task *task, const struct vrms_deltas *deltas)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;
	FILE *out = VRMS_ALLOCATED(open_memstream(&text, &size));

	vrms_deltas_print(deltas, strcmp(task->options.script_tool ?: "", "pcs") == 0, out);
	fclose(out);
	vrms_task_print_lines(task, "commands", VRMS_ALLOCATED(text));
}

int vrms_commit_read(void *reader, const char **ret_cib, struct vrms_error *error)
{
	struct vrms_task *task = reader;
	int rc = vrms_task_refresh(task);

	(void)error;
	*ret_cib = task->cib_text;
	return rc;
}

struct change {
	struct vrms_task *task;
	struct vrms_deltas *deltas;
	vrms_commit_check *check;
	void *context;
};

static int apply(void *context, const char *before, char **ret_after, struct vrms_error *error)
{
	const struct change *change = context;
	struct vrms_task *task = change->task;
	int rc = change->check == NULL ? 0 : change->check(task, change->deltas, change->context);

	if (rc < 0) {
		return rc;
	}
	if (!task->options.dry_run) {
		vrms_interrupt_defer();
	}
	return vrms_deltas_apply(change->deltas, before, ret_after, error);
}

int vrms_commit_checked(struct vrms_task *task, struct vrms_deltas *deltas, bool rereads,
			vrms_commit_check *check, void *context)
{
	const struct vrms_cib_commit commit = {apply,
					       &(struct change){task, deltas, check, context},
					       .is_dry_run = task->options.dry_run,
					       .before = rereads ? NULL : task->cib_text,
					       .read = vrms_commit_read,
					       .reader = task};
	int rc = 0;

	if (deltas->count > 0 && (!task->options.dry_run || !rereads)) {
		rc = vrms_cib_commit(&commit, task->error);
		vrms_cib_follower_done(&task->follower);
	}
	if (rc == 0 && task->options.dry_run) {
		vrms_commit_print(task, deltas);
	}
	vrms_deltas_done(deltas);
	return rc;
}

int vrms_commit(struct vrms_task *task, struct vrms_deltas *deltas)
{
	return vrms_commit_checked(task, deltas, true, NULL, NULL);
}

int vrms_commit_one(struct vrms_task *task, enum vrms_delta_kind kind, const char *id)
{
	struct vrms_deltas deltas = {0};

	vrms_deltas_add(&deltas, (struct vrms_delta){kind, id});
	return vrms_commit(task, &deltas);
}

int vrms_commit_release(struct vrms_task *task, const char *id, int rc)
{
	int released = vrms_commit_one(task, VRMS_DELTA_UNHOLD, id);

	return released < 0 ? released : rc;
}

/* ---- waiting */

bool vrms_commit_is_idle(const struct vrms_task *task)
{
	int controller = vrms_cib_controller(task->cib);
	bool idle = false;

	return controller >= 0 &&
	       vrms_controller_is_idle(vrms_cib_node(task->cib, controller)->name,
				       VRMS_CONTROLLER_ASK_MS, &idle, NULL) == 0 &&
	       idle;
}

int vrms_commit_check_repeats(const struct vrms_cib *cib, json_t *seen, struct vrms_error *error)
{
	VRMS_EACH_VM (vm, cib) {
		const char *id = vrms_cib_resource(cib, vm)->id;
		const struct vrms_cib_failed_migration record = vrms_cib_failed_migration_read(
		    vrms_cib_migration_record(cib, VRMS_CIB_FAILED_MIGRATION_PREFIX, vm));

		if (!vrms_field_has(seen, id) || record.attempts < vrms_field_int(seen, id)) {
			vrms_field_set_int(seen, id, record.attempts);
		}
		if (record.attempts - vrms_field_int(seen, id) >= REPEATS_MAX) {
			return vrms_error_set(error, -EBUSY,
					      "Pacemaker does not become idle, because the "
					      "migration of %s keeps failing: %s",
					      id, vrms_printable(record.reason).text);
		}
	}
	return 0;
}

static int follow_and_test(struct vrms_task *task, struct vrms_managed_vm *vm,
			   vrms_commit_test *test, void *context)
{
	int rc = vrms_task_follow(task);

	if (rc < 0) {
		return rc;
	}
	if (!vrms_cib_has_quorum(task->cib, true)) {
		return vrms_error_set(task->error, -ENOTCONN, "this partition has lost quorum");
	}
	if (vrms_managed_vm_resource(task, vm) < 0) {
		return vrms_error_set(task->error, -ENOENT, "the resource '%s' is gone", vm->id);
	}
	vrms_managed_vm_locate(task, vm);
	return test(task, vm, context);
}

/* This asks Pacemaker, because the copy may lag behind what the controller has said. */
static int refresh_and_test(struct vrms_task *task, struct vrms_managed_vm *vm,
			    vrms_commit_test *test, void *context)
{
	vrms_cib_follower_done(&task->follower);
	return follow_and_test(task, vm, test, context);
}

/* A test may also depend on libvirt or the controller, so it is repeated without a change of the
 * CIB.  That pause is short at first, and grows the longer the wait takes. */
int vrms_commit_await(struct vrms_task *task, struct vrms_managed_vm *vm, const char *what,
		      vrms_commit_test *test, void *context)
{
	int64_t began_ms = vrms_task_elapsed_ms(task), asked_ms = 0, busy_ms = 0;
	json_auto_t *attempts = json_object();

	if (task->options.dry_run) {
		return vrms_task_call(task, VRMS_ARGV("crm_resource", "--wait"));
	}
	int64_t delay_ms = vrms_cib_transition_delay_ms(task->cib);

	vrms_cib_follower_done(&task->follower);
	for (;;) {
		int rc = follow_and_test(task, vm, test, context);
		int64_t now_ms = vrms_task_elapsed_ms(task) - began_ms,
			pause_ms = POLL_MS_MIN + now_ms / 100;

		if (rc != 0) {
			return rc < 0 ? rc : 0;
		}
		if (vrms_commit_check_repeats(task->cib, attempts, task->error) < 0) {
			return VRMS_TASK_NOT_SO;
		}
		if (asked_ms - busy_ms > IDLE_MS + delay_ms ||
		    (task->is_undoing && now_ms > UNDO_MS)) {
			return vrms_error_set(task->error, VRMS_TASK_NOT_SO,
					      "%s is %s, and Pacemaker does nothing more about it; "
					      "see \"vrms vm show\"",
					      vm->name, vm->state);
		}
		if (now_ms - asked_ms > IDLE_POLL_MS) {
			asked_ms = now_ms;
			busy_ms = vrms_commit_is_idle(task) ? busy_ms : now_ms;
		}
		if (what != NULL) {
			vrms_task_progress(task, "%s: %s", vm->name, what);
		}
		rc = vrms_task_await_change(task, pause_ms < POLL_MS_MAX ? pause_ms : POLL_MS_MAX);
		if (rc < 0 && what != NULL && task->undo_count == 0) {
			return vrms_error_wrap(task->error, rc, "Pacemaker goes on %s %s", what,
					       vm->name);
		}
		if (rc < 0) {
			return rc;
		}
	}
}

static bool is_under_way(const struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	return vrms_managed_vm_is(vm, "migrating") || vrms_managed_vm_is(vm, "changing") ||
	       (vrms_delta_find(task->cib, VRMS_CIB_MOVE_PREFIX, vm->id) != NULL &&
		!vrms_commit_is_idle(task));
}

/* The turn is given up while the VM is busy, because a stop can take long. */
int vrms_commit_take_moves(struct vrms_task *task, struct vrms_managed_vm *vm, bool is_narrow)
{
	for (;;) {
		int rc = vrms_turn_take_one(task, VRMS_TURN_MOVES, vm->id, is_narrow);

		if (rc == 0) {
			rc = vrms_managed_vm_refresh(task, vm);
		}
		if (rc < 0 || task->options.dry_run || !is_under_way(task, vm)) {
			return rc;
		}
		vrms_turn_end(VRMS_TURN_MOVES);
		vrms_task_progress(task, "%s: waiting for Pacemaker", vm->name);
		rc = vrms_task_sleep(task, POLL_MS_MAX);
		if (rc < 0) {
			return rc;
		}
	}
}

int vrms_commit_is_running(struct vrms_task *task, struct vrms_managed_vm *vm, void *context)
{
	(void)task;
	(void)context;
	return vrms_managed_vm_is(vm, "running");
}

/* A failed start may have left a QEMU process behind, and only the stop that follows proves that
 * there is none.  So unless the VM ran well before, Pacemaker also has to be idle. */
int vrms_commit_is_stopped(struct vrms_task *task, struct vrms_managed_vm *vm, void *context)
{
	const bool *was_up = context;

	/* A refresh erases the history, which looks like a stop until the probes are done. */
	if (vrms_managed_vm_is(vm, "stopped") &&
	    vrms_cib_check_stopped(task->cib, vrms_managed_vm_resource(task, vm), NULL) < 0) {
		vm->state = "unknown";
	}
	if (!vrms_managed_vm_is(vm, "stopped") || *was_up) {
		return vrms_managed_vm_is(vm, "stopped");
	}
	if (!vrms_commit_is_idle(task)) {
		return 0;
	}
	/* The CIB is read once more, because it may have changed before Pacemaker became idle. */
	return refresh_and_test(task, vm, vrms_commit_is_stopped, &(bool){true});
}

static int runs_once(struct vrms_task *task, struct vrms_managed_vm *vm, void *context)
{
	int resource = vrms_managed_vm_resource(task, vm), copies = 0;

	(void)context;
	for (int node = 0; node < vrms_cib_node_count(task->cib); node++) {
		json_auto_t *failure = vrms_explain_failure(task->cib, resource, node);
		bool runs = vrms_cib_run(task->cib, resource, node).is_running;

		if (failure != NULL && vrms_cib_node(task->cib, node)->is_online &&
		    (runs || !vrms_cib_is_barred(task->cib, resource, node))) {
			return 0;
		}
		copies += runs;
	}
	return copies == 1;
}

int vrms_commit_is_settled(struct vrms_task *task, struct vrms_managed_vm *vm, void *context)
{
	if (!vrms_managed_vm_is(vm, "running") || !vrms_commit_is_idle(task)) {
		return 0;
	}
	return refresh_and_test(task, vm, runs_once, context);
}
