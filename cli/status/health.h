/* health.h - decides whether the cluster is healthy, and lists its problems with the commands that
 * fix them.  "vrms status" shows the result above everything else.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_HEALTH_H
#define VRMS_CLI_STATUS_HEALTH_H

#include "cli/status/overview.h"

enum { VRMS_NAMES_SHOWN = 3 }; /* in the text of a problem */

/* Adds the members survives, problems, health and verdict to a snapshot.  It also calls
 * vrms_health_find_obstacles().  *ret_blocker becomes the borrowed text of the most basic problem
 * that keeps hosts from going into maintenance, or NULL. */
void vrms_health_evaluate(json_t *status, struct vrms_overview *overview, const char **ret_blocker);

/* Completes the if_lost of each host, and sets stays_down of the VMs on a barred one.  Of the
 * snapshot it reads "votes", and "quorate" and "checkup" if they are there. */
void vrms_health_find_obstacles(const json_t *status, struct vrms_overview *overview);

/* Returns a new {text: {id, level, text, what, mend, names, blocker}}.  Hosts or VMs that have the
 * same problem share one entry.  The more basic a problem is that keeps hosts from going into
 * maintenance, the higher is its "blocker". */
json_t *vrms_health_problems(const json_t *status, const struct vrms_overview *overview);

/* Returns the percentage that the CIB needs of the smallest IPC buffer among the hosts that can
 * be the DC, or 0. */
int64_t vrms_health_buffer_pct(const struct vrms_overview *overview);

/* Returns true if no host has seen a DC schedule for longer than a large site's scheduler needs. */
bool vrms_health_is_unscheduled(const struct vrms_overview *overview);

#endif
