/* view.h - what Pacemaker says runs where, read from crm_mon's XML.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_NODE_VIEW_H
#define VRMS_LAB_NODE_VIEW_H

#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"
#include "lab/node/lab.h"

enum { VRMS_LAB_VIEW_NAME_SIZE = 64 };

struct vrms_lab_resource {
	char name[VRMS_LAB_VIEW_NAME_SIZE];
	char agent[VRMS_LAB_VIEW_NAME_SIZE];   /* "ocf:vrms:VirtualMachine" */
	char role[VRMS_LAB_VIEW_NAME_SIZE];    /* "Started", "Stopped" ... */
	char pending[VRMS_LAB_VIEW_NAME_SIZE]; /* "Starting", "Migrating" ...; "" */
	char node[VRMS_LAB_VIEW_NAME_SIZE];    /* the first it runs on; "" */
	int node_count;                        /* on how many it runs */
	bool failed, blocked;
	bool is_unwanted; /* An admin has stopped it or has taken it out of Pacemaker's hands. */
};

struct vrms_lab_member {
	bool is_known; /* Pacemaker has heard of it */
	bool is_online;
	bool is_pending; /* online, but still joining */
	bool is_standby;
	bool is_unclean;
	bool is_dc;
};

struct vrms_lab_view {
	struct vrms_lab_resource *resources; /* those outside groups and clones */
	size_t count;
	bool has_members;                                   /* false while Pacemaker starts */
	struct vrms_lab_member members[VRMS_LAB_NODES_MAX]; /* by the index of the node */
};

/* Reads the output of crm_mon --output-as=xml.
 *
 * Returns 0 or -EINVAL (not such a text); *ret_view must be released by _done().
 */
VRMS_MUST_CHECK int vrms_lab_view_parse(const char *text, const char *prefix,
					struct vrms_lab_view *ret_view, struct vrms_error *error);
void vrms_lab_view_done(struct vrms_lab_view *view); /* accepts a zeroed one */

/* NULL when there is no such resource. */
const struct vrms_lab_resource *vrms_lab_view_find(const struct vrms_lab_view *view,
						   const char *name);

/* Returns true unless an admin has removed, stopped or unmanaged the resource, or has put all hosts
 * that are online into standby, as "vrms site off" does. */
bool vrms_lab_view_should_run(const struct vrms_lab_view *view, const char *name);

/* Is it one of the two agents for virtual machines? */
bool vrms_lab_resource_is_vm(const struct vrms_lab_resource *resource);

/* Runs on exactly one node, has not failed and nothing is under way. */
bool vrms_lab_resource_is_settled(const struct vrms_lab_resource *resource);

/* Asks Pacemaker on a node.  -ENOTCONN: it does not answer there (yet). */
VRMS_MUST_CHECK int vrms_lab_members_read(const struct vrms_lab *lab, int index,
					  struct vrms_lab_member members[VRMS_LAB_NODES_MAX],
					  struct vrms_error *error);

/* "online", "pending", "unclean", ... for people. */
const char *vrms_lab_member_name(const struct vrms_lab_member *member);

#endif
