/* load_watch.h - the thread of vm-watch that measures the load of this host's VMs.
 *
 * It has a connection of its own, so that no event of libvirt waits behind its questions.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_LOAD_WATCH_H
#define VRMS_QUORUM_WATCH_LOAD_WATCH_H

#include "common/error.h"

/* Keeps VRMS_LOAD_PATH up to date until the process ends.  uri: must stay.
 * Returns as vrms_thread_start(). */
VRMS_MUST_CHECK int vrms_load_watch_start(const char *uri, struct vrms_error *error);

#endif
