/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * The jobs are shell scripts.  The test chooses the times that the runner sees.
 */
#include "quorum/daemon/job.h"

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/process.h"
#include "quorum/api/vm_socket.h"
#include "tests/unit/unit.h"

enum { BEGIN_MS = 20000, LIMIT_MS = 100000, GRACE_MS = 5000, QUIET_MS = 150 };

static struct vrms_child_job job;
static int done_count, last_status;
static char last_output[256];
static size_t last_buffer_bytes;

static void on_done(struct vrms_child_job *ended, int status, char *output)
{
	ck_assert_int_eq(ended->pid, 0);
	done_count++;
	last_status = status;
	snprintf(last_output, sizeof(last_output), "%s", output);
	last_buffer_bytes = output[0] != '\0' ? malloc_usable_size(output) : 0;
	qb_loop_stop(ended->loop);
}

static struct vrms_child_job_spec shell(void)
{
	job.loop = job.loop ?: qb_loop_create();
	return (struct vrms_child_job_spec){"script",
					    {"sh", "-c"},
					    .limit_ms = LIMIT_MS,
					    .grace_ms = GRACE_MS,
					    .streams = VRMS_CHILD_JOB_STDOUT,
					    .output_max = sizeof(last_output) - 1,
					    .done = on_done};
}

static void start(struct vrms_child_job_spec spec, const char *script)
{
	ck_assert_int_eq(vrms_child_job_start(&job, &spec, script, BEGIN_MS, NULL), 0);
}

/* Ticks with that time for wait_ms of real time, or until the job has ended. */
static bool ends_at(int64_t now_ms, int64_t wait_ms)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, wait_ms);

	do {
		vrms_child_job_tick(&job, now_ms);
	} while (job.pid != 0 && vrms_deadline_pause(&deadline, 5));
	return job.pid == 0;
}

/* Waits until the script has printed a pid, and returns it. */
static pid_t printed_pid(void)
{
	char text[32] = "";

	while (pread(job.output_fd, text, sizeof(text) - 1, 0) <= 0 || text[0] == '\0') {
		vrms_sleep_ms(5);
	}
	return atoi(text);
}

static bool dies(pid_t pid)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, 10000);

	while (vrms_process_is_alive(pid) && vrms_deadline_pause(&deadline, 5)) {
	}
	return !vrms_process_is_alive(pid);
}

START_TEST(the_main_loop_delivers_status_and_output_without_a_tick)
{
	struct vrms_child_job_spec spec = shell();

	spec.input = "question";
	start(spec, "cat; exit 3");
	qb_loop_run(job.loop);
	ck_assert_int_eq(done_count, 1);
	ck_assert_int_eq(WEXITSTATUS(last_status), 3);
	ck_assert_str_eq(last_output, "question");
}
END_TEST

START_TEST(the_chosen_streams_are_captured_up_to_the_limit)
{
	struct vrms_child_job_spec spec = shell();

	spec.streams = VRMS_CHILD_JOB_STDERR | VRMS_CHILD_JOB_FD_3;
	spec.output_max = 4;
	start(spec, "printf ab >&2; printf cd >&3; head -c 300000 /dev/zero >&3");
	ck_assert(ends_at(BEGIN_MS, 10000));
	ck_assert_int_eq(last_status, 0);
	ck_assert_str_eq(last_output, "abcd");
}
END_TEST

START_TEST(a_short_output_takes_little_memory_whatever_the_limit)
{
	struct vrms_child_job_spec spec = shell();

	spec.output_max = 64 << 20;
	start(spec, "printf short");
	ck_assert(ends_at(BEGIN_MS, 10000));
	ck_assert_str_eq(last_output, "short");
	ck_assert_uint_lt(last_buffer_bytes, 4 << 20); /* The file may consist of huge pages. */
}
END_TEST

START_TEST(endless_output_does_not_fill_the_memory)
{
	struct stat file;

	start(shell(), "yes 2>/dev/null | head -c 40000000 2>/dev/null");
	int output = dup(job.output_fd);

	ck_assert(ends_at(BEGIN_MS, 30000));
	ck_assert_int_eq(fstat(output, &file), 0);
	ck_assert_int_lt(file.st_blocks * 512, 8000000);
	ck_assert_uint_eq(strlen(last_output), sizeof(last_output) - 1);
}
END_TEST

START_TEST(a_hanging_job_is_ended_with_its_group_and_runs_again)
{
	start(shell(), "sh -c 'trap \"\" TERM; echo $$; exec sleep 60' & wait");
	pid_t grandchild = printed_pid();

	ck_assert(!ends_at(BEGIN_MS + LIMIT_MS, QUIET_MS));
	ck_assert(!job.overdue.is_on);
	ck_assert(ends_at(BEGIN_MS + LIMIT_MS + 1, 10000));
	ck_assert(job.is_cancelled && job.overdue.is_on);
	ck_assert_int_eq(WTERMSIG(last_status), SIGTERM);
	ck_assert(dies(grandchild));

	start(shell(), "printf again");
	ck_assert(ends_at(BEGIN_MS, 10000));
	ck_assert(!job.is_cancelled);
	ck_assert_int_eq(done_count, 2);
	ck_assert_str_eq(last_output, "again");
}
END_TEST

START_TEST(a_job_over_its_time_is_ended_and_then_killed)
{
	start(shell(), "trap '' TERM; echo $$; exec sleep 60");
	(void)printed_pid();
	ck_assert(!ends_at(120000, 0));
	ck_assert(!job.is_cancelled);
	ck_assert(!ends_at(120001, 0));
	ck_assert(job.is_cancelled);
	ck_assert(!ends_at(125001, QUIET_MS));
	vrms_child_job_tick(&job, 125002);
	/* A child that outlives SIGKILL would get it again after another grace period. */
	ck_assert_int_eq(job.until_ms, 130002);
	ck_assert(ends_at(125003, 2000));
	ck_assert_int_eq(WTERMSIG(last_status), SIGKILL);
}
END_TEST

START_TEST(a_stopped_job_can_clean_up_when_it_is_ended)
{
	siginfo_t info;

	start(shell(), "trap 'exit 5' TERM; kill -STOP $$; exit 6");
	ck_assert_int_eq(waitid(P_PID, (id_t)job.pid, &info, WSTOPPED | WNOWAIT), 0);
	ck_assert(!ends_at(BEGIN_MS, 0));
	vrms_child_job_stop(&job, 10000);
	ck_assert_int_eq(done_count, 1);
	ck_assert_int_eq(WEXITSTATUS(last_status), 5);
}
END_TEST

START_TEST(a_job_that_ends_by_itself_may_leave_a_process_behind)
{
	start(shell(), "sleep 60 & echo $!");
	ck_assert(ends_at(BEGIN_MS, 10000));
	vrms_sleep_ms(QUIET_MS);
	ck_assert(vrms_process_is_alive(atoi(last_output)));
	kill(atoi(last_output), SIGKILL);
}
END_TEST

START_TEST(a_job_inherits_no_descriptor_signal_setting_or_priority)
{
	struct vrms_child_job_spec spec = shell();
	sigset_t blocked;

	ck_assert_int_eq(dup2(open("/dev/null", O_RDONLY), 9), 9);
	sigemptyset(&blocked);
	sigaddset(&blocked, SIGUSR1);
	sigprocmask(SIG_BLOCK, &blocked, NULL);
	signal(SIGHUP, SIG_IGN);
	for (int resets_nice = 0; resets_nice < 2; resets_nice++) {
		spec.resets_nice = resets_nice;
		start(spec, "test ! -e /proc/$$/fd/9 && "
			    "exec grep -cE '^Sig(Blk|Ign):.*0{7}$' /proc/self/status");
		ck_assert(ends_at(BEGIN_MS, 10000));
		ck_assert_str_eq(last_output, "2\n");
	}
	if (setpriority(PRIO_PROCESS, 0, -5) == 0) {
		start(spec, "nice");
		ck_assert(ends_at(BEGIN_MS, 10000));
		ck_assert_str_eq(last_output, "0\n");
	}
}
END_TEST

START_TEST(a_missing_program_is_an_error_and_the_job_stays_idle)
{
	struct vrms_child_job_spec spec = shell();
	struct vrms_error error;

	spec.argv[0] = "/nonexistent/vrms";
	ck_assert_int_eq(vrms_child_job_start(&job, &spec, NULL, BEGIN_MS, &error), -ENOENT);
	ck_assert_str_eq(error.text, "/nonexistent/vrms: No such file or directory");
	ck_assert(ends_at(BEGIN_MS + 2 * LIMIT_MS, 0));
	vrms_child_job_stop(&job, 1000);
	ck_assert_int_eq(done_count, 0);
}
END_TEST

START_TEST(the_end_of_vrmsd_waits_for_a_job_only_as_long_as_told)
{
	start(shell(), "exec sleep 60");
	vrms_child_job_stop(&job, 10000);
	ck_assert_int_eq(done_count, 1);
	start(shell(), "trap '' TERM; echo $$; exec sleep 60");
	pid_t pid = printed_pid();

	vrms_child_job_stop(&job, 0);
	ck_assert_int_eq(job.pid, 0);
	ck_assert_int_eq(done_count, 1);
	kill(pid, SIGKILL);
}
END_TEST

/* A lease on the program's file stands for a disk that hangs, because it blocks execve(2). */
START_TEST(a_hanging_exec_neither_blocks_vrmsd_nor_keeps_its_descriptors)
{
	static const char script[] = "#!/bin/sh\nexit 7\n";
	struct vrms_child_job_spec spec = shell();
	char program[64];
	int ends[2], fd;
	pid_t helper;

	snprintf(program, sizeof(program), "./test_job.%d", (int)getpid());
	ck_assert_int_eq(vrms_file_write(program, script, strlen(script), 0700, NULL), 0);
	int lease = open(program, O_RDONLY | O_CLOEXEC);

	signal(SIGIO, SIG_IGN);
	if (fcntl(lease, F_SETLEASE, F_WRLCK) < 0) {
		unlink(program);
		return; /* this file system has no leases */
	}
	ck_assert_int_eq(pipe2(ends, O_CLOEXEC), 0);
	spec.argv[0] = program;
	spec.resets_nice = true;
	start(spec, NULL);
	ck_assert_int_eq(vrms_vm_socket_start(program, "uri", &helper, &fd, NULL), 0);
	close(ends[1]);
	ck_assert_int_eq(poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, 10000), 1);
	ck_assert(!ends_at(BEGIN_MS, QUIET_MS));
	close(lease);
	ck_assert(ends_at(BEGIN_MS, 10000));
	ck_assert_int_eq(WEXITSTATUS(last_status), 7);
	ck_assert_int_eq(vrms_fork_wait(helper, 10000), 7);
	unlink(program);
	ck_assert_int_eq(vrms_child_job_start(&job, &spec, NULL, BEGIN_MS, NULL), -ENOENT);
}
END_TEST

START_TEST(a_warning_hides_no_result)
{
	json_auto_t *result = vrms_child_job_find_result(
	    "the moves stay in the CIB\n\n{\"state\":7}\n{\"state\":\"moved\"}\nwarning: late");

	ck_assert_str_eq(json_string_value(json_object_get(result, "state")), "moved");
	ck_assert_ptr_null(vrms_child_job_find_result("no quorum\n{\"state\":\"mov"));
	ck_assert_ptr_null(vrms_child_job_find_result(""));
}
END_TEST

UNIT_MAIN("quorum_job", a_stopped_job_can_clean_up_when_it_is_ended,
	  a_short_output_takes_little_memory_whatever_the_limit,
	  endless_output_does_not_fill_the_memory,
	  a_hanging_exec_neither_blocks_vrmsd_nor_keeps_its_descriptors,
	  the_main_loop_delivers_status_and_output_without_a_tick,
	  the_chosen_streams_are_captured_up_to_the_limit,
	  a_hanging_job_is_ended_with_its_group_and_runs_again,
	  a_job_over_its_time_is_ended_and_then_killed,
	  a_job_that_ends_by_itself_may_leave_a_process_behind,
	  a_job_inherits_no_descriptor_signal_setting_or_priority,
	  a_missing_program_is_an_error_and_the_job_stays_idle,
	  the_end_of_vrmsd_waits_for_a_job_only_as_long_as_told, a_warning_hides_no_result)
