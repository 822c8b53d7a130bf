/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm migrate". */
#include "cli/vm/commands.h"
#include "cli/domain/hosts.h"
#include "cli/domain/migration.h"
#include "cli/domain/turn.h"
#include "cli/domain/explain.h"
#include "cli/vm/leftovers.h"
#include "common/json_output.h"
#include "common/word_list.h"
#include "pacemaker/cib_change.h"

/* ---- the target */

/* Returns whether the simulated CIB has the VM on the target, and adds the reason if not. */
static bool check_host(struct vrms_task *task, struct vrms_vm_move *move, const char *simulated)
{
	const struct vrms_cib *cib = task->cib;
	int resource = vrms_managed_vm_resource(task, move->vm);
	int target = vrms_cib_find_node(cib, move->to);
	int chosen = vrms_cib_find_node(cib, vrms_preview_host(task, simulated, move->vm->id));

	if (chosen != target) {
		json_auto_t *reason = vrms_explain_not_on(cib, resource, target)
					  ?: vrms_explain_preference(cib, resource, chosen);

		VRMS_PROBLEM(move->problems, "%s: %s", move->to, json_string_value(reason));
	}
	return chosen == target;
}

/* Checks that Pacemaker would move the VM to the target, and would leave it there once the
 * constraint is removed. */
static int check_scheduler(struct vrms_task *task, struct vrms_vm_move *move)
{
	const char *id = move->vm->id, *cib = task->cib_text, *to = move->to;
	struct vrms_delta delta = {VRMS_DELTA_MOVE, id, to,
				   .until = vrms_task_date(task, 1000LL * VRMS_MOVE_LIFE_S)};
	const struct vrms_deltas deltas = {&delta, 1};
	int rc = vrms_preview_simulate(task, &deltas, &cib);

	move->until = delta.until;
	if (rc < 0 || !check_host(task, move, cib)) {
		return rc;
	}
	if (!vrms_vm_options(task)->cold && !vrms_preview_has_migrated(cib, id)) {
		VRMS_PROBLEM(move->problems,
			     "%s: Pacemaker would stop it on the way: it lacks allow-migrate, or "
			     "depends on a resource that has to move; --cold accepts that",
			     to);
	}
	delta.kind = VRMS_DELTA_UNMOVE;
	rc = vrms_preview_simulate(task, &deltas, &cib);
	if (rc == 0) {
		check_host(task, move, cib);
	}
	return rc;
}

/* Returns the possible targets as keys: first the hosts of the VM's fail-over list, then the
 * others. */
static json_t *rank_hosts(struct vrms_task *task, const struct vrms_vm_move *move)
{
	json_t *hosts = vrms_task_own(task, json_object());
	const json_t *next = vrms_managed_vm_next_hosts(task, move->vm);

	VRMS_EACH (host, next) {
		vrms_field_set_bool(hosts, json_string_value(host), true);
	}
	for (int i = 0; i < vrms_cib_node_count(task->cib); i++) {
		vrms_field_set_bool(hosts, vrms_cib_node(task->cib, i)->name, true);
	}
	json_object_del(hosts, move->from);
	return hosts;
}

static int check_target(struct vrms_task *task, struct vrms_vm_move *move)
{
	size_t known = json_array_size(move->problems);
	int rc = vrms_task_sleep(task, 0);

	if (rc < 0) {
		return rc;
	}
	rc = move->vm->id == NULL ? 0 : check_scheduler(task, move);
	if (rc == 0 && json_array_size(move->problems) == known && !vrms_vm_options(task)->force) {
		vrms_vm_move_check_target(task, move);
	}
	return rc;
}

/* Hosts with the same problem share a line, so that a constraint is named only once. */
static void print_problems(struct vrms_task *task, const json_t *hosts, const json_t *problems)
{
	json_auto_t *groups = json_object(), *lines = json_array();

	VRMS_EACH (problem, problems) {
		const char *text = json_string_value(problem), *end = strstr(text, ": ");
		const char *host = vrms_task_slice(task, text, end ?: text);

		if (end != NULL && vrms_field_has(hosts, host)) {
			vrms_field_push(groups, end + strlen(": "), json_string(host));
		} else {
			json_array_append(lines, problem);
		}
	}
	vrms_explain_add_grouped(groups, lines);
	vrms_task_print_all(task, "reasons", lines);
}

static int choose_host(struct vrms_task *task, struct vrms_vm_move *move)
{
	json_t *hosts = move->to != NULL ? vrms_task_own(task, json_pack("{sb}", move->to, true))
					 : rank_hosts(task, move);
	int rc = vrms_vm_options(task)->force ? 0 : vrms_vm_move_check_source(task, move);
	void *at = json_array_size(move->problems) > 0 ? NULL : json_object_iter(hosts);

	for (; rc == 0 && at != NULL; at = json_object_iter_next(hosts, at)) {
		size_t known = json_array_size(move->problems);

		move->to = json_object_iter_key(at);
		rc = check_target(task, move);
		if (json_array_size(move->problems) == known) {
			return rc;
		}
	}
	print_problems(task, hosts, move->problems);
	if (rc < 0) {
		return rc;
	}
	return vrms_error_set(task->error, -ECANCELED, "%s cannot move, and stays on %s",
			      move->vm->name, move->from);
}

/* ---- the migration */

static int unmove(struct vrms_task *task, const char *id, const char *old)
{
	(void)old;
	return vrms_commit_one(task, VRMS_DELTA_UNMOVE, id);
}

/* The result of the VM's first monitor would make a patch stale, so the constraint is deleted by
 * its id.  The checks are those of a commit, which takes over if nothing was deleted. */
static int unmove_after_arrival(struct vrms_task *task, const char *id)
{
	const char *xpath =
	    vrms_task_text(task,
			   "/cib/configuration/constraints/rsc_location[@id='" VRMS_CIB_MOVE_PREFIX
			   "%s']",
			   id);

	if (!task->options.dry_run &&
	    vrms_cib_check_current(task->cib_text, false, task->error) == 0 &&
	    vrms_task_call(task, VRMS_ARGV(VRMS_CIB_DELETE(xpath))) == 0) {
		return vrms_cib_check_written(task->error);
	}
	return unmove(task, id, NULL);
}

static int follow(struct vrms_task *task, struct vrms_vm_move *move)
{
	struct vrms_vm_moves moves = {.rows = move,
				      .count = 1,
				      .online = vrms_task_own(task, json_object())};
	int rc = vrms_vm_moves_follow(task, &moves, true);

	if (moves.needs_constraints) {
		task->undo_count--;
	}
	if (rc == -EHOSTDOWN || rc == -EREMOTEIO || rc == -ETIMEDOUT) {
		return VRMS_TASK_NOT_SO;
	}
	if (rc < 0 || moves.lost == NULL) {
		return rc;
	}
	/* After the loss of a host the command waits, so that the next VM's migration does not hold
	 * up the fail-over. */
	return vrms_commit_await(task, move->vm, NULL, vrms_commit_is_settled, NULL);
}

static int migrate_resource(struct vrms_task *task, struct vrms_vm_move *move)
{
	struct vrms_managed_vm *vm = move->vm;
	struct vrms_deltas deltas = {0};

	VRMS_DELTA(&deltas, MOVE, vm->id, move->to, .until = move->until);
	int rc = vrms_preview_commit(task, &deltas);

	if (rc < 0) {
		return rc;
	}
	vrms_task_push_undo(task, unmove, vm->id, NULL,
			    "crm configure delete " VRMS_CIB_MOVE_PREFIX "%s", vm->id);
	VRMS_DETAIL(task, "%s: migrating from %s to %s", vm->name, move->from, move->to);
	rc = follow(task, move);
	if (rc < 0) {
		return rc;
	}
	rc = unmove_after_arrival(task, vm->id);
	if (rc < 0 || task->options.dry_run) {
		return rc;
	}
	task->undo_count--;
	if (vrms_text_is(vm->host, move->to)) {
		return 0;
	}
	return vrms_error_set(task->error, VRMS_TASK_NOT_SO, "Pacemaker has moved %s to %s instead",
			      vm->name, vm->host);
}

/* virsh shows the progress, and aborts at SIGINT. */
static int migrate_standalone(struct vrms_task *task, struct vrms_vm_move *move)
{
	static const char *const flags[] = {"--live", "--verbose", "--persistent",
					    "--undefinesource", "--desturi"};
	const char *argv[VRMS_HOSTS_ARGS_MAX];
	int count = vrms_hosts_virsh(task, move->vm, "migrate", argv);

	if (count < 0) {
		return count;
	}
	memcpy(argv + count, flags, sizeof(flags));
	int rc = vrms_hosts_uri(task, move->vm, move->to, argv + count + VRMS_COUNT_OF(flags));

	if (rc < 0) {
		return rc;
	}
	vrms_json_output_note_change();
	rc = vrms_task_spawn(task, argv);
	move->vm->host = rc < 0 ? move->from : move->to;
	return rc;
}

static int check_request(struct vrms_task *task, struct vrms_managed_vm *vm, const char *to)
{
	if (vm->id == NULL && (to == NULL || vrms_vm_options(task)->cold)) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "%s is not a VM of the cluster, so name the target host, and do not use --cold",
		    vm->name);
	}
	if (!vrms_managed_vm_is(vm, "running") && !vrms_managed_vm_is(vm, "paused") &&
	    !vrms_managed_vm_is(vm, "waiting")) {
		return vrms_error_set(task->error, -ESRCH,
				      "%s is %s: only a VM that runs can move; \"vrms vm edit "
				      "--prefer\" chooses where it starts",
				      vm->name, vm->state);
	}
	return vrms_leftovers_take_over(task, vm);
}

static int prepare(struct vrms_task *task, struct vrms_vm_move *move)
{
	int resource = vrms_managed_vm_resource(task, move->vm);
	bool waits = !vrms_vm_options(task)->force && !task->options.dry_run;
	json_auto_t *online = json_object();

	/* A file system in the VM's group moves with the VM. */
	move->brings_storage = move->is_cold && vrms_cib_resource(task->cib, resource)->parent >= 0;
	int rc = waits ? vrms_vm_move_await_job(task, move, online) : 0;

	if (rc > 0 && move->vm->id != NULL) {
		rc = vrms_turn_take_one(task, VRMS_TURN_MOVES, NULL, false);
	}
	return rc < 0 ? rc : choose_host(task, move);
}

static int migrate(struct vrms_task *task, struct vrms_managed_vm *vm, const char *to)
{
	struct vrms_vm_move move = {.vm = vm,
				    .placed = vm->id,
				    .from = vm->host,
				    .to = to,
				    .is_cold = vrms_vm_options(task)->cold,
				    .problems = vrms_task_own(task, json_array())};
	int rc = check_request(task, vm, to);

	if (rc < 0) {
		return rc;
	}
	if (to != NULL && strcmp(to, move.from) == 0) {
		vrms_managed_vm_report(task, vm, vrms_task_text(task, "is on %s already", to));
		return 0;
	}
	rc = prepare(task, &move);
	if (rc < 0) {
		return rc;
	}
	rc = vm->id == NULL                ? migrate_standalone(task, &move)
	     : vrms_vm_options(task)->cold ? vrms_power_cycle(task, vm, move.to, false)
					   : migrate_resource(task, &move);
	if (rc < 0 || task->options.dry_run) {
		return rc;
	}
	json_t *request = json_pack("{ss sb}", "verb", "job", "completed", true), *job = NULL;
	const char *result = NULL;

	if (vrms_hosts_ask(task, vm, move.to, request, &job) == 0 &&
	    vrms_field_has(job, "downtime")) {
		result = vrms_task_text(task, "runs on %s after a pause of %lld ms", move.to,
					vrms_field_int(job, "downtime"));
	}
	vrms_managed_vm_report(task, vm, result);
	return 0;
}

/* The last argument is the target if a node has that name, or if no VM has it. */
static int take_target(struct vrms_task *task, const char **ret_to)
{
	struct vrms_managed_vm *vm;
	int least = vrms_vm_options(task)->all || vrms_vm_options(task)->on != NULL ? 1 : 2;
	const char *last = task->arg_count < least ? NULL : task->args[task->arg_count - 1];

	if (last == NULL || strpbrk(last, "*?[") != NULL ||
	    (vrms_hosts_find(task, last, ret_to) < 0 &&
	     vrms_managed_vm_find(task, last, &vm) != -ENOENT)) {
		return 0;
	}
	task->arg_count--;
	*ret_to = last;
	return task->cib == NULL ? 0 : vrms_hosts_find(task, last, ret_to);
}

/* Other commands get their turn between two VMs.  A live migration with --force does not wait for
 * the VM's backup. */
static int take_turn(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	vrms_turn_end(VRMS_TURN_MOVES);
	int rc = vrms_vm_options(task)->force && !vrms_vm_options(task)->cold
		     ? 0
		     : vrms_turn_take_one(task, VRMS_TURN_VMS, vm->id, false);

	return rc < 0 ? rc : vrms_commit_take_moves(task, vm, false);
}

int vrms_work_migrate(struct vrms_task *task)
{
	struct vrms_managed_vm *first = NULL;
	const char *to = NULL;
	int rc = vrms_managed_vms_open(task);

	if (rc < 0) {
		return rc;
	}
	rc = take_target(task, &to);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vms_select(task, "migrate", &first);
	for (struct vrms_managed_vm *at = first; rc == 0 && at != NULL; at = at->next_selected) {
		rc = at->id == NULL ? 0 : take_turn(task, at);
		if (first->next_selected != NULL && vrms_managed_vm_is(at, "stopped")) {
			vrms_managed_vm_report(task, at, NULL);
		} else if (rc == 0) {
			rc = migrate(task, at, to);
		}
	}
	vrms_turn_end(VRMS_TURN_MOVES);
	if (rc == 0) {
		vrms_preview_update_lists_later(task);
	}
	return rc;
}
