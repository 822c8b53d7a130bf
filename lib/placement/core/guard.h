/* guard.h - checks that some moves do not make the cluster less able to survive a loss.
 *
 * A rebalancing by measured load could otherwise fill the capacity that a fail-over needs.  The
 * guard considers the same losses as a plan: that of each node and, in a cluster of up to 100
 * nodes, that of any two.  The module is pure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PLACEMENT_CORE_GUARD_H
#define VRMS_PLACEMENT_CORE_GUARD_H

#include "placement/core/planner.h"

/* Plans all those losses for the planner's current state.  The caller frees the result. */
struct vrms_failover *vrms_guard_new(const struct vrms_planner *planner);

/* Compares the planner's current state with `before`.  Returns false if a loss that left no VM down
 * would now do so.  It also returns false if such a loss would now need live migrations to free
 * capacity, because Pacemaker does not make those by itself. */
bool vrms_guard_holds(const struct vrms_planner *planner, const struct vrms_failover *before);

#endif
