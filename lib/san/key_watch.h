/* key_watch.h - decides from successive readings of a LUN's keys whether this host has been fenced
 * at the storage.
 *
 * Only the target's answers are evaluated, so storage that is silent or slow never counts as a
 * fence.  The module is pure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_KEY_WATCH_H
#define VRMS_SAN_KEY_WATCH_H

#include "san/pr.h"

enum vrms_key_state {
	/* The key is missing, but not because of a fence: it was never registered, the host has
	 * removed it, or the array has lost everything. */
	VRMS_KEY_UNKNOWN,
	VRMS_KEY_REGISTERED,
	/* The host was fenced, or the target has restarted and other hosts have registered
	 * first. */
	VRMS_KEY_MAYBE_FENCED,
	VRMS_KEY_FENCED,
};

/* The caller sets the keys and zeroes the rest. */
struct vrms_key_watch {
	uint64_t key, marker_key; /* san/keys.h */
	/* Readings may have been missed since the key was last seen.  The caller sets this when its
	 * session breaks. */
	bool has_gap;
	bool had_key, had_marker;
	uint32_t generation; /* when the key was seen last */
};

enum vrms_key_state vrms_key_watch_update(struct vrms_key_watch *watch,
					  const struct vrms_pr_view *view);

#endif
