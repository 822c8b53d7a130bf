/* cib_import.h - the inside of the importer of a CIB: what Pacemaker knows becomes a draft.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PLACEMENT_IO_CIB_IMPORT_H
#define VRMS_PLACEMENT_IO_CIB_IMPORT_H

#include "pacemaker/cib.h"
#include "placement/io/draft.h"

/* What is known of a resource on a host, for all resources that are not in a group or clone. */
enum {
	VRMS_LOCATION_WANTED = 1,    /* a location speaks for it */
	VRMS_LOCATION_EXCLUSIVE = 2, /* looked for there; with any of these, nowhere else */
	VRMS_LOCATION_BANNED = 4,    /* never runs there */
	VRMS_LOCATION_UNPROMOTED = 8 /* is never promoted there */
};

struct vrms_cib_import {
	const struct vrms_cib *cib;
	struct vrms_draft *draft;
	struct vrms_error *error;
	int *node_index; /* [node] index among the draft's nodes; -1: no host for VMs */
	int *vm;         /* [resource] index of the draft's VM that it is or belongs to; -1: none */
	uint8_t *flags;  /* [resource][node of the draft] bits */
};

static inline uint8_t *vrms_cib_flags(const struct vrms_cib_import *import, int resource,
				      int node_index)
{
	size_t row = (size_t)vrms_cib_resource(import->cib, resource)->top;

	return &import->flags[row * (size_t)import->draft->node_count + (size_t)node_index];
}

/* cib_locations.c: location constraints become rules. */
VRMS_MUST_CHECK int vrms_cib_read_locations(const struct vrms_cib_import *import);

/* cib_colocations.c: colocations of VMs become rules. */
VRMS_MUST_CHECK int vrms_cib_read_colocations(const struct vrms_cib_import *import);

/* cib_needs.c: bars VMs from the hosts where they, or what they need, cannot run. */
VRMS_MUST_CHECK int vrms_cib_read_dependencies(const struct vrms_cib_import *import);

/* Appends a rule with the constraint's id and line.  It has no VMs and no nodes yet. */
struct vrms_draft_rule *vrms_cib_add_rule(const struct vrms_cib_import *import,
					  const xmlNode *constraint, enum vrms_rule_kind kind);

/* Removes the rule that was appended last.  That is not necessary for a rule with too few VMs,
 * because vrms_cib_read_dependencies() removes all of those at its end. */
void vrms_cib_drop_rule(const struct vrms_cib_import *import);

/* Adds the resource's VM to a list, unless it has none or that VM is listed already. */
void vrms_cib_add_vm(const struct vrms_cib_import *import, struct vrms_draft_list *list,
		     int resource);

/* Whether a role, which may be NULL, is the promoted one under its new or its old name. */
bool vrms_cib_is_promoted_role(const char *role);

/* Score of a constraint, a set or a rule; 0 when it has none.  Errors name the line. */
VRMS_MUST_CHECK int vrms_cib_read_score(const struct vrms_cib_import *import,
					const xmlNode *element, int64_t *ret_score);

#endif
