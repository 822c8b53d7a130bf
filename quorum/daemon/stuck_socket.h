/* stuck_socket.h - aborts this host's TCP connections that wait for a host that is off.
 *
 * The sockets may belong to any process, which then sees the error ECONNABORTED.  The kernel offers
 * this through sock_diag(7) if it has CONFIG_INET_DIAG_DESTROY, and asks for CAP_NET_ADMIN.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_STUCK_SOCKET_H
#define VRMS_QUORUM_DAEMON_STUCK_SOCKET_H

#include <stdint.h>

/* Aborts the established connections to a numeric address and port that hold data which the peer
 * has not acknowledged.  Returns their number or a negative errno, and never waits. */
int vrms_stuck_socket_abort(const char *address, uint16_t port);

#endif
