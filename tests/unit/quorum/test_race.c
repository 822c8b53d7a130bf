/* Two hosts with the real duel and the real book: every order of their steps, then their clocks.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "quorum/core/race.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/unit.h"

enum { T_MS = 25000, NOW_MS = 10000, STATES_MAX = 400000, FAILURES_MAX = 1 };

enum stage { IDLE, DUELS, SHOOTS, OVER };

struct host {
	enum stage stage;
	bool is_dead;
	struct vrms_race race;
	bool is_request_on_its_way;
	struct vrms_claim_record book;
	struct vrms_claim slot;
	bool is_reading; /* it has the other's slot, and not its own yet: the worse order */
	struct vrms_race_slot read;
};

struct world {
	struct host hosts[2];
};

static struct world first_world(void)
{
	struct world world = {0};

	for (unsigned i = 0; i < 2; i++) {
		world.hosts[i].book.claim = world.hosts[i].slot =
		    (struct vrms_claim){.state = VRMS_CLAIM_NONE, .ring = 7, .boot = 1 + i};
	}
	return world;
}

static void begin(struct host *host, bool is_lower, int64_t now_ms)
{
	const struct vrms_race_config config = {T_MS, T_MS, is_lower};

	vrms_race_begin(&host->race, &config, now_ms);
	host->stage = DUELS;
}

static void step(struct host *host, const struct vrms_race_observation *look)
{
	enum vrms_reason reason;
	enum vrms_verdict_answer answer = vrms_race_step(&host->race, look, &reason);

	host->stage = answer == VRMS_VERDICT_WAIT   ? DUELS
		      : answer == VRMS_VERDICT_DONE ? SHOOTS
						    : OVER;
	host->is_request_on_its_way = host->race.has_request;
}

/* ---- every order; the clock stands still, beyond the lesser host's delay */

enum deed { ASK, READ, HEAR, WRITE, HIT, FAULTS, MISS = FAULTS, DIE, DEEDS };

static void read_a_slot(struct host *host, const struct host *other)
{
	host->is_reading = !host->is_reading;
	if (host->is_reading) {
		/* T is over only when no order is on its way. */
		host->read =
		    (struct vrms_race_slot){other->slot,
					    other->is_dead && other->stage != SHOOTS ? T_MS : 0,
					    other->is_dead};
		return;
	}
	step(host, &(struct vrms_race_observation){
		       NOW_MS, VRMS_VERDICT_MEMBER_OUT, true, {host->slot}, host->read});
	host->read = (struct vrms_race_slot){0};
}

static void act(struct world *world, int who, enum deed deed)
{
	struct host *host = &world->hosts[who], *other = &world->hosts[1 - who];
	bool may_miss = host->book.claim.failure_count < FAILURES_MAX;

	if (host->stage == SHOOTS && (host->is_dead || !host->is_request_on_its_way) &&
	    (deed == HIT || (deed == MISS && may_miss))) {
		other->is_dead = other->is_dead || deed == HIT;
		host->stage = deed == HIT ? OVER : IDLE;
		vrms_claim_take_outcome(&host->book, deed == HIT);
	} else if (host->is_dead) {
		return;
	} else if (deed == ASK && host->stage == IDLE) {
		begin(host, who == 0, 100 * (int64_t)host->book.claim.failure_count);
	} else if (deed == READ && host->stage == DUELS) {
		read_a_slot(host, other);
	} else if (deed == HEAR && host->is_request_on_its_way) {
		vrms_claim_take_request(&host->book, &host->race.request, NOW_MS);
		host->is_request_on_its_way = false;
	} else if (deed == WRITE) {
		host->slot = host->book.claim;
	} else if (deed == DIE) {
		host->is_dead = !other->is_dead;
	}
}

/* All that the next steps depend on; of tickets only whether they are the present one. */
static uint64_t key_of(const struct world *world)
{
	uint64_t key = 0;

	for (const struct host *host = world->hosts; host < world->hosts + 2; host++) {
		const struct vrms_claim *claims[] = {&host->slot, &host->book.claim,
						     &host->read.claim};
		const struct vrms_race *race = &host->race;
		const bool flags[] = {host->is_request_on_its_way,
				      host->is_reading,
				      host->read.is_silent,
				      host->read.still_ms > 0,
				      host->book.is_fencing,
				      race->has_request,
				      race->is_written,
				      race->request.wants,
				      host->slot.ticket == race->request.ticket,
				      host->book.claim.ticket == race->request.ticket};

		key = key << 3 | host->stage << 1 | host->is_dead;
		for (size_t i = 0; i < 3; i++) {
			key <<= 5;
			key |= host->is_dead && i > 0
				   ? 0
				   : claims[i]->state << 2 | claims[i]->failure_count;
		}
		for (size_t i = 0; i < sizeof(flags); i++) {
			key = key << 1 | (flags[i] && !host->is_dead);
		}
	}
	return key;
}

/* Without more faults, and with each taking its steps in turn. */
static bool comes_to_an_end(struct world world)
{
	for (int turn = 0; turn < 40; turn++) {
		for (enum deed deed = ASK; deed < FAULTS; deed++) {
			act(&world, turn % 2, deed);
		}
		if (world.hosts[turn % 2].stage == OVER && world.hosts[1 - turn % 2].is_dead) {
			return true;
		}
	}
	return false;
}

static int compare(const void *one, const void *other)
{
	return memcmp(one, other, sizeof(uint64_t));
}

START_TEST(in_no_order_of_steps_two_shoot_or_none)
{
	static struct world stack[4096];
	static uint64_t keys[STATES_MAX];
	static void *seen;
	size_t depth = 0, count = 0;

	for (stack[depth++] = first_world(); depth > 0;) {
		const struct world world = stack[--depth];

		if (world.hosts[0].stage == SHOOTS && world.hosts[1].stage == SHOOTS) {
			ck_abort_msg("two orders are on their way");
		}
		if (!comes_to_an_end(world)) {
			ck_abort_msg("nobody goes on");
		}
		if (depth + 2 * DEEDS > 4096 || count + 2 * DEEDS > STATES_MAX) {
			ck_abort_msg("too many states");
		}
		for (int i = 0; i < 2 * DEEDS; i++) {
			stack[depth] = world;
			act(&stack[depth], i % 2, (enum deed)(i / 2));
			keys[count] = key_of(&stack[depth]);
			if (*(uint64_t **)tsearch(&keys[count], &seen, compare) == &keys[count]) {
				count++;
				depth++;
			}
		}
	}
	fprintf(stderr, "%zu states\n", count);
	ck_assert_uint_gt(count, 1000);
}
END_TEST

/* ---- with clocks: a power switch takes 20 s, and a host is asked up to 1.5 s later */

enum handicap { WELL, NO_DEVICE, MUTE, BLIND, DEAD };

struct race {
	struct world world;
	enum handicap handicaps[2];
	int64_t next_ms[2]; /* it is asked, or its order lands */
	int64_t shot_ms;
};

static void live(struct race *race, int who, int64_t now_ms)
{
	struct host *host = &race->world.hosts[who], *other = &race->world.hosts[1 - who];
	enum handicap own = race->handicaps[who];
	bool is_silent = race->handicaps[1 - who] >= MUTE;

	if (host->stage == SHOOTS && now_ms >= race->next_ms[who]) {
		other->is_dead = other->is_dead || own != NO_DEVICE;
		host->stage = own == NO_DEVICE ? IDLE : OVER;
		vrms_claim_take_outcome(&host->book, own != NO_DEVICE);
	} else if (host->is_dead || own == DEAD) {
		return;
	} else if (host->stage == IDLE && now_ms >= race->next_ms[who]) {
		begin(host, who == 0, now_ms);
	} else if (host->stage == DUELS) {
		step(host, &(struct vrms_race_observation){now_ms,
							   VRMS_VERDICT_MEMBER_OUT,
							   own != BLIND,
							   {host->slot, 0, own == MUTE},
							   {other->slot, is_silent ? now_ms : 0,
							    is_silent}});
		race->next_ms[who] = now_ms + 20000;
		race->shot_ms = host->stage == SHOOTS ? now_ms : race->shot_ms;
	}
	if (own < MUTE) {
		act(&race->world, who, HEAR);
		vrms_claim_tick(&host->book, 0, now_ms);
		host->slot = host->book.claim;
	}
}

/* The one host that is left. */
static int run(struct race *race)
{
	for (int64_t now_ms = 0; now_ms < 6 * T_MS; now_ms += 100) {
		live(race, 0, now_ms);
		live(race, 1, now_ms);
	}
	ck_assert(race->world.hosts[0].is_dead != race->world.hosts[1].is_dead);
	return race->world.hosts[0].is_dead ? 1 : 0;
}

START_TEST(networks_count_before_priorities_before_vms_before_ids)
{
	static const struct {
		struct vrms_claim_rank ranks[2];
		int winner;
	} rows[] = {
	    {{{1, 9, 9}, {0, 0, 0}}, 1}, {{{0, 0, 0}, {1, 9, 9}}, 0}, {{{0, -1, 9}, {0, 0, 0}}, 1},
	    {{{0, 0, 1}, {0, 0, 2}}, 1}, {{{0, 0, 1}, {0, 0, 1}}, 0},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct race race = {first_world()};

		race.world.hosts[0].book.claim.rank = rows[i].ranks[0];
		race.world.hosts[1].book.claim.rank = rows[i].ranks[1];
		race.next_ms[rows[i].winner] = 1500;
		ck_assert_int_eq(run(&race), rows[i].winner);
	}
}
END_TEST

START_TEST(whatever_each_lacks_one_is_left)
{
	static const int winners[5][5] = {
	    [WELL] = {0, 0, 0, 0, 0},  [NO_DEVICE] = {1, -1, 1, 1, -1}, [MUTE] = {1, 0, 0, 0, 0},
	    [BLIND] = {1, 0, 1, 0, 0}, [DEAD] = {1, -1, 1, 1, -1},
	};

	for (int i = 0; i < 50; i++) {
		enum handicap low = (enum handicap)(i % 5), high = (enum handicap)(i / 5 % 5);
		struct race race = {first_world(), {low, high}};

		race.next_ms[i / 25] = 1500;
		if (winners[low][high] >= 0) {
			ck_assert_int_eq(run(&race), winners[low][high]);
		}
	}
}
END_TEST

START_TEST(who_has_failed_lets_the_other_have_its_turn)
{
	struct race race = {first_world(), {NO_DEVICE, WELL}, {0, 30000}};

	ck_assert_int_eq(run(&race), 1);
	ck_assert_int_lt(race.shot_ms, 31000);
}
END_TEST

START_TEST(a_dead_host_costs_no_time_unless_it_had_claimed)
{
	struct race race = {first_world(), {DEAD, WELL}}, claimed = race;

	claimed.world.hosts[0].slot.state = VRMS_CLAIM_WANTS;
	ck_assert_int_eq(run(&race), 1);
	ck_assert_int_lt(race.shot_ms, 500);
	ck_assert_int_eq(run(&claimed), 1);
	ck_assert_int_ge(claimed.shot_ms, T_MS);
}
END_TEST

static enum stage after_reading(struct vrms_claim other, enum vrms_verdict_member member)
{
	struct host host = first_world().hosts[0];

	begin(&host, true, 0);
	step(&host, &(struct vrms_race_observation){0, member, true, {host.slot}, {other}});
	return host.stage;
}

START_TEST(who_is_fenced_refuses_and_an_old_host_is_fenced_as_before)
{
	struct vrms_claim done = {.state = VRMS_CLAIM_DONE, .ring = 7, .target_boot = 1};

	ck_assert_int_eq(after_reading(done, VRMS_VERDICT_MEMBER_OUT), OVER);
	done.ring = 6; /* they have met since */
	ck_assert_int_eq(after_reading(done, VRMS_VERDICT_MEMBER_OUT), DUELS);
	ck_assert_int_eq(after_reading((struct vrms_claim){0}, VRMS_VERDICT_MEMBER_OUT), SHOOTS);
}
END_TEST

START_TEST(a_member_that_claims_is_not_shot)
{
	struct host host = first_world().hosts[1];
	struct vrms_race_observation look = {
	    0, VRMS_VERDICT_MEMBER_IN, true, {host.slot}, {{.state = VRMS_CLAIM_WANTS}}};

	begin(&host, false, 0);
	step(&host, &look);
	ck_assert_int_eq(host.stage, DUELS);
	look.own.is_silent = true;
	step(&host, &look);
	ck_assert_int_eq(host.stage, DUELS);
	look.other.claim.state = VRMS_CLAIM_NONE;
	step(&host, &look);
	ck_assert_int_eq(host.stage, SHOOTS);
}
END_TEST

START_TEST(hosts_without_slots_fence_one_after_the_other)
{
	struct race race = {.handicaps = {MUTE, MUTE}, .next_ms = {1500, 0}};

	ck_assert_int_eq(run(&race), 0);
}
END_TEST

/* ---- one host alone, beside a slot that never changes */

enum { WAIT_MS = 10000, OUT = VRMS_VERDICT_MEMBER_OUT, IN = VRMS_VERDICT_MEMBER_IN };

struct solo {
	int64_t decides_ms;
	enum vrms_reason reason;
	bool is_lower;
	int member;
	struct vrms_race_slot own, other;
	bool is_blind, is_stuck; /* its reads fail; its vrmsd writes no claim */
};

static void check_solo(struct solo solo)
{
	struct vrms_claim_record record = {.claim = solo.own.claim};
	enum vrms_reason reason = VRMS_REASON_NONE;
	struct vrms_race race;
	int64_t ms = 0;

	record.claim.state = record.claim.state ?: VRMS_CLAIM_NONE;
	solo.other.claim.state = solo.other.claim.state ?: VRMS_CLAIM_NONE;
	solo.other.claim.boot = 2;
	vrms_race_begin(&race, &(struct vrms_race_config){T_MS, WAIT_MS, solo.is_lower}, NOW_MS);
	for (; ms < 5 * WAIT_MS; ms += 100) {
		solo.own.claim = record.claim;
		solo.other.still_ms = solo.other.is_silent ? ms : 0;
		if (vrms_race_step(&race,
				   &(struct vrms_race_observation){NOW_MS + ms, solo.member,
								   !solo.is_blind, solo.own,
								   solo.other},
				   &reason) != VRMS_VERDICT_WAIT) {
			break;
		}
		if (race.has_request && !solo.is_stuck) {
			vrms_claim_take_request(&record, &race.request, NOW_MS + ms);
		}
	}
	ck_assert_int_eq(ms, solo.decides_ms);
	ck_assert_int_eq(reason, solo.reason);
	ck_assert(vrms_race_end(&race, VRMS_VERDICT_DONE));
	ck_assert(race.request.wants && race.request.is_fencing);
	ck_assert_uint_eq(race.request.target_boot, solo.is_blind ? 0 : 2);
	ck_assert(vrms_race_end(&race, VRMS_VERDICT_REFUSE));
	ck_assert(!race.request.wants && !race.request.is_fencing);
}

/* It takes two reads, which are 200 ms here, to be sure of a claim. */
START_TEST(each_rule_takes_its_time_and_gives_its_reason)
{
	static const struct solo rows[] = {
	    {200, VRMS_REASON_DUEL_WON, true, OUT},
	    {2200, VRMS_REASON_DUEL_WON, false, OUT},
	    {5200, VRMS_REASON_DUEL_WON, false, OUT, .other.claim.is_asked = true},
	    {200, VRMS_REASON_DUEL_WON, false, OUT, .own.claim.state = VRMS_CLAIM_WANTS},
	    {200, VRMS_REASON_DUEL_WON, false, OUT, .other.claim.failure_count = 1},
	    {WAIT_MS + 200, VRMS_REASON_DUEL_WON, true, OUT, .own.claim.failure_count = 1},
	    {200, VRMS_REASON_VERDICT_SILENT, false, OUT, .other.is_silent = true},
	    {T_MS + 200, VRMS_REASON_VERDICT_SILENT, true, OUT,
	     .other = {{VRMS_CLAIM_WANTS}, 0, true}},
	    {WAIT_MS, VRMS_REASON_DUEL_MUTE, true, OUT, .own.is_silent = true},
	    {2 * WAIT_MS, VRMS_REASON_DUEL_MUTE, false, OUT, .own.is_silent = true},
	    {2 * WAIT_MS, VRMS_REASON_DUEL_MUTE, true, OUT, .own = {{VRMS_CLAIM_WANTS}, 0, true}},
	    {2900 + WAIT_MS, VRMS_REASON_DUEL_MUTE, true, OUT, .is_stuck = true},
	    {3 * WAIT_MS, VRMS_REASON_DUEL_BLIND, true, OUT, .is_blind = true},
	    {4 * WAIT_MS, VRMS_REASON_DUEL_BLIND, false, OUT, .is_blind = true},
	    {200, VRMS_REASON_VERDICT_MEMBER, false, IN},
	    {3000, VRMS_REASON_VERDICT_MEMBER, false, IN, .is_stuck = true},
	    {3000, VRMS_REASON_VERDICT_MEMBER, false, IN, .is_blind = true},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		check_solo(rows[i]);
	}
}
END_TEST

START_TEST(when_both_claim_only_the_higher_host_withdraws)
{
	for (int is_lower = 0; is_lower < 2; is_lower++) {
		struct vrms_claim_record record = {.claim.state = VRMS_CLAIM_WANTS};
		struct vrms_race_observation look = {NOW_MS, VRMS_VERDICT_MEMBER_OUT, true,
						     .other.claim = {VRMS_CLAIM_WANTS, .boot = 2}};
		struct host host;

		begin(&host, is_lower, NOW_MS);
		for (int i = 0; i < 6; i++, look.now_ms += 100) {
			look.own.claim = record.claim;
			step(&host, &look);
			ck_assert_int_eq(host.stage, DUELS);
			if (host.race.has_request) {
				vrms_claim_take_request(&record, &host.race.request, look.now_ms);
			}
		}
		ck_assert_int_eq(record.claim.state == VRMS_CLAIM_WANTS, is_lower);
	}
}
END_TEST

UNIT_MAIN("quorum_race", a_member_that_claims_is_not_shot,
	  hosts_without_slots_fence_one_after_the_other, in_no_order_of_steps_two_shoot_or_none,
	  networks_count_before_priorities_before_vms_before_ids, whatever_each_lacks_one_is_left,
	  who_has_failed_lets_the_other_have_its_turn,
	  a_dead_host_costs_no_time_unless_it_had_claimed,
	  who_is_fenced_refuses_and_an_old_host_is_fenced_as_before,
	  each_rule_takes_its_time_and_gives_its_reason,
	  when_both_claim_only_the_higher_host_withdraws)
