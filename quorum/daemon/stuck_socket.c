/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/stuck_socket.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <string.h>

#include "common/file.h"

enum { ANSWER_BYTES = 8192 }; /* as in netlink(7) */

/* Returns a descriptor or a negative errno.  The kernel writes its answers during send() and
 * recv(), so a descriptor that does not block misses none. */
static int send_request(uint16_t type, uint16_t flags, const struct inet_diag_req_v2 *body)
{
	const struct {
		struct nlmsghdr header;
		struct inet_diag_req_v2 body;
	} request = {{sizeof(request), type, NLM_F_REQUEST | flags}, *body};
	int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);

	if (fd < 0 || send(fd, &request, sizeof(request), 0) < 0) {
		int rc = -errno;

		vrms_closep(&fd);
		return rc;
	}
	return fd;
}

/* The id has the socket's cookie in it, so no later socket with the same ports can be hit.  Returns
 * 1, or 0 if the socket has gone meanwhile, or a negative errno. */
static int abort_socket(const struct inet_diag_msg *found)
{
	const struct inet_diag_req_v2 body = {found->idiag_family, IPPROTO_TCP, .id = found->id};
	int fd VRMS_CLEANUP(vrms_closep) = send_request(SOCK_DESTROY, NLM_F_ACK, &body);
	struct {
		struct nlmsghdr header;
		struct nlmsgerr result;
	} answer;

	if (fd < 0 || recv(fd, &answer, sizeof(answer), 0) < 0) {
		return fd < 0 ? fd : -errno;
	}
	return answer.result.error == -ENOENT ? 0 : answer.result.error ?: 1;
}

static int abort_listed(int fd, const struct inet_diag_sockid *peer)
{
	_Alignas(struct nlmsghdr) char answer[ANSWER_BYTES];
	int count = 0;

	for (ssize_t size; (size = recv(fd, answer, sizeof(answer), 0)) >= 0;) {
		for (struct nlmsghdr *at = (void *)answer; NLMSG_OK(at, size);
		     at = NLMSG_NEXT(at, size)) {
			const struct inet_diag_msg *found = NLMSG_DATA(at);

			if (at->nlmsg_type == NLMSG_DONE || at->nlmsg_type == NLMSG_ERROR) {
				/* Both begin with a negative errno or 0. */
				return *(const int *)NLMSG_DATA(at) ?: count;
			}
			bool is_stuck =
			    found->idiag_wqueue > 0 && found->id.idiag_dport == peer->idiag_dport &&
			    memcmp(found->id.idiag_dst, peer->idiag_dst, sizeof(peer->idiag_dst)) ==
				0;
			int rc = is_stuck ? abort_socket(found) : 0;

			if (rc < 0) {
				return rc;
			}
			count += rc;
		}
	}
	return -errno;
}

int vrms_stuck_socket_abort(const char *address, uint16_t port)
{
	struct inet_diag_req_v2 body = {strchr(address, ':') != NULL ? AF_INET6 : AF_INET,
					IPPROTO_TCP, .idiag_states = 1 << TCP_ESTABLISHED,
					.id.idiag_dport = htons(port)};

	if (inet_pton(body.sdiag_family, address, body.id.idiag_dst) != 1) {
		return -EINVAL;
	}
	int fd VRMS_CLEANUP(vrms_closep) = send_request(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &body);

	return fd < 0 ? fd : abort_listed(fd, &body.id);
}
