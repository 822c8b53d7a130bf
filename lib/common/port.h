/* port.h - tests whether a TCP port accepts connections, and finds the route to a host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_PORT_H
#define VRMS_COMMON_PORT_H

#include <netdb.h>
#include <stdbool.h>

/* Returns whether one of the host's addresses accepts a connection within a second.
 * The port is a decimal number. */
bool vrms_port_is_open(const char *host, const char *port);

/* Both ends of a route, as numeric addresses. */
struct vrms_route {
	char from[NI_MAXHOST], to[NI_MAXHOST];
};

/* Asks the kernel from which address it would send to the host's first address, and sends nothing.
 * The family and the flags are those of getaddrinfo(3), such as AF_UNSPEC and AI_NUMERICHOST.
 * Returns false if the host is NULL, empty or unknown, or if there is no route. */
bool vrms_route_find(const char *host, int family, int flags, struct vrms_route *ret_route);

#endif
