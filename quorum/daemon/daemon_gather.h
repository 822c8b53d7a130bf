/* daemon_gather.h - lets vrmsd carry a client's request to the other hosts, and answer the requests
 * of their clients.
 *
 * It connects the protocol of quorum/api/gather.h to a CPG group.  vrmsd answers a request from
 * memory if it can, and otherwise runs "vrms answer NAME" as a job.  The client's side is in
 * cluster/gather.h.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_DAEMON_GATHER_H
#define VRMS_QUORUM_DAEMON_DAEMON_GATHER_H

#include "quorum/daemon/daemon.h"

/* The first function joins the group and enforces the time limits; call it at each tick.  The
 * second leaves the group and sends SIGTERM to the running jobs. */
void vrms_daemon_gather_tick(struct vrms_daemon *daemon);
void vrms_daemon_gather_stop(struct vrms_daemon *daemon);

/* Handles the client command "gather", which has the keys question, arguments, host and timeout_ms.
 * The reply has "id", or "alone" with the reason while vrmsd is in no ring. */
json_t *vrms_daemon_gather_begin(struct vrms_daemon *daemon, const json_t *request);

/* Handles the client command "gathered", which has the key id.  vrms_gather_collect() describes the
 * reply. */
json_t *vrms_daemon_gather_collect(struct vrms_daemon *daemon, const json_t *request);

#endif
