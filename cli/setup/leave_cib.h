/* leave_cib.h - the edits that remove VRMS from a CIB while its VMs keep running.
 *
 * "vrms leave" applies them one after the other, and "vrms setup --undo" uses some of them.  Each
 * edit describes its changes on the stream `out`, one on a line.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SETUP_LEAVE_CIB_H
#define VRMS_CLI_SETUP_LEAVE_CIB_H

#include <jansson.h>
#include <stdio.h>

#include "pacemaker/cib_edit.h"
#include "pacemaker/effects.h"

/* The id of the nvpair with which "vrms leave" sets maintenance-mode.  By this id a new run
 * recognizes and continues an interrupted one. */
#define VRMS_LEAVE_PAUSE_ID "vrms-leave-maintenance"

/* Returns 0 or a negative errno; edit->changed stays false when there is nothing to do. */
typedef int vrms_leave_change(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error);

/* Removes the fence_vrms_verdict devices, also from all fencing levels and constraints. */
vrms_leave_change vrms_leave_verdicts;

/* Removes the fail-over lists, move constraints, NodeHealth resources and VRMS's attributes.  The
 * stickiness that the plan has set stays. */
vrms_leave_change vrms_leave_placement;

/* Sets maintenance-mode.  Returns -EBUSY if somebody else has set it, or if Pacemaker would act
 * differently after it has forgotten its history and probed all resources anew. */
vrms_leave_change vrms_leave_begin_maintenance;

/* Does the same if any VM uses our agent. */
vrms_leave_change vrms_leave_pause;

/* Returns true if the CIB, which may be NULL, has the nvpair of those functions. */
bool vrms_leave_is_paused(const char *cib);

/* Returns -EBUSY unless their maintenance-mode is in force. */
VRMS_MUST_CHECK int vrms_leave_check_paused(const struct vrms_cib_edit *edit,
					    struct vrms_error *error);

/* Changes the VMs' agent to ocf:heartbeat:VirtualDomain and translates the parameters for it. */
vrms_leave_change vrms_leave_agents;

/* Does the same for one primitive or template. */
void vrms_leave_agent(struct vrms_cib_edit *edit, xmlNode *element, FILE *out);

/* Undoes vrms_leave_pause(). */
vrms_leave_change vrms_leave_resume;

struct vrms_leave_step {
	vrms_leave_change *change;
	bool probes_first; /* Pacemaker must first probe the VMs with their new agent */
};

/* Applies the steps to the running cluster, each when Pacemaker is idle, and prints them (leave.c).
 * Returns -EBUSY before a step after which Pacemaker would do more than migrate resources.
 * *ret_is_paused says, also after a failure, whether the steps have left maintenance-mode on. */
VRMS_MUST_CHECK int vrms_leave_take_steps(const struct vrms_leave_step *steps, size_t count,
					  bool *ret_is_paused, struct vrms_error *error);

/* Lists the resources that only the administrator can replace, and returns their number. */
int vrms_leave_list_remaining(const struct vrms_cib_edit *edit, FILE *out);

/* Removes an element, the parents that would be left empty, and everything that refers to it. */
void vrms_leave_drop(struct vrms_cib_edit *edit, xmlNode *element);

/* Removes the fencing levels of "vrms setup" that have lost their second opinion.  They stay if the
 * administrator has added a level for the same host, because Pacemaker uses no device outside the
 * levels of a host that has any.  Returns true if a level was removed. */
bool vrms_leave_levels(struct vrms_cib_edit *edit);
#define VRMS_LEAVE_LEVELS_STEP "remove the fencing levels that vrms setup has added"

/* Replaces the configuration with that of another CIB.  Returns 0 or -EINVAL. */
VRMS_MUST_CHECK int vrms_leave_replace(struct vrms_cib_edit *edit, const char *cib,
				       struct vrms_error *error);

/* Allows the actions on fence devices, deleted resources and connections to guest nodes, and a
 * start that is blocked, because it does not happen. */
bool vrms_leave_is_negligible(void *context, const struct vrms_action *action);

/* Returns the element of the configuration with that id, or NULL. */
xmlNode *vrms_leave_find(const struct vrms_cib_edit *edit, const char *id);

#endif
