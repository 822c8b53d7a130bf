/* fence_ring.h - what corosync's quorum means for fencing.  Source: votequorum(5).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_FENCING_FENCE_RING_H
#define VRMS_QUORUM_FENCING_FENCE_RING_H

#include <stdbool.h>
#include <stdint.h>

struct vrms_fence_ring {
	bool is_pair;       /* two_node is in force: both sides of a cut have quorum */
	bool waits_for_all; /* but not after a boot, until they have met */
	uint32_t self;      /* this host's node id */
	bool is_busy;       /* corosync is forming a ring, so the rest is not reliable */
};

/* Asks corosync.  Its defaults stand for keys that it lacks; all is zero without corosync. */
struct vrms_fence_ring vrms_fence_ring_ask(void);

#endif
