/* self_stop_kill.h - finds and kills the VMs and Pacemaker's daemons on a host that was fenced at
 * the storage.
 *
 * quorum/daemon/self_stop.h decides when that happens.  The processes are signalled directly, so
 * the kill does not depend on an answer from libvirtd or Pacemaker.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_SELF_STOP_KILL_H
#define VRMS_QUORUM_DAEMON_SELF_STOP_KILL_H

#include "quorum/daemon/daemon.h"

/* Returns true if a VM has to be killed.  That applies to a VM of the cluster, to a VM that the
 * resource agent has migrated here, and to a VM with a disk on the fenced LUNs.  The source of a
 * post-copy migration is spared, because its guest runs on the target and still needs its memory.
 *
 * `status` is libvirtd's <domstatus> file of the VM. `luns` is a list separated by blanks, in which
 * the forms "target/lun" and "naa.HEX" count.
 */
bool vrms_self_stop_must_kill(const char *status, bool is_of_cluster, const char *luns);

/* Sends SIGKILL to each such VM, without libvirtd and without waiting.  Returns how many of them
 * were still alive. */
unsigned vrms_self_stop_kill_vms(struct vrms_daemon *daemon, const char *luns);

/* Sends SIGKILL to all of Pacemaker's daemons.  None may be left, because a new pacemakerd would
 * adopt it.  They must not end cleanly, because systemd restarts pacemaker.service only after a
 * failure. */
void vrms_self_stop_kill_pacemaker(void);

#endif
