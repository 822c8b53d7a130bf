/* remote_world.h - remote hosts as they really are, around the rule that watches them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_TESTS_UNIT_QUORUM_REMOTE_WORLD_H
#define VRMS_TESTS_UNIT_QUORUM_REMOTE_WORLD_H

#include "common/cleanup.h"
#include "quorum/core/remote.h"
#include "tests/unit/unit.h"

enum { HOSTS_MAX = 12, TICK_MS = 25, INTERVAL_MS = 150, BEGIN_MS = 150000, SILENT_COUNT = 4 };

/* A remote host as it really is. */
struct machine {
	bool lacks_san, lacks_network, is_stopped, is_listening;
	int64_t frozen_until_ms, write_ms, written_ms, seen_ms, answered_ms, unanswered_ms;
	uint64_t boot;
	bool is_probed, is_fenced;
	int probe_count, fence_count, reconnect_count;
	int64_t asked_ms;
};

static struct world {
	struct machine machines[HOSTS_MAX];
	struct vrms_remote_host hosts[HOSTS_MAX];
	struct vrms_remote_rule rule;
	struct vrms_remote_ring ring;
	bool lacks_san, lacks_network; /* the host of the ring */
	int64_t frozen_until_ms;
} world;

static struct machine *const machines = world.machines;
static struct vrms_remote_host *const hosts = world.hosts;

static inline void probe(void *context, int host)
{
	(void)context;
	machines[host].is_probed = true;
	machines[host].probe_count++;
}

/* These are the promises of the rule, in terms of what really happens. */
static inline void fence(void *context, int host)
{
	struct machine *machine = &machines[host];
	const struct vrms_remote_ring *ring = &world.ring;

	(void)context;
	ck_assert(ring->is_dc && ring->is_quorate && ring->may_fence && !ring->is_trial);
	ck_assert(hosts[host].standing == VRMS_REMOTE_ONLINE && !hosts[host].is_exempt);
	ck_assert_int_ge(ring->now_ms - machine->seen_ms, 3 * INTERVAL_MS);
	ck_assert_int_ge(ring->now_ms - machine->answered_ms, 3 * VRMS_REMOTE_PROBE_MS);
	ck_assert_int_le(ring->now_ms - machine->unanswered_ms, 2 * VRMS_REMOTE_PROBE_MS);
	machine->fence_count++;
	machine->asked_ms = ring->now_ms;
}

static inline void reconnect(void *context, int host)
{
	(void)context;
	ck_assert(world.ring.is_dc && hosts[host].standing != VRMS_REMOTE_ONLINE);
	machines[host].reconnect_count++;
}

static inline void note(void *context, int host, enum vrms_reason old_state)
{
	(void)context;
	if (hosts[host].state == old_state) {
		ck_abort_msg("a state is noted twice");
	}
}

static inline void run_machine(int index, bool is_read)
{
	struct machine *machine = &machines[index];
	int64_t now_ms = world.ring.now_ms;
	bool runs = now_ms >= machine->frozen_until_ms;

	if (runs && !machine->lacks_san && !machine->is_stopped && now_ms >= machine->write_ms) {
		machine->written_ms = now_ms;
		machine->write_ms = now_ms + INTERVAL_MS;
	}
	if (is_read && machine->seen_ms != machine->written_ms) {
		machine->seen_ms = machine->written_ms;
		hosts[index].beat =
		    (struct vrms_remote_beat){true, machine->boot, now_ms, INTERVAL_MS};
	}
	hosts[index].beat.is_beating &= !(is_read && machine->is_stopped);
	if (machine->is_probed && runs && !machine->lacks_network && !world.lacks_network) {
		machine->answered_ms = now_ms;
		vrms_remote_take_answer(&world.rule, index, machine->is_listening, now_ms);
	} else if (machine->is_probed) {
		machine->unanswered_ms = now_ms;
	}
	machine->is_probed = false;
}

static inline void pass(int64_t ms)
{
	struct vrms_remote_ring *ring = &world.ring;

	for (int64_t end_ms = ring->now_ms + ms; ring->now_ms < end_ms;) {
		ring->now_ms += TICK_MS;
		bool runs = ring->now_ms >= world.frozen_until_ms;
		bool is_read = runs && !world.lacks_san && ring->now_ms % INTERVAL_MS == 0;

		ring->read_ms = is_read ? ring->now_ms : ring->read_ms;
		for (int i = 0; i < world.rule.host_count; i++) {
			run_machine(i, is_read);
		}
		if (runs) {
			(void)vrms_remote_step(&world.rule, ring);
		}
	}
}

static inline void begin(int count)
{
	world = (struct world){
	    .rule = {hosts, count, {NULL, probe, fence, reconnect, note}},
	    .ring = {BEGIN_MS, 0, INTERVAL_MS, SILENT_COUNT, true, true, true},
	};
	for (int i = 0; i < count; i++) {
		hosts[i].standing = VRMS_REMOTE_ONLINE;
		machines[i] = (struct machine){.boot = 1,
					       .is_listening = true,
					       .write_ms = BEGIN_MS + i % 6 * TICK_MS};
	}
}

static inline void begin_watched(int count)
{
	begin(count);
	pass(900);
	ck_assert_int_eq(hosts[count - 1].state, VRMS_REASON_REMOTE_WATCHED);
}

static inline void cut(int first, int count)
{
	for (int i = first; i < first + count; i++) {
		machines[i].lacks_san = machines[i].lacks_network = true;
	}
}

static inline void boot(int host)
{
	machines[host].lacks_san = machines[host].lacks_network = false;
	machines[host].boot++;
}

static inline int count_fences(void)
{
	int count = 0;

	for (int i = 0; i < HOSTS_MAX; i++) {
		count += machines[i].fence_count;
	}
	return count;
}

#define ASSERT_STATE(host, name) \
	ck_assert_str_eq(vrms_reason_name(hosts[host].state), "REMOTE_" name)

#endif
