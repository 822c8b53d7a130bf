/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/verdict/race_client.h"

#include "tests/unit/unit.h"

#define TWO "<node id='1' uname='a'/><node id='2' uname='b'/>"

/* This host has the id 2, and sees the claim of the other one. */
static struct vrms_observation seen = {
    .beats = {.has_own = true,
	      .own.beat = {.interval_ms = 150, .fence.state = VRMS_CLAIM_NONE},
	      .target.beat = {.interval_ms = 150, .fence.state = VRMS_CLAIM_WANTS}},
    .corosync = {.member = VRMS_VERDICT_MEMBER_OUT, .ring = {.is_pair = true, .self = 2}},
};
static struct vrms_race_client race;

static void begin(const char *nodes)
{
	const struct vrms_sensors_config config = {.device = "/nonexistent"};
	struct vrms_cib *cib = NULL;
	char text[256];

	snprintf(text, sizeof(text), "<configuration><nodes>%s</nodes></configuration>", nodes);
	ck_assert_int_eq(vrms_cib_read(text, strlen(text), "CIB", &cib, NULL), 0);
	race = (struct vrms_race_client){.cib = cib,
					 .socket = "/nonexistent",
					 .target = 1,
					 .silent_count = 4};
	ck_assert_int_eq(vrms_sensors_start(&config, &race.sensors, NULL), 0);
}

static void end(void)
{
	vrms_sensors_free(race.sensors);
	vrms_cib_free((struct vrms_cib *)race.cib);
}

static enum vrms_verdict_answer step(int64_t read_ms, int64_t now_ms)
{
	enum vrms_reason reason = VRMS_REASON_NONE;

	seen.beats.begin_ms = read_ms;
	return vrms_race_client_step(&race, &seen, now_ms, &reason);
}

START_TEST(a_slow_query_between_two_steps_does_not_end_the_race)
{
	begin(TWO);
	ck_assert_int_eq(step(1000, 1000), VRMS_VERDICT_WAIT);
	seen.corosync.member = VRMS_VERDICT_MEMBER_IN;
	ck_assert_int_eq(step(1020, 13000), VRMS_VERDICT_WAIT);
	ck_assert_int_eq(step(13020, 13020), VRMS_VERDICT_WAIT);

	/* An area that really gives no answer does not keep a member from being fenced. */
	int64_t now_ms = 13020;

	while (step(13020, now_ms += 50) == VRMS_VERDICT_WAIT && now_ms < 20000) {
	}
	ck_assert_int_eq(now_ms, 13020 + VRMS_RACE_STUCK_MS);
	end();
}
END_TEST

START_TEST(without_corosync_the_cib_says_whether_there_is_a_race)
{
	seen.corosync = (struct vrms_corosync_observation){0};
	begin(TWO);
	ck_assert_int_eq(step(1000, 1000), VRMS_VERDICT_WAIT);
	end();
	begin(TWO "<node id='3' uname='c'/>");
	ck_assert_int_eq(step(1000, 1000), VRMS_VERDICT_DONE);
	end();
}
END_TEST

UNIT_MAIN("quorum_race_client", a_slow_query_between_two_steps_does_not_end_the_race,
	  without_corosync_the_cib_says_whether_there_is_a_race)
