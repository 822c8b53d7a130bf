/* lists_write.h - writes the fail-over lists.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_LISTS_WRITE_H
#define VRMS_CLI_PLANNING_LISTS_WRITE_H

#include "cli/planning/context.h"

/* Makes desk->after: the CIB with desk->lists in it.
 *
 * VMs that would move because of their list lose it (desk->unlisted), and sizes are left uncounted
 * where counting would stop or move something.
 * Returns 0; -ECANCELED: whatever is written, Pacemaker would move or stop something, or it does
 * not answer; -EINVAL: some hosts lack a size that others declare.
 */
VRMS_MUST_CHECK int vrms_lists_write(struct vrms_planning *planning,
				     const struct vrms_planning_options *options,
				     struct vrms_error *error);

/* How many VMs have a list in desk->lists? */
int vrms_lists_count(const struct vrms_planning *planning);

/* Writes the lists of the running cluster anew, if it has some, after VMs have moved.  When no VM
 * has another host left, as while one of two is drained, the old ones stay for the time afterwards.
 */
VRMS_MUST_CHECK int vrms_planning_refresh_lists(const struct vrms_planning_options *given,
						struct vrms_error *error);

#endif
