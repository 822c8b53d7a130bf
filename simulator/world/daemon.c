/* daemon.c - the vrmsd of each node: its tuner, agreement and membership cores, fed by the world.
 *
 * The cores are those of the product (quorum/).  What the daemon would measure
 * is drawn from the host model: how late a real-time thread wakes up as a rule, each stall
 * when it is over, and what a look at the token shows of the stalls of others.  Of
 * each second only the largest value is drawn: the tuner keeps no other.  In quiet times a
 * daemon sleeps from one value of lateness.h to the next, or until a timer of its tuner ends.
 *
 * Messages of the daemons reach all members of a ring at one moment, in one order, and only while
 * its token turns.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/world/daemon.h"

#include "common/array.h"
#include "quorum/core/agree.h"
#include "quorum/core/members.h"
#include "simulator/world/lateness.h"

enum {
	STEP_TIMEOUT_MS = 1000,
	STALE_MS = 15000,
	SETTLE_US = 5000000, /* after a new ring nothing is learned from it */
	LOOK_US = 500000,    /* between two looks at the token */
	BEATS_US = 3000000,  /* beats that pause for less still count, as in vrmsd */
	RETRY_US = 20000,
	AWAKE_US = 10000000, /* longer than BEATS_US and than the time between two fits */
	ALARM = 1,
};

struct vrms_sim_daemon {
	struct vrms_tuner *tuner;
	struct vrms_agree *agree;
	struct vrms_members *members;
	struct vrms_tuner_need need;
	struct vrms_preconditions_facts preconditions;
	enum vrms_reason held; /* why the token stays as configured; NONE: it may be short */
	int64_t ring_us;       /* the membership has been this since */
	struct vrms_tuner_config config;
	struct vrms_sim_lateness lateness;
	int64_t look_us, awake_until_us;
	bool is_guarded;
};

static int64_t now_ms(const struct vrms_sim_world *world)
{
	return world->now_us / 1000;
}

static bool runs(const struct vrms_sim_world *world, int node)
{
	return world->node[node].daemon != NULL && vrms_sim_is_live(&world->node[node]);
}

/* ---- sleeping and waking */

/* Looks come at multiples of vrmsd.measure after the boot.  An earlier look replaces a later one.
 */
static void look_at(struct vrms_sim_world *world, int index, int64_t from_us)
{
	const struct vrms_sim_node *node = &world->node[index];
	int64_t step_us = world->settings->measure_us;
	int64_t at_us = node->up_us + (from_us - node->up_us + step_us - 1) / step_us * step_us;

	if (at_us < node->daemon->look_us) {
		node->daemon->look_us = at_us;
		vrms_sim_schedule(world, at_us, VRMS_SIM_EVENT_LOOK, index, node->life);
	}
}

void vrms_sim_daemon_wake(struct vrms_sim_world *world, int node)
{
	if (world->node[node].daemon != NULL) {
		world->node[node].daemon->awake_until_us = world->now_us + AWAKE_US;
		look_at(world, node, world->now_us);
	}
}

static void wake_after(struct vrms_sim_world *world, int node, int64_t after_ms)
{
	const struct vrms_sim_event alarm = {world->now_us + after_ms * 1000, VRMS_SIM_EVENT_LOOK,
					     ALARM, node, world->node[node].life};

	vrms_sim_schedule_extra(world, &alarm);
}

/* ---- messages */

static int free_slot(struct vrms_sim_world *world)
{
	for (int i = 0; i < world->message_count; i++) {
		if (!world->message[i].used) {
			return i;
		}
	}
	VRMS_RESERVE(world->message, world->message_count + 1);
	return world->message_count++;
}

/* It goes out when the token comes by, and is everybody's a turn later. */
static void post(struct vrms_sim_world *world, int node, const struct vrms_agree_step *step)
{
	int slot = free_slot(world);
	int64_t hop_us = world->settings->latency_us + world->settings->jitter_us;

	world->message[slot] = (struct vrms_sim_message){
	    .used = true,
	    .sender = node,
	    .life = world->node[node].life,
	    .step = *step,
	};
	vrms_sim_schedule(world,
			  world->now_us +
			      2 * vrms_sim_scenario_ring_count(world->scenario) * hop_us + 1000,
			  VRMS_SIM_EVENT_MESSAGE, slot, 0);
}

static void set_token(struct vrms_sim_world *world, int node, int64_t token_ms)
{
	world->node[node].token_us = token_ms * 1000;
	vrms_sim_ring_retoken(world, node);
	/* One line for all: the lowest node's. */
	if (world->node[node].ring < 0 || world->ring[world->node[node].ring].member[0] == node) {
		vrms_sim_note(world, VRMS_SIM_STEP_TOKEN, node, -1);
		vrms_sim_record_token(&world->record, world->now_us, token_ms * 1000);
	}
}

static void feed_agree(struct vrms_sim_world *world, int node, struct vrms_agree_event event)
{
	struct vrms_sim_daemon *daemon = world->node[node].daemon;
	struct vrms_agree_plan plan;

	event.now_ms = now_ms(world);
	vrms_agree_step(daemon->agree, &event, &plan);
	if (!vrms_agree_is_at_rest(daemon->agree)) {
		look_at(world, node, world->now_us + 1);
	}
	for (unsigned i = 0; i < plan.count; i++) {
		if (plan.steps[i].kind != VRMS_AGREE_APPLY) {
			post(world, node, &plan.steps[i]);
			continue;
		}
		set_token(world, node, plan.steps[i].token_ms);
		feed_agree(world, node,
			   (struct vrms_agree_event){.kind = VRMS_AGREE_APPLIED,
						     .token_ms = plan.steps[i].token_ms});
	}
}

static void report_need(struct vrms_sim_world *world, int node)
{
	const struct vrms_sim_daemon *daemon = world->node[node].daemon;

	feed_agree(world, node,
		   (struct vrms_agree_event){.kind = VRMS_AGREE_OWN,
					     .report = {.need_ms = daemon->need.token_ms,
							.configured_ms =
							    daemon->config.configured_ms,
							.reason = daemon->need.reason}});
}

static void feed_tuner(struct vrms_sim_world *world, int node, struct vrms_tuner_event event)
{
	struct vrms_sim_daemon *daemon = world->node[node].daemon;
	enum vrms_reason old_reason = daemon->need.reason;

	event.now_ms = event.now_ms > 0 ? event.now_ms : now_ms(world);
	vrms_tuner_step(daemon->tuner, &event, &daemon->need);
	if (daemon->need.changed || daemon->need.reason != old_reason) {
		report_need(world, node);
	}
}

static void feed_members(struct vrms_sim_world *world, int node, struct vrms_members_event event)
{
	struct vrms_sim_daemon *daemon = world->node[node].daemon;
	struct vrms_members_plan plan;
	int64_t applied_ms = world->node[node].token_us / 1000;

	event.now_ms = now_ms(world);
	vrms_members_step(daemon->members, &event, &plan);
	for (unsigned i = 0; i < plan.count; i++) {
		const struct vrms_members_note *note = &plan.notes[i];

		if (note->reason == VRMS_REASON_RING_BROKE) {
			feed_tuner(world, node,
				   (struct vrms_tuner_event){.kind = VRMS_TUNER_DISTURBED,
							     .value_ms = applied_ms});
			wake_after(world, node, daemon->config.penalty_ms);
		} else if (note->reason == VRMS_REASON_MEMBER_BACK_SAME_BOOT &&
			   applied_ms < daemon->config.configured_ms &&
			   note->away_ms < 2 * daemon->config.configured_ms) {
			/* Even the configured token would have lost it otherwise. */
			feed_tuner(world, node,
				   (struct vrms_tuner_event){.kind = VRMS_TUNER_FALSE_LOSS});
			wake_after(world, node, VRMS_TUNER_FALSE_LOSS_MS);
		}
	}
}

static void deliver(struct vrms_sim_world *world, int node, const struct vrms_sim_message *message)
{
	uint32_t sender = (uint32_t)message->sender + 1;
	struct vrms_agree_event event = {.kind = VRMS_AGREE_PROPOSAL,
					 .token_ms = message->step.token_ms,
					 .reason = message->step.reason};

	if (message->step.kind == VRMS_AGREE_SEND_REPORT) {
		feed_members(world, node,
			     (struct vrms_members_event){.kind = VRMS_MEMBERS_HELLO,
							 .node = sender,
							 .boot = (uint64_t)message->life + 1});
		event.kind = VRMS_AGREE_REPORT;
		event.report = message->step.report;
	}
	event.report.node = sender;
	feed_agree(world, node, event);
}

/* Does the token of this ring come by everybody at this moment? */
static bool turns(const struct vrms_sim_world *world, const struct vrms_sim_ring *ring)
{
	if (!ring->operational || ring->stuck_us <= world->now_us) {
		return false;
	}
	for (int i = 0; i < ring->count; i++) {
		const struct vrms_sim_node *node = &world->node[ring->member[i]];

		if (node->ring != (int32_t)(ring - world->ring) || node->gathering ||
		    !vrms_sim_is_live(node)) {
			return false;
		}
	}
	return true;
}

void vrms_sim_daemon_message(struct vrms_sim_world *world, const struct vrms_sim_event *event)
{
	struct vrms_sim_message message = world->message[event->subject];
	const struct vrms_sim_node *sender = &world->node[message.sender];

	if (sender->life != message.life || sender->ring < 0) {
		world->message[event->subject].used = false;
		return;
	}
	if (!turns(world, &world->ring[sender->ring])) {
		vrms_sim_schedule(world, world->now_us + RETRY_US, VRMS_SIM_EVENT_MESSAGE,
				  event->subject, 0);
		return;
	}
	world->message[event->subject].used = false;

	const struct vrms_sim_ring *ring = &world->ring[sender->ring];

	for (int i = 0; i < ring->count; i++) {
		if (runs(world, ring->member[i])) {
			deliver(world, ring->member[i], &message);
		}
	}
}

/* ---- the preconditions for a short token */

static void check_preconditions(struct vrms_sim_world *world, int index)
{
	const struct vrms_sim_node *node = &world->node[index];
	struct vrms_sim_daemon *daemon = node->daemon;

	daemon->preconditions.beats =
	    vrms_sim_writes_beats(world, node) || world->now_us - node->silent_us < BEATS_US;
	enum vrms_reason held = world->settings->tuner_always
				    ? VRMS_REASON_NONE
				    : vrms_preconditions_evaluate(&daemon->preconditions);

	if (world->settings->qdevice != VRMS_SIM_QDEVICE_NONE) {
		held = VRMS_REASON_PATIENCE_DEVICE;
	}
	bool is_guarded = daemon->preconditions.beats && daemon->preconditions.cluster.asks_first;

	if (is_guarded != daemon->is_guarded) {
		daemon->is_guarded = is_guarded;
		feed_tuner(world, index,
			   (struct vrms_tuner_event){.kind = VRMS_TUNER_GUARD,
						     .value_ms = is_guarded});
	}
	if (held != daemon->held) {
		daemon->held = held;
		feed_tuner(world, index,
			   (struct vrms_tuner_event){.kind = VRMS_TUNER_HOLD, .reason = held});
	}
}

/* ---- measurements */

static double draw_latency_us(struct vrms_sim_world *world)
{
	return (double)world->settings->latency_us +
	       vrms_random_unit(&world->sampler) * (double)world->settings->jitter_us;
}

/* Returns whether a delay comes near to lengthening the shortest token. */
static bool is_long(const struct vrms_sim_world *world, double value_us)
{
	return 2 * value_us > (double)world->settings->token_floor_us;
}

static void sample(struct vrms_sim_world *world, int node, enum vrms_tuner_source source,
		   int64_t at_us, double value_us)
{
	feed_tuner(world, node,
		   (struct vrms_tuner_event){.now_ms = at_us / 1000,
					     .kind = VRMS_TUNER_SAMPLE,
					     .source = source,
					     .value_us =
						 (uint32_t)(value_us < 4e9 ? value_us : 4e9)});
	if (source != VRMS_TUNER_LINK && is_long(world, value_us)) {
		wake_after(world, node, VRMS_TUNER_RECENT_MS);
	}
}

/* Feeds the next second of the series.  A delay of the token counts only if it is long. */
static void measure(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_daemon *daemon = world->node[index].daemon;
	struct vrms_sim_lateness *series = &daemon->lateness;
	double overdue_us = vrms_sim_lateness_us(world, series);

	overdue_us += draw_latency_us(world);
	sample(world, index, VRMS_TUNER_SCHEDULING, series->at_us,
	       vrms_sim_lateness_us(world, series));
	if (series->at_us - daemon->ring_us >= SETTLE_US &&
	    (series->cut == 0 || is_long(world, overdue_us))) {
		sample(world, index, VRMS_TUNER_RING, series->at_us, overdue_us);
	}
	vrms_sim_lateness_advance(world, series);
}

/* Returns whether the tuner waits for shorten_after to pass (move() in quorum/core/tuner.c). */
static bool will_shorten(const struct vrms_sim_daemon *daemon)
{
	const struct vrms_tuner_need *need = &daemon->need;

	return daemon->held == VRMS_REASON_NONE && need->wish_ms < need->token_ms &&
	       (need->wish_ms == daemon->config.floor_ms ||
		need->wish_ms * 100 <= need->token_ms * (100 - daemon->config.hysteresis_pct));
}

static void look(struct vrms_sim_world *world, int index)
{
	const struct vrms_sim_node *node = &world->node[index];
	struct vrms_sim_daemon *daemon = node->daemon;
	int count = node->ring >= 0 ? world->ring[node->ring].count : 1;

	check_preconditions(world, index);
	while (daemon->lateness.at_us <= world->now_us) {
		measure(world, index);
	}
	if (daemon->lateness.cut == 0 || world->now_us - daemon->ring_us <= AWAKE_US) {
		sample(world, index, VRMS_TUNER_LINK, world->now_us,
		       2 * draw_latency_us(world) * count);
	}
	feed_tuner(world, index, (struct vrms_tuner_event){.kind = VRMS_TUNER_TICK});
	if (!vrms_agree_is_at_rest(daemon->agree)) {
		feed_agree(world, index, (struct vrms_agree_event){.kind = VRMS_AGREE_TICK});
	}
	bool is_awake = world->now_us < daemon->awake_until_us || will_shorten(daemon);

	look_at(world, index, is_awake ? world->now_us + 1 : daemon->lateness.at_us);
}

void vrms_sim_daemon_look(struct vrms_sim_world *world, const struct vrms_sim_event *event)
{
	struct vrms_sim_node *node = &world->node[event->subject];

	if (node->daemon == NULL || node->life != event->stamp) {
		return;
	}
	if (node->daemon->look_us == world->now_us) {
		node->daemon->look_us = VRMS_SIM_NEVER;
		if (vrms_sim_is_live(node)) {
			look(world, event->subject);
		}
	}
	if (event->extra == ALARM) {
		vrms_sim_daemon_wake(world, event->subject);
	}
}

/* The gaps of a series are no silence of the source, so only a long stall makes it stale. */
static void measure_stall(struct vrms_sim_world *world, int index, int64_t for_us)
{
	struct vrms_sim_daemon *daemon = world->node[index].daemon;
	struct vrms_tuner_config config = daemon->config;

	if (for_us > STALE_MS * 1000) {
		config.stale_ms = STALE_MS;
		daemon->lateness = (struct vrms_sim_lateness){.at_us = world->now_us};
		wake_after(world, index, config.warmup_ms);
	}
	while (daemon->lateness.at_us <= world->now_us) {
		vrms_sim_lateness_advance(world, &daemon->lateness);
	}
	vrms_tuner_configure(daemon->tuner, &config);
	sample(world, index, VRMS_TUNER_SCHEDULING, world->now_us, (double)for_us);
	vrms_tuner_configure(daemon->tuner, &daemon->config);
	vrms_sim_daemon_wake(world, index);
}

void vrms_sim_daemon_stalled(struct vrms_sim_world *world, int index, int64_t for_us)
{
	struct vrms_sim_node *node = &world->node[index];

	if (node->daemon == NULL) {
		return;
	}
	measure_stall(world, index, for_us);
	for (int i = 0; i < world->node_count; i++) {
		const struct vrms_sim_node *other = &world->node[i];
		/* A look comes somewhere in its interval. */
		double seen_us = (double)for_us - vrms_random_unit(&world->sampler) * LOOK_US;

		/* A token away for longer than its time is a broken ring: told of otherwise. */
		if (i != index && runs(world, i) && other->ring >= 0 && other->ring == node->ring &&
		    seen_us > 0 && seen_us < (double)other->token_us &&
		    world->now_us - other->daemon->ring_us >= SETTLE_US) {
			sample(world, i, VRMS_TUNER_RING, world->now_us, seen_us);
		}
	}
}

void vrms_sim_daemon_announce(struct vrms_sim_world *world, int node, int64_t for_us)
{
	if (runs(world, node)) {
		feed_tuner(world, node,
			   (struct vrms_tuner_event){.kind = VRMS_TUNER_LOAD,
						     .value_ms = for_us / 1000});
		wake_after(world, node, for_us / 1000);
	}
}

/* ---- the life of a daemon */

void vrms_sim_daemon_free(struct vrms_sim_node *node)
{
	if (node->daemon != NULL) {
		vrms_tuner_free(node->daemon->tuner);
		vrms_agree_free(node->daemon->agree);
		vrms_members_free(node->daemon->members);
		free(node->daemon);
		node->daemon = NULL;
	}
}

/* Two links: a dead one must not cost its node.  Source: vrms_cluster_link_floor_ms(); knet's
 * ping time-out is half the configured token, its interval a quarter.
 */
static int64_t link_floor_ms(const struct vrms_sim_world *world)
{
	bool is_passive = world->settings->links > 1 && !world->settings->links_active;

	return is_passive ? (world->token_us / 1000 * 3 / 4 + 1) / 2 : 0;
}

void vrms_sim_daemon_boot(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_node *node = &world->node[index];
	struct vrms_agree_config agree = {.self = (uint32_t)index + 1,
					  .step_timeout_ms = STEP_TIMEOUT_MS};

	node->token_us = world->token_us;
	if (!world->settings->vrmsd || !world->settings->tuner ||
	    vrms_sim_is_remote(world, index)) {
		return;
	}
	vrms_sim_daemon_free(node);
	node->daemon = vrms_xcalloc(1, sizeof(*node->daemon));
	node->daemon->config = vrms_sim_daemon_tuner_config(world);
	node->daemon->lateness.at_us = world->now_us + 1000000;
	node->daemon->look_us = VRMS_SIM_NEVER;
	node->daemon->preconditions = vrms_sim_daemon_preconditions(world->scenario);
	node->daemon->tuner = VRMS_ALLOCATED(vrms_tuner_new(&node->daemon->config));
	node->daemon->agree = VRMS_ALLOCATED(vrms_agree_new(&agree));
	node->daemon->members = VRMS_ALLOCATED(vrms_members_new());
	feed_agree(world, index,
		   (struct vrms_agree_event){.kind = VRMS_AGREE_APPLIED,
					     .token_ms = node->token_us / 1000});
	feed_tuner(world, index,
		   (struct vrms_tuner_event){.kind = VRMS_TUNER_LINKS,
					     .value_ms = link_floor_ms(world)});
	report_need(world, index);
	vrms_sim_daemon_wake(world, index);
	wake_after(world, index, node->daemon->config.settle_ms + node->daemon->config.warmup_ms);
}

static unsigned list_members(const struct vrms_sim_ring *ring, uint32_t *nodes)
{
	for (int i = 0; i < ring->count; i++) {
		nodes[i] = (uint32_t)ring->member[i] + 1;
	}
	return (unsigned)ring->count;
}

/* Tells one member of a new ring, and who runs vrmsd in it. */
static void tell_ring(struct vrms_sim_world *world, int index, int node)
{
	const struct vrms_sim_ring *ring = &world->ring[index];
	uint32_t nodes[VRMS_AGREE_NODES_MAX];
	unsigned count = list_members(ring, nodes);

	world->node[node].daemon->ring_us = world->now_us;
	vrms_sim_daemon_wake(world, node);
	feed_members(world, node,
		     (struct vrms_members_event){
			 .kind = VRMS_MEMBERS_RING,
			 .nodes = nodes,
			 .node_count = count,
			 .ring = {.node = nodes[0], .sequence = (uint64_t)world->now_us + 1}});
	/* Its totem lets a node in at the first attempt: a ring of the same members broke. */
	feed_members(world, node,
		     (struct vrms_members_event){.kind = VRMS_MEMBERS_TOKENS, .tokens_lost = -1});
	feed_agree(world, node,
		   (struct vrms_agree_event){.kind = VRMS_AGREE_MEMBERS,
					     .nodes = nodes,
					     .node_count = count,
					     .quorate = ring->quorate});
	feed_agree(world, node,
		   (struct vrms_agree_event){.kind = VRMS_AGREE_GROUP,
					     .nodes = nodes,
					     .node_count = count});
}

void vrms_sim_daemon_ring(struct vrms_sim_world *world, int index)
{
	for (int i = 0; world->ring[index].used && i < world->ring[index].count; i++) {
		int node = world->ring[index].member[i];

		if (world->node[node].ring == index && runs(world, node)) {
			tell_ring(world, index, node);
		}
	}
}

void vrms_sim_daemon_quorum(struct vrms_sim_world *world, int index)
{
	const struct vrms_sim_ring *ring = &world->ring[index];
	uint32_t nodes[VRMS_AGREE_NODES_MAX];
	unsigned count;

	if (!world->settings->vrmsd || !world->settings->tuner) {
		return;
	}
	count = list_members(ring, nodes);
	for (int i = 0; i < ring->count; i++) {
		int node = ring->member[i];

		if (world->node[node].ring == index && runs(world, node)) {
			feed_agree(world, node,
				   (struct vrms_agree_event){.kind = VRMS_AGREE_MEMBERS,
							     .nodes = nodes,
							     .node_count = count,
							     .quorate = ring->quorate});
		}
	}
}

void vrms_sim_daemon_begin(struct vrms_sim_world *world)
{
	for (int i = 0; i < world->node_count; i++) {
		if (world->node[i].up) {
			vrms_sim_daemon_boot(world, i);
		}
	}
	for (int i = 0; i < world->ring_count; i++) {
		vrms_sim_daemon_ring(world, i);
	}
}
