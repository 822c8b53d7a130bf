/* cib_allowed.h - finds out on which nodes the constraints allow a resource.
 *
 * Source: Pacemaker Explained, "Deciding Which Nodes a Resource Can Run On" and "Placing Resources
 * Relative to other Resources".
 *
 * The fail-over lists of "vrms plan" follow from the other constraints and change with each move.
 * So they count only for the question where a resource is probed.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_ALLOWED_H
#define VRMS_PACEMAKER_CIB_ALLOWED_H

#include <regex.h>

#include "pacemaker/cib.h"

#define VRMS_CIB_LIST_PREFIX "vrms-plan-" /* of the ids of those lists' constraints */

/* Returns the sum of the scores that location constraints give the resource and its group or clone
 * on the node at this moment.  It is -VRMS_CIB_INFINITY for a node that symmetric-cluster=false or
 * resource-discovery=exclusive leaves out. */
int64_t vrms_cib_location_score(const struct vrms_cib *cib, int resource, int node);

/* Returns false if the resource can never run on the node, because it is banned there, or a
 * resource is banned that it must run with.  A ban that depends on the date does not count, and
 * neither does the state of the node or a ban for its sickness. */
bool vrms_cib_may_run(const struct vrms_cib *cib, int resource, int node);

/* Returns true if the state of the node lets Pacemaker start resources on it. */
bool vrms_cib_takes_resources(const struct vrms_cib_node *node);

/* Returns true if Pacemaker probes the resource on the node when it has no history there. */
bool vrms_cib_is_discovered(const struct vrms_cib *cib, int resource, int node);

/* Returns true if exclusive fail-over lists confine the resource to some of the hosts. */
bool vrms_cib_is_confined(const struct vrms_cib *cib, int resource);

/* Returns the score that node-health-strategy gives all resources on the node. */
int64_t vrms_cib_health_score(const struct vrms_cib *cib, int node);

/* Returns true if the cluster has VMs and none of them may run on the node. */
bool vrms_cib_only_votes(const struct vrms_cib *cib, int node);

/* Compiles the rsc-pattern of a constraint, without its leading '!'.  Returns 0, or -EINVAL if the
 * pattern is malformed or would need too much memory.  The caller calls regfree() after success. */
VRMS_MUST_CHECK int vrms_cib_pattern_compile(const char *pattern, regex_t *ret_expression);

/* Returns true if an rsc-pattern, which may be NULL, selects the resource or what is around it. */
bool vrms_cib_pattern_covers(const struct vrms_cib *cib, const char *pattern, int resource);

#endif
