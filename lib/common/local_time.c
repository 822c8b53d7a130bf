/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/local_time.h"

#include <time.h>

struct vrms_quantity vrms_local_time(int64_t time_s)
{
	struct vrms_quantity shown;
	struct tm parts;

	if (time_s <= 0 || localtime_r(&(time_t){time_s}, &parts) == NULL ||
	    strftime(shown.text, sizeof(shown.text), "%F %T", &parts) == 0) {
		return (struct vrms_quantity){"-"};
	}
	return shown;
}

struct vrms_quantity vrms_utc_date(int64_t time_s)
{
	const time_t at = (time_t)time_s;
	struct vrms_quantity date;
	struct tm parts = {0};

	gmtime_r(&at, &parts);
	strftime(date.text, sizeof(date.text), "%Y-%m-%dT%H:%M:%SZ", &parts);
	return date;
}

struct vrms_quantity vrms_utc_date_in(int64_t seconds)
{
	return vrms_utc_date(time(NULL) + seconds);
}
