/* remote.h - the remote hosts of the simulated world.  Without any, these functions do nothing.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_WORLD_REMOTE_H
#define VRMS_SIMULATOR_WORLD_REMOTE_H

#include "simulator/world/world.h"

/* Connects the first ring to the remote hosts that are on. */
void vrms_sim_remote_begin(struct vrms_sim_world *world);
void vrms_sim_remote_free(struct vrms_sim_remotes *remotes); /* accepts NULL */

/* Is called after each event of any kind. */
void vrms_sim_remote_handle(struct vrms_sim_world *world, const struct vrms_sim_event *event);

#endif
