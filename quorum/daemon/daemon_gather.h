/* daemon_gather.h - vrmsd carries questions to the other hosts, and answers theirs
 * (cli/base/gather.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_DAEMON_GATHER_H
#define VRMS_QUORUM_DAEMON_DAEMON_GATHER_H

#include "quorum/daemon/daemon.h"

struct vrms_gather_row {
	const char *name;
	bool needs_root; /* it acts, or tells what the group haclient must not know */
	/* From memory, without waiting for anything; as vrms_gather_answer_fn of cli/base/gather.h.
	 * NULL: a child answers, "vrms answer NAME". */
	int (*answer)(struct vrms_daemon *daemon, const json_t *arguments, json_t **ret_answer,
		      struct vrms_error *error);
};

/* The question's row.  -ENOENT; -EPERM: it is for root alone. */
VRMS_MUST_CHECK int vrms_gather_find_row(const char *name, bool is_root,
					 const struct vrms_gather_row **ret_row,
					 struct vrms_error *error);

void vrms_daemon_gather_tick(struct vrms_daemon *daemon);
void vrms_daemon_gather_stop(struct vrms_daemon *daemon);

/* The request "gather": question, arguments, host, timeout_ms.  The reply has "id", or, while the
 * daemon is in no ring, "alone" with the reason. */
json_t *vrms_daemon_gather_begin(struct vrms_daemon *daemon, const json_t *request);

/* The request "gathered": id.  See vrms_gather_collect(). */
json_t *vrms_daemon_gather_collect(struct vrms_daemon *daemon, const json_t *request);

#endif
