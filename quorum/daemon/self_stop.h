/* self_stop.h - the storage has fenced this host, and it lives on: its VMs and its Pacemaker are
 * ended.
 *
 * The others start those VMs anew, and the old ones would answer clients from memory.  A Pacemaker
 * that joined with its memory of them would have the good copies stopped too.  What is ended could
 * not write any more, and the storage itself has said so: a child, fence_vrms_scsi's "watch", asks
 * it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_SELF_STOP_H
#define VRMS_QUORUM_DAEMON_SELF_STOP_H

#include "quorum/daemon/daemon.h"

/* A few times a second: keeps the child running while the CIB has such a fence device. */
void vrms_self_stop_tick(struct vrms_daemon *daemon);
void vrms_self_stop_stop(struct vrms_daemon *daemon);

/* What vrms status has to say about it: a new array of {level, text, mend}. */
json_t *vrms_self_stop_problems(const struct vrms_daemon *daemon);

#endif
