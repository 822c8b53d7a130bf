/* The commands "vrms site off" and "vrms site on".  The hosts do the work (site_host.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/task.h"
#include "cli/doctor/facts.h"
#include "cli/maintenance/remote_host.h"
#include "cli/maintenance/site_host.h"
#include "cli/planning/votes.h"
#include "cli/planning/reach.h"
#include "cli/vm/shutdown.h"
#include "cluster/cib_query.h"
#include "cluster/site_state.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/format.h"
#include "common/log_reader.h"
#include "common/printable.h"
#include "common/process.h"
#include "common/units.h"
#include "common/word_list.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_send.h"
#include "pacemaker/cib_site.h"

enum { POLL_MS = 500, PULSE_MS = 5000, NAMES_SHOWN = 12 };

struct options {
	struct vrms_task_options common;
	int64_t boot_wait_ms;
};

/* ---- vrms site off */

/* Returns the names of the hosts that are in Corosync's ring or online in Pacemaker. */
static json_t *list_hosts(const struct vrms_cib *cib)
{
	struct vrms_replies ring VRMS_CLEANUP(vrms_replies_done) = {0};
	json_t *names = json_array();

	if (vrms_gather(&(struct vrms_question){"pulse", NULL, PULSE_MS, .route = VRMS_VIA_RING},
			&ring, NULL) < 0) {
		vrms_replies_fail(&ring, vrms_own_name(NULL), -ENOTCONN, "vrmsd does not answer");
	}
	VRMS_EACH_REPLY (reply, &ring) {
		if (cib == NULL || vrms_cib_find_node(cib, reply->host) < 0 ||
		    !vrms_cib_node(cib, vrms_cib_find_node(cib, reply->host))->is_online) {
			vrms_field_append(names, reply->host);
		}
	}
	for (int node = 0; cib != NULL && node < vrms_cib_node_count(cib); node++) {
		const struct vrms_cib_node *host = vrms_cib_node(cib, node);

		if (host->kind == VRMS_CIB_NODE_MEMBER && host->is_online) {
			vrms_field_append(names, host->name);
		}
	}
	return names;
}

static bool has_quorum(const struct vrms_cib *cib)
{
	return cib != NULL && vrms_cib_has_quorum(cib, false);
}

/* In any other CIB, a remote host that is up may be disconnected. */
static bool knows_remotes(const struct vrms_cib *cib)
{
	return has_quorum(cib) && !vrms_cib_site_is_going_off(cib);
}

/* Returns the hosts to wait for at the return.  A host that is cut off from the majority, or whose
 * Corosync is stopped, does not know which hosts are up, so it takes all.  It would otherwise miss
 * nobody at its boot, and end the wait of the others. */
static json_t *list_awaited(const struct vrms_cib *live, json_t *hosts)
{
	struct vrms_cib *saved VRMS_CLEANUP(vrms_cib_freep) = NULL;
	json_auto_t *all = json_array();

	if (has_quorum(live) ||
	    (live == NULL && vrms_facts_read_cib(VRMS_SAVED_CIB, &saved, NULL) < 0)) {
		return json_incref(hosts);
	}
	VRMS_EACH_NODE (node, live ?: saved) {
		if (node->kind == VRMS_CIB_NODE_MEMBER) {
			vrms_field_append(all, node->name);
		}
	}
	json_auto_t *votes = vrms_votes_count(NULL);
	bool knows_hosts = votes != NULL &&
			   vrms_votes_member_count(votes) <= (int)json_array_size(hosts) &&
			   vrms_votes_have_quorum(votes, live ?: saved, NULL, 0);

	return json_incref(knows_hosts ? hosts : all);
}

/* Returns a new array with the names of the ring hosts and of the remote hosts. */
static json_t *with_remotes(json_t *hosts, const json_t *remotes)
{
	json_t *names = json_copy(hosts);

	VRMS_EACH (remote, remotes) {
		json_array_append(names, json_object_get(remote, "name"));
	}
	return names;
}

/* Returns the VMs that Pacemaker still has to stop, as {id: host}. */
static json_t *list_vms(const struct vrms_cib *cib)
{
	json_t *vms = json_object();

	VRMS_EACH_VM (i, cib) {
		int host = vrms_cib_site_pending_host(cib, i);

		if (host >= 0) {
			vrms_field_set_text(vms, vrms_cib_resource(cib, i)->id,
					    vrms_cib_node(cib, host)->name);
		}
	}
	return vms;
}

static void print_exceptions(struct vrms_task *task, const struct vrms_cib *cib)
{
	json_auto_t *votes = vrms_votes_count(cib);
	bool waits_for_all = vrms_field_true(votes, "wait_for_all");

	if (waits_for_all && vrms_field_has(votes, "device")) {
		VRMS_SAY(task, "At the return, no VM starts before the quorum device runs.");
	}
	VRMS_EACH_NODE (host, cib) {
		if (host->kind == VRMS_CIB_NODE_MEMBER && !host->is_online && waits_for_all) {
			VRMS_SAY(task,
				 "%s is offline. At the return, no VM starts without it until you "
				 "end the wait as \"vrms status\" shows.",
				 host->name);
		} else if (host->kind == VRMS_CIB_NODE_MEMBER && !host->is_online) {
			VRMS_SAY(task,
				 "%s is offline. Do not switch it on before the others. If it "
				 "is missing then, it is fenced before any VM starts.",
				 host->name);
		} else if (vrms_cib_is_parked(cib, host_at)) {
			VRMS_SAY(task,
				 "%s is drained. If it runs, it powers off too and returns "
				 "connected, so drain it again before you work on it.",
				 host->name);
		} else if (host->kind == VRMS_CIB_NODE_REMOTE && !host->is_online &&
			   knows_remotes(cib)) {
			VRMS_SAY(task, "%s is offline, and is not waited for at the return.",
				 host->name);
		}
	}
	VRMS_EACH_VM (i, cib) {
		int host = vrms_cib_host(cib, i);

		if (host >= 0 && vrms_cib_site_is_left_running(cib, i, host)) {
			VRMS_SAY(task,
				 "%s is unmanaged, so Pacemaker does not shut it down "
				 "before %s powers off.",
				 vrms_cib_resource(cib, i)->id, vrms_cib_node(cib, host)->name);
		}
	}
}

/* A UPS's battery has been sized for the time that the site needs without slow guests. */
static bool is_run_by_ups(void)
{
	static const char *const daemons[] = {"upsmon", "upssched", "apcupsd"};

	for (int pid = getppid(); pid > 1;) {
		char *status VRMS_CLEANUP(vrms_freep) = vrms_process_read(pid, "status", NULL);

		VRMS_EACH_IN (daemon, daemons, VRMS_COUNT_OF(daemons)) {
			if (vrms_process_is_named(pid, *daemon)) {
				return true;
			}
		}
		if (sscanf(strstr(status ?: "", "\nPPid:") ?: "", " PPid: %9d", &pid) != 1) {
			break;
		}
	}
	return false;
}

static int64_t guests_ms(const struct vrms_task *task)
{
	if (task->options.timeout_ms >= 0) {
		return MIN(task->options.timeout_ms, VRMS_SHUTDOWN_MS_MAX);
	}
	return is_run_by_ups() ? 0 : VRMS_SHUTDOWN_MS_MAX;
}

static int print_plan(struct vrms_task *task, const struct vrms_cib *cib, const json_t *hosts,
		      const json_t *vms)
{
	struct vrms_format names = vrms_format_list(hosts, NAMES_SHOWN);

	if (cib == NULL) {
		VRMS_SAY(task,
			 "These hosts power off: %s. Pacemaker does not answer here, so the "
			 "time for the VMs is not known.",
			 names.text);
		return 0;
	}
	int64_t vms_ms = vrms_cib_site_stop_ms(cib, (int)sysconf(_SC_NPROCESSORS_ONLN));

	if (vms_ms < 0) {
		return vrms_error_set(task->error, -ENOMEM, "out of memory");
	}
	int64_t vms_s = (vms_ms + 999) / 1000;

	VRMS_SAY(task, "Pacemaker shuts down %s, and then these hosts power off: %s.",
		 vrms_format_vm_count((int64_t)json_object_size(vms)).text, names.text);
	print_exceptions(task, cib);
	VRMS_SAY(task,
		 "The site needs up to %" PRId64 " s to go off: %" PRId64
		 " s if every VM uses up its stop time-out, and %d s for the hosts.",
		 vms_s + VRMS_SITE_HOSTS_MS / 1000, vms_s, VRMS_SITE_HOSTS_MS / 1000);
	if (guests_ms(task) > 0 && json_object_size(vms) > 0) {
		VRMS_SAY(task,
			 "Guests that still write to their disks get up to %s more, unless you "
			 "give --timeout 0.",
			 vrms_units_span(guests_ms(task)).text);
	}
	return 0;
}

/* Sends the request to all hosts.  If vrmsd has not delivered it to this host, this process answers
 * it, so that the VMs stop in any case.  A second request does no harm (site_host.h). */
static int send_off(const json_t *record, int64_t wait_ms, struct vrms_replies *replies,
		    struct vrms_error *error)
{
	json_auto_t *arguments =
	    json_pack("{s:s, s:O, s:s, s:I}", "action", "off", "record", record, "leader",
		      vrms_own_name(NULL), "guests_ms", (json_int_t)wait_ms);
	const struct vrms_question question = {"site", arguments, VRMS_SITE_CALL_MS,
					       .answer_here = vrms_site_answer};

	vrms_gather(&question, replies, NULL);
	const struct vrms_reply *own = vrms_replies_find(replies, NULL);

	if (replies->alone != NULL) {
		fprintf(stderr, "%s\n", vrms_printable(replies->alone).text);
	}
	if (own->failure != NULL) {
		return vrms_error_set(error, own->rc, "%s", own->failure);
	}
	return 0;
}

/* Returns whether all hosts have taken the request. */
static bool print_answers(struct vrms_task *task, const json_t *hosts,
			  const struct vrms_replies *answers)
{
	bool have_all = true;

	VRMS_EACH (host, hosts) {
		const char *name = json_string_value(host);
		const struct vrms_reply *reply = vrms_replies_find(answers, name);
		const json_t *answer = reply->answer;

		if (answer == NULL) {
			have_all = false;
			VRMS_SAY(task,
				 "%s has not answered (%s). If it stays on, power it off "
				 "when the VMs are off.",
				 name,
				 reply->host != NULL ? reply->failure : "vrmsd does not reach it");
		} else if (!vrms_field_is(answer, "warning", "")) {
			VRMS_SAY(task, "%s will not wait for the other hosts when it boots: %s",
				 name, vrms_field_text(answer, "warning"));
		}
		if (vrms_field_true(answer, "runs_command")) {
			VRMS_SAY(task,
				 "%s runs the command of a roll, and waits up to %d minutes "
				 "for its end before it powers off.",
				 name, VRMS_SITE_COMMAND_MS / 60000);
		}
	}
	return have_all;
}

/* Prints each VM of `vms` when it is off, until this host leaves the state "stopping".
 * Returns false if the wait for the guests has ended before they had shut down. */
static bool watch_vms(struct vrms_task *task, json_t *vms)
{
	struct vrms_log_reader notes VRMS_CLEANUP(vrms_log_reader_done) = {.follows = true};
	int64_t began_ms = vrms_now_ms();
	bool had_time = true;

	for (bool is_last = false; !is_last; vrms_sleep_ms(is_last ? 0 : POLL_MS)) {
		struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

		is_last = vrms_site_state() != VRMS_SITE_STOPPING || !vrms_site_is_at_work();
		notes.in = notes.in ?: fopen(VRMS_SITE_GUESTS_LOG, "re");
		for (const char *note; (note = vrms_log_reader_next(&notes)) != NULL;) {
			VRMS_SAY(task, "%6.1f s  %.*s", (double)(vrms_now_ms() - began_ms) / 1000,
				 (int)strcspn(note, "\n"), note);
			had_time = had_time && !vrms_starts_with(note, VRMS_SITE_WAIT_IS_OVER);
		}
		if (json_object_size(vms) == 0 || vrms_cib_query_for_display(&cib, NULL) < 0) {
			continue;
		}
		json_auto_t *before = json_copy(vms);

		VRMS_EACH_MEMBER (id, host, before) {
			int vm = vrms_cib_find_resource(cib, id);

			if (vm < 0 || vrms_cib_host(cib, vm) < 0) {
				VRMS_SAY(task, "%6.1f s  %s is off on %s",
					 (double)(vrms_now_ms() - began_ms) / 1000, id,
					 json_string_value(host));
				json_object_del(vms, id);
			}
		}
	}
	return had_time;
}

static int go_off(struct vrms_task *task, const json_t *record, const json_t *hosts, json_t *vms)
{
	struct vrms_replies answers VRMS_CLEANUP(vrms_replies_done) = {0};
	int rc = send_off(record, guests_ms(task), &answers, task->error);

	if (rc < 0) {
		return rc;
	}
	bool have_all = print_answers(task, hosts, &answers);

	VRMS_SAY(task, "The site goes off even if this command ends. While VMs still run, \"vrms "
		       "site on\" takes that back.");
	bool had_time = watch_vms(task, vms) || task->options.timeout_ms >= 0;

	if (vrms_site_state() != VRMS_SITE_POWERING_OFF) {
		VRMS_SAY(task, "%s",
			 vrms_site_state() != VRMS_SITE_STOPPING
			     ? "\"vrms site on\" has taken the command back."
			     : "This host has not begun to power off. Repeat the command.");
		return VRMS_EXIT_NOT_SO;
	}
	VRMS_SAY(task, "The hosts are powering off.");
	/* systemd would kill the detached process when upsmon, which called this command, ends. */
	rc = vrms_replies_find(&answers, NULL)->is_direct ? vrms_site_join(task->error) : 0;
	if (rc < 0) {
		return rc;
	}
	return have_all && had_time ? VRMS_EXIT_OK : VRMS_EXIT_NOT_SO;
}

/* A starting cluster fences each remote host to which it may not connect (handle_startup_fencing()
 * in lib/pengine/unpack.c).  So parked hosts that run lose their ban, and are added to `remotes`.
 * A failure must not hold the site up. */
static void reconnect_parked(const struct vrms_cib *cib, json_t *remotes)
{
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		struct vrms_error why;

		if (!vrms_cib_is_parked(cib, node)) {
			continue;
		}
		const struct vrms_cib_connection connection = vrms_cib_connection(cib, node);

		if (!vrms_remote_host_listens(connection.address, connection.port)) {
			continue;
		}
		if (vrms_remote_host_reconnect(cib, node, &why) < 0) {
			fprintf(stderr, "drained remote hosts are fenced at the return: %s\n",
				vrms_printable(why.text).text);
			return;
		}
		json_array_append_new(remotes, vrms_reach_describe(cib, node));
	}
}

static int run_off(struct vrms_task *task)
{
	const struct options *options = task->settings;
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_query_for_display(&cib, task->error);

	if (rc < 0 && task->options.dry_run) {
		return rc;
	}
	vrms_error_clear(task->error);
	if (cib != NULL && vrms_cib_is_unjoined(cib)) {
		vrms_cib_free(VRMS_TAKE(cib));
	}
	if (!task->options.dry_run && geteuid() != 0) {
		return vrms_error_set(task->error, -EPERM, "only root may switch the site off");
	}
	json_auto_t *hosts = list_hosts(cib), *vms = list_vms(cib);
	json_auto_t *remotes = vrms_reach_list(cib), *all = with_remotes(hosts, remotes);

	signal(SIGPIPE, SIG_IGN); /* A reader that has gone must not stop the request. */
	rc = print_plan(task, cib, all, vms);
	if (rc < 0 || task->options.dry_run) {
		return rc;
	}
	rc = vrms_task_ask(task, "Switch the site off?");
	if (rc < 0) {
		return rc;
	}
	json_auto_t *record =
	    json_pack("{s:i, s:o, s:I, s:b}", "version", 1, "hosts", list_awaited(cib, hosts),
		      "boot_wait_ms", (json_int_t)options->boot_wait_ms, "needs_quorum",
		      cib == NULL || vrms_cib_no_quorum_policy(cib) != VRMS_CIB_NO_QUORUM_IGNORE);

	if (knows_remotes(cib)) {
		reconnect_parked(cib, remotes);
		json_object_set(record, "remotes", remotes);
	}
	return go_off(task, record, all, vms);
}

/* ---- vrms site on */

/* Returns whether any host is in one of the two states. */
static bool is_any(const struct vrms_replies *answers, int one, int other)
{
	VRMS_EACH_REPLY (reply, answers) {
		int state = vrms_site_answered_state(reply);

		if (state == one || state == other) {
			return true;
		}
	}
	return false;
}

/* Sends the request, and fails if a host is powering off. */
static int ask_unless_late(const char *action, struct vrms_replies *replies,
			   struct vrms_error *error)
{
	int rc = vrms_site_ask(action, VRMS_SITE_CALL_MS, replies, error);

	if (rc == 0 && is_any(replies, VRMS_SITE_POWERING_OFF, VRMS_SITE_POWERING_OFF)) {
		return vrms_error_set(error, -EALREADY,
				      "hosts are powering off already; switch them on again, and "
				      "repeat this command if any host has stayed on");
	}
	return rc;
}

/* Returns 1 if hosts were in the standby of "vrms site off", 0 if not, or a negative errno. */
static int end_standby(struct vrms_error *error)
{
	int rc = vrms_cibadmin_has(VRMS_SITE_CALL_MS, "%s", VRMS_CIB_SITE_XPATH);

	if (rc == 0 || rc == -ENOTCONN) {
		return 0;
	}
	if (rc < 0) {
		return vrms_error_errno(error, rc, "Pacemaker does not answer");
	}
	rc = vrms_cib_send_delete(VRMS_CIB_SITE_XPATH, VRMS_SITE_CALL_MS, error);
	return rc < 0 ? rc : 1;
}

/* The standby can be ended only through a running Pacemaker.  A host that has booted meanwhile has
 * none, and would get all VMs if it started Pacemaker while the others stay in standby. */
static int check_own_pacemaker(const struct vrms_replies *answers, struct vrms_error *error)
{
	if (!json_is_false(
		json_object_get(vrms_replies_find(answers, NULL)->answer, "runs_pacemaker"))) {
		return 0;
	}
	VRMS_EACH_REPLY (reply, answers) {
		if (vrms_site_answered_state(reply) == VRMS_SITE_STOPPING &&
		    vrms_field_true(reply->answer, "runs_pacemaker")) {
			return vrms_error_set(error, -ENOTCONN,
					      "Pacemaker does not run on this host; run this "
					      "command on %s",
					      vrms_printable(reply->host).text);
		}
	}
	return 0;
}

static int run_on(struct vrms_task *task)
{
	struct vrms_replies before VRMS_CLEANUP(vrms_replies_done) = {0};
	struct vrms_replies after VRMS_CLEANUP(vrms_replies_done) = {0};
	int status = VRMS_EXIT_OK, rc = ask_unless_late("state", &before, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = check_own_pacemaker(&before, task->error);
	if (rc < 0) {
		return rc;
	}
	rc = ask_unless_late("on", &after, task->error);
	if (rc < 0) {
		return rc;
	}
	VRMS_EACH_REPLY (reply, &after) {
		if (vrms_site_answered_state(reply) == 0) {
			status = VRMS_EXIT_NOT_SO;
			VRMS_SAY(task, "%s has not answered (%s). Run this command there too.",
				 reply->host, reply->failure ?: "");
		}
	}
	rc = end_standby(task->error);
	if (rc < 0) {
		return rc;
	}
	if (rc > 0 || is_any(&before, VRMS_SITE_STOPPING, VRMS_SITE_STOPPING)) {
		puts("The site stays on, and Pacemaker starts the VMs again.");
	} else if (is_any(&before, VRMS_SITE_WAITING, VRMS_SITE_BOOTING)) {
		puts("Pacemaker starts now. It fences the missing hosts and then starts the VMs.");
	} else {
		puts("The site is on already.");
	}
	return status;
}

static int run_wait(struct vrms_task *task)
{
	setlinebuf(stdout); /* The log has to show each line during the wait. */
	return vrms_site_wait_for_hosts(task->error);
}

/* ---- the table */

static const struct vrms_command *site_rows(void)
{
	static const struct vrms_param options[] = {
	    {"boot-wait", VRMS_DURATION_IN(struct options, boot_wait_ms), .value = "TIME",
	     .fallback = "10min", .maximum = VRMS_SITE_BOOT_WAIT_MS_MAX,
	     .shortdesc = "when the power returns, wait this long for a host that is missing"},
	    VRMS_OPTION_TIMEOUT(0, "wait no longer than this for guests that still write",
				.absent = -1),
	    VRMS_OPTION_YES,
	    VRMS_OPTION_DRY_RUN_AS("only print how long the site needs to go off"),
	};
	static const struct vrms_command rows[] = {
	    {"off", "", "shut down all VMs where they are, and then power off all hosts",
	     "When the hosts are switched on again, the same VMs start without any command.",
	     VRMS_PLAIN_TASK(run_off), VRMS_OPTIONS(options, struct options),
	     .example = "vrms site off --dry-run\nvrms site off --yes"},
	    {"on", "", "take \"site off\" back, or stop waiting for a missing host",
	     VRMS_PLAIN_TASK(run_on), .example = "vrms site on"},
	    {"wait", "", VRMS_PLAIN_TASK(run_wait)},
	    {NULL},
	};

	return rows;
}

const struct vrms_command *vrms_site_rows(void)
{
	static vrms_command_rows *const parts[] = {site_rows, NULL};
	static const struct vrms_command rows[] = {
	    {"site", .summary = "switch all VMs and hosts off, and on again", .parts = parts,
	     .example = "vrms site off --dry-run"},
	    {"retry", "", VRMS_PLAIN_TASK(vrms_command_retry)},
	    {NULL},
	};

	return rows;
}
