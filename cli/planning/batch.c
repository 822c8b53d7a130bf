/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/batch.h"

#include "cli/domain/move.h"

struct vrms_planned_move *vrms_planned_moves_new(const struct vrms_planning *planning)
{
	const struct vrms_model *model = planning->model;
	int count = planning->outcome->move_count;
	struct vrms_planned_move *moves = vrms_xcalloc((size_t)count, sizeof(*moves));

	for (int i = 0; i < count; i++) {
		const struct vrms_move *move = &planning->outcome->moves[i];

		moves[i] = (struct vrms_planned_move){
		    .vm = vrms_xstrdup(vrms_model_vm_name(model, move->vm)),
		    .from =
			vrms_xstrdup(move->from < 0 ? "" : vrms_model_node_name(model, move->from)),
		    .to = vrms_xstrdup(move->to < 0 ? "" : vrms_model_node_name(model, move->to)),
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

static int open_task(const struct vrms_batch *batch, struct vrms_task *task,
		     struct vrms_error *error)
{
	/* With `json` the task prints nothing. */
	const struct vrms_task_options options = {.timeout_ms = batch->options->common.timeout_ms,
						  .json = batch->is_recovery ||
							  batch->options->is_automatic};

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
	bool is_cold = planned->is_cold || strcmp(vm->id, planned->vm) != 0;

	/* The storage of a VM that moves cold may be a resource that moves with it. */
	return (struct vrms_vm_move){.vm = vm,
				     .from = planned->from,
				     .to = planned->to,
				     .is_cold = is_cold,
				     .brings_storage = is_cold,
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
static int check_hosts(struct vrms_task *task, struct vrms_vm_move *move, const char *planned_vm,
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

	deny(denied, model, move->is_target_unreachable ? NULL : planned_vm,
	     can_leave ? move->to : NULL);
	return vrms_error_set(task->error, json_equal(before, denied) ? -ECANCELED : -EAGAIN,
			      "%s cannot move to %s", move->vm->name, move->to);
}

/* The balancer moves no VM that cannot be checked or has a job.  The job is asked for last, so that
 * a backup has the least time to begin before the migration does. */
static int check_automatic(struct vrms_task *task, struct vrms_vm_move *move,
			   const char *planned_vm, const struct vrms_model *model, json_t *denied)
{
	const char *name = move->vm->name;

	if (move->vm->uuid == NULL) {
		deny(denied, model, planned_vm, NULL);
		return vrms_error_set(task->error, -EAGAIN,
				      "the definition of %s cannot be read on this host", name);
	}
	if (check_hosts(task, move, planned_vm, model, denied) < 0) {
		return vrms_error_set(task->error, -EAGAIN, "%s cannot move to %s: %s", name,
				      move->to,
				      json_string_value(json_array_get(move->problems, 0)));
	}
	const char *job = vrms_vm_move_query_job(task, move);

	if (job != NULL) {
		deny(denied, model, planned_vm, NULL);
		return vrms_error_set(task->error, -EAGAIN, "the %s of %s is running", job, name);
	}
	return 0;
}

/* Returns 1 when it has waited for a backup job, after which all checks have to be repeated.
 * Otherwise it returns the same as vrms_batch_check(). */
static int check_vm(const struct vrms_batch *batch, struct vrms_task *task,
		    const struct vrms_model *model, struct vrms_managed_vm *vm,
		    const struct vrms_planned_move *planned)
{
	struct vrms_vm_move move = make_move(task, vm, planned);

	if (batch->options->is_automatic) {
		return check_automatic(task, &move, planned->vm, model, batch->options->denied);
	}
	if (vm->uuid == NULL) {
		vrms_task_print(task, "notes",
				"%s is not checked: its definition cannot be read on this host",
				vm->id);
		return 0;
	}
	move.from = vm->host ?: move.from; /* the plan may move the VM twice */
	int rc = batch->is_recovery ? 0 : vrms_vm_move_await_job(task, &move, batch->online);

	return rc != 0 ? rc : check_hosts(task, &move, planned->vm, model, batch->options->denied);
}

static int check_each(const struct vrms_batch *batch, struct vrms_task *task,
		      const struct vrms_model *model)
{
	for (int i = 0; i < batch->count; i++) {
		for (struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
			int rc = is_moved_by(task, at, &batch->moves[i])
				     ? check_vm(batch, task, model, at, &batch->moves[i])
				     : 0;

			if (rc != 0) {
				return rc;
			}
		}
	}
	return 0;
}

int vrms_batch_check(const struct vrms_batch *batch, const struct vrms_model *model,
		     struct vrms_error *error)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};

	if (batch->options->force) {
		return 0;
	}
	int rc = open_task(batch, &task, error);

	if (rc < 0) {
		return rc;
	}
	/* All VMs are checked again after a wait, because a schedule may begin the backup of one VM
	 * as soon as that of another has ended. */
	do {
		rc = check_each(batch, &task, model);
	} while (rc == 1);
	return rc;
}

int vrms_batch_check_plan(const struct vrms_planning *planning,
			  const struct vrms_planning_options *options, struct vrms_error *error)
{
	struct vrms_planned_move *moves = vrms_planned_moves_new(planning);
	json_auto_t *online = json_object();
	const struct vrms_batch all = {.options = options,
				       .moves = moves,
				       .count = planning->outcome->move_count,
				       .online = online};
	int rc = vrms_batch_check(&all, planning->model, error);

	vrms_planned_moves_free(moves, all.count);
	return rc;
}

int vrms_batch_check_members(const char *cib_text, json_t *online, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_read(cib_text, strlen(cib_text), "live CIB", &cib, error);

	return rc < 0 ? rc : vrms_vm_check_members(cib, online, error);
}

/* ---- following a batch */

static void list_migrations(const struct vrms_batch *batch, struct vrms_task *task,
			    struct vrms_vm_moves *moves)
{
	for (int i = 0; i < batch->count; i++) {
		for (struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
			if (is_moved_by(task, at, &batch->moves[i])) {
				moves->rows[moves->count] = make_move(task, at, &batch->moves[i]);
				moves->count += !moves->rows[moves->count].is_cold;
				break;
			}
		}
	}
}

int vrms_batch_follow(const struct vrms_batch *batch, int *ret_undone, struct vrms_error *error)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};
	struct vrms_vm_move *rows VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc((size_t)batch->count, sizeof(*rows));
	struct vrms_vm_moves moves = {.rows = rows, .online = batch->online};
	int rc = open_task(batch, &task, error);

	*ret_undone = 0;
	if (rc < 0) {
		return rc;
	}
	list_migrations(batch, &task, &moves);
	if (moves.count == 0) {
		return 0;
	}
	/* vrmsd terminates a recovery at each change of the membership, and kills it if it does not
	 * exit soon.  A recovery must therefore not put VMs into maintenance. */
	rc = vrms_vm_moves_follow(&task, &moves, !batch->is_recovery);
	for (int i = 0; i < moves.count; i++) {
		*ret_undone += !rows[i].has_arrived;
	}
	if (rc != 0 && rc != VRMS_TASK_NOT_SO) {
		return rc;
	}
	if (moves.lost != NULL) {
		return vrms_error_set(error, -EHOSTDOWN, "%s was lost", moves.lost);
	}
	return 0;
}
