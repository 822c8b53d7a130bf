/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/port.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include "common/file.h"

enum { CONNECT_MS = 1000 };

static bool accepts_connection(const struct addrinfo *address)
{
	int fd VRMS_CLEANUP(vrms_closep) =
	    socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int failure = 0;

	if (fd < 0 ||
	    (connect(fd, address->ai_addr, address->ai_addrlen) < 0 && errno != EINPROGRESS)) {
		return false;
	}
	return poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, CONNECT_MS) == 1 &&
	       getsockopt(fd, SOL_SOCKET, SO_ERROR, &failure, &(socklen_t){sizeof(failure)}) == 0 &&
	       failure == 0;
}

bool vrms_port_is_open(const char *host, const char *port)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
	struct addrinfo *addresses;
	bool is_open = false;

	if (getaddrinfo(host, port, &hints, &addresses) != 0) {
		return false;
	}
	for (const struct addrinfo *at = addresses; at != NULL && !is_open; at = at->ai_next) {
		is_open = accepts_connection(at);
	}
	freeaddrinfo(addresses);
	return is_open;
}

/* Connecting a datagram socket only chooses the route (udp(7)), so any port will do. */
bool vrms_route_find(const char *host, int family, int flags, struct vrms_route *ret_route)
{
	const struct addrinfo hints = {.ai_family = family,
				       .ai_socktype = SOCK_DGRAM,
				       .ai_flags = flags};
	struct sockaddr_storage own;
	socklen_t size = sizeof(own);
	struct addrinfo *found;
	struct vrms_route route;

	if (host == NULL || host[0] == '\0' || getaddrinfo(host, "9", &hints, &found) != 0) {
		return false;
	}
	int fd VRMS_CLEANUP(vrms_closep) = socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool has_route = fd >= 0 && connect(fd, found->ai_addr, found->ai_addrlen) == 0 &&
			 getsockname(fd, (struct sockaddr *)&own, &size) == 0 &&
			 getnameinfo((struct sockaddr *)&own, size, route.from, NI_MAXHOST, NULL, 0,
				     NI_NUMERICHOST) == 0 &&
			 getnameinfo(found->ai_addr, found->ai_addrlen, route.to, NI_MAXHOST, NULL,
				     0, NI_NUMERICHOST) == 0;

	freeaddrinfo(found);
	if (has_route) {
		*ret_route = route;
	}
	return has_route;
}
