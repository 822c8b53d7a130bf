/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/clock.h"

#include <errno.h>
#include <time.h>

static int64_t read_us(clockid_t id)
{
	struct timespec now;

	clock_gettime(id, &now);
	return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

int64_t vrms_now_us(void)
{
	return read_us(CLOCK_MONOTONIC);
}

int64_t vrms_now_ms(void)
{
	return vrms_now_us() / 1000;
}

int64_t vrms_wall_us(void)
{
	return read_us(CLOCK_REALTIME);
}

int64_t vrms_wall_ms(void)
{
	return vrms_wall_us() / 1000;
}

struct timespec vrms_timespec_in(clockid_t id, int64_t ms)
{
	struct timespec time;

	clock_gettime(id, &time);
	time.tv_nsec += ms % 1000 * 1000000;
	time.tv_sec += ms / 1000 + time.tv_nsec / 1000000000;
	time.tv_nsec %= 1000000000;
	return time;
}

void vrms_sleep_ms(int64_t ms)
{
	if (ms <= 0) {
		return;
	}
	/* An absolute time, so that signals do not make the sleep longer. */
	struct timespec until = vrms_timespec_in(CLOCK_MONOTONIC, ms);

	while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL) == EINTR) {
	}
}

static int64_t system_now_ms(void *context)
{
	(void)context;
	return vrms_now_ms();
}

static void system_sleep_ms(void *context, int64_t ms)
{
	(void)context;
	vrms_sleep_ms(ms);
}

const struct vrms_clock *vrms_clock_system(void)
{
	static const struct vrms_clock clock = {
	    .now_ms = system_now_ms,
	    .sleep_ms = system_sleep_ms,
	};

	return &clock;
}

int64_t vrms_clock_date_s(void)
{
	return vrms_wall_ms() / 1000;
}

int64_t vrms_clock_now_ms(const struct vrms_clock *clock)
{
	return clock->now_ms(clock->context);
}

void vrms_clock_sleep_ms(const struct vrms_clock *clock, int64_t ms)
{
	clock->sleep_ms(clock->context, ms);
}

bool vrms_clock_is_later(const struct timespec *a, const struct timespec *b)
{
	return a->tv_sec != b->tv_sec ? a->tv_sec > b->tv_sec : a->tv_nsec > b->tv_nsec;
}

struct vrms_deadline vrms_deadline_at(const struct vrms_clock *clock, int64_t end_ms)
{
	return (struct vrms_deadline){.clock = clock ?: vrms_clock_system(), .end_ms = end_ms};
}

struct vrms_deadline vrms_deadline_in(const struct vrms_clock *clock, int64_t ms)
{
	return vrms_deadline_at(clock, vrms_clock_now_ms(clock ?: vrms_clock_system()) + ms);
}

int64_t vrms_deadline_left_ms(const struct vrms_deadline *deadline)
{
	int64_t now_ms = vrms_clock_now_ms(deadline->clock);

	return now_ms < deadline->end_ms ? deadline->end_ms - now_ms : 0;
}

bool vrms_deadline_has_passed(const struct vrms_deadline *deadline)
{
	return vrms_deadline_left_ms(deadline) == 0;
}

bool vrms_deadline_pause(const struct vrms_deadline *deadline, int64_t pause_ms)
{
	if (vrms_deadline_has_passed(deadline)) {
		return false;
	}
	vrms_clock_sleep_ms(deadline->clock, pause_ms);
	return true;
}

bool vrms_deadline_pause_within(const struct vrms_deadline *deadline, int64_t pause_ms)
{
	if (vrms_clock_now_ms(deadline->clock) + pause_ms > deadline->end_ms) {
		return false;
	}
	vrms_clock_sleep_ms(deadline->clock, pause_ms);
	return true;
}
