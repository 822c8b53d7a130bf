/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/units.h"

#include <math.h>
#include <stdio.h>

enum { MINUTE_S = 60, HOUR_S = 3600, DAY_S = 86400 };

/* A scale is an array of units in rising order.  Its last unit has no limit. */
struct unit {
	double below; /* The unit is for values under this limit. */
	double size;
	int decimals;
	const char *name;
};

static const struct unit ages[] = {
    {2 * MINUTE_S, 1, 0, "s"},
    {2 * HOUR_S, MINUTE_S, 0, "min"},
    {2 * DAY_S, HOUR_S, 0, "h"},
    {INFINITY, DAY_S, 0, "d"},
};

static const struct unit *find_unit(const struct unit *scale, double value)
{
	while (scale->below != INFINITY && value >= scale->below) {
		scale++;
	}
	return scale;
}

static struct vrms_quantity format(const struct unit *unit, double value)
{
	struct vrms_quantity quantity;

	snprintf(quantity.text, sizeof(quantity.text), "%.*f %s", unit->decimals,
		 value / unit->size, unit->name);
	return quantity;
}

struct vrms_quantity vrms_units_size(uint64_t bytes)
{
	/* A value that would be rounded to "1024.0" takes the next unit. */
	static const struct unit scale[] = {
	    {1023.95, 1, 0, "B"},
	    {1023.95 * 0x1p10, 0x1p10, 1, "KiB"},
	    {1023.95 * 0x1p20, 0x1p20, 1, "MiB"},
	    {1023.95 * 0x1p30, 0x1p30, 1, "GiB"},
	    {1023.95 * 0x1p40, 0x1p40, 1, "TiB"},
	    {INFINITY, 0x1p50, 1, "PiB"},
	};

	return format(find_unit(scale, (double)bytes), (double)bytes);
}

struct vrms_quantity vrms_units_capacity(int64_t bytes)
{
	static const struct unit scale[] = {{0x1p30, 0x1p20, 0, "MiB"},
					    {INFINITY, 0x1p30, 1, "GiB"}};

	return format(find_unit(scale, (double)bytes), (double)bytes);
}

struct vrms_quantity vrms_units_span(int64_t ms)
{
	static const struct unit scale[] = {
	    {1e3, 1, 0, "ms"},
	    {2e3 * MINUTE_S, 1e3, 1, "s"},
	    {2e3 * HOUR_S, 1e3 * MINUTE_S, 0, "min"},
	    {2e3 * DAY_S, 1e3 * HOUR_S, 1, "h"},
	    {INFINITY, 1e3 * DAY_S, 1, "d"},
	};

	return format(find_unit(scale, (double)ms), (double)ms);
}

struct vrms_quantity vrms_units_span_precise(double us)
{
	static const struct unit scale[] = {
	    {1, 1e-3, 0, "ms"},
	    {3 * MINUTE_S, 1, 0, "s"},
	    {3 * HOUR_S, MINUTE_S, 0, "min"},
	    {3 * DAY_S, HOUR_S, 0, "h"},
	    {INFINITY, DAY_S, 0, "days"},
	};
	const struct unit *unit = find_unit(scale, us / 1e6);
	double value = us / 1e6 / unit->size;
	struct vrms_quantity quantity;

	snprintf(quantity.text, sizeof(quantity.text), value < 100 ? "%.3g %s" : "%.0f %s", value,
		 unit->name);
	return quantity;
}

struct vrms_quantity vrms_units_estimate(double seconds)
{
	return format(find_unit(ages, seconds < DAY_S ? seconds : DAY_S), seconds);
}

static struct vrms_quantity format_age(const struct unit *scale, int64_t seconds)
{
	const struct unit *unit = find_unit(scale, (double)seconds);

	return format(unit, seconds < 0 ? 0 : (double)(seconds - seconds % (int64_t)unit->size));
}

struct vrms_quantity vrms_units_age(int64_t seconds)
{
	return format_age(ages, seconds);
}

struct vrms_quantity vrms_units_age_in_minutes(int64_t seconds)
{
	return format_age(ages + 1, seconds);
}
