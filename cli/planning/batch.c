/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/batch.h"

#include "cli/domain/migration.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/word_list.h"

enum { REFUSALS_MS = 20000, ASK_MS = 1000 };

const char *vrms_planned_host(const struct vrms_model *model, int node)
{
	return node < 0 ? "" : vrms_model_node_name(model, node);
}

const char *vrms_planned_vm_on(const struct vrms_model *model, const char *host)
{
	int node = vrms_model_find_node(model, host);

	for (int vm = 0; node >= 0 && vm < vrms_model_vm_count(model); vm++) {
		if (vrms_model_vm_host(model, vm) == node) {
			return vrms_model_vm_name(model, vm);
		}
	}
	return NULL;
}

bool vrms_planned_move_is_done(const struct vrms_planned_move *move, const struct vrms_model *model)
{
	int vm = vrms_model_find_vm(model, move->vm);

	return vm < 0 || vrms_model_vm_host(model, vm) == vrms_model_find_node(model, move->to);
}

struct vrms_planned_move *vrms_planned_moves_new(const struct vrms_planning *planning)
{
	const struct vrms_model *model = planning->model;
	int count = planning->outcome->move_count;
	struct vrms_planned_move *moves = vrms_xcalloc((size_t)count, sizeof(*moves));

	for (int i = 0; i < count; i++) {
		const struct vrms_move *move = &planning->outcome->moves[i];

		moves[i] = (struct vrms_planned_move){
		    .vm = vrms_xstrdup(vrms_model_vm_name(model, move->vm)),
		    .from = vrms_xstrdup(vrms_planned_host(model, move->from)),
		    .to = vrms_xstrdup(vrms_planned_host(model, move->to)),
		    .kind = move->kind,
		    .batch = move->batch,
		    .is_cold = move->cold,
		};
	}
	return moves;
}

void vrms_planned_moves_free(struct vrms_planned_move *moves, int count)
{
	for (int i = 0; i < count; i++) {
		free(moves[i].vm);
		free(moves[i].from);
		free(moves[i].to);
	}
	free(moves);
}

void vrms_batch_done(struct vrms_batch *batch)
{
	vrms_task_done(&batch->task);
}

int vrms_batch_open(struct vrms_batch *batch, struct vrms_error *error)
{
	struct vrms_task *task = &batch->task;
	/* With `json` the task prints nothing. */
	const struct vrms_task_options options = {.timeout_ms =
						      batch->steer->options->common.timeout_ms,
						  .json = batch->steer->is_recovery ||
							  batch->steer->options->is_automatic};

	vrms_task_init(task, &options, stderr, error);
	int rc = vrms_managed_vms_open(task);

	if (rc == 0 && task->cib == NULL) {
		return vrms_error_set(error, -ENOTCONN, "Pacemaker does not answer on this host");
	}
	return rc;
}

/* The planner places whole groups, so its name for a VM may be that of the VM's group. */
static bool is_moved_by(const struct vrms_task *task, const struct vrms_managed_vm *vm,
			const struct vrms_planned_move *planned)
{
	int resource = vrms_managed_vm_resource(task, vm);

	return resource >= 0 && planned->from[0] != '\0' &&
	       vrms_cib_resource(task->cib, resource)->top ==
		   vrms_cib_find_resource(task->cib, planned->vm);
}

static struct vrms_vm_move make_move(struct vrms_task *task, struct vrms_managed_vm *vm,
				     const struct vrms_planned_move *planned)
{
	/* The storage of a VM that moves cold may be a resource that moves with it. */
	return (struct vrms_vm_move){.vm = vm,
				     .placed = planned->vm,
				     .from = planned->from,
				     .to = planned->to,
				     .is_cold = planned->is_cold,
				     .brings_storage = planned->is_cold,
				     .problems = vrms_task_own(task, json_array())};
}

/* ---- checks before a batch */

/* Forbids the planner to send a VM to a node.  A NULL name stands for every VM or for every node.
 */
static void deny(json_t *denied, const struct vrms_model *model, const char *vm, const char *node)
{
	for (int v = 0; v < vrms_model_vm_count(model); v++) {
		const char *vm_name = vrms_model_vm_name(model, v);

		for (int n = 0; n < vrms_model_node_count(model); n++) {
			const char *node_name = vrms_model_node_name(model, n);

			if (strcmp(vm ?: vm_name, vm_name) == 0 &&
			    strcmp(node ?: node_name, node_name) == 0 &&
			    vrms_model_vm_host(model, v) != n) {
				vrms_field_set_bool(vrms_field_need(denied, vm_name, json_object),
						    node_name, true);
			}
		}
	}
}

/* Checks the source and the target of a move.  Returns 0, -EAGAIN when the move is refused and the
 * next plan can avoid it, or -ECANCELED when a new plan would not help. */
static int check_hosts(struct vrms_task *task, struct vrms_vm_move *move,
		       const struct vrms_model *model, json_t *denied)
{
	if (vrms_vm_move_check_source(task, move) < 0) {
		/* A cold move can go on, because the agent can stop a VM without libvirt. */
		if (move->is_cold) {
			return 0;
		}
		json_array_append_new(move->problems, vrms_json_message("%s", task->error->text));
	}
	bool can_leave = json_array_size(move->problems) == 0;

	if (can_leave) {
		vrms_vm_move_check_target(task, move);
	}
	if (json_array_size(move->problems) == 0) {
		return 0;
	}
	VRMS_EACH (problem, move->problems) {
		vrms_task_print(task, "reasons", "%s cannot move to %s: %s", move->vm->name,
				move->to, json_string_value(problem));
	}
	json_auto_t *before = json_deep_copy(denied);

	deny(denied, model, move->is_target_unreachable ? NULL : move->placed,
	     can_leave ? move->to : NULL);
	return vrms_error_set(task->error, json_equal(before, denied) ? -ECANCELED : -EAGAIN,
			      "%s cannot move to %s", move->vm->name, move->to);
}

/* The balancer moves no VM that cannot be checked or has a job.  The job is asked for last, so that
 * a backup has the least time to begin before the migration does. */
static int check_automatic(struct vrms_task *task, struct vrms_vm_move *move,
			   const struct vrms_model *model, json_t *denied)
{
	const char *name = move->vm->name;

	if (move->vm->uuid == NULL) {
		deny(denied, model, move->placed, NULL);
		return vrms_error_set(task->error, -EAGAIN,
				      "the definition of %s cannot be read on this host", name);
	}
	if (check_hosts(task, move, model, denied) < 0) {
		return vrms_error_set(task->error, -EAGAIN, "%s cannot move to %s: %s", name,
				      move->to,
				      json_string_value(json_array_get(move->problems, 0)));
	}
	const char *job = vrms_vm_move_query_job(task, move);

	if (job != NULL) {
		deny(denied, model, move->placed, NULL);
		return vrms_error_set(task->error, -EAGAIN, "the %s of %s is running", job, name);
	}
	return 0;
}

/* Returns 1 when it has waited for a backup job, after which all checks have to be repeated.
 * Otherwise it returns the same as vrms_batch_check(). */
static int check_vm(struct vrms_batch *batch, const struct vrms_model *model,
		    struct vrms_managed_vm *vm, const struct vrms_planned_move *planned,
		    json_t *taken_pages, json_t *connections)
{
	struct vrms_task *task = &batch->task;
	struct vrms_vm_move move = make_move(task, vm, planned);

	move.taken_pages = taken_pages;
	move.connections = connections;
	if (batch->steer->options->is_automatic) {
		return check_automatic(task, &move, model, batch->steer->options->denied);
	}
	if (vm->uuid == NULL) {
		vrms_task_print(task, "notes",
				"%s is not checked: its definition cannot be read on this host",
				vm->id);
		return 0;
	}
	move.from = vm->host ?: move.from; /* the plan may move the VM twice */
	int rc = batch->steer->is_recovery ? 0 : vrms_vm_move_await_job(task, &move, batch->online);

	if (rc != 0) {
		return rc;
	}
	return check_hosts(task, &move, model, batch->steer->options->denied);
}

static int check_each(struct vrms_batch *batch, const struct vrms_model *model)
{
	struct vrms_error refusal = {""};
	json_auto_t *taken_pages = json_object();
	json_auto_t *connections = json_object();
	int rc = 0;

	VRMS_EACH_IN (planned, batch->moves, batch->count) {
		if (rc != 0 || vrms_field_is(batch->checked, planned->vm, planned->to)) {
			continue;
		}
		if (batch->checked != NULL) {
			vrms_field_set_text(batch->checked, planned->vm, planned->to);
		}
		for (struct vrms_managed_vm *at = batch->task.vms; at != NULL; at = at->next) {
			if (rc == 0 && is_moved_by(&batch->task, at, planned)) {
				rc = check_vm(batch, model, at, planned, taken_pages, connections);
			}
		}
		/* The balancer wants all refusals at once, unless each of them costs a time-out. */
		if (rc == -EAGAIN && batch->steer->options->is_automatic &&
		    vrms_task_elapsed_ms(&batch->task) < REFUSALS_MS) {
			refusal = *batch->task.error;
			rc = 0;
		}
	}
	if (rc == 0 && refusal.text[0] != '\0') {
		return vrms_error_set(batch->task.error, -EAGAIN, "%s", refusal.text);
	}
	return rc;
}

int vrms_batch_check(struct vrms_batch *batch, const struct vrms_model *model)
{
	int rc = batch->steer->options->force ? 0 : 1;

	/* All VMs are checked again after a wait, because a schedule may begin the backup of one VM
	 * as soon as that of another has ended. */
	while (rc == 1) {
		rc = check_each(batch, model);
	}
	return rc;
}

int vrms_batch_check_plan(const struct vrms_planning *planning,
			  const struct vrms_planning_options *options, json_t *checked,
			  struct vrms_error *error)
{
	struct vrms_planned_move *moves = vrms_planned_moves_new(planning);
	json_auto_t *online = json_object();
	const struct vrms_relocation steer = {.options = options};
	int count = planning->outcome->move_count;
	struct vrms_batch all VRMS_CLEANUP(vrms_batch_done) = {&steer, moves, count, online,
							       .checked = checked};
	int rc = vrms_batch_open(&all, error);

	if (rc == 0) {
		rc = vrms_batch_check(&all, planning->model);
	}
	vrms_planned_moves_free(moves, all.count);
	return rc;
}

/* ---- following a batch */

static void list_migrations(struct vrms_batch *batch, struct vrms_vm_moves *moves)
{
	struct vrms_task *task = &batch->task;

	for (struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		VRMS_EACH_IN (planned, batch->moves, batch->count) {
			if (is_moved_by(task, at, planned) && !planned->is_cold &&
			    at->host != NULL) {
				*VRMS_APPEND(moves->rows, moves->count) =
				    make_move(task, at, planned);
			}
		}
		if (moves->is_standby && vrms_text_is(at->host, batch->steer->close) &&
		    !vrms_import_is_cold(task->cib, vrms_managed_vm_resource(task, at))) {
			*VRMS_APPEND(moves->rows, moves->count) =
			    (struct vrms_vm_move){at, at->id, at->host, "another host"};
		}
	}
	vrms_task_adopt(task, moves->rows);
}

/* A VM may wait long for its migration, which would cancel a backup that has begun meanwhile.  So
 * the waiting VMs are asked in turn. */
static int check_next_backup(struct vrms_batch *batch, const struct vrms_vm_moves *moves)
{
	for (int i = 0; i < moves->count; i++) {
		const struct vrms_vm_move *move = &moves->rows[batch->turn++ % moves->count];

		if (!move->has_arrived && vrms_managed_vm_is(move->vm, "running")) {
			return vrms_text_is(vrms_vm_move_query_job(&batch->task, move), "backup")
				   ? -EAGAIN
				   : 0;
		}
	}
	return 0;
}

static int go_on(struct vrms_vm_moves *moves)
{
	struct vrms_batch *batch = moves->context;
	const struct vrms_relocation *steer = batch->steer;

	if (!moves->is_under_way || vrms_task_elapsed_ms(&batch->task) < batch->asked_ms + ASK_MS) {
		return 0;
	}
	int rc = steer->go_on == NULL ? 0 : steer->go_on(steer->context, batch->task.error);

	if (rc == 0 && !steer->options->force && !steer->is_recovery && !moves->is_standby &&
	    !moves->is_ending) {
		rc = check_next_backup(batch, moves);
	}
	batch->asked_ms = vrms_task_elapsed_ms(&batch->task);
	return rc;
}

int vrms_batch_follow(struct vrms_batch *batch)
{
	struct vrms_vm_moves moves = {.online = batch->online,
				      .is_standby = batch->count == 0,
				      .step_ms = batch->task.options.timeout_ms,
				      .go_on = go_on,
				      .context = batch};

	list_migrations(batch, &moves);
	if (moves.count == 0) {
		return 0;
	}
	batch->task.began_ms = vrms_now_ms(); /* The checks have had a time limit of their own. */
	/* vrmsd terminates a recovery at each change of the membership, which is no reason to
	 * abort. */
	int rc = vrms_vm_moves_follow(&batch->task, &moves, !batch->steer->is_recovery);

	batch->needs_constraints = moves.needs_constraints;
	VRMS_EACH_IN (move, moves.rows, moves.count) {
		batch->undone += !move->has_arrived && batch->undone < batch->count;
		if (batch->steer->failed != NULL &&
		    (move->failure != NULL || move->was_restarted)) {
			vrms_field_set_bool(batch->steer->failed, move->placed, true);
		}
	}
	if (rc != 0 && rc != VRMS_TASK_NOT_SO && rc != -EAGAIN) {
		return rc;
	}
	if (moves.lost != NULL && !moves.is_standby) {
		return vrms_error_set(batch->task.error, -EHOSTDOWN, "%s was lost", moves.lost);
	}
	return rc == -EAGAIN ? rc : 0;
}
