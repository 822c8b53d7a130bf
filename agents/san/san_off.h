/* san_off.h - cutting another node off, unless this host is cut off itself.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_SAN_SAN_OFF_H
#define VRMS_AGENTS_SAN_SAN_OFF_H

#include "agents/san/san_settings.h"

/* Cuts san->node off from every LUN, and proves it.  On a node of the cluster the LUN that decides
 * comes first, and the others follow only if this host has won there.
 * -EKEYREVOKED: this host's own key is gone; or as vrms_san_run(). */
VRMS_MUST_CHECK int vrms_san_off(const struct vrms_san *san, struct vrms_error *error);

#endif
