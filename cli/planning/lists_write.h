/* lists_write.h - writes the fail-over lists into a CIB without disturbing running VMs.
 *
 * The lists are location constraints, so writing them can make Pacemaker move or stop a VM.  This
 * module simulates each version of the CIB before it is used, and leaves out the parts that would
 * have such an effect.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_LISTS_WRITE_H
#define VRMS_CLI_PLANNING_LISTS_WRITE_H

#include "cli/planning/context.h"

/* Returns the number of VMs that have a list in planning->lists. */
int vrms_lists_count(const struct vrms_planning *planning);

/* Sets planning->after to the CIB with planning->lists in it, or to NULL when the CIB has them
 * already.
 *
 * A VM gets no list if nothing holds it on its host or if the list would move it, which
 * planning->top_scores records.  Pacemaker is not told to count sizes if that would stop a
 * resource.
 *
 * Returns 0, -ECANCELED when Pacemaker would move or stop a VM whatever is written, -EINVAL when
 * some hosts lack a size that others declare, or an error of vrms_scheduler_settle().
 */
VRMS_MUST_CHECK int vrms_lists_write(struct vrms_planning *planning, struct vrms_error *error);

/* Renews the lists of the running cluster after VMs have moved, provided that it has lists.  When
 * no VM has another host left, as while one of two hosts is drained, the old lists stay for the
 * time afterwards.  They also stay, with a warning, if new ones would move a VM. */
VRMS_MUST_CHECK int vrms_planning_refresh_lists(const struct vrms_planning_options *given,
						struct vrms_error *error);

#endif
