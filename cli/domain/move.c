/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/move.h"

#include <unistd.h>

#include "agents/vm/vm_obstacle.h"
#include "cli/domain/hosts.h"
#include "cli/domain/explain.h"
#include "common/array.h"
#include "pacemaker/cib_hold.h"
#include "pacemaker/cib_edit.h"
#include "cli/domain/commit.h"

enum { PROGRESS_MS = 500, ASK_MS = 5000 };

/* Returns a node that was online at the last call and is not now, or VRMS_CIB_NONE. */
static int find_departed_host(const struct vrms_cib *cib, json_t *online)
{
	int departed = VRMS_CIB_NONE;

	VRMS_EACH_NODE (node, cib) {
		if (!node->is_online && node->kind != VRMS_CIB_NODE_GUEST &&
		    vrms_field_true(online, node->name)) {
			departed = node_at;
		}
		vrms_field_set_bool(online, node->name, node->is_online);
	}
	return departed;
}

int vrms_vm_check_members(const struct vrms_cib *cib, json_t *online, struct vrms_error *error)
{
	int node = find_departed_host(cib, online);

	if (node >= 0) {
		return vrms_error_set(error, -EHOSTDOWN, "%s has left the cluster",
				      vrms_cib_node(cib, node)->name);
	}
	return 0;
}

/* ---- what the CIB says */

/* An offline host counts as running nothing.  Its history stays in the CIB until it is fenced, but
 * no operation makes progress there. */
static struct vrms_cib_run run_on(const struct vrms_task *task, const struct vrms_vm_move *move,
				  const char *host)
{
	int node = vrms_cib_find_node(task->cib, host),
	    resource = vrms_managed_vm_resource(task, move->vm);

	return node < 0 || resource < 0 || !vrms_cib_node(task->cib, node)->is_online
		   ? (struct vrms_cib_run){0}
		   : vrms_cib_run(task->cib, resource, node);
}

/* A migration lasts from the beginning of migrate_to until the stop on the source has ended. */
static bool is_migrating(const struct vrms_task *task, const struct vrms_vm_move *move)
{
	struct vrms_cib_run source = run_on(task, move, move->from);

	return source.is_moving || source.is_leaving ||
	       (source.is_busy && run_on(task, move, move->to).is_running);
}

static bool is_running_on(const struct vrms_vm_move *move, const char *host)
{
	return vrms_managed_vm_is(move->vm, "running") && strcmp(move->vm->host, host) == 0;
}

/* Returns the agent's hold on the VM, or NULL.  The rule is checked, because an expired hold may
 * stay in the CIB when vrmsd does not run. */
static const xmlNode *find_agent_hold(const struct vrms_task *task, const struct vrms_vm_move *move)
{
	const xmlNode *hold = vrms_delta_find(task->cib, VRMS_CIB_ABORT_PREFIX, move->vm->id);
	const xmlNode *rule = vrms_xml_child(hold, "rule");

	return rule == NULL || vrms_cib_rule_holds_now(task->cib, rule, VRMS_CIB_NONE) ? hold
										       : NULL;
}

static bool is_any_held_by_agent(const struct vrms_task *task, const struct vrms_vm_moves *moves)
{
	for (int i = 0; i < moves->count; i++) {
		if (find_agent_hold(task, &moves->rows[i]) != NULL) {
			return true;
		}
	}
	return false;
}

static void read_agent_hold(struct vrms_task *task, struct vrms_vm_moves *moves,
			    struct vrms_vm_move *move)
{
	const xmlNode *hold = find_agent_hold(task, move);
	const xmlNode *reason = vrms_cib_nvpair(hold, VRMS_CIB_ABORT_REASON);
	const xmlNode *lost = vrms_cib_nvpair(hold, "vrms-lost-host");

	if (move->failure == NULL && reason != NULL) {
		move->failure = vrms_task_text(task, "%s", vrms_xml_get(reason, "value") ?: "");
	}
	if (moves->lost == NULL && lost != NULL) {
		moves->lost = vrms_task_text(task, "%s", vrms_xml_get(lost, "value") ?: "");
	}
}

/* After a failure that the agent has not hidden, Pacemaker starts the VM anew on the target. */
static void note_arrival(struct vrms_task *task, struct vrms_vm_move *move)
{
	int resource = vrms_managed_vm_resource(task, move->vm);
	int source = vrms_cib_find_node(task->cib, move->from);

	move->has_arrived = true;
	move->failure = NULL;
	if (source >= 0 && !vrms_explain_has_migrated(task->cib, resource)) {
		move->failure = json_string_value(
		    vrms_task_own(task, vrms_explain_failure(task->cib, resource, source)));
	}
}

/* ---- following */

/* Returns NULL unless libvirt is transferring the VM now.  The time-out is short, because the
 * source may have just died. */
static const json_t *query_job_stats(struct vrms_task *task, const struct vrms_vm_move *move)
{
	json_t *request = json_pack("{ss si}", "verb", "job", "timeout_ms", ASK_MS), *job = NULL;

	return vrms_hosts_ask(task, move->vm, move->from, request, &job) == 0 &&
		       vrms_field_int(job, "data_total") > 0
		   ? job
		   : NULL;
}

static void show_progress(struct vrms_task *task, struct vrms_vm_moves *moves,
			  const struct vrms_vm_move *move)
{
	if (!run_on(task, move, move->from).is_moving || !isatty(STDERR_FILENO) ||
	    moves->lost != NULL || vrms_task_elapsed_ms(task) <= moves->progress_ms) {
		return;
	}
	const json_t *job = query_job_stats(task, move);

	moves->progress_ms = vrms_task_elapsed_ms(task) + PROGRESS_MS;
	if (job != NULL) {
		vrms_task_progress(
		    task, "%s: %lld of %lld MiB left, %lld MiB/s, the pause will be about %lld ms",
		    move->vm->name, vrms_field_int(job, "data_remaining") >> 20,
		    vrms_field_int(job, "data_total") >> 20,
		    vrms_field_int(job, "memory_bps") >> 20, vrms_field_int(job, "downtime"));
	}
}

/* Returns 1 when the move has ended, well or not; 0 when it has not; or a negative errno. */
static int has_ended(struct vrms_task *task, struct vrms_vm_moves *moves, struct vrms_vm_move *move)
{
	const struct vrms_managed_vm *vm = move->vm;

	if (vrms_managed_vm_resource(task, vm) < 0 || move->has_arrived) {
		return 1;
	}
	/* The constraint stays during a migration: if Pacemaker chose another host between
	 * migrate_to and migrate_from, it would restart the VM. */
	if (find_agent_hold(task, move) != NULL || is_migrating(task, move)) {
		show_progress(task, moves, move);
		return 0;
	}
	if (vrms_managed_vm_is(vm, "running") && strcmp(vm->host, move->from) != 0) {
		note_arrival(task, move);
		return 1;
	}
	if (vrms_delta_find(task->cib, VRMS_CIB_MOVE_PREFIX, vm->id) == NULL) {
		return 1;
	}
	/* After the loss of a host the move is withdrawn, because Pacemaker would begin the
	 * migration together with the fail-over. */
	return moves->lost == NULL ? 0 : vrms_commit_one(task, VRMS_DELTA_UNMOVE, vm->id);
}

static int have_all_ended(struct vrms_task *task, struct vrms_managed_vm *first, void *context)
{
	struct vrms_vm_moves *moves = context;
	int departed = find_departed_host(task->cib, moves->online), all = 1;

	(void)first;
	/* Pacemaker sets "expected" to "down" for a ring host that is shut down cleanly.  A remote
	 * host is also offline while its connection moves. */
	if (departed >= 0 &&
	    (vrms_cib_node(task->cib, departed)->kind == VRMS_CIB_NODE_REMOTE
		 ? vrms_cib_connection(task->cib, departed).has_failed
		 : !vrms_xml_has(vrms_cib_node(task->cib, departed)->state, "expected", "down"))) {
		moves->lost = vrms_task_text(task, "%s", vrms_cib_node(task->cib, departed)->name);
	}
	for (int i = 0; i < moves->count; i++) {
		vrms_managed_vm_locate(task, moves->rows[i].vm);
		read_agent_hold(task, moves, &moves->rows[i]);
		int rc = has_ended(task, moves, &moves->rows[i]);

		if (rc < 0) {
			return rc;
		}
		all = all && rc == 1;
	}
	return all;
}

/* Returns the end of a message about a VM that has not moved as it should. */
static const char *describe_outcome(struct vrms_task *task, const struct vrms_vm_move *move)
{
	const struct vrms_managed_vm *vm = move->vm;

	if (is_running_on(move, move->from)) {
		return vrms_task_text(task, "%s stays on %s", vm->name, vm->host);
	}
	if (!vrms_managed_vm_is(vm, "running")) {
		return vrms_task_text(task, "%s is %s, and Pacemaker recovers it", vm->name,
				      vm->state);
	}
	return vrms_task_text(task, "%s %s on %s", vm->name,
			      move->failure == NULL ? "had arrived already" : "was started anew",
			      vm->host);
}

static int report_failure(struct vrms_task *task, const struct vrms_vm_moves *moves)
{
	VRMS_EACH_IN (move, moves->rows, moves->count) {
		if ((move->has_arrived && move->failure == NULL) ||
		    vrms_managed_vm_resource(task, move->vm) < 0) {
			continue;
		}
		if (moves->lost != NULL) {
			return vrms_error_set(
			    task->error, -EHOSTDOWN,
			    "the migration to %s was aborted, because %s was lost; %s", move->to,
			    moves->lost, describe_outcome(task, move));
		}
		return vrms_error_set(task->error, -EREMOTEIO,
				      "the migration to %s has failed (%.300s); %s", move->to,
				      move->failure ?: "its constraint was removed",
				      describe_outcome(task, move));
	}
	return 0;
}

/* ---- aborting */

/* Pacemaker is idle once each migrate_to has ended, or will not begin any more. */
static int are_aborted(struct vrms_task *task, struct vrms_managed_vm *first, void *context)
{
	const struct vrms_vm_moves *moves = context;
	bool is_busy = is_any_held_by_agent(task, moves);

	(void)first;
	VRMS_EACH_IN (move, moves->rows, moves->count) {
		struct vrms_cib_run source = run_on(task, move, move->from);

		if (source.is_moving && query_job_stats(task, move) != NULL) {
			/* A refusal is no error: the migration then ends by itself. */
			is_busy = vrms_hosts_ask(task, move->vm, move->from,
						 VRMS_REQUEST("domjobabort"), NULL) == 0 ||
				  is_busy;
		}
		is_busy = is_busy || source.is_busy || run_on(task, move, move->to).is_busy;
	}
	return !is_busy && vrms_commit_is_idle(task);
}

/* Makes Pacemaker forget the attempt and probe the VM, which may have arrived at the last moment.
 */
static int forget_attempt(struct vrms_task *task, const struct vrms_vm_move *move)
{
	int rc = vrms_managed_vm_refresh(task, move->vm);

	if (rc < 0 || is_running_on(move, move->from)) { /* No migration is on record. */
		return rc;
	}
	int resource = vrms_managed_vm_resource(task, move->vm);

	if (!vrms_vm_is_probe_certain(task->cib, resource,
				      vrms_cib_find_node(task->cib, move->from)) ||
	    !vrms_vm_is_probe_certain(task->cib, resource,
				      vrms_cib_find_node(task->cib, move->to))) {
		return 0; /* Pacemaker restarts the VM, which is better than a second copy. */
	}
	rc = vrms_task_call(task, VRMS_ARGV("crm_resource", "--refresh", "--force", "--resource",
					    move->vm->id));
	if (rc < 0) {
		return rc;
	}
	return vrms_commit_await(task, move->vm, "turning back", vrms_commit_is_settled, NULL);
}

static int abort_all(struct vrms_task *task, struct vrms_vm_moves *moves)
{
	struct vrms_deltas hold = {0}, release VRMS_CLEANUP(vrms_deltas_done) = {0};

	task->is_undoing = true;
	for (int i = 0; i < moves->count; i++) {
		const struct vrms_managed_vm *vm = moves->rows[i].vm;

		if (!moves->rows[i].has_arrived) {
			VRMS_DELTA(&hold, HOLD, vm->id, moves->rows[i].from,
				   .until = vrms_commit_expiry(task, vm, "migrate_to"));
			VRMS_DELTA(&hold, UNMOVE, vm->id);
			VRMS_DELTA(&release, UNHOLD, vm->id);
		}
	}
	int rc = vrms_commit(task, &hold);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_commit_await(task, moves->rows[0].vm, "turning back", are_aborted, moves);
	for (int i = 0; rc == 0 && i < moves->count; i++) {
		rc = moves->rows[i].has_arrived ? 0 : forget_attempt(task, &moves->rows[i]);
	}
	int released = vrms_commit(task, &release);

	return released < 0 ? released : rc;
}

/* Aborts the moves.  `code` and task->error say why.  Returns that code, or the error of the abort.
 */
static int give_up(struct vrms_task *task, struct vrms_vm_moves *moves, int code)
{
	const char *text = vrms_task_text(task, "%s", task->error->text);
	int rc = abort_all(task, moves);

	if (rc < 0) {
		return vrms_error_wrap(task->error, rc == VRMS_TASK_NOT_SO ? code : rc, "%s", text);
	}
	for (int i = 0; i < moves->count; i++) {
		text =
		    vrms_task_text(task, "%s; %s", text, describe_outcome(task, &moves->rows[i]));
	}
	return vrms_error_set(task->error, code, "%s", text);
}

int vrms_vm_moves_follow(struct vrms_task *task, struct vrms_vm_moves *moves, bool may_abort)
{
	int rc;

	for (int i = 0; i < moves->count; i++) {
		moves->rows[i].vm->source = moves->rows[i].from;
	}
	do { /* Pacemaker is idle for some seconds before the agent ends its hold. */
		rc = vrms_commit_await(task, moves->rows[0].vm, NULL, have_all_ended, moves);
		int ended = rc < 0 ? vrms_task_sleep(task, 1) : 0;

		if (ended < 0) {
			ended = ended == -EINTR ? ended : -ETIMEDOUT;
			return may_abort ? give_up(task, moves, ended) : ended;
		}
	} while (rc == VRMS_TASK_NOT_SO && is_any_held_by_agent(task, moves));
	return rc < 0 || task->options.dry_run ? rc : report_failure(task, moves);
}
