/* unconstrained.h - finds the VMs whose placement depends only on fail-over lists, capacity and
 * bans.
 *
 * The planner's result is trusted for these VMs.  For all others it is checked with crm_simulate,
 * which takes much longer (cli/planning/proof.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_UNCONSTRAINED_H
#define VRMS_CLI_PLANNING_UNCONSTRAINED_H

#include "placement/core/model.h"

/* Sets is_constrained[vm] for each of the other VMs, and for each VM that is in doubt.  Returns 0,
 * -EINVAL when the text is not a CIB, or -ENOMEM. */
VRMS_MUST_CHECK int vrms_find_constrained_vms(const char *cib, const struct vrms_model *model,
					      bool *is_constrained, struct vrms_error *error);

#endif
