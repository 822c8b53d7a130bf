/* units.h - formats sizes and time spans for people, each in a unit that suits its magnitude.
 *
 * The commands differ in how exact they are, and scripts may read their output, so there is one
 * function for each form.  The result is returned by value and needs no buffer:
 *
 *	printf("%s in %s\n", vrms_units_size(bytes).text, vrms_units_span(took_ms).text);
 *
 * The text lives until the end of the full expression, unless the struct is put into a variable.
 * The module is pure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_UNITS_H
#define VRMS_COMMON_UNITS_H

#include <stdint.h>

struct vrms_quantity {
	char text[32];
};

/* Any amount of data: "17 B", "1.5 KiB", "512.0 MiB", and so on up to PiB. */
struct vrms_quantity vrms_units_size(uint64_t bytes);

/* The size of memory or of a disk: "512 MiB", "4.0 GiB". */
struct vrms_quantity vrms_units_capacity(int64_t bytes);

/* A measured time: "5 ms", "5.0 s", "5 min", "5.0 h", "5.0 d". */
struct vrms_quantity vrms_units_span(int64_t ms);

/* A time with three significant digits: "0.25 ms", "1.23 s", "12.5 min", "4 h", "365 days". */
struct vrms_quantity vrms_units_span_precise(double us);

/* An estimated time, rounded to the nearest whole unit: "90 s", "5 min", "72 h". */
struct vrms_quantity vrms_units_estimate(double seconds);

/* The time since an event, rounded down: "90 s", "5 min", "3 h", "2 d".  A negative time counts as
 * zero.  The second function begins at "0 min". */
struct vrms_quantity vrms_units_age(int64_t seconds);
struct vrms_quantity vrms_units_age_in_minutes(int64_t seconds);

#endif
