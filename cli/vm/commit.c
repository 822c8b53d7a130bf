/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/commit.h"

#include "cli/base/live.h"
#include "cli/planning/move_owner.h"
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
	IDLE_LOOK_MS = 2000,
	IDLE_MS = 4000, /* idle for so long: Pacemaker has decided otherwise */
	UNDO_MS = 600000,
};

/* ---- what would happen */

static int schedule(struct vrms_errand *errand, const char *cib, bool to_rest,
		    struct vrms_rest *rest)
{
	char *prepared VRMS_CLEANUP(vrms_freep) = NULL;

	vrms_errand_progress(errand, "asking Pacemaker's scheduler");
	int rc = vrms_scheduler_prepare(cib, &prepared, errand->error);

	if (rc < 0) {
		return rc;
	}
	return to_rest ? vrms_scheduler_settle(prepared, NULL, 0, VRMS_SCHEDULER_MS, rest,
					       errand->error)
		       : vrms_scheduler_step(prepared, VRMS_SCHEDULER_MS, rest, errand->error);
}

int vrms_commit_foresee(struct vrms_errand *errand, const struct vrms_deltas *deltas,
			const char **cib)
{
	struct vrms_rest rest VRMS_CLEANUP(vrms_rest_done) = {0};
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_deltas_apply(deltas, *cib, &after, errand->error)
		     ?: schedule(errand, after ?: *cib, true, &rest);

	if (rc == 0) {
		*cib = vrms_errand_text(errand, "%s", rest.cib);
	}
	return rc;
}

static int find_in(const char *text, const char *resource, struct vrms_cib **ret_cib)
{
	return vrms_cib_read(text, strlen(text), "CIB", ret_cib, NULL) < 0
		   ? VRMS_CIB_NONE
		   : vrms_cib_find_resource(*ret_cib, resource);
}

const char *vrms_commit_host_in(struct vrms_errand *errand, const char *cib, const char *resource)
{
	struct vrms_cib *read VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int index = find_in(cib, resource, &read),
	    node = index < 0 ? index : vrms_cib_host(read, index);

	return node < 0 ? "" : vrms_errand_text(errand, "%s", vrms_cib_node(read, node)->name);
}

bool vrms_commit_has_migrated(const char *cib, const char *resource)
{
	struct vrms_cib *read VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int index = find_in(cib, resource, &read),
	    node = index < 0 ? index : vrms_cib_host(read, index);
	const xmlNode *op =
	    node < 0 ? NULL : vrms_xml_child(vrms_why_history(read, index, node), "lrm_rsc_op");

	while (op != NULL && !(vrms_xml_has(op, "operation", "migrate_from") &&
			       vrms_xml_has(op, "rc-code", "0"))) {
		op = vrms_xml_next(op, "lrm_rsc_op");
	}
	return op != NULL;
}

void vrms_commit_explain(struct vrms_errand *errand, const char *cib, const char *resource)
{
	struct vrms_cib *read VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int index = find_in(cib, resource, &read);
	json_auto_t *reasons = index < 0 ? NULL : vrms_why_down(read, index);

	vrms_errand_say_all(errand, "reasons", reasons);
	if (json_array_size(reasons) == 0) {
		vrms_errand_say(errand, "reasons",
				"\"crm_simulate -sL\" has the scores that Pacemaker goes by");
	}
}

static int check_survival(struct vrms_errand *errand, const char *cib)
{
	struct vrms_scene scene VRMS_CLEANUP(vrms_scene_done) = {0};
	struct vrms_desk desk VRMS_CLEANUP(vrms_desk_close) = {0};
	const struct vrms_desk_options options = {.scene = &scene,
						  .survive = 1,
						  .moves = -1,
						  .parallel = -1,
						  .next_only = true,
						  .fixed = vrms_errand_keep(errand, json_object())};
	struct vrms_report report = {0};
	int rc = vrms_scene_rehearse(&scene, cib, errand->error)
		     ?: vrms_desk_open(&desk, &options, errand->error);

	rc = rc ?: vrms_desk_prove(&desk, &options, &report, errand->error);
	if (rc == 0 && desk.survival.fatal == 0) {
		return 0;
	}
	if (rc < 0) {
		vrms_errand_say(errand, "effects", "no plan for the loss of a host: %s",
				errand->error->text);
	} else {
		vrms_errand_say(errand, "effects", "if %s dies then, %d of the VMs would stay down",
				vrms_model_node_name(desk.model, desk.survival.worst.node[0]),
				desk.survival.worst.down);
	}
	return vrms_errand_confirm(errand,
				   "the cluster would not be sure to survive the loss of one host");
}

int vrms_commit_check_room(struct vrms_errand *errand, const struct vrms_deltas *deltas,
			   const struct vrms_machine *machine)
{
	const char *cib = errand->cib_text;
	int rc = vrms_commit_foresee(errand, deltas, &cib);

	if (rc == 0 && vrms_commit_host_in(errand, cib, machine->id)[0] == '\0') {
		vrms_commit_explain(errand, cib, machine->id);
		return vrms_error_set(errand->error, -ENOSPC, "Pacemaker would run %s nowhere",
				      machine->name);
	}
	return rc ?: check_survival(errand, cib);
}

/* The name under which a resource is told of; NULL: it is not. */
static const char *bystander(const struct vrms_errand *errand, const char *id)
{
	int resource = vrms_cib_find_resource(errand->cib, id);

	for (const struct vrms_machine *at = errand->machines; at != NULL; at = at->next) {
		if (strcmp(at->id ?: "", id) == 0) {
			return at->is_chosen ? NULL : at->name;
		}
	}
	/* Where a fence device is monitored means nothing. */
	return resource >= 0 &&
		       strcmp(vrms_cib_resource(errand->cib, resource)->class ?: "", "stonith") == 0
		   ? NULL
		   : id;
}

/* {sentence: true}.  Source: <rsc_action> in Pacemaker's API schema of crm_simulate. */
static json_t *list_effects(struct vrms_errand *errand, const struct vrms_rest *rest)
{
	const xmlNode *actions = vrms_xml_child(xmlDocGetRootElement(rest->before), "actions");
	json_t *effects = vrms_errand_keep(errand, json_object());

	for (const xmlNode *at = vrms_xml_child(actions, "rsc_action"); at != NULL;
	     at = vrms_xml_next(at, "rsc_action")) {
		const char *name = bystander(errand, vrms_xml_get(at, "resource") ?: "?");
		const char *action = vrms_xml_get(at, "action") ?: "?",
			   *to = vrms_xml_get(at, "dest");

		if (name != NULL && strcmp(action, "start") != 0 &&
		    strcmp(action, "promote") != 0) {
			json_object_set_new(effects,
					    vrms_errand_text(errand, "%s would %s%s%s", name,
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
static int ask_about_effects(struct vrms_errand *errand, const char *after, json_t *told)
{
	struct vrms_rest with VRMS_CLEANUP(vrms_rest_done) = {0},
			      without VRMS_CLEANUP(vrms_rest_done) = {0};
	size_t known = json_object_size(told);
	int rc = schedule(errand, after, false, &with);
	json_t *effects = list_effects(errand, &with), *value;
	const char *effect;

	rc = rc < 0 || json_object_size(effects) == 0
		 ? rc
		 : schedule(errand, errand->cib_text, false, &without);
	if (rc < 0) {
		return rc;
	}
	const json_t *anyway = list_effects(errand, &without);

	errand->forecast = vrms_errand_text(errand, "%s", with.cib);
	json_object_foreach(effects, effect, value)
	{
		if (json_object_get(anyway, effect) == NULL &&
		    json_object_get(told, effect) == NULL) {
			json_object_set(told, effect, value);
			vrms_errand_say(errand, "effects", "%s", effect);
		}
	}
	return json_object_size(told) == known
		   ? 0
		   : vrms_errand_confirm(errand, "more would stop or move than was asked for");
}

int vrms_commit_ask(struct vrms_errand *errand, const struct vrms_deltas *deltas)
{
	json_auto_t *told = json_object();
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_deltas_apply(deltas, errand->cib_text, &after, errand->error);

	if (rc < 0) {
		return rc;
	}
	return ask_about_effects(errand, after ?: errand->cib_text, told)
		   ?: vrms_errand_sleep(errand, 0);
}

/* ---- the change */

void vrms_commit_print(struct vrms_errand *errand, const struct vrms_deltas *deltas)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	if (out != NULL) {
		vrms_deltas_print(deltas, strcmp(errand->options.dry_run ?: "", "pcs") == 0, out);
		fclose(out);
		vrms_errand_say_lines(errand, "commands", text ?: "");
	}
}

/* One command at a time moves VMs. */
static int claim_moves(struct vrms_errand *errand, struct vrms_deltas *deltas)
{
	struct vrms_cib_facts facts;
	size_t i = 0;

	while (i < deltas->count && deltas->rows[i].kind != VRMS_DELTA_MOVE) {
		i++;
	}
	if (i == deltas->count) {
		return 0;
	}
	int rc = vrms_cib_facts_read(errand->cib_text, &facts, errand->error);

	if (rc < 0 || vrms_steer_is_busy(&facts)) {
		return rc ?: vrms_steer_refuse(&facts, errand->error);
	}
	if (deltas->mover == NULL && errand->options.dry_run == NULL) {
		char *mover VRMS_CLEANUP(vrms_freep) = vrms_mover_vouch();

		deltas->mover = mover == NULL ? NULL : vrms_errand_text(errand, "%s", mover);
	}
	return 0;
}

/* told: NULL when nothing is asked. */
static int attempt(struct vrms_errand *errand, struct vrms_deltas *deltas, json_t *told)
{
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = claim_moves(errand, deltas)
		     ?: vrms_deltas_apply(deltas, errand->cib_text, &after, errand->error);

	if (rc == 0 && told != NULL) {
		rc = ask_about_effects(errand, after ?: errand->cib_text, told)
			 ?: vrms_errand_sleep(errand, 0);
	}
	return rc < 0 || after == NULL || errand->options.dry_run != NULL
		   ? rc
		   : vrms_cib_change(errand->cib_text, after, errand->error);
}

/* Each result of an operation makes a patch stale; the scheduler is asked again only when the
 * configuration has changed, or on a large and busy cluster no patch would ever be in time. */
int vrms_commit(struct vrms_errand *errand, struct vrms_deltas *deltas, bool asks)
{
	json_auto_t *told = json_object();
	const char *epoch = NULL;
	int rc = deltas->count == 0 || (errand->options.dry_run != NULL && !asks) ? 0 : -ESTALE;

	for (int i = 0; rc == -ESTALE && i < TRIES; i++) {
		vrms_clock_sleep_ms(vrms_clock_system(), i > 1 ? STALE_MS : 0);
		rc = i == 0 && asks ? 0 : vrms_errand_refresh(errand);
		const xmlNode *root = vrms_cib_root(errand->cib);

		rc = rc
			 ?: attempt(errand, deltas,
				    asks && !vrms_xml_has(root, "epoch", epoch) ? told : NULL);
		epoch = vrms_errand_text(errand, "%s", vrms_xml_get(root, "epoch") ?: "");
	}
	if (rc == 0 && errand->options.dry_run != NULL) {
		vrms_commit_print(errand, deltas);
	}
	vrms_deltas_done(deltas);
	return rc;
}

int vrms_commit_one(struct vrms_errand *errand, enum vrms_delta_kind kind, const char *resource)
{
	struct vrms_deltas deltas = {0};

	vrms_deltas_add(&deltas, (struct vrms_delta){kind, resource});
	return vrms_commit(errand, &deltas, false);
}

void vrms_commit_relist(struct vrms_errand *errand)
{
	struct vrms_scene live = {0};
	const struct vrms_desk_options options = {.scene = &live,
						  .survive = -1,
						  .moves = -1,
						  .parallel = -1,
						  .fixed = vrms_errand_keep(errand, json_object())};
	struct vrms_error why = {""};

	if (errand->cib != NULL && errand->options.dry_run == NULL && !errand->options.no_wait &&
	    vrms_steer_run(&(struct vrms_steer){.options = &options}, &why) < 0) {
		vrms_errand_say(errand, "notes", "%s; \"vrms plan --apply\" writes them anew",
				why.text);
	}
}

/* ---- waiting */

bool vrms_commit_is_idle(const struct vrms_errand *errand)
{
	int controller = vrms_cib_controller(errand->cib);
	bool idle = false;

	return controller >= 0 &&
	       vrms_live_is_idle(vrms_cib_node(errand->cib, controller)->name, &idle, NULL) == 0 &&
	       idle;
}

static int look(struct vrms_errand *errand, struct vrms_machine *machine)
{
	int rc = vrms_errand_refresh(errand);

	if (rc == 0 &&
	    !vrms_cib_is_true(vrms_xml_get(vrms_cib_root(errand->cib), "have-quorum"), true)) {
		return vrms_error_set(errand->error, -ENOTCONN, "this partition has lost quorum");
	}
	if (rc == 0 && vrms_machine_resource(errand, machine) < 0) {
		return vrms_error_set(errand->error, -ENOENT, "the resource '%s' is gone",
				      machine->id);
	}
	vrms_machine_locate(errand, machine);
	return rc;
}

/* Looks often at first, and the more seldom the longer it takes. */
int vrms_commit_await(struct vrms_errand *errand, struct vrms_machine *machine, const char *what,
		      vrms_commit_test *test, void *context)
{
	int64_t began_ms = vrms_errand_elapsed_ms(errand), asked_ms = 0, busy_ms = 0, delay_ms = 0;

	if (errand->options.dry_run != NULL) {
		return vrms_errand_call(errand, VRMS_ARGV("crm_resource", "--wait"));
	}
	if (vrms_duration_parse(vrms_cib_property(errand->cib, "transition-delay") ?: "0",
				&delay_ms, NULL) < 0) {
		delay_ms = 0;
	}
	for (;;) {
		int rc = look(errand, machine) ?: test(errand, machine, context);
		int64_t now_ms = vrms_errand_elapsed_ms(errand) - began_ms,
			pause_ms = POLL_MS_MIN + now_ms / 100;

		if (rc != 0) {
			return rc < 0 ? rc : 0;
		}
		if (asked_ms - busy_ms > IDLE_MS + delay_ms ||
		    (errand->is_undoing && now_ms > UNDO_MS)) {
			return vrms_error_set(errand->error, VRMS_ERRAND_NOT_SO,
					      "%s is %s, and Pacemaker does nothing more about it",
					      machine->name, machine->state);
		}
		if (now_ms - asked_ms > IDLE_LOOK_MS) {
			asked_ms = now_ms;
			busy_ms = vrms_commit_is_idle(errand) ? busy_ms : now_ms;
		}
		if (what != NULL) {
			vrms_errand_progress(errand, vrms_errand_text(errand, "%s: %s",
								      machine->name, what));
		}
		rc = vrms_errand_sleep(errand, pause_ms < POLL_MS_MAX ? pause_ms : POLL_MS_MAX);
		if (rc < 0) {
			return what == NULL || errand->undo_count > 0
				   ? rc
				   : vrms_error_wrap(errand->error, rc, "Pacemaker goes on %s %s",
						     what, machine->name);
		}
	}
}

int vrms_commit_is_running(struct vrms_errand *errand, struct vrms_machine *machine, void *context)
{
	(void)errand;
	(void)context;
	return vrms_machine_is(machine, "running");
}

/* A start that has failed may have left a QEMU: only the stop behind it proves that there is none.
 */
int vrms_commit_is_stopped(struct vrms_errand *errand, struct vrms_machine *machine, void *context)
{
	const bool *was_up = context;

	if (!vrms_machine_is(machine, "stopped") || *was_up) {
		return vrms_machine_is(machine, "stopped");
	}
	return vrms_commit_is_idle(errand)
		   ? look(errand, machine) ?: vrms_machine_is(machine, "stopped")
		   : 0;
}

int vrms_commit_is_settled(struct vrms_errand *errand, struct vrms_machine *machine, void *context)
{
	(void)context;
	if (!vrms_machine_is(machine, "running") || !vrms_commit_is_idle(errand)) {
		return 0;
	}
	int rc = look(errand, machine), copies = 0;

	for (int node = 0; rc == 0 && node < vrms_cib_node_count(errand->cib); node++) {
		int resource = vrms_machine_resource(errand, machine);
		json_auto_t *failure = vrms_why_failed(errand->cib, resource, node);
		bool runs = vrms_cib_run(errand->cib, resource, node).is_running;

		if (failure != NULL && vrms_cib_node(errand->cib, node)->is_online &&
		    (runs || !vrms_cib_is_barred(errand->cib, resource, node))) {
			return 0;
		}
		copies += runs;
	}
	return rc ?: copies == 1;
}
