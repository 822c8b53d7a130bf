/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/units.h"
#include "tests/unit/unit.h"

static void expect(struct vrms_quantity quantity, const char *expected)
{
	ck_assert_str_eq(quantity.text, expected);
}

START_TEST(a_size_takes_the_next_unit_before_it_would_read_1024)
{
	expect(vrms_units_size(1023), "1023 B");
	expect(vrms_units_size(1024), "1.0 KiB");
	expect(vrms_units_size((1 << 20) - 52), "1023.9 KiB");
	expect(vrms_units_size((1 << 20) - 51), "1.0 MiB");
	expect(vrms_units_size(UINT64_MAX), "16384.0 PiB");
	expect(vrms_units_capacity(512 << 20), "512 MiB");
	expect(vrms_units_capacity(INT64_C(1) << 40), "1024.0 GiB");
}
END_TEST

START_TEST(a_span_is_rounded_to_the_nearest)
{
	expect(vrms_units_span(-5), "-5 ms");
	expect(vrms_units_span(1000), "1.0 s");
	expect(vrms_units_span(170000), "3 min");
	expect(vrms_units_span(7200000), "2.0 h");
	expect(vrms_units_span(172800000), "2.0 d");
	expect(vrms_units_span_precise(250), "0.25 ms");
	expect(vrms_units_span_precise(179e6), "179 s");
	expect(vrms_units_span_precise(750e6), "12.5 min");
	expect(vrms_units_span_precise(3 * 86400e6), "3 days");
	expect(vrms_units_estimate(170), "3 min");
	expect(vrms_units_estimate(3 * 86400), "72 h");
}
END_TEST

START_TEST(an_age_is_rounded_down)
{
	expect(vrms_units_age(-3), "0 s");
	expect(vrms_units_age(119), "119 s");
	expect(vrms_units_age(179), "2 min");
	expect(vrms_units_age(2 * 86400 - 1), "47 h");
	expect(vrms_units_age(2 * 86400), "2 d");
	expect(vrms_units_age_in_minutes(59), "0 min");
}
END_TEST

UNIT_MAIN("units", a_size_takes_the_next_unit_before_it_would_read_1024,
	  a_span_is_rounded_to_the_nearest, an_age_is_rounded_down)
