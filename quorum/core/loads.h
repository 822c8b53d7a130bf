/* loads.h - the announcements of load on one host, of which each holder can end its own.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_CORE_LOADS_H
#define VRMS_QUORUM_CORE_LOADS_H

#include <stdint.h>

struct vrms_loads {
	struct vrms_load {
		int64_t holder, until_ms;
	} rows[16]; /* The first is shared by all that have no row of their own. */
};

/* Adds an announcement, and returns the latest end of all.  It replaces the holder's earlier one,
 * unless the holder is 0 or has found no free row.  A for_ms of 0 ends all announcements. */
int64_t vrms_loads_add(struct vrms_loads *loads, int64_t holder, int64_t now_ms, int64_t for_ms);

#endif
