/* cib_exclusive.h - keeps track of the hosts to which exclusive fail-over lists confine each VM.
 *
 * With resource-discovery=exclusive, Pacemaker runs a VM only on hosts where it also probes it.
 * That matters because it erases a remote host's history whenever it connects to it anew
 * (remote_node_up() in controld_remote_ra.c).  If the VM were not probed there, Pacemaker would
 * take it for stopped and start a second copy.  So a VM never loses a host on which it may be
 * running, and it gets the target of a move for good, not only while the move lasts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PLACEMENT_IO_CIB_EXCLUSIVE_H
#define VRMS_PLACEMENT_IO_CIB_EXCLUSIVE_H

#include <jansson.h>

#include "pacemaker/cib.h"
#include "placement/core/failover.h"

/* Adds a constraint of the lists for this host, and returns its empty resource set.  The rank -1
 * allows the host with the score 0. */
xmlNode *vrms_cib_add_rank(xmlNode *constraints, const char *host, int rank, bool is_exclusive);

/* Returns true for a constraint of the lists, except for one of the rank -1. */
bool vrms_cib_is_rank(const xmlNode *location);

/* Returns the id under which the lists name a resource: that of its group, if it has one. */
const char *vrms_cib_listed_id(const xmlNode *configuration, const char *resource);

/* Allows the host to the VM if exclusive lists confine it to others, and returns true then. */
bool vrms_cib_admit(xmlNode *constraints, const char *resource, const char *host);

/* Returns {resource: {host: true}} with the hosts that each VM needs besides its new list.
 *
 * A VM that does not run on an online host keeps all hosts that it has, and so does one that gets
 * no list.  If it is not confined yet, it stays free and is not in the result.  A stopped VM that
 * follows another one becomes free. */
json_t *vrms_cib_extra_hosts(const struct vrms_cib *cib, const struct vrms_model *model,
			     const struct vrms_failover *lists);

/* Removes the probes that found nothing from the histories of remote hosts to which the VM is not
 * confined any more.  They would pile up with each change of the lists, and slow the scheduler. */
void vrms_cib_forget_probes(xmlNode *root);

#endif
