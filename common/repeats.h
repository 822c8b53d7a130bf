/* repeats.h - which lines of a log were written already: each is written when it is new, and again
 * once an hour with a count.
 *
 * Pure.  Plain bytes without pointers, which a program may keep in a file until the host reboots.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_REPEATS_H
#define VRMS_COMMON_REPEATS_H

#include <stdbool.h>
#include <stdint.h>

enum { VRMS_REPEATS_LINES = 16, VRMS_REPEATS_AGAIN_MS = 3600000 };

struct vrms_repeats { /* zeros: nothing was written */
	struct vrms_repeats_line {
		uint64_t digest; /* 0: a free row */
		uint64_t count;  /* since it was written */
		int64_t written_ms, seen_ms;
	} lines[VRMS_REPEATS_LINES];
};

/* Returns 0 when the line is to be left out; else how often it has come since it was written last,
 * this time included.  Lines that differ in measurements only ("523 ms", "12 %") are the same. */
uint64_t vrms_repeats_take(struct vrms_repeats *repeats, const char *line, int64_t now_ms);

/* Lines that have not come since then are new again.  Returns whether others remain. */
bool vrms_repeats_keep_since(struct vrms_repeats *repeats, int64_t since_ms);

#endif
