/* cib_start_order.h - reads from the CIB which VM starts after which.
 *
 * A VM waits for the resources that its parameter "after" names (agents/vm/vm_order.h).  The order
 * also follows Pacemaker's own ordering constraints and groups, because a circle through any of
 * them keeps Pacemaker from starting the resources in it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_START_ORDER_H
#define VRMS_PACEMAKER_CIB_START_ORDER_H

#include "pacemaker/cib.h"

/* Returns the parameter "after" of a resource of ocf:vrms:VirtualMachine, and otherwise "". */
const char *vrms_cib_after(const struct vrms_cib *cib, int resource);

/* Returns the next VM of such a list and moves *rest behind it, or returns VRMS_CIB_NONE at the
 * end.  Words that name no VM of the cluster are skipped. */
int vrms_cib_next_awaited(const struct vrms_cib *cib, const char **rest);

/* Returns an array that says for each resource whether this one starts after it, directly or
 * through other resources, or NULL for lack of memory.  The caller frees it. */
bool *vrms_cib_earlier(const struct vrms_cib *cib, int resource);

/* Returns 1 when the resource starts after `first`, directly or through other resources, 0 when it
 * does not, or -ENOMEM.  A resource starts after itself only in a circle. */
int vrms_cib_starts_after(const struct vrms_cib *cib, int resource, int first);

/* Lists all VMs so that each stands behind those that it starts after, and otherwise in the order
 * of the CIB.  A circle is cut at one place.  The caller frees *ret_vms.
 * Returns the number of VMs, or -ENOMEM. */
int vrms_cib_start_order(const struct vrms_cib *cib, int **ret_vms);

#endif
