/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/core/claim.h"

#include "tests/unit/unit.h"

static struct vrms_claim_record record = {.claim = {.state = VRMS_CLAIM_NONE, .is_asked = true}};

/* The claim is raised at 1000 and holds until 1500. */
static void raise_claim(bool is_fencing)
{
	const struct vrms_claim_request request = {7, true, is_fencing, 500, 42};

	vrms_claim_take_request(&record, &request, 1000);
}

static void expect(enum vrms_claim_state state, uint32_t failure_count)
{
	ck_assert_int_eq(record.claim.state, state);
	ck_assert_uint_eq(record.claim.failure_count, failure_count);
}

START_TEST(a_request_is_published_and_ends_the_note_that_the_agent_was_only_asked)
{
	raise_claim(false);
	expect(VRMS_CLAIM_WANTS, 0);
	ck_assert(record.claim.ticket == 7 && record.claim.target_boot == 42);
	ck_assert(!record.claim.is_asked);
	vrms_claim_take_request(&record, &(struct vrms_claim_request){.ticket = 8}, 1100);
	expect(VRMS_CLAIM_NONE, 0);
}
END_TEST

START_TEST(a_failure_counts_once_and_only_after_the_real_device_has_run)
{
	raise_claim(false);
	vrms_claim_take_outcome(&record, false);
	expect(VRMS_CLAIM_WANTS, 0);
	raise_claim(true);
	vrms_claim_take_outcome(&record, false);
	vrms_claim_take_outcome(&record, false);
	expect(VRMS_CLAIM_FAILED, 1);
	vrms_claim_take_outcome(&record, true);
	expect(VRMS_CLAIM_DONE, 1);
}
END_TEST

START_TEST(a_claim_outlasts_a_new_ring_until_it_expires)
{
	raise_claim(true);
	vrms_claim_tick(&record, 1, 1499);
	expect(VRMS_CLAIM_WANTS, 0);
	vrms_claim_tick(&record, 0, 1500);
	vrms_claim_tick(&record, 0, 1600);
	expect(VRMS_CLAIM_FAILED, 1);
	ck_assert_uint_eq(record.claim.ring, 1);
	vrms_claim_tick(&record, 2, 1700);
	expect(VRMS_CLAIM_NONE, 0);
}
END_TEST

UNIT_MAIN("quorum_claim", a_request_is_published_and_ends_the_note_that_the_agent_was_only_asked,
	  a_failure_counts_once_and_only_after_the_real_device_has_run,
	  a_claim_outlasts_a_new_ring_until_it_expires)
