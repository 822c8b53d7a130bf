/* proxmox_score.c - finds the best node for a VM, and the migration that balances the load best.
 *
 * Choices are ranked by TOPSIS (Hwang and Yoon 1981).  Source of its criteria and weights, and of
 * the imbalance: proxmox-resource-scheduling, scheduler.rs and node.rs.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <math.h>
#include <string.h>

#include "common/alloc.h"
#include "simulator/world/proxmox.h"

enum { MEAN_CPU, TOP_CPU, MEAN_MEMORY, TOP_MEMORY, CRITERIA };
static const double weights[CRITERIA] = {1, 2, 5, 10};
static const double rounding = 1e-11; /* choices that differ by less are equal: the first wins */

/* One possible placement of a VM, with the load of the cluster that would result from it. */
struct choice {
	int vm, node;
	double criterion[CRITERIA], imbalance;
	double score; /* more is better */
};

/* Under the dynamic scheduler a running VM counts with its actual use.  In all other cases a VM
 * counts with its limits. */
static void add_use(struct vrms_sim_world *world, int vm, int node, bool runs, int sign)
{
	const double *size = world->manager->service[vm].size;
	struct vrms_sim_use *use = &world->manager->use[node];
	double cpu = size[VRMS_SIM_MAX_CPU] > 0 ? size[VRMS_SIM_MAX_CPU]
						: (double)world->scenario->node[node].cores;
	double memory = size[VRMS_SIM_MAX_MEMORY];

	if (runs && world->settings->crs == VRMS_SIM_CRS_DYNAMIC) {
		cpu = size[VRMS_SIM_CPU] >= 0 ? size[VRMS_SIM_CPU] : vrms_sim_demand(world, vm);
		memory = size[VRMS_SIM_MEMORY];
	}
	use->cpu += sign * cpu;
	use->memory += sign * memory;
	use->count += sign;
}

static void measure(struct vrms_sim_world *world)
{
	memset(world->manager->use, 0, (size_t)world->node_count * sizeof(*world->manager->use));
	for (int vm = 0; vm < world->vm_count; vm++) {
		const struct vrms_sim_service *service = &world->manager->service[vm];

		if (service->at >= 0) {
			add_use(world, vm, service->at, world->vm[vm].on >= 0, 1);
		}
		if (service->to >= 0) {
			add_use(world, vm, service->to, false, 1);
		}
	}
}

static struct choice evaluate(const struct vrms_sim_world *world, int vm, int target)
{
	struct choice choice = {.vm = vm, .node = target};
	double *criterion = choice.criterion, sum = 0, squares = 0, count = 0;

	for (int node = 0; node < world->node_count; node++) {
		double cpu =
		    world->manager->use[node].cpu / (double)world->scenario->node[node].cores;
		double memory =
		    world->manager->use[node].memory / (double)world->scenario->node[node].memory;

		if (vrms_sim_place_is_open(world, node)) {
			criterion[MEAN_CPU] += cpu * cpu;
			criterion[MEAN_MEMORY] += memory * memory;
			criterion[TOP_CPU] = fmax(criterion[TOP_CPU], cpu);
			criterion[TOP_MEMORY] = fmax(criterion[TOP_MEMORY], memory);
			sum += cpu + memory;
			squares += (cpu + memory) * (cpu + memory);
			count++;
		}
	}
	if (sum > 0) {
		criterion[MEAN_CPU] = sqrt(criterion[MEAN_CPU] / count);
		criterion[MEAN_MEMORY] = sqrt(criterion[MEAN_MEMORY] / count);
		choice.imbalance = sqrt(fmax(0, count * squares / (sum * sum) - 1));
	}
	choice.score = -choice.imbalance * choice.imbalance;
	return choice;
}

/* Scores each choice by how much nearer it is to the best value of each criterion than to the
 * worst. */
static void rank(struct choice *choices, size_t count)
{
	double low[CRITERIA], high[CRITERIA] = {0}, squares[CRITERIA] = {0};

	for (int k = 0; k < CRITERIA; k++) {
		low[k] = INFINITY;
		for (size_t i = 0; i < count; i++) {
			double value = choices[i].criterion[k];

			low[k] = fmin(low[k], value);
			high[k] = fmax(high[k], value);
			squares[k] += (1 + value) * (1 + value); /* small loads are not far apart */
		}
	}
	for (size_t i = 0; i < count; i++) {
		double to_best = 0, to_worst = 0;

		for (int k = 0; k < CRITERIA; k++) {
			to_best +=
			    pow(weights[k] * (choices[i].criterion[k] - low[k]), 2) / squares[k];
			to_worst +=
			    pow(weights[k] * (choices[i].criterion[k] - high[k]), 2) / squares[k];
		}
		double whole = sqrt(to_best) + sqrt(to_worst);

		choices[i].score = whole > rounding ? sqrt(to_worst) / whole : 0;
	}
}

/* Returns the node with the fewest VMs.  Proxmox only counts them.  The simulator prefers nodes
 * with enough memory, because the VM would not start on another. */
static int fewest(const struct vrms_sim_world *world, int vm)
{
	const struct vrms_sim_manager *manager = world->manager;
	int best = -1, least = 0;

	for (int i = 0; i < world->node_count; i++) {
		int node = manager->nodes[i];
		bool is_full =
		    manager->use[node].memory + manager->service[vm].size[VRMS_SIM_MAX_MEMORY] >
		    (double)world->scenario->node[node].memory;
		int count = manager->use[node].count + (is_full ? world->vm_count : 0);

		if (manager->allowed[node] && (best < 0 || count < least)) {
			best = node;
			least = count;
		}
	}
	return best;
}

/* Returns the choice with the highest score, or NULL.  `allowed` is indexed by node; NULL allows
 * all nodes. */
static const struct choice *winner(const struct choice *choices, size_t count, const bool *allowed)
{
	const struct choice *best = NULL;

	for (size_t i = 0; i < count; i++) {
		if ((allowed == NULL || allowed[choices[i].node]) &&
		    (best == NULL || choices[i].score > best->score + rounding)) {
			best = &choices[i];
		}
	}
	return best;
}

int vrms_sim_manager_best(struct vrms_sim_world *world, int vm)
{
	measure(world);
	if (world->settings->crs == VRMS_SIM_CRS_BASIC) {
		return fewest(world, vm);
	}
	struct choice *choices VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc((size_t)world->node_count, sizeof(*choices));
	size_t count = 0;

	for (int i = 0; i < world->node_count; i++) {
		int node = world->manager->nodes[i];

		if (vrms_sim_place_is_open(world, node)) {
			add_use(world, vm, node, false, 1);
			choices[count++] = evaluate(world, vm, node);
			add_use(world, vm, node, false, -1);
		}
	}
	rank(choices, count);
	const struct choice *best = winner(choices, count, world->manager->allowed);

	return best == NULL ? -1 : best->node;
}

double vrms_sim_manager_imbalance(struct vrms_sim_world *world)
{
	measure(world);
	return evaluate(world, -1, -1).imbalance;
}

/* True if the VM is the first by name among its partners and all of them run on one node.  So each
 * group is considered only once. */
static bool leads(const struct vrms_sim_world *world, int place)
{
	const struct vrms_sim_manager *manager = world->manager;
	int vm = manager->vms[place], at = manager->service[vm].at;

	for (int i = 0; i < world->vm_count && world->scenario->vm[vm].together != 0; i++) {
		int there = manager->service[manager->vms[i]].at;

		if (there >= 0 && vrms_sim_manager_is_partner(world, vm, manager->vms[i]) &&
		    (i < place || there != at)) {
			return false;
		}
	}
	return at >= 0 && world->vm[vm].managed && vrms_sim_place_is_open(world, at);
}

static void move_group(struct vrms_sim_world *world, int vm, int node, int sign)
{
	for (int other = 0; other < world->vm_count; other++) {
		int at = world->manager->service[other].at;

		if (at >= 0 && vrms_sim_manager_is_partner(world, vm, other)) {
			add_use(world, other, at, true, -sign);
			add_use(world, other, node, true, sign);
		}
	}
}

static size_t list_moves(struct vrms_sim_world *world, int vm, struct choice *choices)
{
	size_t count = 0;

	vrms_sim_manager_allow(world, vm, false);
	for (int i = 0; i < world->node_count; i++) {
		int node = world->manager->nodes[i];

		if (world->manager->allowed[node] && node != world->manager->service[vm].at) {
			move_group(world, vm, node, 1);
			choices[count++] = evaluate(world, vm, node);
			move_group(world, vm, node, -1);
		}
	}
	return count;
}

bool vrms_sim_manager_level(struct vrms_sim_world *world, int *ret_vm, int *ret_node)
{
	struct choice *choices VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc((size_t)world->vm_count * (size_t)world->node_count, sizeof(*choices));
	double imbalance = vrms_sim_manager_imbalance(world);
	size_t count = 0;

	for (int i = 0; i < world->vm_count; i++) {
		if (leads(world, i)) {
			count += list_moves(world, world->manager->vms[i], choices + count);
		}
	}
	if (world->settings->crs_method == VRMS_SIM_TOPSIS) {
		rank(choices, count);
	}
	const struct choice *best = winner(choices, count, NULL);

	if (best == NULL || best->imbalance > imbalance * (1 - world->settings->crs_margin)) {
		return false;
	}
	*ret_vm = best->vm;
	*ret_node = best->node;
	return true;
}
