/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/core/quantiles.h"
#include "quorum/core/stall_model.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "common/random.h"
#include "tests/unit/unit.h"

static uint32_t sketch_quantile(const struct vrms_sketch *sketch, uint32_t part_per_million)
{
	const struct vrms_history history = {.minutes = {*sketch}};

	return vrms_history_minutes_quantile(&history, part_per_million);
}

START_TEST(a_quantile_is_never_too_small_and_at_most_a_sixteenth_too_large)
{
	for (uint64_t exact = 0; exact < UINT32_MAX; exact = exact * 5 / 4 + 1) {
		struct vrms_sketch sketch;

		memset(&sketch, 0, sizeof(sketch));
		vrms_sketch_add(&sketch, (uint32_t)exact);
		vrms_sketch_add(&sketch, (uint32_t)exact);
		vrms_sketch_add(&sketch, UINT32_MAX);
		uint32_t median = sketch_quantile(&sketch, 500000);

		ck_assert_uint_ge(median, exact);
		ck_assert_uint_le(median, exact + exact / 16 + 1);
	}
}
END_TEST

START_TEST(an_empty_sketch_has_quantile_zero)
{
	struct vrms_sketch sketch;

	memset(&sketch, 0, sizeof(sketch));
	ck_assert_uint_eq(sketch_quantile(&sketch, 999000), 0);
}
END_TEST

START_TEST(the_largest_value_is_exact)
{
	struct vrms_sketch sketch;

	memset(&sketch, 0, sizeof(sketch));
	vrms_sketch_add(&sketch, 1234567);
	vrms_sketch_add(&sketch, 3);
	ck_assert_uint_eq(sketch_quantile(&sketch, 1000000), 1234567);
}
END_TEST

START_TEST(the_minutes_forget_what_the_hours_remember)
{
	struct vrms_history history;

	vrms_history_init(&history);
	vrms_history_add(&history, 1000, 500);
	vrms_history_add(&history, 11 * 60000, 7);
	ck_assert_uint_eq(vrms_history_minutes_quantile(&history, 1000000), 7);
	ck_assert_uint_eq(vrms_history_hours_quantile(&history, 1000000), 500);
	vrms_history_add(&history, 25LL * 3600000, 9);
	ck_assert_uint_eq(vrms_history_hours_quantile(&history, 1000000), 9);
}
END_TEST

START_TEST(sixty_blocks_are_needed_for_a_fit)
{
	struct vrms_tail *tail VRMS_CLEANUP(vrms_tail_freep) = vrms_tail_new(1000, 100);
	struct vrms_tail_fit fit;

	ck_assert_ptr_nonnull(tail);
	ck_assert_int_eq(vrms_tail_block_count(tail), 0);
	for (int64_t block = 0; block < VRMS_TAIL_BLOCKS_MIN; block++) {
		ck_assert(!vrms_tail_fit(tail, &fit));
		vrms_tail_add(tail, block * 1000, (uint32_t)(100 + block * 7 % 13));
	}
	ck_assert(vrms_tail_fit(tail, &fit));
	ck_assert_int_eq(fit.block_count, VRMS_TAIL_BLOCKS_MIN);
}
END_TEST

START_TEST(a_recent_maximum_covers_its_window_only)
{
	struct vrms_tail *tail VRMS_CLEANUP(vrms_tail_freep) = vrms_tail_new(1000, 100);

	vrms_tail_add(tail, 5000, 900);
	vrms_tail_add(tail, 20000, 30);
	ck_assert_uint_eq(vrms_tail_recent_max_us(tail, 20000, 30000), 900);
	ck_assert_uint_eq(vrms_tail_recent_max_us(tail, 20000, 10000), 30);
	vrms_tail_add(tail, 500000, 1); /* longer than the ring: all the old is gone */
	ck_assert_uint_eq(vrms_tail_recent_max_us(tail, 500000, 1000000), 1);
}
END_TEST

START_TEST(the_rate_falls_as_the_stall_grows)
{
	struct vrms_tail *tail VRMS_CLEANUP(vrms_tail_freep) = vrms_tail_new(1000, 3600);
	struct vrms_random random;
	struct vrms_tail_fit fit;

	vrms_random_init(&random, 1);
	for (int64_t block = 0; block < 3600; block++) {
		vrms_tail_add(tail, block * 1000, (uint32_t)vrms_random_below(&random, 5000));
	}
	ck_assert(vrms_tail_fit(tail, &fit));
	double last = INFINITY;

	for (double x_us = 0; x_us < 1e7; x_us += 1000) {
		double rate = vrms_tail_rate_per_year(&fit, x_us);

		ck_assert(rate <= last && rate >= 0);
		last = rate;
	}
}
END_TEST

/* A draw from a generalised Pareto distribution by inversion. */
static double draw(struct vrms_random *random, double scale, double shape)
{
	double u = 1 - vrms_random_unit(random);

	return shape == 0 ? -scale * log(u) : scale * (pow(u, -shape) - 1) / shape;
}

/* Extrapolates six hours to a thousand, and compares with the law that made the six hours. */
static void compare_with_law(double shape, double least_ratio, double most_ratio)
{
	double sum_log_ratio = 0;
	enum { RUNS = 40 };

	for (uint64_t seed = 0; seed < RUNS; seed++) {
		struct vrms_tail *tail VRMS_CLEANUP(vrms_tail_freep) = vrms_tail_new(1000, 21600);
		struct vrms_random random;
		struct vrms_tail_fit fit;

		vrms_random_init(&random, seed);
		for (int64_t block = 0; block < 21600; block++) {
			double value_us = 200 + draw(&random, 1000, shape);

			vrms_tail_add(tail, block * 1000, (uint32_t)value_us);
		}
		ck_assert(vrms_tail_fit(tail, &fit));
		/* The stall that comes once in a thousand hours by the law itself. */
		double blocks = 3600e3;
		double level_us = 200 + (shape == 0 ? 1000 * log(blocks)
						    : 1000 * (pow(blocks, shape) - 1) / shape);
		double law_per_year = fit.blocks_per_year / blocks;

		sum_log_ratio += log(vrms_tail_rate_per_year(&fit, level_us) / law_per_year);
	}
	double ratio = exp(sum_log_ratio / RUNS);

	printf("shape %.2f: predicted / true rate of the thousand-hour stall: %.2f\n", shape,
	       ratio);
	ck_assert_msg(ratio >= least_ratio && ratio <= most_ratio, "shape %f: ratio %f", shape,
		      ratio);
}

START_TEST(the_extrapolation_errs_on_the_long_side_by_less_than_thirty)
{
	compare_with_law(0, 1, 30);
	compare_with_law(0.15, 1, 30);
	compare_with_law(0.3, 1, 30);
}
END_TEST

START_TEST(a_constant_series_still_gets_a_tail)
{
	struct vrms_tail *tail VRMS_CLEANUP(vrms_tail_freep) = vrms_tail_new(1000, 100);
	struct vrms_tail_fit fit;

	for (int64_t block = 0; block < 100; block++) {
		vrms_tail_add(tail, block * 1000, 4000);
	}
	ck_assert(vrms_tail_fit(tail, &fit));
	/* Ten equal peaks have the shape 0 before it is made cautious. */
	ck_assert_double_eq_tol(fit.shape, 0.1125 + 1.1125 / sqrt(40), 1e-9);
	ck_assert_double_eq(fit.scale_us, 201);
	ck_assert(vrms_tail_rate_per_year(&fit, 5000) > vrms_tail_rate_per_year(&fit, 50000));
}
END_TEST

enum { SERIES = 4000, KEPT = 700 };

/* Against a tail that was never asked before, and against a walk over the series. */
static void compare_with_fresh(struct vrms_tail *tail, const int64_t *at_ms, const uint32_t *value,
			       int last)
{
	struct vrms_tail *fresh VRMS_CLEANUP(vrms_tail_freep) = vrms_tail_new(1000, KEPT);
	struct vrms_tail_fit one = {0}, other = {0};
	uint32_t most = 0;

	for (int i = 0; i <= last; i++) {
		vrms_tail_add(fresh, at_ms[i], value[i]);
		if (at_ms[i] / 1000 >= (at_ms[last] - 60000) / 1000 && value[i] > most) {
			most = value[i];
		}
	}
	ck_assert(vrms_tail_fit(tail, &one) == vrms_tail_fit(fresh, &other));
	ck_assert_mem_eq(&one, &other, sizeof(one));
	ck_assert_uint_eq(vrms_tail_recent_max_us(tail, at_ms[last], 60000), most);
}

START_TEST(remembered_answers_are_those_worked_out_anew)
{
	static int64_t at_ms[SERIES];
	static uint32_t value[SERIES];
	struct vrms_random random;

	vrms_random_init(&random, 1);
	/* From many equal values to hardly any; they fall, so that the peaks grow old. */
	for (uint64_t kinds = 3; kinds < 100000; kinds *= 100) {
		struct vrms_tail *tail VRMS_CLEANUP(vrms_tail_freep) = vrms_tail_new(1000, KEPT);

		for (int i = 1; i < SERIES; i++) {
			at_ms[i] = at_ms[i - 1] +
				   (i == 3000 ? 900000 : (int64_t)vrms_random_below(&random, 2000));
			value[i] =
			    (uint32_t)(vrms_random_below(&random, kinds) * (uint64_t)(5 - i / 900));
		}
		for (int i = 0; i < SERIES; i++) {
			vrms_tail_add(tail, at_ms[i], value[i]);
			if (i % 20 == 0) {
				compare_with_fresh(tail, at_ms, value, i);
			}
		}
	}
}
END_TEST

/* The peaks exceed the threshold by 1, 2, 3, 4 and 20 ms.  Their weighted moment is 1.22 ms, which
 * gives the shape 28/89 before it is made cautious. */
START_TEST(a_fit_has_the_values_that_were_worked_out_from_the_paper)
{
	struct vrms_tail *tail = vrms_tail_new(1000, 50);
	static const uint32_t peaks_us[] = {3000, 21000, 2000, 5000, 4000};
	struct vrms_tail_fit fit;

	ck_assert_int_eq(vrms_tail_block_count(tail), 0);
	for (int64_t i = 0; i < 50; i++) {
		ck_assert_int_eq(vrms_tail_fit(tail, &fit), i >= VRMS_TAIL_BLOCKS_MIN);
		vrms_tail_add(tail, 1000 * i, i % 10 == 9 ? peaks_us[i / 10] : 1000);
	}
	ck_assert(vrms_tail_fit(tail, &fit));
	double shrunk = (5 * 28.0 / 89 + 30 * 0.15) / 35, shape = shrunk + (1 + shrunk) / sqrt(35);

	ck_assert(fit.threshold_us == 1000 && fit.block_count == 50);
	ck_assert_double_eq_tol(fit.shape, shape, 1e-9);
	ck_assert_double_eq_tol(fit.scale_us, 6000 * (1 - shape), 1e-6);
	ck_assert_double_eq_tol(vrms_tail_rate_per_year(&fit, 500), 3155760, 1e-3);
	ck_assert_double_eq_tol(vrms_tail_rate_per_year(&fit, 1000 + fit.scale_us / 2),
				3155760 * pow(1 + shape / 2, -1 / shape), 1e-3);
	fit.shape = 0;
	ck_assert_double_eq_tol(vrms_tail_rate_per_year(&fit, 1000 + fit.scale_us), 3155760 / M_E,
				1e-3);
	vrms_tail_free(tail);
}
END_TEST

START_TEST(small_values_have_exact_quantiles)
{
	struct vrms_sketch sketch = {0};

	for (uint32_t value = 0; value < 20; value++) {
		vrms_sketch_add(&sketch, value + 5);
	}
	ck_assert_uint_eq(sketch_quantile(&sketch, 0), 5);
	for (uint32_t i = 1; i < 20; i++) {
		ck_assert_uint_eq(sketch_quantile(&sketch, 50000 * i), 4 + i);
		ck_assert_uint_eq(sketch_quantile(&sketch, 50000 * i + 1), 5 + i);
	}
}
END_TEST

START_TEST(a_minute_that_has_passed_is_emptied)
{
	struct vrms_history history;

	vrms_history_init(&history);
	for (int minute = 0; minute <= VRMS_HISTORY_MINUTES; minute++) {
		vrms_history_add(&history, minute * 60000, minute == 0 ? 500 : 7);
	}
	ck_assert_uint_eq(vrms_history_minutes_quantile(&history, 1000000), 7);
}
END_TEST

START_TEST(a_block_without_a_sample_has_no_stall)
{
	struct vrms_tail *tail VRMS_CLEANUP(vrms_tail_freep) = vrms_tail_new(1000, 100);

	ck_assert_uint_eq(vrms_tail_recent_max_us(tail, 0, 1000), 0);
	vrms_tail_add(tail, 0, 900);
	ck_assert_uint_eq(vrms_tail_recent_max_us(tail, 500, 1000), 900);
	vrms_tail_add(tail, 5000, 0);
	ck_assert_int_eq(vrms_tail_block_count(tail), 6);
	ck_assert_uint_eq(vrms_tail_recent_max_us(tail, 5000, 4000), 0);
}
END_TEST

/* The windows vary, so the remembered maximum is often for another one, or has left the ring. */
START_TEST(a_recent_maximum_is_the_largest_of_the_blocks_in_window_and_ring)
{
	enum { RING = VRMS_TAIL_BLOCKS_MIN, BLOCKS = 20000 };
	struct vrms_tail *tail VRMS_CLEANUP(vrms_tail_freep) = vrms_tail_new(2, RING);
	static uint32_t maxima[BLOCKS];
	struct vrms_random random;
	int64_t window_ms = 0;

	vrms_random_init(&random, 1);
	for (int64_t now_ms = 0; now_ms < 2 * BLOCKS;) {
		uint32_t value = 1000 / (1 + (uint32_t)vrms_random_below(&random, 2000)), most = 0;
		int64_t last = now_ms / 2, dice = (int64_t)vrms_random_below(&random, 200);

		vrms_tail_add(tail, now_ms, value);
		maxima[last] = value > maxima[last] ? value : maxima[last];
		now_ms += dice < 4 ? 2 * RING - 2 + dice : dice % 4;
		window_ms = dice > 190 ? (int64_t)vrms_random_below(&random, 4 * RING) : window_ms;
		for (int64_t i = last; i >= 0 && i > last - RING && 2 * i + 1 >= now_ms - window_ms;
		     i--) {
			most = maxima[i] > most ? maxima[i] : most;
		}
		ck_assert_uint_eq(vrms_tail_recent_max_us(tail, now_ms, window_ms), most);
	}
}
END_TEST

START_TEST(the_shape_does_not_depend_on_the_size_of_the_peaks)
{
	struct vrms_tail_fit fits[2];

	for (int k = 0; k < 2; k++) {
		struct vrms_tail *tail VRMS_CLEANUP(vrms_tail_freep) = vrms_tail_new(1000, 50);

		for (int64_t i = 0; i < 50; i++) {
			vrms_tail_add(tail, 1000 * i, i > 0 ? 0 : k == 0 ? 4 : 4000);
		}
		ck_assert(vrms_tail_fit(tail, &fits[k]));
	}
	ck_assert_double_eq_tol(fits[0].shape, fits[1].shape, 1e-9);
}
END_TEST

UNIT_MAIN("quorum_stall_model", remembered_answers_are_those_worked_out_anew,
	  a_quantile_is_never_too_small_and_at_most_a_sixteenth_too_large,
	  an_empty_sketch_has_quantile_zero, the_largest_value_is_exact,
	  the_minutes_forget_what_the_hours_remember, sixty_blocks_are_needed_for_a_fit,
	  a_recent_maximum_covers_its_window_only, the_rate_falls_as_the_stall_grows,
	  the_extrapolation_errs_on_the_long_side_by_less_than_thirty,
	  a_constant_series_still_gets_a_tail,
	  a_fit_has_the_values_that_were_worked_out_from_the_paper,
	  small_values_have_exact_quantiles, a_minute_that_has_passed_is_emptied,
	  a_block_without_a_sample_has_no_stall,
	  a_recent_maximum_is_the_largest_of_the_blocks_in_window_and_ring,
	  the_shape_does_not_depend_on_the_size_of_the_peaks)
