/* remote_host.h - keeps Pacemaker from a remote host while it boots, and connects it afterwards.
 *
 * Pacemaker connects to a remote host again as soon as that has shut down.  When the start of the
 * connection has failed on every ring host, it fences the host (get_remote_node_state() in
 * pcmk_sched_remote.c), which is within seconds.  pacemaker-remoted 2.1.5 even exits at SIGTERM
 * without waiting for the ring (tls_server_dropped() in remoted_tls.c), which is a failure and a
 * fence at once.  So a planned reboot or upgrade bans the connection first.  The ban has an end
 * date, and "vrms undrain" lifts it too.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_REMOTE_HOST_H
#define VRMS_CLI_MAINTENANCE_REMOTE_HOST_H

#include <jansson.h>

#include "pacemaker/cib.h"

/* Returns true if the TCP port accepts a connection within a second. */
bool vrms_remote_host_listens(const char *address, json_int_t port);

/* Bans the host's connection for that time, and waits until it is closed.  The host itself cannot
 * reach the CIB afterwards.  It does nothing for a ring host. */
VRMS_MUST_CHECK int vrms_remote_host_disconnect(const struct vrms_cib *cib, int node, int64_t for_s,
						struct vrms_error *error);

/* If pacemaker-remoted listens on the host, this lifts the ban and clears the failures for which
 * reconnect_interval delays the connection.  It does nothing for a ring host. */
VRMS_MUST_CHECK int vrms_remote_host_reconnect(const struct vrms_cib *cib, int node,
					       struct vrms_error *error);

/* Returns a new array [{name, address, port}] of the remote hosts that are online.  The CIB may be
 * NULL. */
json_t *vrms_remote_host_list(const struct vrms_cib *cib);

/* Appends the names of the hosts of such an array on which pacemaker-remoted does not listen.  Each
 * costs up to a second, so it stops when `names` has `most` elements. */
void vrms_remote_host_find_silent(const json_t *hosts, size_t most, json_t *names);

#endif
