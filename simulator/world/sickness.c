/* sickness.c - runs the probes and the DC's rule for sick hosts.  Every VM has every need.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <sys/param.h>

#include "quorum/core/sickness.h"
#include "simulator/world/scores.h"

enum { PROBE_US = VRMS_NEED_PROBE_MS * 1000, DECIDE_US = 2000000 };
/* All timers of the rule have ended this long after a change. */
enum { SETTLE_US = VRMS_NEED_UPLINK_RECOVERY_MS * 1000 + 2 * DECIDE_US };

static const struct vrms_sick_use uses[VRMS_SIM_NEEDS] = {
    {.need = VRMS_SIM_STORAGE, .kind = VRMS_NEED_STORAGE, .is_vital = true},
    {.need = VRMS_SIM_UPLINK, .kind = VRMS_NEED_NETWORK, .is_vital = true},
    {.need = VRMS_SIM_LIBVIRT, .kind = VRMS_NEED_LIBVIRT},
    {.need = VRMS_SIM_MOUNT, .kind = VRMS_NEED_STORAGE},
};

struct vrms_sim_sickness {
	struct vrms_sick_cluster cluster;
	bool *bans;     /* [vm][node] */
	int lack_count; /* of all hosts together */
	int64_t next_us, awake_until_us;
	bool is_due; /* The next decision may differ from the last one. */
	struct probes {
		struct vrms_need needs[VRMS_SIM_NEEDS];
		struct vrms_need_view views[VRMS_SIM_NEEDS];
		int failures[VRMS_SIM_NEEDS]; /* the records of the latest illnesses */
		int evacuation;               /* the record to which its migrations belong */
	} hosts[];
};

static void *duplicate(const void *rows, int count, size_t bytes)
{
	return memcpy(vrms_xcalloc((size_t)count + 1, bytes), rows, (size_t)count * bytes);
}

/* An assignment changes the VMs and the resources, so it runs on copies of them. */
static bool forecast(struct vrms_sick_cluster *cluster, int fenced)
{
	struct vrms_sim_world copy = *(struct vrms_sim_world *)cluster->context;
	struct vrms_sim_scores scores = *copy.scores;
	struct vrms_sim_resource *all VRMS_CLEANUP(vrms_freep) =
	    duplicate(scores.resource + scores.first, scores.end - scores.first, sizeof(*all));

	scores.resource = all - scores.first;
	copy.scores = &scores;
	copy.vm = duplicate(copy.vm, copy.vm_count, sizeof(*copy.vm));
	copy.node = duplicate(copy.node, copy.node_count, sizeof(*copy.node));
	if (fenced >= 0) {
		copy.node[fenced].state = VRMS_SIM_OFFLINE;
	}
	vrms_sim_transition_assign(&copy);
	for (int vm = 0; vm < copy.vm_count; vm++) {
		cluster->vms[vm].next_host = copy.vm[vm].target;
	}
	free(copy.vm);
	free(copy.node);
	return true;
}

/* Fills in the rule's input.  Returns false during a fence, or a migration that can succeed. */
static bool describe(struct vrms_sim_world *world, int ring)
{
	struct vrms_sick_cluster *cluster = &world->sickness->cluster;
	bool waits = false;

	for (int i = 0; i < world->node_count; i++) {
		waits |= world->node[i].has_sick_fence;
		cluster->hosts[i].takes_vms = vrms_sim_place_is_open(world, i);
		cluster->hosts[i].can_be_fenced =
		    world->node[i].lacks[VRMS_SIM_STORAGE] && world->settings->stonith &&
		    world->scenario->node[i].fenceable && !world->ring[ring].waits &&
		    vrms_sim_votes_suffice(world, &world->ring[ring], i);
	}
	for (int i = 0; i < world->vm_count; i++) {
		const struct vrms_sim_vm *vm = &world->vm[i];
		struct vrms_sick_vm *sick = &cluster->vms[i];

		waits |= vm->state == VRMS_SIM_VM_MIGRATING &&
			 vrms_sim_can_operate(&world->node[vm->host]) &&
			 vrms_sim_can_operate(&world->node[vm->to]);
		sick->host = vm->host >= 0 && world->node[vm->host].ring == ring ? vm->host : -1;
		sick->should_run = vm->wanted;
		sick->is_managed = vm->managed;
		sick->can_migrate = world->scenario->vm[i].migrates && vm->on >= 0 && !vm->paused;
	}
	return !waits;
}

static void apply_cure(struct vrms_sim_world *world, int ring, int index)
{
	const struct vrms_sick_host *host = &world->sickness->cluster.hosts[index];
	struct vrms_sim_node *node = &world->node[index];
	struct probes *probes = &world->sickness->hosts[index];
	bool was_avoided = node->is_avoided;

	node->is_avoided = false;
	VRMS_EACH_IN (view, host->views, VRMS_SIM_NEEDS) {
		node->is_avoided |=
		    view->state != VRMS_NEED_WORKS && view->state != VRMS_NEED_UNKNOWN;
	}
	world->sickness->is_due |= host->cure != VRMS_CURE_NONE;
	if (host->cure == VRMS_CURE_MIGRATE) {
		int count = 0;

		for (int vm = 0; vm < world->vm_count; vm++) {
			if (world->sick_vms[vm].target >= 0) {
				world->scratch_vm[count++] = vm;
			}
		}
		probes->evacuation = probes->failures[VRMS_SIM_UPLINK];
		vrms_sim_balance_bound(world, probes->evacuation, world->scratch_vm, count);
	} else if (host->cure == VRMS_CURE_FENCE && !node->fence_wanted && !node->fence_busy) {
		node->failure = probes->failures[VRMS_SIM_STORAGE];
		node->fence_wanted = node->has_sick_fence = true;
		vrms_sim_fence_begin(world, ring, index);
	} else if (was_avoided && !node->is_avoided && world->settings->rebalance) {
		vrms_sim_place_rebalance(world, index);
	}
}

static void decide(struct vrms_sim_world *world, int ring)
{
	uint64_t digest = 0;

	world->sickness->is_due = false;
	vrms_sickness_decide(&world->sickness->cluster);
	for (int node = 0; node < world->node_count; node++) {
		apply_cure(world, ring, node);
		for (int vm = 0; vm < world->vm_count; vm++) {
			digest = (digest ^ digest >> 29) * 1000003 +
				 (uint64_t)vrms_sim_sickness_score(world, vm, node);
		}
	}
	if (digest != world->sick_digest) {
		world->sick_digest = digest;
		vrms_sim_round_ask(world, ring, vrms_sim_round_us(world));
	}
}

void vrms_sim_sickness_moved(struct vrms_sim_world *world, int vm, int source)
{
	if (world->vm[vm].host == source) {
		world->scores->causes = 0; /* The target may have been banned meanwhile. */
	} else if (world->vm[vm].host == world->sick_vms[vm].target) {
		int index = world->sickness->hosts[source].evacuation;

		world->record.failure[index].vms++;
		world->record.failure[index].running_us = world->now_us;
		vrms_sim_balance_settle(world, index);
	}
}

static void probe(struct vrms_sim_world *world, int index, int need)
{
	const struct vrms_sim_node *node = &world->node[index];
	struct probes *host = &world->sickness->hosts[index];
	struct vrms_need *state = &host->needs[need];
	enum vrms_need_state lack = need == VRMS_SIM_MOUNT ? VRMS_NEED_MISSING : VRMS_NEED_FAILED;
	struct vrms_need_view view = {VRMS_NEED_UNKNOWN, 0};
	int64_t clock_ms = world->now_us / 1000 + 1;

	if (state->since_ms <= node->up_us / 1000) { /* The probes begin anew at each boot. */
		enum vrms_need_state first = state->since_ms > 0 ? state->result : VRMS_NEED_WORKS;

		*state = (struct vrms_need){.kind = uses[need].kind};
		vrms_need_record(state, first, node->up_us / 1000 + 1);
	}
	vrms_need_record(state, node->lacks[need] ? lack : VRMS_NEED_WORKS, clock_ms);
	if (vrms_sim_is_live(node) && !vrms_sim_is_remote(world, index)) {
		view = vrms_need_view(state, clock_ms);
	}
	if (view.state == lack && world->record.failure[host->failures[need]].detected_us < 0) {
		world->record.failure[host->failures[need]].detected_us = world->now_us;
		vrms_sim_note(world, VRMS_SIM_STEP_NOTICED, index, -1);
	}
	world->sickness->is_due |= view.state != host->views[need].state;
	host->views[need] = view;
}

static void stay_awake(struct vrms_sim_world *world, int64_t for_us)
{
	struct vrms_sim_sickness *sickness = world->sickness;

	sickness->awake_until_us = MAX(sickness->awake_until_us, world->now_us + for_us);
	if (sickness->next_us <= world->now_us && world->now_us < sickness->awake_until_us) {
		sickness->next_us = (world->now_us / PROBE_US + 1) * PROBE_US;
		vrms_sim_schedule(world, sickness->next_us, VRMS_SIM_EVENT_PROBE, 0, 0);
	}
}

void vrms_sim_sickness_look(struct vrms_sim_world *world)
{
	for (int i = 0; i < world->node_count * VRMS_SIM_NEEDS; i++) {
		probe(world, i / VRMS_SIM_NEEDS, i % VRMS_SIM_NEEDS);
	}
	for (int i = 0; i < world->ring_count && world->now_us % DECIDE_US == 0; i++) {
		const struct vrms_sim_ring *ring = &world->ring[i];

		if (world->sickness->is_due && ring->used && ring->quorate && ring->dc >= 0 &&
		    ring->stuck_us > world->now_us && world->node[ring->dc].ring == i &&
		    vrms_sim_is_live(&world->node[ring->dc]) && describe(world, i)) {
			decide(world, i);
		}
	}
	stay_awake(world, 0);
}

void vrms_sim_sickness_wake(struct vrms_sim_world *world)
{
	if (world->sickness != NULL && (world->sickness->lack_count > 0 ||
					world->sickness->is_due || world->sick_digest != 0)) {
		world->sickness->is_due = true;
		stay_awake(world, SETTLE_US);
	}
}

static int begin(struct vrms_sim_world *world)
{
	size_t nodes = (size_t)world->node_count, vms = (size_t)world->vm_count;

	if (world->scheduler != NULL || world->manager != NULL) {
		return vrms_error_set(world->error, -EINVAL,
				      "with this policy, illnesses need pacemaker.sick_hosts=no");
	}
	struct vrms_sim_sickness *sickness =
	    vrms_xcalloc(1, sizeof(*sickness) + nodes * sizeof(struct probes));

	world->sickness = sickness;
	sickness->bans = vrms_xcalloc(vms + 1, nodes * sizeof(bool));
	sickness->cluster = (struct vrms_sick_cluster){.forecast = forecast, .context = world};
	sickness->cluster.hosts = vrms_xcalloc(nodes, sizeof(struct vrms_sick_host));
	world->sick_vms = sickness->cluster.vms = vrms_xcalloc(vms + 1, sizeof(*world->sick_vms));
	sickness->cluster.host_count = world->node_count;
	sickness->cluster.vm_count = world->vm_count;
	for (size_t vm = 0; vm < vms; vm++) {
		sickness->cluster.vms[vm] =
		    (struct vrms_sick_vm){.uses = (struct vrms_sick_use *)uses,
					  .use_count = VRMS_SIM_NEEDS,
					  .bans = sickness->bans + vm * nodes,
					  .target = VRMS_SICK_NO_HOST};
	}
	for (int node = 0; node < world->node_count; node++) {
		sickness->cluster.hosts[node].views = sickness->hosts[node].views;
	}
	return 0;
}

void vrms_sim_sickness_free(struct vrms_sim_sickness *sickness)
{
	if (sickness != NULL) {
		free(sickness->cluster.hosts);
		free(sickness->cluster.vms);
		free(sickness->bans);
		free(sickness);
	}
}

void vrms_sim_sickness_fault(struct vrms_sim_world *world, const struct vrms_sim_fault *fault)
{
	struct vrms_sim_node *node = &world->node[fault->first];
	int need = (fault->kind - VRMS_SIM_FAULT_STORAGE_LOST) / 2, loss = node->failure;
	bool begins = vrms_sim_fault_is_illness(fault->kind);

	if (node->lacks[need] == begins) {
		return;
	}
	if (world->sickness == NULL && world->settings->sick_hosts) {
		world->rc = begin(world);
	}
	node->lacks[need] = begins;
	if (begins) {
		vrms_sim_host_failure(world, fault->first, fault->kind);
	}
	if (world->sickness != NULL) {
		world->sickness->hosts[fault->first].failures[need] = begins ? node->failure : -1;
		world->sickness->lack_count += begins ? 1 : -1;
		stay_awake(world, SETTLE_US);
	}
	node->failure = loss; /* A loss of the host keeps its own record. */
	if (vrms_sim_is_live(node)) {
		vrms_sim_host_resume_guests(world, node);
	}
	vrms_sim_accounts_host(world, fault->first);
}
