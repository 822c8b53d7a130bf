/* unconstrained.h - VMs about which Pacemaker decides by nothing but lists, room and hosts that are
 * barred.
 *
 * For those the planner's word is enough; the others are asked about.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_UNCONSTRAINED_H
#define VRMS_CLI_PLANNING_UNCONSTRAINED_H

#include "placement/core/model.h"

/* Sets special[vm] for each VM that is not plain; when in doubt it is not.
 * Returns 0, -EINVAL (not a CIB) or -ENOMEM.
 */
VRMS_MUST_CHECK int vrms_find_constrained_vms(const char *cib, const struct vrms_model *model,
					      bool *is_constrained, struct vrms_error *error);

#endif
