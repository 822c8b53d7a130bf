/* daemon_lock.h - vrmsd hands out the lock of quorum/core/vg_lock.h to this host's writer.
 *
 * The writer is whoever has this host's seat (lvm/host_lock.h).  So the lock is released when the
 * last of its processes has ended, in whatever way, and is kept over a restart of vrmsd.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_DAEMON_LOCK_H
#define VRMS_QUORUM_DAEMON_DAEMON_LOCK_H

#include <jansson.h>

#include "quorum/daemon/daemon.h"

void vrms_daemon_lock_tick(struct vrms_daemon *daemon);
void vrms_daemon_lock_stop(struct vrms_daemon *daemon);

/* Pacemaker has fenced the host of this name. */
void vrms_daemon_lock_take_fence(struct vrms_daemon *daemon, const char *name);

/* The request "lock", root's, which is repeated until the reply has "held": true.
 *
 * writer: a number above 0 that tells the writer from its predecessor; without it nothing is asked
 *         for, and the daemon looks whether the seat is empty.
 * off:    ids of the nodes that are off, from a CIB that was read after the reply with this "view".
 * The reply has "self", this node's id, "hosts", the names of the node list, "view", "why", and
 * "lost" when "off" may help.
 */
json_t *vrms_daemon_lock_answer(struct vrms_daemon *daemon, const json_t *request);

#endif
