/* fork.h - starts a child process that goes on running this program's code, and waits for or ends
 * any child within a time limit.  Work runs in such a child when it can hang in the kernel or has
 * to outlast this process.  common/child.h runs other programs.
 *
 *	int fd;
 *	pid_t pid = vrms_fork(VRMS_FORK_PIPE_FROM_CHILD | VRMS_FORK_DIE_WITH_PARENT, &fd, error);
 *
 *	if (pid == 0) {
 *		_exit(write_answer(fd));
 *	}
 *	...
 *	if (vrms_fork_wait(pid, 3000) == -ETIMEDOUT) {
 *		vrms_fork_end(pid, 0, 0);
 *	}
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_FORK_H
#define VRMS_COMMON_FORK_H

#include <stdint.h>
#include <sys/types.h>

#include "common/error.h"

enum vrms_fork_flag {
	VRMS_FORK_PIPE_FROM_CHILD = 1 << 0,
	VRMS_FORK_PIPE_TO_CHILD = 1 << 1,
	/* The child closes every descriptor but the standard streams and *fd. */
	VRMS_FORK_CLOSE_FDS = 1 << 2,
	VRMS_FORK_NULL_INPUT = 1 << 3,  /* standard input is /dev/null */
	VRMS_FORK_NULL_OUTPUT = 1 << 4, /* standard output and standard error are /dev/null */
	VRMS_FORK_NULL_STDIO = VRMS_FORK_NULL_INPUT | VRMS_FORK_NULL_OUTPUT,
	/* In the child no signal is blocked, ignored or handled. */
	VRMS_FORK_RESET_SIGNALS = 1 << 5,
	/* A negative nice value becomes 0.  Real-time priority is not touched: a program that has
	 * it sets SCHED_RESET_ON_FORK. */
	VRMS_FORK_RESET_NICE = 1 << 6,
	VRMS_FORK_NEW_GROUP = 1 << 7,
	VRMS_FORK_NEW_SESSION = 1 << 8,
	/* The child gets SIGKILL when the calling THREAD ends (prctl(2), PR_SET_PDEATHSIG). */
	VRMS_FORK_DIE_WITH_PARENT = 1 << 9,
	/* Forks twice, so that init adopts the child and the caller need not reap it.  The caller
	 * gets VRMS_FORK_NO_PID. */
	VRMS_FORK_DETACH = 1 << 10,
};

enum {
	VRMS_FORK_NO_PID = INT32_MAX, /* positive, and larger than any real pid */
	VRMS_FORK_NO_LIMIT = -1,      /* as a time limit */
};

/* Forks, and prepares the child as the flags say.  The child has only the calling thread; if the
 * program has others, the child must not use a library whose locks they may have held.
 *
 * fd: with a pipe, receives this process's end in both processes (close-on-exec).  Without a pipe
 *     it is NULL, or points to a descriptor that VRMS_FORK_CLOSE_FDS leaves open.
 * Returns the child's pid in the parent, 0 in the child, or a negative errno.
 */
VRMS_MUST_CHECK pid_t vrms_fork(unsigned flags, int *fd, struct vrms_error *error);

/* Waits for a child of vrms_fork() or vrms_child_start() to end, and reaps it.  A signal does not
 * end the wait.
 *
 * timeout_ms: 0 only checks; VRMS_FORK_NO_LIMIT waits as long as it takes.
 * Returns the exit code (0..255, or 128 + signal), -ETIMEDOUT if the child still runs, or -ECHILD.
 */
int vrms_fork_wait(pid_t pid, int64_t timeout_ms);

/* Ends a child and reaps it.  The child gets SIGTERM and term_ms to end (neither if term_ms is 0),
 * then SIGKILL and kill_ms.  A process that sleeps in the kernel can outlive SIGKILL.
 *
 * pid: if negative, the signals go to the process group of the child -pid, as with kill(2).
 * Returns as vrms_fork_wait().
 */
int vrms_fork_end(pid_t pid, int64_t term_ms, int64_t kill_ms);

#endif
