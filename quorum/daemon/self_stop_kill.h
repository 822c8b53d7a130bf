/* self_stop_kill.h - what is ended on a host that the storage has shut out
 * (quorum/daemon/self_stop.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_SELF_STOP_KILL_H
#define VRMS_QUORUM_DAEMON_SELF_STOP_KILL_H

#include "quorum/daemon/daemon.h"

/* Is a VM to be ended?  One of the cluster, one that the agent has sent here, one with a disk on
 * the LUNs; not the source of a post-copy migration, whose guest runs on the target and needs its
 * memory.
 *
 * status: libvirtd's file about it, <domstatus>.
 * luns:   words, of which "target/lun" and "naa.HEX" count.
 */
bool vrms_self_stop_must_kill(const char *status, bool is_of_cluster, const char *luns);

/* SIGKILL to each of them, without libvirtd and without waiting.  Returns how many still lived. */
unsigned vrms_self_stop_kill_vms(struct vrms_daemon *daemon, const char *luns);

/* SIGKILL to all of Pacemaker's daemons: a new pacemakerd would adopt those that are left, and
 * pacemaker.service is restarted after a failure only. */
void vrms_self_stop_kill_pacemaker(void);

#endif
