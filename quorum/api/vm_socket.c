/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/api/vm_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/file.h"
#include "common/utf8.h"

enum { BUFFER_BYTES = 1 << 20 };

/* Room for one descriptor. */
union control {
	struct cmsghdr head;
	char bytes[CMSG_SPACE(sizeof(int))];
};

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
	union control control = {.head = {.cmsg_level = SOL_SOCKET,
					  .cmsg_type = SCM_RIGHTS,
					  .cmsg_len = CMSG_LEN(sizeof(int))}};
	struct iovec part = {.iov_base = (void *)word, .iov_len = sizeof(*word)};
	struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};

	if (word->process.pid > 0) {
		memcpy(CMSG_DATA(&control.head), &word->process.pidfd, sizeof(int));
		message.msg_control = &control;
		message.msg_controllen = sizeof(control);
	}
	ssize_t sent = TEMP_FAILURE_RETRY(sendmsg(fd, &message, MSG_NOSIGNAL));

	return sent < 0 ? -errno : 0;
}

static int take_descriptor(struct msghdr *message)
{
	int fd = -1;

	for (struct cmsghdr *at = CMSG_FIRSTHDR(message); at != NULL;
	     at = CMSG_NXTHDR(message, at)) {
		if (at->cmsg_level == SOL_SOCKET && at->cmsg_type == SCM_RIGHTS) {
			memcpy(&fd, CMSG_DATA(at), sizeof(fd));
		}
	}
	return fd;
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
	union control control;
	struct iovec part = {.iov_base = ret_word, .iov_len = sizeof(*ret_word)};
	struct msghdr message = {.msg_iov = &part,
				 .msg_iovlen = 1,
				 .msg_control = &control,
				 .msg_controllen = sizeof(control)};

	ssize_t got = TEMP_FAILURE_RETRY(recvmsg(fd, &message, MSG_CMSG_CLOEXEC));

	if (got <= 0) {
		return got == 0 || errno == ECONNRESET ? -EPIPE : -errno;
	}
	int descriptor = take_descriptor(&message);

	if (got != sizeof(*ret_word) || (message.msg_flags & MSG_TRUNC) != 0) {
		vrms_closep(&descriptor);
		return -EBADMSG;
	}
	ret_word->process.pidfd = descriptor; /* a number of this process, or none */
	terminate_texts(ret_word);
	return 0;
}
