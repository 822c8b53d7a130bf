/* cib_moves.h - moves in Pacemaker's own language: where VMs are told to go, and nodes closed.
 *
 * A move is a location constraint of infinite score with an id that begins with
 * VRMS_CIB_MOVE_PREFIX and a date after which Pacemaker ignores it: when whoever
 * asked for it dies, nothing stays pinned.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PLACEMENT_IO_CIB_MOVES_H
#define VRMS_PLACEMENT_IO_CIB_MOVES_H

#include "pacemaker/cib_hold.h"
#include "placement/core/outcome.h"

struct vrms_cib_move {
	const char *vm, *node;
};

/* What the CIB shall say. */
struct vrms_cib_moves {
	const struct vrms_cib_move *moves; /* all there are to be; those of before are taken out */
	int move_count;
	const char *until;  /* ISO 8601 with zone: when the moves end by themselves */
	const char *mover;  /* the node on which the command runs, or NULL */
	const char *close;  /* node that goes into standby, or NULL */
	const char *reopen; /* node that leaves it, or NULL */
	/* The agent refuses these moves during a backup.  It knows them by the id of the rule's
	 * expression, which ends in "-auto" (agents/vm/cluster.c). */
	bool is_automatic;
	bool keeps_others; /* The moves of other VMs stay. */
};

/* ret_text: the CIB with the changes, to be freed; NULL when it says so already.
 *
 * Returns 0, -EINVAL (not a CIB), -ENOENT (no such node) or -ENOMEM.
 */
VRMS_MUST_CHECK int vrms_cib_write_moves(const char *cib_text,
					 const struct vrms_cib_moves *steering, char **ret_text,
					 struct vrms_error *error);

/* Appends the constraint of one move, and returns its <rule>. */
xmlNode *vrms_cib_add_move(xmlNode *constraints, const struct vrms_cib_move *move,
			   const struct vrms_cib_moves *steering);

/* Returns the node of the command that has written this move constraint, or NULL. */
const char *vrms_cib_mover(const xmlNode *location);

/* What a CIB says about itself, besides its nodes and resources. */
struct vrms_cib_facts {
	bool has_quorum;
	bool has_lists;      /* lists of vrms_cib_write() are in it */
	bool has_exclusive;  /* written with `exclusive` */
	int moves;           /* move constraints in it */
	char until[32];      /* when the last of them ends; "" when there are none */
	char controller[64]; /* uname of the designated controller; "" when there is none */
};

/* Collects them.  The result does not point into the CIB. */
struct vrms_cib_facts vrms_cib_facts_read(const struct vrms_cib *cib);

#endif
