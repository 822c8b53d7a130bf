/* make_room.h - frees capacity by live migrations for VMs that are down.
 *
 * Pacemaker starts a VM only where it fits, and does not move other VMs to make it fit.  This
 * module plans such migrations, and checks in a dry run that more VMs would really run afterwards.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_MAKE_ROOM_H
#define VRMS_CLI_PLANNING_MAKE_ROOM_H

#include "cli/planning/relocate.h"

/* Plans hosts for the VMs that are down, and the migrations that this takes, in planning->outcome.
 * It skips the VMs in options->fixed, which Pacemaker was seen not to start even with enough
 * capacity.  Always returns 0. */
int vrms_make_room_decide(struct vrms_planning *planning,
			  const struct vrms_planning_options *options, struct vrms_error *error);

/* Describes the relocation that carries these decisions out. */
struct vrms_relocation vrms_make_room_relocation(const struct vrms_planning_options *options);

/* Simulates the migrations in the cluster of `cib`.  If more VMs run afterwards, it sets where[vm]
 * to the node of each VM of the model and returns the number of VMs that have moved.  Otherwise it
 * returns 0 and leaves `where` as it is.
 *
 * `fixed` may be NULL.  It gets the names of the VMs that Pacemaker does not start or move as it is
 * told.
 */
int vrms_make_room_simulate(const char *cib, const struct vrms_model *model, int *where,
			    json_t *fixed);

#endif
