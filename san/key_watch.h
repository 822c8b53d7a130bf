/* key_watch.h - does the storage itself say that this host has been fenced?
 *
 * Pure.  Only answers are judged, so storage that is silent or slow never says so.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_KEY_WATCH_H
#define VRMS_SAN_KEY_WATCH_H

#include "san/pr.h"

enum vrms_key_state {
	VRMS_KEY_UNKNOWN, /* no key, and no fence: not let in yet, released, or all is
				  forgotten */
	VRMS_KEY_REGISTERED,
	VRMS_KEY_MAYBE_FENCED, /* fenced, or the target restarted and others were quicker to
				* register
				*/
	VRMS_KEY_FENCED,
};

/* Set the keys, and zero the rest. */
struct vrms_key_watch {
	uint64_t key, marker_key; /* san/keys.h */
	bool has_gap;             /* since the key was seen; set it when the session breaks */
	bool had_key, had_marker;
	uint32_t generation; /* when the key was seen last */
};

enum vrms_key_state vrms_key_watch_update(struct vrms_key_watch *watch,
					  const struct vrms_pr_view *view);

#endif
