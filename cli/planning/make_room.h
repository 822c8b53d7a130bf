/* make_room.h - frees capacity for VMs that are down.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_MAKE_ROOM_H
#define VRMS_CLI_PLANNING_MAKE_ROOM_H

#include "cli/planning/relocate.h"

/* VMs that run nowhere, and survivors that have to move for them; not those that Pacemaker has been
 * seen not to start, whatever room there is.
 */
int vrms_make_room_decide(struct vrms_planning *planning,
			  const struct vrms_planning_options *options, struct vrms_error *error);

/* Describes the relocation that carries these decisions out. */
struct vrms_relocation vrms_make_room_relocation(const struct vrms_planning_options *options);

/* Would live migrations that make room let more VMs run in this cluster, as Pacemaker sees it?
 *
 * where: [vm] of the model where each is then; untouched when they would not.
 * fixed: gets the names of VMs that do not start or move whatever is done.
 * Returns how many VMs move for it, or 0.
 */
int vrms_make_room_simulate(const char *cib, const struct vrms_model *model, int *where,
			    json_t *fixed);

#endif
