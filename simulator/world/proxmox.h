/* proxmox.h - places VMs where the manager of Proxmox HA would put them (placement.policy =
 * proxmox), so that its scenarios can be replayed.
 *
 * Only the choice of nodes follows Proxmox.  Membership, fencing and operations are simulated as
 * for any other policy.  A VM's partners are the VMs that a rule keeps together with it.  Source of
 * the behaviour: pve-ha-manager, Manager.pm and Rules/ResourceAffinity.pm.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_WORLD_PROXMOX_H
#define VRMS_SIMULATOR_WORLD_PROXMOX_H

#include "simulator/world/world.h"

/* The manager's state of a VM.  In the members that name a node, -1 means none. */
struct vrms_sim_service {
	int32_t at, to;                /* the node on which it counts, and the target of its move */
	int32_t node;                  /* its own node, also while it is stopped */
	int32_t request;               /* the target of a requested move */
	int32_t fallback;              /* the node that it has left for maintenance */
	int32_t rule_owner;            /* the VM whose node rule applies: itself or a partner */
	uint64_t group_apart;          /* bits of the rules that keep it or a partner apart */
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
	bool *allowed;                    /* [node]: the result of vrms_sim_manager_allow() */
	int sizes_seen;                   /* how many of the scenario's sizes have been applied */
	int64_t uneven_rounds;
	bool has_moved; /* since the last tick */
};

/* The simulation calls these functions of proxmox.c. */
void vrms_sim_manager_begin(struct vrms_sim_world *world);    /* sets world->manager */
void vrms_sim_manager_free(struct vrms_sim_manager *manager); /* accepts NULL */
void vrms_sim_manager_tick(struct vrms_sim_world *world);
void vrms_sim_manager_decide(struct vrms_sim_world *world);
void vrms_sim_manager_on_fault(struct vrms_sim_world *world, const struct vrms_sim_fault *fault);
/* Requests a move of the VM and its partners.  Returns false if the manager refuses it. */
bool vrms_sim_manager_request(struct vrms_sim_world *world, int vm, int node, bool live);
/* True if the manager would fence the lost node, which it does only for a node that has a service.
 */
bool vrms_sim_manager_fences(const struct vrms_sim_world *world, int node);

/* proxmox_allow.c evaluates the rules. */
void vrms_sim_manager_read_rules(struct vrms_sim_world *world);
bool vrms_sim_manager_is_partner(const struct vrms_sim_world *world, int vm,
				 int other); /* a VM is its own partner */
bool vrms_sim_manager_forbids(const struct vrms_sim_world *world, int vm, int node);
/* Fills allowed[] with the nodes of the highest priority that no rule forbids.  With
 * `with_partners`, only the node with most of the VM's partners remains, if any of them has one. */
void vrms_sim_manager_allow(struct vrms_sim_world *world, int vm, bool with_partners);

/* proxmox_score.c compares the nodes by their load. */
int vrms_sim_manager_best(struct vrms_sim_world *world, int vm); /* of allowed[]; -1: none */
double vrms_sim_manager_imbalance(struct vrms_sim_world *world);
/* Finds the migration that balances the load best.  Returns false if none improves it by the
 * configured margin. */
bool vrms_sim_manager_level(struct vrms_sim_world *world, int *ret_vm, int *ret_node);

#endif
