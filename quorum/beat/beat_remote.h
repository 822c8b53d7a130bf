/* beat_remote.h - the slots of remote hosts, which version 2 adds behind those of the ring.
 *
 * A remote host has no node id and reads no other slot, so it cannot choose a slot as the ring's
 * hosts do.  A host of the ring writes its name into a slot instead, and the remote host only ever
 * writes to the slot that has its name.  The header counts the slots that have been assigned so
 * far, and nothing behind them is read.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_BEAT_BEAT_REMOTE_H
#define VRMS_QUORUM_BEAT_BEAT_REMOTE_H

#include "quorum/beat/beat_area.h"

/* Index i is the slot VRMS_BEAT_SLOTS + i. */
struct vrms_beat_remotes {
	unsigned count;
	enum vrms_slot_state states[VRMS_BEAT_REMOTE_SLOTS];
	struct vrms_beat beats[VRMS_BEAT_REMOTE_SLOTS]; /* of VALID slots */
};

/* Reads the remote slots with one read.  Their number is that of the header as it was last read,
 * by vrms_beat_area_open() or vrms_beat_area_read().  Without such slots nothing is read. */
VRMS_MUST_CHECK int vrms_beat_area_read_remotes(struct vrms_beat_area *san,
						struct vrms_beat_remotes *remotes,
						struct vrms_error *error);

/* Returns the index of the host's slot, or -ENOENT.  Names are compared without regard to case. */
int vrms_beat_remotes_find(const struct vrms_beat_remotes *remotes, const char *name);

/* Reads the header and one slot.  Returns -ESTALE if the area was made anew, or if the slot no
 * longer has that host's name. */
VRMS_MUST_CHECK int vrms_beat_area_read_own(struct vrms_beat_area *san, unsigned slot,
					    const char *name, struct vrms_beat *ret_beat,
					    struct vrms_error *error);

/* Makes the area one of version 2, with a single write of the header.  The ring's slots and the
 * area's id stay, so hosts that read version 2 go on without a pause.  The caller has checked that
 * all hosts do.  Returns -ENOSPC if the device has no room for a remote slot. */
VRMS_MUST_CHECK int vrms_beat_area_upgrade(struct vrms_beat_area *san, struct vrms_error *error);

/* Gives a remote host a slot, unless it has one.  Processes of this host may call it at the same
 * time, but the caller has to keep other hosts from doing so.  An interrupted call leaves the host
 * without a slot and can be repeated.
 * Errors: -EPROTONOSUPPORT for version 1, -ENOSPC when no slot is left, -EINVAL for the name. */
VRMS_MUST_CHECK int vrms_beat_area_assign(struct vrms_beat_area *san, const char *name,
					  unsigned *ret_slot, struct vrms_error *error);

#endif
