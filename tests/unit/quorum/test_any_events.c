/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agreement on the token and the rule for remote hosts decide as recorded on any events.
 *
 * Their own tests play a world in which one event follows from another.  Here the events come in
 * any order, and the values and times are so few that they often tie.
 */
#include "common/random.h"
#include "quorum/core/agree.h"
#include "quorum/core/remote.h"
#include "tests/unit/digest.h"

static void note_plan(const struct vrms_agree *agree, const struct vrms_agree_plan *plan)
{
	enum vrms_reason reason = VRMS_REASON_NONE;

	for (const struct vrms_agree_step *step = plan->steps; step < plan->steps + plan->count;
	     step++) {
		digest_add(4 * step->token_ms + step->kind);
		digest_add(step->report.node + step->report.need_ms + 3 * step->report.applied_ms);
		digest_add_text(vrms_reason_name(step->reason ?: step->report.reason));
	}
	digest_add(2 * vrms_agree_target_ms(agree, &reason) + vrms_agree_is_at_rest(agree));
	digest_add_text(vrms_reason_name(reason));
}

START_TEST(the_agreement_takes_the_recorded_steps)
{
	static const int64_t values_ms[] = {0, 1, 250, 500, 500, 1000, 1001, 4000};
	struct vrms_agree_plan plan;
	struct vrms_random random;

	vrms_random_init(&random, 1);
	for (int history = 0; history < 1000; history++) {
		struct vrms_agree *agree VRMS_CLEANUP(vrms_agree_freep) = vrms_agree_new(
		    &(struct vrms_agree_config){1 + history % 4 / 3, 1000, history % 2 * 300});

		for (int64_t i = 0, now_ms = history % 3; i < 80; i++) {
			uint64_t kind = vrms_random_below(&random, 64),
				 bits = vrms_random_below(&random, 1 << 21);
			const struct vrms_agree_event event = {
			    .now_ms = now_ms,
			    .kind = kind <= VRMS_AGREE_TICK ? kind
				    : kind < 30             ? VRMS_AGREE_REPORT
							    : kind % 6,
			    .nodes = (const uint32_t[]){2, 1, 3},
			    .node_count = (bits & 7) < 6 ? 2 : 1 + 2 * (bits & 1),
			    .quorate = bits >> 3 & 7,
			    .token_ms = values_ms[bits >> 6 & 7],
			    .reason = VRMS_REASON_TUNER_FLOOR,
			    .report = {1 + (bits >> 9 & 1), values_ms[bits >> 10 & 7],
				       values_ms[bits >> 13 & 7], values_ms[bits >> 6 & 7],
				       (bits >> 16 & 3) == 0,
				       bits >> 9 & 1 ? VRMS_REASON_TUNER_BUDGET
						     : VRMS_REASON_TUNER_PAUSE},
			};

			vrms_agree_step(agree, &event, &plan);
			note_plan(agree, &plan);
			now_ms += 125 * (int64_t)(bits >> 18);
		}
	}
	digest_expect("94d5d76f6c11c62b");
}
END_TEST

enum { HOSTS = 3, TICK_MS = 50, INTERVAL_MS = 100 };

static struct vrms_remote_host hosts[HOSTS];
static struct vrms_remote_ring ring;
static int fence_count, reconnect_count;

static void probe(void *context, int host)
{
	(void)context;
	digest_add(HOSTS * ring.now_ms + host);
}

static void fence(void *context, int host)
{
	ck_assert(ring.is_dc && !ring.is_trial && hosts[host].standing == VRMS_REMOTE_ONLINE);
	fence_count++;
	probe(context, -host);
}

static void reconnect(void *context, int host)
{
	ck_assert(ring.is_dc && !ring.is_trial && hosts[host].standing != VRMS_REMOTE_ONLINE);
	reconnect_count++;
	probe(context, -host);
}

static void note(void *context, int host, enum vrms_reason old_state)
{
	probe(context, host);
	digest_add_text(vrms_reason_name(old_state));
	digest_add_text(vrms_reason_name(hosts[host].state));
}

static void change_something(struct vrms_remote_rule *rule, int index, uint64_t what, uint64_t dice)
{
	struct vrms_remote_host *host = &hosts[index];

	if (what < 10) {
		vrms_remote_take_answer(rule, index, dice > 1, ring.now_ms);
	} else if (what < 13) {
		host->standing =
		    what == 10 ? dice % (VRMS_REMOTE_RELEASED + 1) : VRMS_REMOTE_ONLINE;
	} else if (what < 16 && host->is_asked) {
		vrms_remote_take_result(host, dice > 3, ring.now_ms);
	} else if (what == 16 && dice < 3) {
		vrms_remote_take_fence(host, ring.now_ms);
	} else if (what == 17) {
		host->beat.boot = dice % 3;
	} else if (what == 18) {
		host->beat.is_beating = dice > 1;
		host->beat.is_stale = dice == 0;
	} else if (what == 19) {
		ring.is_dc = dice != 0;
		ring.is_trial = dice == 1;
		host->has_watchdog = dice == 2;
	} else if (what == 20) {
		ring.now_ms += dice == 0 ? VRMS_REMOTE_RETRY_MS - 200 : TICK_MS * (int64_t)dice;
	}
}

START_TEST(remote_hosts_are_probed_and_fenced_as_recorded)
{
	struct vrms_random random;

	vrms_random_init(&random, 1);
	for (int history = 0; history < 1500; history++) {
		struct vrms_remote_rule rule = {hosts,
						1 + history % HOSTS,
						{NULL, probe, fence, reconnect, note}};
		uint64_t silent_bits = 0;

		ring = (struct vrms_remote_ring){TICK_MS, 0, INTERVAL_MS, 4, true, true, true};
		for (int i = 0; i < HOSTS; i++) {
			hosts[i] = (struct vrms_remote_host){VRMS_REMOTE_ONLINE,
							     .beat = {true, 1, 0, INTERVAL_MS}};
		}
		for (int i = 0; i < 300; i++) {
			uint64_t bits = vrms_random_below(&random, 1 << 20);
			int index = (int)vrms_random_below(&random, (uint64_t)rule.host_count);

			change_something(&rule, index,
					 (bits & 63) * (1 + history % 2) + i % (1 + history % 2),
					 bits >> 6 & 7);
			silent_bits ^= (bits >> 9 & 31) == 0 ? 1 << index : 0;
			ring.read_ms = (bits >> 14 & 3) > 0 && i > 3 ? ring.now_ms : ring.read_ms;
			for (int k = 0; k < HOSTS; k++) {
				hosts[k].beat.changed_ms =
				    silent_bits >> k & 1 ? hosts[k].beat.changed_ms : ring.read_ms;
			}
			digest_add(vrms_remote_step(&rule, &ring));
			ring.now_ms += (bits >> 16 & 3) > 0 ? TICK_MS : 0;
		}
	}
	ck_assert(fence_count > 100 && reconnect_count > 100);
	digest_expect("5cf73acfb4b07013");
}
END_TEST

UNIT_MAIN("quorum_any_events", the_agreement_takes_the_recorded_steps,
	  remote_hosts_are_probed_and_fenced_as_recorded)
