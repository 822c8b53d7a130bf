/* socket_peer.h - finds out which user is at the other end of a local socket.
 *
 * Any local user can connect to or bind an abstract socket, so servers and clients check their peer
 * before they believe it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_SOCKET_PEER_H
#define VRMS_COMMON_SOCKET_PEER_H

#include <stdbool.h>
#include <sys/socket.h>

/* Returns the credentials of the peer of a connected socket.  When the kernel does not give them,
 * the ids are -1, which no user has. */
struct ucred vrms_ipc_peer(int fd);

/* Tells, without waiting, whether a process of root listens on libqb's abstract socket `name`.
 *
 * Any user can bind an abstract name that is free (unix(7)), and qb_ipcc_connect() waits for that
 * server without a time limit and maps the files that it names.  So ask this first.
 */
bool vrms_ipc_is_served_by_root(const char *name);

/* Tells whether it is safe to connect to corosync: it runs as root, or libqb is configured to use
 * sockets in /run, which only root can create. */
bool vrms_ipc_is_corosync_trusted(void);

#endif
