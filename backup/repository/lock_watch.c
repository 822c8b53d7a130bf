/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/lock_watch.h"

#include <stdio.h>
#include <string.h>

static struct vrms_lock_watched *find(const struct vrms_lock_watch *watch, const char *name)
{
	for (size_t i = 0; i < watch->count; i++) {
		if (strcmp(watch->rows[i].name, name) == 0) {
			return (struct vrms_lock_watched *)(uintptr_t)&watch->rows[i];
		}
	}
	return NULL;
}

bool vrms_lock_watch_stood_still(struct vrms_lock_watch *watch, const char *name,
				 const char *holder, uint64_t beat, int64_t now_ms,
				 int64_t lease_ms)
{
	struct vrms_lock_watched *row = find(watch, name);

	if (row == NULL) {
		if (watch->count == VRMS_LOCK_WATCHED_MAX || strlen(name) >= sizeof(row->name)) {
			return false;
		}
		row = &watch->rows[watch->count++];
		strcpy(row->name, name);
		row->first = row->beat = beat;
	} else if (row->beat != beat || strcmp(row->holder, holder) != 0) {
		row->beat = beat;
		row->still_ms = 0;
	} else {
		int64_t seen_ms = now_ms - row->looked_ms;

		row->still_ms += seen_ms < VRMS_LOCK_LOOK_MAX_MS ? seen_ms : VRMS_LOCK_LOOK_MAX_MS;
	}
	snprintf(row->holder, sizeof(row->holder), "%s", holder);
	row->looked_ms = now_ms;
	return row->still_ms >= lease_ms;
}

uint64_t vrms_lock_watch_first(const struct vrms_lock_watch *watch, const char *name, uint64_t beat)
{
	const struct vrms_lock_watched *row = find(watch, name);

	return row != NULL ? row->first : beat;
}
