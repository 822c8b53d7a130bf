/* steering.h - ends the move constraints of a relocation (relocate.h), in success and in failure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_STEERING_H
#define VRMS_CLI_PLANNING_STEERING_H

#include "cli/planning/context.h"

/* Removes all move constraints from the running cluster after a failure, even if Pacemaker then
 * stops a resource.
 *
 * It first waits until no VM migrates, because Pacemaker restarts a VM for which it chooses another
 * host between migrate_to and migrate_from (pcmk__primitive_create_actions()).  If it cannot see
 * that, the constraints stay until they expire.
 *
 * Returns 0, -ETIMEDOUT, -EINTR, or the error of reading or changing the CIB. */
VRMS_MUST_CHECK int vrms_steering_withdraw(int64_t timeout_ms, struct vrms_error *error);

#endif
