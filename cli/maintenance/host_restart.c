/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/host_restart.h"

#include <errno.h>
#include <inttypes.h>

#include "cli/planning/context.h"
#include "cli/doctor/check.h"
#include "cli/doctor/probe.h"
#include "cli/doctor/qdevice.h"
#include "cli/domain/explain.h"
#include "cli/maintenance/remote_host.h"
#include "cli/planning/votes.h"
#include "cluster/cib_query.h"
#include "common/divert.h"
#include "common/printable.h"
#include "common/remote_hosts.h"
#include "common/clock.h"
#include "common/host.h"
#include "pacemaker/cib_hold.h"
#include "pacemaker/controller.h"
#include "quorum/corosync/corosync_file.h"

enum { PULSE_MS = 5000, POLL_MS = 500 };

int64_t vrms_restart_step(struct vrms_restart *restart, const char *what)
{
	int64_t took_ms = vrms_now_ms() - restart->step_ms;

	restart->step_ms += took_ms;
	json_array_append_new(restart->steps,
			      json_pack("{s:s, s:I}", "step", what, "ms", (json_int_t)took_ms));
	fprintf(restart->task->options.json ? stderr : stdout, "%6.1f s  %s is %s\n",
		(double)took_ms / 1000, vrms_printable(restart->host).text, what);
	fflush(stdout);
	return took_ms;
}

int64_t vrms_restart_boot_id(const char *host, struct vrms_error *error)
{
	const struct vrms_question question = {"pulse", NULL, PULSE_MS, host};
	json_auto_t *pulse = NULL;

	if (vrms_gather_one(&question, &pulse, error) < 0) {
		return 0;
	}
	return vrms_field_int(pulse, "boot");
}

/* A remote host has no vote, and no Corosync that it could ask about the votes of others. */
int vrms_restart_check_votes(const struct vrms_cib *cib, int node, struct vrms_error *error)
{
	if (vrms_cib_node(cib, node)->kind != VRMS_CIB_NODE_MEMBER) {
		return 0;
	}
	json_auto_t *votes = vrms_remote_is_this_host() ? vrms_votes_count(cib) : NULL;
	int rc = votes == NULL ? vrms_votes_ask(VRMS_PROBE_MS, &votes, error) : 0;

	if (rc < 0 || vrms_votes_outlast(votes, cib, &node, 1)) {
		return rc;
	}
	if (vrms_votes_is_waiting(votes)) {
		return vrms_error_set(error, -EPERM, "Corosync waits for all votes");
	}
	struct vrms_format why =
	    vrms_format("the others have %" PRId64 " of the %lld votes that quorum needs",
			vrms_votes_left(votes, cib, &node, 1), vrms_field_int(votes, "needed"));

	VRMS_EACH_NODE (other, cib) {
		if (other_at != node && vrms_votes_lacks_device(votes, other)) {
			vrms_format_append(&why, "; %s lacks the vote of the quorum device",
					   other->name);
		}
	}
	return vrms_error_set(error, -EPERM, "%s", vrms_printable(why.text).text);
}

void vrms_restart_warn_of_split(const struct vrms_cib *cib, const char *host)
{
	int node = vrms_cib_find_node(cib, host);
	json_auto_t *ring = NULL;

	if (node >= 0 && vrms_probe_read_ring(VRMS_COROSYNC_FILE, &ring, NULL) == 0 &&
	    vrms_text_is(vrms_qdevice_fixed_winner(ring), vrms_cib_node(cib, node)->id ?: "")) {
		fprintf(
		    stderr,
		    "warning: the quorum device lacks the heuristic of VRMS, so in a split the "
		    "empty %s would fence the host with the VMs; \"vrms doctor\" shows the fix\n",
		    vrms_printable(host).text);
	}
}

int vrms_restart_check_domains(const json_t *facts, bool of_cluster, struct vrms_error *error)
{
	if (!json_is_array(json_object_get(facts, "domains"))) {
		return vrms_error_set(error, -EIO,
				      "the host's libvirt does not tell which VMs run");
	}
	VRMS_EACH (domain, json_object_get(facts, "domains")) {
		const char *name = vrms_field_text(domain, "name");
		bool is_foreign = json_object_get(facts, "definitions") != NULL &&
				  vrms_check_resource_of(facts, domain) == NULL;

		if (vrms_field_true(domain, "active") && (of_cluster || is_foreign)) {
			return vrms_error_set(error, -EBUSY,
					      "the host runs %s, which the cluster does not move",
					      vrms_printable(name).text);
		}
	}
	return 0;
}

/* The property lists what is blocked, such as "shutdown:sleep" (org.freedesktop.login1(5)).  A host
 * without logind has no locks. */
int vrms_restart_check_inhibitors(struct vrms_error *error)
{
	const char *const *argv =
	    VRMS_ARGV("busctl", "get-property", "org.freedesktop.login1", "/org/freedesktop/login1",
		      "org.freedesktop.login1.Manager", "BlockInhibited");
	const struct vrms_probe_call call = {.limit_ms = VRMS_PROBE_MS};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	if (vrms_host_has_systemd() && vrms_probe_output(&call, argv, 0, &text) == 0 &&
	    strstr(text, "shutdown") != NULL) {
		return vrms_error_set(error, -EBUSY,
				      "a program blocks the reboot with an inhibitor lock, which "
				      "\"systemd-inhibit --list\" shows on that host");
	}
	return 0;
}

static int find_obstacle(const struct vrms_restart *restart, const struct vrms_cib *cib,
			 struct vrms_error *error)
{
	int node = vrms_cib_find_node(cib, restart->host);
	const struct vrms_cib_node *of = node >= 0 ? vrms_cib_node(cib, node) : NULL;
	json_auto_t *facts = NULL;

	if (of == NULL || (!of->is_online && !vrms_cib_is_parked(cib, node))) {
		return vrms_error_set(error, -EHOSTDOWN, "the host is offline");
	}
	if (of->is_maintenance) {
		return vrms_error_set(error, -EPERM, "the host is in maintenance");
	}
	if (restart->is_drained && !of->is_standby) {
		return vrms_error_set(error, -EPERM, "somebody has ended its standby");
	}
	int rc = vrms_restart_check_votes(cib, node, error);

	if (rc < 0) {
		return rc;
	}
	for (int i = 0; restart->is_drained && i < vrms_cib_resource_count(cib); i++) {
		struct vrms_cib_run run = vrms_cib_run(cib, i, node);

		if (run.is_running || run.is_busy) {
			return vrms_error_set(error, -EBUSY, "the host still runs %s",
					      vrms_cib_resource(cib, i)->id);
		}
	}
	if (restart->boot == 0) {
		return 0;
	}
	rc = vrms_gather_one(&(struct vrms_question){"facts", NULL,
						     vrms_facts_limit_ms(cib, VRMS_FACTS_MS),
						     restart->host},
			     &facts, error);
	return rc < 0 ? rc : vrms_restart_check_domains(facts, restart->is_drained, error);
}

static int check_dispensable(const struct vrms_restart *restart, const struct vrms_cib *cib,
			     struct vrms_error *error)
{
	int rc = find_obstacle(restart, cib, error);

	if (rc < 0) {
		return vrms_error_wrap(error, rc, "%s cannot be spared",
				       vrms_printable(restart->host).text);
	}
	return 0;
}

static int find_host(struct vrms_restart *restart, struct vrms_error *error)
{
	/* A parked host cannot read the CIB. */
	bool connects =
	    !restart->task->options.dry_run && strcasecmp(restart->host, vrms_own_name(NULL)) == 0;
	int rc = connects ? vrms_remote_host_unpark(restart->host, error) : 0;

	if (rc >= 0) {
		rc = vrms_facts_read_cib(NULL, &restart->cib, error);
	}
	if (rc < 0) {
		return rc;
	}
	restart->node = vrms_cib_find_node(restart->cib, restart->host);
	if (restart->node < 0 ||
	    vrms_cib_node(restart->cib, restart->node)->kind == VRMS_CIB_NODE_GUEST) {
		return vrms_error_set(error, -ENOENT, "unknown host '%s'",
				      vrms_printable(restart->host).text);
	}
	restart->steps = json_array();
	restart->host = vrms_cib_node(restart->cib, restart->node)->name;
	restart->is_self = vrms_cib_find_node(restart->cib, vrms_own_name(NULL)) == restart->node;
	restart->was_drained = vrms_cib_node(restart->cib, restart->node)->is_standby;
	restart->boot = vrms_restart_boot_id(restart->host, &restart->no_boot);
	return check_dispensable(restart, restart->cib, error);
}

/* Runs another vrms command in this process, so that Ctrl-C reaches it.  The command prints its own
 * errors.  `option` may be NULL.  `last` stands before the host's name, and is either "--" or the
 * option that takes the name. */
static int run_subcommand(const struct vrms_restart *restart, const char *name, const char *option,
			  const char *last)
{
	struct vrms_task *task = restart->task;
	const struct vrms_call *top = task->call;

	while (top->above != NULL) {
		top = top->above;
	}
	const struct vrms_program program = {.command = top->command,
					     .usage_status = VRMS_EXIT_ERROR,
					     .failed_status = VRMS_EXIT_ERROR,
					     .names_command = true};
	bool moves = strcmp(name, "undrain") != 0;
	const char *timeout =
	    vrms_task_text(task, "--timeout=%" PRId64 "ms", task->options.timeout_ms);
	const char *parallel = vrms_task_text(task, "--parallel=%" PRId64, restart->parallel);
	const char *const words[] = {"vrms",
				     name,
				     moves && restart->limits_moves ? timeout : NULL,
				     moves && restart->parallel > 0 ? parallel : NULL,
				     option,
				     last,
				     restart->host};
	char *argv[VRMS_COUNT_OF(words) + 1] = {NULL};
	int argc = 0;

	for (size_t i = 0; i < VRMS_COUNT_OF(words); i++) {
		argv[argc] = (char *)words[i];
		argc += words[i] != NULL;
	}
	int saved = vrms_divert_begin(task->options.json);
	int status = vrms_program_run(&program, argc, argv);

	vrms_divert_end(saved);
	return status;
}

/* Waits until Pacemaker has nothing left to do, and leaves the CIB of that moment in *cib. */
static int wait_for_idle(const struct vrms_restart *restart, struct vrms_cib **cib,
			 struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, restart->task->options.timeout_ms);

	for (bool is_idle = false; !vrms_deadline_has_passed(&deadline);) {
		vrms_cib_free(VRMS_TAKE(*cib));
		int rc = is_idle ? vrms_facts_read_cib(NULL, cib, error)
				 : vrms_cib_query_for_display(cib, error);

		if (rc < 0 || is_idle) {
			return rc;
		}
		int dc = vrms_cib_controller(*cib);

		if (vrms_task_pause(POLL_MS, error) < 0) {
			return -EINTR;
		}
		rc = vrms_controller_is_idle(dc >= 0 ? vrms_cib_node(*cib, dc)->name : "",
					     VRMS_CONTROLLER_ASK_MS, &is_idle, error);
		if (rc < 0) {
			return rc;
		}
	}
	return vrms_error_set(
	    error, -ETIMEDOUT,
	    "Pacemaker does not become idle; \"crm_mon -1\" shows its pending actions");
}

static int drain(struct vrms_restart *restart, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	const char *option = restart->task->options.dry_run ? "--dry-run" : "--stay-connected";

	restart->step_ms = vrms_now_ms();
	int rc = restart->was_drained ? 0 : run_subcommand(restart, "drain", option, "--");

	if (rc != 0 || restart->task->options.dry_run) {
		return rc;
	}
	restart->is_drained = true;
	rc = vrms_remote_host_unpark(restart->host, error);
	if (rc < 0) {
		return rc;
	}
	rc = wait_for_idle(restart, &cib, error);
	if (rc < 0) {
		return rc;
	}
	rc = check_dispensable(restart, cib, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_task_pause(0, error);
	if (rc == 0) {
		vrms_restart_step(restart, "empty");
	}
	return rc;
}

int vrms_restart_wait(struct vrms_restart *restart, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, restart->task->options.timeout_ms);
	bool was_away = false;
	int rc = 0;

	for (; rc == 0 && !vrms_deadline_has_passed(&deadline);
	     rc = vrms_task_pause(POLL_MS, error)) {
		struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
		int64_t boot = restart->boot != 0 ? vrms_restart_boot_id(restart->host, NULL) : 0;
		int node = vrms_cib_query_for_display(&cib, NULL) < 0
			       ? VRMS_CIB_NONE
			       : vrms_cib_find_node(cib, restart->host);

		if (node < 0) {
			continue;
		}
		const struct vrms_cib_node *of = vrms_cib_node(cib, node);
		bool has_booted =
		    restart->boot != 0 ? boot != 0 && boot != restart->boot : was_away;

		was_away = was_away || !of->is_online;
		if (has_booted && vrms_remote_host_reconnect(cib, node, error) < 0) {
			return -EIO;
		}
		if (has_booted && of->is_online &&
		    (of->kind != VRMS_CIB_NODE_MEMBER ||
		     vrms_xml_has(of->state, "join", "member"))) {
			vrms_restart_step(restart, "back");
			return 0;
		}
	}
	if (rc < 0) {
		return rc;
	}
	return vrms_error_set(error, -ETIMEDOUT,
			      "%s is not back from a boot after %" PRId64
			      " s; do Pacemaker and vrmsd start there?",
			      vrms_printable(restart->host).text,
			      restart->task->options.timeout_ms / 1000);
}

/* A host may join before its paths to the SAN are up.  Its unfencing then puts it into a standby of
 * its own (agents/san/san_cluster.h), which is in the CIB once Pacemaker is idle. */
static int wait_for_storage(const struct vrms_restart *restart, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, restart->task->options.timeout_ms);
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	do {
		int rc = wait_for_idle(restart, &cib, error);
		int node = rc < 0 ? VRMS_CIB_NONE : vrms_cib_find_node(cib, restart->host);

		if (node < 0 || !vrms_explain_waits_for_storage(cib, node)) {
			return rc;
		}
	} while (!vrms_deadline_has_passed(&deadline));
	return vrms_error_set(error, -ETIMEDOUT, "%s still waits for its storage", restart->host);
}

static int undrain(struct vrms_restart *restart, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = wait_for_storage(restart, error);

	if (rc < 0) {
		return rc;
	}
	rc = run_subcommand(restart, "undrain", NULL, "--");
	if (rc != 0) {
		return rc;
	}
	restart->is_drained = false;
	rc = wait_for_idle(restart, &cib, error);
	if (rc < 0) {
		return rc;
	}
	rc = run_subcommand(restart, "rebalance", NULL, "--fill");
	if (rc == 0) {
		vrms_restart_step(restart, "in service");
	}
	return rc;
}

int vrms_restart_run(struct vrms_restart *restart, vrms_restart_fn *prepare, vrms_restart_fn *act)
{
	vrms_restart_fn *const steps[] = {find_host, prepare, drain};
	struct vrms_error *error = restart->task->error;

	restart->host = restart->task->args[0];
	restart->limits_moves = restart->task->options.timeout_ms > 0;
	if (!restart->limits_moves) {
		restart->task->options.timeout_ms = VRMS_PLANNING_WAIT_MS;
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(steps); i++) {
		int rc = steps[i](restart, error);

		if (rc != 0) {
			return rc;
		}
	}
	if (restart->task->options.dry_run) {
		return 0;
	}
	int rc = act(restart, error);

	if (rc == 0 && !restart->is_self && vrms_cib_is_parked(restart->cib, restart->node)) {
		return run_subcommand(restart, "drain", NULL, "--");
	}
	return rc != 0 || restart->is_self || restart->was_drained ? rc : undrain(restart, error);
}

int vrms_restart_close(struct vrms_restart *restart, int rc)
{
	struct vrms_printable host = vrms_printable(restart->host);

	if (restart->is_drained) {
		fprintf(stderr,
			"%s stays drained until: vrms undrain %s; vrms rebalance --fill %s\n",
			host.text, host.text, host.text);
	}
	if (restart->is_drained && rc != 0 &&
	    vrms_cib_node(restart->cib, restart->node)->kind == VRMS_CIB_NODE_REMOTE) {
		fprintf(stderr, "run \"vrms drain %s\" before you upgrade or reboot it by hand\n",
			host.text);
	}
	if (restart->steps != NULL) {
		restart->task->result =
		    json_pack("{s:s, s:o, s:b, s:b}", "host", restart->host, "steps",
			      restart->steps, "drained", restart->is_drained, "holds", rc == 0);
	}
	vrms_cib_free(restart->cib);
	return rc;
}
