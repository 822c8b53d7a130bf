/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "backup/policy/retention.h"
#include "tests/unit/unit.h"

enum { HOUR = 3600, DAY = 86400, COUNT_MAX = 2000 };

/* 2024-01-01 00:00 UTC, a Monday. */
static const int64_t monday = 1704067200;

static int64_t none_s(int64_t time_s)
{
	(void)time_s;
	return 0;
}
static int64_t hour_s(int64_t time_s)
{
	(void)time_s;
	return HOUR;
}
static const struct vrms_zone utc = {none_s}, east = {hour_s};

static size_t kept(const struct vrms_retention_point *points, size_t count)
{
	size_t result = 0;

	for (size_t i = 0; i < count; i++) {
		result += points[i].reasons != 0;
	}
	return result;
}

static void every(struct vrms_retention_point *points, size_t count, int64_t step_s)
{
	for (size_t i = 0; i < count; i++) {
		points[i] = (struct vrms_retention_point){.sequence = i + 1,
							  .time_s = monday + (int64_t)i * step_s};
	}
}

START_TEST(without_rules_everything_stays)
{
	struct vrms_retention none = {{0}};
	struct vrms_retention_point points[10];

	every(points, 10, HOUR);
	vrms_retention_apply(&none, &utc, points, 10);
	ck_assert_uint_eq(kept(points, 10), 10);
}
END_TEST

START_TEST(a_period_is_kept_by_its_newest_point)
{
	struct vrms_retention daily = {.keep = {[VRMS_KEEP_DAILY] = 3}};
	struct vrms_retention_point points[24 * 5];

	every(points, 24 * 5, HOUR);
	vrms_retention_apply(&daily, &utc, points, 24 * 5);
	ck_assert_uint_eq(kept(points, 24 * 5), 3);
	ck_assert_uint_eq(points[24 * 5 - 1].reasons & 1U << VRMS_KEEP_DAILY,
			  1U << VRMS_KEEP_DAILY);
	ck_assert_uint_ne(points[24 * 4 - 1].reasons, 0);
	ck_assert_uint_ne(points[24 * 3 - 1].reasons, 0);
}
END_TEST

START_TEST(rules_add_up)
{
	struct vrms_retention rules = {
	    .keep = {[VRMS_KEEP_LAST] = 2,
		     [VRMS_KEEP_WEEKLY] = 4,
		     [VRMS_KEEP_MONTHLY] = 6,
		     [VRMS_KEEP_YEARLY] = 2},
	};
	static struct vrms_retention_point points[730];

	every(points, 730, DAY); /* 2024 (a leap year) and 2025, without its last day */
	vrms_retention_apply(&rules, &utc, points, 730);
	/* 2025-12-30 (last, week, month, year), -29 (last), weeks: 28, 21, 14; months: Nov..Jul
	 * ends 30, 31, 30, 31, 31; year: 2024-12-31. */
	ck_assert_uint_eq(kept(points, 730), 2 + 3 + 5 + 1);
	ck_assert_uint_eq(points[365].reasons, 1U << VRMS_KEEP_YEARLY);
}
END_TEST

START_TEST(weeks_start_on_monday)
{
	struct vrms_retention weekly = {.keep = {[VRMS_KEEP_WEEKLY] = 2}};
	struct vrms_retention_point points[8];

	every(points, 8, DAY); /* Monday to Monday */
	vrms_retention_apply(&weekly, &utc, points, 8);
	ck_assert_uint_eq(kept(points, 8), 2);
	ck_assert_uint_ne(points[6].reasons, 0); /* Sunday */
	ck_assert_uint_ne(points[7].reasons, 0); /* Monday */
}
END_TEST

START_TEST(local_time_decides_which_day_it_is)
{
	struct vrms_retention daily = {.keep = {[VRMS_KEEP_DAILY] = 9}};
	struct vrms_retention_point points[2];

	every(points, 2, HOUR);
	points[0].time_s = monday - HOUR / 2;
	points[1].time_s = monday + HOUR / 2;
	vrms_retention_apply(&daily, &utc, points, 2);
	ck_assert_uint_eq(kept(points, 2), 2);
	vrms_retention_apply(&daily, &east, points, 2);
	ck_assert_uint_eq(kept(points, 2), 1);
}
END_TEST

START_TEST(a_clock_that_went_back_does_not_lose_the_newest)
{
	struct vrms_retention daily = {.keep = {[VRMS_KEEP_DAILY] = 1}};
	struct vrms_retention_point points[3];

	every(points, 3, DAY);
	points[2].time_s = -5 * DAY; /* 1969 */
	vrms_retention_apply(&daily, &utc, points, 3);
	ck_assert_uint_ne(points[2].reasons, 0);
	ck_assert_uint_eq(kept(points, 3), 1);
}
END_TEST

/* Thirty days with a point each, then a stranger's hundred with dates of his choice in one fetch.
 */
START_TEST(a_flood_of_fetched_points_pushes_no_other_out)
{
	struct vrms_retention daily = {.keep = {[VRMS_KEEP_DAILY] = 31}};
	struct vrms_retention_point points[130];

	every(points, 130, DAY);
	for (size_t i = 0; i < 130; i++) {
		points[i].fetched_s = (i < 30 ? points[i].time_s : points[30].time_s) + HOUR;
	}
	vrms_retention_apply(&daily, &utc, points, 130);
	ck_assert_uint_eq(kept(points, 30), 30);
	ck_assert_uint_eq(kept(points + 30, 100), 31);
}
END_TEST

/* A first copy brings many days at once: they count as days. */
START_TEST(what_came_in_one_fetch_is_kept_by_its_own_days)
{
	struct vrms_retention daily = {.keep = {[VRMS_KEEP_DAILY] = 7}};
	struct vrms_retention_point points[10];

	every(points, 10, DAY);
	for (size_t i = 0; i < 10; i++) {
		points[i].fetched_s = monday + 20 * DAY;
	}
	vrms_retention_apply(&daily, &utc, points, 10);
	ck_assert_uint_eq(kept(points, 10), 7);
}
END_TEST

START_TEST(a_point_names_every_rule_that_keeps_it)
{
	struct vrms_retention rules = {
	    .keep = {[VRMS_KEEP_DAILY] = 1, [VRMS_KEEP_MONTHLY] = 2, [VRMS_KEEP_YEARLY] = 2}};
	struct vrms_retention_point points[3];

	every(points, 3, 360 * DAY);
	points[0].reasons = ~0U;
	vrms_retention_apply(&rules, &utc, points, 3);
	ck_assert_uint_eq(points[0].reasons, 0);
	ck_assert_uint_eq(points[1].reasons, 1U << VRMS_KEEP_MONTHLY | 1U << VRMS_KEEP_YEARLY);
	ck_assert_uint_eq(points[2].reasons,
			  points[1].reasons | 1U << VRMS_KEEP_DAILY | 1U << VRMS_KEEP_LAST);
	vrms_retention_apply(&rules, &utc, points + 1, 1);
	ck_assert_uint_eq(points[1].reasons, points[2].reasons);
}
END_TEST

START_TEST(a_monthly_rule_keeps_the_months_in_which_points_were_fetched_last)
{
	struct vrms_retention monthly = {.keep = {[VRMS_KEEP_MONTHLY] = 1}};
	struct vrms_retention_point points[3];

	every(points, 3, DAY);
	points[0].fetched_s = monday + 70 * DAY;
	points[1].fetched_s = monday + 40 * DAY;
	vrms_retention_apply(&monthly, &utc, points, 3);
	ck_assert(points[0].reasons != 0 && points[1].reasons == 0 && points[2].reasons != 0);
}
END_TEST

START_TEST(an_hourly_rule_keeps_the_newest_point_of_each_hour)
{
	struct vrms_retention hourly = {.keep = {[VRMS_KEEP_HOURLY] = 2}};
	struct vrms_retention_point points[6];

	every(points, 6, HOUR / 2);
	vrms_retention_apply(&hourly, &utc, points, 6);
	ck_assert(kept(points, 6) == 2 && points[3].reasons != 0 && points[5].reasons != 0);
}
END_TEST

START_TEST(a_fetch_pushes_out_no_point_that_was_taken_here)
{
	struct vrms_retention daily = {.keep = {[VRMS_KEEP_DAILY] = 1}};
	struct vrms_retention_point points[2];

	every(points, 2, DAY);
	points[1].fetched_s = monday + 2 * DAY;
	vrms_retention_apply(&daily, &utc, points, 2);
	ck_assert_uint_eq(kept(points, 2), 2);
}
END_TEST

UNIT_MAIN("backup_retention", a_flood_of_fetched_points_pushes_no_other_out,
	  what_came_in_one_fetch_is_kept_by_its_own_days, without_rules_everything_stays,
	  a_period_is_kept_by_its_newest_point, rules_add_up, weeks_start_on_monday,
	  local_time_decides_which_day_it_is, a_clock_that_went_back_does_not_lose_the_newest,
	  a_point_names_every_rule_that_keeps_it,
	  a_monthly_rule_keeps_the_months_in_which_points_were_fetched_last,
	  an_hourly_rule_keeps_the_newest_point_of_each_hour,
	  a_fetch_pushes_out_no_point_that_was_taken_here)
