/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/roll_job.h"

#include <errno.h>
#include <time.h>

#include "cli/doctor/checkup.h"
#include "cli/doctor/probe.h"
#include "cli/maintenance/host_restart.h"
#include "cli/maintenance/remote_host.h"
#include "cli/maintenance/roll_check.h"
#include "cli/maintenance/roll_host.h"
#include "cli/maintenance/roll_return.h"
#include "cluster/cib_query.h"
#include "cluster/roll_record.h"
#include "cluster/site_state.h"
#include "common/child.h"
#include "common/field.h"
#include "common/file.h"
#include "common/remote_hosts.h"
#include "common/xml.h"
#include "pacemaker/controller.h"
#include "placement/io/cib_unfit.h"

struct job {
	json_t *order, *record;
	struct vrms_cib *cib;
	struct vrms_cib_follower follower; /* It reads the CIB during a drain. */
	int node;                          /* the host whose turn it is */
	int64_t boot;
	struct vrms_roll_view view;
	struct vrms_roll_turn turn;
	struct vrms_error failure, obstacle;
};

static void job_done(struct job *job)
{
	vrms_roll_turn_done(&job->turn);
	vrms_cib_free(job->cib);
	vrms_cib_follower_done(&job->follower);
	json_decref(job->record);
	json_decref(job->order);
}

/* ---- looking */

int vrms_roll_read_cib(struct vrms_cib_follower *follower, struct vrms_cib **ret_cib,
		       struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = follower == NULL ? vrms_facts_read_cib(NULL, &cib, error)
				  : vrms_cib_follower_read(follower, NULL, NULL, error);

	if (rc >= 0 && follower != NULL) {
		rc = vrms_cib_read_lean(follower->text, "CIB", &cib, error);
	}
	if (rc < 0) {
		return rc;
	}
	int self = vrms_cib_find_node(cib, vrms_own_name(NULL));

	if (self < 0 || vrms_cib_controller(cib) < 0 || !vrms_cib_node(cib, self)->is_online ||
	    (vrms_cib_node(cib, self)->kind == VRMS_CIB_NODE_MEMBER &&
	     !vrms_xml_has(vrms_cib_node(cib, self)->state, "join", "member")) ||
	    !vrms_cib_has_quorum(cib, false)) {
		return vrms_error_set(error, -ENOTCONN,
				      "this host is not in a partition with quorum");
	}
	*ret_cib = VRMS_TAKE(cib);
	return 0;
}

const char *vrms_roll_find_absent(const struct vrms_cib *cib, const char *host)
{
	VRMS_EACH_NODE (node, cib) {
		if (node->kind != VRMS_CIB_NODE_GUEST && strcasecmp(node->name, host) != 0 &&
		    (!node->is_online || node->is_leaving) && !vrms_cib_is_parked(cib, node_at)) {
			return node->name;
		}
	}
	return NULL;
}

/* Fills in all of the view but its obstacle. */
static int look(struct job *job, struct vrms_error *error)
{
	const json_t *record = job->record;
	const char *host = vrms_roll_host(record);
	int node = vrms_cib_find_node(job->cib, host);
	struct vrms_roll_view *view = &job->view;
	enum vrms_site_state site = vrms_site_state();

	job->node = node;
	*view = (struct vrms_roll_view){
	    .host = host,
	    .phase = vrms_field_is(record, "phase", "wait")      ? VRMS_ROLL_WAIT
		     : vrms_field_is(record, "phase", "drain")   ? VRMS_ROLL_DRAIN
		     : vrms_field_is(record, "phase", "command") ? VRMS_ROLL_COMMAND
								 : VRMS_ROLL_REBOOT,
	    .idle_s = time(NULL) - vrms_field_int(record, "since"),
	    .timeout_s = vrms_field_int(record, "timeout"),
	    .is_online = node >= 0 && vrms_cib_node(job->cib, node)->is_online &&
			 !vrms_cib_node(job->cib, node)->is_leaving,
	    .is_drained =
		node >= 0 &&
		vrms_cib_is_true(vrms_cib_node_attribute(job->cib, node, "standby"), false),
	    .is_site_going_off = site == VRMS_SITE_STOPPING || site == VRMS_SITE_POWERING_OFF,
	    .absent = vrms_roll_find_absent(job->cib, host),
	    .last_obstacle = vrms_field_text(record, "reason"),
	    .is_own_turn = strcasecmp(host, vrms_own_name(NULL)) == 0,
	    .is_ordered = vrms_field_true(job->order, "takes_part"),
	    .stays_drained = vrms_roll_find(record, "drained", host) >= 0,
	    .failure = job->failure.text};
	if (!view->is_own_turn) {
		return 0;
	}
	job->boot = vrms_restart_boot_id(host, error);
	view->has_rebooted = job->boot != vrms_field_int(record, "boot");
	view->command =
	    vrms_roll_command_state(job->order, vrms_field_int(record, "attempt"), &job->failure);
	return job->boot != 0 ? 0 : -EIO;
}

/* Asks this host's libvirt, which has to answer in any case. */
static int check_domains(const struct job *job, bool must_be_empty, struct vrms_error *why)
{
	json_auto_t *facts = json_object();
	const struct vrms_probe_call call = {.cib = job->cib,
					     .node = job->node,
					     .limit_ms = VRMS_ROLL_CALL_MS};

	vrms_probes_run(&(struct vrms_probe){"libvirt", vrms_probe_domains}, 1, call, facts);
	return vrms_restart_check_domains(facts, must_be_empty, why);
}

static int check_idle(const struct job *job, struct vrms_error *why)
{
	bool is_idle = false;
	int rc =
	    vrms_controller_is_idle(vrms_cib_node(job->cib, vrms_cib_controller(job->cib))->name,
				    10 * VRMS_CONTROLLER_ASK_MS, &is_idle, why);

	if (rc < 0 || is_idle) {
		return rc;
	}
	return vrms_error_set(why, -EINPROGRESS, "Pacemaker is busy");
}

/* Returns a negative errno if the action has to wait.  It leaves the drain's plan in the turn. */
static int check_ready(struct job *job, enum vrms_roll_action action, struct vrms_error *why)
{
	bool goes_away = action == VRMS_ROLL_DO_COMMAND || action == VRMS_ROLL_DO_REBOOT;
	struct vrms_snapshot snapshot VRMS_CLEANUP(vrms_snapshot_done) = {0};
	int rc = check_idle(job, why);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_roll_check_health(&snapshot, why);
	if (rc < 0) {
		return rc;
	}
	if (goes_away || action == VRMS_ROLL_DO_DRAIN) {
		rc = vrms_roll_turn_plan(&job->turn, job->record, &snapshot, why);
	} else if (action == VRMS_ROLL_DO_NEXT_HOST && !job->view.stays_drained) {
		/* Only this CIB was read after Pacemaker has come to rest. */
		rc = vrms_roll_return_check(snapshot.overview.cib, job->view.host, why);
	}
	if (rc == 0 && job->turn.risk.text[0] != '\0' && vrms_field_int(job->record, "risk") == 0) {
		return vrms_error_set(why, -EAGAIN, "%s", job->turn.risk.text);
	}
	if (rc == 0 && goes_away) { /* The plan only assumes the votes if Corosync is slow. */
		rc = vrms_restart_check_votes(job->cib, job->node, why);
	}
	if (rc == 0 && goes_away) {
		rc = vrms_restart_check_inhibitors(why);
	}
	return rc < 0 ? rc : check_domains(job, goes_away, why);
}

/* ---- acting */

static int enter(struct job *job, const char *phase, struct vrms_error *error)
{
	vrms_cib_follower_done(&job->follower);
	return vrms_roll_change(&job->record,
				json_pack("{s:s, s:I, s:I, s:s}", "phase", phase, "since",
					  (json_int_t)time(NULL), "boot", (json_int_t)job->boot,
					  "reason", ""),
				error);
}

static int note_reason(struct job *job, const char *reason, struct vrms_error *error)
{
	return vrms_roll_change(&job->record,
				json_pack("{s:s}", "reason", vrms_format("%s", reason).text),
				error);
}

/* Is called before and during each batch.  A new date in the record tells the other hosts that the
 * drain goes on.  It is written seldom, because each change interrupts Pacemaker's transition.  The
 * change fails if the roll has been stopped. */
static int go_on_draining(void *context, struct vrms_error *error)
{
	struct job *job = context;
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_roll_read_cib(&job->follower, &cib, error);

	if (rc < 0) {
		return rc;
	}
	const char *absent = vrms_roll_find_absent(cib, job->view.host);

	if (absent != NULL) {
		return vrms_error_set(error, -ECANCELED, "%s has left the cluster", absent);
	}
	json_auto_t *record = vrms_roll_read(cib);

	if (json_equal(record, job->record) && vrms_field_is(record, "phase", "drain") &&
	    time(NULL) - vrms_field_int(record, "since") < job->view.timeout_s / 2) {
		return 0;
	}
	return enter(job, "drain", error) < 0 ? -ECANCELED : 0;
}

static int drain(struct job *job, struct vrms_error *error)
{
	int rc = vrms_roll_return_note(job->cib, job->node, error);

	if (rc == 0) {
		rc = vrms_drain_carry_out(&job->turn.options, &job->turn.drain, go_on_draining, job,
					  error);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "%s is not drained", job->view.host);
	}
	return enter(job, "command", error);
}

static int pass_on(struct job *job, struct vrms_error *error)
{
	json_int_t done = vrms_field_int(job->record, "done") + 1;
	bool is_last = (size_t)done == vrms_field_count(job->record, "hosts");
	json_auto_t *unfit = vrms_cib_unfit_read(job->cib);
	struct vrms_error ignored;

	/* This turn has changed where huge pages are free, and the next one plans by the record. */
	if (!is_last && json_object_size(unfit) > 0) {
		(void)!vrms_checkup_run(true, &ignored);
	}
	return vrms_roll_change(&job->record,
				json_pack("{s:I, s:s, s:s, s:I, s:s}", "done", done, "state",
					  is_last ? "finished" : "running", "phase", "wait",
					  "since", (json_int_t)time(NULL), "reason", ""),
				error);
}

/* The checks have taken a while, so each action first changes the record, which fails if the roll
 * was stopped meanwhile.  Starting the command and ending the standby are repeated until they have
 * worked, so they do not count as progress. */
static int act(struct job *job, enum vrms_roll_action action, struct vrms_error *error)
{
	if (action == VRMS_ROLL_DO_NEXT_HOST) {
		int passed = pass_on(job, error);

		/* The turn is over, so a host that cannot be parked does not fail the roll. */
		if (passed == 0 && job->view.stays_drained &&
		    vrms_remote_host_park(vrms_own_name(NULL), NULL) > 0) {
			vrms_roll_order_drop(job->order);
		}
		return passed;
	}
	int rc = action == VRMS_ROLL_DO_DRAIN    ? enter(job, "drain", error)
		 : action == VRMS_ROLL_DO_REBOOT ? enter(job, "reboot", error)
						 : note_reason(job, "", error);

	if (rc < 0) {
		return -EAGAIN;
	}
	if (action == VRMS_ROLL_DO_COMMAND || action == VRMS_ROLL_DO_REBOOT) {
		rc = vrms_remote_host_disconnect(job->cib, job->node, job->view.timeout_s, error);
	}
	if (rc < 0) {
		return rc;
	}
	switch (action) {
	case VRMS_ROLL_DO_DRAIN:
		return drain(job, error);
	case VRMS_ROLL_DO_COMMAND:
		return vrms_roll_command_start(vrms_field_int(job->record, "attempt"), error);
	case VRMS_ROLL_DO_REBOOT:
		return VRMS_CHILD_CHECK(VRMS_ROLL_CALL_MS, error, "systemctl", "reboot");
	default:
		return vrms_relocate_run(&(struct vrms_relocation){.options = &job->turn.options,
								   .reopen = job->view.host},
					 error);
	}
}

static int fail(struct job *job, const char *reason, struct vrms_error *error)
{
	return vrms_roll_change(&job->record,
				json_pack("{s:s, s:s}", "state", "failed", "reason",
					  vrms_format("%s", reason).text),
				error);
}

static int take_step(struct job *job, struct vrms_error *error)
{
	struct vrms_roll_step step = vrms_roll_decide(&job->view);

	vrms_roll_turn_init(&job->turn, job->record, NULL);
	int ready =
	    vrms_roll_needs_health(step.action) ? check_ready(job, step.action, &job->obstacle) : 0;

	if (ready < 0) {
		job->view.obstacle = job->obstacle.text;
		step = vrms_roll_decide(&job->view);
	}
	if (step.action == VRMS_ROLL_DO_NOTHING) {
		return 0;
	}
	if (step.action == VRMS_ROLL_DO_FAIL) {
		return fail(job, step.reason, error);
	}
	if (step.action == VRMS_ROLL_DO_WAIT) {
		/* Recording a reason makes Pacemaker busy, which must not replace that reason. */
		if (ready == -EINPROGRESS && job->view.last_obstacle[0] != '\0') {
			return 0;
		}
		return note_reason(job, step.reason, error);
	}
	int rc = act(job, step.action, error);

	/* The next run tries again if another command was moving VMs or changing the record. */
	if (rc != 0 && rc != -EBUSY && rc != -EAGAIN && rc != -ESTALE) {
		return fail(job, error->text, error);
	}
	return 0;
}

/* The ring watches the roll.  Remote hosts read vrmsd's copy of the CIB until their turn comes,
 * because hundreds of them would otherwise fetch the CIB from the ring every few seconds. */
static bool is_remote_bystander(const json_t *order)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (!vrms_remote_is_this_host() || vrms_cib_query_for_display(&cib, NULL) < 0) {
		return false;
	}
	json_auto_t *record = vrms_roll_read(cib);

	return vrms_roll_is_open(record) &&
	       vrms_field_is(record, "id", vrms_field_text(order, "id")) &&
	       strcasecmp(vrms_roll_host(record), vrms_own_name(NULL)) != 0;
}

static bool has_ended_phase(const json_t *record, const char *host)
{
	if (vrms_field_is(record, "phase", "reboot")) {
		int64_t boot = vrms_restart_boot_id(host, NULL);

		return boot != 0 && boot != vrms_field_int(record, "boot");
	}
	json_auto_t *arguments = json_pack("{s:I}", "attempt", vrms_field_int(record, "attempt"));
	json_auto_t *answer = NULL;

	return vrms_field_is(record, "phase", "command") &&
	       vrms_gather_one(&(struct vrms_question){"roll", arguments, VRMS_ROLL_CALL_MS, host},
			       &answer, NULL) == 0 &&
	       vrms_field_true(answer, "has_run");
}

/* A remote host is disconnected for its command and for its reboot, and cannot go on before the
 * ring has connected to it again.  The next run repeats an attempt that fails. */
static void reconnect(const struct job *job)
{
	const char *host = vrms_roll_host(job->record);
	int node = vrms_cib_find_node(job->cib, host);

	if (node >= 0 && vrms_cib_node(job->cib, node)->kind == VRMS_CIB_NODE_REMOTE &&
	    !vrms_cib_node(job->cib, node)->is_online && has_ended_phase(job->record, host)) {
		(void)!vrms_remote_host_reconnect(job->cib, node, NULL);
	}
}

int vrms_command_roll_step(const struct vrms_call *call, struct vrms_error *error)
{
	/* A run outlives a vrmsd that reads its settings anew. */
	int lock VRMS_CLEANUP(vrms_closep) = vrms_roll_lock("roll-step", false, error);
	struct job job VRMS_CLEANUP(job_done) = {.order = vrms_roll_order_read()};

	(void)call;
	if (lock < 0 && lock != -EWOULDBLOCK) {
		return lock;
	}
	if (is_remote_bystander(job.order)) {
		return VRMS_EXIT_OK;
	}
	if (lock < 0 || vrms_roll_read_cib(NULL, &job.cib, error) < 0) {
		vrms_error_clear(error);
		return VRMS_EXIT_NOT_SO;
	}
	job.record = vrms_roll_read(job.cib);
	if (!vrms_roll_is_open(job.record) ||
	    !vrms_field_is(job.record, "id", vrms_field_text(job.order, "id"))) {
		vrms_roll_order_drop(job.order);
		return VRMS_EXIT_OK;
	}
	reconnect(&job);
	if (!vrms_field_is(job.record, "state", "running")) {
		return VRMS_EXIT_OK;
	}
	if (look(&job, error) == 0 && take_step(&job, error) == 0) {
		vrms_error_clear(error);
	}
	return VRMS_EXIT_NOT_SO;
}
