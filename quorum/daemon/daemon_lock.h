/* daemon_lock.h - acquires the cluster's storage lock (quorum/core/vg_lock.h) for the command on
 * this host that writes LVM metadata.
 *
 * The writer is the process that holds this host's lock file (lvm/host_lock.h).  The cluster's lock
 * is therefore released when the writer and its children have ended, in whatever way, and it is
 * kept over a restart of vrmsd.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_DAEMON_LOCK_H
#define VRMS_QUORUM_DAEMON_DAEMON_LOCK_H

#include <jansson.h>

#include "quorum/daemon/daemon.h"

/* The first function follows the membership and releases the lock of a writer that has ended; call
 * it at each tick.  The second leaves the CPG group. */
void vrms_daemon_lock_tick(struct vrms_daemon *daemon);
void vrms_daemon_lock_stop(struct vrms_daemon *daemon);

/* Takes Pacemaker's report that the named host was fenced, so that it cannot hold the lock. */
void vrms_daemon_lock_take_fence(struct vrms_daemon *daemon, const char *name);

/* Handles the client command "lock", which only root may send.  The client repeats it until the
 * reply has "held": true.  The request has these keys:
 *
 *   writer  A number above 0 that distinguishes this writer from the previous one.  Without it
 *           the lock is not requested, and vrmsd only checks whether the writer has ended.
 *   off     The ids of the nodes that are off.  They count only if they come from a CIB that
 *           was read after the reply whose "view" the request repeats.
 *
 * The reply has "self" (this node's id), "hosts" (the names in the node list), "view" and "why".
 * Its "lost" is true if a list in "off" could help.
 */
json_t *vrms_daemon_lock_answer(struct vrms_daemon *daemon, const json_t *request);

#endif
