/* zone.h - finds when a calendar expression elapses in a time zone with daylight saving time.
 *
 * A calendar (backup/policy/calendar.h) knows only local time, but schedules compare seconds since
 * 1970 in UTC.  The module is pure: the caller supplies the zone's offset as a function.
 *
 * A time in the hour that the clocks skip elapses when it would have without the change.  A time in
 * the hour that repeats elapses once, unless the expression matches every hour.  cron(8) does the
 * same.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_POLICY_ZONE_H
#define VRMS_BACKUP_POLICY_ZONE_H

#include "backup/policy/calendar.h"

struct vrms_zone {
	/* Returns local time minus UTC at that moment. */
	int64_t (*offset_s)(int64_t time_s);
};

int64_t vrms_zone_local(const struct vrms_zone *zone, int64_t time_s);

/* Finds the last elapse at time_s or before it.  Returns false when there is none. */
bool vrms_zone_previous(const struct vrms_zone *zone, const struct vrms_calendar *calendar,
			int64_t time_s, int64_t *ret_time_s);

/* Finds the first elapse after time_s.  Returns false when there is none. */
bool vrms_zone_next(const struct vrms_zone *zone, const struct vrms_calendar *calendar,
		    int64_t time_s, int64_t *ret_time_s);

#endif
