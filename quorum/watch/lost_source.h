/* lost_source.h - ends Pacemaker's wait for the migrations from a remote host that is lost.
 *
 * The controller fails the pending actions of a remote host when the connection's monitor times out
 * (monitor_timeout_cb() in controld_remote_ra.c).  If the connection is closed instead, or the host
 * is fenced from outside, the DC waits for their time-outs and begins no fail-over meanwhile.  The
 * time-out of migrate_to is a day.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_LOST_SOURCE_H
#define VRMS_QUORUM_WATCH_LOST_SOURCE_H

#include "pacemaker/cib.h"

/* Reports each migrate_to that is pending on the node to the DC as failed, without waiting.  A
 * repeated call, also by another host, changes nothing. */
void vrms_lost_source_report(const struct vrms_cib *cib, int node);

#endif
