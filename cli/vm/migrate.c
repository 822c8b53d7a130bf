/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms vm migrate. */
#include "cli/vm/commands.h"
#include "cli/domain/hosts.h"
#include "cli/domain/move.h"
#include "cli/domain/explain.h"
#include "placement/io/cib_moves.h"

#define PROBLEM(trip, ...) json_array_append_new((trip)->problems, vrms_json_message(__VA_ARGS__))

/* ---- the target */

/* Would Pacemaker move it there, and leave it there without the constraint? */
static int check_scheduler(struct vrms_task *task, struct vrms_vm_move *trip)
{
	const char *id = trip->vm->id, *cib = task->cib_text;
	struct vrms_delta move = {VRMS_DELTA_MOVE, id, trip->to,
				  .until = vrms_power_deadline(task, trip->vm, "migrate_to")};
	const struct vrms_deltas deltas = {&move, 1};
	int rc = vrms_commit_foresee(task, &deltas, &cib);

	if (rc == 0 && strcmp(vrms_commit_host_in(task, cib, id), trip->to) != 0) {
		json_auto_t *why =
		    vrms_explain_not_on(task->cib, vrms_managed_vm_resource(task, trip->vm),
					vrms_cib_find_node(task->cib, trip->to));

		PROBLEM(
		    trip, "%s: %s", trip->to,
		    json_string_value(why)
			?: "a constraint holds the VM on its host; \"vrms vm show\" lists them");
		return 0;
	}
	if (rc == 0 && !task->options.cold && !vrms_commit_has_migrated(cib, id)) {
		PROBLEM(trip,
			"%s: Pacemaker would stop it on the way: it lacks allow-migrate, or stands "
			"on a resource that has to move; --cold accepts that",
			trip->to);
	}
	move.kind = VRMS_DELTA_UNMOVE;
	rc = rc ?: vrms_commit_foresee(task, &deltas, &cib);
	if (rc == 0 && strcmp(vrms_commit_host_in(task, cib, id), trip->to) != 0) {
		PROBLEM(trip,
			"%s: Pacemaker would move the VM away again: a preference outweighs its "
			"resource-stickiness, or it has none",
			trip->to);
	}
	return rc;
}

/* The hosts of its fail-over list, then the others. */
static json_t *rank_hosts(struct vrms_task *task, const struct vrms_vm_move *trip)
{
	json_t *hosts = vrms_task_own(task, json_object());
	const json_t *next = vrms_managed_vm_next_hosts(task, trip->vm);

	for (size_t i = 0; i < json_array_size(next); i++) {
		json_object_set_new(hosts, json_string_value(json_array_get(next, i)), json_true());
	}
	for (int i = 0; i < vrms_cib_node_count(task->cib); i++) {
		json_object_set_new(hosts, vrms_cib_node(task->cib, i)->name, json_true());
	}
	json_object_del(hosts, trip->from);
	return hosts;
}

static int choose_host(struct vrms_task *task, struct vrms_vm_move *trip)
{
	json_t *hosts = trip->to != NULL ? vrms_task_own(task, json_pack("{sb}", trip->to, true))
					 : rank_hosts(task, trip);
	int rc = task->options.force ? 0 : vrms_vm_move_check_source(task, trip);
	void *at = json_array_size(trip->problems) > 0 ? NULL : json_object_iter(hosts);

	for (; rc == 0 && at != NULL; at = json_object_iter_next(hosts, at)) {
		size_t known = json_array_size(trip->problems);

		trip->to = json_object_iter_key(at);
		rc = vrms_task_sleep(task, 0);
		rc = rc < 0 || trip->vm->id == NULL ? rc : check_scheduler(task, trip);
		if (rc == 0 && json_array_size(trip->problems) == known && !task->options.force) {
			vrms_vm_move_check_target(task, trip);
		}
		if (json_array_size(trip->problems) == known) {
			return rc;
		}
	}
	vrms_task_print_all(task, "reasons", trip->problems);
	return rc
		   ?: vrms_error_set(task->error, -ECANCELED, "%s cannot move, and stays on %s",
				     trip->vm->name, trip->from);
}

/* ---- on its way */

static int unmove(struct vrms_task *task, const char *id, const char *old)
{
	(void)old;
	return vrms_commit_one(task, VRMS_DELTA_UNMOVE, id);
}

/* Pacemaker may have stopped the VM and started it anew without any failure on record. */
static int check_arrival(struct vrms_task *task, const struct vrms_vm_move *trip)
{
	const struct vrms_managed_vm *vm = trip->vm;

	if (vrms_commit_has_migrated(task->cib_text, vm->id) && strcmp(vm->host, trip->to) == 0) {
		return 0;
	}
	return vrms_error_set(task->error, VRMS_TASK_NOT_SO,
			      "%s was started anew on %s: the VM did not arrive live", vm->name,
			      vm->host);
}

static int follow(struct vrms_task *task, struct vrms_vm_move *trip)
{
	struct vrms_vm_moves moves = {.rows = trip,
				      .count = 1,
				      .online = vrms_task_own(task, json_object())};
	int rc = vrms_vm_moves_follow(task, &moves, true);

	if (rc == -EHOSTDOWN || rc == -EREMOTEIO || rc == -ETIMEDOUT) {
		return VRMS_TASK_NOT_SO;
	}
	/* The next VM's migration must not hold up the fail-over. */
	return rc < 0 || moves.lost == NULL
		   ? rc
		   : vrms_commit_await(task, trip->vm, NULL, vrms_commit_is_settled, NULL);
}

static int travel(struct vrms_task *task, struct vrms_vm_move *trip)
{
	struct vrms_managed_vm *vm = trip->vm;
	struct vrms_deltas deltas = {0};

	VRMS_DELTA(&deltas, MOVE, vm->id, trip->to,
		   .until = vrms_power_deadline(task, vm, "migrate_to"));
	int rc = vrms_commit(task, &deltas, true);

	if (rc < 0) {
		return rc;
	}
	vrms_task_push_undo(task, (struct vrms_task_undo){
				      unmove, vm->id,
				      .by_hand = vrms_task_text(
					  task, "crm configure delete " VRMS_CIB_MOVE_PREFIX "%s",
					  vm->id)});
	vrms_task_print(task, "notes", "%s: migrating from %s to %s", vm->name, trip->from,
			trip->to);
	rc = follow(task, trip);
	rc = rc ?: unmove(task, vm->id, NULL);
	if (rc < 0 || task->options.dry_run != NULL) {
		return rc;
	}
	task->undo_count--;
	return check_arrival(task, trip);
}

/* virsh shows the progress, and aborts at SIGINT. */
static int travel_loose(struct vrms_task *task, struct vrms_vm_move *trip)
{
	static const char *const words[] = {"--live", "--verbose", "--persistent",
					    "--undefinesource", "--desturi"};
	const char *argv[VRMS_HOSTS_ARGS_MAX];
	int count = vrms_hosts_virsh(task, trip->vm, "migrate", argv);

	if (count < 0) {
		return count;
	}
	memcpy(argv + count, words, sizeof(words));
	int rc = vrms_hosts_uri(task, trip->vm, trip->to, argv + count + VRMS_COUNT_OF(words))
		     ?: vrms_task_spawn(task, argv);

	trip->vm->host = rc < 0 ? trip->from : trip->to;
	return rc;
}

static int check_wish(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *to)
{
	if (vm->id == NULL && (to == NULL || task->options.cold)) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "%s is no resource: it moves only live, and to a host that is named", vm->name);
	}
	if (!vrms_managed_vm_is(vm, "running") && !vrms_managed_vm_is(vm, "paused")) {
		return vrms_error_set(task->error, -ESRCH, "%s is %s: only a VM that runs can move",
				      vm->name, vm->state);
	}
	return vrms_managed_vm_check_managed(task, vm);
}

static int prepare(struct vrms_task *task, struct vrms_vm_move *trip)
{
	int resource = vrms_managed_vm_resource(task, trip->vm);

	/* A file system in its group moves with it. */
	trip->brings_storage = trip->is_cold && vrms_cib_resource(task->cib, resource)->parent >= 0;
	if (!task->options.force && task->options.dry_run == NULL) {
		int rc = vrms_vm_move_await_job(task, trip, vrms_task_own(task, json_object()));

		if (rc < 0) {
			return rc;
		}
	}
	return choose_host(task, trip);
}

static int migrate(struct vrms_task *task, struct vrms_managed_vm *vm, const char *to)
{
	struct vrms_vm_move trip = {.vm = vm,
				    .from = vm->host,
				    .to = to,
				    .is_cold = task->options.cold,
				    .problems = vrms_task_own(task, json_array())};
	json_t *job = NULL;
	int rc = check_wish(task, vm, to);

	if (rc == 0 && to != NULL && strcmp(to, trip.from) == 0) {
		vrms_managed_vm_report(task, vm, vrms_task_text(task, "is on %s already", to));
		return 0;
	}
	rc = rc ?: prepare(task, &trip);
	if (rc < 0) {
		return rc;
	}
	rc = vm->id == NULL       ? travel_loose(task, &trip)
	     : task->options.cold ? vrms_power_cycle(task, vm, trip.to, false)
				  : travel(task, &trip);
	if (rc < 0 || task->options.dry_run != NULL) {
		return rc;
	}
	bool has_pause =
	    vrms_hosts_ask(task, vm, trip.to,
			   json_pack("{ss sb}", "verb", "job", "completed", true), &job) == 0 &&
	    json_object_get(job, "downtime") != NULL;

	vrms_managed_vm_report(task, vm,
			       has_pause
				   ? vrms_task_text(task, "running on %s after a pause of %lld ms",
						    trip.to, vrms_field_int(job, "downtime"))
				   : NULL);
	return 0;
}

/* The last argument is the target if a node is called so, or no VM. */
static int take_target(struct vrms_task *task, const char **ret_to)
{
	struct vrms_managed_vm *vm;
	int least = task->options.all || task->options.on != NULL ? 1 : 2;
	const char *last = task->word_count < least ? NULL : task->words[task->word_count - 1];

	if (last == NULL || strpbrk(last, "*?[") != NULL ||
	    (vrms_hosts_find(task, last, ret_to) < 0 &&
	     vrms_managed_vm_find(task, last, &vm) != -ENOENT)) {
		return 0;
	}
	task->word_count--;
	*ret_to = last;
	return task->cib == NULL ? 0 : vrms_hosts_find(task, last, ret_to);
}

int vrms_work_migrate(struct vrms_task *task)
{
	struct vrms_managed_vm *first = NULL;
	const char *to = NULL;
	int rc = vrms_managed_vms_open(task) ?: take_target(task, &to);

	rc = rc ?: vrms_managed_vms_select(task, "migrate", &first);
	for (struct vrms_managed_vm *at = first; rc == 0 && at != NULL; at = at->next_chosen) {
		rc = at == first || at->id == NULL ? 0 : vrms_task_refresh(task);
		vrms_managed_vm_locate(task, at);
		if (first->next_chosen != NULL && vrms_managed_vm_is(at, "stopped")) {
			vrms_managed_vm_report(task, at, NULL);
		} else {
			rc = rc ?: migrate(task, at, to);
		}
	}
	if (rc == 0) {
		vrms_commit_relist(task);
	}
	return rc;
}
