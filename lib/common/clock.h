/* clock.h - clocks and deadlines.
 *
 * Code that waits takes its clock as a port, so that a test can run it without waiting.  A loop
 * that polls or retries keeps a deadline, and the loop's condition does the sleeping:
 *
 *	struct vrms_deadline deadline = vrms_deadline_in(clock, 3000);
 *
 *	while (!is_off(vm)) {
 *		if (!vrms_deadline_pause(&deadline, 50)) {
 *			return vrms_error_set(error, -ETIMEDOUT, "the VM is still on");
 *		}
 *	}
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

/* The system's monotonic clock, for code that needs no port. */
int64_t vrms_now_ms(void);
int64_t vrms_now_us(void);
void vrms_sleep_ms(int64_t ms);

/* The wall clock, counted from 1970.  It can jump, so it serves time stamps and not time limits. */
int64_t vrms_wall_ms(void);
int64_t vrms_wall_us(void);

/* The time `ms` from now on the clock `id`, as pthread_cond_timedwait() takes it. */
struct timespec vrms_timespec_in(clockid_t id, int64_t ms);

struct vrms_deadline {
	const struct vrms_clock *clock;
	int64_t end_ms; /* on `clock` */
};

/* A deadline `ms` from now, or at the time `end_ms`.  A NULL clock means the system's. */
struct vrms_deadline vrms_deadline_in(const struct vrms_clock *clock, int64_t ms);
struct vrms_deadline vrms_deadline_at(const struct vrms_clock *clock, int64_t end_ms);

/* The time until the deadline; 0 once it has been reached. */
int64_t vrms_deadline_left_ms(const struct vrms_deadline *deadline);
bool vrms_deadline_has_passed(const struct vrms_deadline *deadline);

/* Returns false at once if the deadline has been reached.  Otherwise sleeps for the whole pause
 * and returns true, so the caller's last attempt may begin up to one pause after the deadline. */
bool vrms_deadline_pause(const struct vrms_deadline *deadline, int64_t pause_ms);

/* Like vrms_deadline_pause(), but returns false if the pause would end after the deadline. */
bool vrms_deadline_pause_within(const struct vrms_deadline *deadline, int64_t pause_ms);

#endif
