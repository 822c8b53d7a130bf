/* writer.h - a command as the cluster's one writer of volume groups (quorum/daemon/daemon_lock.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VOLUME_WRITER_H
#define VRMS_CLI_VOLUME_WRITER_H

#include "cli/base/task.h"

/* Begin with zeros. */
struct vrms_writer {
	struct vrms_task *task; /* NULL: it has no seat */
	int host_lock_fd;
};

/* Waits for the lock: two minutes, or as long as --timeout says.  Reads a CIB of its own.
 * Errors: as vrms_writer_hosts(); -ENOTCONN (Pacemaker), -ETIMEDOUT with the reason, -EINTR. */
VRMS_MUST_CHECK int vrms_writer_begin(struct vrms_writer *writer, struct vrms_task *task);
void vrms_writer_done(struct vrms_writer *writer); /* also after a failure */

/* Runs an lvm command that writes to the group; see lvm/call.h. */
VRMS_MUST_CHECK int vrms_writer_run(const struct vrms_writer *writer, const char *group,
				    const char *const *args);

/* The names in corosync's node list.  -ECONNREFUSED: this host cannot take part. */
VRMS_MUST_CHECK int vrms_writer_hosts(struct vrms_task *task, json_t **ret_hosts);

#endif
