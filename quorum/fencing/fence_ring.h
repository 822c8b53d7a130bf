/* fence_ring.h - reads the quorum options of the running corosync that affect fencing.
 *
 * With two_node both hosts keep quorum when they lose contact, so only then is a fence race needed.
 * Source: votequorum(5).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_FENCING_FENCE_RING_H
#define VRMS_QUORUM_FENCING_FENCE_RING_H

#include <stdbool.h>
#include <stdint.h>

struct vrms_fence_ring {
	bool is_pair;       /* two_node is in force, so both sides of a split have quorum */
	bool waits_for_all; /* after a boot, a host has no quorum until both have met */
	uint32_t self;      /* this host's node id */
	bool is_busy;       /* corosync is forming a ring, so the rest is not reliable */
};

/* Queries corosync.  A key that is not set gets corosync's default.  All members are zero if
 * corosync does not run. */
struct vrms_fence_ring vrms_fence_ring_ask(void);

#endif
