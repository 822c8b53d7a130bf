/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/base/interrupt.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "common/clock.h"
#include "common/command_parts.h"
#include "common/format.h"

static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};

static struct {
	pid_t pid; /* is 0 while signals are deferred */
	struct sigaction before[VRMS_COUNT_OF(numbers)];
	struct vrms_format message;
	bool prints_json;
	int64_t began_ms;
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

/* A forked child inherits the handler, and ends without a word. */
static void end_command(int number)
{
	(void)number;
	if (state.pid != getpid()) {
		_exit(VRMS_EXIT_ERROR);
	}
	put(STDERR_FILENO, state.message.text);
	if (state.prints_json) {
		put(STDOUT_FILENO,
		    "{\n \"error\": \"interrupted\",\n \"holds\": false,\n \"took_ms\": ");
		put_number(STDOUT_FILENO, vrms_now_ms() - state.began_ms);
		put(STDOUT_FILENO, "\n}\n");
	}
	_exit(VRMS_EXIT_ERROR);
}

void vrms_interrupt_at_once(const struct vrms_call *call, bool prints_json)
{
	struct sigaction action = {.sa_handler = end_command};
	char path[VRMS_COMMAND_PATH_BYTES];

	vrms_interrupt_defer();
	fflush(stdout);
	state.message = vrms_format("%s%s: interrupted\n", isatty(STDERR_FILENO) ? "\r\033[K" : "",
				    vrms_command_path(call, path));
	state.prints_json = prints_json;
	state.began_ms = vrms_now_ms();
	state.pid = getpid();
	sigfillset(&action.sa_mask);
	for (size_t i = 0; i < VRMS_COUNT_OF(numbers); i++) {
		sigaction(numbers[i], NULL, &state.before[i]);
		/* A command under nohup goes on ignoring SIGHUP. */
		if (numbers[i] != SIGHUP || state.before[i].sa_handler != SIG_IGN) {
			sigaction(numbers[i], &action, NULL);
		}
	}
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
