/* clock.h - the clock as a port, so that everything that waits can be tested without waiting.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_CLOCK_H
#define VRMS_COMMON_CLOCK_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

struct vrms_clock {
	void *context;
	/* Milliseconds of a clock that never goes back; its zero has no meaning. */
	int64_t (*now_ms)(void *context);
	/* Returns after at least `ms` milliseconds; at once for ms <= 0. */
	void (*sleep_ms)(void *context, int64_t ms);
};

/* CLOCK_MONOTONIC and clock_nanosleep. */
const struct vrms_clock *vrms_clock_system(void);

/* Seconds since 1970, for the age of a file.  time() lags by up to a tick, and since Linux 6.13 a
 * file's times do not (Documentation/filesystems/multigrain-ts.rst): by time() a new file can be
 * from the future. */
int64_t vrms_clock_date_s(void);

/* True when a is after b; both of one clock, such as the times of two files. */
bool vrms_clock_is_later(const struct timespec *a, const struct timespec *b);

/* Shorthands. */
int64_t vrms_clock_now_ms(const struct vrms_clock *clock);
void vrms_clock_sleep_ms(const struct vrms_clock *clock, int64_t ms);

#endif
