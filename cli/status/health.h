/* health.h - is all well?  What is not, with the command that mends it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_HEALTH_H
#define VRMS_CLI_STATUS_HEALTH_H

#include "cli/status/overview.h"

/* Adds survives, problems, health and verdict to a status, and the sentence to each host's if_lost.
 */
void vrms_health_evaluate(json_t *status, const struct vrms_overview *overview);

/* [{id, level, text, mend}], the worst first; things of a kind are one problem. */
json_t *vrms_health_problems(const json_t *status, const struct vrms_overview *overview);

#endif
