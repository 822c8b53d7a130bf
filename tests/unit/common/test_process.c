/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/process.h"

#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/host.h"
#include "common/pidfd.h"
#include "common/remote_hosts.h"
#include "tests/unit/unit.h"

START_TEST(a_name_with_brackets_does_not_shift_the_fields)
{
	struct vrms_process_stat before, after;

	ck_assert_int_eq(vrms_process_stat(NULL, getpid(), &before, NULL), 0);
	ck_assert_int_eq(prctl(PR_SET_NAME, "a) Z 1 (b"), 0);
	ck_assert_int_eq(vrms_process_stat(NULL, getpid(), &after, NULL), 0);
	ck_assert_int_eq(after.state, 'R');
	ck_assert_uint_gt(after.start_ticks, 0);
	ck_assert_uint_eq(after.start_ticks, before.start_ticks);
	ck_assert(vrms_process_is_named(getpid(), "a) Z 1 (b"));
	ck_assert(!vrms_process_is_named(getpid(), "a)"));
}
END_TEST

START_TEST(a_zombie_has_ended_and_is_not_alive)
{
	struct vrms_deadline now = vrms_deadline_in(NULL, 0), later = vrms_deadline_in(NULL, 60000);
	struct vrms_process_stat stat;
	pid_t pid = fork();

	if (pid == 0) {
		_exit(pause());
	}
	ck_assert_int_gt(pid, 0);
	int pidfd = vrms_pidfd_open(pid);
	ck_assert(vrms_process_is_alive(pid));
	ck_assert_int_eq(vrms_process_wait_end(pidfd, &now), -ETIMEDOUT);
	kill(pid, SIGKILL);
	ck_assert_int_eq(vrms_process_wait_end(pidfd, &later), 0);
	ck_assert_int_eq(vrms_process_wait_end(pidfd, &now), 0);
	ck_assert(!vrms_process_is_alive(pid));
	ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
	ck_assert_int_eq(vrms_process_stat(NULL, pid, &stat, NULL), -ENOENT);
	ck_assert_ptr_null(vrms_process_read(pid, "comm", NULL));
}
END_TEST

START_TEST(a_walk_meets_this_process_once)
{
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};
	int count = 0, rc;

	while ((rc = vrms_process_next(&walk)) > 0) {
		count += walk.pid == getpid();
	}
	ck_assert_int_eq(rc, 0);
	ck_assert_int_eq(count, 1);
}
END_TEST

START_TEST(pacemaker_remoted_is_found_under_both_names)
{
	ck_assert_int_eq(prctl(PR_SET_NAME, "pacemaker-remoted"), 0);
	ck_assert_int_ne(vrms_remote_find_remoted(), 0);
	ck_assert_int_eq(prctl(PR_SET_NAME, "pacemaker_remoted"), 0);
	ck_assert_int_ne(vrms_remote_find_remoted(), 0);
}
END_TEST

START_TEST(a_list_that_cannot_be_read_is_not_an_empty_one)
{
	struct vrms_process_walk walk = {.proc = "/nonexistent"};

	ck_assert_int_eq(vrms_process_next(&walk), -ENOENT);
}
END_TEST

START_TEST(the_host_has_the_kernels_name_and_a_boot_id_without_newline)
{
	char name[256] = "", id[VRMS_BOOT_ID_BYTES];

	ck_assert_int_eq(gethostname(name, sizeof(name)), 0);
	ck_assert_str_eq(vrms_host_name(), name);
	ck_assert_int_eq(vrms_host_boot_id(id, NULL), 0);
	ck_assert_uint_eq(strlen(id), 36);
}
END_TEST

UNIT_MAIN("process", a_name_with_brackets_does_not_shift_the_fields,
	  a_zombie_has_ended_and_is_not_alive, a_walk_meets_this_process_once,
	  pacemaker_remoted_is_found_under_both_names,
	  a_list_that_cannot_be_read_is_not_an_empty_one,
	  the_host_has_the_kernels_name_and_a_boot_id_without_newline)
