/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "simulator/world/proxmox.h"

#include <string.h>

#include "common/alloc.h"

/* The length of a round in Proxmox's own simulator.  Each round runs just after the commands of the
 * same second. */
enum { ROUND_US = 20000000, FIRST_US = 1000 };

static int compare_vms(const void *left, const void *right, void *context)
{
	const struct vrms_sim_vm_spec *vm = context;

	return strcmp(vm[*(const int32_t *)left].name, vm[*(const int32_t *)right].name);
}

void vrms_sim_manager_free(struct vrms_sim_manager *manager)
{
	if (manager != NULL) {
		free(manager->service);
		free(manager->vms);
		free(manager->nodes);
		free(manager->use);
		free(manager->allowed);
		free(manager);
	}
}

void vrms_sim_manager_begin(struct vrms_sim_world *world)
{
	size_t vms = (size_t)world->vm_count, nodes = (size_t)world->node_count;
	struct vrms_sim_manager *manager = vrms_xcalloc(1, sizeof(*manager));

	world->manager = manager;
	manager->service = vrms_xcalloc(vms, sizeof(*manager->service));
	manager->vms = vrms_xcalloc(vms, sizeof(*manager->vms));
	manager->nodes = vrms_xcalloc(nodes, sizeof(*manager->nodes));
	manager->use = vrms_xcalloc(nodes, sizeof(*manager->use));
	manager->allowed = vrms_xcalloc(nodes, sizeof(*manager->allowed));
	for (int vm = 0; vm < world->vm_count; vm++) {
		const struct vrms_sim_vm_spec *spec = &world->scenario->vm[vm];

		manager->vms[vm] = vm;
		manager->service[vm] = (struct vrms_sim_service){
		    .node = spec->host,
		    .request = -1,
		    .fallback = -1,
		    .rule_owner = vm,
		    .is_disabled = spec->disabled,
		    .is_placed = spec->placed,
		    .size = {[VRMS_SIM_MAX_CPU] = (double)spec->cores,
			     [VRMS_SIM_MAX_MEMORY] = (double)spec->memory,
			     [VRMS_SIM_CPU] = -1,
			     [VRMS_SIM_MEMORY] = (double)spec->memory},
		};
	}
	for (int node = 0; node < world->node_count; node++) {
		manager->nodes[world->rank[node]] = node;
	}
	qsort_r(manager->vms, vms, sizeof(*manager->vms), compare_vms, world->scenario->vm);
	vrms_sim_manager_read_rules(world);
	vrms_sim_schedule(world, FIRST_US, VRMS_SIM_EVENT_MANAGER, 0, 0);
}

static void forget_failed_starts(struct vrms_sim_world *world, int vm)
{
	world->manager->service[vm].restarts = 0;
	world->manager->service[vm].relocations = 0;
	for (int i = 0; i < VRMS_SIM_BANS_MAX; i++) {
		world->vm[vm].ban[i] = -1;
	}
}

/* Copies the current sizes and locations of the VMs into the manager's state. */
static void refresh_services(struct vrms_sim_world *world)
{
	const struct vrms_sim_scenario *scenario = world->scenario;
	struct vrms_sim_manager *manager = world->manager;

	while (manager->sizes_seen < scenario->size_count &&
	       scenario->size[manager->sizes_seen].from_us <= world->now_us) {
		const struct vrms_sim_size *size = &scenario->size[manager->sizes_seen++];

		manager->service[size->vm].size[size->which] = size->value;
	}
	for (int vm = 0; vm < world->vm_count; vm++) {
		const struct vrms_sim_vm *item = &world->vm[vm];
		struct vrms_sim_service *service = &manager->service[vm];

		service->at = item->host;
		service->to = item->to;
		if (item->host >= 0) {
			service->node = item->to >= 0 ? item->to : item->host;
			service->is_placed = true;
		}
		service->is_placed &= item->wanted;
		if (item->state == VRMS_SIM_VM_RUNNING || !item->wanted) {
			forget_failed_starts(world, vm);
		}
	}
}

void vrms_sim_manager_on_fault(struct vrms_sim_world *world, const struct vrms_sim_fault *fault)
{
	if (fault->kind == VRMS_SIM_FAULT_VM_DISABLE || fault->kind == VRMS_SIM_FAULT_VM_STOP) {
		world->manager->service[fault->first].is_disabled =
		    fault->kind == VRMS_SIM_FAULT_VM_DISABLE;
	}
}

bool vrms_sim_manager_fences(const struct vrms_sim_world *world, int node)
{
	for (int vm = 0; vm < world->vm_count; vm++) {
		const struct vrms_sim_vm *item = &world->vm[vm];
		const struct vrms_sim_service *service = &world->manager->service[vm];

		if (item->host == node || item->to == node ||
		    (service->node == node && item->managed && !item->wanted &&
		     !service->is_disabled)) {
			return true;
		}
	}
	return false;
}

bool vrms_sim_manager_request(struct vrms_sim_world *world, int vm, int node, bool live)
{
	refresh_services(world);
	if (!world->vm[vm].managed || !world->node[node].up || world->node[node].standby ||
	    vrms_sim_manager_forbids(world, vm, node)) {
		return false;
	}
	for (int other = 0; other < world->vm_count; other++) {
		if (vrms_sim_manager_is_partner(world, vm, other)) {
			world->manager->service[other].request = node;
			world->manager->service[other].is_cold = !live;
		}
	}
	vrms_sim_round_for_all(world);
	return true;
}

static int best_node(struct vrms_sim_world *world, int vm)
{
	int fallback = world->manager->service[vm].fallback;

	vrms_sim_manager_allow(world, vm, true);
	return fallback >= 0 && world->manager->allowed[fallback]
		   ? fallback
		   : vrms_sim_manager_best(world, vm);
}

/* The manager tries max_restart times on the same node and max_relocate times on others.  Then the
 * service gets the state "error". */
static int after_failed_start(struct vrms_sim_world *world, int vm, int node)
{
	const struct vrms_sim_vm_spec *spec = &world->scenario->vm[vm];
	struct vrms_sim_service *service = &world->manager->service[vm];

	if (service->restarts++ < spec->restarts) {
		return node;
	}
	service->restarts = 0;
	if (service->relocations++ >= spec->relocations) {
		vrms_sim_todo_remove(world, vm);
		world->vm[vm].managed = false;
		return -1;
	}
	vrms_sim_vm_ban(world, vm, node);
	int other = best_node(world, vm);

	return other >= 0 ? other : node;
}

/* Returns the node on which a VM that runs nowhere is started, or -1. */
static int first_node(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];
	const struct vrms_sim_service *service = &world->manager->service[vm];
	int failed_on = item->failed_on;

	item->failed_on = -1;
	if (failed_on >= 0 && vrms_sim_place_is_open(world, failed_on)) {
		return after_failed_start(world, vm, failed_on);
	}
	if (service->node < 0 || !vrms_sim_place_is_open(world, service->node) ||
	    (item->failure >= 0 && item->ended_by_host)) {
		return best_node(world, vm);
	}
	int best = world->settings->crs_on_start && !service->is_placed ? best_node(world, vm) : -1;

	return best >= 0 ? best : service->node;
}

/* Returns the node to which a VM should move, or -1 if there is no better one. */
static int next_node(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_service *service = &world->manager->service[vm];
	const bool *allowed = world->manager->allowed;
	int request = service->request, at = service->at;

	service->request = -1;
	if (request >= 0 && vrms_sim_place_is_open(world, request)) {
		return request;
	}
	service->is_cold = false;
	if (world->node[at].standby || world->node[at].stopping) {
		service->fallback = at;
		return best_node(world, vm);
	}
	service->fallback = service->fallback == at ? -1 : service->fallback;
	if (!vrms_sim_place_is_open(world, at) || service->restarts + service->relocations > 0 ||
	    (world->scenario->vm[vm].stays && !vrms_sim_manager_forbids(world, vm, at))) {
		return -1;
	}
	vrms_sim_manager_allow(world, vm, true);
	if (allowed[at] && (service->fallback < 0 || !allowed[service->fallback])) {
		return -1;
	}
	return best_node(world, vm);
}

static void place(struct vrms_sim_world *world, int vm)
{
	const struct vrms_sim_vm *item = &world->vm[vm];
	struct vrms_sim_service *service = &world->manager->service[vm];

	if (item->host >= 0 || !item->managed) {
		return;
	}
	if (item->wanted) {
		service->at = first_node(world, vm);
		if (service->at < 0 && item->managed) {
			vrms_sim_note_no_room(world, vm);
		}
	} else if (service->request >= 0) {
		service->node = service->request;
		service->request = -1;
	}
}

static void review(struct vrms_sim_world *world, int vm)
{
	const struct vrms_sim_vm *item = &world->vm[vm];
	struct vrms_sim_service *service = &world->manager->service[vm];
	/* The moves of a round are decided together, once those of the previous round have ended.
	 */
	bool is_free =
	    item->host < 0 || (item->state == VRMS_SIM_VM_RUNNING && world->operations == 0);

	if (is_free && service->at >= 0 && item->managed && item->wanted) {
		int node = next_node(world, vm);

		service->to = node == service->at ? -1 : node;
		if (item->host >= 0) {
			world->vm[vm].to = service->to; /* for the rules of its partners */
		}
	}
}

static void carry_out(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_service *service = &world->manager->service[vm];

	if (world->vm[vm].host < 0 && service->at >= 0) {
		service->node = service->to >= 0 ? service->to : service->at;
		vrms_sim_operation_start(world, vm, service->node);
	} else if (world->vm[vm].state == VRMS_SIM_VM_RUNNING && service->to >= 0) {
		service->node = service->to;
		vrms_sim_operation_move(world, vm, service->to, !service->is_cold);
	}
	world->manager->has_moved |= service->to >= 0;
}

void vrms_sim_manager_decide(struct vrms_sim_world *world)
{
	static void (*const passes[])(struct vrms_sim_world *, int) = {place, review, carry_out};

	refresh_services(world);
	for (size_t pass = 0; pass < VRMS_COUNT_OF(passes); pass++) {
		for (int i = 0; i < world->vm_count; i++) {
			passes[pass](world, world->manager->vms[i]);
		}
	}
}

static void rebalance(struct vrms_sim_world *world)
{
	struct vrms_sim_manager *manager = world->manager;
	int vm, node;

	refresh_services(world);
	if (vrms_sim_manager_imbalance(world) <= world->settings->crs_threshold) {
		manager->uneven_rounds = 0;
		return;
	}
	if (++manager->uneven_rounds < world->settings->crs_hold) {
		return;
	}
	manager->uneven_rounds = 0;
	if (vrms_sim_manager_level(world, &vm, &node)) {
		vrms_sim_manager_request(world, vm, node, true);
	}
}

void vrms_sim_manager_tick(struct vrms_sim_world *world)
{
	if (world->settings->crs_auto && world->settings->crs != VRMS_SIM_CRS_BASIC &&
	    !world->manager->has_moved && world->operations == 0) {
		rebalance(world);
	}
	world->manager->has_moved = false;
	vrms_sim_round_for_all(world);
	vrms_sim_schedule(world, world->now_us + ROUND_US, VRMS_SIM_EVENT_MANAGER, 0, 0);
}
