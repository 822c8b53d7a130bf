/* The detached process of site_host.h, which stops the resources and powers this host off.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <unistd.h>

#include "cli/maintenance/roll_host.h"
#include "cli/maintenance/site_host.h"
#include "cluster/cib_query.h"
#include "cluster/site_state.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/format.h"
#include "common/host.h"
#include "common/log.h"
#include "common/remote_hosts.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_send.h"
#include "pacemaker/cib_site.h"

enum {
	POLL_MS = 1000,
	POLL_MS_PER_HOST = 100, /* keeps all remote hosts together at ten questions a second */
	GOODBYE_MS = 2000,      /* lets the command end before its ssh session does */
	SLACK_MS = 600000,      /* for resources other than VMs, a fence, or a slow Pacemaker */
	FLAG_MS =
	    45000, /* upsmon's defaults for POLLFREQ, HOSTSYNC and FINALDELAY add up to 25 s */
	SCOPE_MS = 5000,
};

static int set_standby(const struct vrms_cib *cib, struct vrms_error *error)
{
	int node = vrms_cib_site_find_override(cib);

	if (node >= 0) {
		return VRMS_CHILD_CHECK(VRMS_SITE_CALL_MS, error, "crm_attribute", "--lifetime",
					"reboot", "--name", "standby", "--delete", "--node",
					vrms_cib_node(cib, node)->name);
	}
	char *xml VRMS_CLEANUP(vrms_freep) = vrms_cib_site_standby_xml(cib, false);

	if (xml == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	return vrms_cib_send_merge("/cib/status", xml, VRMS_SITE_CALL_MS, error);
}

/* Returns whether nothing is left to stop.  A host that has joined since the last call gets its
 * standby too. */
static bool stop_resources(const struct vrms_cib *cib)
{
	struct vrms_error error;

	if (!vrms_cib_site_is_written(cib)) {
		if (set_standby(cib, &error) < 0) {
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

/* Returns whether this host need not wait any longer.  `cib` is NULL if it has not been read.
 *
 * A remote host leaves the work to the ring.  It stays while its connection answers, because
 * Pacemaker would take its shutdown for a failure (remote_host.h). */
static bool is_finished(const struct vrms_cib *cib)
{
	if (vrms_remote_is_this_host()) {
		return !vrms_site_may_others_run_vms() &&
		       vrms_cibadmin_has(VRMS_SITE_STATE_MS, "/cib/configuration/crm_config") < 0;
	}
	return cib != NULL ? stop_resources(cib)
			   : vrms_cibadmin_has(VRMS_SITE_CALL_MS, "/cib") == -ENOTCONN &&
				 !vrms_site_may_others_run_vms();
}

/* The time limit endangers no VM of a ring host, whose shutdown waits for Pacemaker as well.
 * Hundreds of remote hosts must not overload the ring while it stops their VMs.  So they read the
 * CIB only once, and take turns with their questions. */
static void wait_for_resources(void)
{
	const char *remote = vrms_remote_own_name();
	json_auto_t *hosts = remote != NULL ? vrms_remote_hosts() : NULL;
	int64_t pause_ms = POLL_MS + POLL_MS_PER_HOST * (int64_t)json_array_size(hosts);
	int64_t began_ms = vrms_now_ms(), vms_ms = -1;

	vrms_sleep_ms(remote != NULL ? vrms_remote_id(remote) % pause_ms : 0);
	for (; vrms_site_state() == VRMS_SITE_STOPPING; vrms_sleep_ms(pause_ms)) {
		struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

		if ((remote == NULL || vms_ms < 0) && vrms_cib_query_for_display(&cib, NULL) == 0 &&
		    vms_ms < 0) {
			vms_ms = vrms_cib_site_stop_ms(cib, (int)sysconf(_SC_NPROCESSORS_ONLN));
		}
		if (is_finished(cib)) {
			return;
		}
		if (vrms_now_ms() - began_ms > vms_ms + SLACK_MS) {
			vrms_log(LOG_WARNING, "not all resources have stopped in time");
			return;
		}
	}
}

/* Hosts that have a UPS each must not wait for each other. */
static bool have_others_gone(void)
{
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};

	if (vrms_site_ask("state", VRMS_SITE_STATE_MS, &hosts, NULL) < 0) {
		return false;
	}
	VRMS_EACH_REPLY (reply, &hosts) {
		if (hosts.alone != NULL ||
		    (!reply->is_self && !vrms_field_true(reply->answer, "runs_upsd"))) {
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

	if (vrms_site_runs(VRMS_SITE_PACEMAKER) &&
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
	while (VRMS_CHILD_CHECK(VRMS_SITE_STATE_MS, NULL, "upsmon", "-K") < 0 &&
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
void vrms_site_go_off(void)
{
	struct vrms_deadline for_flag = vrms_deadline_in(NULL, FLAG_MS);
	struct vrms_error error;

	vrms_log_open("vrms-site", false);
	vrms_log(LOG_NOTICE, "the site goes off");
	leave_service();
	vrms_site_await_guests();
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
	if (vrms_site_runs("upsd")) {
		let_others_go_first(&for_flag);
	}
	if (power_off(&error) < 0) {
		vrms_log(LOG_ERR, "this host does not power off: %s", error.text);
		(void)unlink(VRMS_SITE_POWERING_OFF_MARK);
	}
}
