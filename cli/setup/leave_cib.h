/* leave_cib.h - the changes that take VRMS out of a CIB.  Each tells `said` what it does, by lines.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SETUP_LEAVE_CIB_H
#define VRMS_CLI_SETUP_LEAVE_CIB_H

#include <jansson.h>
#include <stdio.h>

#include "pacemaker/cib_edit.h"

/* The id of the pair that sets maintenance-mode: by it a command that was cut off is taken up. */
#define VRMS_LEAVE_PAUSE_ID "vrms-leave-maintenance"

/* Returns 0 or a negative errno; edit->changed stays false when there is nothing to do. */
typedef int vrms_leave_change(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error);

/* Devices of fence_vrms_verdict go, out of all fencing levels and constraints, too. */
vrms_leave_change vrms_leave_verdicts;

/* Fail-over lists, moves, NodeHealth and attributes go.  The plan's stickiness stays. */
vrms_leave_change vrms_leave_placement;

/* Sets maintenance-mode when VMs have our agent.  -EBUSY: somebody else has set it. */
vrms_leave_change vrms_leave_pause;

/* VMs get ocf:heartbeat:VirtualDomain, and the parameters that it knows. */
vrms_leave_change vrms_leave_agents;

/* Undoes vrms_leave_pause(). */
vrms_leave_change vrms_leave_resume;

/* Names the resources that only the admin can replace; returns how many there are. */
int vrms_leave_list_remaining(const struct vrms_cib_edit *edit, FILE *out);

/* Takes an element out, with what it leaves empty, and with all that refers to it. */
void vrms_leave_drop(struct vrms_cib_edit *edit, xmlNode *element);

/* The levels of "vrms setup" go, once they have lost their second opinions.  They stay beside a
 * level that the admin has added: a host with levels is fenced by no other device. */
bool vrms_leave_levels(struct vrms_cib_edit *edit);
#define VRMS_LEAVE_LEVELS_STEP "remove the fencing levels that vrms setup has added"

/* Replaces the configuration with that of another CIB.  Returns 0 or -EINVAL. */
VRMS_MUST_CHECK int vrms_leave_replace(struct vrms_cib_edit *edit, const char *cib,
				       struct vrms_error *error);

/* What Pacemaker's scheduler would do next, by `cib`, to the resources that `edit` has, fence
 * devices apart: [{action: "stop", text: "stop web"}].  Errors: cli/planning/scheduler.h. */
VRMS_MUST_CHECK int vrms_leave_simulate(const struct vrms_cib_edit *edit, const char *cib,
					json_t **ret_actions, struct vrms_error *error);

/* The element of the configuration with that id, or NULL. */
xmlNode *vrms_leave_find(const struct vrms_cib_edit *edit, const char *id);

#endif
