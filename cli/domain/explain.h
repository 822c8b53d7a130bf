/* explain.h - finds the reasons in a CIB why a resource does not run or move, and their fixes.
 *
 * Pacemaker gives only scores, which do not tell an administrator what to change.  These functions
 * only explain; whether a resource starts is decided by Pacemaker's scheduler.  They do no I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_EXPLAIN_H
#define VRMS_CLI_DOMAIN_EXPLAIN_H

#include <jansson.h>

#include "common/format.h"
#include "pacemaker/cib.h"

/* A setting or a state that is in the way, and the command that removes it.  `what` is empty when
 * nothing is in the way, and `fix` when no command helps.  The commands are those of Pacemaker and
 * VRMS, because a host may lack crm or pcs. */
struct vrms_cause {
	struct vrms_format what, fix;
};

/* Returns both parts as one message, which ends with the command. */
struct vrms_format vrms_explain_sentence(struct vrms_cause cause);

/* Names an <nvpair> and its owner as the cause of the effect. */
struct vrms_cause vrms_explain_pair(const char *effect, const xmlNode *pair);

/* These return why the host takes no VMs, and why Pacemaker does not manage the resource. */
struct vrms_cause vrms_explain_host(const struct vrms_cib *cib, int node);
struct vrms_cause vrms_explain_unmanaged(const struct vrms_cib *cib, int resource);

/* Returns the first of a running VM's attributes and constraints that keeps it off a usable host.
 * The maintenance of its own host is left to vrms_explain_host(). */
struct vrms_cause vrms_explain_no_failover(const struct vrms_cib *cib, int resource);

/* Returns whether the host has put itself into standby until its LUNs answer. */
bool vrms_explain_waits_for_storage(const struct vrms_cib *cib, int node);

/* Returns a new string that says why the scheduler has preferred this node, which may be
 * VRMS_CIB_NONE, to another one that could run the resource. */
json_t *vrms_explain_preference(const struct vrms_cib *cib, int resource, int node);

/* Turns {reason: [name, ...]} into lines such as "a, b: reason". */
void vrms_explain_add_grouped(const json_t *groups, json_t *lines);

/* Calls explain() for each host but `skipped`, and appends its reasons to `lines`.  Hosts with the
 * same reason share a line.  Returns whether every host had a reason. */
typedef json_t *vrms_explainer(const struct vrms_cib *cib, int resource, int node);
bool vrms_explain_each_host(const struct vrms_cib *cib, int resource, int skipped,
			    vrms_explainer *explain, json_t *lines);

/* Returns a new array of messages about the VMs and group members that cannot leave the node. */
json_t *vrms_explain_not_leaving(const struct vrms_cib *cib, int node);

/* Says that Pacemaker does not move the resource to the target, or off its host if `target` is
 * NULL, and why. */
struct vrms_format vrms_explain_not_moved(const struct vrms_cib *cib, const char *id,
					  const char *target);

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
