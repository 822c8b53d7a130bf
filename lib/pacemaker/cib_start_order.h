/* cib_start_order.h - reads from the CIB which VM starts after which.
 *
 * The start order is kept in the ordering constraints whose ids begin with VRMS_CIB_AFTER_PREFIX.
 * The guest in "then" waits for the VM in "first" (agents/vm/guest/order.h).  The rest of the id
 * means nothing, because "crm configure rename" changes only these two attributes.  Release 0.3
 * reads the parameter "after" instead, so a guest also waits for the VMs in that list.
 *
 * Other ordering constraints and groups make no guest wait.  The searches follow them too, because
 * a circle through any of them keeps Pacemaker from starting the resources in it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_START_ORDER_H
#define VRMS_PACEMAKER_CIB_START_ORDER_H

#include "pacemaker/cib.h"

#define VRMS_CIB_AFTER_PREFIX "vrms-after-"

/* These are settings for vrms_cib_vm_setting(). */
#define VRMS_CIB_AFTER         "vrms-after"
#define VRMS_CIB_READY         "vrms-ready"
#define VRMS_CIB_READY_TIMEOUT "vrms-ready_timeout"

/* Returns the list "after" of a resource of ocf:vrms:VirtualMachine, and otherwise "". */
const char *vrms_cib_after_list(const struct vrms_cib *cib, int resource);

/* Returns whether the ordering constraint makes the resource's guest wait. */
bool vrms_cib_holds_back(const struct vrms_cib *cib, const xmlNode *order, int resource);

/* Returns the next VM behind `previous` for which the resource's guest waits.  VRMS_CIB_NONE both
 * begins and ends the iteration, and as the resource it waits for no VM. */
int vrms_cib_next_awaited(const struct vrms_cib *cib, int resource, int previous);

#define VRMS_EACH_AWAITED(first, cib, resource) \
	for (int first = VRMS_CIB_NONE; (first = vrms_cib_next_awaited(cib, resource, first)) >= 0;)

static inline bool vrms_cib_awaits_any(const struct vrms_cib *cib, int resource)
{
	return vrms_cib_next_awaited(cib, resource, VRMS_CIB_NONE) >= 0;
}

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
