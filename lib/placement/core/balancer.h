/* balancer.h - the rule that chooses one live migration to relieve an overloaded host.
 *
 * A host is overloaded when its guests have used more than the threshold, by default 90 % of its
 * processors, in the last minute.  The rule replays each possible move from such a host on the load
 * of the last four hours, so VMs that peak together are parted and a short spike moves nothing
 * large.  The best move is chosen if it gains more than its price, which grows with the VM's
 * memory, keeps all placement rules and passes placement/core/guard.h.
 *
 * The module is pure and keeps no state, so "vrms rebalance" and vrms-sim run the same code.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PLACEMENT_CORE_BALANCER_H
#define VRMS_PLACEMENT_CORE_BALANCER_H

#include "placement/core/planner.h"

enum {
	VRMS_BALANCER_SLOTS = 48,
	VRMS_BALANCER_SLOT_MS = 300000,
	VRMS_BALANCER_THRESHOLD_PCT = 90, /* the default */
	VRMS_BALANCER_REST_MS = 3600000,  /* the default */
};

/* The number of processors that were kept busy. */
struct vrms_balancer_load {
	double minute;
	double slot[VRMS_BALANCER_SLOTS]; /* the newest first */
};

/* Adds a load to a sum, slot by slot. */
void vrms_balancer_add_load(struct vrms_balancer_load *sum, const struct vrms_balancer_load *load);

struct vrms_balancer_vm {
	struct vrms_balancer_load load;
	int64_t memory_bytes;
	int64_t stay_ms;     /* how long it has been running on its host */
	bool has_migrated;   /* it came there by a live migration */
	const char *hold;    /* the caller's reason why it must not move, or NULL */
	const bool *refused; /* [node] it must not go there; may be NULL */
};

struct vrms_balancer_host {
	double processors;               /* 0: the load is unknown, so no VM leaves or arrives */
	struct vrms_balancer_load other; /* of guests that are not in the model */
};

struct vrms_balancer_input {
	const struct vrms_balancer_vm *vms;     /* in the order of the model */
	const struct vrms_balancer_host *hosts; /* in the order of the model */
	int slot_count;                         /* how many slots are filled */
	int threshold_pct;
	int64_t rest_ms; /* a VM stays at least this long on a host */
};

struct vrms_balancer_decision {
	/* The source of the move, or without a move the most overloaded host.  It is VRMS_NODE_NONE
	 * if no host is overloaded. */
	int host;
	int vm, to; /* both are negative if there is no move */
	/* The shares of their processors that both hosts use before and after the move. */
	double host_share[2], to_share[2];
	int helped_slots; /* in how many slots the move would have lowered the overload */
};

/* Decides on the planner's current state, which it does not change.
 *
 * reasons: [vm] gets the reason why a VM of an overloaded host stays, and NULL for the other VMs.
 *          The texts are constants or the caller's holds.
 */
struct vrms_balancer_decision vrms_balancer_decide(struct vrms_planner *planner,
						   const struct vrms_balancer_input *input,
						   const char **reasons);

/* Makes a move of a decision in the planner, and describes it in the outcome.  The cluster may have
 * changed since the decision.  If the move would now break a rule or give up a survived loss, the
 * function returns false and the outcome has no move. */
bool vrms_balancer_move(struct vrms_planner *planner, int vm, int to, struct vrms_outcome *outcome);

#endif
