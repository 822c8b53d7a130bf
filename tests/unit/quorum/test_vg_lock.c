/* The storage's lock through all orders of wishes, messages, restarts, cuts and fences.
 *
 * Every state that a small cluster can reach is visited once.  Each host has an inbox, in which
 * messages and views stand in one order, as CPG delivers them.  Both sides of a cut keep quorum.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "quorum/core/vg_lock.h"
#include "tests/unit/unit.h"

enum { HOSTS = 3, INBOX = 24, VIEW = 0xff, SEEN = 1 << 20 };

struct letter {
	uint8_t kind, bits, count, id, incarnation; /* bits: the sender, or the hosts of a VIEW */
};

struct host {
	struct vrms_vg_lock lock;
	struct letter inbox[INBOX];
	uint8_t inbox_count, side, wishes;
	bool is_off;
};

struct world {
	struct host hosts[HOSTS];
	int count, restarts, cuts;
	bool cib_lies; /* it calls a host that is cut off stopped, as after a clean stop of
			  Pacemaker */
};

static uint64_t *seen;
static unsigned long state_count;

static void post(struct world *world, unsigned to_bits, struct letter letter)
{
	for (int i = 0; i < world->count; i++) {
		struct host *host = &world->hosts[i];

		if ((to_bits >> i & 1) != 0 && !host->is_off) {
			if (host->inbox_count == INBOX) {
				ck_abort_msg("the inbox is too small");
			}
			host->inbox[host->inbox_count++] = letter;
		}
	}
}

static void feed(struct world *world, int i, struct vrms_vg_lock_event event)
{
	struct vrms_vg_lock_plan plan;

	vrms_vg_lock_step(&world->hosts[i].lock, &event, &plan);
	for (unsigned k = 0; k < plan.count; k++) {
		const struct vrms_vg_lock_message *message = &plan.messages[k];
		struct letter letter = {message->kind, 1 << i, message->ticket >> 32,
					(uint8_t)message->ticket, message->incarnation};

		/* A YES means nothing to a third host; id 0, from before the first view, to none.
		 */
		post(world,
		     world->hosts[i].side &
			 (message->kind == VRMS_VG_LOCK_YES ? 1U << letter.id >> 1 : ~(1U << i)),
		     letter);
	}
}

static bool deliver(struct world *world, int i)
{
	struct host *host = &world->hosts[i];
	struct letter letter = host->inbox[0];

	if (host->inbox_count == 0) {
		return false;
	}
	memmove(host->inbox, host->inbox + 1, --host->inbox_count * sizeof(letter));
	feed(world, i,
	     (struct vrms_vg_lock_event){
		 letter.kind == VIEW ? VRMS_VG_LOCK_VIEW : VRMS_VG_LOCK_RECEIVED,
		 letter.bits,
		 {1U << i, (1U << world->count) - 1, letter.bits, letter.bits, i + 1, true},
		 {letter.kind, (uint64_t)letter.count << 32 | letter.id, letter.incarnation}});
	return true;
}

static bool work(struct world *world, int i)
{
	struct host *host = &world->hosts[i];
	bool asks = host->lock.phase == VRMS_VG_LOCK_IDLE && host->wishes > 0;

	if (!asks && host->lock.phase != VRMS_VG_LOCK_HOLDING) {
		return false;
	}
	host->wishes -= asks;
	feed(world, i, (struct vrms_vg_lock_event){asks ? VRMS_VG_LOCK_WANT : VRMS_VG_LOCK_DONE});
	return true;
}

static bool restart(struct world *world, int i)
{
	struct host *host = &world->hosts[i];

	if (world->restarts == 0) {
		return false;
	}
	world->restarts--;
	host->lock = (struct vrms_vg_lock){.incarnation = host->lock.incarnation + 1,
					   .possible_holder_bits = host->lock.possible_holder_bits,
					   .phase = host->lock.phase == VRMS_VG_LOCK_HOLDING
							? VRMS_VG_LOCK_HOLDING
							: VRMS_VG_LOCK_IDLE};
	host->inbox_count = 0;
	post(world, host->side, (struct letter){VIEW, host->side});
	return true;
}

/* Host 0 is cut off. */
static bool cut(struct world *world, int i)
{
	if (i != 0 || world->cuts == 0) {
		return false;
	}
	world->cuts--;
	for (int k = 0; k < world->count; k++) {
		world->hosts[k].side &= k == 0 ? 1 : ~1;
		post(world, 1U << k, (struct letter){VIEW, world->hosts[k].side});
	}
	return true;
}

static bool fence(struct world *world, int i)
{
	if (world->hosts[i].side != 1) {
		return false;
	}
	world->hosts[i] = (struct host){.is_off = true};
	return true;
}

static bool hear_fence(struct world *world, int i)
{
	const struct vrms_vg_lock *lock = &world->hosts[i].lock;

	if (!world->hosts[0].is_off || (lock->possible_holder_bits & 1) == 0) {
		return false;
	}
	feed(world, i, (struct vrms_vg_lock_event){VRMS_VG_LOCK_FENCED, 1});
	return true;
}

static bool read_cib(struct world *world, int i)
{
	const struct host *host = &world->hosts[i];

	if (host->lock.phase != VRMS_VG_LOCK_WAITING || host->lock.off_bits != 0 ||
	    (host->side & 1) != 0 || !(world->hosts[0].is_off || world->cib_lies)) {
		return false;
	}
	feed(world, i, (struct vrms_vg_lock_event){VRMS_VG_LOCK_OFF, 1});
	return true;
}

static uint64_t mix(uint64_t hash, uint64_t value)
{
	hash = (hash ^ value) * UINT64_C(0x9e3779b97f4a7c15);
	return hash ^ hash >> 29;
}

static bool is_new(const struct world *world)
{
	uint64_t hash = mix(mix(7, world->restarts), world->cuts);

	for (const struct host *host = world->hosts; host < world->hosts + world->count; host++) {
		const struct vrms_vg_lock *lock = &host->lock;
		const uint64_t values[] = {host->side,           host->wishes,
					   host->inbox_count,    lock->view.group_bits,
					   lock->phase,          lock->ticket,
					   lock->highest_ticket, lock->confirmed_bits,
					   lock->off_bits,       lock->possible_holder_bits,
					   lock->incarnation};

		for (int k = 0; k < HOSTS; k++) {
			hash = mix(mix(hash, lock->last[k].ticket), lock->last[k].incarnation);
		}

		for (size_t k = 0; k < VRMS_COUNT_OF(values); k++) {
			hash = mix(hash, values[k]);
		}
		for (const struct letter *at = host->inbox; at < host->inbox + host->inbox_count;
		     at++) {
			hash = mix(hash, at->kind | at->bits << 8 | at->count << 16 | at->id << 24 |
					     at->incarnation << 28);
		}
	}
	size_t at = hash % SEEN;

	for (; seen[at] != 0; at = (at + 1) % SEEN) {
		if (seen[at] == hash) {
			return false;
		}
	}
	seen[at] = hash;
	return true;
}

static void explore(const struct world *world)
{
	static bool (*const moves[])(struct world *, int) = {deliver, work,       restart, cut,
							     fence,   hear_fence, read_cib};
	int holders = 0, waiters = 0, move_count = 0;

	if (!is_new(world)) {
		return;
	}
	struct world next = *world;

	for (int i = 0; i < world->count; i++) {
		holders += world->hosts[i].lock.phase == VRMS_VG_LOCK_HOLDING;
		waiters += world->hosts[i].lock.phase == VRMS_VG_LOCK_WAITING;
		for (size_t k = 0; !world->hosts[i].is_off && k < VRMS_COUNT_OF(moves); k++) {
			if (moves[k](&next, i)) {
				move_count += moves[k] != restart && moves[k] != cut;
				explore(&next);
				next = *world;
			}
		}
	}
	if (holders > 1 || (waiters > 0 && move_count == 0) || ++state_count > SEEN * 3 / 4) {
		ck_abort_msg("state %lu: %d hold the lock, %d wait, %d moves", state_count, holders,
			     waiters, move_count);
	}
}

/* wishes: a digit for each host. */
static void try_all_orders(const char *wishes, struct world world)
{
	world.count = (int)strlen(wishes);
	for (int i = 0; i < world.count; i++) {
		uint8_t all = (1U << world.count) - 1;

		world.hosts[i] = (struct host){.lock.view = {1U << i, all, all, all, i + 1, true},
					       .side = all,
					       .wishes = wishes[i] - '0'};
	}
	seen = calloc(SEEN, sizeof(*seen));
	ck_assert_ptr_nonnull(seen);
	state_count = 0;
	explore(&world);
	printf("%s, %d restarts, %d cuts: %lu states\n", wishes, world.restarts, world.cuts,
	       state_count);
	free(seen);
}

START_TEST(one_holds_and_each_gets_a_turn)
{
	try_all_orders("33", (struct world){0});
	try_all_orders("111", (struct world){0});
}
END_TEST

START_TEST(a_restart_of_the_daemon_makes_no_second_holder)
{
	try_all_orders("22", (struct world){.restarts = 1});
	try_all_orders("11", (struct world){.restarts = 2});
}
END_TEST

START_TEST(after_a_cut_the_lock_waits_for_the_fence)
{
	try_all_orders("21", (struct world){.cuts = 1, .restarts = 1});
	try_all_orders("111", (struct world){.cuts = 1});
}
END_TEST

START_TEST(a_holder_that_leaves_cleanly_keeps_the_lock)
{
	try_all_orders("21", (struct world){.cuts = 1, .restarts = 1, .cib_lies = true});
}
END_TEST

START_TEST(quorum_and_a_daemon_on_each_member_are_needed)
{
	static const struct {
		struct vrms_vg_lock_view view;
		enum vrms_vg_lock_obstacle obstacle;
	} rows[] = {
	    {{1, 3, 1, 1, 1, true}, VRMS_VG_LOCK_CLEAR},
	    {{1, 3, 1, 1, 1, false}, VRMS_VG_LOCK_NO_QUORUM},
	    {{1, 3, 3, 1, 1, true}, VRMS_VG_LOCK_NO_DAEMON},
	    {{1, 7, 1, 1, 1, true}, VRMS_VG_LOCK_LOST},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		struct world world = {.hosts[0].lock.view = rows[i].view};
		uint64_t bits;

		feed(&world, 0, (struct vrms_vg_lock_event){VRMS_VG_LOCK_WANT});
		feed(&world, 0, (struct vrms_vg_lock_event){VRMS_VG_LOCK_OFF, 2});
		ck_assert_int_eq(vrms_vg_lock_obstacle(&world.hosts[0].lock, &bits),
				 rows[i].obstacle);
		ck_assert_int_eq(world.hosts[0].lock.phase == VRMS_VG_LOCK_HOLDING, i == 0);
	}
}
END_TEST

START_TEST(a_host_outside_the_group_is_neither_heard_nor_answered)
{
	struct vrms_vg_lock lock = {.view = {1, 3, 3, 3, 1, true}, .phase = VRMS_VG_LOCK_HOLDING};
	struct vrms_vg_lock_event message = {VRMS_VG_LOCK_RECEIVED, 2,
					     .message = {VRMS_VG_LOCK_ASK, 2}};
	struct vrms_vg_lock_event view = {VRMS_VG_LOCK_VIEW, .view = {1, 3, 1, 1, 1, true}};
	struct vrms_vg_lock_plan plan;

	vrms_vg_lock_step(&lock, &message, &plan);
	vrms_vg_lock_step(&lock, &view, &plan);
	vrms_vg_lock_step(&lock, &(struct vrms_vg_lock_event){VRMS_VG_LOCK_DONE}, &plan);
	ck_assert(plan.count == 1 && plan.messages[0].kind == VRMS_VG_LOCK_FREE);
	ck_assert_uint_eq(lock.possible_holder_bits, 0);

	/* Its late word does not end its time as a possible holder. */
	lock.possible_holder_bits = 2;
	message.message.kind = VRMS_VG_LOCK_FREE;
	vrms_vg_lock_step(&lock, &message, &plan);
	ck_assert_uint_eq(lock.possible_holder_bits, 2);
}
END_TEST

START_TEST(an_obstacle_names_the_hosts_that_cause_it)
{
	struct vrms_vg_lock lock = {.view = {1, 7, 3, 3, 1, true}};
	uint64_t bits;

	ck_assert(vrms_vg_lock_obstacle(&lock, &bits) == VRMS_VG_LOCK_LOST && bits == 4);
	lock.view.is_quorate = false;
	ck_assert(vrms_vg_lock_obstacle(&lock, &bits) == VRMS_VG_LOCK_NO_QUORUM && bits == 1);
}
END_TEST

START_TEST(a_new_membership_neither_asks_for_the_lock_nor_gives_it_up)
{
	const struct vrms_vg_lock_event view = {VRMS_VG_LOCK_VIEW, .view = {1, 3, 3, 3, 1, true}};
	struct vrms_vg_lock_plan plan;

	for (int holds = 0; holds < 2; holds++) {
		enum vrms_vg_lock_phase phase = holds ? VRMS_VG_LOCK_HOLDING : VRMS_VG_LOCK_IDLE;
		struct vrms_vg_lock lock = {.phase = phase};

		vrms_vg_lock_step(&lock, &view, &plan);
		ck_assert_int_eq(lock.phase, phase);
		ck_assert_uint_eq(plan.count, 1);
		ck_assert_int_eq(plan.messages[0].kind,
				 holds ? VRMS_VG_LOCK_HELD : VRMS_VG_LOCK_FREE);
	}
}
END_TEST

UNIT_MAIN("vg_lock", one_holds_and_each_gets_a_turn, a_restart_of_the_daemon_makes_no_second_holder,
	  after_a_cut_the_lock_waits_for_the_fence, a_holder_that_leaves_cleanly_keeps_the_lock,
	  quorum_and_a_daemon_on_each_member_are_needed,
	  a_host_outside_the_group_is_neither_heard_nor_answered,
	  an_obstacle_names_the_hosts_that_cause_it,
	  a_new_membership_neither_asks_for_the_lock_nor_gives_it_up)
