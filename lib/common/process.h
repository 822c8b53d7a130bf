/* process.h - reads what /proc says about other processes, and waits for their end.
 *
 * A process can end at any moment, so every reader has to expect that its files are gone.
 *
 *	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};
 *
 *	while (vrms_process_next(&walk) > 0) {
 *		if (vrms_process_is_named(walk.pid, "corosync")) {
 *			return walk.pid;
 *		}
 *	}
 *
 * Source: proc(5), pidfd_open(2).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_PROCESS_H
#define VRMS_COMMON_PROCESS_H

#include <dirent.h>
#include <sys/types.h>

#include "common/clock.h"
#include "common/error.h"

struct vrms_process_stat {
	char state;           /* R, S, D, T (stopped), t (traced), Z (zombie), X (dead) and so on */
	uint64_t start_ticks; /* since the boot; tells two processes with the same pid apart */
};

/* Reads /proc/PID/stat.  proc: where /proc is mounted; NULL means "/proc".
 * Errors: -ENOENT when there is no such process, -EBADMSG, and those of vrms_file_read(). */
VRMS_MUST_CHECK int vrms_process_stat(const char *proc, pid_t pid,
				      struct vrms_process_stat *ret_stat, struct vrms_error *error);

/* True when the process exists and is not a zombie. */
bool vrms_process_is_alive(pid_t pid);

/* Returns the content of /proc/PID/FILE with a NUL behind it, to be freed, or NULL when it cannot
 * be read.  ret_size: the number of bytes without the NUL; may be NULL. */
char *vrms_process_read(pid_t pid, const char *file, size_t *ret_size);

/* True when /proc/PID/comm holds this name.  The kernel cuts a name after 15 characters, and a
 * process can choose any name, so the name alone is no reason to trust it. */
bool vrms_process_is_named(pid_t pid, const char *name);

/* Returns the pid of the first living process with that name, or 0.  A process in a container or
 * in a lab does not count. */
pid_t vrms_process_find_daemon(const char *name);

/* Waits until the process of `pidfd` has ended.  It checks once even when the deadline has passed.
 * Returns 0, -ETIMEDOUT, or the error of poll(2). */
VRMS_MUST_CHECK int vrms_process_wait_end(int pidfd, const struct vrms_deadline *deadline);

struct vrms_process_walk {
	const char *proc; /* where /proc is mounted; NULL means "/proc" */
	pid_t pid;        /* the current process */
	DIR *stream;
};

/* Steps to the next process, zombies included.  Returns 1, 0 after the last one, or a negative
 * errno when the list cannot be read. */
int vrms_process_next(struct vrms_process_walk *walk);
void vrms_process_walk_done(struct vrms_process_walk *walk);

#endif
