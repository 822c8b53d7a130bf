/* pidfd.h - the system calls for pidfds, for which glibc has functions only since 2.36.
 *
 * Like system calls, these return -1 and set errno.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_PIDFD_H
#define VRMS_COMMON_PIDFD_H

#include <sys/syscall.h>
#include <unistd.h>

static inline int vrms_pidfd_open(pid_t pid)
{
	return (int)syscall(SYS_pidfd_open, pid, 0);
}

static inline int vrms_pidfd_getfd(int pidfd, int number)
{
	return (int)syscall(SYS_pidfd_getfd, pidfd, number, 0);
}

static inline int vrms_pidfd_signal(int pidfd, int signal)
{
	return (int)syscall(SYS_pidfd_send_signal, pidfd, signal, NULL, 0);
}

#endif
