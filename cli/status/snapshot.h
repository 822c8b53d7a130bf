/* snapshot.h - collects the state of the whole cluster into the object that "vrms status --json"
 * prints.
 *
 * Every screen and the web page are rendered from that object alone, so they cannot disagree.
 * vrms-status(8) lists its keys.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_SNAPSHOT_H
#define VRMS_CLI_STATUS_SNAPSHOT_H

#include <jansson.h>

#include "common/error.h"

/* Takes a snapshot.  `before` is the previous one or NULL; its state of the backups, which is slow
 * to obtain, is reused for a minute.
 * Returns 0, -ENOTCONN if neither vrmsd nor Pacemaker runs here, or an error of
 * vrms_overview_read(). */
VRMS_MUST_CHECK int vrms_snapshot_take(const json_t *before, json_t **ret_status,
				       struct vrms_error *error);

#endif
