/* site_host.h - one host's part of "vrms site off" and of the return from it.
 *
 * The command only sends one request to all hosts.  Each host then goes on by itself in a detached
 * process, which puts all hosts into standby (pacemaker/cib_site.h), waits until the resources have
 * stopped, and powers its own host off.  So the command may be killed at any moment, any host may
 * die, and a second request can only shorten the wait for slow guests.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_SITE_HOST_H
#define VRMS_CLI_MAINTENANCE_SITE_HOST_H

#include "cli/base/task.h"
#include "cluster/gather.h"

/* Unlike pacemakerd, which also prints the version, this program runs only as a daemon. */
#define VRMS_SITE_PACEMAKER "pacemaker-based"

enum {
	VRMS_SITE_STATE_MS = 30000,    /* the limit for a question about a state */
	VRMS_SITE_HOSTS_MS = 120000,   /* the time that is allowed for the hosts' own shutdown */
	VRMS_SITE_CALL_MS = 120000,    /* the limit for a request or a program */
	VRMS_SITE_COMMAND_MS = 600000, /* the longest wait for the command of a roll */
	VRMS_SITE_BOOT_WAIT_MS_MAX = 86400000,
};

/* Answers the request "site" with {"state": enum vrms_site_state, "runs_pacemaker": BOOLEAN,
 * "runs_upsd": BOOLEAN, "runs_command": BOOLEAN, "awaits_guests": BOOLEAN, "warning": TEXT}, and
 * with "record" if the host has one.  The command is that of a roll.  The request's "action" is one
 * of:
 *
 *   state    changes nothing
 *   off      begins to go off; the argument "record" is described in cluster/site_state.h.
 *            With "guests_ms" the host waits that long for the host "leader" to shut the guests
 *            down.  A later request for less time ends that wait.
 *   release  lets Pacemaker start on a host that has booted
 *   on       does the same, and stops a host from going off unless it is powering off already
 */
vrms_gather_answer_fn vrms_site_answer;

/* Sends that request without further arguments to all hosts, as vrms_gather() does. */
int vrms_site_ask(const char *action, int64_t timeout_ms, struct vrms_replies *replies,
		  struct vrms_error *error);

/* Returns the state in a host's reply, or 0 if the host has not told it. */
int vrms_site_answered_state(const struct vrms_reply *reply);

/* Returns whether a program of that name runs on this host. */
bool vrms_site_runs(const char *program);

/* Does the work of the detached process, once the host's state is VRMS_SITE_STOPPING. */
void vrms_site_go_off(void);

/* Does the first step of that work, if the request has asked for it (site_guests.c). */
void vrms_site_await_guests(void);

/* Returns whether this host's detached process runs. */
bool vrms_site_is_at_work(void);

/* Waits until this host's detached process has ended. */
VRMS_MUST_CHECK int vrms_site_join(struct vrms_error *error);

/* Returns whether another host runs Pacemaker and has not finished stopping its resources.  A host
 * without Pacemaker stays on meanwhile, because it has a vote and may have the UPS's cable. */
bool vrms_site_may_others_run_vms(void);

/* Stops this host's Pacemaker if nothing but the fence of a lost host is left for it to do. */
void vrms_site_abandon_fence(void);

/* Returns when Pacemaker may start on this host; vrms-site.service runs it before Pacemaker. */
VRMS_MUST_CHECK int vrms_site_wait_for_hosts(struct vrms_error *error);

/* Runs "vrms retry" (cli/maintenance/retry.c), whose exit status 0 says that nothing is left. */
vrms_task_work vrms_command_retry;

#endif
