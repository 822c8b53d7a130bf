/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/chaos/chaos_round.h"
#include "lab/chaos/chaos_rules.h"
#include "tests/unit/unit.h"

START_TEST(only_a_migration_or_a_fence_at_the_storage_excuses_two_processes)
{
	struct vrms_lab_copy old = {.node = 0, .start_ticks = 1, .is_frozen = true};
	struct vrms_lab_copy young = {.node = 1, .start_ticks = 2, .is_paused = true};

	ck_assert_int_eq(vrms_lab_copies_allowed_ms(&young, &old, false), 0);
	ck_assert_int_eq(vrms_lab_copies_allowed_ms(&old, &young, true), VRMS_LAB_FOR_EVER);
	old.is_frozen = false;
	ck_assert_int_lt(vrms_lab_copies_allowed_ms(&old, &young, true), 10000);
	young.is_incoming = true;
	ck_assert_int_eq(vrms_lab_copies_allowed_ms(&old, &young, false), VRMS_LAB_FOR_EVER);
	young.is_paused = false;
	ck_assert_int_lt(vrms_lab_copies_allowed_ms(&old, &young, false), 10000);
}
END_TEST

START_TEST(a_record_that_goes_back_has_two_writers)
{
	const struct vrms_guest_record early = {1, 5}, late = {1, 6}, anew = {2, 0};

	ck_assert(!vrms_lab_has_two_writers(&early, &late));
	ck_assert(!vrms_lab_has_two_writers(&late, &anew));
	ck_assert(vrms_lab_has_two_writers(&late, &early));
	ck_assert(vrms_lab_has_two_writers(&anew, &late));
}
END_TEST

START_TEST(every_kind_that_the_lab_allows_has_its_turn)
{
	const struct vrms_chaos_kind *kinds = vrms_chaos_kinds();
	struct vrms_chaos_generator generator = {.has = VRMS_CHAOS_VRMSD | VRMS_CHAOS_FOLDER,
						 .node_count = 2,
						 .vm_count = 1};
	struct vrms_chaos_action actions[VRMS_CHAOS_ACTIONS_MAX];

	vrms_random_init(&generator.random, 1);
	for (int round = 0; round < 30; round++) {
		ck_assert_int_gt(vrms_chaos_draw(&generator, actions), 0);
		ck_assert_int_eq(actions[0].node + actions[0].other, 1);
	}
	for (int i = 0; kinds[i].name != NULL; i++) {
		ck_assert_int_eq(generator.counts[i] > 0, kinds[i].needs != VRMS_CHAOS_LUNS);
	}
}
END_TEST

UNIT_MAIN("lab_chaos", only_a_migration_or_a_fence_at_the_storage_excuses_two_processes,
	  a_record_that_goes_back_has_two_writers, every_kind_that_the_lab_allows_has_its_turn)
