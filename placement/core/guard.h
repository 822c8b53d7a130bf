/* guard.h - does a cluster, after some moves, still survive each loss that it survived before?
 *
 * Pure.  The losses are those that a plan looks at: of one node, and up to 100 nodes of any two.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PLACEMENT_CORE_GUARD_H
#define VRMS_PLACEMENT_CORE_GUARD_H

#include "placement/core/planner.h"

/* The answers to all losses for the cluster as the planner has it; NULL when out of memory. */
struct vrms_failover *vrms_guard_new(const struct vrms_planner *planner);

/* False when a loss that left no VM down in `before` would now, or would now need live migrations
 * that make room (which Pacemaker does not make by itself); also when memory runs out. */
bool vrms_guard_holds(const struct vrms_planner *planner, const struct vrms_failover *before);

#endif
