/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms vm start, stop, restart, pause, resume. */
#include <time.h>

#include "cli/vm/commands.h"
#include "cli/domain/hosts.h"
#include "cli/vm/shutdown.h"
#include "cli/domain/explain.h"
#include "pacemaker/cib_hold.h"
#include "placement/io/cib_moves.h"

enum {
	POLL_MS = 250,
	ASK_AGAIN_MS = 10000, /* a guest in its firmware loses the first request */
	SHUTDOWN_MS = 300000, /* outside the cluster, without --timeout */
	SPARE_MS = 300000,
};

static bool has(const struct vrms_errand *errand, const struct vrms_machine *machine,
		const char *prefix)
{
	return machine->id != NULL && vrms_delta_find(errand->cib, prefix, machine->id) != NULL;
}

const char *vrms_power_deadline(struct vrms_errand *errand, const struct vrms_machine *machine,
				const char *operation)
{
	return vrms_errand_date(errand,
				vrms_machine_timeout_ms(errand, machine, operation) + SPARE_MS);
}

/* ---- on */

/* A resource whose definition this host cannot read may be this very domain. */
static int start_loose(struct vrms_errand *errand, struct vrms_machine *machine)
{
	if (!vrms_machine_is(machine, "stopped") && errand->options.dry_run == NULL) {
		return 0;
	}
	for (const struct vrms_machine *at = errand->machines; at != NULL; at = at->next) {
		if (at->uuid == NULL) {
			return vrms_errand_confirm(
				   errand,
				   vrms_errand_text(errand,
						    "%s may be the resource '%s', whose definition "
						    "'%s' cannot be read on this host",
						    machine->name, at->id, at->config))
				   ?: vrms_hosts_act(errand, machine, "start");
		}
	}
	return vrms_hosts_act(errand, machine, "start");
}

static int is_unbarred(struct vrms_errand *errand, struct vrms_machine *machine, void *context)
{
	(void)context;
	for (int node = 0; machine->host == NULL && node < vrms_cib_node_count(errand->cib);
	     node++) {
		if (vrms_cib_node(errand->cib, node)->is_online &&
		    vrms_cib_is_barred(errand->cib, vrms_machine_resource(errand, machine), node)) {
			return 0;
		}
	}
	return 1;
}

/* For a resource that Pacemaker would not start as things are. */
static int clear_way(struct vrms_errand *errand, struct vrms_machine *machine)
{
	const char *cib = errand->forecast;
	int rc = vrms_commit_foresee(errand, &(struct vrms_deltas){0}, &cib);

	if (rc < 0 || vrms_commit_host_in(errand, cib, machine->id)[0] != '\0') {
		return rc;
	}
	vrms_commit_explain(errand, cib, machine->id);
	if (!is_unbarred(errand, machine, NULL)) {
		vrms_errand_say(errand, "notes", "%s: clearing its fail counts", machine->name);
		return vrms_errand_call(errand, VRMS_ARGV("crm_resource", "--cleanup", "--resource",
							  machine->id));
	}
	int resource = vrms_machine_resource(errand, machine);

	if (vrms_why_lacks_room(errand->cib, resource)) {
		const char *top =
		    vrms_cib_resource(errand->cib, vrms_cib_resource(errand->cib, resource)->top)
			->id;

		rc = vrms_errand_confirm(errand,
					 "\"vrms place\" would migrate other VMs to make room")
			 ?: vrms_errand_spawn(errand,
					      VRMS_ARGV(program_invocation_name, "place", top));
		return rc == 0 ? 0
			       : vrms_error_wrap(errand->error, VRMS_ERRAND_NOT_SO,
						 "%s waits for room", machine->name);
	}
	return vrms_error_set(errand->error, VRMS_ERRAND_NOT_SO,
			      "%s is meant to run, and Pacemaker can start it nowhere",
			      machine->name);
}

int vrms_power_await(struct vrms_errand *errand, struct vrms_machine *machine)
{
	int rc = errand->options.no_wait
		     ? 0
		     : vrms_commit_await(errand, machine, "starting", vrms_commit_is_running, NULL);

	if (rc == VRMS_ERRAND_NOT_SO && machine->host == NULL) {
		vrms_commit_explain(errand, errand->cib_text, machine->id);
	}
	return rc;
}

static void want(struct vrms_errand *errand, const struct vrms_machine *machine, const char *role,
		 struct vrms_deltas *deltas)
{
	int group = vrms_cib_resource(errand->cib, vrms_machine_resource(errand, machine))->parent;

	if (has(errand, machine, VRMS_DELTA_OFF_PREFIX)) {
		VRMS_DELTA(deltas, UNOFF, machine->id);
	}
	if (group >= 0 && strcmp(role, "Started") == 0 && vrms_cib_is_stopped(errand->cib, group)) {
		VRMS_DELTA(deltas, META,
			   vrms_errand_text(errand, "%s",
					    vrms_cib_resource(errand->cib, group)->id),
			   "target-role", role);
	}
	VRMS_DELTA(deltas, META, machine->id, "target-role", role);
}

/* vrmsd does the same, where it runs. */
static int delete_stale_hold(struct vrms_errand *errand, const struct vrms_machine *machine)
{
	int resource = vrms_machine_resource(errand, machine);
	char stale[VRMS_CIB_HOLD_XPATH_BYTES];

	if (resource < 0 || !vrms_cib_hold_find(errand->cib, resource, stale) || stale[0] == '\0') {
		return 0;
	}
	int rc = vrms_errand_call(errand, VRMS_ARGV(VRMS_CIB_HOLD_DELETE(stale)));

	return rc < 0 ? rc : vrms_errand_refresh(errand);
}

int vrms_power_on(struct vrms_errand *errand, struct vrms_machine *first)
{
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};
	int rc = 0;

	for (struct vrms_machine *at = first; rc == 0 && at != NULL; at = at->next_chosen) {
		rc = delete_stale_hold(errand, at);
		if (rc < 0) {
			return rc;
		}
		rc = vrms_machine_check_managed(errand, at);
		if (at->id != NULL) {
			want(errand, at, "Started", &deltas);
		}
	}
	rc = rc ?: vrms_commit(errand, &deltas, true);
	for (struct vrms_machine *at = first; rc == 0 && at != NULL; at = at->next_chosen) {
		if (at->id == NULL) {
			rc = start_loose(errand, at);
		} else if (vrms_commit_host_in(errand, errand->forecast, at->id)[0] == '\0') {
			rc = clear_way(errand, at);
		}
	}
	for (struct vrms_machine *at = first; rc == 0 && at != NULL; at = at->next_chosen) {
		rc = at->id == NULL ? 0 : vrms_power_await(errand, at);
	}
	return rc;
}

/* ---- off */

static int ask_loose(struct vrms_errand *errand, struct vrms_machine *machine, bool force)
{
	if (vrms_machine_is(machine, "stopped")) {
		return 0;
	}
	int rc = !force && vrms_machine_is(machine, "paused")
		     ? vrms_hosts_act(errand, machine, "resume")
		     : 0;

	return rc ?: vrms_hosts_act(errand, machine, force ? "destroy" : "shutdown");
}

static int await_loose(struct vrms_errand *errand, struct vrms_machine *machine)
{
	int64_t began_ms = vrms_errand_elapsed_ms(errand);
	int rc = 0;

	for (int n = 1;
	     rc == 0 && errand->options.dry_run == NULL && !vrms_machine_is(machine, "stopped");
	     n++) {
		vrms_errand_progress(errand,
				     vrms_errand_text(errand, "%s: stopping", machine->name));
		rc = vrms_errand_sleep(errand, POLL_MS);
		if (rc == 0 && errand->options.timeout_ms == 0 &&
		    vrms_errand_elapsed_ms(errand) - began_ms > SHUTDOWN_MS) {
			rc = vrms_error_set(errand->error, VRMS_ERRAND_NOT_SO,
					    "not done within %d s", SHUTDOWN_MS / 1000);
		}
		if (rc < 0) {
			return vrms_error_wrap(
			    errand->error, rc,
			    "%s was asked to shut down and still runs (--force switches it off)",
			    machine->name);
		}
		if (n % (ASK_AGAIN_MS / POLL_MS) != 0 ||
		    vrms_hosts_act(errand, machine, "shutdown") < 0) {
			rc = vrms_hosts_act(errand, machine, "state");
		}
	}
	return rc;
}

/* Only once the agent's stop has begun: a domain that ends before is a failure to Pacemaker, and
 * what is ordered behind it has not stopped yet. */
static int is_switched_off(struct vrms_errand *errand, struct vrms_machine *machine, void *was_up)
{
	int node = vrms_cib_find_node(errand->cib, machine->host);
	const xmlNode *history =
	    node < 0 ? NULL
		     : vrms_why_history(errand->cib, vrms_machine_resource(errand, machine), node);

	for (const xmlNode *op = vrms_xml_child(history, "lrm_rsc_op"); op != NULL;
	     op = vrms_xml_next(op, "lrm_rsc_op")) {
		if (vrms_xml_has(op, "operation", "stop") && vrms_xml_has(op, "op-status", "-1") &&
		    vrms_hosts_ask(errand, machine, machine->host, VRMS_VERB("destroy"), NULL) ==
			0) {
			return 0;
		}
	}
	return vrms_commit_is_stopped(errand, machine, was_up);
}

static int await_off(struct vrms_errand *errand, struct vrms_machine *machine, bool force)
{
	bool was_up = vrms_machine_is(machine, "running");
	int rc = force && was_up && errand->options.dry_run != NULL
		     ? vrms_hosts_act(errand, machine, "destroy")
		     : 0;

	if (force && machine->uuid == NULL) {
		vrms_errand_say(errand, "notes",
				"%s cannot be read here, so the domain is not known: the guest is "
				"asked to shut down",
				machine->config);
		force = false;
	}
	return rc
		   ?: vrms_commit_await(errand, machine, "stopping",
					force ? is_switched_off : vrms_commit_is_stopped, &was_up);
}

static int want_off(struct vrms_errand *errand, struct vrms_machine *machine,
		    struct vrms_deltas *deltas)
{
	int64_t for_ms = errand->options.for_ms;

	machine->is_chosen = true;
	if (machine->id == NULL) {
		return for_ms == 0
			   ? 0
			   : vrms_error_set(
				 errand->error, -ENOTSUP,
				 "--for: %s is no resource, so nothing would start it again",
				 machine->name);
	}
	want(errand, machine, for_ms > 0 ? "Started" : "Stopped", deltas);
	if (for_ms > 0) {
		VRMS_DELTA(deltas, OFF, machine->id, .until = vrms_errand_date(errand, for_ms));
	}
	if (has(errand, machine, VRMS_DELTA_HOLD_PREFIX)) {
		VRMS_DELTA(deltas, UNHOLD, machine->id);
		return 0;
	}
	return vrms_machine_check_managed(errand, machine);
}

int vrms_power_off(struct vrms_errand *errand, struct vrms_machine *first, bool force)
{
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};
	bool waits = force || !errand->options.no_wait;
	int rc = 0;

	for (struct vrms_machine *at = first; rc == 0 && at != NULL; at = at->next_chosen) {
		rc = want_off(errand, at, &deltas);
	}
	if (rc < 0) {
		return rc;
	}
	rc = force || !waits ? vrms_commit(errand, &deltas, true)
			     : vrms_shutdown_begin(errand, first, SIZE_MAX, &deltas);
	if (rc < 0) {
		return rc;
	}
	for (struct vrms_machine *at = first; rc == 0 && at != NULL; at = at->next_chosen) {
		rc = at->id == NULL ? ask_loose(errand, at, force) : 0;
	}
	rc = vrms_shutdown_finish(errand, first, rc);
	for (struct vrms_machine *at = first; rc == 0 && waits && at != NULL;
	     at = at->next_chosen) {
		rc = at->id == NULL ? await_loose(errand, at) : await_off(errand, at, force);
	}
	return rc;
}

/* ---- off and on */

static int let_go(struct vrms_errand *errand, const char *id, const char *old)
{
	struct vrms_deltas deltas = {0};

	(void)old;
	VRMS_DELTA(&deltas, UNOFF, id);
	VRMS_DELTA(&deltas, UNMOVE, id);
	vrms_errand_say(errand, "notes",
			"Pacemaker finishes a stop that has begun, and starts the VM where it can");
	return vrms_commit(errand, &deltas, false);
}

/* Both constraints have an end: if this process dies, the VM comes back by itself. */
int vrms_power_cycle(struct vrms_errand *errand, struct vrms_machine *machine, const char *host,
		     bool force)
{
	const char *until = vrms_power_deadline(errand, machine, "stop"), *id = machine->id;
	struct vrms_deltas deltas = {0};

	VRMS_DELTA(&deltas, OFF, id, .until = until);
	VRMS_DELTA(&deltas, MOVE, id, host, .until = until);
	int rc = force ? vrms_commit(errand, &deltas, true)
		       : vrms_shutdown_begin(errand, machine, 1, &deltas);

	if (rc < 0) {
		return rc;
	}
	vrms_errand_push_undo(errand,
			      (struct vrms_errand_undo){
				  let_go, id,
				  .by_hand =
				      vrms_errand_text(errand,
						       "crm configure delete " VRMS_DELTA_OFF_PREFIX
						       "%s " VRMS_CIB_MOVE_PREFIX "%s",
						       id, id)});
	rc = vrms_shutdown_finish(errand, machine, 0);
	if (rc < 0) {
		return rc;
	}
	rc = await_off(errand, machine, force) ?: vrms_commit_one(errand, VRMS_DELTA_UNOFF, id);
	rc = rc ?: vrms_power_await(errand, machine);
	rc = rc ?: vrms_commit_one(errand, VRMS_DELTA_UNMOVE, id);
	if (rc < 0 || errand->options.dry_run != NULL) {
		return rc;
	}
	errand->undo_count--;
	return strcmp(machine->host, host) == 0
		   ? 0
		   : vrms_error_set(
			 errand->error, VRMS_ERRAND_NOT_SO,
			 "%s has started on %s, not on %s; \"vrms vm show\" has the failures",
			 machine->name, machine->host, host);
}

static int restart(struct vrms_errand *errand, struct vrms_machine *machine)
{
	bool force = errand->options.force;

	if (machine->id != NULL) {
		return vrms_machine_check_managed(errand, machine)
			   ?: vrms_power_cycle(errand, machine, machine->host, force);
	}
	int rc = vrms_machine_check_lasting(errand, machine);

	rc = rc ?: ask_loose(errand, machine, force);
	rc = rc ?: await_loose(errand, machine);
	return rc ?: vrms_hosts_act(errand, machine, "start");
}

/* ---- paused */

/* To both agents a paused domain runs, so it stays protected; only their scripts would fail. */
static int pause_one(struct vrms_errand *errand, struct vrms_machine *machine)
{
	if (machine->id == NULL ||
	    (vrms_hosts_param(errand, machine, "monitor_scripts") ?: "")[0] == '\0') {
		return vrms_hosts_act(errand, machine, "suspend");
	}
	int rc = vrms_commit_one(errand, VRMS_DELTA_HOLD, machine->id);

	if (rc == 0) {
		vrms_errand_say(errand, "notes",
				"%s has monitor_scripts: Pacemaker neither watches nor recovers it "
				"until \"vrms vm resume\"",
				machine->name);
		rc = vrms_hosts_act(errand, machine, "suspend");
		return rc == 0 ? 0 : vrms_commit_one(errand, VRMS_DELTA_UNHOLD, machine->id) ?: rc;
	}
	return rc;
}

static int resume_one(struct vrms_errand *errand, struct vrms_machine *machine)
{
	int rc = machine->host == NULL ? 0 : vrms_hosts_act(errand, machine, "state");

	if (rc == 0 && !vrms_machine_is(machine, "running") &&
	    !vrms_machine_is(machine, "stopped")) {
		rc = vrms_hosts_act(errand, machine, "resume");
	}
	return rc < 0 || !has(errand, machine, VRMS_DELTA_HOLD_PREFIX)
		   ? rc
		   : vrms_commit_one(errand, VRMS_DELTA_UNHOLD, machine->id);
}

/* ---- the commands */

static int each_running(struct vrms_errand *errand, const char *verb,
			int (*act)(struct vrms_errand *, struct vrms_machine *))
{
	struct vrms_machine *first = NULL;
	int rc = vrms_machines_open(errand) ?: vrms_machines_choose(errand, verb, &first);

	for (struct vrms_machine *at = first; rc == 0 && at != NULL; at = at->next_chosen) {
		vrms_machine_locate(errand, at);
		if (!vrms_machine_is(at, "stopped") ||
		    (act == resume_one && has(errand, at, VRMS_DELTA_HOLD_PREFIX))) {
			rc = act(errand, at);
		} else if (first->next_chosen == NULL) {
			rc = vrms_error_set(errand->error, -ESRCH,
					    "%s does not run; \"vrms vm start\" starts it",
					    at->name);
		}
		if (rc == 0) {
			vrms_machine_tell(errand, at, NULL);
		}
	}
	return rc;
}

int vrms_work_restart(struct vrms_errand *errand)
{
	return each_running(errand, "restart", restart);
}

int vrms_work_pause(struct vrms_errand *errand)
{
	return each_running(errand, "pause", pause_one);
}

int vrms_work_resume(struct vrms_errand *errand)
{
	return each_running(errand, "resume", resume_one);
}

int vrms_work_start(struct vrms_errand *errand)
{
	struct vrms_machine *first = NULL;
	int rc = vrms_machines_open(errand) ?: vrms_machines_choose(errand, "start", &first);

	rc = rc ?: vrms_power_on(errand, first);
	for (; rc == 0 && first != NULL; first = first->next_chosen) {
		vrms_machine_tell(errand, first, NULL);
	}
	return rc;
}

int vrms_work_stop(struct vrms_errand *errand)
{
	struct vrms_machine *first = NULL;
	int rc = vrms_machines_open(errand) ?: vrms_machines_choose(errand, "stop", &first);
	const char *end = vrms_errand_time(errand, time(NULL) + errand->options.for_ms / 1000);

	rc = rc ?: vrms_power_off(errand, first, errand->options.force);
	for (; rc == 0 && first != NULL; first = first->next_chosen) {
		vrms_machine_tell(errand, first,
				  errand->options.for_ms > 0 && !errand->options.no_wait
				      ? vrms_errand_text(errand, "stopped until %s", end)
				      : NULL);
	}
	return rc;
}
