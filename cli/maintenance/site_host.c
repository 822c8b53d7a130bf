/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/site_host.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/cib_query.h"
#include "cli/base/format.h"
#include "cli/doctor/facts.h"
#include "cli/doctor/probe.h"
#include "cli/domain/lookup.h"
#include "cli/maintenance/remote_host.h"
#include "cli/maintenance/roll_host.h"
#include "cli/status/site_state.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"
#include "common/host.h"
#include "common/log.h"
#include "common/printable.h"
#include "common/process.h"
#include "common/remote_hosts.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_site.h"

/* The detached process holds the lock of this file. */
#define LOCK VRMS_IPC_FOLDER "/site.lock"
/* Unlike pacemakerd, which also prints the version, this program runs only as a daemon. */
#define PACEMAKER "pacemaker-based"

enum {
	POLL_MS = 1000,
	MARK_POLL_MS = 100,
	GOODBYE_MS = 2000, /* lets the command end before its ssh session does */
	SLACK_MS = 600000, /* for resources other than VMs, a fence, or a slow Pacemaker */
	FLAG_MS = 45000,   /* upsmon's default POLLFREQ, HOSTSYNC and FINALDELAY add up to 25 s */
	STATE_MS = 30000,
	SCOPE_MS = 5000,
	QUORUM_MS = 120000,    /* how long a booting host without a record waits for quorum */
	SILENT_MS = 15000,     /* and how long for the vrmsd of a host that is in the ring */
	ASK_MS_PER_HOST = 500, /* every host asks every other one while they boot */
	HOSTS_SHOWN = 8,
};

static int remove_file(const char *path, struct vrms_error *error)
{
	return unlink(path) < 0 && errno != ENOENT ? vrms_error_errno(error, -errno, "%s", path)
						   : 0;
}

static int set_mark(const char *path, struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all(VRMS_IPC_FOLDER, 0755, error);

	return rc < 0 ? rc : vrms_file_write(path, "", 0, 0644, error);
}

/* Returns a descriptor or a negative errno, which is -EWOULDBLOCK if LOCK_NB finds it taken. */
static int take_lock(int flags, struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all(VRMS_IPC_FOLDER, 0755, error);

	if (rc < 0) {
		return rc;
	}
	int fd = open(LOCK, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0 || flock(fd, LOCK_EX | flags) < 0) {
		rc = vrms_error_errno(error, -errno, LOCK);
		vrms_closep(&fd);
		return rc;
	}
	return fd;
}

bool vrms_site_is_at_work(void)
{
	int lock VRMS_CLEANUP(vrms_closep) = take_lock(LOCK_NB, NULL);

	return lock == -EWOULDBLOCK;
}

int vrms_site_join(struct vrms_error *error)
{
	int lock VRMS_CLEANUP(vrms_closep) = take_lock(0, error);

	return MIN(lock, 0);
}

int vrms_site_ask(const char *action, int64_t timeout_ms, json_t **ret_hosts,
		  struct vrms_error *error)
{
	json_auto_t *arguments = json_pack("{s:s}", "action", action);

	return vrms_gather("site", arguments, NULL, timeout_ms, ret_hosts, error);
}

int vrms_site_answered_state(const json_t *body)
{
	return (int)vrms_field_int(json_object_get(body, "answer"), "state");
}

static bool is_going_off(int state)
{
	return state == VRMS_SITE_STOPPING || state == VRMS_SITE_POWERING_OFF;
}

/* ---- going off */

static int set_standby(const struct vrms_cib *cib, struct vrms_error *error)
{
	int node = vrms_cib_site_find_override(cib);

	if (node >= 0) {
		return VRMS_CHILD_CHECK(VRMS_SITE_CALL_MS, error, "crm_attribute", "--lifetime",
					"reboot", "--name", "standby", "--delete", "--node",
					vrms_cib_node(cib, node)->name);
	}
	char *xml VRMS_CLEANUP(vrms_freep) = vrms_cib_site_standby_xml(cib);

	if (xml == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	return VRMS_CHILD_CHECK(VRMS_SITE_CALL_MS, error, "cibadmin", "--modify", "--scope",
				"status", "--xml-text", xml);
}

/* Returns whether nothing is left to stop.  A host that has joined meanwhile gets its standby. */
static bool stop_resources(const struct vrms_cib *cib)
{
	struct vrms_error error;

	if (!vrms_cib_site_is_written(cib)) {
		if (!vrms_remote_is_this_host() && set_standby(cib, &error) < 0) {
			vrms_log(LOG_WARNING, "the hosts are not in standby yet: %s", error.text);
		}
		return false;
	}
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (vrms_cib_site_pending_host(cib, i) >= 0) {
			return false;
		}
	}
	return true;
}

/* The time limit endangers no VM, because the host's shutdown waits for Pacemaker as well. */
static void wait_for_resources(void)
{
	int64_t began_ms = vrms_now_ms(), vms_ms = -1;

	for (; vrms_site_state() == VRMS_SITE_STOPPING; vrms_sleep_ms(POLL_MS)) {
		struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

		if (vrms_cib_query_for_display(&cib, NULL) < 0) {
			if (vrms_cibadmin_has(VRMS_SITE_CALL_MS, "/cib") == -ENOTCONN &&
			    !vrms_site_may_others_run_vms()) {
				return;
			}
		} else if (stop_resources(cib)) {
			return;
		} else if (vms_ms < 0) {
			vms_ms = vrms_cib_site_stop_ms(cib, (int)sysconf(_SC_NPROCESSORS_ONLN));
		}
		if (vrms_now_ms() - began_ms > vms_ms + SLACK_MS) {
			vrms_log(LOG_WARNING, "not all resources have stopped in time");
			return;
		}
	}
}

static bool runs(const char *program)
{
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};

	while (vrms_process_next(&walk) > 0) {
		if (vrms_process_is_named(walk.pid, program)) {
			return true;
		}
	}
	return false;
}

/* Hosts that have a UPS each must not wait for each other. */
static bool have_others_gone(void)
{
	json_auto_t *hosts = NULL;

	if (vrms_site_ask("state", STATE_MS, &hosts, NULL) < 0) {
		return false;
	}
	VRMS_EACH_MEMBER (name, body, hosts) {
		if (vrms_field_has(body, "alone") ||
		    (!vrms_field_true(body, "self") &&
		     !vrms_field_true(json_object_get(body, "answer"), "runs_upsd"))) {
			return false;
		}
	}
	return true;
}

/* A host that outstays the others does this first, because sbd may reset a host whose Pacemaker
 * sees the loss of quorum. */
static void stop_pacemaker(void)
{
	struct vrms_error error;

	if (runs(PACEMAKER) &&
	    VRMS_CHILD_CHECK(VRMS_SITE_HOSTS_MS, &error, "pacemakerd", "--shutdown") < 0) {
		vrms_log(LOG_WARNING, "%s", error.text);
	}
}

/* An upgrade that is killed halfway can leave a host that does not boot. */
static void let_command_end(void)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, VRMS_SITE_COMMAND_MS);

	vrms_log(LOG_NOTICE, "this host powers off when the command of the roll has ended");
	stop_pacemaker();
	while (vrms_roll_command_is_running()) {
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			vrms_log(LOG_WARNING, "the command of the roll has not ended in time");
			return;
		}
	}
}

/* The host with the UPS's cable has the UPS cut the power at the end of its shutdown, so it lets
 * the other hosts go first.  It does so only if its upsmon has set the power-down flag, which a
 * primary does after the secondaries have begun their shutdown (upsmon(8)).  Without the cut the
 * hosts would stay off when the mains has returned. */
static void let_others_go_first(const struct vrms_deadline *for_flag)
{
	struct vrms_deadline for_hosts = vrms_deadline_in(NULL, VRMS_SITE_HOSTS_MS);

	vrms_log(LOG_NOTICE, "this host runs upsd and powers off last");
	stop_pacemaker();
	while (!have_others_gone() && vrms_deadline_pause(&for_hosts, POLL_MS)) {
	}
	while (VRMS_CHILD_CHECK(STATE_MS, NULL, "upsmon", "-K") < 0 &&
	       vrms_deadline_pause(for_flag, POLL_MS)) {
	}
}

/* systemd kills all processes of vrmsd.service when that restarts (systemd.kill(5)), so this one
 * moves into a scope of its own (StartTransientUnit() in org.freedesktop.systemd1(5)). */
static void leave_service(void)
{
	struct vrms_error error;

	if (vrms_host_has_systemd() &&
	    VRMS_CHILD_CHECK(SCOPE_MS, &error, "busctl", "call", "org.freedesktop.systemd1",
			     "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager",
			     "StartTransientUnit", "ssa(sv)a(sa(sv))",
			     vrms_format("vrms-site-off-%d.scope", getpid()).text, "fail", "1",
			     "PIDs", "au", "1", vrms_format("%d", getpid()).text, "0") < 0) {
		vrms_log(LOG_WARNING, "a restart of vrmsd would keep this host on: %s", error.text);
	}
}

/* Since systemd 257, logind refuses even root while a program holds an inhibitor lock.  A battery
 * does not wait for that, so the second call is the equivalent without logind (systemctl(1)). */
static int power_off(struct vrms_error *error)
{
	if (VRMS_CHILD_CHECK(VRMS_SITE_CALL_MS, error, "systemctl", "poweroff") >= 0) {
		return 0;
	}
	vrms_log(LOG_WARNING, "%s", error->text);
	return VRMS_CHILD_CHECK(VRMS_SITE_CALL_MS, error, "systemctl", "start", "poweroff.target",
				"--job-mode=replace-irreversibly", "--no-block");
}

/* This process renames the mark, and the action "on" removes it, so only one of them succeeds. */
static void go_off(void)
{
	struct vrms_deadline for_flag = vrms_deadline_in(NULL, FLAG_MS);
	struct vrms_error error;

	vrms_log_open("vrms-site", false);
	vrms_log(LOG_NOTICE, "the site goes off");
	leave_service();
	wait_for_resources();
	if (vrms_site_state() != VRMS_SITE_POWERING_OFF &&
	    rename(VRMS_SITE_STOPPING_MARK, VRMS_SITE_POWERING_OFF_MARK) < 0) {
		vrms_log(LOG_NOTICE, "the site stays on");
		return;
	}
	vrms_sleep_ms(GOODBYE_MS);
	vrms_site_abandon_fence();
	if (vrms_roll_command_is_running()) {
		let_command_end();
	}
	if (runs("upsd")) {
		let_others_go_first(&for_flag);
	}
	if (power_off(&error) < 0) {
		vrms_log(LOG_ERR, "this host does not power off: %s", error.text);
		(void)remove_file(VRMS_SITE_POWERING_OFF_MARK, NULL);
	}
}

/* A host that has not started Pacemaker since its last record keeps waiting for the same hosts. */
static int write_record(const json_t *record, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = json_dumps(record, JSON_COMPACT);

	if (vrms_site_state() != VRMS_SITE_ON && !runs(PACEMAKER)) {
		return 0;
	}
	if (text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	int rc = vrms_file_mkdir_all(VRMS_STATEDIR, 0755, error);

	return rc < 0 ? rc : vrms_file_write(VRMS_SITE_RECORD, text, strlen(text), 0644, error);
}

/* A full disk must not keep a host running on a battery, so the host goes off without its record
 * if it has to, and `warning` then says why. */
static int begin_going_off(const json_t *record, struct vrms_error *warning,
			   struct vrms_error *error)
{
	if (!json_is_array(json_object_get(record, "hosts"))) {
		return vrms_error_set(error, -EINVAL, "the request does not list the hosts");
	}
	int lock VRMS_CLEANUP(vrms_closep) = take_lock(LOCK_NB, error);
	int rc = MIN(lock, 0);

	if (rc == 0 && vrms_site_state() != VRMS_SITE_POWERING_OFF) {
		if (!vrms_remote_is_this_host()) { /* Only the ring waits at the return. */
			(void)write_record(record, warning);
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
		go_off();
		vrms_log_close();
		_exit(0);
	}
	return MIN(pid, 0);
}

/* ---- staying on */

static int release(struct vrms_error *error)
{
	enum vrms_site_state state = vrms_site_state();

	return state == VRMS_SITE_BOOTING || state == VRMS_SITE_WAITING
		   ? remove_file(VRMS_SITE_RECORD, error)
		   : 0;
}

/* The detached process has to be gone before the standby ends, or it would set it again. */
static int stay_on(struct vrms_error *error)
{
	int rc = remove_file(VRMS_SITE_STOPPING_MARK, error);

	if (rc < 0 || vrms_site_state() == VRMS_SITE_POWERING_OFF) {
		return rc;
	}
	rc = vrms_site_join(error);
	return rc < 0 ? rc : release(error);
}

int vrms_site_answer(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	struct vrms_error warning = {""};
	int rc = 0;

	if (vrms_field_is(arguments, "action", "off")) {
		rc = begin_going_off(json_object_get(arguments, "record"), &warning, error);
	} else if (vrms_field_is(arguments, "action", "on")) {
		rc = stay_on(error);
	} else if (vrms_field_is(arguments, "action", "release")) {
		rc = release(error);
	} else if (!vrms_field_is(arguments, "action", "state")) {
		rc = vrms_error_set(error, -EINVAL, "the request has no known action");
	}
	if (rc == 0) {
		*ret_answer =
		    json_pack("{s:i, s:b, s:b, s:b, s:s, s:o*}", "state", vrms_site_state(),
			      "runs_pacemaker", runs(PACEMAKER), "runs_upsd", runs("upsd"),
			      "runs_command", vrms_roll_command_is_running(), "warning",
			      vrms_format("%s", warning.text).text, "record", vrms_site_record());
	}
	return rc;
}

/* ---- the return */

/* A host with an older release neither goes off nor waits. */
static bool is_too_old(const json_t *body)
{
	return strstr(vrms_field_text(body, "error"), "knows no question") != NULL;
}

/* Returns whether a host runs Pacemaker and is not going off. */
static bool has_one_started(const json_t *answers)
{
	VRMS_EACH_MEMBER (name, body, answers) {
		if (vrms_field_true(json_object_get(body, "answer"), "runs_pacemaker") &&
		    !is_going_off(vrms_site_answered_state(body))) {
			return true;
		}
	}
	return false;
}

/* Returns the hosts of the record that Pacemaker has to wait for.  There are none once a host runs
 * Pacemaker, because it has then decided about those that are missing.  That may be a host
 * that was down before and is not in the record, and it must not run the VMs alone from its old
 * CIB.  A host with an older release counts as ready when its vrmsd answers. */
static json_t *list_awaited(const json_t *record, bool *ret_is_one_going_off)
{
	json_auto_t *answers = NULL;
	json_t *awaited = json_array();

	if (vrms_site_ask("state", STATE_MS, &answers, NULL) < 0) {
		answers = json_object();
	}
	VRMS_EACH_MEMBER (name, body, answers) {
		*ret_is_one_going_off |= is_going_off(vrms_site_answered_state(body));
	}
	if (has_one_started(answers) && !*ret_is_one_going_off) {
		return awaited;
	}
	VRMS_EACH (name, json_object_get(record, "hosts")) {
		const json_t *body = json_object_get(answers, json_string_value(name) ?: "");

		if (vrms_site_answered_state(body) != VRMS_SITE_WAITING &&
		    !vrms_field_true(body, "self") && !is_too_old(body)) {
			json_array_append(awaited, name);
		}
	}
	vrms_remote_host_find_silent(json_object_get(record, "remotes"), HOSTS_SHOWN, awaited);
	return awaited;
}

/* The program exits with 0 only if the partition has quorum (corosync-quorumtool(8)). */
static bool has_quorum(void)
{
	return VRMS_CHILD_CHECK(STATE_MS, NULL, "corosync-quorumtool", "-s", "-i") == 0;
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
	int64_t ask_ms =
	    ASK_MS_PER_HOST * (int64_t)json_array_size(json_object_get(record, "hosts"));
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
	       vrms_probe_output(&(struct vrms_probe_call){.limit_ms = STATE_MS},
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
		json_auto_t *answers = NULL;
		bool have_all = vrms_site_ask("state", SILENT_MS, &answers, NULL) == 0;

		if (has_one_started(answers)) {
			return NULL;
		}
		VRMS_EACH_MEMBER (name, body, answers) {
			json_t *record = json_object_get(json_object_get(body, "answer"), "record");

			if (json_is_array(json_object_get(record, "hosts"))) {
				return json_incref(record);
			}
			have_all = have_all && !vrms_field_has(body, "alone") &&
				   (vrms_field_has(body, "answer") || is_too_old(body));
		}
		if (!is_quorate) {
			for_silent = vrms_deadline_in(NULL, SILENT_MS);
		} else if (have_all || vrms_deadline_has_passed(&for_silent)) {
			return NULL;
		}
	} while (vrms_deadline_pause(&deadline, POLL_MS));
	return NULL;
}

/* All hosts are released at the same moment, so that the VMs do not crowd onto the first ones. */
static int wait_and_release(bool is_copy, struct vrms_error *error)
{
	json_auto_t *record = vrms_site_record(), *answers = NULL;

	if (record == NULL) {
		(void)release(NULL);
		return vrms_error_set(error, -EINVAL,
				      VRMS_SITE_RECORD " is damaged, so no host is waited for");
	}
	int rc = set_mark(VRMS_SITE_WAITING_MARK, error);

	if (rc < 0) {
		return rc;
	}
	await_hosts(record, is_copy);
	if (vrms_site_state() == VRMS_SITE_WAITING &&
	    vrms_site_ask("release", STATE_MS, &answers, error) < 0) {
		fprintf(stderr, "the other hosts have not been told: %s\n", error->text);
		vrms_error_clear(error);
	}
	rc = release(error);
	return rc < 0 ? rc : remove_file(VRMS_SITE_WAITING_MARK, error);
}

int vrms_site_wait_for_hosts(struct vrms_error *error)
{
	/* systemd also runs the unit when it restarts a pacemakerd whose daemons still run. */
	if (runs(PACEMAKER)) {
		return release(error);
	}
	/* An upgrade that starts Pacemaker would wait for this unit, while the host waits for the
	 * upgrade.  The stop replaces the queued start (--job-mode in systemctl(1)). */
	if (is_going_off((int)vrms_site_state()) && vrms_roll_command_is_running()) {
		return VRMS_CHILD_CHECK(STATE_MS, error, "systemctl", "stop", "--no-block",
					"pacemaker.service");
	}
	json_auto_t *fetched = vrms_site_state() == VRMS_SITE_ON ? fetch_record() : NULL;
	int rc = fetched != NULL ? write_record(fetched, error) : 0;

	return rc < 0 || vrms_site_state() == VRMS_SITE_ON
		   ? rc
		   : wait_and_release(fetched != NULL, error);
}
