/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms drain, rebalance, place: on a file they plan, in the running cluster they do. */
#include "cli/maintenance/drain.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "cli/domain/turn.h"
#include "cli/maintenance/balance.h"
#include "cli/maintenance/drained.h"
#include "cli/maintenance/host_restart.h"
#include "cli/maintenance/remote_host.h"
#include "cli/planning/barred.h"
#include "cli/planning/batch_turn.h"
#include "cli/planning/proof.h"
#include "cli/planning/reach.h"
#include "cli/planning/relocate.h"
#include "cli/status/answers.h"
#include "cli/status/rows.h"
#include "common/alloc.h"
#include "common/field.h"
#include "common/format.h"
#include "common/json_output.h"
#include "common/parse.h"
#include "common/printable.h"
#include "placement/io/cib_unfit.h"

enum { PARALLEL = 2, REBALANCE_MOVES = 20, REHEARSALS = 6 };

/* What a move of mean cost must gain; see vrms_rebalance_config. */
static const double GAIN_MIN = 0.2;

static int parallel_of(const struct vrms_planning_options *options)
{
	return options->parallel > 0 ? (int)options->parallel : PARALLEL;
}

/* In the running cluster nothing is begun that would leave a VM down. */
static int check_whole(const struct vrms_planning *planning, struct vrms_error *error)
{
	if (planning->text != NULL &&
	    (planning->outcome->stopped_count > 0 || !planning->outcome->ordered)) {
		return vrms_error_set(
		    error, -ECANCELED,
		    "not all VMs can move without stopping one; stop a VM to make room");
	}
	return 0;
}

static int drain(struct vrms_planning *planning, const struct vrms_planning_options *options,
		 struct vrms_error *error)
{
	int rc = vrms_planning_find(planning, "host", (const char *const *)options->names, 1,
				    vrms_model_find_node, error);

	if (rc == 0 && planning->live != NULL &&
	    !vrms_planner_is_alive(planning->planner, planning->indices[0]) &&
	    vrms_cib_is_parked(planning->live,
			       vrms_cib_find_node(planning->live, options->names[0]))) {
		/* The host is empty, and placing no VM gives a plan without moves. */
		vrms_planner_place(planning->planner, planning->indices, 0, planning->outcome);
		return 0;
	}
	if (rc == 0 && !vrms_planner_is_alive(planning->planner, planning->indices[0])) {
		rc = vrms_error_set(error, -EINVAL, "host '%s' is offline", options->names[0]);
	}
	if (rc == 0) {
		vrms_planner_drain(planning->planner, planning->indices[0], parallel_of(options),
				   planning->outcome);
	}
	return rc;
}

static int rebalance(struct vrms_planning *planning, const struct vrms_planning_options *options,
		     struct vrms_error *error)
{
	struct vrms_rebalance_config config = {
	    .moves_max = options->moves >= 0 ? (int)options->moves : REBALANCE_MOVES,
	    .parallel = parallel_of(options),
	    .gain_min = GAIN_MIN,
	    .only_to = VRMS_NODE_NONE,
	    .keeps_survival = true,
	};
	bool *fixed VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc((size_t)vrms_model_vm_count(planning->model), sizeof(*fixed));
	int rc = options->fill == NULL ? 0
				       : vrms_planning_find(planning, "host", &options->fill, 1,
							    vrms_model_find_node, error);

	for (int vm = 0; vm < vrms_model_vm_count(planning->model); vm++) {
		fixed[vm] = json_object_get(options->fixed,
					    vrms_model_vm_name(planning->model, vm)) != NULL;
	}
	config.fixed = fixed;
	if (rc == 0) {
		config.only_to = options->fill == NULL ? VRMS_NODE_NONE : planning->indices[0];
		vrms_planner_rebalance(planning->planner, &config, planning->outcome);
	}
	return rc;
}

static int place(struct vrms_planning *planning, const struct vrms_planning_options *options,
		 struct vrms_error *error)
{
	int left = 0;
	int rc = vrms_planning_find(planning, "VM", (const char *const *)options->names,
				    options->name_count, vrms_model_find_vm, error);

	/* The model leaves out a VM that is stopped on purpose or banned from all hosts. */
	for (int i = 0; rc < 0 && i < options->name_count; i++) {
		const char *name = options->names[i];
		json_auto_t *causes = vrms_barred_moves(planning, VRMS_REPORT_PLACE, &name, 1);

		if (vrms_model_find_vm(planning->model, name) < 0 && json_array_size(causes) > 0) {
			return vrms_error_set(error, rc, "%s",
					      json_string_value(json_array_get(causes, 0)));
		}
	}
	for (int i = 0; rc == 0 && i < options->name_count; i++) {
		int node = vrms_planner_where(planning->planner, planning->indices[i]);

		if (node >= 0 && planning->text == NULL) {
			rc = vrms_error_set(error, -EEXIST, "VM '%s' already runs on '%s'",
					    options->names[i],
					    vrms_model_node_name(planning->model, node));
		} else if (node < 0) {
			planning->indices[left++] = planning->indices[i];
		}
	}
	if (rc == 0) {
		vrms_planner_place(planning->planner, planning->indices, left, planning->outcome);
	}
	return rc;
}

/* One command: how it decides, and what the running cluster gets from it. */
struct job {
	int (*decide)(struct vrms_planning *planning, const struct vrms_planning_options *options,
		      struct vrms_error *error);
	enum vrms_report_question question;
	bool closes;
};

/* What is going to happen. */
struct course_ahead {
	struct vrms_dry_run
	    cluster; /* the cluster afterwards, when Pacemaker's scheduler was asked */
	bool holds, is_barred;
	bool by_itself;        /* Pacemaker does it by its own choice */
	struct vrms_error why; /* it does not hold */
};

/* Pacemaker does not know which hosts are unfit (placement/io/cib_unfit.h).  A live migration that
 * is really made gets a fresh check instead, so an outdated record does not prevent it. */
static int check_targets(const struct vrms_planning *planning,
			 const struct vrms_planning_options *options, struct vrms_error *error)
{
	const struct vrms_model *model = planning->model;
	bool is_made = options->state == NULL && !options->common.dry_run;
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (options->force || vrms_cib_read_lean(planning->cib, "CIB", &cib, NULL) < 0) {
		return 0;
	}
	json_auto_t *unfit = vrms_cib_unfit_read(cib);

	VRMS_EACH_IN (move, planning->outcome->moves, planning->outcome->move_count) {
		const char *vm = vrms_model_vm_name(model, move->vm);
		const char *to = vrms_planned_host(model, move->to);

		if (move->from >= 0 && (move->cold || !is_made) &&
		    vrms_field_inner(unfit, to, vm) != NULL) {
			return vrms_error_set(
			    error, -ECANCELED,
			    "%s lacks something that %s needs, which \"vrms doctor\" names", to,
			    vm);
		}
	}
	return 0;
}

/* Lets Pacemaker have its own way: what comes of it is the plan, or as far as it gets. */
static int follow(struct vrms_planning *planning, const struct job *job,
		  const struct vrms_planning_options *options, struct course_ahead *ahead)
{
	const struct vrms_relocation steer = {.options = options,
					      .close = job->closes ? options->names[0] : NULL};
	int vms = vrms_model_vm_count(planning->model), rc, read;
	int *where VRMS_CLEANUP(vrms_freep) = vrms_xcalloc((size_t)vms, sizeof(*where));

	vrms_dry_run_done(&ahead->cluster);
	rc = vrms_relocate_simulate(&steer, planning->cib, &ahead->cluster, options->fixed,
				    &ahead->why);
	if (rc < 0 && rc != -ECANCELED) {
		return rc;
	}
	read = vrms_dry_run_read_hosts(ahead->cluster.cib, planning->model, where, &ahead->why);
	if (read < 0) {
		return read;
	}
	vrms_planner_reset(planning->planner);
	vrms_planner_follow(planning->planner, where,
			    job->closes ? planning->indices[0] : VRMS_NODE_NONE, planning->outcome);
	rc = rc < 0 ? rc : check_targets(planning, options, &ahead->why);
	ahead->by_itself = true;
	ahead->holds = rc == 0 && (!job->closes || planning->outcome->stopped_count == 0);
	for (int i = 0; !job->closes && i < options->name_count; i++) {
		int vm = vrms_model_find_vm(planning->model, options->names[i]);

		ahead->holds = ahead->holds && where[vm] >= 0;
	}
	return rc;
}

static struct vrms_relocation relocation_of(const struct job *job,
					    const struct vrms_planning_options *options)
{
	return (struct vrms_relocation){
	    .options = options,
	    .decide = job->decide,
	    .check = job->decide == rebalance ? NULL : check_whole,
	    .close = job->closes ? options->names[0] : NULL,
	    .moves_max = options->moves >= 0 ? (int)options->moves : INT_MAX,
	};
}

/* Does Pacemaker's scheduler go along?  If not, is there another way? */
static int rehearse(struct vrms_planning *planning, const struct job *job,
		    const struct vrms_planning_options *options, struct course_ahead *ahead,
		    struct vrms_error *error)
{
	const struct vrms_relocation steer = relocation_of(job, options);
	int rc = -ECANCELED;

	if (vrms_turn_is_held(VRMS_TURN_MOVES, NULL) &&
	    vrms_moves_check_known(planning->live, error) < 0) {
		return -EBUSY;
	}
	for (int tries = 0; ahead->holds && rc == -ECANCELED && tries < REHEARSALS; tries++) {
		size_t fixed = json_object_size(options->fixed);

		vrms_dry_run_done(&ahead->cluster);
		rc = vrms_relocate_simulate(&steer, planning->cib, &ahead->cluster, options->fixed,
					    &ahead->why);
		if (rc != -ECANCELED || job->decide != rebalance ||
		    json_object_size(options->fixed) == fixed) {
			break;
		}
		/* VMs that would not stay where they are moved are left alone. */
		vrms_planner_reset(planning->planner);
		rc = job->decide(planning, options, error);
		rc = rc < 0 ? rc : -ECANCELED;
	}
	if (rc == -ENOENT && options->state != NULL) { /* a file, and no Pacemaker to ask */
		vrms_planning_note(planning, ahead->why.text);
		vrms_error_clear(&ahead->why);
		planning->cib = NULL;
		return 0;
	}
	if (rc == -ECANCELED && job->decide != rebalance) {
		rc = follow(planning, job, options, ahead);
	}
	if (rc == -ECANCELED) {
		ahead->holds = false;
		return 0;
	}
	if (rc < 0) {
		*error = ahead->why;
	} else {
		vrms_error_clear(&ahead->why);
	}
	return rc;
}

/* Refuses a drain that would get a remote host fenced, before any VM has moved. */
static int check_connections(const struct vrms_planning *planning,
			     const struct vrms_planning_options *options, struct vrms_error *error)
{
	const struct vrms_cib_moves change = {.close = options->names[0]};
	bool is_live = planning->live != NULL && options->cluster->cib == NULL;

	return is_live ? vrms_reach_steer(planning->live, &change, true, error) : 0;
}

/* What would the next loss cost?  The answer is in next->survival. */
static int look_ahead(const struct vrms_planning_options *options, struct course_ahead *ahead,
		      struct vrms_planning *planning, struct vrms_planning *next,
		      struct vrms_report *report, struct vrms_error *error)
{
	struct vrms_planning_options later = *options;

	later.name_count = 0;
	later.denied = NULL; /* Pacemaker knows nothing of them in a fail-over. */
	later.next_only = true;
	later.survive = 1;
	if (ahead->cluster.cib == NULL) { /* the planner alone knows */
		next = planning;
	} else {
		later.state = NULL;
		later.cluster = &ahead->cluster;
	}
	int rc = next == planning ? 0 : vrms_planning_open(next, &later, error);

	if (rc < 0) {
		return rc;
	}
	*report = (struct vrms_report){.model = next->model};
	rc = vrms_planning_prove(next, &later, report, error);
	if (rc == 0) {
		vrms_barred_losses(next, options, report);
	}
	return rc;
}

static bool is_carried_out(const struct vrms_planning_options *options,
			   const struct course_ahead *ahead)
{
	return ahead->holds && !ahead->is_barred && options->state == NULL &&
	       !options->common.dry_run;
}

static void note_limit(struct vrms_planning *planning, const struct vrms_planning_options *options)
{
	const char *limit =
	    planning->live == NULL ? NULL : vrms_cib_property(planning->live, "migration-limit");

	if (options->parallel > vrms_int_or(limit ?: "", 1, INT_MAX, INT_MAX)) {
		vrms_planning_note(planning, "--parallel, because the cluster property "
					     "migration-limit allows fewer migrations");
	}
}

static bool would_change(const struct job *job, const struct vrms_planning *planning)
{
	return planning->outcome->move_count > 0 ||
	       (job->closes &&
		vrms_model_node_state(planning->model, planning->indices[0]) == VRMS_NODE_ONLINE);
}

/* Plans on the cluster as it is, and shows that. */
static int preview(const struct job *job, const struct vrms_planning_options *options,
		   struct course_ahead *ahead, struct vrms_error *error)
{
	struct vrms_planning planning VRMS_CLEANUP(vrms_planning_close) = {0};
	struct vrms_planning afterwards VRMS_CLEANUP(vrms_planning_close) = {0};
	struct vrms_report report, next;
	int rc = vrms_planning_open(&planning, options, error);

	rc = rc < 0 ? rc : job->decide(&planning, options, error);
	if (rc == 0) {
		note_limit(&planning, options);
		ahead->holds = planning.outcome->stopped_count == 0 && planning.outcome->ordered;
		rc = planning.cib == NULL ? 0 : rehearse(&planning, job, options, ahead, error);
	}
	if (rc == 0 && job->closes && ahead->holds) {
		rc = check_connections(&planning, options, error);
	}
	if (rc == 0 && job->closes && ahead->holds) {
		rc = look_ahead(options, ahead, &planning, &afterwards, &next, error);
	}
	if (rc == 0) {
		json_auto_t *causes = !ahead->holds || job->decide == rebalance
					  ? vrms_barred_moves(&planning, job->question,
							      (const char *const *)options->names,
							      options->name_count)
					  : NULL;

		ahead->is_barred = json_array_size(causes) > 0;
		report = (struct vrms_report){.question = job->question,
					      .model = planning.model,
					      .notes = &planning.notes,
					      .planner = planning.planner,
					      .outcome = planning.outcome,
					      .reason = ahead->why.text,
					      .causes = causes,
					      .next = job->closes && ahead->holds ? &next : NULL,
					      .closed = options->names[0],
					      .holds = ahead->holds};
		rc = vrms_planning_show(options, &report, error);
		fflush(stdout);
	}
	if (rc == 0 && options->common.dry_run && would_change(job, &planning)) {
		vrms_json_output_note_change();
	}
	if (rc == 0 && job->closes && options->state == NULL) {
		vrms_restart_warn_of_split(planning.live, options->names[0]);
	}
	if (rc == 0 && ahead->by_itself && is_carried_out(options, ahead)) {
		rc = vrms_batch_check_plan(&planning, options, NULL, error);
	}
	return rc;
}

/* Once for the whole command: rehearsal and moves go by the same numbers.  NULL: nobody measures.
 */
static json_t *measure(void)
{
	struct vrms_overview overview VRMS_CLEANUP(vrms_overview_done) = {0};
	json_auto_t *status = vrms_answer_ask_daemon("status");
	struct vrms_error error;

	if (status == NULL || vrms_overview_read(&overview, NULL, &error) < 0) {
		return NULL;
	}
	return vrms_rows_load(&overview);
}

static void print_done(struct vrms_task *task, const struct job *job)
{
	if (job->closes) {
		vrms_drained_print(task, task->args[0]);
	} else {
		puts(job->question == VRMS_REPORT_PLACE ? "The VMs are placed."
							: "Rebalancing is done.");
	}
}

static int run(struct vrms_task *task, const struct job *job)
{
	struct vrms_planning_options *options = vrms_planning_options_of(task);
	struct course_ahead ahead = {0};

	int rc = options->state != NULL
		     ? 0
		     : vrms_batch_turn_take_plan(task, job->decide != place,
						 job->closes ? options->names[0] : NULL);

	if (rc < 0) {
		return vrms_planning_conclude(rc, false, task->error);
	}
	options->load = job->decide == rebalance && options->state == NULL
			    ? vrms_task_own(task, measure())
			    : NULL;
	rc = preview(job, options, &ahead, task->error);

	vrms_dry_run_done(&ahead.cluster);
	if (rc == 0 && is_carried_out(options, &ahead)) {
		struct vrms_relocation steer = relocation_of(job, options);

		steer.decide = ahead.by_itself ? NULL : steer.decide;
		vrms_task_end_at_once(task);
		rc = vrms_relocate_run(&steer, task->error);
	}
	if (rc == 0 && job->decide == rebalance && json_object_size(options->denied) > 0) {
		rc = vrms_error_set(task->error, -ECANCELED, "not all planned moves were possible");
	}
	if (rc == 0 && is_carried_out(options, &ahead) && !options->common.json) {
		print_done(task, job);
	}
	if (rc == 0 && is_carried_out(options, &ahead) && job->closes && !options->stay_connected) {
		rc = vrms_drained_park(task, options->names[0]);
	}
	return vrms_planning_conclude(rc, ahead.holds, task->error);
}

static const struct job drain_job = {.decide = drain,
				     .question = VRMS_REPORT_DRAIN,
				     .closes = true};

/* The planner also moves resources that are no VMs, and those may be restarted. */
static int check_live(const struct vrms_planning *planning, struct vrms_error *error)
{
	const struct vrms_outcome *outcome = planning->outcome;
	const struct vrms_cib *cib = planning->live;

	if (outcome->stopped_count > 0) {
		const char *host = vrms_model_node_name(planning->model, planning->indices[0]);
		json_auto_t *causes = vrms_barred_moves(planning, VRMS_REPORT_DRAIN, &host, 1);
		const char *cause = json_string_value(json_array_get(causes, 0));

		return vrms_error_set(error, -ECANCELED, "no other host can take %s%s%s",
				      vrms_model_vm_name(planning->model, outcome->stopped[0]),
				      cause != NULL ? "; " : "", cause ?: "");
	}
	for (int i = 0; i < outcome->move_count; i++) {
		const char *name = vrms_model_vm_name(planning->model, outcome->moves[i].vm);
		int top = vrms_cib_find_resource(cib, name);

		for (int r = 0; outcome->moves[i].cold && r < vrms_cib_resource_count(cib); r++) {
			if (vrms_cib_resource(cib, r)->top == top && vrms_cib_is_vm(cib, r)) {
				return vrms_error_set(error, -ECANCELED, "%s would be restarted",
						      name);
			}
		}
	}
	return check_whole(planning, error);
}

int vrms_drain_foresee(const struct vrms_planning_options *options,
		       struct vrms_drain_forecast *forecast, struct vrms_error *error)
{
	struct vrms_planning *planning = &forecast->planning;
	struct vrms_planning afterwards VRMS_CLEANUP(vrms_planning_close) = {0};
	struct course_ahead ahead = {.holds = true};
	struct vrms_report next;
	int rc = vrms_planning_open(planning, options, error);

	rc = rc < 0 ? rc : drain(planning, options, error);
	rc = rc < 0 ? rc : check_live(planning, error);
	rc = rc < 0 ? rc : rehearse(planning, &drain_job, options, &ahead, error);
	rc = rc < 0 ? rc : check_live(planning, error);
	if (rc == 0 && !ahead.holds) {
		rc = vrms_error_set(error, -ECANCELED, "%s", ahead.why.text);
	}
	rc = rc < 0 ? rc : check_connections(planning, options, error);
	rc = rc < 0 ? rc : look_ahead(options, &ahead, planning, &afterwards, &next, error);
	forecast->cluster = ahead.cluster;
	forecast->by_itself = ahead.by_itself;
	forecast->survives = afterwards.survival.survives >= 1;
	return rc;
}

void vrms_drain_forecast_done(struct vrms_drain_forecast *forecast)
{
	vrms_planning_close(&forecast->planning);
	vrms_dry_run_done(&forecast->cluster);
}

int vrms_drain_carry_out(const struct vrms_planning_options *options,
			 const struct vrms_drain_forecast *forecast, vrms_relocate_go_on *go_on,
			 void *context, struct vrms_error *error)
{
	struct vrms_relocation steer = relocation_of(&drain_job, options);
	int rc = vrms_batch_turn_try_plan(&steer, error);

	if (rc == 0 && forecast->by_itself) {
		rc = vrms_batch_check_plan(&forecast->planning, options, NULL, error);
	}
	steer.decide = forecast->by_itself ? NULL : drain;
	steer.check = check_live;
	steer.go_on = go_on;
	steer.context = context;
	rc = rc < 0 ? rc : vrms_relocate_run(&steer, error);
	vrms_turn_end(VRMS_TURN_PLAN);
	return rc;
}

int vrms_command_drain(struct vrms_task *task)
{
	const struct vrms_planning_options *options = task->settings;

	if (options->reboot && options->force) {
		return vrms_error_set(task->error, -EINVAL,
				      "--force is not for --reboot: drain the host with it first");
	}
	bool connects =
	    options->stay_connected && options->state == NULL && !options->common.dry_run;
	int rc = connects ? vrms_remote_host_unpark(task->args[0], task->error) : 0;

	if (rc < 0) {
		return rc;
	}
	return options->reboot ? vrms_command_reboot(task) : run(task, &drain_job);
}

int vrms_command_rebalance(struct vrms_task *task)
{
	static const struct job job = {.decide = rebalance, .question = VRMS_REPORT_REBALANCE};

	return vrms_balance_is_requested(task->settings) ? vrms_command_balance(task)
							 : run(task, &job);
}

int vrms_command_place(struct vrms_task *task)
{
	static const struct job job = {.decide = place, .question = VRMS_REPORT_PLACE};

	return run(task, &job);
}
