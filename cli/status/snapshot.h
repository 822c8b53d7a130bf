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

#include "cli/status/overview.h"

struct vrms_snapshot {
	json_t *status; /* is for display, and the other members are for code that decides */
	struct vrms_overview overview;
	/* The text of the problem that keeps hosts from going into maintenance, or NULL.  It is
	 * borrowed from the status. */
	const char *blocker;
	/* If the caller sets this, the status gets the hosts' boots of so many seconds
	 * (cli/notify/restarts.h). */
	int boots_s;
};

/* Takes a snapshot.  `before` is the previous status or NULL; its state of the backups, which is
 * slow to obtain, is reused for a minute.  Returns 0, -ENOTCONN if neither vrmsd nor Pacemaker runs
 * here, or an error of vrms_overview_read().  Call vrms_snapshot_done() in every case. */
VRMS_MUST_CHECK int vrms_snapshot_read(struct vrms_snapshot *snapshot, const json_t *before,
				       struct vrms_error *error);
void vrms_snapshot_done(struct vrms_snapshot *snapshot); /* accepts a zeroed one */

/* Does the same for a caller that only shows the status, and frees the overview at once. */
VRMS_MUST_CHECK int vrms_snapshot_take(const json_t *before, json_t **ret_status,
				       struct vrms_error *error);

#endif
