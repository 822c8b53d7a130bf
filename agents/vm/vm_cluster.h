/* vm_cluster.h - reaches the CIB, and polls the state of the nodes there while migrate_to runs.
 *
 * Pacemaker begins no new transition while an action is under way, so a migration has to find out
 * by itself that a fence or a shutdown is waiting for it.  cibadmin is the source because it also
 * works without vrmsd and under pacemaker_remote.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_VM_CLUSTER_H
#define VRMS_AGENTS_VM_VM_CLUSTER_H

#include <libxml/tree.h>

#include "agents/vm/vm.h"

enum { VRMS_VM_NODE_BYTES = 256, VRMS_VM_DATE_BYTES = 32 };

/* Returns how long a cibadmin may take whose result the action needs. */
int64_t vrms_vm_cluster_limit_ms(const struct vrms_vm *vm);

/* Runs vrms_cibadmin_query() for the selected elements without their children, or for the whole
 * CIB if xpath is NULL. */
VRMS_MUST_CHECK int vrms_vm_cluster_query(const struct vrms_vm *vm, const char *xpath,
					  int64_t timeout_ms, struct vrms_child_result *answer,
					  struct vrms_error *error);

/* Updates or creates an element of the status section.  vm_cib_status.c says why cibadmin cannot.
 */
VRMS_MUST_CHECK int vrms_vm_cluster_modify(const struct vrms_vm *vm, const char *xml,
					   struct vrms_error *error);

/* Deletes the element of the status section that the XPath selects, if there is one. */
VRMS_MUST_CHECK int vrms_vm_cluster_delete(const struct vrms_vm *vm, const char *xpath,
					   struct vrms_error *error);

struct vrms_vm_cluster {
	xmlDoc *first; /* the first answer, with which later ones are compared; NULL: none yet */

	/* The results of the last query that was answered. */
	char lost_node[VRMS_VM_NODE_BYTES]; /* online at first and lost since; "": none */
	bool is_target_fenced;              /* since Pacemaker has planned the migration */
	bool is_everybody_leaving;
	bool has_move_constraint;          /* a command of vrms has asked for this migration */
	bool is_automatic;                 /* that command is the balancer */
	char hold_end[VRMS_VM_DATE_BYTES]; /* of the resource's hold (vm_hold.h); "": it has none */
};

/* Queries the CIB.  When Pacemaker does not answer, the results stay as they were.
 *
 * A node that shuts down cleanly is not lost, and neither is any node while this partition has no
 * quorum: no fence is waiting then. */
void vrms_vm_cluster_poll(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster);

/* Reads the whole CIB.  Returns NULL when the VM may be held now, or why not (vm_obstacle.h). */
const char *vrms_vm_cluster_obstacle(const struct vrms_vm *vm);

void vrms_vm_cluster_done(struct vrms_vm_cluster *cluster); /* accepts a zeroed one */

#endif
