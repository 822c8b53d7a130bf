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
