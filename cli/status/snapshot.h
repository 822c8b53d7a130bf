/* snapshot.h - one look at the whole cluster: the object of "vrms status --json".
 *
 * Every screen is a function of that object.  Its keys are in vrms-status(8).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_SNAPSHOT_H
#define VRMS_CLI_STATUS_SNAPSHOT_H

#include <jansson.h>

#include "common/error.h"

/* before: the last look, or NULL; what is slow to find out is taken from it for a minute.
 * Returns 0, -ENOTCONN (neither vrmsd nor Pacemaker runs here), or as vrms_overview_read(). */
VRMS_MUST_CHECK int vrms_snapshot_take(const json_t *before, json_t **ret_status,
				       struct vrms_error *error);

#endif
