/* cib_import.h - declares what the files of the CIB importer share.
 *
 * The importer translates Pacemaker's nodes, resources and constraints into a draft of the
 * planner's model (draft.h).  Only VMs become part of the model, but they depend on other
 * resources.  So the importer also records for every resource on which nodes it may run.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PLACEMENT_IO_CIB_IMPORT_H
#define VRMS_PLACEMENT_IO_CIB_IMPORT_H

#include "pacemaker/cib.h"
#include "placement/io/draft.h"

/* The flags of a top-level resource on one node. */
enum {
	VRMS_LOCATION_WANTED = 1,    /* a location constraint has a score of 0 or more here */
	VRMS_LOCATION_EXCLUSIVE = 2, /* resource-discovery=exclusive, which bans all other nodes */
	VRMS_LOCATION_BANNED = 4,    /* the resource can never run here */
	VRMS_LOCATION_UNPROMOTED = 8 /* the resource can never be promoted here */
};

struct vrms_cib_import {
	const struct vrms_cib *cib;
	struct vrms_draft *draft;
	struct vrms_error *error;
	int *node_index; /* [node] its index in the draft; -1 if it cannot host VMs */
	int *vm;         /* [resource] the draft's VM that it is or belongs to, or -1 */
	uint8_t *flags;  /* [resource][node of the draft] VRMS_LOCATION_* */
};

static inline uint8_t *vrms_cib_flags(const struct vrms_cib_import *import, int resource,
				      int node_index)
{
	size_t row = (size_t)vrms_cib_resource(import->cib, resource)->top;

	return &import->flags[row * (size_t)import->draft->node_count + (size_t)node_index];
}

/* Turns the location constraints into rules and flags. */
VRMS_MUST_CHECK int vrms_cib_read_locations(const struct vrms_cib_import *import);

/* Turns the colocations between VMs into rules. */
VRMS_MUST_CHECK int vrms_cib_read_colocations(const struct vrms_cib_import *import);

/* Bans VMs from the nodes on which they, or the resources that they depend on, cannot run.  It has
 * to run after the other two, because it ends by removing VMs and rules from the draft. */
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

/* Reads the score of a constraint, a set or a rule, which is 0 when there is none.  An error text
 * names the line. */
VRMS_MUST_CHECK int vrms_cib_read_score(const struct vrms_cib_import *import,
					const xmlNode *element, int64_t *ret_score);

#endif
