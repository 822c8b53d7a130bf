/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/marked_jobs.h"

#include <string.h>
#include <unistd.h>

#include "common/file.h"
#include "quorum/api/vm_message.h"

static struct marked {
	const char *mark;
	int64_t pause_ms, due_ms;
	bool has_work;
} retry = {VRMS_RETRY_MARK, 10000}, cure = {VRMS_CURE_MARK, 2000}, needs = {VRMS_NEEDS_MARK, 2000},
  leftovers = {VRMS_LEFTOVER_MARK, 10000};

static bool is_marked_due(struct marked *job, const struct vrms_daemon *daemon, int64_t now_ms)
{
	if (now_ms < job->due_ms || daemon->cluster == NULL || daemon->is_leaving ||
	    vrms_daemon_is_trial(daemon)) {
		return false;
	}
	job->due_ms = now_ms + job->pause_ms;
	return job->has_work || access(job->mark, F_OK) == 0;
}

static void end_marked(struct marked *job, int status, char *output)
{
	job->has_work = status != 0;
	job->due_ms = vrms_now_ms() + job->pause_ms;
	for (char *line; (line = strsep(&output, "\n")) != NULL && line[0] != '\0';) {
		vrms_log(LOG_NOTICE, "%s", line);
	}
}

bool vrms_marked_is_retry_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
			      const char **ret_argument)
{
	(void)ret_argument;
	return is_idle && is_marked_due(&retry, daemon, now_ms);
}

void vrms_marked_on_retried(struct vrms_child_job *job, int status, char *output)
{
	(void)job;
	end_marked(&retry, status, output);
}

bool vrms_marked_is_clearing_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
				 const char **ret_argument)
{
	(void)ret_argument;
	if (!is_idle || now_ms < leftovers.due_ms || !vrms_daemon_is_attached(daemon) ||
	    daemon->is_leaving || vrms_daemon_is_trial(daemon)) {
		return false;
	}
	glob_t notes VRMS_CLEANUP(globfree) = vrms_glob(0, VRMS_LEFTOVER_NOTES "/*");

	leftovers.due_ms = now_ms + leftovers.pause_ms;
	return notes.gl_pathc > 0 || access(leftovers.mark, F_OK) == 0;
}

void vrms_marked_on_cleared(struct vrms_child_job *job, int status, char *output)
{
	(void)job;
	end_marked(&leftovers, status, output);
}

bool vrms_marked_is_cure_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
			     const char **ret_argument)
{
	(void)ret_argument;
	return is_idle && is_marked_due(&cure, daemon, now_ms);
}

void vrms_marked_on_cured(struct vrms_child_job *job, int status, char *output)
{
	(void)job;
	end_marked(&cure, status, output);
}

bool vrms_marked_is_needs_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
			      const char **ret_argument)
{
	(void)ret_argument;
	return is_idle && is_marked_due(&needs, daemon, now_ms);
}
