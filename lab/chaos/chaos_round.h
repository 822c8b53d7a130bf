/* chaos_round.h - lists the faults of "vrms-lab chaos" and draws the faults of each round from a
 * seed, so that a run can be repeated.
 *
 * The module is pure.  The function of the same name in lab/chaos/chaos.sh carries out each fault.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_CHAOS_CHAOS_ROUND_H
#define VRMS_LAB_CHAOS_CHAOS_ROUND_H

#include <stdbool.h>

#include "common/random.h"

enum vrms_chaos_role {
	VRMS_CHAOS_FAULT,
	VRMS_CHAOS_LATENT, /* has an effect only together with a fault */
	VRMS_CHAOS_WORK,   /* an admin's command that is running when the fault occurs */
};

/* The features of a lab that a kind of fault may need. */
enum {
	VRMS_CHAOS_VRMSD = 1,
	VRMS_CHAOS_LUNS = 2,
	VRMS_CHAOS_FOLDER = 4,
	VRMS_CHAOS_VOLUMES = 8,
	VRMS_CHAOS_REMOTES = 16,
	VRMS_CHAOS_ORDER = 32,     /* A VM starts after another one. */
	VRMS_CHAOS_ALL_HOSTS = 64, /* No host is spared. */
	VRMS_CHAOS_QNETD = 128,
	VRMS_CHAOS_ADMIN = 256, /* Every round has work, and crmsh is installed. */
	VRMS_CHAOS_REAL_GUEST = 512,
	VRMS_CHAOS_MOUNTS = 1024, /* Each host has its own mount of the storage. */
};

struct vrms_chaos_kind {
	const char *name;
	enum vrms_chaos_role role;
	unsigned needs;
};

enum { VRMS_CHAOS_KINDS_MAX = 80, VRMS_CHAOS_ACTIONS_MAX = 4 };

/* Returns the table of all kinds.  Its last row has no name. */
const struct vrms_chaos_kind *vrms_chaos_kinds(void);

struct vrms_chaos_action {
	int kind, node, other, vm; /* indexes; `other` always differs from `node` */
	int for_ms;
};

struct vrms_chaos_generator {
	struct vrms_random random;
	unsigned has;
	int node_count, vm_count; /* at least two nodes and one VM */
	bool is_limited;          /* to the kinds that are true in `only` */
	bool only[VRMS_CHAOS_KINDS_MAX];
	unsigned counts[VRMS_CHAOS_KINDS_MAX];
};

/* Adds a kind to `only`.  Each round then has one action of each role that has such a kind.
 * Returns 0, -ENOENT for an unknown name, or -ENOTSUP if the lab lacks what the kind needs. */
int vrms_chaos_choose(struct vrms_chaos_generator *generator, const char *name);

/* Draws the actions that happen at the same time in one round, and returns their number.  No kind
 * is repeated before all other kinds of its role have been drawn.  The result depends only on the
 * seed, and not on how the cluster has reacted. */
int vrms_chaos_draw(struct vrms_chaos_generator *generator,
		    struct vrms_chaos_action actions[VRMS_CHAOS_ACTIONS_MAX]);

#endif
