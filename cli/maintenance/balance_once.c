/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes one decision of the balancer in the running cluster, and carries it out. */
#include <errno.h>
#include <time.h>

#include "cli/domain/migration.h"
#include "cli/maintenance/balance.h"
#include "cli/maintenance/balance_input.h"
#include "cli/planning/batch_turn.h"
#include "cli/planning/relocate.h"
#include "cli/status/rows.h"
#include "cluster/roll_record.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/format.h"
#include "common/units.h"
#include "hypervisor/libvirt/backup_job.h"
#include "pacemaker/cib_vm_settings.h"
#include "pacemaker/cibadmin.h"
#include "pacemaker/controller.h"

enum { REFUSALS_MAX = 4, SEARCH_MS = 60000, REFUSALS_SHOWN = 8, KEPT_SHOWN = 8, ASK_MS = 2000 };

struct round {
	const struct vrms_overview *overview;
	const struct vrms_planning_options *options;
	struct vrms_balancer_settings settings;
	json_t *result;
	struct vrms_model *model;
	struct vrms_planner *planner;
	struct vrms_balance_input input;
	struct vrms_balancer_decision decision;
	const char **reasons;
	json_t *checked; /* for vrms_batch_check_plan(); NULL until a move has been refused */
};

struct names {
	const char *resource, *from, *to;
};

static void round_done(struct round *round)
{
	vrms_balance_input_done(&round->input);
	vrms_planner_free(round->planner);
	vrms_model_free(round->model);
	free(round->reasons);
	json_decref(round->checked);
}

/* ---- the result */

static const char *name_of(const struct round *round, int vm)
{
	return vrms_rows_vm_name(round->overview, vrms_model_vm_name(round->model, vm));
}

static struct names names_in(const struct round *round, int number)
{
	const struct vrms_balancer_move *move = &round->decision.moves[number];

	return (struct names){vrms_model_vm_name(round->model, move->vm),
			      vrms_model_node_name(round->model, move->from),
			      vrms_model_node_name(round->model, move->to)};
}

static void conclude(const struct round *round, const char *state, struct vrms_format text)
{
	vrms_field_set_text(round->result, "state", state);
	vrms_field_set_text(round->result, "text", text.text);
}

/* Concludes that a host stays overloaded. */
static void conclude_without_move(const struct round *round, const char *state, const char *reason)
{
	const char *host = vrms_model_node_name(round->model, round->decision.host);

	vrms_field_set_text(round->result, "host", host);
	vrms_field_set_text(round->result, "reason", vrms_format("%s", reason).text);
	conclude(round, state,
		 vrms_format("%s is at %.0f %% of its processors, and no VM moves: %s", host,
			     100 * round->decision.host_share, reason));
}

/* Describes a move with a sentence in which `verb` stands between the VM and its way. */
static json_t *describe_move(const struct round *round, int number, const char *state,
			     const char *verb, const char *remark)
{
	int vm = round->decision.moves[number].vm;
	const struct names names = names_in(round, number);
	json_t *move =
	    json_pack("{s:s, s:s, s:s, s:s, s:s}", "vm", name_of(round, vm), "resource",
		      names.resource, "host", names.from, "to", names.to, "state", state);

	vrms_field_set_text(move, "text",
			    vrms_format("%s (%s) %s from %s to %s%s", name_of(round, vm),
					vrms_units_capacity(round->input.vms[vm].memory_bytes).text,
					verb, names.from, names.to, remark)
				.text);
	return move;
}

static struct vrms_format describe_effect(const struct round *round, int number)
{
	const struct vrms_balancer_move *move = &round->decision.moves[number];

	return vrms_format("load %.0f -> %.0f %% on the source and %.0f -> %.0f %% on the target; "
			   "the move would have helped in %d of the last %d five-minute slots",
			   100 * move->host_share[0], 100 * move->host_share[1],
			   100 * move->to_share[0], 100 * move->to_share[1], move->helped_slots,
			   round->input.rule.slot_count);
}

/* Adds the reasons of the busiest VMs that stay on overloaded hosts. */
static void add_kept(const struct round *round)
{
	json_t *kept = vrms_field_need(round->result, "kept", json_object);

	for (int shown = 0; shown < KEPT_SHOWN; shown++) {
		int best = -1;

		for (int vm = 0; vm < vrms_model_vm_count(round->model); vm++) {
			if (round->reasons[vm] != NULL &&
			    (best < 0 || round->input.vms[vm].load.minute >
					     round->input.vms[best].load.minute)) {
				best = vm;
			}
		}
		if (best >= 0) {
			vrms_field_set_text(kept, name_of(round, best), round->reasons[best]);
			round->reasons[best] = NULL;
		}
	}
}

/* ---- reasons to wait */

/* A move of the balancer could take a VM to a host that the roll still has to drain. */
static bool is_rolling(const struct vrms_cib *cib)
{
	json_auto_t *roll = vrms_roll_read(cib);

	return vrms_roll_is_open(roll);
}

/* Returns "" unless the pause, a roll, a host or a VM keeps the balancer from moving anything now.
 */
static struct vrms_format find_obstacle(const struct round *round)
{
	if (round->settings.paused_until_s != 0) {
		return vrms_format("the balancer is paused until %s",
				   vrms_format_date(round->settings.paused_until_s).text);
	}
	if (is_rolling(round->overview->cib)) {
		return vrms_format("a roll is under way");
	}
	if (vrms_cib_is_true(vrms_cib_property(round->overview->cib, "maintenance-mode"), false)) {
		return vrms_format("the cluster is in maintenance mode");
	}
	VRMS_EACH_HOST_ROW (host, round->overview) {
		if (host->state == VRMS_HOST_LOST || host->state == VRMS_HOST_LEAVING) {
			return vrms_format("%s is %s", host->name,
					   vrms_host_state_name(host->state));
		}
	}
	VRMS_EACH_VM_ROW (vm, round->overview) {
		if (vm->state == VRMS_VM_DOWN && vm->is_managed) {
			return vrms_format("%s is down and may need the free capacity", vm->name);
		}
	}
	return vrms_format("%s", "");
}

/* Returns -EBUSY with the reason unless the cluster is quiet. */
static int check_quiet(const struct vrms_planning *planning, struct vrms_error *error)
{
	bool is_idle = false;

	if (!planning->facts.has_quorum) {
		return vrms_error_set(error, -EBUSY, "this partition has no quorum");
	}
	if (vrms_moves_are_under_way(&planning->facts)) {
		return vrms_error_set(error, -EBUSY, "a drain or another command is moving VMs");
	}
	int rc = vrms_controller_is_idle(planning->facts.controller, VRMS_CONTROLLER_ASK_MS,
					 &is_idle, error);

	if (rc < 0 || is_idle) {
		return rc;
	}
	return vrms_error_set(error, -EBUSY, "Pacemaker is busy");
}

/* ---- the moves */

/* The moves take a while, in which an administrator may hold the balancer back. */
static int check_wanted(const struct round *round, const struct vrms_cib *cib,
			struct vrms_error *error)
{
	struct vrms_balancer_settings settings = vrms_balancer_settings(cib, time(NULL));
	bool is_wanted = strcmp(settings.mode, round->settings.mode) == 0 &&
			 settings.paused_until_s == 0 && !is_rolling(cib);

	for (int i = 0; is_wanted && i < round->decision.move_count; i++) {
		int resource = vrms_cib_find_resource(cib, names_in(round, i).resource);

		is_wanted =
		    resource < 0 ||
		    vrms_cib_is_true(vrms_cib_vm_setting(cib, resource, VRMS_BALANCE), true);
	}
	if (!is_wanted) {
		return vrms_error_set(error, -EBUSY,
				      "the balancer's settings have changed since the decision");
	}
	return 0;
}

/* A CIB that cannot be read is left to the relocation, which reads it too. */
static int go_on(void *round, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	struct vrms_child_result answer VRMS_CLEANUP(vrms_child_result_done) = {0};
	const struct vrms_cibadmin_query query = {.scope = "configuration", .timeout_ms = ASK_MS};

	if (vrms_cibadmin_query(&query, &answer, NULL) < 0 ||
	    vrms_cib_read(answer.output, strlen(answer.output), "CIB", &cib, NULL) < 0) {
		return 0;
	}
	return check_wanted(round, cib, error);
}

static bool have_same_members(const struct vrms_cib *one, const struct vrms_cib *other)
{
	bool are_same = vrms_cib_node_count(one) == vrms_cib_node_count(other);

	VRMS_EACH_NODE (node, one) {
		are_same = are_same && node->is_online == vrms_cib_node(other, node_at)->is_online;
	}
	return are_same;
}

static bool runs_on(const struct vrms_model *model, const char *resource, const char *host)
{
	int vm = vrms_model_find_vm(model, resource);

	return vm >= 0 && vrms_model_vm_host(model, vm) == vrms_model_find_node(model, host);
}

/* Plans the moves of the round in options->context whose VMs are still on their source. */
static int plan_moves(struct vrms_planning *planning, const struct vrms_planning_options *options,
		      struct vrms_error *error)
{
	const struct round *round = options->context;
	struct vrms_balancer_move moves[VRMS_BALANCER_MOVES_MAX];
	int count = 0;

	for (int i = 0; i < round->decision.move_count; i++) {
		const struct names names = names_in(round, i);
		int resource = vrms_cib_find_resource(planning->live, names.resource);
		int to = vrms_model_find_node(planning->model, names.to);

		if (to < 0 || !runs_on(planning->model, names.resource, names.from)) {
			continue;
		}
		/* A simulated cluster has its probes switched off. */
		if (options->cluster->cib == NULL &&
		    !vrms_vm_survives_abort(planning->live, resource, names.from, names.to)) {
			json_object_set_new(vrms_field_need(options->denied, names.resource,
							    json_object),
					    names.to, json_true());
			return vrms_error_set(
			    error, -EAGAIN,
			    "Pacemaker would restart %s if its migration to %s failed",
			    names.resource, names.to);
		}
		moves[count++] =
		    (struct vrms_balancer_move){vrms_model_find_vm(planning->model, names.resource),
						.to = to};
	}
	int rc = count == 0 ? 0 : check_wanted(round, planning->live, error);

	if (rc < 0 || count == 0) {
		return rc;
	}
	if (!have_same_members(round->overview->cib, planning->live)) {
		return vrms_error_set(error, -EBUSY,
				      "a host has joined or left since the decision");
	}
	if (!vrms_balancer_apply(planning->planner, moves, count, planning->outcome)) {
		return vrms_error_set(error, -EBUSY, "the cluster has changed since the decision");
	}
	return 0;
}

/* Simulates the moves with Pacemaker's scheduler, and drops the later ones until it succeeds.
 * Returns -EAGAIN if the first VM would not stay on its target, or if another VM would move or stop
 * because of it. */
static int rehearse(struct round *round, const struct vrms_relocation *steer, const char *cib,
		    struct vrms_error *error)
{
	for (;; round->decision.move_count /= 2) {
		struct vrms_dry_run cluster VRMS_CLEANUP(vrms_dry_run_done) = {0};
		json_auto_t *strays = json_object();
		int rc = vrms_relocate_simulate(steer, cib, &cluster, strays, error);

		if (rc == 0 || rc == -EINTR || round->decision.move_count == 1) {
			return rc == -ECANCELED ? -EAGAIN : rc;
		}
	}
}

/* The VM rests for a day.  A second failure within that day ends the mode "act". */
static json_t *note_failure(const struct round *round, int number, const char *why)
{
	bool is_second = round->settings.failed_resource != NULL;
	json_auto_t *properties =
	    json_pack("{s:s, s:I}", VRMS_BALANCE_FAILED, names_in(round, number).resource,
		      VRMS_BALANCE_FAILED_AT, (json_int_t)time(NULL));
	struct vrms_error error;

	if (is_second) {
		vrms_field_set_text(properties, VRMS_BALANCE, "advise");
		vrms_field_set_text(properties, VRMS_BALANCE_DEMOTED, "true");
	}
	const char *consequence =
	    vrms_balance_store(properties, &error) < 0 ? error.text
	    : is_second
		? "this is the second failure within a day, so the balancer now only advises"
		: "the balancer leaves it alone for a day";

	return describe_move(round, number, "failed", "failed to move",
			     vrms_format(": %s; %s", why, consequence).text);
}

/* Adds the moves that have been made to `events`.  Returns the move of a resource in `failed`, or
 * else the first that has not been made, or -1.  Moves that fail together count as one failure. */
static int list_arrivals(const struct round *round, const json_t *failed, const char *trouble,
			 int64_t took_ms, json_t *events)
{
	struct vrms_planning now VRMS_CLEANUP(vrms_planning_close) = {0};
	struct vrms_error error;
	bool is_known = vrms_planning_open(&now, round->options, &error) >= 0;
	int undone = -1;

	for (int i = 0; i < round->decision.move_count; i++) {
		const struct names names = names_in(round, i);
		struct vrms_format remark =
		    vrms_format(" %s %s: %s%s",
				round->decision.move_count > 1 ? "with other VMs in" : "in",
				vrms_units_span(took_ms).text, describe_effect(round, i).text,
				trouble);

		if (vrms_field_has(failed, names.resource)) {
			undone = i;
		} else if (is_known && runs_on(now.model, names.resource, names.to)) {
			json_array_append_new(events, describe_move(round, i, "moved", "moved",
								    remark.text));
		} else {
			undone = undone < 0 ? i : undone;
		}
	}
	return undone;
}

/* The result is that of the last move, and has the others as "earlier".  VMs may have arrived
 * although a later step, such as writing the lists, has failed. */
static int migrate(struct round *round, struct vrms_relocation steer, struct vrms_error *error)
{
	int64_t begun_ms = vrms_now_ms();
	json_auto_t *events = json_array();
	json_auto_t *failed = json_object();

	steer.failed = failed;
	steer.go_on = round->decision.move_count > 1 ? go_on : NULL;
	steer.context = round;
	int rc = vrms_relocate_run(&steer, error);
	int undone = list_arrivals(round, rc < 0 ? failed : NULL,
				   rc < 0 ? vrms_format("; %s", error->text).text : "",
				   vrms_now_ms() - begun_ms, events);

	if (undone >= 0 && rc == -EREMOTEIO &&
	    strstr(error->text, VRMS_BACKUP_JOB_SPARED) != NULL) {
		rc = vrms_error_set(error, -EBUSY, "the backup of %s has just begun",
				    name_of(round, round->decision.moves[undone].vm));
	} else if (undone >= 0 && (rc == -EREMOTEIO || rc == -ETIMEDOUT || rc == -ECANCELED)) {
		json_array_append_new(events, note_failure(round, undone, error->text));
	}
	size_t count = json_array_size(events);

	if (count == 0) {
		return rc < 0 ? rc
			      : vrms_error_set(error, -EBUSY,
					       "the cluster has changed since the decision");
	}
	json_object_update(round->result, json_array_get(events, count - 1));
	if (count > 1) {
		json_array_remove(events, count - 1);
		json_object_set(round->result, "earlier", events);
	}
	return 0;
}

static int advise(const struct round *round, struct vrms_planning *planning,
		  const struct vrms_planning_options *options, struct vrms_error *error)
{
	int rc = plan_moves(planning, options, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_batch_check_plan(planning, options, NULL, error);
	if (rc < 0) {
		return rc;
	}
	json_object_update_new(
	    round->result, describe_move(round, 0, "advised", "should move",
					 vrms_format(": %s", describe_effect(round, 0).text).text));
	struct vrms_format vm = vrms_format_argument(name_of(round, round->decision.moves[0].vm));

	vrms_field_set_text(
	    round->result, "command",
	    vrms_format("vrms vm migrate %s %s", vm.text, names_in(round, 0).to).text);
	return 0;
}

/* Keeps the next decision from the moves that `denied` names, or else from the first. */
static void note_refusal(struct round *round, const json_t *denied, const char *why)
{
	size_t nodes = (size_t)vrms_model_node_count(round->model);
	const struct vrms_balancer_move *first = round->decision.moves;

	round->input.refused[(size_t)first->vm * nodes + (size_t)first->to] |=
	    json_object_size(denied) == 0;
	for (int vm = 0; vm < vrms_model_vm_count(round->model); vm++) {
		const json_t *hosts = json_object_get(denied, vrms_model_vm_name(round->model, vm));

		for (size_t node = 0; node < nodes; node++) {
			round->input.refused[(size_t)vm * nodes + node] |=
			    vrms_field_has(hosts, vrms_model_node_name(round->model, (int)node));
		}
	}
	if (vrms_field_count(round->result, "refused") < REFUSALS_SHOWN) {
		vrms_field_push(round->result, "refused", json_string(vrms_format("%s", why).text));
	}
	round->checked = round->checked ?: json_object();
}

static bool acts(const struct round *round)
{
	return round->settings.acts && !round->options->common.dry_run;
}

/* Makes the decision's moves, or advises the first.  Returns -EAGAIN if a check has refused one,
 * and another negative errno if nothing can move now. */
static int try_move(struct round *round, json_t *denied, struct vrms_error *error)
{
	struct vrms_planning_options options = *round->options;
	const struct vrms_relocation steer = {.options = &options,
					      .decide = plan_moves,
					      .moves_max = round->decision.move_count};
	struct vrms_planning planning VRMS_CLEANUP(vrms_planning_close) = {0};
	const struct names first = names_in(round, 0);

	options.context = round;
	options.denied = denied;
	options.is_automatic = true;
	int rc = vrms_planning_open(&planning, &options, error);

	if (rc < 0) {
		return rc;
	}
	rc = check_quiet(&planning, error);
	if (rc < 0) {
		return rc;
	}
	if (!runs_on(planning.model, first.resource, first.from)) {
		return vrms_error_set(error, -EBUSY, "%s has left that host since the decision",
				      name_of(round, round->decision.moves[0].vm));
	}
	/* After one refusal more are likely, and they are found before the costly simulation. */
	if (round->checked != NULL && plan_moves(&planning, &options, error) == 0) {
		rc = vrms_batch_check_plan(&planning, &options, round->checked, error);
		vrms_planner_reset(planning.planner);
	}
	if (rc < 0) {
		return rc;
	}
	rc = rehearse(round, &steer, planning.text, error);
	if (rc < 0) {
		return rc;
	}
	return acts(round) ? migrate(round, steer, error)
			   : advise(round, &planning, &options, error);
}

static void decide(struct round *round)
{
	round->decision = vrms_balancer_decide(round->planner, &round->input.rule, round->reasons);
}

/* Goes through the best moves until one passes the checks.  The next decision would begin with the
 * same moves, so the refusals by the hosts do not count as tries until SEARCH_MS have passed. */
static void relieve(struct round *round)
{
	int64_t until_ms = vrms_now_ms() + SEARCH_MS;

	for (int tries = 0; round->decision.move_count > 0 && tries < REFUSALS_MAX;) {
		json_auto_t *denied = json_object();
		struct vrms_error why = {""};
		int rc = try_move(round, denied, &why);

		if (rc == 0) {
			add_kept(round);
			return;
		}
		if (rc != -EAGAIN) {
			conclude_without_move(round, "waiting", why.text);
			return;
		}
		note_refusal(round, denied, why.text);
		tries += json_object_size(denied) == 0 || vrms_now_ms() > until_ms;
		/* On the last try, the refusal of a later move must not hold up the best one. */
		if (tries + 1 == REFUSALS_MAX) {
			round->input.rule.moves_max = 1;
		}
		decide(round);
	}
	conclude_without_move(round, "stuck", "no move is both possible and worth its cost");
	add_kept(round);
}

static int evaluate(struct round *round, struct vrms_error *error)
{
	if (round->settings.is_off) {
		conclude(round, "off", vrms_format("the balancer is off"));
		return 0;
	}
	int rc = vrms_import_look(round->overview->cib, NULL, NULL, NULL, &round->model, error);

	if (rc < 0) {
		return rc;
	}
	round->planner = vrms_planner_new(round->model);
	round->reasons =
	    vrms_xcalloc((size_t)vrms_model_vm_count(round->model), sizeof(*round->reasons));
	vrms_balance_input_init(&round->input, round->overview, round->model, &round->settings,
				time(NULL));
	struct vrms_format obstacle = find_obstacle(round);

	round->input.rule.moves_max =
	    acts(round) && obstacle.text[0] == '\0' ? VRMS_BALANCER_MOVES_MAX : 1;
	decide(round);
	if (round->decision.host < 0) {
		conclude(round, "calm",
			 vrms_format("no measured host is above %d %% of its processors",
				     round->input.rule.threshold_pct));
	} else if (obstacle.text[0] != '\0') {
		conclude_without_move(round, "waiting", obstacle.text);
	} else {
		relieve(round);
	}
	return 0;
}

int vrms_balance_once(const struct vrms_overview *overview,
		      const struct vrms_planning_options *options, json_t *decision,
		      struct vrms_error *error)
{
	struct round round VRMS_CLEANUP(round_done) = {
	    .overview = overview,
	    .options = options,
	    .settings = vrms_balancer_settings(overview->cib, time(NULL)),
	    .result = decision,
	};

	return evaluate(&round, error);
}
