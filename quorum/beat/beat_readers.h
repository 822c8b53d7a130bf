/* beat_readers.h - decides whether all hosts of the ring read version 2 of the heartbeat area.
 *
 * A release that reads only version 1 would stop its heartbeat after the upgrade, and would lose
 * the second opinion.  Each host writes into its slot which version it reads.  A host that is down
 * may return with any release, so only a heartbeat that is seen to advance counts as a proof.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_BEAT_BEAT_READERS_H
#define VRMS_QUORUM_BEAT_BEAT_READERS_H

#include "quorum/beat/beat_area.h"

struct vrms_beat_readers {
	const struct vrms_beat_area_view *first, *now; /* two reads, some heartbeats apart */
	uint32_t ids[VRMS_BEAT_SLOTS];                 /* corosync's node list, with 0 for a gap */
	bool tolerates_absent; /* A listed host may be without a slot, or silent. */
};

/* Returns -EPROTONOSUPPORT if a host has an older release, and -EAGAIN if a later read may still
 * bring the proof.  The slot of a host that is neither listed nor writing is ignored. */
VRMS_MUST_CHECK int vrms_beat_check_readers(const struct vrms_beat_readers *readers,
					    struct vrms_error *error);

#endif
