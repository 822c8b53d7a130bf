/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/site_host.h"

#include <errno.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/doctor/facts.h"
#include "cli/doctor/probe.h"
#include "cli/domain/lookup.h"
#include "cli/maintenance/roll_host.h"
#include "cli/planning/reach.h"
#include "cli/vm/shutdown.h"
#include "cluster/cache.h"
#include "cluster/site_state.h"
#include "cluster/verbs.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"
#include "common/format.h"
#include "common/host.h"
#include "common/log.h"
#include "common/printable.h"
#include "common/remote_hosts.h"

/* The detached process holds the lock of this file. */
#define LOCK VRMS_IPC_FOLDER "/site.lock"

enum {
	POLL_MS = 1000,
	MARK_POLL_MS = 100,
	QUORUM_MS = 120000,    /* how long a booting host without a record waits for quorum */
	SILENT_MS = 15000,     /* and how long for the vrmsd of a host that is in the ring */
	ASK_MS_PER_HOST = 500, /* every host asks every other one while they boot */
	HOSTS_SHOWN = 8,
};

static int set_mark(const char *path, struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all(VRMS_IPC_FOLDER, 0755, error);

	return rc < 0 ? rc : vrms_file_write(path, "", 0, 0644, error);
}

/* Returns a descriptor or a negative errno, as vrms_file_lock() does. */
static int take_lock(bool waits, struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all(VRMS_IPC_FOLDER, 0755, error);

	if (rc < 0) {
		return rc;
	}
	return vrms_file_lock(LOCK, waits, error);
}

bool vrms_site_is_at_work(void)
{
	int lock VRMS_CLEANUP(vrms_closep) = take_lock(false, NULL);

	return lock == -EWOULDBLOCK;
}

int vrms_site_join(struct vrms_error *error)
{
	int lock VRMS_CLEANUP(vrms_closep) = take_lock(true, error);

	return MIN(lock, 0);
}

static bool is_going_off(int state)
{
	return state == VRMS_SITE_STOPPING || state == VRMS_SITE_POWERING_OFF;
}

/* ---- going off */

/* A host that has not started Pacemaker since its last record keeps waiting for the same hosts. */
static int write_record(const json_t *record, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = json_dumps(record, JSON_COMPACT);

	if (vrms_site_state() != VRMS_SITE_ON && !vrms_site_runs(VRMS_SITE_PACEMAKER)) {
		return 0;
	}
	if (text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	int rc = vrms_file_mkdir_all(VRMS_STATEDIR, 0755, error);

	return rc < 0 ? rc : vrms_file_write_text(VRMS_SITE_RECORD, text, 0644, error);
}

/* A second request can shorten the wait, but neither lengthens it nor changes its leader. */
static void note_guests(const json_t *request, bool is_first)
{
	json_auto_t *mark =
	    is_first ? json_pack("{s:s, s:I}", "leader", vrms_field_text(request, "leader"),
				 "ends_ms", (json_int_t)INT64_MAX)
		     : json_load_file(VRMS_SITE_GUESTS_MARK, 0, NULL);
	int64_t wait_ms = MIN(vrms_field_amount(request, "guests_ms"), VRMS_SHUTDOWN_MS_MAX);

	if (is_first) {
		(void)unlink(VRMS_SITE_GUESTS_LOG);
	}
	if (mark == NULL || wait_ms == 0) {
		(void)unlink(VRMS_SITE_GUESTS_MARK);
		return;
	}
	vrms_field_set_int(mark, "ends_ms",
			   MIN(vrms_field_int(mark, "ends_ms"), vrms_now_ms() + wait_ms));
	(void)!vrms_cache_save(VRMS_SITE_GUESTS_MARK, mark, NULL);
}

/* A full disk must not keep a host running on a battery, so the host goes off without its record
 * if it has to, and the answer's "warning" then says why. */
static int begin_going_off(const json_t *request, json_t *answer, struct vrms_error *error)
{
	const json_t *record = json_object_get(request, "record");
	struct vrms_error warning = {""};

	if (!json_is_array(json_object_get(record, "hosts"))) {
		return vrms_error_set(error, -EINVAL, "the request does not list the hosts");
	}
	int lock VRMS_CLEANUP(vrms_closep) = take_lock(false, error);
	int rc = MIN(lock, 0);

	note_guests(request, rc == 0 && !is_going_off((int)vrms_site_state()));
	if (rc == 0 && vrms_site_state() != VRMS_SITE_POWERING_OFF) {
		if (!vrms_remote_is_this_host()) { /* Only the ring waits at the return. */
			(void)write_record(record, &warning);
			vrms_field_set_text(answer, "warning",
					    vrms_format("%s", warning.text).text);
		}
		rc = set_mark(VRMS_SITE_STOPPING_MARK, error);
	}
	if (rc < 0) {
		return lock == -EWOULDBLOCK ? 0 : rc;
	}
	pid_t pid = vrms_fork(VRMS_FORK_DETACH | VRMS_FORK_NEW_SESSION | VRMS_FORK_CLOSE_FDS |
				  VRMS_FORK_NULL_STDIO | VRMS_FORK_RESET_SIGNALS,
			      &lock, error);

	if (pid == 0) {
		vrms_site_go_off();
		vrms_log_close();
		_exit(0);
	}
	return MIN(pid, 0);
}

/* ---- staying on */

static int release(struct vrms_error *error)
{
	enum vrms_site_state state = vrms_site_state();

	if (state == VRMS_SITE_BOOTING || state == VRMS_SITE_WAITING) {
		return vrms_file_remove(VRMS_SITE_RECORD, error);
	}
	return 0;
}

/* The detached process has to be gone before the standby ends, or it would set it again. */
static int stay_on(const json_t *request, json_t *answer, struct vrms_error *error)
{
	int rc = vrms_file_remove(VRMS_SITE_STOPPING_MARK, error);

	(void)request;
	(void)answer;
	if (rc < 0 || vrms_site_state() == VRMS_SITE_POWERING_OFF) {
		return rc;
	}
	rc = vrms_site_join(error);
	return rc < 0 ? rc : release(error);
}

static int end_wait(const json_t *request, json_t *answer, struct vrms_error *error)
{
	(void)request;
	(void)answer;
	return release(error);
}

int vrms_site_answer(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	static const struct vrms_verb verbs[] = {{"off", begin_going_off},
						 {"on", stay_on},
						 {"release", end_wait},
						 {"state", NULL}};
	const struct vrms_verb *verb =
	    VRMS_VERB_FIND(verbs, vrms_field_text(arguments, "action"), error);

	if (verb == NULL) {
		return -EINVAL;
	}
	int rc = vrms_verb_run(verb, arguments, ret_answer, error);

	if (rc < 0) {
		return rc;
	}
	json_t *state =
	    json_pack("{s:i, s:b, s:b, s:b, s:b, s:s, s:o*}", "state", vrms_site_state(),
		      "runs_pacemaker", vrms_site_runs(VRMS_SITE_PACEMAKER), "runs_upsd",
		      vrms_site_runs("upsd"), "runs_command", vrms_roll_command_is_running(),
		      "awaits_guests",
		      access(VRMS_SITE_GUESTS_MARK, F_OK) == 0 && vrms_site_is_at_work(), "warning",
		      "", "record", vrms_site_record());

	json_object_update_missing_new(*ret_answer, state);
	return 0;
}

/* ---- the return */

/* Returns whether a host runs Pacemaker and is not going off. */
static bool has_one_started(const struct vrms_replies *answers)
{
	VRMS_EACH_REPLY (reply, answers) {
		if (vrms_field_true(reply->answer, "runs_pacemaker") &&
		    !is_going_off(vrms_site_answered_state(reply))) {
			return true;
		}
	}
	return false;
}

/* Returns the hosts of the record that Pacemaker has to wait for.  There are none once a host runs
 * Pacemaker, because it has then decided about those that are missing.  That may be a host
 * that was down before and is not in the record, and it must not run the VMs alone from its old
 * CIB.  A host with an older release neither goes off nor waits, so it counts as ready when its
 * vrmsd answers. */
static json_t *list_awaited(const json_t *record, bool *ret_is_one_going_off)
{
	struct vrms_replies answers VRMS_CLEANUP(vrms_replies_done) = {0};
	json_t *awaited = json_array();

	vrms_site_ask("state", VRMS_SITE_STATE_MS, &answers, NULL);
	VRMS_EACH_REPLY (reply, &answers) {
		*ret_is_one_going_off |= is_going_off(vrms_site_answered_state(reply));
	}
	if (has_one_started(&answers) && !*ret_is_one_going_off) {
		return awaited;
	}
	VRMS_EACH (name, json_object_get(record, "hosts")) {
		const struct vrms_reply *reply =
		    vrms_replies_find(&answers, json_string_value(name) ?: "");

		if (vrms_site_answered_state(reply) != VRMS_SITE_WAITING && !reply->is_self &&
		    !reply->is_too_old) {
			json_array_append(awaited, name);
		}
	}
	json_auto_t *remotes = vrms_reach_try(json_object_get(record, "remotes"));

	VRMS_EACH_MEMBER (name, listens, remotes) {
		if (json_is_false(listens)) {
			vrms_field_append(awaited, name);
		}
	}
	return awaited;
}

/* The program exits with 0 only if the partition has quorum (corosync-quorumtool(8)). */
static bool has_quorum(void)
{
	return VRMS_CHILD_CHECK(VRMS_SITE_STATE_MS, NULL, "corosync-quorumtool", "-s", "-i") == 0;
}

/* Returns false as soon as the record has been removed. */
static bool pause_while_recorded(int64_t ms)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, ms);

	while (vrms_site_state() != VRMS_SITE_ON && vrms_deadline_pause(&deadline, MARK_POLL_MS)) {
	}
	return vrms_site_state() != VRMS_SITE_ON;
}

/* Time counts only while Pacemaker could start VMs.  Otherwise a host that boots long before the
 * others would have used it up, and would fence the third host as soon as the second is there.
 * A host that boots while the site goes off may keep quorum alone, as with two_node.  If it has
 * only a copy of the record, it leaves the time limit to the hosts that have gone off. */
static void await_hosts(const json_t *record, bool is_copy)
{
	int64_t wait_ms =
	    MIN(MAX(vrms_field_int(record, "boot_wait_ms"), 0), VRMS_SITE_BOOT_WAIT_MS_MAX);
	int64_t ask_ms = ASK_MS_PER_HOST * (int64_t)vrms_field_count(record, "hosts");
	struct vrms_deadline deadline = vrms_deadline_in(NULL, wait_ms);
	json_auto_t *told = NULL;
	bool has_limit = true;

	do {
		bool is_held = false;
		json_auto_t *awaited = list_awaited(record, &is_held);
		struct vrms_printable names =
		    vrms_printable(vrms_format_list(awaited, HOSTS_SHOWN).text);

		if (json_array_size(awaited) == 0 && !is_held) {
			return;
		}
		if ((vrms_field_true(record, "needs_quorum") && !has_quorum()) || is_held) {
			has_limit = has_limit && !(is_held && is_copy);
			deadline = vrms_deadline_in(NULL, wait_ms);
		} else if (has_limit && vrms_deadline_has_passed(&deadline)) {
			printf("Pacemaker starts without %s.\n", names.text);
			return;
		}
		if (!json_equal(awaited, told)) {
			printf("Pacemaker waits for %s; \"vrms site on\" ends the wait.\n",
			       names.text);
			json_decref(told);
			told = json_incref(awaited);
		}
	} while (pause_while_recorded(ask_ms));
}

/* Returns whether the host is booting and its Pacemaker could start nothing without quorum.  The
 * state is "starting" until the jobs of the boot are done (is-system-running in systemctl(1)). */
static bool may_wait_for_quorum(void)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *state VRMS_CLEANUP(vrms_freep) = NULL;

	return vrms_host_has_systemd() &&
	       vrms_probe_output(&(struct vrms_probe_call){.limit_ms = VRMS_SITE_STATE_MS},
				 VRMS_ARGV("systemctl", "is-system-running"), 1, &state) == 0 &&
	       strcmp(state, "starting\n") == 0 &&
	       vrms_facts_read_cib(VRMS_SAVED_CIB, &cib, NULL) == 0 &&
	       vrms_cib_no_quorum_policy(cib) != VRMS_CIB_NO_QUORUM_IGNORE;
}

/* Returns a new reference to the record of another host, or NULL if the site is on.
 *
 * A host that was down when the site went off has no record.  Its Pacemaker would get quorum from
 * the hosts that wait, and fence those that still boot.  Only the others can tell it of the
 * record, so at a boot it waits until enough of them are there for quorum. */
static json_t *fetch_record(void)
{
	bool may_wait = may_wait_for_quorum();
	struct vrms_deadline deadline = vrms_deadline_in(NULL, may_wait ? QUORUM_MS : 0);
	struct vrms_deadline for_silent = vrms_deadline_in(NULL, SILENT_MS);

	if (may_wait && !has_quorum()) {
		puts("Pacemaker waits up to two minutes for quorum, to learn if the site was off.");
	}
	do {
		bool is_quorate = has_quorum();
		struct vrms_replies answers VRMS_CLEANUP(vrms_replies_done) = {0};
		bool have_all = vrms_site_ask("state", SILENT_MS, &answers, NULL) == 0;

		if (has_one_started(&answers)) {
			return NULL;
		}
		VRMS_EACH_REPLY (reply, &answers) {
			json_t *record = json_object_get(reply->answer, "record");

			if (json_is_array(json_object_get(record, "hosts"))) {
				return json_incref(record);
			}
			have_all = have_all && answers.alone == NULL &&
				   (reply->answer != NULL || reply->is_too_old);
		}
		if (!is_quorate) {
			for_silent = vrms_deadline_in(NULL, SILENT_MS);
		} else if (have_all || vrms_deadline_has_passed(&for_silent)) {
			return NULL;
		}
	} while (vrms_deadline_pause(&deadline, POLL_MS));
	return NULL;
}

/* The saved CIB has no status, so all of its remote hosts count as online. */
static void add_unknown_remotes(json_t *record)
{
	struct vrms_cib *saved VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (!vrms_field_has(record, "remotes") &&
	    vrms_facts_read_cib(VRMS_SAVED_CIB, &saved, NULL) == 0) {
		json_object_set_new(record, "remotes", vrms_reach_list(saved));
	}
}

/* All hosts are released at the same moment, so that the VMs do not crowd onto the first ones. */
static int wait_and_release(bool is_copy, struct vrms_error *error)
{
	json_auto_t *record = vrms_site_record();
	struct vrms_replies answers VRMS_CLEANUP(vrms_replies_done) = {0};

	if (record == NULL) {
		(void)release(NULL);
		return vrms_error_set(error, -EINVAL,
				      VRMS_SITE_RECORD " is damaged, so no host is waited for");
	}
	int rc = set_mark(VRMS_SITE_WAITING_MARK, error);

	if (rc < 0) {
		return rc;
	}
	add_unknown_remotes(record);
	await_hosts(record, is_copy);
	if (vrms_site_state() == VRMS_SITE_WAITING &&
	    vrms_site_ask("release", VRMS_SITE_STATE_MS, &answers, error) < 0) {
		fprintf(stderr, "the other hosts have not been told: %s\n", error->text);
		vrms_error_clear(error);
	}
	rc = release(error);
	return rc < 0 ? rc : vrms_file_remove(VRMS_SITE_WAITING_MARK, error);
}

int vrms_site_wait_for_hosts(struct vrms_error *error)
{
	/* systemd also runs the unit when it restarts a pacemakerd whose daemons still run. */
	if (vrms_site_runs(VRMS_SITE_PACEMAKER)) {
		return release(error);
	}
	/* An upgrade that starts Pacemaker would wait for this unit, while the host waits for the
	 * upgrade.  The stop replaces the queued start (--job-mode in systemctl(1)). */
	if (is_going_off((int)vrms_site_state()) && vrms_roll_command_is_running()) {
		return VRMS_CHILD_CHECK(VRMS_SITE_STATE_MS, error, "systemctl", "stop",
					"--no-block", "pacemaker.service");
	}
	json_auto_t *fetched = vrms_site_state() == VRMS_SITE_ON ? fetch_record() : NULL;
	int rc = fetched != NULL ? write_record(fetched, error) : 0;

	if (rc < 0 || vrms_site_state() == VRMS_SITE_ON) {
		return rc;
	}
	return wait_and_release(fetched != NULL, error);
}
