/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/migration/convergence.h"

#include "tests/unit/unit.h"

#define STATE struct vrms_convergence state = {.downtime_ms = 300, .futile_count_max = 30}

static bool stalls(struct vrms_convergence *state, int64_t at_s, int pass, int mib)
{
	const struct vrms_migration_progress progress = {.remaining_bytes = (uint64_t)mib << 20U,
							 .pass_count = (uint64_t)pass};

	return vrms_convergence_step(state, &progress, at_s * 1000) != NULL;
}

/* Makes passes of equal size from the second one on.  Returns the one that stalls, or 0. */
static int repeat_passes(struct vrms_convergence *state, int64_t pass_s, int last)
{
	for (int pass = 2; pass <= last; pass++) {
		if (stalls(state, pass * pass_s, pass, 1000) ||
		    stalls(state, pass * pass_s + 1, pass, 100)) {
			return pass;
		}
	}
	return 0;
}

START_TEST(set_up_may_take_twenty_minutes)
{
	STATE;

	ck_assert(!stalls(&state, 1199, 0, 0));
	ck_assert_ptr_null(vrms_convergence_step(&state, NULL, 1199500));
	ck_assert(stalls(&state, 1200, 0, 0));
}
END_TEST

START_TEST(a_first_pass_may_take_hours)
{
	STATE;

	for (int s = 0; s < 36000; s++) {
		ck_assert(!stalls(&state, s, 1, 1000000 - s));
	}
	ck_assert_int_eq(state.downtime_ms, 300);
}
END_TEST

START_TEST(a_copy_stalls_after_two_minutes_without_a_new_number)
{
	STATE;

	ck_assert(!stalls(&state, 10, 1, 500));
	ck_assert(!stalls(&state, 129, 1, 500));
	ck_assert(stalls(&state, 130, 1, 500));
	ck_assert(stalls(&state, 130, 0, 0));
	ck_assert_ptr_nonnull(vrms_convergence_step(&state, NULL, 130000));
}
END_TEST

START_TEST(futile_passes_double_the_downtime_up_to_its_limit)
{
	static const int64_t expected_ms[] = {300, 600, 1200, 2000, 2000};

	for (size_t i = 0; i < VRMS_COUNT_OF(expected_ms); i++) {
		STATE;

		ck_assert_int_eq(repeat_passes(&state, 10, 2 + (int)i), 0);
		ck_assert_int_eq(state.downtime_ms, expected_ms[i]);
	}
}
END_TEST

START_TEST(a_busy_guest_gets_all_its_passes_and_two_minutes)
{
	struct vrms_convergence slow = {.futile_count_max = 30}, fast = slow;

	ck_assert_int_eq(repeat_passes(&slow, 100, 99), 32);
	ck_assert_int_eq(repeat_passes(&fast, 2, 99), 62);
	ck_assert_int_eq(slow.downtime_ms, 0);
}
END_TEST

START_TEST(a_pass_that_gains_a_tenth_is_progress)
{
	STATE;

	ck_assert_int_eq(repeat_passes(&state, 100, 31), 0);
	ck_assert(!stalls(&state, 3200, 32, 900));
	ck_assert_int_eq(state.futile_count, 0);
}
END_TEST

START_TEST(fetches_of_the_dirty_pages_within_a_pass_do_not_count)
{
	STATE;

	for (int i = 0; i < 400; i++) {
		ck_assert(!stalls(&state, 5LL * i, 2 + i, 200000 - 100 * i));
	}
	ck_assert_int_eq(state.downtime_ms, 300);
}
END_TEST

UNIT_MAIN("vm_convergence", set_up_may_take_twenty_minutes, a_first_pass_may_take_hours,
	  a_copy_stalls_after_two_minutes_without_a_new_number,
	  futile_passes_double_the_downtime_up_to_its_limit,
	  a_busy_guest_gets_all_its_passes_and_two_minutes, a_pass_that_gains_a_tenth_is_progress,
	  fetches_of_the_dirty_pages_within_a_pass_do_not_count)
