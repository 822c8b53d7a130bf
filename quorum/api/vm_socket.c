/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/api/vm_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/socket_fd.h"
#include "common/utf8.h"

enum { BUFFER_BYTES = 1 << 20 };

int vrms_vm_socket_start(const char *program, const char *uri, pid_t *ret_pid, int *ret_fd,
			 struct vrms_error *error)
{
	static const int bytes = BUFFER_BYTES;
	int fds[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) < 0) {
		return vrms_error_errno(error, -errno, "socket");
	}
	(void)setsockopt(fds[1], SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof(bytes));
	/* A terminal's Ctrl-C and the daemon's priority are not meant for the program. */
	const struct vrms_child_spec spec = {.argv = (const char *const[]){program, uri, NULL},
					     .group = VRMS_CHILD_OWN_SESSION,
					     .kept_fd = fds[1],
					     .closes_other_fds = true,
					     .resets_nice = true,
					     .returns_before_exec = true};
	int rc = fcntl(fds[0], F_SETFL, O_NONBLOCK) < 0 ? -errno : vrms_child_start(&spec, ret_pid);

	close(fds[1]);
	if (rc < 0) {
		close(fds[0]);
		return vrms_error_errno(error, rc, "%s", program);
	}
	*ret_fd = fds[0];
	return 0;
}

int vrms_vm_socket_send(int fd, const struct vrms_vm_message *word)
{
	return vrms_socket_send_fd(fd, word, sizeof(*word),
				   word->process.pid > 0 ? word->process.pidfd : -1);
}

static void terminate_texts(struct vrms_vm_message *word)
{
	word->domain[sizeof(word->domain) - 1] = '\0';
	word->text[sizeof(word->text) - 1] = '\0';
	vrms_utf8_mend(word->text); /* cut to length, perhaps within a character */
	word->resource.id[sizeof(word->resource.id) - 1] = '\0';
	word->resource.provider[sizeof(word->resource.provider) - 1] = '\0';
	word->resource.run[sizeof(word->resource.run) - 1] = '\0';
	word->resource.type[sizeof(word->resource.type) - 1] = '\0';
}

int vrms_vm_socket_receive(int fd, struct vrms_vm_message *ret_word)
{
	int descriptor;
	int rc = vrms_socket_receive_fd(fd, ret_word, sizeof(*ret_word), &descriptor);

	if (rc < 0) {
		return rc;
	}
	ret_word->process.pidfd = descriptor; /* a number of this process, or none */
	terminate_texts(ret_word);
	return 0;
}
