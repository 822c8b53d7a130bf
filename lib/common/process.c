/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/process.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "common/file.h"
#include "common/parse.h"

enum { STAT_BYTES_MAX = 4096, FILE_BYTES_MAX = 4 * 1024 * 1024, POLL_MS_MAX = 1000 };

int vrms_process_stat(const char *proc, pid_t pid, struct vrms_process_stat *ret_stat,
		      struct vrms_error *error)
{
	char path[PATH_MAX];
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_process_stat stat;

	snprintf(path, sizeof(path), "%s/%d/stat", proc ?: "/proc", (int)pid);
	int rc = vrms_file_read(path, STAT_BYTES_MAX, &text, NULL, error);
	if (rc < 0) {
		return rc == -ESRCH ? -ENOENT : rc;
	}
	/* The name in field 2 may hold blanks and brackets, so fields 3 and 22 are counted from the
	 * last bracket. */
	const char *after_name = strrchr(text, ')');
	if (after_name == NULL ||
	    sscanf(after_name,
		   ") %c %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s "
		   "%" SCNu64,
		   &stat.state, &stat.start_ticks) != 2) {
		return vrms_error_set(error, -EBADMSG, "%s: not a process state", path);
	}
	*ret_stat = stat;
	return 0;
}

bool vrms_process_is_alive(pid_t pid)
{
	struct vrms_process_stat stat = {0};

	return vrms_process_stat(NULL, pid, &stat, NULL) == 0 && stat.state != 'Z' &&
	       stat.state != 'X';
}

char *vrms_process_read(pid_t pid, const char *file, size_t *ret_size)
{
	char path[PATH_MAX];
	char *text = NULL;

	snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, file);
	return vrms_file_read(path, FILE_BYTES_MAX, &text, ret_size, NULL) < 0 ? NULL : text;
}

bool vrms_process_is_named(pid_t pid, const char *name)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_process_read(pid, "comm", NULL);
	size_t length = strlen(name);

	return text != NULL && strncmp(text, name, length) == 0 && strcmp(text + length, "\n") == 0;
}

int vrms_process_wait_end(int pidfd, const struct vrms_deadline *deadline)
{
	for (;;) {
		struct pollfd poll_fd = {.fd = pidfd, .events = POLLIN};
		int64_t left_ms = vrms_deadline_left_ms(deadline);
		int rc = poll(&poll_fd, 1, (int)MIN(left_ms, POLL_MS_MAX));

		if (rc > 0) {
			return 0;
		}
		if (rc < 0 && errno != EINTR) {
			return -errno;
		}
		if (left_ms == 0) {
			return -ETIMEDOUT;
		}
	}
}

int vrms_process_next(struct vrms_process_walk *walk)
{
	walk->stream = walk->stream ?: opendir(walk->proc ?: "/proc");
	if (walk->stream == NULL) {
		return -errno;
	}
	for (;;) {
		int64_t pid;

		errno = 0;
		const struct dirent *entry = readdir(walk->stream);
		if (entry == NULL) {
			return -errno;
		}
		if (vrms_int_parse(entry->d_name, 1, INT32_MAX, &pid, NULL) == 0) {
			walk->pid = (pid_t)pid;
			return 1;
		}
	}
}

void vrms_process_walk_done(struct vrms_process_walk *walk)
{
	if (walk->stream != NULL) {
		closedir(VRMS_TAKE(walk->stream));
	}
}

pid_t vrms_process_find_daemon(const char *name)
{
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};
	struct stat own, its;

	while (stat("/proc/self/ns/pid", &own) == 0 && vrms_process_next(&walk) > 0) {
		char path[64];

		snprintf(path, sizeof(path), "/proc/%d/ns/pid", (int)walk.pid);
		if (vrms_process_is_named(walk.pid, name) && vrms_process_is_alive(walk.pid) &&
		    stat(path, &its) == 0 && its.st_ino == own.st_ino) {
			return walk.pid;
		}
	}
	return 0;
}
