/* load_watch.h - runs the thread of vm-watch that measures the load of this host's VMs
 * (quorum/watch/load.h).
 *
 * The thread has its own connection to libvirt, so that no event has to wait behind its queries.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_LOAD_WATCH_H
#define VRMS_QUORUM_WATCH_LOAD_WATCH_H

#include "common/error.h"

/* Starts the thread, which keeps VRMS_LOAD_PATH up to date until the process ends.  `uri` must stay
 * valid as long.  Returns the result of vrms_thread_start(). */
VRMS_MUST_CHECK int vrms_load_watch_start(const char *uri, struct vrms_error *error);

#endif
