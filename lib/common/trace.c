/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/trace.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/local_time.h"
#include "common/secret.h"
#include "common/utf8.h"

enum { LINE_BYTES = 2048 };

static int trace_fd = -1;
static pid_t traced_pid;

void vrms_trace_to(int fd)
{
	trace_fd = fd;
	traced_pid = getpid();
}

void vrms_trace(const char *format, ...)
{
	if (trace_fd < 0 || getpid() != traced_pid) {
		return;
	}
	int saved_errno = errno;
	int64_t now_ms = vrms_wall_ms();
	char *line;
	va_list values;

	va_start(values, format);
	if (vasprintf(&line, format, values) >= 0) {
		vrms_secret_mask(line);
		vrms_utf8_mask_controls(line);
		dprintf(trace_fd, "+ %s.%03d %s\n", vrms_local_time(now_ms / 1000).text,
			(int)(now_ms % 1000), line);
		free(line);
	}
	va_end(values);
	errno = saved_errno;
}

void vrms_trace_program(const char *const *argv)
{
	char line[LINE_BYTES] = "run";

	/* An argument is never cut, because the rest of a password would not be recognized. */
	for (; trace_fd >= 0 && *argv != NULL && strlen(line) + strlen(*argv) + 1 < sizeof(line);
	     argv++) {
		strcat(strcat(line, " "), *argv);
	}
	vrms_trace("%s%s", line, *argv != NULL ? " ..." : "");
}
