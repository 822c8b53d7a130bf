/* self_stop.h - kills this host's VMs and its Pacemaker when the host was fenced at the storage but
 * is still running.
 *
 * The other hosts restart those VMs, while the old copies would go on answering clients from
 * memory.  If this host's Pacemaker rejoined and reported these VMs as running, the cluster would
 * see each twice and stop both copies.  Killing them loses no writes, because the storage has
 * confirmed that this host is fenced.  vrmsd learns that from a child, which runs the action
 * "watch" of fence_vrms_scsi.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_SELF_STOP_H
#define VRMS_QUORUM_DAEMON_SELF_STOP_H

#include "quorum/daemon/daemon.h"

/* Keeps the child running while the CIB has such a fence device, and acts on its last report.  Call
 * it a few times a second. */
void vrms_self_stop_tick(struct vrms_daemon *daemon);
void vrms_self_stop_stop(struct vrms_daemon *daemon);

/* Returns a new array with the problems for "vrms status", each as {level, text, mend}. */
json_t *vrms_self_stop_problems(const struct vrms_daemon *daemon);

/* Returns true if the host is taken to be fenced when its key is gone for an unknown reason. */
bool vrms_self_stop_confirms_fence(const struct vrms_daemon *daemon);

/* Returns true if a VM has to be killed.  That applies to a VM of the cluster, to a VM that the
 * resource agent has migrated here, and to a VM with a disk on the fenced LUNs.  The source of a
 * post-copy migration is spared, because its guest runs on the target and still needs its memory.
 *
 * `status` is libvirtd's <domstatus> file of the VM. `luns` is a list separated by blanks, in which
 * the forms "target/lun" and "naa.HEX" count.
 */
bool vrms_self_stop_must_kill(const char *status, bool is_of_cluster, const char *luns);

#endif
