/* explain.h - finds the reasons in a CIB why a resource does not run, and words them as messages.
 *
 * Pacemaker gives only scores, which do not tell an administrator what to change.  These functions
 * only explain; whether a resource starts is decided by Pacemaker's scheduler.  They do no I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_EXPLAIN_H
#define VRMS_CLI_DOMAIN_EXPLAIN_H

#include <jansson.h>

#include "pacemaker/cib.h"

/* Returns a new array of messages about a primitive that runs nowhere.  These are the reasons that
 * apply to all hosts or, if there are none, the reasons of each host.  The array is empty when no
 * reason is found. */
json_t *vrms_explain_not_running(const struct vrms_cib *cib, int resource);

/* Returns a new string that says why the resource cannot run on the node, or NULL. */
json_t *vrms_explain_not_on(const struct vrms_cib *cib, int resource, int node);

/* Returns whether there is a node on which nothing but a lack of capacity prevents the start. */
bool vrms_explain_lacks_capacity(const struct vrms_cib *cib, int resource);

/* Returns a new string that describes the resource's last failed operation on the node, with the
 * agent's exit reason, or NULL. */
json_t *vrms_explain_failure(const struct vrms_cib *cib, int resource, int node);

/* Returns a new string with the cause and the remedy if the VM's migration fails again and again,
 * or NULL. */
json_t *vrms_explain_failing_migration(const struct vrms_cib *cib, int resource);

/* Returns whether the resource's history on the node has the operation with this value of an
 * attribute.  The node may be VRMS_CIB_NONE. */
bool vrms_explain_has_operation(const struct vrms_cib *cib, int resource, int node,
				const char *operation, const char *attribute, const char *value);

/* Returns whether the constraint refers to the resource by its id, group, tag or template, in a
 * set, or by a pattern. */
bool vrms_explain_applies_to(const struct vrms_cib *cib, const xmlNode *constraint, int resource);

#endif
