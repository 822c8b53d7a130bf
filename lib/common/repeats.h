/* repeats.h - remembers recent log messages, so that repeated ones can be suppressed.
 *
 * A message is written when it is new, and then once an hour with a count.  The module is pure.
 * Its state contains no pointers, so an agent can keep it in a file between runs, until the host
 * reboots.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_REPEATS_H
#define VRMS_COMMON_REPEATS_H

#include <stdbool.h>
#include <stdint.h>

enum { VRMS_REPEATS_LINES = 16, VRMS_REPEATS_AGAIN_MS = 3600000 };

struct vrms_repeats { /* A zeroed one has seen no message. */
	struct vrms_repeats_line {
		uint64_t digest; /* A free row has 0. */
		uint64_t count;  /* This counts the repetitions since it was written. */
		int64_t written_ms, seen_ms;
	} lines[VRMS_REPEATS_LINES];
};

/* Returns 0 when the message should be suppressed.  Otherwise it returns how often the message has
 * occurred since it was last written, including this time.  Messages that differ only in
 * measurements, such as "523 ms" or "12 %", count as the same. */
uint64_t vrms_repeats_take(struct vrms_repeats *repeats, const char *line, int64_t now_ms);

/* Forgets the messages that have not occurred since `since_ms`.  Returns whether any message is
 * still remembered. */
bool vrms_repeats_keep_since(struct vrms_repeats *repeats, int64_t since_ms);

#endif
