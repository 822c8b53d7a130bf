/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The times and amounts of tuner.h, each at its limit.  The host never stalls unless a test says
 * so. */
#include <math.h>

#include "common/random.h"
#include "quorum/core/tuner.h"
#include "tests/unit/digest.h"
#include "tests/unit/unit.h"

enum { CONFIGURED_MS = 5000, FLOOR_MS = 200, DAY_MS = 86400000 };

static const double year_ms = 365.25 * DAY_MS;
static struct vrms_tuner_config config = {
    .configured_ms = CONFIGURED_MS,
    .floor_ms = FLOOR_MS,
    .load_floor_ms = 1000,
    .warmup_ms = 60000,
    .stale_ms = 2LL * 3600000,
    .shorten_after_ms = 10000,
    .hysteresis_pct = 20,
    .penalty_ms = 30000,
    .loss_per_year = 0.1,
    .disturbances_per_year = 365,
    .source_bits = 1 << VRMS_TUNER_SCHEDULING,
};
static struct vrms_tuner *tuner;
static struct vrms_tuner_need need;
static int64_t now_ms;

static void step(int64_t later_ms, struct vrms_tuner_event event)
{
	tuner = tuner ?: vrms_tuner_new(&config);
	event.now_ms = now_ms += later_ms;
	vrms_tuner_step(tuner, &event, &need);
}

#define STEP(later_ms, what, ...) \
	step(later_ms, (struct vrms_tuner_event){.kind = VRMS_TUNER_##what, __VA_ARGS__})

static void measure(int seconds, uint32_t spread_us)
{
	for (int i = 0; i < seconds; i++) {
		STEP(1000, SAMPLE, .value_us = 100 + spread_us / (1 + (uint32_t)i * 37 % 100));
		STEP(0, TICK);
	}
}

static void reach_floor(void)
{
	measure(60, 0);
	ck_assert_int_eq(need.wish_ms, CONFIGURED_MS);
	measure(1, 0);
	ck_assert_int_eq(need.wish_ms, FLOOR_MS);
	measure(10, 0);
	ck_assert(need.token_ms == FLOOR_MS && need.changed);
}

static void expect_for(int64_t ms, int64_t token_ms, enum vrms_reason reason)
{
	ck_assert_int_eq(need.token_ms, token_ms);
	ck_assert_int_eq(need.reason, reason);
	STEP(ms - 1, TICK);
	ck_assert(need.wish_ms == token_ms && !need.changed);
	STEP(1, TICK);
	ck_assert_int_eq(need.wish_ms, FLOOR_MS);
	measure(10, 0);
}

START_TEST(each_lengthening_ends_on_time)
{
	reach_floor();
	STEP(0, LOAD, .value_ms = 7000);
	STEP(0, LOAD, .value_ms = 1);
	expect_for(7000, 1000, VRMS_REASON_TUNER_LOAD_ANNOUNCED);
	STEP(0, LOAD, .value_ms = 7000);
	STEP(0, LOAD, .value_ms = 0);
	ck_assert_int_eq(need.wish_ms, FLOOR_MS);
	STEP(0, KNOCK, .value_ms = 3000);
	expect_for(3000, 1000, VRMS_REASON_TUNER_KNOCK);
	STEP(0, DISTURBED, .value_ms = 300);
	expect_for(30000, 600, VRMS_REASON_TUNER_DISTURBED);
	STEP(0, FALSE_LOSS);
	expect_for(3600000, CONFIGURED_MS, VRMS_REASON_TUNER_FALSE_LOSS);
	STEP(0, LINES, .value_ms = CONFIGURED_MS);
	ck_assert_int_eq(need.reason, VRMS_REASON_TUNER_CONFIGURED);
}
END_TEST

START_TEST(the_token_falls_to_the_largest_wish_of_an_unbroken_while)
{
	static const struct {
		int64_t later_ms, wish_ms, token_ms;
	} rows[] = {
	    {0, 1000, 1000},   {0, 801, 1000},     {20000, 800, 1000}, {9999, 801, 1000},
	    {1, 500, 1000},    {5000, 1000, 1000}, {5000, 600, 1000},  {1, 700, 1000},
	    {9998, 500, 1000}, {1, 500, 700},      {1, 210, 700},      {9999, 210, 700},
	    {1, 210, 210},     {0, 200, 210},      {10000, 200, 200},
	};

	reach_floor();
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		int64_t before_ms = need.token_ms;

		STEP(rows[i].later_ms, LINKS, .value_ms = rows[i].wish_ms);
		ck_assert_int_eq(need.token_ms, rows[i].token_ms);
		ck_assert_int_eq(need.changed, need.token_ms != before_ms);
	}
	ck_assert_int_eq(need.reason, VRMS_REASON_TUNER_FLOOR);
}
END_TEST

/* The token is 1.1 x (pause + rotation) / 2, in steps of 20, 50 and 100 ms. */
START_TEST(a_pause_is_outlived_by_a_rounded_token)
{
	static const int64_t rows[][2] = {{490, 280},  {681, 400},   {718, 450},
					  {1717, 950}, {1718, 1000}, {1809, 1100}};

	reach_floor();
	STEP(0, SAMPLE, .source = VRMS_TUNER_LINK, .value_us = 10000);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		config.pause_ms = rows[i][0];
		vrms_tuner_configure(tuner, &config);
		STEP(0, TICK);
		ck_assert_int_eq(need.wish_ms, rows[i][1]);
	}
}
END_TEST

START_TEST(the_longest_pause_of_a_day_is_remembered_for_four_weeks)
{
	STEP(0, PAUSE, .value_us = 3000001, .value_ms = 27LL * DAY_MS);
	STEP(0, PAUSE, .value_us = 2000000);
	STEP(0, PAUSE, .value_us = 1000000);
	STEP(0, PAUSE, .value_us = 9000000, .value_ms = 28LL * DAY_MS);
	ck_assert_int_eq(vrms_tuner_pause_ms(tuner, DAY_MS - 1), 3001);
	ck_assert_int_eq(vrms_tuner_pause_ms(tuner, DAY_MS), 2000);
	ck_assert_int_eq(vrms_tuner_pause_ms(tuner, 28LL * DAY_MS), 0);
	STEP(28LL * DAY_MS, PAUSE, .value_us = 5000);
	ck_assert_int_eq(vrms_tuner_pause_ms(tuner, now_ms), 5);
}
END_TEST

START_TEST(a_source_that_was_silent_too_long_warms_up_again)
{
	config.stale_ms = 5000;
	reach_floor();
	STEP(5000, TICK);
	STEP(0, SAMPLE, .value_us = 100);
	STEP(5000, TICK);
	ck_assert_int_eq(need.token_ms, FLOOR_MS);
	STEP(1, TICK);
	ck_assert_int_eq(need.reason, VRMS_REASON_TUNER_STALE);
	reach_floor();
}
END_TEST

static double rate_above(double stall_ms)
{
	return vrms_tail_rate_per_year(vrms_tuner_fit(tuner, VRMS_TUNER_SCHEDULING),
				       1000 * stall_ms - 3000 - (double)config.sampling_us);
}

START_TEST(the_model_asks_for_the_shortest_token_within_both_budgets)
{
	config.sampling_us = 2000;
	config.shorten_after_ms = config.hysteresis_pct = 0;
	STEP(0, SAMPLE, .source = VRMS_TUNER_LINK, .value_us = 3000);
	ck_assert_ptr_null(vrms_tuner_fit(tuner, VRMS_TUNER_SCHEDULING));
	measure(300, 1000);
	for (int i = 0; i < 8; i++) {
		config.loss_per_year = i < 4 ? pow(3, -3 - i) : 1e6;
		config.disturbances_per_year = i < 4 ? 1e6 : pow(3, 3 - i);
		vrms_tuner_configure(tuner, &config);
		STEP(0, TICK);
		double token_ms = (double)need.token_ms;
		double less_ms = token_ms - (token_ms <= 400 ? 20 : token_ms <= 1000 ? 50 : 100);

		ck_assert_int_eq(need.reason, VRMS_REASON_TUNER_BUDGET);
		ck_assert_double_eq_tol(need.predicted_loss_per_year, rate_above(2 * token_ms),
					1e-6);
		ck_assert_double_eq_tol(need.predicted_disturbances_per_year,
					rate_above(0.8 * token_ms), 1e-6);
		ck_assert(need.predicted_loss_per_year <= config.loss_per_year &&
			  need.predicted_disturbances_per_year <= config.disturbances_per_year);
		ck_assert(rate_above(2 * less_ms) > config.loss_per_year ||
			  rate_above(0.8 * less_ms) > config.disturbances_per_year);
	}
}
END_TEST

START_TEST(predictions_are_added_up_beside_what_has_happened)
{
	struct vrms_tuner_observed before, after;

	STEP(500, DISTURBED);
	STEP(0, FALSE_LOSS);
	ck_assert(need.predicted_loss_per_year < 0 && need.predicted_disturbances_per_year < 0);
	measure(100, 1000);
	vrms_tuner_observed(tuner, &before);
	STEP(2000, TICK);
	vrms_tuner_observed(tuner, &after);
	ck_assert(after.watched_ms == 102000 && after.disturbances == 1 && after.false_losses == 1);
	ck_assert_double_eq_tol((after.expected_losses - before.expected_losses) /
				    need.predicted_loss_per_year * year_ms,
				2000, 1);
	ck_assert_double_eq_tol((after.expected_disturbances - before.expected_disturbances) /
				    need.predicted_disturbances_per_year * year_ms,
				2000, 1);
	ck_assert_uint_eq(vrms_history_minutes_quantile(vrms_tuner_history(tuner,
									   VRMS_TUNER_SCHEDULING),
							1000000),
			  1100);
	ck_assert_str_eq(vrms_tuner_source_name(VRMS_TUNER_SOURCE_COUNT), "unknown");
}
END_TEST

START_TEST(the_time_to_settle_counts_from_the_first_event)
{
	config.settle_ms = 5000;
	STEP(DAY_MS, TICK);
	measure(4, 0);
	reach_floor();
}
END_TEST

START_TEST(a_slower_rotation_raises_the_prediction_at_once)
{
	measure(100, 1000);
	double before = need.predicted_loss_per_year;
	int64_t token_ms = need.token_ms;

	STEP(0, SAMPLE, .source = VRMS_TUNER_LINK, .value_us = 20000);
	STEP(0, TICK);
	ck_assert_int_eq(need.token_ms, token_ms);
	ck_assert_double_gt(need.predicted_loss_per_year, before);
}
END_TEST

START_TEST(the_model_follows_a_longer_configured_token_at_once)
{
	config.configured_ms = 300;
	config.loss_per_year = 1e-12;
	measure(100, 1000);
	ck_assert_int_eq(need.wish_ms, 300);
	STEP(0, CONFIGURED, .value_ms = 400);
	ck_assert_int_eq(need.wish_ms, 400);
}
END_TEST

static void step_at_random(struct vrms_random *random)
{
	struct vrms_tuner_event event = {.kind = vrms_random_below(random, 1500)};
	uint32_t rarity = 1 + (uint32_t)vrms_random_below(random, 3000);
	int64_t dice = (int64_t)vrms_random_below(random, 6);

	event.source =
	    dice < 3 ? VRMS_TUNER_SCHEDULING : vrms_random_below(random, VRMS_TUNER_SOURCE_COUNT);
	event.value_us = 100 + 300000 / rarity;
	event.value_ms = 300 * dice;
	if (event.kind > VRMS_TUNER_FALSE_LOSS ||
	    (event.kind == VRMS_TUNER_FALSE_LOSS && dice > 0)) {
		event.kind = event.kind % 3 == 0 ? VRMS_TUNER_TICK : VRMS_TUNER_SAMPLE;
	} else if (event.kind == VRMS_TUNER_CONFIGURED) {
		event.value_ms += 1000;
	} else if (event.kind == VRMS_TUNER_PAUSE) {
		event.value_us = 500 * rarity;
		event.value_ms *= DAY_MS / 50;
	} else if (event.kind == VRMS_TUNER_HOLD && dice == 0) {
		event.reason = VRMS_REASON_PATIENCE_BEATS;
	}
	step(rarity == 1 ? 3LL * DAY_MS * dice : 250 * dice, event);
}

/* The rates are rounded coarsely, because the C libraries differ in the last digits of pow(). */
START_TEST(random_histories_give_the_recorded_tokens)
{
	for (int seed = 1; seed <= 36; seed++) {
		struct vrms_tuner_observed observed;
		struct vrms_random random;

		vrms_random_init(&random, seed);
		config.settle_ms = seed % 2 * 5000;
		config.sampling_us = seed % 3 * 5000;
		config.stale_ms = seed % 4 == 0 ? 15000 : 600000;
		config.loss_start_per_year = seed % 2 * 12;
		config.loss_guarded_per_year = seed % 3 * 50;
		config.pause_ms = seed % 5 == 0 ? 700 : 0;
		now_ms = 0;
		for (int i = 0; i < 4000; i++) {
			step_at_random(&random);
			digest_add(need.token_ms);
			digest_add(vrms_tuner_pause_ms(tuner, now_ms));
			digest_add(2 * need.wish_ms + need.changed);
			digest_add_text(vrms_reason_name(need.reason));
			digest_add(llround(10 * asinh(need.allowed_loss_per_year)));
			digest_add(llround(10 * asinh(need.predicted_loss_per_year)));
			digest_add(llround(10 * asinh(need.predicted_disturbances_per_year)));
		}
		vrms_tuner_observed(tuner, &observed);
		digest_add(observed.watched_ms + 2 * observed.disturbances + observed.false_losses);
		digest_add(llround(10 * asinh(1e6 * observed.expected_losses)));
		digest_add(llround(10 * asinh(1e6 * observed.expected_disturbances)));
		vrms_tuner_free(tuner);
		tuner = NULL;
	}
	digest_expect("06a073ac51aa018d");
}
END_TEST

START_TEST(a_second_announcement_of_load_lengthens_the_first)
{
	reach_floor();
	STEP(0, LOAD, .value_ms = 3000);
	STEP(1000, LOAD, .value_ms = 3000);
	expect_for(3000, 1000, VRMS_REASON_TUNER_LOAD_ANNOUNCED);
}
END_TEST

START_TEST(nothing_is_expected_for_the_time_before_the_first_prediction)
{
	struct vrms_tuner_observed observed;

	for (uint32_t i = 0; i < 100; i++) {
		STEP(1000, SAMPLE, .value_us = 100 + 100000 / (1 + i));
	}
	STEP(0, TICK);
	vrms_tuner_observed(tuner, &observed);
	ck_assert(need.predicted_loss_per_year > 0 && observed.expected_losses == 0);
}
END_TEST

UNIT_MAIN("quorum_tuner_limits", each_lengthening_ends_on_time,
	  the_token_falls_to_the_largest_wish_of_an_unbroken_while,
	  a_pause_is_outlived_by_a_rounded_token,
	  the_longest_pause_of_a_day_is_remembered_for_four_weeks,
	  a_source_that_was_silent_too_long_warms_up_again,
	  the_model_asks_for_the_shortest_token_within_both_budgets,
	  predictions_are_added_up_beside_what_has_happened,
	  the_time_to_settle_counts_from_the_first_event,
	  a_slower_rotation_raises_the_prediction_at_once,
	  the_model_follows_a_longer_configured_token_at_once,
	  random_histories_give_the_recorded_tokens,
	  a_second_announcement_of_load_lengthens_the_first,
	  nothing_is_expected_for_the_time_before_the_first_prediction)
