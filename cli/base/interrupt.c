/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/base/interrupt.h"

#include <errno.h>
#include <poll.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cluster/audit.h"
#include "common/clock.h"
#include "common/command_parts.h"
#include "common/format.h"
#include "common/json_output.h"
#include "common/thread.h"

enum { AUDIT_MS = 500, STACK_BYTES = 1 << 20 };

static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};

static struct {
	pid_t pid; /* is 0 while signals are deferred */
	struct sigaction before[VRMS_COUNT_OF(numbers)];
	struct vrms_format message;
	int64_t began_ms;
	bool has_auditor;
	sem_t has_ended;
} state;

static void put(int fd, const char *text)
{
	(void)!write(fd, text, strlen(text));
}

/* A handler must not use stdio (signal-safety(7)). */
static void put_number(int fd, int64_t number)
{
	if (number >= 10) {
		put_number(fd, number / 10);
	}
	put(fd, (char[]){(char)('0' + number % 10), '\0'});
}

/* A handler cannot write the audit's record, so this thread does.  It may need a lock that the
 * interrupted code holds, which is why the handler waits only for AUDIT_MS. */
static void *audit_end(void *unused)
{
	(void)unused;
	(void)TEMP_FAILURE_RETRY(sem_wait(&state.has_ended));
	vrms_audit_end(VRMS_EXIT_ERROR);
	_exit(VRMS_EXIT_ERROR);
}

/* The thread inherits the mask, and so never takes a signal. */
static void start_auditor(void)
{
	const struct vrms_thread_job job = {audit_end, NULL, STACK_BYTES};
	sigset_t all, before;

	sigfillset(&all);
	sem_init(&state.has_ended, 0, 0);
	sigprocmask(SIG_BLOCK, &all, &before);
	state.has_auditor = vrms_thread_start(&job, NULL, NULL, NULL) == 0;
	sigprocmask(SIG_SETMASK, &before, NULL);
}

/* A forked child inherits the handler, and ends without a word. */
static void end_command(int number)
{
	(void)number;
	if (state.pid != getpid()) {
		_exit(VRMS_EXIT_ERROR);
	}
	put(STDERR_FILENO, state.message.text);
	int json_fd = vrms_json_output_take();

	if (json_fd >= 0) {
		put(json_fd, "{\n \"error\": \"interrupted\",\n \"holds\": false,\n \"took_ms\": ");
		put_number(json_fd, vrms_now_ms() - state.began_ms);
		put(json_fd, "\n}\n");
	}
	sem_post(&state.has_ended);
	poll(NULL, 0, AUDIT_MS);
	_exit(VRMS_EXIT_ERROR);
}

void vrms_interrupt_at_once(const struct vrms_call *call)
{
	struct sigaction action = {.sa_handler = end_command};
	char path[VRMS_COMMAND_PATH_BYTES];

	vrms_interrupt_defer();
	if (!state.has_auditor) {
		start_auditor();
	}
	fflush(stdout);
	state.message = vrms_format("%s%s: interrupted\n", isatty(STDERR_FILENO) ? "\r\033[K" : "",
				    vrms_command_path(call, path));
	state.began_ms = vrms_now_ms();
	state.pid = getpid();
	sigfillset(&action.sa_mask);
	vrms_interrupt_catch(&action);
}

void vrms_interrupt_catch(const struct sigaction *action)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(numbers); i++) {
		sigaction(numbers[i], NULL, &state.before[i]);
		/* A command under nohup goes on ignoring SIGHUP. */
		if (numbers[i] != SIGHUP || state.before[i].sa_handler != SIG_IGN) {
			sigaction(numbers[i], action, NULL);
		}
	}
}

sigset_t vrms_interrupt_signals(void)
{
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < VRMS_COUNT_OF(numbers); i++) {
		sigaddset(&set, numbers[i]);
	}
	return set;
}

sigset_t vrms_interrupt_block(void)
{
	sigset_t set = vrms_interrupt_signals(), before;

	sigprocmask(SIG_BLOCK, &set, &before);
	return before;
}

void vrms_interrupt_unblock(const sigset_t *before)
{
	sigprocmask(SIG_SETMASK, before, NULL);
}

bool vrms_interrupt_is_at_once(void)
{
	return state.pid != 0;
}

void vrms_interrupt_defer(void)
{
	for (size_t i = 0; state.pid != 0 && i < VRMS_COUNT_OF(numbers); i++) {
		sigaction(numbers[i], &state.before[i], NULL);
	}
	state.pid = 0;
}
