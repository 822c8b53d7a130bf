/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * A script starts this program as the server, and a worker runs its input with the shell.
 */
#include "quorum/api/prefork.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/format.h"
#include "common/process.h"
#include "common/socket_peer.h"
#include "quorum/daemon/job.h"
#include "tests/unit/unit.h"

#define PROGRAM "./test_prefork.script"

enum { LIMIT_MS = 1000 };

static struct vrms_prefork prefork;
static struct vrms_child_job job;
static struct vrms_format output;

/* glibc passes the arguments of main() to a constructor. */
__attribute__((constructor)) static void answer(int argc, char **argv)
{
	if (argc == 3) {
		if (strcmp(argv[2], VRMS_PREFORK_ARGUMENT) == 0) {
			vrms_prefork_serve(argv[2]);
		}
		execlp("sh", "sh", "-s", argv[2], NULL);
	}
}

static void install(int version)
{
	char *self VRMS_CLEANUP(vrms_freep) = realpath("/proc/self/exe", NULL);

	ck_assert_int_eq(
	    vrms_file_write_text(
		PROGRAM, vrms_format("#!/bin/sh\nVERSION=%d exec %s \"$@\"\n", version, self).text,
		0700, NULL),
	    0);
}

static void on_done(struct vrms_child_job *ended, int status,
		    char *text) /* cppcheck-suppress constParameter */
{
	(void)ended, (void)status;
	output = vrms_format("%s", text);
}

static void start(const char *script)
{
	const struct vrms_child_job_spec spec = {
	    "answer",          {PROGRAM, "answer"}, script,
	    LIMIT_MS,          .prefork = &prefork, .streams = VRMS_CHILD_JOB_STDOUT,
	    .output_max = 100, .done = on_done};

	job.loop = job.loop ?: qb_loop_create();
	ck_assert_int_eq(vrms_child_job_start(&job, &spec, "host", 0, NULL), 0);
}

static void finish(int64_t now_ms)
{
	while (job.pid != 0) {
		vrms_sleep_ms(5);
		vrms_child_job_tick(&job, now_ms);
	}
}

/* Returns the pid of the worker that waits, and leaves its offer in the socket. */
static pid_t await_offer(void)
{
	int offer VRMS_CLEANUP(vrms_closep) = -1;
	struct cmsghdr control[2];
	struct msghdr message = {.msg_control = control, .msg_controllen = sizeof(control)};

	ck_assert_int_eq(poll(&(struct pollfd){.fd = prefork.fd, .events = POLLIN}, 1, -1), 1);
	ck_assert_int_eq(recvmsg(prefork.fd, &message, MSG_PEEK), 0);
	memcpy(&offer, &control[1], sizeof(offer));
	return vrms_ipc_peer(offer).pid;
}

/* Every request has to get the right answer, whoever gives it. */
static pid_t ask_until_a_worker_answers(const char *expected)
{
	do {
		start("printf \"$1 $VERSION\"");
		finish(0);
		ck_assert_str_eq(output.text, expected);
	} while (!job.is_worker);
	return await_offer();
}

static void await_end(pid_t pid)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, 30000);

	ck_assert_int_gt(pid, 1);
	while (vrms_process_is_alive(pid)) {
		ck_assert(vrms_deadline_pause(&deadline, 5));
	}
}

START_TEST(the_old_program_answers_nothing_after_an_upgrade)
{
	install(1);
	pid_t old = ask_until_a_worker_answers("host 1");

	install(2);
	ask_until_a_worker_answers("host 2");
	await_end(old);
	unlink(PROGRAM);
}
END_TEST

START_TEST(a_dead_worker_or_server_loses_no_request)
{
	install(1);
	pid_t worker = ask_until_a_worker_answers("host 1");

	kill(worker, SIGKILL);
	await_end(worker);
	ask_until_a_worker_answers("host 1");
	kill(prefork.server, SIGKILL);
	await_end(prefork.server);
	start("printf last");
	finish(0);
	ck_assert_str_eq(output.text, "last");
	ask_until_a_worker_answers("host 1");
	unlink(PROGRAM);
}
END_TEST

START_TEST(a_worker_over_its_time_is_ended_with_its_group)
{
	install(1);
	ask_until_a_worker_answers("host 1");
	start("sh -c 'trap \"\" TERM; echo $$; exec sleep 100'; exit");
	ck_assert(job.is_worker);
	for (char first = '\0'; first == '\0'; vrms_sleep_ms(5)) {
		ck_assert_int_eq(pread(job.output_fd, &first, 1, 0), 1);
	}
	vrms_child_job_tick(&job, LIMIT_MS);
	ck_assert_int_ne(job.pid, 0);
	finish(LIMIT_MS + 1);
	await_end(atoi(output.text));
	unlink(PROGRAM);
}
END_TEST

START_TEST(server_and_worker_end_when_vrmsd_has_died)
{
	install(1);
	pid_t worker = ask_until_a_worker_answers("host 1");

	close(prefork.fd);
	await_end(worker);
	await_end(prefork.server);
	unlink(PROGRAM);
}
END_TEST

UNIT_MAIN("quorum_prefork", the_old_program_answers_nothing_after_an_upgrade,
	  a_dead_worker_or_server_loses_no_request, a_worker_over_its_time_is_ended_with_its_group,
	  server_and_worker_end_when_vrmsd_has_died)
