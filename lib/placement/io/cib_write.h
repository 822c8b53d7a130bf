/* cib_write.h - the fail-over lists in Pacemaker's own language.
 *
 * One location constraint per host and rank, with a resource set of the VMs that
 * have it there, all with ids that begin with VRMS_CIB_PREFIX and listed in one
 * tag.  Ranks score 80, 70, 60 ...: less than resource-stickiness, so that nothing
 * running moves because of them, and less than any preference of weight.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PLACEMENT_IO_CIB_WRITE_H
#define VRMS_PLACEMENT_IO_CIB_WRITE_H

#include <libxml/tree.h>

#include "pacemaker/cib_allowed.h"
#include "placement/core/planner.h"

/* Everything that this program writes into a CIB has an id that begins like this. */
#define VRMS_CIB_PREFIX VRMS_CIB_LIST_PREFIX

enum { VRMS_CIB_SCORE_STEP = 10 }; /* between ranks */

struct vrms_cib_write_config {
	/* VMs are probed and may run on their host and the hosts of their list only: the
	 * scheduler's time and the size of the CIB grow with VMs times hosts that are looked
	 * at (resource-discovery="exclusive"); see cib_exclusive.h.
	 */
	bool exclusive;
	bool clear;         /* only take out what was written before */
	bool count_nothing; /* leave placement-strategy as it is: Pacemaker does not count sizes */
	bool keep_sticky;   /* with clear: the default of resource-stickiness stays */
};

/* Returns whether counting sizes would cost Pacemaker's scheduler more time than all else.  It
 * orders the start of each VM after a step on each host, even a banned one, and searches a list of
 * all VMs each time (pcmk__create_utilization_constraints() and order_actions() in 2.1.5). */
static inline bool vrms_cib_is_too_large_for_sizes(int64_t hosts, int64_t vms)
{
	return hosts * vms * vms > 64000000;
}

/* Makes the CIB say what the lists say; what is there already and right stays untouched.
 *
 * Also sets placement-strategy to "utilization", and resource-stickiness to 1000 where
 * rsc_defaults says nothing; clear puts back what was there.  Whether a VM that runs would move or
 * stop because of it only Pacemaker's scheduler can say.
 * lists: NULL with config->clear.
 * ret_text: the CIB with the changes, to be freed; NULL when nothing has to change.
 */
VRMS_MUST_CHECK int vrms_cib_write(const char *cib_text, const struct vrms_model *model,
				   const struct vrms_failover *lists,
				   const struct vrms_cib_write_config *config, char **ret_text,
				   struct vrms_error *error);

/* Reads the lists in a CIB's <constraints>, to be judged by vrms_keep_judge().
 *
 * lists: VRMS_LIST_MAX nodes for each VM of the model; VRMS_NODE_NONE behind the last.
 */
void vrms_cib_look_at_lists(const xmlNode *constraints, const struct vrms_model *model, int *lists);

#endif
