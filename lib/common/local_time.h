/* local_time.h - formats a point in time for people, in the one form that all commands use,
 * or for the rules of Pacemaker.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_LOCAL_TIME_H
#define VRMS_COMMON_LOCAL_TIME_H

#include "common/units.h"

/* Formats seconds since the epoch as "2026-12-25 22:15:44" in the local time zone.  A time that is
 * not after the epoch, or that the calendar cannot hold, gives "-". */
struct vrms_quantity vrms_local_time(int64_t time_s);

/* These format a time since 1970, or the time that lies so many seconds ahead, as
 * "2026-12-25T21:15:44Z" (RFC 3339, 5.6).  Such dates sort as text. */
struct vrms_quantity vrms_utc_date(int64_t time_s);
struct vrms_quantity vrms_utc_date_in(int64_t seconds);

#endif
