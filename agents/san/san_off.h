/* san_off.h - carries out fence_vrms_scsi's action "off", which takes a node's keys from the LUNs.
 *
 * Two hosts may try to fence each other at the same time.  Both therefore begin with the same LUN
 * (vrms_san_luns_decider()), and a host that has lost its own key there fences nobody.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_SAN_SAN_OFF_H
#define VRMS_AGENTS_SAN_SAN_OFF_H

#include "agents/san/san_settings.h"

/* Fences san->node on every LUN and proves that it can no longer write.  On a cluster node the
 * deciding LUN comes first, and the others follow only if this host has won there.
 * Errors: -EKEYREVOKED when this host's own key is gone, or those of vrms_san_run(). */
VRMS_MUST_CHECK int vrms_san_off(const struct vrms_san *san, struct vrms_error *error);

#endif
