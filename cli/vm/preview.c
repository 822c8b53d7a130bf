/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/preview.h"

#include <unistd.h>

#include "cli/planning/batch_turn.h"
#include "cli/planning/lists_write.h"
#include "cli/planning/proof.h"
#include "cli/domain/explain.h"
#include "cli/domain/turn.h"
#include "cli/status/answers.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/word_list.h"
#include "pacemaker/cib_definition.h"

/* A rule in the CIB may depend on the time, so an older simulation is repeated. */
enum { SIMULATION_VALID_MS = 30000 };

/* ---- what would happen */

/* Returns the name under which an effect on the resource is reported, or NULL if it is not
 * reported.  The selected VMs are expected to be affected. */
static const char *affected_name(const struct vrms_task *task, const char *id)
{
	for (const struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		if (strcmp(at->id ?: "", id) == 0) {
			return at->is_selected ? NULL : at->name;
		}
	}
	return id;
}

/* Such a VM migrates anyway, and another command's change can only give it another target. */
static bool leaves_standby(const struct vrms_task *task, const struct vrms_action *action)
{
	int node = vrms_cib_find_node(task->cib, action->host ?: "");

	return node >= 0 && vrms_cib_node(task->cib, node)->is_standby;
}

/* It does not matter on which host a fence device is monitored.  The end of a maintenance makes
 * Pacemaker place the VMs anew in any case, so a live migration at that time is not reported. */
static bool is_expected(void *task, const struct vrms_action *action)
{
	bool disturbs = action->kind == VRMS_ACTION_STOP || action->kind == VRMS_ACTION_DEMOTE ||
			(action->kind == VRMS_ACTION_MIGRATE && !action->is_deferred &&
			 !leaves_standby(task, action));

	return !disturbs || action->is_device || affected_name(task, action->instance) == NULL;
}

/* Saves the commit a run of the scheduler, if this one shows that there is nothing to confirm. */
static void note_if_harmless(struct vrms_task *task, const char *changed,
			     struct vrms_simulation *simulation)
{
	const struct vrms_effect_policy policy = {is_expected, .context = task};

	if (vrms_effects_are_ruled_out(changed, simulation, &policy)) {
		task->harmless.changed = vrms_task_text(task, "%s", changed);
		task->harmless.simulated = vrms_task_text(task, "%s", simulation->cib);
		task->harmless.until_ms = vrms_now_ms() + SIMULATION_VALID_MS;
	}
}

/* The owner of a move and the version of a new VM's definition are known only at the commit.  The
 * scheduler reads neither. */
static bool is_known_harmless(const struct vrms_task *task, const struct vrms_deltas *deltas)
{
	struct vrms_deltas plain = {deltas->rows, deltas->count};
	char *changed VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error ignored;

	if (plain.count > 0 && plain.rows[0].kind == VRMS_DELTA_CREATE &&
	    plain.rows[plain.count - 1].kind == VRMS_DELTA_VERSION) {
		plain.count--;
	}
	return vrms_now_ms() < task->harmless.until_ms &&
	       vrms_deltas_apply(&plain, task->cib_text, &changed, &ignored) == 0 &&
	       vrms_text_is(changed, task->harmless.changed);
}

int vrms_preview_simulate(struct vrms_task *task, const struct vrms_deltas *deltas,
			  const char **cib)
{
	struct vrms_simulation simulation VRMS_CLEANUP(vrms_simulation_done) = {0};
	char *prepared VRMS_CLEANUP(vrms_freep) = NULL;
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = deltas == NULL ? 0 : vrms_deltas_apply(deltas, *cib, &after, task->error);

	if (rc < 0) {
		return rc;
	}
	vrms_task_progress(task, "asking Pacemaker's scheduler");
	rc = vrms_scheduler_prepare(after ?: *cib, &prepared, task->error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_scheduler_run(prepared, VRMS_SCHEDULER_SETTLE, &simulation, task->error);
	if (rc < 0) {
		return rc;
	}
	if (after != NULL && *cib == task->cib_text) {
		note_if_harmless(task, after, &simulation);
	}
	*cib = vrms_task_adopt(task, VRMS_TAKE(simulation.cib));
	return 0;
}

static bool is_no_stop(void *context, const struct vrms_action *action)
{
	(void)context;
	return action->kind != VRMS_ACTION_STOP;
}

/* Pacemaker restarts a VM even for a reloadable parameter while its start is pending or traced, or
 * if its history lacks a restart digest (pcmk__check_action_config() in pcmk_sched_actions.c). */
bool vrms_preview_can_reload(const struct vrms_task *task, int resource,
			     const struct vrms_deltas *deltas)
{
	const struct vrms_effect_policy policy = {is_no_stop, .depth = VRMS_SCHEDULER_STEP};
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error ignored;

	if (resource < 0 || vrms_cib_definition_path(task->cib, resource) == NULL) {
		return false;
	}
	int host = vrms_cib_host(task->cib, resource);

	return (host < 0 || !vrms_cib_run(task->cib, resource, host).is_busy) &&
	       vrms_deltas_apply(deltas, task->cib_text, &after, &ignored) == 0 &&
	       (after == NULL || vrms_effects_check(task->cib_text, after, &policy, &ignored) == 0);
}

static int find_in(const char *text, const char *resource, struct vrms_cib **ret_cib)
{
	return vrms_cib_read(text, strlen(text), "CIB", ret_cib, NULL) < 0
		   ? VRMS_CIB_NONE
		   : vrms_cib_find_resource(*ret_cib, resource);
}

const char *vrms_preview_host(struct vrms_task *task, const char *cib, const char *resource)
{
	struct vrms_cib *read VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int index = find_in(cib, resource, &read),
	    node = index < 0 ? index : vrms_cib_host(read, index);

	return node < 0 ? "" : vrms_task_text(task, "%s", vrms_cib_node(read, node)->name);
}

bool vrms_preview_has_migrated(const char *cib, const char *resource)
{
	struct vrms_cib *read VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int index = find_in(cib, resource, &read);

	return index >= 0 && vrms_explain_has_operation(read, index, vrms_cib_host(read, index),
							"migrate_from", "rc-code", "0");
}

void vrms_preview_explain(struct vrms_task *task, const char *cib, const char *resource)
{
	struct vrms_cib *read VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int index = find_in(cib, resource, &read);
	json_auto_t *reasons = index < 0 ? NULL : vrms_explain_not_running(read, index);

	vrms_task_print_all(task, "reasons", reasons);
	if (json_array_size(reasons) == 0) {
		vrms_task_print(task, "reasons",
				"\"crm_simulate -sL\" has the scores that Pacemaker goes by");
	}
}

static int check_survival(struct vrms_task *task, const char *cib)
{
	struct vrms_dry_run cluster VRMS_CLEANUP(vrms_dry_run_done) = {0};
	struct vrms_planning planning VRMS_CLEANUP(vrms_planning_close) = {0};
	const struct vrms_planning_options options = {.cluster = &cluster,
						      .survive = 1,
						      .next_only = true};
	struct vrms_report report = {0};

	if (vrms_dry_run_begin(&cluster, cib, task->error) < 0 ||
	    vrms_planning_open(&planning, &options, task->error) < 0 ||
	    vrms_planning_prove(&planning, &options, &report, task->error) < 0) {
		vrms_task_print(task, "effects", "no plan for the loss of a host: %s",
				task->error->text);
	} else if (planning.survival.fatal == 0) {
		return 0;
	} else {
		vrms_task_print(task, "effects", "if %s dies then, %d of the VMs would stay down",
				vrms_model_node_name(planning.model,
						     planning.survival.worst.node[0]),
				planning.survival.worst.down);
	}
	return vrms_task_confirm(task,
				 "the cluster would not be sure to survive the loss of one host");
}

int vrms_preview_check_capacity(struct vrms_task *task, const struct vrms_deltas *deltas,
				const struct vrms_managed_vm *vm)
{
	const char *cib = task->cib_text;
	int rc = vrms_preview_simulate(task, deltas, &cib);

	if (rc == 0 && vrms_preview_host(task, cib, vm->id)[0] == '\0') {
		vrms_preview_explain(task, cib, vm->id);
		return vrms_error_set(task->error, -ENOSPC,
				      "Pacemaker could not run %s on any host", vm->name);
	}
	return rc < 0 ? rc : check_survival(task, cib);
}

/* No other command's moves wait for the answer.  A change in the meantime makes the patch stale. */
static int ask_about_effects(struct vrms_task *task)
{
	bool gives_up = vrms_task_is_interactive(task) && vrms_turn_is_held(VRMS_TURN_MOVES, NULL);

	if (gives_up) {
		vrms_turn_end(VRMS_TURN_MOVES);
	}
	if (vrms_task_confirm(task, "the change would stop or move the resources listed above") <
	    0) {
		return -ECANCELED;
	}
	return gives_up ? vrms_turn_take_one(task, VRMS_TURN_MOVES, NULL, false)
			: vrms_task_sleep(task, 0);
}

/* `reported` has the effects that an earlier attempt has shown. */
static int confirm_effects(struct vrms_task *task, const struct vrms_deltas *deltas,
			   json_t *reported)
{
	const struct vrms_effect_policy policy = {is_expected, .context = task,
						  .depth = VRMS_SCHEDULER_STEP};
	struct vrms_effects effects VRMS_CLEANUP(vrms_effects_done) = {0};
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	size_t known = json_object_size(reported);

	if (is_known_harmless(task, deltas)) {
		task->simulated_cib = task->harmless.simulated;
		return vrms_task_sleep(task, 0);
	}
	int rc = vrms_deltas_apply(deltas, task->cib_text, &after, task->error);

	if (rc < 0) {
		return rc;
	}
	vrms_task_progress(task, "asking Pacemaker's scheduler");
	rc = vrms_effects_find(task->cib_text, after ?: task->cib_text, &policy, &effects,
			       task->error);
	if (rc < 0) {
		return rc;
	}
	task->simulated_cib = vrms_task_text(task, "%s", effects.now.cib);
	VRMS_EACH_IN (at, effects.rows, effects.count) {
		const char *text =
		    vrms_task_text(task, "%s would %s%s%s%s", affected_name(task, at->instance),
				   strcmp(at->verb, "move") == 0 ? "stop and move" : at->verb,
				   at->target[0] != '\0' ? " to " : "", at->target,
				   vrms_effect_when(at));

		if (!vrms_field_has(reported, text)) {
			vrms_field_set_bool(reported, text, true);
			vrms_task_print(task, "effects", "%s", text);
		}
	}
	return json_object_size(reported) > known ? ask_about_effects(task)
						  : vrms_task_sleep(task, 0);
}

int vrms_preview_confirm(struct vrms_task *task, const struct vrms_deltas *deltas)
{
	return confirm_effects(task, deltas, vrms_task_own(task, json_object()));
}

/* ---- the change */

/* If the list has a move, this names its host.  The caller has the turn of the moves. */
static int claim_moves(struct vrms_task *task, struct vrms_deltas *deltas)
{
	size_t i = 0;

	while (i < deltas->count && deltas->rows[i].kind != VRMS_DELTA_MOVE) {
		i++;
	}
	if (i == deltas->count) {
		return 0;
	}
	if (task->options.dry_run) {
		return 0;
	}
	const char *mover = vrms_moves_mover(task->cib);

	deltas->mover = mover == NULL ? NULL : vrms_task_text(task, "%s", mover);
	return vrms_moves_check_known(task->cib, task->error);
}

/* What the administrator has confirmed in earlier attempts of one commit. */
struct confirmed {
	json_t *effects;
	const char *epoch; /* of the CIB that was simulated last */
};

/* Each result of an operation makes a patch stale.  The scheduler is asked again only when the
 * configuration has changed, because on a large and busy cluster no patch would ever be in time
 * otherwise.  Without a context it is not asked at all. */
static int check_attempt(struct vrms_task *task, struct vrms_deltas *deltas, void *context)
{
	struct confirmed *confirmed = context;
	const xmlNode *root = vrms_cib_root(task->cib);
	int rc = claim_moves(task, deltas);

	if (rc < 0 || confirmed == NULL || vrms_xml_has(root, "epoch", confirmed->epoch)) {
		return rc;
	}
	confirmed->epoch = vrms_task_text(task, "%s", vrms_xml_get(root, "epoch") ?: "");
	return confirm_effects(task, deltas, confirmed->effects);
}

int vrms_preview_commit(struct vrms_task *task, struct vrms_deltas *deltas)
{
	struct confirmed confirmed = {.effects = vrms_task_own(task, json_object())};

	return vrms_commit_checked(task, deltas, false, check_attempt, &confirmed);
}

int vrms_preview_commit_confirmed(struct vrms_task *task, struct vrms_deltas *deltas)
{
	return vrms_commit_checked(task, deltas, true, check_attempt, NULL);
}

static _Noreturn void write_lists(int fd, bool is_automatic)
{
	struct vrms_dry_run live = {0};
	const struct vrms_planning_options options = {.cluster = &live,
						      .is_automatic = is_automatic};
	struct vrms_error reason = {""};

	if (vrms_planning_refresh_lists(&options, &reason) == 0) {
		vrms_error_clear(&reason);
	}
	_exit(write(fd, &reason, sizeof(reason)) < 0);
}

/* In a large cluster this takes the scheduler many seconds.  The lists are written in one patch, so
 * a child does the work, and a signal ends it. */
void vrms_preview_update_lists(struct vrms_task *task)
{
	struct vrms_error reason = {"the fail-over lists were not renewed"};
	int fd VRMS_CLEANUP(vrms_closep) = -1;

	if (task->cib == NULL || task->options.dry_run || task->options.no_wait) {
		return;
	}
	vrms_interrupt_defer();
	pid_t pid = vrms_fork(VRMS_FORK_PIPE_FROM_CHILD | VRMS_FORK_DIE_WITH_PARENT, &fd, NULL);

	if (pid == 0) {
		write_lists(fd, false);
	}
	if (pid > 0) {
		(void)!read(fd, &reason, sizeof(reason));
		vrms_fork_end(pid, 0, VRMS_FORK_NO_LIMIT);
	}
	if (reason.text[0] != '\0') {
		VRMS_SAY(task, "%s; \"vrms plan --apply\" writes them anew", reason.text);
	}
}

void vrms_preview_update_lists_later(struct vrms_task *task)
{
	const unsigned flags = VRMS_FORK_DETACH | VRMS_FORK_NEW_SESSION | VRMS_FORK_NULL_STDIO |
			       VRMS_FORK_CLOSE_FDS | VRMS_FORK_RESET_SIGNALS;
	json_auto_t *settings =
	    task->cib == NULL || task->options.dry_run ? NULL : vrms_answer_ask_daemon("settings");
	pid_t pid = vrms_field_true(settings, "keeps_lists") ? vrms_fork(flags, NULL, NULL) : -1;

	if (pid == 0) {
		write_lists(STDOUT_FILENO, true);
	}
	if (pid < 0) {
		vrms_preview_update_lists(task);
	}
}
