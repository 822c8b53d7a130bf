/* live.h - the running cluster, as the commands of `vrms` ask for it.  pacemaker/cib_change.h
 * changes its CIB.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_BASE_LIVE_H
#define VRMS_CLI_BASE_LIVE_H

#include <stdbool.h>

#include "common/cleanup.h"
#include "common/error.h"

/* The whole CIB, status included; to be freed.  -EIO: no cluster runs here. */
VRMS_MUST_CHECK int vrms_live_query(char **ret_text, struct vrms_error *error);

/* Has the controller (its node's name) nothing to do? */
VRMS_MUST_CHECK int vrms_live_is_idle(const char *controller, bool *ret_idle,
				      struct vrms_error *error);

#endif
