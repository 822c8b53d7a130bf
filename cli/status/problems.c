/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects the problems of the whole cluster, and joins them with those of its hosts and VMs. */
#include <unistd.h>

#include "backup/policy/status.h"
#include "cli/doctor/check.h"
#include "cli/doctor/checkup.h"
#include "cli/planning/votes.h"
#include "cli/status/health.h"
#include "cli/status/problem_list.h"
#include "cli/status/site_problem.h"
#include "cluster/devices.h"
#include "common/field.h"
#include "common/format.h"
#include "common/units.h"
#include "pacemaker/ipc_buffer.h"
#include "quorum/api/ipc.h"
#include "quorum/fencing/fence_advice.h"

enum { BACKUPS_OLD_S = 60, OVERLOADED_LONG_S = 900, UNSCHEDULED_S = 20 };

/* Names the hosts without the quorum device's vote.  Returns how many votes this host lacks for
 * that reason. */
static json_int_t add_device(json_t *found, const json_t *status, const struct vrms_cib *cib)
{
	const json_t *votes = json_object_get(status, "votes");

	VRMS_EACH_NODE (node, cib) {
		if (vrms_votes_lacks_device(votes, node)) {
			struct vrms_format fix = vrms_problem_on_host(
			    status, node->name,
			    "systemctl start corosync-qdevice; corosync-qdevice-tool -s");

			VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_QUORUM, found, node->name, "quorum.device",
					   "warning", fix.text, "the quorum device gives no vote");
		}
	}
	return vrms_field_int(votes, "device") - vrms_votes_from_device(votes);
}

/* A host that is offline has its own problem.  A host without Pacemaker, or a quorum device whose
 * daemon runs nowhere, shows only in the sum. */
static void add_votes(json_t *found, const json_t *status, const struct vrms_overview *overview)
{
	const json_t *votes = json_object_get(status, "votes");
	json_int_t missing = vrms_field_int(votes, "expected") - vrms_field_int(votes, "total");
	bool is_ignored = overview->cib != NULL &&
			  vrms_cib_no_quorum_policy(overview->cib) == VRMS_CIB_NO_QUORUM_IGNORE;

	VRMS_EACH_HOST_ROW (host, overview) {
		missing -= !host->is_online && !host->is_remote;
	}
	if (overview->cib != NULL) {
		missing -= add_device(found, status, overview->cib);
	}
	if (vrms_votes_is_waiting(votes) && !is_ignored) {
		VRMS_PROBLEM_BLOCK(
		    VRMS_BLOCKER_QUORUM, found, NULL, "quorum.none", "error",
		    "corosync-cmapctl -s quorum.cancel_wait_for_all u8 1",
		    "no VM is started until all votes are present; if you end the wait, a missing "
		    "host is fenced, and VMs start without the changes that only it has");
	} else if (!vrms_field_true(status, "quorate")) {
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_QUORUM, found, NULL, "quorum.none", "error",
				   "corosync-quorumtool -s", "%s",
				   is_ignored ? "there is no quorum, which no-quorum-policy ignores"
					      : "without quorum no VM is started");
	} else if (missing > 0) {
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_QUORUM, found, NULL, "quorum.missing", "warning",
				   "corosync-quorumtool -s", "only %lld of %lld votes are present",
				   vrms_field_int(votes, "total"),
				   vrms_field_int(votes, "expected"));
	}
}

int64_t vrms_health_buffer_pct(const struct vrms_overview *overview)
{
	int64_t needed = overview->cib == NULL ? 0 : vrms_ipc_buffer_needed(overview->cib), pct = 0;

	VRMS_EACH_HOST_ROW (host, overview) {
		int64_t limit = vrms_field_int(json_object_get(overview->answers, host->name),
					       "ipc_buffer_bytes");

		if (!host->is_remote && limit > 0 && 100 * needed / limit > pct) {
			pct = 100 * needed / limit;
		}
	}
	return pct;
}

/* Counts the hosts which say that the DC has stopped scheduling, or those which deny it. */
static int count_witnesses(const struct vrms_overview *overview, bool is_unscheduled)
{
	int count = 0;

	VRMS_EACH_HOST_ROW (host, overview) {
		const json_t *answer = json_object_get(overview->answers, host->name);

		if (host->is_online && !host->is_remote &&
		    vrms_field_has(answer, "unscheduled_s")) {
			count += (vrms_field_int(answer, "unscheduled_s") >= UNSCHEDULED_S) ==
				 is_unscheduled;
		}
	}
	return overview->cib != NULL ? count : 0;
}

/* The majority decides, because a host's vm-watch may hang with or without a mark, and a host may
 * have just joined. */
bool vrms_health_is_unscheduled(const struct vrms_overview *overview)
{
	return count_witnesses(overview, true) > count_witnesses(overview, false);
}

static void add_scheduling(json_t *found, const struct vrms_overview *overview)
{
	int64_t buffer_pct = vrms_health_buffer_pct(overview);

	if (vrms_health_is_unscheduled(overview)) {
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_DAEMON, found, NULL, "pacemaker.unscheduled",
				   "error", "journalctl -u pacemaker -p err",
				   "no DC has scheduled for more than %d s, so nothing fails over",
				   UNSCHEDULED_S);
	} else if (count_witnesses(overview, true) >= (count_witnesses(overview, false) ?: 1)) {
		vrms_problem_add(found, NULL, "pacemaker.unscheduled", "warning",
				 "journalctl -u pacemaker -u vrmsd -p err",
				 "half of the hosts have not seen the DC schedule for more than %d "
				 "s, so fail-over may have stopped",
				 UNSCHEDULED_S);
	}
	/* This is no blocker, because a roll is the repair. */
	if (buffer_pct >= 50) {
		vrms_problem_add(found, NULL, "limit.ipc-buffer",
				 buffer_pct >= 100 ? "error" : "warning", "vrms doctor",
				 "the CIB needs about %d %% of PCMK_ipc_buffer, and nothing fails "
				 "over when it needs more than all of it",
				 (int)buffer_pct);
	}
}

static void add_cluster(json_t *found, const json_t *status, const struct vrms_overview *overview)
{
	if (vrms_field_has(status, "no_vrmsd")) {
		bool is_set_up = overview->cib == NULL ||
				 vrms_check_find_type(overview->cib, VRMS_DEVICES_VERDICT) >= 0;
		const char *start = is_set_up ? "systemctl start vrmsd" : "vrms setup";

		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_DAEMON, found, NULL, "vrmsd.silent", "warning",
				   access(VRMS_IPC_PATH, F_OK) < 0 ? start
								   : "systemctl status vrmsd",
				   "%s: load, token and other hosts' libvirt not known",
				   vrms_field_text(status, "no_vrmsd"));
	} else if (!vrms_field_true(status, "attached") && vrms_field_true(status, "remote")) {
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_DAEMON, found, NULL, "vrmsd.detached", "error",
				   "systemctl status pacemaker_remote",
				   "no ring host is connected to this remote host");
	} else if (!vrms_field_true(status, "attached")) {
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_DAEMON, found, NULL, "vrmsd.detached", "error",
				   "systemctl status corosync",
				   "vrmsd is not connected to corosync");
	}
	add_votes(found, status, overview);
	if (overview->cib == NULL) {
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_DAEMON, found, NULL, "pacemaker.silent", "error",
				   "systemctl status pacemaker", "Pacemaker does not answer here");
	}
	add_scheduling(found, overview);
	if (overview->no_plan.text[0] != '\0') {
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_PLAN, found, NULL, "plan.failed", "warning",
				   "vrms plan", "no plan: %s", overview->no_plan.text);
	}
	if (vrms_field_has(status, "survives") && vrms_field_int(status, "survives") == 0 &&
	    vrms_field_true(status, "quorate")) {
		vrms_problem_add(found, NULL, "plan.fatal", "warning", "vrms plan",
				 "the next loss of a host may leave VMs down");
	}
}

static struct vrms_format describe_age(json_int_t age_s)
{
	return vrms_format(" (as of %s ago)", vrms_units_age(age_s).text);
}

static void add_backups(json_t *found, const json_t *status)
{
	const json_t *backups = json_object_get(status, "backups");
	json_int_t age_s = vrms_field_int(status, "at_s") - vrms_field_int(backups, "at_s");
	struct vrms_format age =
	    age_s > BACKUPS_OLD_S ? describe_age(age_s) : vrms_format("%s", "");

	if (backups != NULL && !vrms_field_has(backups, "vms")) {
		vrms_problem_add(found, NULL, "backup.unknown", "warning", "vrms backup status",
				 "the state of the backups is not known%s", age.text);
	}
	VRMS_EACH (row, json_object_get(backups, "vms")) {
		const char *first =
		    json_string_value(json_array_get(json_object_get(row, "alarms"), 0));
		const char *name = vrms_field_text(row, "vm");

		for (enum vrms_status_alarm i = 0; first != NULL && i < VRMS_STATUS_ALARM_COUNT;
		     i++) {
			bool is_due = i == VRMS_STATUS_NO_BACKUP || i == VRMS_STATUS_LATE ||
				      i == VRMS_STATUS_TOO_OLD;

			if (strcmp(first, vrms_status_alarm_name(i)) == 0) {
				vrms_problem_add(found, name, "backup.alarm", "warning",
						 is_due ? "vrms vm backup " : "vrms backup status",
						 "%s%s", vrms_status_alarm_text(i), age.text);
			}
		}
	}
}

/* Every host has the state of the notifications, so the answers repeat each other. */
static void add_notifications(json_t *found, const struct vrms_overview *overview)
{
	json_auto_t *undelivered = json_object();

	VRMS_EACH_MEMBER (host, answer, overview->answers) {
		json_object_update(undelivered, json_object_get(answer, "undelivered"));
	}
	VRMS_EACH_MEMBER (target, why, undelivered) {
		vrms_problem_add(found, target, "notify.failed", "warning", "vrms notify list",
				 "a notification cannot be delivered: %s",
				 json_string_value(why) ?: "");
	}
}

static void add_advice(void *found, const struct vrms_fence_advice *advice)
{
	vrms_problem_add(found, NULL, advice->id, advice->is_error ? "error" : "warning",
			 advice->fix, "%s", advice->text);
}

/* All findings of a check would fill the screen, so the text has only the first. */
static void add_check(json_t *found, const json_t *status, json_t *findings)
{
	const json_t *first = json_array_get(findings, 0);
	json_int_t age_s = vrms_field_int(status, "at_s") - vrms_field_int(first, "found_s");
	size_t more = json_array_size(findings) - 1;
	json_t *problem =
	    vrms_problem_add(found, NULL, vrms_field_text(first, "id"),
			     vrms_field_text(first, "level"), "vrms doctor", "%s%s%s",
			     vrms_field_text(first, "text"),
			     more > 0 ? vrms_format(" (and %zu more)", more).text : "",
			     vrms_field_has(first, "found_s") ? describe_age(age_s).text : "");

	json_object_set(problem, "findings", findings);
}

/* Adds one problem for the urgent findings of each of the doctor's checks, unless the same problem
 * is already listed. */
static void add_doctor(json_t *found, const json_t *status)
{
	json_auto_t *checks = json_object();
	/* The hosts' answers are newer than the CIB's quorum and than what the doctor has seen of
	 * the definitions and of Pacemaker's buffer. */
	json_auto_t *reported = json_pack("{s:b, s:b, s:b}", "quorum.none", true, "vm.drift", true,
					  "limit.ipc-buffer", true);

	VRMS_EACH_MEMBER (text, problem, found) {
		const char *id = vrms_field_text(problem, "id");

		vrms_field_set_bool(reported, strcmp(id, "host.lost") == 0 ? "fence.failed" : id,
				    true);
	}
	VRMS_EACH (finding, vrms_field_inner(status, "checkup", "findings")) {
		const char *id = vrms_field_text(finding, "id");

		if (vrms_checkup_is_urgent(finding) && !vrms_field_has(reported, id)) {
			vrms_field_push(checks, id, json_incref(finding));
		}
	}
	VRMS_EACH_MEMBER (id, findings, checks) {
		add_check(found, status, findings);
	}
}

static void add_balancer(json_t *found, const json_t *balancer)
{
	const json_t *decision = json_object_get(balancer, "decision");

	if (vrms_field_true(balancer, "demoted")) {
		vrms_problem_add(found, NULL, "balancer.demoted", "warning",
				 "vrms rebalance --status",
				 "the balancer only advises, because two of its migrations failed");
	}
	if (vrms_field_is(decision, "state", "advised")) {
		vrms_problem_add(found, vrms_field_text(decision, "host"), "balancer.advice",
				 "note", vrms_field_text(decision, "command"),
				 "overloaded; moving %s to %s would help",
				 vrms_field_text(decision, "vm"), vrms_field_text(decision, "to"));
	} else if (vrms_field_int(balancer, "overloaded_s") >= OVERLOADED_LONG_S) {
		vrms_problem_add(found, vrms_field_text(decision, "host"), "balancer.stuck",
				 vrms_field_is(balancer, "mode", "act") ? "warning" : "note",
				 "vrms rebalance --status",
				 "overloaded, and the balancer can move no VM");
	}
}

static void add_roll(json_t *found, const json_t *roll)
{
	bool is_on_purpose = vrms_field_is(roll, "state", "stopped");

	if (json_is_object(roll) && !vrms_field_is(roll, "state", "running")) {
		vrms_problem_add(found, NULL, is_on_purpose ? "roll.stopped" : "roll.failed",
				 is_on_purpose ? "warning" : "error", "vrms roll --continue",
				 "the roll has stopped: %s", vrms_field_text(roll, "reason"));
	}
}

/* While the site goes off or returns, one problem takes the place of all that follow from it. */
static void add_site(json_t *found, const struct vrms_overview *overview)
{
	struct vrms_format text;
	const char *id = vrms_site_problem(overview, &text);

	if (id != NULL) {
		vrms_site_drop_explained(found);
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_SITE, found, NULL, id, "warning", "vrms site on",
				   "%s", text.text);
	}
}

json_t *vrms_health_problems(const json_t *status, const struct vrms_overview *overview)
{
	json_t *found = json_object();

	add_cluster(found, status, overview);
	if (overview->cib != NULL) {
		bool is_pair = vrms_field_int(json_object_get(status, "votes"), "expected") == 2;
		struct vrms_fence_ring ring =
		    is_pair ? vrms_fence_ring_ask() : (struct vrms_fence_ring){0};

		vrms_fence_advise(overview->cib, &ring, add_advice, found);
	}
	vrms_problem_add_hosts(found, status, overview);
	vrms_problem_add_vms(found, status, overview);
	add_doctor(found, status);
	add_backups(found, status);
	add_notifications(found, overview);
	add_roll(found, json_object_get(status, "roll"));
	add_balancer(found, json_object_get(status, "balancer"));
	add_site(found, overview);
	return found;
}
