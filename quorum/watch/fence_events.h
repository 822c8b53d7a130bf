/* fence_events.h - tells vrmsd which hosts Pacemaker has fenced, and which it is fencing.
 *
 * After the fence of a remote host, vrmsd has to act before the DC's next transition begins
 * (end_waiting_monitor() in daemon/remote_fencing.c).  vm-watch can be busy with the CIB for longer
 * than that, so its child fence-watch listens to the fencer, with a nice value of -20.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_FENCE_EVENTS_H
#define VRMS_QUORUM_WATCH_FENCE_EVENTS_H

#include "common/error.h"

/* Starts the child, which connects whenever the fencer runs and sends its messages to `fd`.  Either
 * process ends with the other.  Call it before any other use of GLib, and before there are threads.
 */
VRMS_MUST_CHECK int vrms_fencer_start(int fd, struct vrms_error *error);

#endif
