/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <time.h>

#include "backup/policy/civil.h"
#include "backup/policy/retention.h"
#include "backup/policy/schedule.h"
#include "tests/unit/unit.h"

enum { HOUR = VRMS_HOUR_S, DAY = VRMS_DAY_S };

/* Berlin in 2026: an hour on 29 March at 01:00 UTC, and back on 25 October at 01:00 UTC. */
static const int64_t spring = 1774746000, autumn = 1792890000;

static int64_t berlin_s(int64_t time_s)
{
	return time_s >= spring && time_s < autumn ? 2 * HOUR : HOUR;
}
static const struct vrms_zone berlin = {berlin_s};

/* How often a calendar elapses in (from, to], by either way round. */
static int count(const char *text, int64_t from_s, int64_t to_s)
{
	struct vrms_calendar calendar;
	int64_t at_s;
	int forth = 0, back = 0;

	ck_assert_int_eq(vrms_calendar_parse(text, &calendar, NULL), 0);
	for (at_s = from_s; vrms_zone_next(&berlin, &calendar, at_s, &at_s) && at_s <= to_s;) {
		forth++;
	}
	for (at_s = to_s; vrms_zone_previous(&berlin, &calendar, at_s, &at_s) && at_s > from_s;) {
		back++;
		at_s--;
	}
	ck_assert_int_eq(forth, back);
	return forth;
}

START_TEST(a_fixed_time_comes_once_in_the_hour_that_comes_twice)
{
	ck_assert_int_eq(count("02:30", autumn - 10 * HOUR, autumn + 10 * HOUR), 1);
	ck_assert_int_eq(count("Sun 02:30", autumn - 3 * DAY, autumn + 3 * DAY), 1);
	ck_assert_int_eq(count("daily", autumn - 3 * DAY, autumn + 3 * DAY), 6);
}
END_TEST

START_TEST(what_comes_in_every_hour_leaves_none_out)
{
	ck_assert_int_eq(count("hourly", autumn - 10 * HOUR, autumn + 10 * HOUR), 20);
	ck_assert_int_eq(count("*:0/15", autumn - 10 * HOUR, autumn + 10 * HOUR), 80);
	ck_assert_int_eq(count("*:0/15", spring - 10 * HOUR, spring + 10 * HOUR), 80);
}
END_TEST

START_TEST(a_time_that_is_skipped_comes_all_the_same)
{
	struct vrms_calendar calendar;
	int64_t at_s;

	ck_assert_int_eq(count("02:30", spring - 10 * HOUR, spring + 10 * HOUR), 1);
	ck_assert_int_eq(vrms_calendar_parse("02:30", &calendar, NULL), 0);
	ck_assert(vrms_zone_next(&berlin, &calendar, spring - 5 * HOUR, &at_s));
	ck_assert_int_eq(at_s, spring + HOUR / 2); /* 03:30 */
}
END_TEST

/* 23:30 each day, and in one of the nights the clocks go forward. */
START_TEST(each_point_is_of_the_day_that_it_was_made_on)
{
	struct vrms_retention daily = {.keep = {[VRMS_KEEP_DAILY] = 7}};
	struct vrms_retention_point points[7];
	int64_t at_s = spring - 4 * DAY;
	struct vrms_calendar calendar;

	ck_assert_int_eq(vrms_calendar_parse("23:30", &calendar, NULL), 0);
	for (size_t i = 0; i < 7; i++) {
		ck_assert(vrms_zone_next(&berlin, &calendar, at_s, &at_s));
		points[i] = (struct vrms_retention_point){.sequence = i + 1, .time_s = at_s};
	}
	vrms_retention_apply(&daily, &berlin, points, 7);
	for (size_t i = 0; i < 7; i++) {
		ck_assert_uint_ne(points[i].reasons, 0);
	}
}
END_TEST

START_TEST(dates_and_weekdays_are_those_of_the_c_library)
{
	for (int64_t days = -800; days < (sizeof(time_t) > 4 ? 160000 : 24000); days++) {
		struct vrms_civil_day day = vrms_civil_from_days(days);
		struct tm tm;

		gmtime_r(&(time_t){days * DAY}, &tm);
		ck_assert(day.year == tm.tm_year + 1900 && day.month == tm.tm_mon + 1 &&
			  day.day == tm.tm_mday &&
			  vrms_civil_weekday(days) == (tm.tm_wday + 6) % 7);
	}
}
END_TEST

UNIT_MAIN("backup_zone", a_fixed_time_comes_once_in_the_hour_that_comes_twice,
	  what_comes_in_every_hour_leaves_none_out, a_time_that_is_skipped_comes_all_the_same,
	  each_point_is_of_the_day_that_it_was_made_on,
	  dates_and_weekdays_are_those_of_the_c_library)
