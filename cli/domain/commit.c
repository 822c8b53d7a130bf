/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/commit.h"

#include "cli/base/live.h"
#include "cli/planning/move_owner.h"
#include "cli/planning/proof.h"
#include "cli/planning/relocate.h"
#include "cli/domain/explain.h"
#include "common/clock.h"
#include "common/parse.h"
#include "pacemaker/cib_change.h"

enum {
	TRIES = 60,
	STALE_MS = 100,
	POLL_MS_MIN = 40,
	POLL_MS_MAX = 1000,
	IDLE_POLL_MS = 2000,
	IDLE_MS = 4000, /* idle for so long: Pacemaker has decided otherwise */
	UNDO_MS = 600000,
};

/* ---- what would happen */

static int schedule(struct vrms_task *task, const char *cib, bool until_stable,
		    struct vrms_simulation *result)
{
	char *prepared VRMS_CLEANUP(vrms_freep) = NULL;

	vrms_task_progress(task, "asking Pacemaker's scheduler");
	int rc = vrms_scheduler_prepare(cib, &prepared, task->error);

	if (rc < 0) {
		return rc;
	}
	return until_stable ? vrms_scheduler_settle(prepared, NULL, 0, VRMS_SCHEDULER_MS, result,
						    task->error)
			    : vrms_scheduler_step(prepared, VRMS_SCHEDULER_MS, result, task->error);
}

int vrms_preview_simulate(struct vrms_task *task, const struct vrms_deltas *deltas,
			  const char **cib)
{
	struct vrms_simulation result VRMS_CLEANUP(vrms_simulation_done) = {0};
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_deltas_apply(deltas, *cib, &after, task->error)
		     ?: schedule(task, after ?: *cib, true, &result);

	if (rc == 0) {
		*cib = vrms_task_text(task, "%s", result.cib);
	}
	return rc;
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

bool vrms_commit_has_migrated(const char *cib, const char *resource)
{
	struct vrms_cib *read VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int index = find_in(cib, resource, &read),
	    node = index < 0 ? index : vrms_cib_host(read, index);
	const xmlNode *op =
	    node < 0 ? NULL : vrms_xml_child(vrms_explain_history(read, index, node), "lrm_rsc_op");

	while (op != NULL && !(vrms_xml_has(op, "operation", "migrate_from") &&
			       vrms_xml_has(op, "rc-code", "0"))) {
		op = vrms_xml_next(op, "lrm_rsc_op");
	}
	return op != NULL;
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
						      .moves = -1,
						      .parallel = -1,
						      .next_only = true,
						      .fixed = vrms_task_own(task, json_object())};
	struct vrms_report report = {0};
	int rc = vrms_dry_run_begin(&cluster, cib, task->error)
		     ?: vrms_planning_open(&planning, &options, task->error);

	rc = rc ?: vrms_planning_prove(&planning, &options, &report, task->error);
	if (rc == 0 && planning.survival.fatal == 0) {
		return 0;
	}
	if (rc < 0) {
		vrms_task_print(task, "effects", "no plan for the loss of a host: %s",
				task->error->text);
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
		return vrms_error_set(task->error, -ENOSPC, "Pacemaker would run %s nowhere",
				      vm->name);
	}
	return rc ?: check_survival(task, cib);
}

/* The name under which a resource is told of; NULL: it is not. */
static const char *affected_name(const struct vrms_task *task, const char *id)
{
	int resource = vrms_cib_find_resource(task->cib, id);

	for (const struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		if (strcmp(at->id ?: "", id) == 0) {
			return at->is_selected ? NULL : at->name;
		}
	}
	/* Where a fence device is monitored means nothing. */
	return resource >= 0 &&
		       strcmp(vrms_cib_resource(task->cib, resource)->class ?: "", "stonith") == 0
		   ? NULL
		   : id;
}

/* {sentence: true}.  Source: <rsc_action> in Pacemaker's API schema of crm_simulate. */
static json_t *list_effects(struct vrms_task *task, const struct vrms_simulation *result)
{
	const xmlNode *actions = vrms_xml_child(xmlDocGetRootElement(result->before), "actions");
	json_t *effects = vrms_task_own(task, json_object());

	for (const xmlNode *at = vrms_xml_child(actions, "rsc_action"); at != NULL;
	     at = vrms_xml_next(at, "rsc_action")) {
		const char *name = affected_name(task, vrms_xml_get(at, "resource") ?: "?");
		const char *action = vrms_xml_get(at, "action") ?: "?",
			   *to = vrms_xml_get(at, "dest");

		if (name != NULL && strcmp(action, "start") != 0 &&
		    strcmp(action, "promote") != 0) {
			json_object_set_new(effects,
					    vrms_task_text(task, "%s would %s%s%s", name,
							   strcmp(action, "move") == 0
							       ? "stop and move"
							       : action,
							   to != NULL ? " to " : "", to ?: ""),
					    json_true());
		}
	}
	return effects;
}

/* What Pacemaker is about to do anyway is not this change's doing.  told: at an earlier try. */
static int ask_about_effects(struct vrms_task *task, const char *after, json_t *reported)
{
	struct vrms_simulation with VRMS_CLEANUP(vrms_simulation_done) = {0},
				    without VRMS_CLEANUP(vrms_simulation_done) = {0};
	size_t known = json_object_size(reported);
	int rc = schedule(task, after, false, &with);
	json_t *effects = list_effects(task, &with), *value;
	const char *effect;

	rc = rc < 0 || json_object_size(effects) == 0
		 ? rc
		 : schedule(task, task->cib_text, false, &without);
	if (rc < 0) {
		return rc;
	}
	const json_t *anyway = list_effects(task, &without);

	task->simulated_cib = vrms_task_text(task, "%s", with.cib);
	json_object_foreach(effects, effect, value)
	{
		if (json_object_get(anyway, effect) == NULL &&
		    json_object_get(reported, effect) == NULL) {
			json_object_set(reported, effect, value);
			vrms_task_print(task, "effects", "%s", effect);
		}
	}
	return json_object_size(reported) == known
		   ? 0
		   : vrms_task_confirm(task, "more would stop or move than was asked for");
}

int vrms_preview_confirm(struct vrms_task *task, const struct vrms_deltas *deltas)
{
	json_auto_t *reported = json_object();
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_deltas_apply(deltas, task->cib_text, &after, task->error);

	if (rc < 0) {
		return rc;
	}
	return ask_about_effects(task, after ?: task->cib_text, reported)
		   ?: vrms_task_sleep(task, 0);
}

/* ---- the change */

void vrms_commit_print(struct vrms_task *task, const struct vrms_deltas *deltas)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	if (out != NULL) {
		vrms_deltas_print(deltas, strcmp(task->options.dry_run ?: "", "pcs") == 0, out);
		fclose(out);
		vrms_task_print_lines(task, "commands", text ?: "");
	}
}

/* One command at a time moves VMs. */
static int claim_moves(struct vrms_task *task, struct vrms_deltas *deltas)
{
	struct vrms_cib_facts facts;
	size_t i = 0;

	while (i < deltas->count && deltas->rows[i].kind != VRMS_DELTA_MOVE) {
		i++;
	}
	if (i == deltas->count) {
		return 0;
	}
	int rc = vrms_cib_facts_read(task->cib_text, &facts, task->error);

	if (rc < 0 || vrms_relocate_is_busy(&facts)) {
		return rc ?: vrms_relocate_refuse(&facts, task->error);
	}
	if (deltas->mover == NULL && task->options.dry_run == NULL) {
		char *mover VRMS_CLEANUP(vrms_freep) = vrms_move_owner_register();

		deltas->mover = mover == NULL ? NULL : vrms_task_text(task, "%s", mover);
	}
	return 0;
}

/* told: NULL when nothing is asked. */
static int attempt(struct vrms_task *task, struct vrms_deltas *deltas, json_t *reported)
{
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = claim_moves(task, deltas)
		     ?: vrms_deltas_apply(deltas, task->cib_text, &after, task->error);

	if (rc == 0 && reported != NULL) {
		rc = ask_about_effects(task, after ?: task->cib_text, reported)
			 ?: vrms_task_sleep(task, 0);
	}
	return rc < 0 || after == NULL || task->options.dry_run != NULL
		   ? rc
		   : vrms_cib_change(task->cib_text, after, task->error);
}

/* Each result of an operation makes a patch stale; the scheduler is asked again only when the
 * configuration has changed, or on a large and busy cluster no patch would ever be in time. */
int vrms_commit(struct vrms_task *task, struct vrms_deltas *deltas, bool asks)
{
	json_auto_t *reported = json_object();
	const char *epoch = NULL;
	int rc = deltas->count == 0 || (task->options.dry_run != NULL && !asks) ? 0 : -ESTALE;

	for (int i = 0; rc == -ESTALE && i < TRIES; i++) {
		vrms_clock_sleep_ms(vrms_clock_system(), i > 1 ? STALE_MS : 0);
		rc = i == 0 && asks ? 0 : vrms_task_refresh(task);
		const xmlNode *root = vrms_cib_root(task->cib);

		rc = rc
			 ?: attempt(task, deltas,
				    asks && !vrms_xml_has(root, "epoch", epoch) ? reported : NULL);
		epoch = vrms_task_text(task, "%s", vrms_xml_get(root, "epoch") ?: "");
	}
	if (rc == 0 && task->options.dry_run != NULL) {
		vrms_commit_print(task, deltas);
	}
	vrms_deltas_done(deltas);
	return rc;
}

int vrms_commit_one(struct vrms_task *task, enum vrms_delta_kind kind, const char *resource)
{
	struct vrms_deltas deltas = {0};

	vrms_deltas_add(&deltas, (struct vrms_delta){kind, resource});
	return vrms_commit(task, &deltas, false);
}

void vrms_preview_update_lists(struct vrms_task *task)
{
	struct vrms_dry_run live = {0};
	const struct vrms_planning_options options = {.cluster = &live,
						      .survive = -1,
						      .moves = -1,
						      .parallel = -1,
						      .fixed = vrms_task_own(task, json_object())};
	struct vrms_error reason = {""};

	if (task->cib != NULL && task->options.dry_run == NULL && !task->options.no_wait &&
	    vrms_relocate_run(&(struct vrms_relocation){.options = &options}, &reason) < 0) {
		vrms_task_print(task, "notes", "%s; \"vrms plan --apply\" writes them anew",
				reason.text);
	}
}

/* ---- waiting */

bool vrms_commit_is_idle(const struct vrms_task *task)
{
	int controller = vrms_cib_controller(task->cib);
	bool idle = false;

	return controller >= 0 &&
	       vrms_live_is_idle(vrms_cib_node(task->cib, controller)->name, &idle, NULL) == 0 &&
	       idle;
}

static int refresh_vm(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	int rc = vrms_task_refresh(task);

	if (rc == 0 &&
	    !vrms_cib_is_true(vrms_xml_get(vrms_cib_root(task->cib), "have-quorum"), true)) {
		return vrms_error_set(task->error, -ENOTCONN, "this partition has lost quorum");
	}
	if (rc == 0 && vrms_managed_vm_resource(task, vm) < 0) {
		return vrms_error_set(task->error, -ENOENT, "the resource '%s' is gone", vm->id);
	}
	vrms_managed_vm_locate(task, vm);
	return rc;
}

/* Looks often at first, and the more seldom the longer it takes. */
int vrms_commit_await(struct vrms_task *task, struct vrms_managed_vm *vm, const char *what,
		      vrms_commit_test *test, void *context)
{
	int64_t began_ms = vrms_task_elapsed_ms(task), asked_ms = 0, busy_ms = 0, delay_ms = 0;

	if (task->options.dry_run != NULL) {
		return vrms_task_call(task, VRMS_ARGV("crm_resource", "--wait"));
	}
	if (vrms_duration_parse(vrms_cib_property(task->cib, "transition-delay") ?: "0", &delay_ms,
				NULL) < 0) {
		delay_ms = 0;
	}
	for (;;) {
		int rc = refresh_vm(task, vm) ?: test(task, vm, context);
		int64_t now_ms = vrms_task_elapsed_ms(task) - began_ms,
			pause_ms = POLL_MS_MIN + now_ms / 100;

		if (rc != 0) {
			return rc < 0 ? rc : 0;
		}
		if (asked_ms - busy_ms > IDLE_MS + delay_ms ||
		    (task->is_undoing && now_ms > UNDO_MS)) {
			return vrms_error_set(task->error, VRMS_TASK_NOT_SO,
					      "%s is %s, and Pacemaker does nothing more about it",
					      vm->name, vm->state);
		}
		if (now_ms - asked_ms > IDLE_POLL_MS) {
			asked_ms = now_ms;
			busy_ms = vrms_commit_is_idle(task) ? busy_ms : now_ms;
		}
		if (what != NULL) {
			vrms_task_progress(task, vrms_task_text(task, "%s: %s", vm->name, what));
		}
		rc = vrms_task_sleep(task, pause_ms < POLL_MS_MAX ? pause_ms : POLL_MS_MAX);
		if (rc < 0) {
			return what == NULL || task->undo_count > 0
				   ? rc
				   : vrms_error_wrap(task->error, rc, "Pacemaker goes on %s %s",
						     what, vm->name);
		}
	}
}

int vrms_commit_is_running(struct vrms_task *task, struct vrms_managed_vm *vm, void *context)
{
	(void)task;
	(void)context;
	return vrms_managed_vm_is(vm, "running");
}

/* A start that has failed may have left a QEMU: only the stop behind it proves that there is none.
 */
int vrms_commit_is_stopped(struct vrms_task *task, struct vrms_managed_vm *vm, void *context)
{
	const bool *was_up = context;

	if (!vrms_managed_vm_is(vm, "stopped") || *was_up) {
		return vrms_managed_vm_is(vm, "stopped");
	}
	return vrms_commit_is_idle(task) ? refresh_vm(task, vm) ?: vrms_managed_vm_is(vm, "stopped")
					 : 0;
}

int vrms_commit_is_settled(struct vrms_task *task, struct vrms_managed_vm *vm, void *context)
{
	(void)context;
	if (!vrms_managed_vm_is(vm, "running") || !vrms_commit_is_idle(task)) {
		return 0;
	}
	int rc = refresh_vm(task, vm), copies = 0;

	for (int node = 0; rc == 0 && node < vrms_cib_node_count(task->cib); node++) {
		int resource = vrms_managed_vm_resource(task, vm);
		json_auto_t *failure = vrms_explain_failure(task->cib, resource, node);
		bool runs = vrms_cib_run(task->cib, resource, node).is_running;

		if (failure != NULL && vrms_cib_node(task->cib, node)->is_online &&
		    (runs || !vrms_cib_is_barred(task->cib, resource, node))) {
			return 0;
		}
		copies += runs;
	}
	return rc ?: copies == 1;
}
