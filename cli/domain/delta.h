/* delta.h - what `vrms vm` changes in a CIB, as a list that is either applied or printed.
 *
 * No I/O but to the stream that is given.  Texts are borrowed.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_DELTA_H
#define VRMS_CLI_DOMAIN_DELTA_H

#include <stdio.h>

#include "pacemaker/cib.h"
#include "pacemaker/cib_hold.h"

/* Ids of what is written; the resource's id follows. */
#define VRMS_DELTA_ANY_PREFIX    "vrms-any-"
#define VRMS_DELTA_ONLY_PREFIX   "vrms-only-"
#define VRMS_DELTA_PREFER_PREFIX "vrms-prefer-"
#define VRMS_DELTA_WITH_PREFIX   "vrms-with-"

#define VRMS_DELTA_MONITOR_INTERVAL "10s"

enum { VRMS_DELTA_ID_BYTES = 64, VRMS_DELTA_LONG_ID_BYTES = 640 };

enum vrms_delta_kind {
	VRMS_DELTA_CREATE,  /* a VirtualMachine; rows of the next four kinds follow in that order */
	VRMS_DELTA_PARAM,   /* name=value */
	VRMS_DELTA_TIMEOUT, /* of the operation `name` */
	VRMS_DELTA_META,    /* name=value */
	VRMS_DELTA_SIZE,    /* utilization, name=value */
	VRMS_DELTA_DELETE,  /* with everything that names the resource */
	/* In maintenance, whatever its own meta attributes say.  A hold with an end names the VM's
	 * host in `name` (pacemaker/cib_hold.h). */
	VRMS_DELTA_HOLD,
	VRMS_DELTA_UNHOLD,
	VRMS_DELTA_OFF, /* runs nowhere until the date */
	VRMS_DELTA_UNOFF,
	VRMS_DELTA_MOVE, /* runs on the node `name` until the date: placement/io/cib_moves.h */
	VRMS_DELTA_UNMOVE,
	VRMS_DELTA_ONLY,   /* runs on no node but those in `name`, between commas */
	VRMS_DELTA_PREFER, /* likes the node `name` (NULL: each) by the score `value` */
	VRMS_DELTA_UNPREFER,
	VRMS_DELTA_WITH, /* colocation with the resource `name` by the score `value` */
};

struct vrms_delta {
	enum vrms_delta_kind kind;
	const char *resource, *name, *value;
	const char *until; /* ISO 8601 with zone */
};

struct vrms_deltas {
	struct vrms_delta *rows;
	size_t count;
	const char
	    *mover; /* the node that vouches for its move (cli/planning/move_owner.h), or NULL */
};

void vrms_deltas_add(struct vrms_deltas *deltas, struct vrms_delta delta);
#define VRMS_DELTA(deltas, kind, ...) \
	vrms_deltas_add(deltas, (struct vrms_delta){VRMS_DELTA_##kind, __VA_ARGS__})
void vrms_deltas_done(struct vrms_deltas *deltas); /* leaves an empty list */

/* ret_after: the CIB with the changes, to be freed; NULL when it says so already.
 * Returns 0, -ENOENT (no such resource), -EEXIST (a new id is taken), -EINVAL or -ENOMEM. */
VRMS_MUST_CHECK int vrms_deltas_apply(const struct vrms_deltas *deltas, const char *before,
				      char **ret_after, struct vrms_error *error);

/* The same as lines for a shell, by crm or by pcs. */
void vrms_deltas_print(const struct vrms_deltas *deltas, bool for_pcs, FILE *out);

/* The hold or constraint with one of the prefixes above that a resource has, or NULL. */
const xmlNode *vrms_delta_find(const struct vrms_cib *cib, const char *prefix,
			       const char *resource);

/* May the text be a value in a CIB?  Behind a character that is not ASCII Pacemaker 2.1.5 escapes
 * nothing (crm_xml_escape()), and would write XML that it cannot read again. */
bool vrms_delta_is_storable(const char *text);

/* The resource id for a VM's name: the name where crm, pcs and the schema all take it, else its
 * plain letters and a hash of the whole. */
void vrms_delta_id_of(const char *name, char ret_id[VRMS_DELTA_ID_BYTES]);

#endif
