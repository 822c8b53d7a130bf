/* The rule for sick hosts and the states of needs, in a model of a site that has its own truth.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "quorum/core/sickness.h"

#include <string.h>

#include "common/array.h"
#include "common/random.h"
#include "tests/unit/unit.h"

enum { HOSTS = 4, VMS = 6, FAULTS = 16, NEVER = 1000000, REBOOT_S = 60 };
enum { ARRAY, FILER, UPLINK, LIBVIRT, NEEDS };
enum effect { WELL, HANG, ERRORS, UNMOUNTED };

static const enum vrms_need_kind kinds[NEEDS] = {VRMS_NEED_STORAGE, VRMS_NEED_STORAGE,
						 VRMS_NEED_NETWORK, VRMS_NEED_LIBVIRT};

/* With a period, the fault is present during the first `down_s` of each. */
struct fault {
	int host, need;
	enum effect effect;
	int from_s, to_s, period_s, down_s;
};

static struct {
	struct vrms_sick_cluster cluster;
	struct vrms_sick_host hosts[HOSTS];
	struct vrms_sick_vm vms[VMS];
	struct vrms_sick_use uses[VMS][3];
	struct vrms_need_view views[HOSTS][NEEDS];
	struct vrms_need needs[HOSTS][NEEDS];
	struct fault faults[FAULTS];
	enum effect effects[HOSTS][NEEDS];
	bool bans[VMS][HOSTS];
	int preferred[VMS], departures[VMS], broken_s[HOSTS][NEEDS], boots_at_s[HOSTS];
	int seed, now_s, room, fault_count, moves, fences, first_move_s, first_fence_s;
} site;

#define REQUIRE(fact)                                                                         \
	do {                                                                                  \
		if (!(fact)) {                                                                \
			ck_abort_msg("seed %d, second %d: %s", site.seed, site.now_s, #fact); \
		}                                                                             \
	} while (0)

/* ---- the site */

/* This stands for Pacemaker.  A VM returns to its first host as soon as it may. */
static bool forecast(struct vrms_sick_cluster *cluster, int fenced)
{
	int counts[HOSTS] = {0};

	for (int v = 0; v < cluster->vm_count; v++) {
		struct vrms_sick_vm *vm = &site.vms[v];
		bool stays = vm->host >= 0 && vm->host != fenced && !vm->bans[vm->host];

		vm->next_host = stays ? vm->host : VRMS_SICK_NO_HOST;
		vm->next_host = vm->target >= 0 ? vm->target : vm->next_host;
		counts[stays ? vm->next_host : 0] += stays;
	}
	for (int v = 0; v < cluster->vm_count; v++) {
		struct vrms_sick_vm *vm = &site.vms[v];

		for (int i = 0; i < cluster->host_count && (i == 0 || vm->next_host < 0); i++) {
			int host = site.preferred[v] < 0
				       ? i
				       : (site.preferred[v] + i) % cluster->host_count;

			if ((vm->next_host < 0 ||
			     (host == site.preferred[v] && vm->target < 0 && !vm->is_held)) &&
			    host != vm->next_host && host != fenced && site.hosts[host].takes_vms &&
			    !vm->bans[host] && counts[host] < site.room) {
				vm->next_host = host;
				counts[host]++;
			}
		}
		vm->would_stop = vm->next_host != vm->host &&
				 (vm->next_host < 0 || vm->host == fenced || !vm->can_migrate);
	}
	return true;
}

static void boot(int host)
{
	for (int need = 0; need < NEEDS; need++) {
		site.needs[host][need] = (struct vrms_need){kinds[need]};
	}
}

static void build(int host_count)
{
	memset(&site, 0, sizeof(site));
	site.cluster = (struct vrms_sick_cluster){site.hosts, site.vms, host_count, 0, forecast};
	site.room = VMS;
	for (int host = 0; host < host_count; host++) {
		site.hosts[host] = (struct vrms_sick_host){site.views[host], .can_be_fenced = true};
		boot(host);
	}
}

static struct vrms_sick_vm *add_vm(int host, int storage)
{
	int v = site.cluster.vm_count++;

	site.uses[v][0] = (struct vrms_sick_use){storage, VRMS_NEED_STORAGE, true};
	site.uses[v][1] = (struct vrms_sick_use){UPLINK, VRMS_NEED_NETWORK, true};
	site.uses[v][2] = (struct vrms_sick_use){LIBVIRT, VRMS_NEED_LIBVIRT, false};
	site.vms[v] = (struct vrms_sick_vm){site.uses[v], 3, host, true, true, true, site.bans[v]};
	site.preferred[v] = VRMS_SICK_NO_HOST;
	return &site.vms[v];
}

#define FAULT(...) (site.faults[site.fault_count++] = (struct fault){__VA_ARGS__})

static void probe(int host, int need)
{
	static const enum vrms_need_state results[] = {
	    [WELL] = VRMS_NEED_WORKS, [ERRORS] = VRMS_NEED_FAILED, [UNMOUNTED] = VRMS_NEED_MISSING};
	struct vrms_need *state = &site.needs[host][need];
	enum effect effect = site.effects[host][need];
	int64_t now_ms = 1000LL * site.now_s;

	site.broken_s[host][need] =
	    effect == HANG || effect == ERRORS ? site.broken_s[host][need] + 1 : 0;
	if (site.hosts[host].takes_vms) {
		state->probe_ms = state->probe_ms ?: now_ms;
		if (effect != HANG) {
			vrms_need_record(state, results[effect], now_ms);
		}
	}
	site.views[host][need] = vrms_need_view(state, now_ms);
}

/* A hang that has begun within the last seconds cannot be known. */
static bool can_run(int vm, int host)
{
	for (int i = 0; host >= 0 && i < 3; i++) {
		int need = site.uses[vm][i].need;
		enum effect effect = site.effects[host][need];

		if (effect != WELL && (effect != HANG || site.broken_s[host][need] > 5)) {
			return false;
		}
	}
	return host >= 0;
}

static void carry_out(int fenced)
{
	forecast(&site.cluster, fenced);
	for (int v = 0; v < site.cluster.vm_count; v++) {
		struct vrms_sick_vm *vm = &site.vms[v];

		if (vm->host >= 0 && vm->next_host != vm->host &&
		    vm->next_host != site.preferred[v]) {
			int stuck_s = site.broken_s[vm->host][vm->uses[0].need];

			REQUIRE(vm->is_managed);
			REQUIRE(can_run(v, vm->next_host));
			REQUIRE(vm->host == fenced ? stuck_s > 90
						   : !vm->would_stop && stuck_s <= 5);
			site.departures[v]++;
			site.moves += vm->host != fenced;
			site.first_move_s = site.first_move_s ?: site.now_s;
		}
		REQUIRE(vm->host < 0 || !vm->bans[vm->host]);
		vm->host = vm->next_host;
	}
	if (fenced >= 0) {
		REQUIRE(site.hosts[fenced].can_be_fenced && !site.hosts[fenced].has_other_guests);
		site.fences++;
		site.first_fence_s = site.first_fence_s ?: site.now_s;
		site.boots_at_s[fenced] = site.now_s + REBOOT_S;
		boot(fenced);
	}
}

static void run_until(int end_s)
{
	while (site.now_s < end_s) {
		site.now_s++;
		memset(site.effects, 0, sizeof(site.effects));
		for (const struct fault *at = site.faults; at < site.faults + site.fault_count;
		     at++) {
			if (site.now_s >= at->from_s && site.now_s < at->to_s &&
			    (at->period_s == 0 ||
			     (site.now_s - at->from_s) % at->period_s < at->down_s)) {
				site.effects[at->host][at->need] = at->effect;
			}
		}
		for (int host = 0; host < site.cluster.host_count; host++) {
			site.hosts[host].takes_vms = site.now_s >= site.boots_at_s[host];
			for (int need = 0; need < NEEDS; need++) {
				probe(host, need);
			}
		}
		if (site.now_s % 2 == 0) {
			carry_out(vrms_sickness_decide(&site.cluster));
		}
	}
}

/* ---- single faults */

START_TEST(working_guests_migrate_before_the_fence)
{
	for (enum effect effect = HANG; effect <= ERRORS; effect++) {
		build(3);
		add_vm(0, ARRAY);
		add_vm(0, FILER);
		FAULT(0, ARRAY, effect, 10, NEVER);
		run_until(600);
		ck_assert_int_eq(site.first_move_s, 70);
		ck_assert_int_eq(site.first_fence_s, 110);
		ck_assert(site.moves == 1 && site.fences == 1 && site.bans[0][0] &&
			  !site.bans[1][0]);
	}
}
END_TEST

START_TEST(each_obstacle_of_a_fence_is_named)
{
	static const enum vrms_cure cures[] = {VRMS_CURE_GUESTS_STAY, VRMS_CURE_GUESTS_STAY,
					       VRMS_CURE_GUESTS_STAY, VRMS_CURE_NO_FENCE,
					       VRMS_CURE_MAINTENANCE, VRMS_CURE_NO_ROOM,
					       VRMS_CURE_NO_TARGET};

	for (size_t i = 0; i < VRMS_COUNT_OF(cures); i++) {
		build(2);
		add_vm(0, ARRAY)->is_managed = i != 4;
		add_vm(0, FILER)->can_migrate = i != 0;
		site.hosts[0].has_other_guests = i == 1;
		site.hosts[0].can_be_fenced = i != 3;
		site.room = i == 5 ? 1 : VMS;
		FAULT(0, ARRAY, HANG, 10, NEVER);
		FAULT(0, LIBVIRT, i == 2 ? HANG : WELL, 10, NEVER);
		FAULT(1, FILER, i == 6 ? UNMOUNTED : WELL, 10, NEVER);
		run_until(600);
		ck_assert_int_eq(site.hosts[0].cure, cures[i]);
		ck_assert_int_eq(site.moves + site.fences, 0);
	}
}
END_TEST

START_TEST(as_many_guests_as_fit_leave_a_host_without_uplink)
{
	build(2);
	add_vm(0, ARRAY);
	add_vm(0, ARRAY);
	site.room = 1;
	FAULT(0, UPLINK, ERRORS, 10, NEVER);
	run_until(600);
	ck_assert(site.first_move_s == 30 && site.moves == 1 && site.fences == 0);
	ck_assert_int_eq(site.hosts[0].cure, VRMS_CURE_NO_ROOM);
}
END_TEST

START_TEST(a_host_without_mount_or_libvirt_keeps_its_guests_and_gets_none)
{
	for (int i = 0; i < 2; i++) {
		build(3);
		add_vm(0, ARRAY);
		add_vm(1, ARRAY);
		FAULT(0, i == 0 ? ARRAY : LIBVIRT, i == 0 ? UNMOUNTED : HANG, 10, 500);
		run_until(14);
		ck_assert(!site.bans[1][0]);
		run_until(16);
		ck_assert(site.bans[1][0]);
		run_until(528);
		ck_assert(site.bans[1][0]);
		run_until(530);
		ck_assert(!site.bans[1][0] && site.moves + site.fences == 0);
	}
}
END_TEST

START_TEST(a_guest_without_its_mount_is_restarted_only_if_it_would_start_elsewhere)
{
	enum { NOTHING, NO_MOUNT, NO_UPLINK, NO_LIBVIRT, NO_ROOM, STANDBY, MAINTENANCE, OBSTACLES };

	for (int obstacle = NOTHING; obstacle < OBSTACLES; obstacle++) {
		build(2);
		add_vm(1, FILER);
		add_vm(0, ARRAY)->can_migrate = false;
		add_vm(0, ARRAY);
		add_vm(0, FILER);
		FAULT(0, ARRAY, UNMOUNTED, 10, NEVER);
		FAULT(1, ARRAY, obstacle == NO_MOUNT ? UNMOUNTED : WELL, 10, NEVER);
		FAULT(1, UPLINK, obstacle == NO_UPLINK ? ERRORS : WELL, 10, NEVER);
		FAULT(1, LIBVIRT, obstacle == NO_LIBVIRT ? HANG : WELL, 10, NEVER);
		run_until(20);
		site.room = obstacle == NO_ROOM ? 1 : 2;
		site.hosts[1].takes_vms = obstacle != STANDBY;
		site.vms[1].is_managed = site.vms[2].is_managed = obstacle != MAINTENANCE;
		vrms_sickness_allow_restarts(&site.cluster);
		ck_assert_msg(site.vms[1].may_restart == (obstacle == NOTHING), "obstacle %d",
			      obstacle);
		ck_assert(!site.vms[2].may_restart); /* The other host has room for one at most. */
		ck_assert(!site.vms[0].may_restart && !site.vms[3].may_restart);
	}
}
END_TEST

START_TEST(no_restart_draws_another_vm_to_a_host_that_cannot_run_it)
{
	for (int follows = 0; follows <= 1; follows++) {
		build(2);
		add_vm(0, ARRAY);
		add_vm(0, FILER);
		FAULT(0, ARRAY, UNMOUNTED, 10, NEVER);
		FAULT(0, FILER, UNMOUNTED, 10, NEVER);
		FAULT(1, FILER, UNMOUNTED, 10, NEVER);
		run_until(20);
		site.preferred[1] = follows;
		vrms_sickness_allow_restarts(&site.cluster);
		ck_assert_int_eq(site.vms[0].may_restart, !follows);
	}
}
END_TEST

START_TEST(a_vm_starts_on_a_recovering_host_rather_than_nowhere)
{
	for (int room = 1; room <= 2; room++) {
		build(2);
		add_vm(1, ARRAY);
		site.room = room;
		FAULT(0, UPLINK, ERRORS, 10, 50);
		run_until(100);
		ck_assert(!site.bans[0][0]); /* A standby of the other host would stop it. */
		add_vm(VRMS_SICK_NO_HOST, ARRAY);
		run_until(102);
		ck_assert_int_eq(site.vms[1].host, room - 1);
	}
}
END_TEST

START_TEST(a_host_that_stays_behind_after_a_common_outage_is_fenced)
{
	build(2);
	add_vm(0, ARRAY);
	FAULT(0, ARRAY, HANG, 10, NEVER);
	FAULT(1, ARRAY, HANG, 10, 100);
	run_until(600);
	ck_assert_int_eq(site.first_fence_s, 402);
}
END_TEST

/* ---- seeded histories */

static struct vrms_random dice;

static int below(int bound)
{
	return (int)vrms_random_below(&dice, (uint64_t)bound);
}

/* Returns false after the last seed.  The run under the sanitizers sets VRMS_HISTORIES, and gets
 * fewer. */
static bool draw_site(int seed, int count)
{
	vrms_random_init(&dice, (uint64_t)seed);
	build(2 + below(HOSTS - 1));
	site.seed = seed;
	site.room = 2 + below(VMS);
	for (int i = below(VMS); i >= 0; i--) {
		struct vrms_sick_vm *vm = add_vm(i % site.cluster.host_count, below(2));

		vm->can_migrate = below(8) != 0;
		vm->is_managed = below(20) != 0;
	}
	return seed < (getenv("VRMS_HISTORIES") != NULL ? count / 20 : count);
}

START_TEST(a_fault_of_all_hosts_moves_nothing)
{
	for (int seed = 0; draw_site(seed, 3000); seed++) {
		int need = below(NEEDS), spread_s = need == UPLINK ? 20 : 55;
		int end_s = 20 + spread_s + below(200);

		for (int host = 0; host < site.cluster.host_count; host++) {
			enum effect effect = need == UPLINK || below(2) ? ERRORS : HANG;
			int from_s = 10 + below(spread_s);

			FAULT(host, need, effect, from_s, end_s + below(300));
		}
		run_until(600);
		REQUIRE(site.moves + site.fences == 0);
	}
}
END_TEST

START_TEST(a_link_that_flaps_causes_at_most_one_evacuation)
{
	for (int seed = 0; draw_site(seed, 1000); seed++) {
		int last = site.cluster.vm_count - 1, down_s = 1 + below(60);

		site.room = VMS;
		site.vms[last].can_migrate = site.vms[last].is_managed = true;
		site.preferred[last] = 0;
		FAULT(0, UPLINK, ERRORS, 10, 1400, down_s + 1 + below(599), down_s);
		run_until(2002);
		REQUIRE(site.departures[last] <= 1 && site.fences == 0);
		REQUIRE(site.vms[last].host == 0);
		REQUIRE(site.departures[last] == 1 || down_s < 23);
	}
}
END_TEST

START_TEST(overlapping_faults_restart_no_guest_that_works_or_has_no_other_host)
{
	int fences = 0, moves = 0, seed;

	for (seed = 0; draw_site(seed, 6000); seed++) {
		for (int i = below(6); i >= 0; i--) {
			struct fault fault = {.host = below(site.cluster.host_count)};

			fault.need = below(NEEDS);
			fault.effect =
			    fault.need == UPLINK ? ERRORS : (enum effect)(HANG + below(3));
			fault.from_s = 1 + below(200);
			fault.to_s = fault.from_s + below(400);
			fault.period_s = below(4) == 0 ? 2 + below(150) : 0;
			fault.down_s = below(120);
			site.faults[site.fault_count++] = fault;
		}
		site.hosts[0].has_other_guests = below(10) == 0;
		site.hosts[1].can_be_fenced = below(10) != 0;
		run_until(500);
		fences += site.fences;
		moves += site.moves;
	}
	ck_assert_int_gt(fences, seed / 10);
	ck_assert_int_gt(moves, seed / 10);
}
END_TEST

UNIT_MAIN("quorum_sickness", working_guests_migrate_before_the_fence,
	  each_obstacle_of_a_fence_is_named, as_many_guests_as_fit_leave_a_host_without_uplink,
	  a_host_without_mount_or_libvirt_keeps_its_guests_and_gets_none,
	  a_guest_without_its_mount_is_restarted_only_if_it_would_start_elsewhere,
	  no_restart_draws_another_vm_to_a_host_that_cannot_run_it,
	  a_vm_starts_on_a_recovering_host_rather_than_nowhere,
	  a_host_that_stays_behind_after_a_common_outage_is_fenced,
	  a_fault_of_all_hosts_moves_nothing, a_link_that_flaps_causes_at_most_one_evacuation,
	  overlapping_faults_restart_no_guest_that_works_or_has_no_other_host)
