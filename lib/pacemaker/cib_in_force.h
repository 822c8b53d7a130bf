/* cib_in_force.h - finds the element of the CIB from which a setting has its present value.
 *
 * pacemaker/cib.h returns the values.  The element is needed to tell an admin what to remove.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_IN_FORCE_H
#define VRMS_PACEMAKER_CIB_IN_FORCE_H

#include "pacemaker/cib.h"

/* Returns the <nvpair> that takes precedence among the sets called `sets` of the resource, its
 * template, its group or clone, and rsc_defaults; or NULL.  Rules are evaluated for the node.  The
 * resource and the node may be VRMS_CIB_NONE. */
const xmlNode *vrms_cib_resource_pair(const struct vrms_cib *cib, int resource, int node,
				      const char *sets, const char *name);

/* Returns the <nvpair> of a node attribute, or NULL.  A transient attribute takes precedence over a
 * permanent one (unpack_transient_attributes() in lib/pengine/unpack.c). */
const xmlNode *vrms_cib_node_pair(const struct vrms_cib *cib, const struct vrms_cib_node *node,
				  const char *name);

/* Returns the location constraint with the highest positive score (sign 1) or the lowest negative
 * score (sign -1) for the resource on the node, or NULL.  The fail-over lists do not count. */
const xmlNode *vrms_cib_strongest_location(const struct vrms_cib *cib, int resource, int node,
					   int sign);

/* Returns whether a <date_expression> holds at `now`, in seconds since 1970. */
bool vrms_cib_date_holds(const xmlNode *expression, int64_t now);

#endif
