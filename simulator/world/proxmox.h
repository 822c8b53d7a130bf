/* proxmox.h - placement.policy = proxmox: VMs go where the manager of Proxmox HA would put them.
 *
 * Only the choice of nodes is Proxmox's; ring, fence and operations stay those of this world.
 * Source of the behaviour: pve-ha-manager, Manager.pm and Rules/ResourceAffinity.pm.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_WORLD_PROXMOX_H
#define VRMS_SIMULATOR_WORLD_PROXMOX_H

#include "simulator/world/world.h"

/* A VM as the manager sees it. */
struct vrms_sim_service {
	int32_t at, to;       /* where it counts, and where it is going; -1 */
	int32_t node;         /* that it belongs to, also while it is stopped; -1 */
	int32_t request;      /* where it has been asked to go; -1 */
	int32_t fallback;     /* node that it has left for maintenance; -1 */
	int32_t rule_owner;   /* whose rule of nodes holds for it: its own, or a partner's */
	uint64_t group_apart; /* rules that keep it or one of its partners apart */
	int32_t restarts, relocations; /* since its last start that succeeded */
	bool is_cold;                  /* the request is for a stop and a start */
	bool is_disabled, is_placed;
	double size[VRMS_SIM_SIZES];
};

struct vrms_sim_use {
	double cpu, memory; /* cores, bytes */
	int count;
};

struct vrms_sim_manager {
	struct vrms_sim_service *service; /* [vm] */
	int32_t *vms, *nodes;             /* in the order of their names */
	struct vrms_sim_use *use;         /* [node] */
	bool *allowed;                    /* [node]: what _allow() has found */
	int sizes_seen;                   /* of the scenario's */
	int64_t uneven_rounds;
	bool has_moved; /* since the last tick */
};

/* proxmox.c: what the world calls */
void vrms_sim_manager_begin(struct vrms_sim_world *world);    /* sets world->manager */
void vrms_sim_manager_free(struct vrms_sim_manager *manager); /* accepts NULL */
void vrms_sim_manager_tick(struct vrms_sim_world *world);
void vrms_sim_manager_decide(struct vrms_sim_world *world);
void vrms_sim_manager_on_fault(struct vrms_sim_world *world, const struct vrms_sim_fault *fault);
/* Asks for a move of the VM and its partners; false: refused. */
bool vrms_sim_manager_request(struct vrms_sim_world *world, int vm, int node, bool live);
/* Is the lost node fenced?  Only for the sake of a service. */
bool vrms_sim_manager_fences(const struct vrms_sim_world *world, int node);

/* proxmox_allow.c: rules */
void vrms_sim_manager_read_rules(struct vrms_sim_world *world);
bool vrms_sim_manager_is_partner(const struct vrms_sim_world *world, int vm,
				 int other); /* or itself */
bool vrms_sim_manager_forbids(const struct vrms_sim_world *world, int vm, int node);
/* Fills allowed[]: the nodes of the highest priority that no rule forbids; with_partners: of
 * those only the one with most of its partners. */
void vrms_sim_manager_allow(struct vrms_sim_world *world, int vm, bool with_partners);

/* proxmox_score.c: load */
int vrms_sim_manager_best(struct vrms_sim_world *world, int vm); /* of allowed[]; -1: none */
double vrms_sim_manager_imbalance(struct vrms_sim_world *world);
/* The migration that levels the load best; false: none is worth it. */
bool vrms_sim_manager_level(struct vrms_sim_world *world, int *ret_vm, int *ret_node);

#endif
