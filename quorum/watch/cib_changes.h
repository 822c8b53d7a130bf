/* cib_changes.h - has the CIB changed in a way that "vrms status" would show?
 *
 * With this in the journal, whoever follows one host hears of VMs on all hosts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_CIB_CHANGES_H
#define VRMS_QUORUM_WATCH_CIB_CHANGES_H

#include <jansson.h>

#include "pacemaker/cib.h"

/* Calls take() for each VM that has begun to run on a host since the last call.  If there is none,
 * and the configuration or the state of a host or VM has changed: once, with both texts "".
 *
 * known: the caller's memory, an empty object at first.
 */
void vrms_cib_changes_each(const struct vrms_cib *cib, json_t *known,
			   void (*take)(void *context, const char *host, const char *resource),
			   void *context);

#endif
