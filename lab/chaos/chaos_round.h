/* chaos_round.h - the faults of vrms-lab chaos, and which of them a seed draws.
 *
 * Pure.  Each is carried out by the function of its name in lab/chaos/chaos.sh.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_CHAOS_CHAOS_ROUND_H
#define VRMS_LAB_CHAOS_CHAOS_ROUND_H

#include <stdbool.h>
#include <stddef.h>

#include "common/random.h"

enum vrms_chaos_role {
	VRMS_CHAOS_FAULT,
	VRMS_CHAOS_LATENT, /* shows only beside a fault */
	VRMS_CHAOS_WORK,   /* an admin's, under way when the fault strikes */
};

/* What a lab has. */
enum { VRMS_CHAOS_VRMSD = 1, VRMS_CHAOS_LUNS = 2, VRMS_CHAOS_FOLDER = 4 };

struct vrms_chaos_kind {
	const char *name;
	enum vrms_chaos_role role;
	unsigned needs;
};

enum { VRMS_CHAOS_KINDS_MAX = 64, VRMS_CHAOS_ACTIONS_MAX = 4 };

/* All of them; the last row has no name. */
const struct vrms_chaos_kind *vrms_chaos_kinds(void);

struct vrms_chaos_action {
	int kind, node, other, vm; /* indexes; other is another node */
	int for_ms;
};

struct vrms_chaos_generator {
	struct vrms_random random;
	unsigned has;
	int node_count, vm_count; /* >= 2, >= 1 */
	unsigned counts[VRMS_CHAOS_KINDS_MAX];
};

/* Draws what happens at the same time in one round; returns how many deeds.  No kind comes again
 * before all of its role have had their turn.  The seed alone decides, not what the cluster did. */
int vrms_chaos_draw(struct vrms_chaos_generator *generator,
		    struct vrms_chaos_action actions[VRMS_CHAOS_ACTIONS_MAX]);

#endif
