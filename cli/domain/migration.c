/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/migration.h"

#include <unistd.h>

#include "cli/domain/commit.h"
#include "cli/domain/explain.h"
#include "cli/domain/hosts.h"
#include "common/array.h"
#include "common/format.h"
#include "common/local_time.h"
#include "common/parse.h"
#include "common/printable.h"
#include "common/units.h"
#include "common/word_list.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_migration.h"

enum {
	PROGRESS_MS = 1000,
	LOG_MS = 30000, /* between two lines of progress without a terminal */
	ASK_MS = 5000,
	RECORD_MS = 1000, /* An action that Pacemaker has begun is in the CIB after this time. */
	READ_TRIES = 10,
	UNKNOWN_SIZE_MIB = 1024,
};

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

bool vrms_vm_survives_abort(const struct vrms_cib *cib, int resource, const char *from,
			    const char *to)
{
	return vrms_cib_refresh_obstacle(cib, resource, vrms_cib_find_node(cib, from)) == NULL &&
	       vrms_cib_refresh_obstacle(cib, resource, vrms_cib_find_node(cib, to)) == NULL &&
	       vrms_text_is(vrms_cib_resource(cib, resource)->provider, "vrms");
}

bool vrms_vm_has_relations(const struct vrms_cib *cib, int resource)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), NULL) {
		if (!vrms_xml_is_named(at, "rsc_location") &&
		    vrms_explain_applies_to(cib, at, resource)) {
			return true;
		}
	}
	return vrms_cib_resource(cib, resource)->parent >= 0;
}

/* The agent of VRMS 0.3 or older does not name the source in the record of its migration. */
static bool survives_abort(const struct vrms_task *task, const struct vrms_vm_move *move)
{
	int resource = vrms_managed_vm_resource(task, move->vm);

	if (!vrms_vm_survives_abort(task->cib, resource, move->from, move->to)) {
		return false;
	}
	const xmlNode *record =
	    vrms_cib_migration_record(task->cib, VRMS_CIB_MIGRATION_PREFIX, resource);
	bool may_be_old =
	    run_on(task, move, move->from).is_moving && !vrms_xml_has(record, "source", move->from);

	return !may_be_old || !vrms_vm_has_relations(task->cib, resource);
}

/* Returns the hold that the agent of VRMS 0.3 writes after a failure, or NULL.  The rule is
 * checked, because an expired hold may stay in the CIB when vrmsd does not run. */
static const xmlNode *find_old_hold(const struct vrms_task *task, const struct vrms_vm_move *move)
{
	const xmlNode *hold = vrms_delta_find(task->cib, VRMS_CIB_ABORT_PREFIX, move->vm->id);
	const xmlNode *rule = vrms_xml_child(hold, "rule");

	return rule == NULL || vrms_cib_rule_holds_now(task->cib, rule, VRMS_CIB_NONE) ? hold
										       : NULL;
}

/* A probe deletes the record of the migration just before its result shows the VM. */
static bool is_being_probed(const struct vrms_cib *cib, int resource, const char *host)
{
	int node = vrms_cib_find_node(cib, host);

	return node >= 0 && vrms_cib_node(cib, node)->is_online &&
	       vrms_cib_host(cib, resource) < 0 &&
	       vrms_xml_find(vrms_cib_history(cib, resource, node), NULL, "op-status", "-1") !=
		   NULL;
}

/* A migration lasts from the beginning of migrate_to until the stop on the source has ended, or
 * until a probe has found the VM.  A new DC or connection erases the pending migrate_to, but not
 * the record. */
static bool is_migrating(const struct vrms_task *task, const struct vrms_vm_move *move)
{
	const struct vrms_cib *cib = task->cib;
	int resource = vrms_managed_vm_resource(task, move->vm),
	    from = vrms_cib_find_node(cib, move->from);
	struct vrms_cib_run source = run_on(task, move, move->from);

	if (resource < 0) {
		return false;
	}
	const xmlNode *record = vrms_cib_migration_record(cib, VRMS_CIB_MIGRATION_PREFIX, resource);
	bool is_on_record = vrms_xml_has(record, "source", move->from) && from >= 0 &&
			    !vrms_cib_is_fenced(cib, from) &&
			    !run_on(task, move, move->to).is_running &&
			    !(source.is_running && vrms_xml_has(record, "target", move->from));

	return source.is_moving || source.is_leaving || vrms_managed_vm_is(move->vm, "migrating") ||
	       (source.is_busy && run_on(task, move, move->to).is_running) || is_on_record ||
	       is_being_probed(cib, resource, move->from) ||
	       is_being_probed(cib, resource, move->to) || find_old_hold(task, move) != NULL;
}

/* Returns a text that identifies the start of the VM on its present host.  It is empty if the VM
 * has come there by a migration, or if a probe has found it. */
static struct vrms_format identify_start(const struct vrms_cib *cib, int resource)
{
	int node = vrms_cib_host(cib, resource);

	VRMS_XML_FOR_EACH (op, node < 0 ? NULL : vrms_cib_history(cib, resource, node),
			   "lrm_rsc_op") {
		if (vrms_xml_has(op, "operation", "start") && vrms_xml_has(op, "rc-code", "0")) {
			return vrms_format("%s %s", vrms_xml_get(op, "call-id") ?: "",
					   vrms_cib_node(cib, node)->name);
		}
	}
	return (struct vrms_format){0};
}

static struct vrms_cib_failed_migration read_record(const struct vrms_cib *cib, int resource)
{
	return vrms_cib_failed_migration_read(
	    vrms_cib_migration_record(cib, VRMS_CIB_FAILED_MIGRATION_PREFIX, resource));
}

/* A record is new if it differs from the last one, whatever the hosts' clocks say. */
static void note_failure(struct vrms_task *task, struct vrms_vm_moves *moves,
			 struct vrms_vm_move *move, int resource)
{
	const struct vrms_cib_failed_migration record = read_record(task->cib, resource);
	const xmlNode *hold = find_old_hold(task, move);
	const char *reason = vrms_xml_get(vrms_cib_nvpair(hold, VRMS_CIB_ABORT_REASON), "value");
	const char *lost = vrms_xml_get(vrms_cib_nvpair(hold, "vrms-lost-host"), "value") ?: "";

	if (record.attempts > 0 &&
	    (record.attempts != move->attempts || record.time_s != move->failed_s)) {
		move->attempts = record.attempts;
		move->failed_s = record.time_s;
		move->failures++;
		reason = record.reason;
		lost = record.lost_host;
	}
	if (move->failure == NULL && reason != NULL) {
		move->failure = vrms_task_text(task, "%s", reason);
	}
	if (moves->lost == NULL && lost[0] != '\0') {
		moves->lost = vrms_task_text(task, "%s", vrms_printable(lost).text);
	}
}

static void note_state(struct vrms_task *task, struct vrms_vm_moves *moves,
		       struct vrms_vm_move *move)
{
	int resource = vrms_managed_vm_resource(task, move->vm);

	vrms_managed_vm_locate(task, move->vm);
	if (resource < 0 || move->has_arrived) {
		return;
	}
	const struct vrms_format start = identify_start(task->cib, resource);
	const xmlNode *record =
	    vrms_cib_migration_record(task->cib, VRMS_CIB_MIGRATION_PREFIX, resource);
	bool was_copied = move->is_copied;

	note_failure(task, moves, move, resource);
	move->was_restarted |= start.text[0] != '\0' && strcmp(start.text, move->start) != 0;
	move->has_arrived = !is_migrating(task, move) && vrms_managed_vm_is(move->vm, "running") &&
			    strcmp(move->vm->host, move->from) != 0;
	moves->is_ending |= move->failure != NULL || move->was_restarted;
	moves->is_held |= find_old_hold(task, move) != NULL;
	/* After its copy, migrate_to may wait for those of other VMs
	 * (agents/vm/migration/refresh.h). */
	move->is_copied = move->failure == NULL && vrms_xml_has(record, "copying", "false") &&
			  !vrms_xml_has(record, "target", move->from);
	if ((move->has_arrived || (move->is_copied && !was_copied)) && moves->step_ms > 0) {
		task->options.timeout_ms = vrms_task_elapsed_ms(task) + moves->step_ms;
	}
}

/* Pacemaker sets "expected" to "down" for a ring host that is shut down cleanly.  A remote host is
 * also offline while its connection moves. */
static void note_lost_host(struct vrms_task *task, struct vrms_vm_moves *moves)
{
	int node = find_departed_host(task->cib, moves->online);

	if (node >= 0 &&
	    (vrms_cib_node(task->cib, node)->kind == VRMS_CIB_NODE_REMOTE
		 ? vrms_cib_connection(task->cib, node).has_failed
		 : !vrms_xml_has(vrms_cib_node(task->cib, node)->state, "expected", "down"))) {
		moves->lost = vrms_task_text(task, "%s", vrms_cib_node(task->cib, node)->name);
	}
}

/* ---- the progress */

/* Returns NULL unless libvirt is transferring the VM now.  The time-out is short, because the
 * source may have just died. */
static const json_t *query_job_stats(struct vrms_task *task, const struct vrms_vm_move *move)
{
	json_t *job = NULL;

	if (!run_on(task, move, move->from).is_moving ||
	    vrms_hosts_ask(task, move->vm, move->from,
			   json_pack("{ss si}", "verb", "job", "timeout_ms", ASK_MS), &job) < 0) {
		return NULL;
	}
	return vrms_field_int(job, "data_total") > 0 ? job : NULL;
}

/* The estimate assumes that the remaining memory is copied at the mean rate so far. */
static struct vrms_format describe_progress(struct vrms_task *task,
					    const struct vrms_vm_moves *moves)
{
	struct vrms_format jobs = {0};
	double done_mib = 0, left_mib = 0;
	int arrived = 0;

	VRMS_EACH_IN (move, moves->rows, moves->count) {
		const json_t *job = query_job_stats(task, move);
		double left = vrms_text_is(move->vm->host, move->from) && !move->is_copied ? 1 : 0;

		if (job != NULL) {
			left = vrms_field_real(job, "data_remaining") /
			       vrms_field_real(job, "data_total");
			vrms_format_append(&jobs,
					   "; %s: %lld of %lld MiB left, %lld MiB/s, the pause "
					   "will be about %lld ms",
					   move->vm->name,
					   vrms_field_int(job, "data_remaining") >> 20,
					   vrms_field_int(job, "data_total") >> 20,
					   vrms_field_int(job, "memory_bps") >> 20,
					   vrms_field_int(job, "downtime"));
		}
		arrived += move->has_arrived || move->is_copied;
		left_mib += left * move->size_mib;
		done_mib += (1 - left) * move->size_mib;
	}
	double took_s = (double)(vrms_task_elapsed_ms(task) - moves->began_ms) / 1000;

	return vrms_format("%d of %d moved, time left: %s%s", arrived, moves->count,
			   done_mib > 0 ? vrms_units_estimate(took_s * left_mib / done_mib).text
					: "unknown",
			   jobs.text);
}

static void show_progress(struct vrms_task *task, struct vrms_vm_moves *moves)
{
	bool is_terminal = isatty(STDERR_FILENO);

	if (moves->lost != NULL ||
	    vrms_task_elapsed_ms(task) - moves->shown_ms < (is_terminal ? PROGRESS_MS : LOG_MS)) {
		return;
	}
	if (is_terminal) {
		vrms_task_progress(task, "%s", describe_progress(task, moves).text);
	} else if (!task->options.json) {
		fprintf(stderr, "%s\n", vrms_printable(describe_progress(task, moves).text).text);
	}
	moves->shown_ms = vrms_task_elapsed_ms(task);
}

/* ---- following */

/* A change of the configuration makes Pacemaker wait for all running migrations before it begins
 * another one, so the end date is put off only when it is near.  The next poll repeats a failed
 * call. */
static void prolong(struct vrms_task *task, const xmlNode *constraint)
{
	const xmlNode *date = vrms_xml_child(vrms_xml_child(constraint, "rule"), "date_expression");
	const char *end = vrms_xml_get(date, "end");

	if (end != NULL && strcmp(end, vrms_utc_date_in(VRMS_MOVE_LIFE_S / 6).text) < 0) {
		const char *xml = vrms_task_text(task, "<date_expression id='%s' end='%s'/>",
						 vrms_xml_get(date, "id"),
						 vrms_utc_date_in(VRMS_MOVE_LIFE_S).text);

		(void)!vrms_task_call(task, VRMS_ARGV("cibadmin", "--modify", "--xml-text", xml));
	}
}

/* Adds the move's constraint to `withdrawn` if that has to go.
 * Returns whether the move has ended, well or not. */
static bool steer(struct vrms_task *task, const struct vrms_vm_moves *moves,
		  const struct vrms_vm_move *move, struct vrms_deltas *withdrawn)
{
	int resource = vrms_managed_vm_resource(task, move->vm);
	const xmlNode *constraint = vrms_delta_find(task->cib, VRMS_CIB_MOVE_PREFIX, move->placed);

	prolong(task, constraint);
	/* After a second failure it is not the move constraint that makes Pacemaker try again. */
	if (resource < 0 || move->has_arrived || move->was_restarted || move->failures > 1) {
		return true;
	}
	if (moves->is_standby) {
		return false;
	}
	bool is_under_way = is_migrating(task, move);
	bool is_safe = moves->is_ending && survives_abort(task, move);

	/* With other agents, Pacemaker restarts a VM for which it chooses another host between
	 * migrate_to and migrate_from, and it may just have begun migrate_to.  After the loss of a
	 * host that risk is taken, because the migration would hold up the fail-over. */
	if (constraint != NULL &&
	    (move->failures > 0 || (!is_under_way && (is_safe || moves->lost != NULL)))) {
		VRMS_DELTA(withdrawn, UNMOVE, move->placed);
	}
	return !is_under_way && constraint == NULL;
}

static int have_all_ended(struct vrms_task *task, struct vrms_managed_vm *first, void *context)
{
	struct vrms_vm_moves *moves = context;
	struct vrms_deltas withdrawn = {0};
	bool have_ended = true;

	(void)first;
	note_lost_host(task, moves);
	moves->is_held = moves->is_under_way = false;
	for (int i = 0; i < moves->count; i++) {
		note_state(task, moves, &moves->rows[i]);
	}
	VRMS_EACH_IN (move, moves->rows, moves->count) {
		have_ended &= steer(task, moves, move, &withdrawn);
		moves->is_under_way |= move->failures <= 1 && is_migrating(task, move);
	}
	if (withdrawn.count > 0) {
		int rc = vrms_commit(task, &withdrawn);

		return rc < 0 ? rc : vrms_task_sleep(task, RECORD_MS);
	}
	if (have_ended) {
		return 1;
	}
	/* The waiting moves have been withdrawn first, or Pacemaker would begin them now. */
	VRMS_EACH_IN (move, moves->rows, moves->count) {
		if (moves->aborts && survives_abort(task, move) &&
		    query_job_stats(task, move) != NULL) {
			/* A refusal is no error: the migration then ends by itself. */
			(void)!vrms_hosts_ask(task, move->vm, move->from,
					      VRMS_REQUEST("domjobabort"), NULL);
		}
	}
	show_progress(task, moves);
	int rc = moves->go_on == NULL || moves->lost != NULL ? 0 : moves->go_on(moves);

	return task->is_undoing ? 0 : rc;
}

/* Pacemaker is idle for some seconds before the agent of VRMS 0.3 ends its hold. */
static int await_end(struct vrms_task *task, struct vrms_vm_moves *moves)
{
	int rc;

	do {
		rc = vrms_commit_await(task, moves->rows[0].vm, NULL, have_all_ended, moves);
		int ended = rc < 0 ? vrms_task_sleep(task, 1) : 0;

		if (ended < 0) {
			return ended == -EINTR ? ended : -ETIMEDOUT;
		}
	} while (rc == VRMS_TASK_NOT_SO &&
		 (moves->is_held || (moves->is_under_way && !vrms_commit_is_idle(task))));
	return rc;
}

/* ---- the outcome */

/* Returns the end of a message about a VM that has not moved as it should. */
static const char *describe_outcome(struct vrms_task *task, const struct vrms_vm_move *move)
{
	const struct vrms_managed_vm *vm = move->vm;

	if (vrms_managed_vm_is(vm, "migrating")) {
		return vrms_task_text(task, "Pacemaker keeps trying to move %s", vm->name);
	}
	if (!vrms_managed_vm_is(vm, "running")) {
		return vrms_task_text(task, "%s is %s, and Pacemaker recovers it", vm->name,
				      vm->state);
	}
	const char *verb = move->has_arrived ? "had arrived already" : "stays";

	return vrms_task_text(task, "%s %s on %s", vm->name,
			      move->was_restarted ? "was started anew" : verb, vm->host);
}

/* The outcomes of a move.  The command reports the one that comes last here. */
enum outcome { ARRIVED, WITHDRAWN, FAILED, DISTURBED };

static enum outcome outcome_of(const struct vrms_task *task, const struct vrms_vm_moves *moves,
			       const struct vrms_vm_move *move)
{
	if (vrms_managed_vm_resource(task, move->vm) < 0 ||
	    (move->has_arrived && !move->was_restarted)) {
		return ARRIVED;
	}
	if (move->was_restarted || vrms_managed_vm_is(move->vm, "failed") ||
	    vrms_managed_vm_is(move->vm, "changing")) {
		return vrms_text_is(moves->lost, move->from) ? FAILED : DISTURBED;
	}
	return move->failure != NULL ? FAILED : WITHDRAWN;
}

static const char *describe_cause(struct vrms_task *task, const struct vrms_vm_move *move)
{
	int source = vrms_cib_find_node(task->cib, move->from);
	json_t *failure =
	    source < 0
		? NULL
		: vrms_explain_failure(task->cib, vrms_managed_vm_resource(task, move->vm), source);
	const char *recorded = json_string_value(vrms_task_own(task, failure));
	const char *guess =
	    move->was_restarted ? "the VM did not arrive live" : "its constraint was removed";

	return move->failure ?: recorded ?: guess;
}

/* `rc` is the result of the wait, which only a failed migration replaces. */
static int report(struct vrms_task *task, const struct vrms_vm_moves *moves, int rc)
{
	const struct vrms_vm_move *worst = moves->rows;

	VRMS_EACH_IN (move, moves->rows, moves->count) {
		worst =
		    outcome_of(task, moves, move) > outcome_of(task, moves, worst) ? move : worst;
	}
	enum outcome outcome = outcome_of(task, moves, worst);

	if (outcome == ARRIVED || (outcome == WITHDRAWN && rc < 0)) {
		return rc;
	}
	if (moves->lost != NULL) {
		return vrms_error_set(task->error, outcome == DISTURBED ? -EREMOTEIO : -EHOSTDOWN,
				      "the migration to %s was aborted, because %s was lost; %s",
				      worst->to, moves->lost, describe_outcome(task, worst));
	}
	return vrms_error_set(task->error, -EREMOTEIO,
			      "the migration to %s has failed (%.300s); %s", worst->to,
			      vrms_printable(describe_cause(task, worst)).text,
			      describe_outcome(task, worst));
}

/* Ends the moves early, and waits until no migration depends on its constraint.  `code` and
 * task->error say why.  Returns that code, or the error of a migration that fails meanwhile. */
static int give_up(struct vrms_task *task, struct vrms_vm_moves *moves, int code, bool may_abort)
{
	const char *text = vrms_task_text(task, "%s", task->error->text);

	task->is_undoing = moves->is_ending = moves->needs_constraints = true;
	moves->aborts = may_abort && (code == -EINTR || code == -ETIMEDOUT);
	VRMS_EACH_IN (move, moves->rows, moves->count) {
		if (moves->aborts && !move->has_arrived && !survives_abort(task, move)) {
			VRMS_SAY(task,
				 "%s: waiting for the end of its migration, because an abort would "
				 "restart it",
				 move->vm->name);
		}
	}
	for (int i = 0; i < READ_TRIES && moves->needs_constraints; i++) {
		(void)!vrms_task_sleep(task, i == 0 ? 0 : RECORD_MS);
		int rc = await_end(task, moves);

		moves->needs_constraints = rc < 0 && rc != VRMS_TASK_NOT_SO;
	}
	for (int i = 0; moves->aborts && !moves->needs_constraints && i < moves->count; i++) {
		text =
		    vrms_task_text(task, "%s; %s", text, describe_outcome(task, &moves->rows[i]));
	}
	vrms_error_set(task->error, code, "%s", text);
	return code == -EAGAIN || code == -ECANCELED ? report(task, moves, code) : code;
}

static void note_beginning(struct vrms_task *task, struct vrms_vm_move *move)
{
	int resource = vrms_managed_vm_resource(task, move->vm);
	const xmlNode *sizes =
	    vrms_xml_child(vrms_cib_resource(task->cib, resource)->element, "utilization");
	const char *size = vrms_xml_get(vrms_cib_nvpair(sizes, "hv_memory"), "value") ?: "";

	move->vm->source = move->from;
	move->size_mib = (int)vrms_int_or(size, 1, INT32_MAX, UNKNOWN_SIZE_MIB);
	move->start = vrms_task_text(task, "%s", identify_start(task->cib, resource).text);
	move->attempts = read_record(task->cib, resource).attempts;
	move->failed_s = read_record(task->cib, resource).time_s;
}

int vrms_vm_moves_follow(struct vrms_task *task, struct vrms_vm_moves *moves, bool may_abort)
{
	moves->began_ms = moves->shown_ms = vrms_task_elapsed_ms(task);
	for (int i = 0; i < moves->count; i++) {
		note_beginning(task, &moves->rows[i]);
	}
	int rc = await_end(task, moves);

	if (rc < 0 && rc != VRMS_TASK_NOT_SO) {
		return moves->is_standby ? rc : give_up(task, moves, rc, may_abort);
	}
	return task->options.dry_run ? rc : report(task, moves, rc);
}
