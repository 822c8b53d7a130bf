/* cib_waits.h - the actions that were under way when a host was lost.
 *
 * Pacemaker plans the fence only after the actions of the running transition have ended
 * (abort_transition_graph() in its controller).  The CIB shows an action as pending only while it
 * runs, and later actions overwrite its result, so the journal has to keep it.  No I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_CIB_WAITS_H
#define VRMS_QUORUM_WATCH_CIB_WAITS_H

#include <jansson.h>

#include "pacemaker/cib.h"

/* Appends an object to the array `waits` for each action that is pending on an online node.  It has
 * "lost" (the name of the lost host), "resource", "operation", "node" and "key". */
void vrms_cib_waits_add(const struct vrms_cib *cib, const char *lost, json_t *waits);

/* Removes the actions that are no longer pending from `waits`, and calls take() for each. */
void vrms_cib_waits_each_ended(const struct vrms_cib *cib, json_t *waits,
			       void (*take)(void *context, const json_t *wait), void *context);

#endif
