/* cib_write.h - the fail-over lists in Pacemaker's own language.
 *
 * One location constraint per host and rank, with a resource set of the VMs that
 * have it there, all with ids that begin with VRMS_CIB_PREFIX and listed in one
 * tag.  The ranks score 3, 2, 1 and 0.  A VM's own host shares the rank of its first fail-over
 * host, and Pacemaker leaves a resource where it runs when positive scores are equal
 * (assign_best_node() in 2.1.5 and 3.0.0).  doc/internals/cluster.md gives the reasons.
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

enum { VRMS_CIB_TOP_SCORE = 3 }; /* the score of the first rank */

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
 * It also makes the settings of cib_settings.h, which clear reverts.  Only Pacemaker's scheduler
 * can say whether a running VM would move or stop because of the change.
 * lists: NULL with config->clear.
 * ret_text: the CIB with the changes, to be freed; NULL when nothing has to change.
 */
VRMS_MUST_CHECK int vrms_cib_write(const char *cib_text, const struct vrms_model *model,
				   const struct vrms_failover *lists,
				   const struct vrms_cib_write_config *config, char **ret_text,
				   struct vrms_error *error);

/* Reads the lists in a CIB's <constraints>, to be judged by vrms_keep_judge().  It orders the
 * hosts by their scores, which also fits the 80, 70 and 60 of releases up to 0.3, and leaves out
 * the VM's present host and those from which it is banned.
 *
 * lists: VRMS_LIST_MAX nodes for each VM of the model; VRMS_NODE_NONE behind the last.
 */
void vrms_cib_look_at_lists(const xmlNode *constraints, const struct vrms_model *model, int *lists);

/* Returns a new array with the highest score of each VM's list.  That is at most the VM's
 * stickiness, so that an outdated list does not draw back a VM that has moved.  A VM without
 * stickiness gets 1 if it prefers its host, and otherwise 0. */
int *vrms_cib_top_scores(const struct vrms_cib *cib, const struct vrms_model *model);

/* Returns whether a list also names the VM's own host.  With symmetric-cluster=false it does not,
 * because it would still allow that host after the admin has withdrawn it. */
bool vrms_cib_lists_own_host(const struct vrms_cib *cib);

/* Returns false if a list's scores do not fit the VM's present host or stickiness. */
bool vrms_cib_scores_fit(const struct vrms_cib *cib, const struct vrms_model *model);

#endif
