/* daemon_jobs.h - decides when vrmsd runs its periodic jobs (quorum/daemon/job.h).
 *
 * "vrms storage tidy" frees removed volumes.  It runs when all hosts are together again, and then
 * every five minutes.
 *
 * "vrms checkup" runs the doctor's checks.  The first vrmsd of the group starts it once in
 * doctor_interval, and when the membership has changed since its last run.  Any vrmsd also starts
 * it when a status on its host has asked for that.
 *
 * "vrms compare-definitions" synchronizes the VMs' definitions with the other hosts.  Each vrmsd
 * runs it at its start and when it gains quorum.  The first vrmsd of the group also runs it when
 * another one has joined, and once a minute.  It compares the firmware states too.
 *
 * "vrms watch-firmware" sends the changes that guests make to their firmware states.  It runs all
 * the time on a host that has such a state.
 *
 * "vrms take-up-edits" sends this host's edits of definitions to all hosts.  It runs whenever a
 * file in their folder has been written.
 *
 * "vrms notify run" sends notifications.  Each vrmsd whose host has the file of the targets runs it
 * once a minute, and five seconds after a change of the membership.
 *
 * "vrms roll-step" carries a roll on.  Each vrmsd whose host has been told of a roll runs it every
 * few seconds.
 *
 * "vrms retry" clears the starts that have failed because the storage booted last.  The DC's vrmsd
 * runs it when vm-watch has seen a failed start, and then every 15 seconds until it has no work.
 *
 * "vrms move-disks" carries on the moves of this host's disks.  It runs while the agent or a
 * command has announced one (hypervisor/records/move_record.h).
 *
 * The job that refreshes the fail-over plan is in quorum/daemon/plan_job.h.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_DAEMON_JOBS_H
#define VRMS_QUORUM_DAEMON_DAEMON_JOBS_H

#include "quorum/daemon/daemon.h"

/* Starts the jobs that are due and enforces their time limits.  Call it often; it never waits.
 *
 * Returns true exactly once, when Pacemaker may start.  That is when the definitions have been
 * compared, corosync does not run, no quorum has come within ten seconds, or a minute has passed.
 */
bool vrms_daemon_jobs_tick(struct vrms_daemon *daemon, int64_t now_ms);

/* Answers the command "checkup", which asks for a run of "vrms checkup" soon. */
json_t *vrms_daemon_jobs_request_checkup(struct vrms_daemon *daemon, const json_t *request);

void vrms_daemon_jobs_stop(void);

#endif
