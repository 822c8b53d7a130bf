/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/job.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/pidfd.h"

enum {
	STOP_PAUSE_MS = 100,
	/* The kernel refuses a write by pages, which may be huge, so the file needs this reserve.
	 */
	SPARE_BYTES = 4 * 1024 * 1024,
};

static void release(struct vrms_child_job *job)
{
	if (job->pidfd >= 0) {
		(void)qb_loop_poll_del(job->loop, job->pidfd);
	}
	vrms_closep(&job->pidfd);
	vrms_closep(&job->output_fd);
	job->pid = 0;
}

/* A child that sleeps in the kernel outlives SIGKILL.  It keeps the job busy until it has ended, so
 * that such children do not pile up. */
static bool has_ended(const struct vrms_child_job *job, int *ret_status)
{
	siginfo_t info = {0};

	if (job->is_worker) {
		return poll(&(struct pollfd){.fd = job->pidfd, .events = POLLIN}, 1, 0) > 0;
	}
	if (waitid(P_PID, (id_t)job->pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
	    info.si_pid == 0) {
		return false;
	}
	/* The child is still a zombie, so the id of its group cannot have been reused. */
	if (job->is_cancelled && info.si_pid != 0) {
		kill(-job->pid, SIGKILL);
	}
	(void)waitpid(job->pid, ret_status, WNOHANG);
	return true;
}

static void reap(struct vrms_child_job *job)
{
	int status = 0;

	if (job->pid == 0 || !has_ended(job, &status)) {
		return;
	}
	/* Only the written pages are read, because each page that vrmsd touches stays locked. */
	size_t bytes = (size_t)lseek(job->output_fd, 0, SEEK_HOLE);

	bytes = bytes < job->spec.output_max ? bytes : job->spec.output_max;
	char *output VRMS_CLEANUP(vrms_freep) = malloc(bytes + 1);
	ssize_t got = output != NULL ? pread(job->output_fd, output, bytes, 0) : -1;

	if (got > 0) {
		output[got] = '\0';
	}
	release(job);
	if (job->spec.done != NULL) {
		job->spec.done(job, status, got > 0 ? output : (char[]){""});
	}
}

static int32_t on_end(int32_t fd, int32_t revents, void *job)
{
	(void)fd;
	(void)revents;
	reap(job);
	return 0;
}

/* The output goes into a file in memory, so the child never waits for vrmsd to read it.  That
 * memory counts against the limit of vrmsd's unit, so the file has a fixed size, and writes beyond
 * it fail.  The part that was not written takes no memory and reads as NUL bytes. */
static int spawn(struct vrms_child_job *job, const char *argument)
{
	const struct vrms_child_job_spec *spec = &job->spec;
	const char *argv[VRMS_CHILD_JOB_WORDS_MAX + 2] = {0};
	size_t count = 0;

	for (; count < VRMS_CHILD_JOB_WORDS_MAX && spec->argv[count] != NULL; count++) {
		argv[count] = spec->argv[count];
	}
	argv[count] = argument;
	job->output_fd = memfd_create("job", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	if (job->output_fd < 0 ||
	    ftruncate(job->output_fd, (off_t)spec->output_max + SPARE_BYTES) < 0 ||
	    fcntl(job->output_fd, F_ADD_SEALS, F_SEAL_GROW) < 0) {
		return -errno;
	}
	if (spec->prefork != NULL) {
		job->pid = vrms_prefork_run(spec->prefork, argv[0], argv[1], argument, spec->input,
					    job->output_fd, &job->pidfd);
	}
	job->is_worker = job->pid > 0;
	if (job->is_worker) {
		return 0;
	}
	const struct vrms_child_spec child = {
	    .argv = argv,
	    .input = spec->input,
	    .output_fd = (spec->streams & VRMS_CHILD_JOB_STDOUT) != 0 ? job->output_fd : 0,
	    .errors_fd = (spec->streams & VRMS_CHILD_JOB_STDERR) != 0 ? job->output_fd : 0,
	    .kept_fd = (spec->streams & VRMS_CHILD_JOB_FD_3) != 0 ? job->output_fd : 0,
	    .closes_other_fds = true,
	    .resets_nice = spec->resets_nice,
	    .returns_before_exec = spec->resets_nice,
	};

	return vrms_child_start(&child, &job->pid);
}

int vrms_child_job_start(struct vrms_child_job *job, const struct vrms_child_job_spec *spec,
			 const char *argument, int64_t now_ms, struct vrms_error *error)
{
	assert(job->pid == 0 && spec->limit_ms > 0);
	job->spec = *spec;
	job->pidfd = -1;
	job->until_ms = now_ms + spec->limit_ms;
	job->is_cancelled = false;
	int rc = spawn(job, argument);

	if (rc < 0) {
		release(job);
		return vrms_error_errno(error, rc, "%s", spec->argv[0]);
	}
	/* If the main loop cannot watch the child, the next tick notices its end. */
	if (!job->is_worker) {
		job->pidfd = vrms_pidfd_open(job->pid);
	}
	if (job->pidfd >= 0) {
		(void)qb_loop_poll_add(job->loop, QB_LOOP_MED, job->pidfd, POLLIN, job, on_end);
	}
	return 0;
}

static void send_signal(struct vrms_child_job *job, int number, int64_t now_ms)
{
	/* A worker that has ended leaves no zombie that would keep its id from being reused. */
	if (!job->is_worker || !has_ended(job, NULL)) {
		kill(-job->pid, number);
		kill(-job->pid, SIGCONT); /* a stopped process would not act on SIGTERM */
	}
	job->is_cancelled = true;
	job->until_ms = now_ms + (job->spec.grace_ms ?: VRMS_CHILD_JOB_GRACE_MS);
}

void vrms_child_job_tick(struct vrms_child_job *job, int64_t now_ms)
{
	reap(job);
	if (job->pid == 0 || now_ms <= job->until_ms) {
		return;
	}
	vrms_log_trouble(&job->overdue, "%s %s", job->spec.name,
			 job->is_cancelled ? "has not ended when asked to, and is killed"
					   : "has reached its time limit, and is ended");
	send_signal(job, job->is_cancelled ? SIGKILL : SIGTERM, now_ms);
}

void vrms_child_job_cancel(struct vrms_child_job *job, int64_t now_ms)
{
	if (job->pid > 0 && !job->is_cancelled) {
		send_signal(job, SIGTERM, now_ms);
	}
}

void vrms_child_job_stop(struct vrms_child_job *job, int64_t wait_ms)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, wait_ms);

	vrms_child_job_cancel(job, vrms_now_ms());
	while (job->pid > 0 && vrms_deadline_pause(&deadline, STOP_PAUSE_MS)) {
		reap(job);
	}
	if (job->pid > 0) {
		release(job);
	}
}

json_t *vrms_child_job_find_result(const char *output)
{
	for (const char *line = output; *line != '\0'; line += strspn(line, "\n")) {
		size_t length = strcspn(line, "\n");
		json_auto_t *result = json_loadb(line, length, JSON_REJECT_DUPLICATES, NULL);

		if (json_is_string(json_object_get(result, "state"))) {
			return json_incref(result);
		}
		line += length;
	}
	return NULL;
}
