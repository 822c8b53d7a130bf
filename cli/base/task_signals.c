/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of task.h that sleeps, and says what Ctrl-C and other signals mean for a task. */
#include <errno.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/base/task.h"
#include "cluster/audit.h"
#include "common/clock.h"
#include "common/command_parts.h"
#include "common/file.h"
#include "common/format.h"
#include "common/interrupt.h"

static struct vrms_format last_message;
static int64_t began_ms;

/* The streams of stdio may be locked by the main thread. */
static void say_interrupted(int json_fd)
{
	dprintf(STDERR_FILENO, "%s", last_message.text);
	if (json_fd >= 0) {
		dprintf(
		    json_fd,
		    "{\n \"error\": \"interrupted\",\n \"holds\": false,\n \"took_ms\": %lld\n}\n",
		    (long long)(vrms_now_ms() - began_ms));
	}
	vrms_audit_end(VRMS_EXIT_ERROR);
}

void vrms_task_end_at_once(const struct vrms_task *task)
{
	char path[VRMS_COMMAND_PATH_BYTES];

	vrms_interrupt_defer();
	fflush(stdout);
	last_message = vrms_format("%s%s: interrupted\n", isatty(STDERR_FILENO) ? "\r\033[K" : "",
				   vrms_command_path(task->call, path));
	began_ms = vrms_now_ms();
	vrms_interrupt_at_once(
	    (struct vrms_interrupt_end){VRMS_EXIT_ERROR, .last_words = say_interrupted});
}

void vrms_task_hold_signals(void)
{
	vrms_interrupt_block();
	vrms_interrupt_defer();
}

int64_t vrms_task_elapsed_ms(const struct vrms_task *task)
{
	return vrms_now_ms() - task->began_ms;
}

int vrms_task_pause(int64_t ms, struct vrms_error *error)
{
	const struct timespec time = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};
	const sigset_t held = vrms_interrupt_blocked();

	if (sigtimedwait(&held, NULL, &time) > 0) {
		*vrms_interrupt_flag() = true;
		return vrms_error_set(error, -EINTR, "interrupted");
	}
	return 0;
}

int vrms_task_sleep(struct vrms_task *task, int64_t ms)
{
	int64_t limit_ms = task->options.timeout_ms;

	(void)!vrms_task_pause(*vrms_interrupt_flag() && !task->is_undoing ? 0 : ms, NULL);
	if (task->is_undoing) {
		return 0;
	}
	if (*vrms_interrupt_flag()) {
		return vrms_error_set(task->error, -EINTR, "interrupted");
	}
	if (ms > 0 && limit_ms > 0 && vrms_task_elapsed_ms(task) > limit_ms) {
		return vrms_error_set(task->error, VRMS_TASK_NOT_SO, "not done within %g s",
				      (double)limit_ms / 1000);
	}
	return 0;
}

int vrms_task_pause_for_change(const struct vrms_cib_follower *follower, int64_t ms,
			       struct vrms_error *error)
{
	const sigset_t held = vrms_interrupt_blocked();
	int signal_fd VRMS_CLEANUP(vrms_closep) = signalfd(-1, &held, SFD_CLOEXEC);

	vrms_cib_follower_wait(follower, ms, signal_fd);
	return vrms_task_pause(0, error);
}

int vrms_task_await_change(struct vrms_task *task, int64_t ms)
{
	if (!*vrms_interrupt_flag() || task->is_undoing) {
		(void)!vrms_task_pause_for_change(&task->follower, ms, NULL);
	}
	return vrms_task_sleep(task, 1);
}
