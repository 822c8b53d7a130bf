/* site_problem.h - the problem that the status shows while the site goes off or comes back.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_SITE_PROBLEM_H
#define VRMS_CLI_STATUS_SITE_PROBLEM_H

#include "cli/status/overview.h"
#include "common/format.h"

/* Returns the id of the status's problem, "site.off" or "site.waiting", and sets its text.  Returns
 * NULL while the site is on. */
const char *vrms_site_problem(const struct vrms_overview *overview, struct vrms_format *ret_text);

/* Removes the problems that are to be expected beside that one from {text: problem}. */
void vrms_site_drop_explained(json_t *problems);

#endif
