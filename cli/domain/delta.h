/* delta.h - describes the changes that "vrms vm" makes to a CIB.
 *
 * A command collects its changes in a list.  The same list is either applied to the text of a CIB
 * or printed as crm or pcs commands, so --dry-run shows what the command would do.  The module does
 * no I/O except to the stream that it is given, and it borrows all strings.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_DELTA_H
#define VRMS_CLI_DOMAIN_DELTA_H

#include <stdio.h>

#include "pacemaker/cib.h"
#include "pacemaker/cib_hold.h"

/* The id of each constraint is one of these prefixes and the resource's id.  pacemaker/cib_hold.h
 * has the prefixes that other programs need too. */
#define VRMS_DELTA_ANY_PREFIX    "vrms-any-"
#define VRMS_DELTA_ONLY_PREFIX   "vrms-only-"
#define VRMS_DELTA_PREFER_PREFIX "vrms-prefer-"
#define VRMS_DELTA_WITH_PREFIX   "vrms-with-"

#define VRMS_DELTA_MONITOR_INTERVAL "10s"

enum { VRMS_DELTA_ID_BYTES = 64, VRMS_DELTA_LONG_ID_BYTES = 640 };

enum vrms_delta_kind {
	/* Creates a VirtualMachine resource.  Rows of the next four kinds follow it, in that order.
	 */
	VRMS_DELTA_CREATE,
	VRMS_DELTA_PARAM,   /* sets the parameter `name` to `value` */
	VRMS_DELTA_TIMEOUT, /* sets the time-out of the operation `name` */
	VRMS_DELTA_META,    /* sets a meta attribute */
	VRMS_DELTA_SIZE,    /* sets a utilization attribute */
	VRMS_DELTA_DELETE,  /* also deletes everything that refers to the resource */
	/* Puts the resource into maintenance, whatever its own meta attributes say.  A hold with an
	 * end date has the VM's host in `name` (pacemaker/cib_hold.h). */
	VRMS_DELTA_HOLD,
	VRMS_DELTA_UNHOLD,
	VRMS_DELTA_OFF, /* bans it from all nodes until the date */
	VRMS_DELTA_UNOFF,
	/* Pins the resource to the node `name` until the date (placement/io/cib_moves.h). */
	VRMS_DELTA_MOVE,
	VRMS_DELTA_UNMOVE,
	VRMS_DELTA_ONLY,   /* bans it from all nodes but those in `name`, a list with commas */
	VRMS_DELTA_PREFER, /* gives the node `name`, or with NULL every node, the score `value` */
	VRMS_DELTA_UNPREFER,
	/* Records the version `value` of the definition whose path is `name`.  It is not printed,
	 * because vrmsd records the version for a resource that crm or pcs has created. */
	VRMS_DELTA_VERSION,
	VRMS_DELTA_WITH, /* colocates it with the resource `name`, with the score `value` */
	/* Adds an optional ordering constraint with the id `value`: the resource `name` is first.
	 */
	VRMS_DELTA_AFTER,
	VRMS_DELTA_UNCONSTRAIN, /* removes the constraint with the id `value` */
	VRMS_DELTA_UNPARAM,     /* removes the parameter `name` */
	VRMS_DELTA_UNMETA,      /* removes the meta attribute `name` */
	VRMS_DELTA_RENAME, /* gives the resource the id `name`, also in all that refers to it */
};

struct vrms_delta {
	enum vrms_delta_kind kind;
	const char *resource, *name, *value;
	const char *until; /* the end date, in ISO 8601 with a time zone */
};

struct vrms_deltas {
	struct vrms_delta *rows;
	size_t count;
	const char *mover; /* as in placement/io/cib_moves.h */
};

void vrms_deltas_add(struct vrms_deltas *deltas, struct vrms_delta delta);
#define VRMS_DELTA(deltas, kind, ...) \
	vrms_deltas_add(deltas, (struct vrms_delta){VRMS_DELTA_##kind, __VA_ARGS__})
void vrms_deltas_done(struct vrms_deltas *deltas); /* leaves an empty list */

/* Applies the list to the text of a CIB.  *ret_after is the new text, which the caller frees, or
 * NULL when nothing has changed.
 *
 * Returns 0, -ENOENT (no such resource), -EEXIST (a new id is taken), -ELOOP (the start order
 * would be a circle), -EINVAL (also when another set overrides an attribute) or -ENOMEM. */
VRMS_MUST_CHECK int vrms_deltas_apply(const struct vrms_deltas *deltas, const char *before,
				      char **ret_after, struct vrms_error *error);

/* Prints the list as shell commands for crm or for pcs. */
void vrms_deltas_print(const struct vrms_deltas *deltas, bool for_pcs, FILE *out);

/* Returns the resource's hold or constraint whose id has this prefix, or NULL. */
const xmlNode *vrms_delta_find(const struct vrms_cib *cib, const char *prefix,
			       const char *resource);

/* Returns whether the text may be a value in a CIB.  Pacemaker 2.1.5 escapes nothing after a
 * character that is not ASCII (crm_xml_escape()), and would then write XML that it cannot read
 * again. */
bool vrms_delta_is_storable(const char *text);

/* Makes the resource id for a VM's name.  That is the name itself if crm, pcs and the schema all
 * accept it.  Otherwise it consists of the name's ASCII letters and digits and a hash of the whole
 * name. */
void vrms_delta_id_of(const char *name, char ret_id[VRMS_DELTA_ID_BYTES]);

#endif
