/* job.h - runs a program as a child of vrmsd, with a time limit and without blocking the main loop.
 *
 * vrmsd must answer corosync within milliseconds, so it leaves all slow work to short-lived
 * children.  A job is described by a constant row, and a struct vrms_child_job holds its current
 *run:
 *
 *	static const struct vrms_child_job_spec tidy = {"vrms storage tidy",
 *		{VRMS_BINDIR "/vrms", "storage", "tidy"}, .limit_ms = 60000, .done = on_tidied};
 *
 *	vrms_child_job_tick(&job, now_ms);
 *	if (job.pid == 0 && is_due) {
 *		rc = vrms_child_job_start(&job, &tidy, NULL, now_ms, error);
 *	}
 *
 * The child has a process group of its own.  It inherits neither vrmsd's signal settings nor its
 * descriptors, except for standard output and standard error.  Real-time priority is not inherited
 * either, because vrmsd sets SCHED_RESET_ON_FORK.  At the time limit the group gets SIGTERM, and
 * SIGKILL when the child has ended or the grace period is over.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_JOB_H
#define VRMS_QUORUM_DAEMON_JOB_H

#include <jansson.h>
#include <qb/qbloop.h>

#include "common/error.h"
#include "common/log_lasting.h"
#include "quorum/api/prefork.h"

enum { VRMS_CHILD_JOB_WORDS_MAX = 8, VRMS_CHILD_JOB_GRACE_MS = 30000 };

/* The streams of the child that the runner captures. */
enum { VRMS_CHILD_JOB_STDOUT = 1, VRMS_CHILD_JOB_STDERR = 2, VRMS_CHILD_JOB_FD_3 = 4 };

struct vrms_child_job;

struct vrms_child_job_spec {
	const char *name; /* for the log */
	const char *argv[VRMS_CHILD_JOB_WORDS_MAX];
	const char *input; /* the standard input, or NULL */
	int64_t limit_ms;
	int64_t grace_ms; /* between SIGTERM and SIGKILL; 0: VRMS_CHILD_JOB_GRACE_MS */
	/* The child does not inherit a negative nice value.  That costs a fork, and in return vrmsd
	 * does not wait for the exec, as it does with posix_spawn(3). */
	bool resets_nice;
	/* If this is set, a waiting worker takes the place of the child when there is one.  The job
	 * then has two words and an argument, captures standard output, and gets no exit status. */
	struct vrms_prefork *prefork;
	unsigned streams; /* VRMS_CHILD_JOB_STDOUT and so on */
	size_t output_max;
	/* Is called when the child has ended, unless it is NULL.  `status` is that of waitpid(2).
	 * `output` has the first output_max bytes of the captured streams as a string, which it may
	 * change. */
	void (*done)(struct vrms_child_job *job, int status, char *output);
};

/* The owner sets the first two members and leaves the others zero.  The struct must not move while
 * a child runs. */
struct vrms_child_job {
	qb_loop_t *loop;
	void *context;

	struct vrms_child_job_spec spec; /* of the current or the last run */
	pid_t pid;                       /* 0: no child runs */
	int pidfd, output_fd;
	int64_t until_ms;  /* the next signal is sent after this time */
	bool is_cancelled; /* the child was sent SIGTERM */
	bool is_worker;    /* the process is a worker of spec.prefork */
	struct vrms_log_trouble overdue;
};

/* Starts the child; none may be running.  `argument` is appended to the command unless it is NULL.
 * Returns 0, or a negative errno with an error that names the program. */
VRMS_MUST_CHECK int vrms_child_job_start(struct vrms_child_job *job,
					 const struct vrms_child_job_spec *spec,
					 const char *argument, int64_t now_ms,
					 struct vrms_error *error);

/* Enforces the time limit, and finishes a run whose child has ended.  Call it often; it never
 * waits. */
void vrms_child_job_tick(struct vrms_child_job *job, int64_t now_ms);

/* Ends a running child early, in the same way as its time limit would. */
void vrms_child_job_cancel(struct vrms_child_job *job, int64_t now_ms);

/* Sends SIGTERM when vrmsd itself ends, and waits at most wait_ms.  A child that still runs then
 * is abandoned, and done() is not called for it. */
void vrms_child_job_stop(struct vrms_child_job *job, int64_t wait_ms);

/* Returns the first line of a job's output that is a JSON object with a "state", as a new
 * reference, or NULL.  The command's warnings may stand before or after that line. */
json_t *vrms_child_job_find_result(const char *output);

#endif
