/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/json_output.h"

#include <fcntl.h>
#include <jansson.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/divert.h"
#include "common/file.h"
#include "common/utf8.h"

static const int fatal_signals[] = {SIGINT, SIGTERM, SIGHUP, SIGABRT, SIGSEGV, SIGBUS};
static atomic_int real_fd = -1;
static atomic_bool is_change_noted;

int vrms_json_output_take(void)
{
	return atomic_exchange(&real_fd, -1);
}

static void print_end(bool is_interrupted)
{
	const char *text = is_interrupted ? "{\"error\": \"interrupted\"}\n"
					  : "{\"error\": \"the command has crashed\"}\n";
	int fd = vrms_json_output_take();

	if (fd >= 0) {
		(void)!write(fd, text, strlen(text));
	}
}

/* A command calls exit() only when it is out of memory. */
static void on_early_exit(void)
{
	print_end(false);
}

void vrms_json_output_die(int number)
{
	print_end(number == SIGINT || number == SIGTERM || number == SIGHUP);
	signal(number, SIG_DFL);
	raise(number);
}

static void replace_handlers(sighandler_t old, sighandler_t new)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(fatal_signals); i++) {
		struct sigaction action;

		if (sigaction(fatal_signals[i], NULL, &action) == 0 && action.sa_handler == old) {
			signal(fatal_signals[i], new);
		}
	}
}

/* A child that outlives the command must not keep the reader's pipe open.  It keeps no handler
 * either, because only a fatal signal ends its wait for an NFS server. */
static void close_real(void)
{
	int fd = vrms_json_output_take();

	replace_handlers(vrms_json_output_die, SIG_DFL);
	if (fd >= 0) {
		close(fd);
	}
}

void vrms_json_output_hold(void)
{
	real_fd = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
	int fd VRMS_CLEANUP(vrms_closep) = real_fd < 0 ? -1 : memfd_create("json", MFD_CLOEXEC);

	if (fd < 0 || dup2(fd, STDOUT_FILENO) < 0) {
		close_real();
	}
	replace_handlers(SIG_DFL, vrms_json_output_die);
	atexit(on_early_exit);
	pthread_atfork(NULL, NULL, close_real);
}

/* Puts the real standard output back.  Returns the file with the collected output, or -1. */
static int end_hold(void)
{
	int real = vrms_json_output_take();
	int held = real < 0 ? -1 : dup(STDOUT_FILENO);

	vrms_divert_end(real);
	return held;
}

static void copy(int held, FILE *out)
{
	char buffer[BUFSIZ];
	ssize_t size;

	for (off_t at = 0; held >= 0 && (size = pread(held, buffer, sizeof(buffer), at)) > 0;
	     at += size) {
		fwrite(buffer, 1, (size_t)size, out);
	}
}

void vrms_json_output_note_change(void)
{
	is_change_noted = true;
}

/* The member takes the place of the last brace, so that the layout of the rest stays. */
void vrms_json_output_add_changed(bool has_changed)
{
	char last = '\0';

	if (real_fd < 0 || fflush(stdout) != 0) {
		return;
	}
	off_t end = lseek(STDOUT_FILENO, 0, SEEK_CUR), at = end;
	json_auto_t *printed =
	    lseek(STDOUT_FILENO, 0, SEEK_SET) == 0 ? json_loadfd(STDOUT_FILENO, 0, NULL) : NULL;

	lseek(STDOUT_FILENO, end, SEEK_SET);
	if (!json_is_object(printed) || json_object_get(printed, "changed") != NULL) {
		return;
	}
	while (last != '}' && pread(STDOUT_FILENO, &last, 1, --at) == 1) {
	}
	while (pread(STDOUT_FILENO, &last, 1, at - 1) == 1 && (last == '\n' || last == ' ')) {
		at--;
	}
	lseek(STDOUT_FILENO, at, SEEK_SET);
	dprintf(STDOUT_FILENO, "%s%s\"changed\": %s%s}\n", last == '{' ? "" : ",",
		end - at > 2 ? "\n " : " ", has_changed || is_change_noted ? "true" : "false",
		end - at > 2 ? "\n" : "");
}

void vrms_json_output_release(void)
{
	int held VRMS_CLEANUP(vrms_closep) = end_hold();

	copy(held, stdout);
}

void vrms_json_output_fail(const char *text)
{
	int held VRMS_CLEANUP(vrms_closep) = end_hold();
	json_auto_t *printed =
	    held >= 0 && lseek(held, 0, SEEK_SET) == 0 ? json_loadfd(held, 0, NULL) : NULL;
	json_auto_t *fresh = json_object();
	json_t *object = json_is_object(printed) ? printed : fresh;
	struct vrms_error mended;

	if (json_is_array(printed) || json_is_string(json_object_get(printed, "error"))) {
		copy(held, stdout);
		return;
	}
	if (object == fresh) {
		copy(held, stderr);
	}
	snprintf(mended.text, sizeof(mended.text), "%s", text);
	vrms_utf8_mend(mended.text);
	json_object_set_new(object, "error", json_string(mended.text));
	json_dumpf(object, stdout, JSON_REAL_PRECISION(15) | JSON_ENSURE_ASCII);
	putchar('\n');
}
