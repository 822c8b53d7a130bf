/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/policy/zone.h"

#include "backup/policy/civil.h"

int64_t vrms_zone_local(const struct vrms_zone *zone, int64_t time_s)
{
	return time_s + zone->offset_s(time_s);
}

/* Returns by how many seconds the clocks change within a day before or after this moment. */
static int64_t change_around(const struct vrms_zone *zone, int64_t time_s)
{
	int64_t change_s =
	    zone->offset_s(time_s + VRMS_DAY_S) - zone->offset_s(time_s - VRMS_DAY_S);

	return change_s < 0 ? -change_s : change_s;
}

static bool elapses_at(const struct vrms_calendar *calendar, int64_t local_s)
{
	int64_t at_s;

	return vrms_calendar_previous(calendar, local_s, &at_s) && at_s == local_s;
}

/* Converts a local time to UTC.  When the clocks go back, the local time occurs twice.  Returns how
 * many of the moments in ret_times_s count as an elapse, which is 1 or 2. */
static int find_moments(const struct vrms_zone *zone, const struct vrms_calendar *calendar,
			int64_t local_s, int64_t ret_times_s[2])
{
	int64_t before_s = zone->offset_s(local_s - VRMS_DAY_S);
	int64_t after_s = zone->offset_s(local_s + VRMS_DAY_S);
	int64_t first_s = local_s - before_s, second_s = local_s - after_s;
	bool is_first = zone->offset_s(first_s) == before_s;
	bool is_second = before_s != after_s && zone->offset_s(second_s) == after_s;
	int64_t change_s = before_s - after_s;

	ret_times_s[0] = is_first || !is_second ? first_s : second_s;
	ret_times_s[1] = second_s;
	return is_first && is_second && elapses_at(calendar, local_s - change_s) &&
		       elapses_at(calendar, local_s + change_s)
		   ? 2
		   : 1;
}

/* Local time advances with UTC, except near a change of the clocks.  There the search goes through
 * all local times that the change can move, and keeps the nearest moment. */
bool vrms_zone_previous(const struct vrms_zone *zone, const struct vrms_calendar *calendar,
			int64_t time_s, int64_t *ret_time_s)
{
	int64_t change_s = change_around(zone, time_s), now_s = vrms_zone_local(zone, time_s);
	int64_t at_s = now_s + change_s + 1;
	bool is_found = false;

	while ((!is_found || at_s > now_s - change_s) &&
	       vrms_calendar_previous(calendar, at_s - 1, &at_s)) {
		int64_t times_s[2];
		int count = find_moments(zone, calendar, at_s, times_s);

		for (int i = 0; i < count; i++) {
			if (times_s[i] <= time_s && (!is_found || times_s[i] > *ret_time_s)) {
				*ret_time_s = times_s[i];
				is_found = true;
			}
		}
	}
	return is_found;
}

bool vrms_zone_next(const struct vrms_zone *zone, const struct vrms_calendar *calendar,
		    int64_t time_s, int64_t *ret_time_s)
{
	int64_t change_s = change_around(zone, time_s), now_s = vrms_zone_local(zone, time_s);
	int64_t at_s = now_s - change_s - 1;
	bool is_found = false;

	while ((!is_found || at_s < now_s + change_s) &&
	       vrms_calendar_next(calendar, at_s, &at_s)) {
		int64_t times_s[2];
		int count = find_moments(zone, calendar, at_s, times_s);

		for (int i = 0; i < count; i++) {
			if (times_s[i] > time_s && (!is_found || times_s[i] < *ret_time_s)) {
				*ret_time_s = times_s[i];
				is_found = true;
			}
		}
	}
	return is_found;
}
