/* cib_losses.h - which VMs a host had when it was lost.
 *
 * The CIB says so only between the loss and the fence, which erases the host's history; and the
 * host's own journal is out of reach just then.  No I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_CIB_LOSSES_H
#define VRMS_QUORUM_WATCH_CIB_LOSSES_H

#include <jansson.h>

#include "pacemaker/cib.h"

/* Calls take() for each host that is offline and was online at the last call: once with the
 * resource "", and once for each VM that ran there.
 *
 * online: an object, empty at first, in which the hosts are remembered.
 */
void vrms_cib_losses_each(const struct vrms_cib *cib, json_t *online,
			  void (*take)(void *context, const char *host, const char *resource),
			  void *context);

#endif
