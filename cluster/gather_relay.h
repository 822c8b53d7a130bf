/* gather_relay.h - sends a question of cluster/gather.h to the hosts that this host's vrmsd does
 * not reach, through their relays (quorum/api/relay.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_GATHER_RELAY_H
#define VRMS_CLUSTER_GATHER_RELAY_H

#include <jansson.h>
#include <stdbool.h>

struct vrms_gather_calls; /* opaque */

/* Begins to ask side by side.  The caller must not fork before vrms_gather_calls_end().
 *
 * hosts:        the list of common/remote_hosts.h, or NULL; borrowed until the end.
 * request:      the command "gather" for vrmsd.  If it has a "host", only that one is asked.
 * asks_remotes: whether the remote hosts other than this one are asked.  The ring is asked if this
 *               host is remote.
 */
struct vrms_gather_calls *vrms_gather_calls_begin(const json_t *hosts, const json_t *request,
						  bool asks_remotes);

/* Waits for the answers, adds an entry for each host to `answers`, and frees `calls`, which may be
 * NULL.  A remote host that cannot be reached gets no entry if Pacemaker has it offline, unless the
 * request names it. */
void vrms_gather_calls_end(struct vrms_gather_calls *calls, json_t *answers);

#endif
