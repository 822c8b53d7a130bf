/* list.c - VMs in lists: of a host, of a node in the cluster's belief, waiting, to be decided on.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/world/world.h"

static void append(struct vrms_sim_world *world, int vm, struct vrms_sim_list *list,
		   enum vrms_sim_link_kind kind)
{
	world->vm[vm].prev[kind] = list->tail;
	world->vm[vm].next[kind] = -1;
	if (list->tail >= 0) {
		world->vm[list->tail].next[kind] = vm;
	} else {
		list->head = vm;
	}
	list->tail = vm;
	list->count++;
}

static void take_out(struct vrms_sim_world *world, int vm, struct vrms_sim_list *list,
		     enum vrms_sim_link_kind kind)
{
	const struct vrms_sim_vm *item = &world->vm[vm];

	if (item->prev[kind] >= 0) {
		world->vm[item->prev[kind]].next[kind] = item->next[kind];
	} else {
		list->head = item->next[kind];
	}
	if (item->next[kind] >= 0) {
		world->vm[item->next[kind]].prev[kind] = item->prev[kind];
	} else {
		list->tail = item->prev[kind];
	}
	list->count--;
}

void vrms_sim_resident_add(struct vrms_sim_world *world, int vm, int node)
{
	world->vm[vm].host = node;
	append(world, vm, &world->node[node].residents, VRMS_SIM_RESIDENT);
	world->node[node].used_memory += world->scenario->vm[vm].memory;
	world->node[node].used_cores += world->scenario->vm[vm].cores;
	if (world->plan != NULL) {
		vrms_sim_plan_put(world->plan, vm, node);
	}
}

void vrms_sim_resident_remove(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];
	struct vrms_sim_node *node = &world->node[item->host];

	take_out(world, vm, &node->residents, VRMS_SIM_RESIDENT);
	node->used_memory -= world->scenario->vm[vm].memory;
	node->used_cores -= world->scenario->vm[vm].cores;
	item->host = -1;
	if (world->plan != NULL) {
		vrms_sim_plan_take(world->plan, vm);
	}
}

void vrms_sim_todo_add(struct vrms_sim_world *world, int vm)
{
	if (!world->vm[vm].in_todo && world->vm[vm].managed) {
		world->vm[vm].in_todo = true;
		append(world, vm, &world->todo, VRMS_SIM_WAITING);
	}
}

void vrms_sim_todo_add_idle(struct vrms_sim_world *world, int vm)
{
	enum vrms_sim_vm_state state = world->vm[vm].state;

	/* An operation looks at what is wanted when it ends. */
	if (state == VRMS_SIM_VM_STOPPED || state == VRMS_SIM_VM_RUNNING ||
	    state == VRMS_SIM_VM_FAILED) {
		vrms_sim_todo_add(world, vm);
	}
}

void vrms_sim_todo_remove(struct vrms_sim_world *world, int vm)
{
	if (world->vm[vm].in_todo) {
		world->vm[vm].in_todo = false;
		take_out(world, vm, &world->todo, VRMS_SIM_WAITING);
	}
}

void vrms_sim_guest_add(struct vrms_sim_world *world, int vm, int node)
{
	world->vm[vm].on = node;
	vrms_sim_accounts_moved(world, vm);
	append(world, vm, &world->node[node].guests, VRMS_SIM_GUEST);
}

void vrms_sim_guest_remove(struct vrms_sim_world *world, int vm)
{
	take_out(world, vm, &world->node[world->vm[vm].on].guests, VRMS_SIM_GUEST);
	world->vm[vm].on = -1;
	vrms_sim_accounts_moved(world, vm);
}

void vrms_sim_waiting_add(struct vrms_sim_world *world, int vm, int node)
{
	append(world, vm, &world->node[node].waiting, VRMS_SIM_WAITING);
}

void vrms_sim_waiting_remove(struct vrms_sim_world *world, int vm, int node)
{
	take_out(world, vm, &world->node[node].waiting, VRMS_SIM_WAITING);
}
