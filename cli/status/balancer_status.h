/* balancer_status.h - the balancer's state as the hosts report it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_BALANCER_STATUS_H
#define VRMS_CLI_STATUS_BALANCER_STATUS_H

#include "cli/status/overview.h"
#include "cluster/balancer.h"

/* Returns the settings with the further members that vrms-balancer(8) lists, or NULL if the
 * overview has no CIB. */
json_t *vrms_balancer_status(const struct vrms_overview *overview, int64_t now_s);

/* Returns whether the host's answer comes from a vrmsd that has the balancer and measures load. */
bool vrms_balancer_is_measured(const json_t *answer);

#endif
