/* sim.c - one run: the world is made, its events are handled until the end, its record is handed
 * over.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/world/sim.h"

#include <string.h>

#include "common/array.h"
#include "simulator/world/daemon.h"
#include "simulator/world/proxmox.h"
#include "simulator/world/remote.h"
#include "simulator/world/scores.h"

static void world_done(struct vrms_sim_world *world)
{
	for (int i = 0; i < world->node_count; i++) {
		vrms_fault_free(world->node[i].faults);
		vrms_sim_daemon_free(&world->node[i]);
	}
	for (int i = 0; i < world->ring_count; i++) {
		free(world->ring[i].member);
		free(world->ring[i].last_us);
	}
	vrms_sim_scores_free(world->scores);
	vrms_sim_plan_free(world->plan);
	vrms_sim_opinion_free(world->opinion);
	vrms_sim_manager_free(world->manager);
	vrms_sim_remote_free(world->remotes);
	vrms_sim_sickness_free(world->sickness);
	vrms_sim_net_done(world);
	vrms_sim_queue_free(world->queue);
	free(world->node);
	free(world->vm);
	free(world->ring);
	free(world->message);
	free(world->rank);
	free(world->scratch);
	free(world->scratch_vm);
	free(world->room);
	free(world->component);
	vrms_sim_record_done(&world->record);
}

static void init_node(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_node *node = &world->node[index];
	const struct vrms_sim_list empty = {.head = -1, .tail = -1};
	bool off = world->scenario->node[index].off;

	*node = (struct vrms_sim_node){
	    .supply = true,
	    .bmc = true,
	    .broken = off,
	    .absent = off && world->scenario->node[index].joins,
	    .up = !off,
	    .paths = true,
	    .corosync = !off && !vrms_sim_is_remote(world, index),
	    .thaw_us = -1,
	    .failure = -1,
	    .guests = empty,
	    .ring = -1,
	    .token_us = world->token_us,
	    .seen_all = !off,
	    .lost_us = -1,
	    .state = off ? VRMS_SIM_OFFLINE : VRMS_SIM_MEMBER,
	    .confirmed_us = -1,
	    .residents = empty,
	    .waiting = empty,
	};
	world->votes += node->absent ? 0 : (int)world->scenario->node[index].votes;
}

static void init_vm(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_vm *vm = &world->vm[index];

	*vm = (struct vrms_sim_vm){
	    .on = -1,
	    .other = -1,
	    .down_us = -1,
	    .gone_us = -1,
	    .failed_on = -1,
	    .managed = world->scenario->vm[index].managed,
	    .home = world->scenario->vm[index].host,
	    .last_on = -1,
	    .host = -1,
	    .to = -1,
	    .wanted = !world->scenario->vm[index].stopped,
	    .failure = -1,
	};
	for (int i = 0; i < VRMS_SIM_BANS_MAX; i++) {
		vm->ban[i] = -1;
	}
}

static int compare_names(const void *left, const void *right, void *context)
{
	const struct vrms_sim_scenario *scenario = context;

	return strverscmp(scenario->node[*(const int32_t *)left].name,
			  scenario->node[*(const int32_t *)right].name);
}

/* Leaves scratch in the order of names. */
static void rank_names(struct vrms_sim_world *world)
{
	for (int i = 0; i < world->node_count; i++) {
		world->scratch[i] = i;
	}
	qsort_r(world->scratch, (size_t)world->node_count, sizeof(*world->scratch), compare_names,
		(void *)world->scenario);
	for (int i = 0; i < world->node_count; i++) {
		world->rank[world->scratch[i]] = i;
	}
}

static void world_init(struct vrms_sim_world *world)
{
	size_t nodes = (size_t)world->node_count, vms = (size_t)world->vm_count;

	world->queue = vrms_sim_queue_new();
	world->node = vrms_xcalloc(nodes, sizeof(*world->node));
	world->vm = vrms_xcalloc(vms + 1, sizeof(*world->vm));
	world->rank = vrms_xcalloc(nodes + 1, sizeof(*world->rank));
	world->scratch = vrms_xcalloc(nodes + 1, sizeof(*world->scratch));
	world->scratch_vm = vrms_xcalloc(4 * vms + 2, sizeof(*world->scratch_vm));
	world->room = vrms_xcalloc(nodes + 1, sizeof(*world->room));
	world->component = vrms_xcalloc(nodes, sizeof(*world->component));
	world->record.downtime = vrms_xcalloc(vms + 1, sizeof(*world->record.downtime));
	for (int i = 0; i < world->node_count; i++) {
		init_node(world, i);
	}
	for (int i = 0; i < world->vm_count; i++) {
		init_vm(world, i);
	}
	if (world->settings->expected_votes > world->votes) {
		world->votes = (int)world->settings->expected_votes;
	}
	rank_names(world);
	world->todo = (struct vrms_sim_list){.head = -1, .tail = -1};
	vrms_sim_net_init(world);
}

/* All nodes that are on are members of one ring, whose token is somewhere in its first rotation. */
static void form_first_ring(struct vrms_sim_world *world)
{
	int count = 0;

	for (int i = 0; i < world->node_count; i++) {
		if (world->node[i].corosync) {
			world->scratch[count++] = i;
		}
	}
	if (count == 0) {
		return;
	}
	int index = vrms_sim_ring_new(world, world->scratch, count);
	struct vrms_sim_ring *ring = &world->ring[index];

	ring->expected = world->votes;
	ring->operational = true;
	ring->dc = world->scratch[0];
	ring->base_us = (int64_t)(vrms_random_unit(&world->random) * (double)ring->period_us);
	vrms_sim_votes_count(world, ring);
	world->has_quorum = ring->quorate;
	vrms_sim_ring_run(world, index);

	struct vrms_sim_membership membership = {.members = count, .quorate = ring->quorate};

	*VRMS_APPEND(world->record.membership, world->record.membership_count) = membership;
}

/* VMs run from the start where the scenario says, or where the placement puts them. */
static void start_first(struct vrms_sim_world *world)
{
	int32_t *vms = world->scratch_vm, *target = world->scratch_vm + world->vm_count;
	int homeless = 0;

	for (int vm = 0; vm < world->vm_count; vm++) {
		int host = world->scenario->vm[vm].host;

		if (!world->vm[vm].wanted) {
			continue;
		}
		if (host >= 0 && world->node[host].up) {
			vrms_sim_resident_add(world, vm, host);
		} else if (host >= 0 && world->manager != NULL) {
			vrms_sim_todo_add(world, vm);
		} else if (world->vm[vm].managed || host < 0) {
			vms[homeless++] = vm;
		}
	}
	if (world->scores != NULL) {
		vrms_sim_transition_assign(world);
	} else {
		vrms_sim_place(world, vms, homeless, target);
	}
	for (int i = 0; i < homeless; i++) {
		target[i] = world->scores != NULL ? world->vm[vms[i]].target : target[i];
		if (target[i] >= 0 && vrms_sim_place_is_open(world, target[i])) {
			vrms_sim_resident_add(world, vms[i], target[i]);
		} else {
			vrms_sim_todo_add(world, vms[i]);
		}
	}
	for (int vm = 0; vm < world->vm_count; vm++) {
		if (world->vm[vm].host >= 0) {
			world->vm[vm].state = VRMS_SIM_VM_RUNNING;
			world->vm[vm].last_on = world->vm[vm].host;
			world->vm[vm].home = -1;
			vrms_sim_guest_add(world, vm, world->vm[vm].host);
		}
		vrms_sim_accounts_wanted(world, vm);
	}
}

/* What is wrong from the beginning is counted, or the cluster sees to it at once. */
static void judge_beginning(struct vrms_sim_world *world)
{
	bool is_on = world->ring_count > 0;
	bool decides = is_on && vrms_sim_round_decides(world, 0);

	for (int i = 0; i < world->node_count; i++) {
		vrms_sim_check_capacity(world, i, -1);
	}
	for (int vm = world->todo.head; vm >= 0; vm = world->vm[vm].next[VRMS_SIM_WAITING]) {
		vrms_sim_accounts_attribute(world, vm,
					    decides ? VRMS_SIM_CAUSE_NO_ROOM
						    : VRMS_SIM_CAUSE_NO_QUORUM);
	}
	world->may_break_rules = vrms_sim_move_is_due(world);
	if (is_on && (world->may_break_rules || world->scores != NULL || !decides)) {
		vrms_sim_round_ask(world, 0, vrms_sim_round_us(world));
	}
	vrms_sim_accounts_hosts(world);
}

static int64_t end_of(const struct vrms_sim_scenario *scenario)
{
	const struct vrms_sim_settings *settings = &scenario->settings;
	int64_t quiet_us = INT64_C(300) * 1000000;
	bool generates = settings->model != VRMS_SIM_MODEL_NONE || settings->rack_mtbf_us > 0 ||
			 settings->vm_mtbf_us > 0 || settings->stalls_per_day > 0;

	if (settings->duration_us > 0) {
		return settings->duration_us;
	}
	/* Hosts boot and guests move before the last word is said. */
	quiet_us += 2 * settings->boot_us +
		    3 * vrms_sim_token_us(settings, vrms_sim_scenario_ring_count(scenario));
	if (scenario->fault_count > 0 || scenario->least_us > 0) {
		int64_t end_us = scenario->least_us;

		for (size_t i = 0; i < scenario->fault_count; i++) {
			int64_t calm_us =
			    scenario->fault[i].at_us + scenario->fault[i].for_us + quiet_us;

			end_us = calm_us > end_us ? calm_us : end_us;
		}
		return end_us;
	}
	if (scenario->load_end_us > quiet_us) {
		return scenario->load_end_us;
	}
	return generates ? INT64_C(86400) * 1000000 : quiet_us;
}

static void begin(struct vrms_sim_world *world)
{
	vrms_sim_record_token(&world->record, 0, world->token_us);
	form_first_ring(world);
	vrms_sim_remote_begin(world);
	start_first(world);
	judge_beginning(world);
	vrms_sim_next_fault(world, 0);
	vrms_sim_generate_begin(world);
	vrms_sim_daemon_begin(world);
	if (world->scenario->load_count > 0) {
		vrms_sim_schedule(world, 0, VRMS_SIM_EVENT_LOAD, 0, 0);
	}
	for (int i = 0; i < world->node_count && world->exact && world->settings->vrmsd; i++) {
		vrms_sim_schedule(world, 0, VRMS_SIM_EVENT_BEAT, i, 0);
	}
}

/* Who decides where VMs run, beside the model of Pacemaker. */
static int choose_policy(struct vrms_sim_world *world)
{
	int rc = vrms_sim_order_begin(world);

	if (rc < 0) {
		return rc;
	}
	if (world->settings->strategy != VRMS_SIM_STRATEGY_NONE &&
	    world->settings->policy != VRMS_SIM_PROXMOX) {
		rc = vrms_sim_scores_begin(world);
	} else if (world->settings->policy == VRMS_SIM_PLAN) {
		rc = vrms_sim_plan_new(world->scenario, &world->plan, world->error);
	}
	if (rc == 0 && world->scheduler != NULL) {
		world->opinion = vrms_sim_opinion_new(world);
	} else if (world->settings->policy == VRMS_SIM_PROXMOX) {
		vrms_sim_manager_begin(world);
	}
	return rc;
}

static void hand_over(struct vrms_sim_world *world, struct vrms_sim_result *ret_result)
{
	double possible = (double)world->end_us * world->vm_count - world->rest_us;

	*ret_result = (struct vrms_sim_result){
	    .record = world->record,
	    .events = world->events,
	    .simulated_us = world->end_us,
	    .node_count = world->node_count,
	    .vm_count = world->vm_count,
	    .availability = possible > 0 ? 1 - (double)world->record.lost_us / possible : 1,
	    .vm_lost_s = (double)world->record.lost_us / 1e6,
	};
	memset(&world->record, 0, sizeof(world->record));
}

int vrms_sim_run(const struct vrms_sim_scenario *scenario, const struct vrms_sim_options *options,
		 struct vrms_sim_result *ret_result, struct vrms_error *error)
{
	struct vrms_sim_world world = {
	    .scenario = scenario,
	    .settings = &scenario->settings,
	    .node_count = scenario->node_count,
	    .vm_count = scenario->vm_count,
	    .end_us = end_of(scenario),
	    .exact = options->exact,
	    .plant = options->plant,
	    .array_up = true,
	    .qdevice_up = true,
	    .record.step_limit = options->step_limit,
	    .record.span_limit = options->span_limit,
	    .scheduler = options->scheduler,
	    .error = error,
	};
	struct vrms_sim_event event;

	memset(ret_result, 0, sizeof(*ret_result));
	world.token_us = vrms_sim_token_us(world.settings, vrms_sim_scenario_ring_count(scenario));
	vrms_random_init(&world.random, (uint64_t)world.settings->seed);
	vrms_random_init(&world.sampler, (uint64_t)world.settings->seed ^ UINT64_C(0x5a3b1e));
	vrms_random_init(&world.lottery, (uint64_t)world.settings->seed ^ UINT64_C(0x10771e));
	world_init(&world);
	world.rc = choose_policy(&world);
	if (world.rc == 0) {
		begin(&world);
	}
	while (world.rc == 0 && vrms_sim_queue_pop(world.queue, &event)) {
		world.now_us = event.at_us;
		world.events++;
		vrms_sim_handle(&world, &event);
		vrms_sim_remote_handle(&world, &event);
	}
	if (world.rc == 0) {
		world.now_us = world.end_us;
		vrms_sim_rules_end(&world);
		vrms_sim_accounts_close(&world);
		vrms_sim_record_token(&world.record, world.end_us, world.record.token_us);
		hand_over(&world, ret_result);
	}
	world_done(&world);
	return world.rc;
}

void vrms_sim_result_done(struct vrms_sim_result *result)
{
	vrms_sim_record_done(&result->record);
	memset(result, 0, sizeof(*result));
}
