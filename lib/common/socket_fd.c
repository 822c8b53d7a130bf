/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/socket_fd.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/file.h"

union control {
	struct cmsghdr head;
	char bytes[CMSG_SPACE(sizeof(int))];
};

int vrms_socket_send_fd(int socket_fd, const void *data, size_t bytes, int fd)
{
	union control control = {.head = {.cmsg_level = SOL_SOCKET,
					  .cmsg_type = SCM_RIGHTS,
					  .cmsg_len = CMSG_LEN(sizeof(int))}};
	struct iovec part = {.iov_base = (void *)data, .iov_len = bytes};
	struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};

	if (fd >= 0) {
		memcpy(CMSG_DATA(&control.head), &fd, sizeof(fd));
		message.msg_control = &control;
		message.msg_controllen = sizeof(control);
	}
	ssize_t sent = TEMP_FAILURE_RETRY(sendmsg(socket_fd, &message, MSG_NOSIGNAL));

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

int vrms_socket_receive_fd(int socket_fd, void *data, size_t bytes, int *ret_fd)
{
	union control control;
	struct iovec part = {.iov_base = data, .iov_len = bytes};
	struct msghdr message = {.msg_iov = &part,
				 .msg_iovlen = 1,
				 .msg_control = &control,
				 .msg_controllen = sizeof(control)};
	ssize_t got = TEMP_FAILURE_RETRY(recvmsg(socket_fd, &message, MSG_CMSG_CLOEXEC));

	if (got <= 0) {
		return got == 0 || errno == ECONNRESET ? -EPIPE : -errno;
	}
	int fd = take_descriptor(&message);

	if ((size_t)got != bytes || (message.msg_flags & MSG_TRUNC) != 0) {
		vrms_closep(&fd);
		return -EBADMSG;
	}
	*ret_fd = fd;
	return 0;
}
