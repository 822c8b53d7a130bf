/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * The client of vm-watch's copy of the CIB.  A child process plays vm-watch on a pair of sockets.
 */
#include "pacemaker/cib_copy.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/unit/unit.h"

enum { PAUSE_US = 2000 };

static int sockets[2];

int __wrap_socket(int domain, int type, int protocol);
int __wrap_connect(int fd, const struct sockaddr *address, socklen_t size);

int __wrap_socket(int domain, int type, int protocol)
{
	(void)domain;
	(void)type;
	(void)protocol;
	return sockets[0];
}

int __wrap_connect(int fd, const struct sockaddr *address, socklen_t size)
{
	(void)fd;
	(void)address;
	(void)size;
	return 0;
}

static void on_signal(int number)
{
	(void)number;
}

/* The child sends the text byte by byte, and a signal before each byte. */
static char *fetch_under_signals(const char *text)
{
	ck_assert(signal(SIGUSR1, on_signal) != SIG_ERR);
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, sockets), 0);
	pid_t pid = fork();

	if (pid == 0) {
		do {
			usleep(PAUSE_US);
			kill(getppid(), SIGUSR1);
			usleep(PAUSE_US);
		} while (*text != '\0' && write(sockets[1], text++, 1) == 1);
		_exit(0);
	}
	close(sockets[1]);
	char *copy = vrms_cib_copy_text(VRMS_CIB_SOCKET_LEAN);

	ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
	return copy;
}

START_TEST(a_signal_does_not_cut_the_copy_short)
{
	char *copy = fetch_under_signals("<cib><status/></cib>");

	ck_assert_pstr_eq(copy, "<cib><status/></cib>");
	free(copy);
}
END_TEST

START_TEST(a_truncated_copy_is_dropped)
{
	ck_assert_ptr_null(fetch_under_signals("<cib><status/>"));
	ck_assert_ptr_null(fetch_under_signals(""));
}
END_TEST

UNIT_MAIN("pacemaker_cib_copy", a_signal_does_not_cut_the_copy_short, a_truncated_copy_is_dropped)
