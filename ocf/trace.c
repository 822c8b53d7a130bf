/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ocf/trace.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/file.h"
#include "common/log.h"
#include "common/trace.h"

#define PARAM "OCF_RESKEY_"

static void default_path(const char *type, const struct vrms_ocf_call *call,
			 char ret_path[PATH_MAX])
{
	const char *directory = vrms_getenv(PARAM "trace_dir", NULL);
	time_t now = time(NULL);
	char stamp[32];

	strftime(stamp, sizeof(stamp), "%F.%T", localtime(&now));
	snprintf(ret_path, PATH_MAX, "%s%s/%s/%s.%s.%s",
		 directory ?: vrms_getenv("HA_VARLIB", "/var/lib/heartbeat"),
		 directory != NULL ? "" : "/trace_ra", type, call->instance, call->action, stamp);
}

/* Returns a descriptor, or -1 with errno set.  The agent runs as root and the file may be in /tmp,
 * so it follows no link and does not wait for the reader of a FIFO. */
static int open_trace(const char *target)
{
	char directory[PATH_MAX];

	if (strcmp(target, "/dev/stderr") == 0) {
		return STDERR_FILENO;
	}
	if (target[0] != '/') {
		return fcntl((int)vrms_int_or(target, 3, 9, -1), F_DUPFD_CLOEXEC, 0);
	}
	snprintf(directory, sizeof(directory), "%s", target);
	(void)!vrms_file_mkdir_all(dirname(directory), 0755, NULL);
	return open(target, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK,
		    0600);
}

void vrms_ocf_trace_begin(const struct vrms_ocf_agent *agent, const struct vrms_ocf_call *call)
{
	char path[PATH_MAX];

	default_path(agent->name, call, path);
	const char *target =
	    vrms_getenv("OCF_TRACE_FILE", vrms_getenv(PARAM "trace_file",
						      isatty(STDIN_FILENO) ? "/dev/stderr" : path));
	int fd = open_trace(target);

	if (fd < 0) {
		vrms_log(LOG_WARNING, "no trace is written to '%s': %s", target,
			 target[0] == '/' ? strerror(errno) : "it is not an absolute path");
		return;
	}
	vrms_trace_to(fd);
	vrms_trace("%s of %s begins", call->action, call->instance);
	for (char **variable = environ; *variable != NULL; variable++) {
		if (strncmp(*variable, PARAM, strlen(PARAM)) == 0) {
			vrms_trace("parameter %s", *variable + strlen(PARAM));
		}
	}
}
