/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/clock.h"

#include "tests/unit/unit.h"

static int64_t time_ms = 1000;

static int64_t fake_now_ms(void *context)
{
	(void)context;
	return time_ms;
}

static void fake_sleep_ms(void *context, int64_t ms)
{
	(void)context;
	time_ms += ms;
}

static const struct vrms_clock fake = {.now_ms = fake_now_ms, .sleep_ms = fake_sleep_ms};

START_TEST(the_last_pause_may_end_after_the_deadline)
{
	struct vrms_deadline deadline = vrms_deadline_in(&fake, 100);

	while (vrms_deadline_pause(&deadline, 40)) {
	}
	ck_assert_int_eq(time_ms, 1120);
	ck_assert_int_eq(vrms_deadline_left_ms(&deadline), 0);
}
END_TEST

START_TEST(no_pause_begins_at_the_deadline)
{
	struct vrms_deadline deadline = vrms_deadline_at(&fake, 1040);

	ck_assert_int_eq(vrms_deadline_left_ms(&deadline), 40);
	ck_assert(vrms_deadline_pause(&deadline, 40));
	ck_assert(vrms_deadline_has_passed(&deadline));
	ck_assert(!vrms_deadline_pause(&deadline, 40));
	ck_assert_int_eq(time_ms, 1040);
}
END_TEST

START_TEST(a_pause_within_the_deadline_ends_at_it_or_before)
{
	struct vrms_deadline deadline = vrms_deadline_in(&fake, 100);

	ck_assert(!vrms_deadline_pause_within(&deadline, 101));
	ck_assert(vrms_deadline_pause_within(&deadline, 100));
	ck_assert_int_eq(time_ms, 1100);
}
END_TEST

START_TEST(without_a_clock_a_deadline_counts_on_the_systems)
{
	int64_t begin_us = vrms_now_us();
	struct vrms_deadline deadline = vrms_deadline_in(NULL, 5);

	while (vrms_deadline_pause(&deadline, 5)) {
	}
	ck_assert_int_ge(vrms_now_us() - begin_us, 4000);
	ck_assert_int_ge(vrms_now_ms(), deadline.end_ms);
}
END_TEST

START_TEST(a_time_in_the_future_is_normalized)
{
	int64_t before_ms = vrms_wall_ms();
	struct timespec until = vrms_timespec_in(CLOCK_REALTIME, 1999);

	ck_assert_int_lt(until.tv_nsec, 1000000000);
	ck_assert_int_ge(until.tv_sec * INT64_C(1000) + until.tv_nsec / 1000000, before_ms + 1999);
	ck_assert_int_le(until.tv_sec, vrms_wall_us() / 1000000 + 2);
}
END_TEST

UNIT_MAIN("clock", the_last_pause_may_end_after_the_deadline, no_pause_begins_at_the_deadline,
	  a_pause_within_the_deadline_ends_at_it_or_before,
	  without_a_clock_a_deadline_counts_on_the_systems, a_time_in_the_future_is_normalized)
