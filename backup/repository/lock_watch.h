/* lock_watch.h - what a waiting program has seen of other programs' locks.
 *
 * Pure: the caller says what time it is, on its own clock; clocks of two hosts
 * are never compared.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_LOCK_WATCH_H
#define VRMS_BACKUP_REPOSITORY_LOCK_WATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { VRMS_LOCK_WATCHED_MAX = 64, VRMS_LOCK_LOOK_MAX_MS = 1000 };

struct vrms_lock_watched {
	char name[64];
	char holder[64]; /* Each new holder of a name begins with the same beat. */
	uint64_t first;  /* beat that was seen */
	uint64_t beat;
	int64_t looked_ms; /* last */
	int64_t still_ms;  /* seen with this beat */
};

struct vrms_lock_watch {
	struct vrms_lock_watched rows[VRMS_LOCK_WATCHED_MAX];
	size_t count;
};

/* Notes a lock's beat.  True when it has been seen standing still for lease_ms: of the time
 * between two looks no more than VRMS_LOCK_LOOK_MAX_MS counts, for who slept, or waited for a file
 * server, saw nothing.  A lock that finds no room is taken for alive. */
bool vrms_lock_watch_stood_still(struct vrms_lock_watch *watch, const char *name,
				 const char *holder, uint64_t beat, int64_t now_ms,
				 int64_t lease_ms);

/* The beat that this lock had when it was first seen; `beat` for one that was never. */
uint64_t vrms_lock_watch_first(const struct vrms_lock_watch *watch, const char *name,
			       uint64_t beat);

#endif
