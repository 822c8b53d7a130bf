/* marked_jobs.h - says when the jobs are due for which vm-watch creates a file in /run/vrms.
 *
 * "vrms retry" and "vrms cure-hosts" then run again and again until they exit with 0, and their
 * output goes to the log.  "vrms watch-needs" and "vrms clear-leftovers" run while their files
 * exist.  These functions are for the table in daemon_jobs.c.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_MARKED_JOBS_H
#define VRMS_QUORUM_DAEMON_MARKED_JOBS_H

#include "quorum/daemon/daemon.h"
#include "quorum/daemon/job.h"

typedef bool vrms_marked_is_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
				const char **ret_argument);
vrms_marked_is_due vrms_marked_is_retry_due, vrms_marked_is_cure_due, vrms_marked_is_needs_due,
    vrms_marked_is_clearing_due;

void vrms_marked_on_retried(struct vrms_child_job *job, int status, char *output);
void vrms_marked_on_cured(struct vrms_child_job *job, int status, char *output);
void vrms_marked_on_cleared(struct vrms_child_job *job, int status, char *output);

#endif
