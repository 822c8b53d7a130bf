/* writer.h - takes the cluster-wide lock that a command needs to change a volume group.
 *
 * Two hosts that write LVM metadata at the same time would damage it.  A command therefore first
 * takes this host's lock (lvm/host_lock.h), and then asks vrmsd for the cluster's
 * (quorum/daemon/daemon_lock.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VOLUME_WRITER_H
#define VRMS_CLI_VOLUME_WRITER_H

#include "cli/base/task.h"

/* The caller zeroes this before its first use. */
struct vrms_writer {
	struct vrms_task *task; /* NULL while no descriptor is open */
	int host_lock_fd;
};

/* Waits for the lock for two minutes, or for as long as --timeout says.  The task's CIB is left as
 * it is.  Returns the errors of vrms_writer_hosts(), -ENOTCONN without Pacemaker, -ETIMEDOUT with
 * the reason in the message, -EPERM on a remote host, or -EINTR. */
VRMS_MUST_CHECK int vrms_writer_begin(struct vrms_writer *writer, struct vrms_task *task);
void vrms_writer_done(struct vrms_writer *writer); /* Call it after a failure too. */

/* A remote host cannot take the lock, so this has a ring host take one whole step of volumes.c.  It
 * takes over the request, and returns the step's result or an error of vrms_gather_one(). */
VRMS_MUST_CHECK int vrms_writer_ask_ring(struct vrms_task *task, json_t *request);

/* Returns -ENODEV when LVM misses one of the group's LUNs on this host, or finds it marked as
 * missing in the metadata. */
VRMS_MUST_CHECK int vrms_writer_check_whole(const struct vrms_writer *writer, const char *group);

/* Runs an lvm command that writes to the group; see lvm/call.h.
 *
 * Most commands refuse a group with a missing LUN.  lvchange, lvremove and vgremove go on and write
 * the mark MISSING into the metadata, after which no host activates that LUN's volumes
 * (handles_missing_pvs in LVM's tools/).  Call vrms_writer_check_whole() before these, and give
 * them VRMS_WRITER_IF_WHOLE, with which they do nothing if a LUN has been lost since. */
#define VRMS_WRITER_IF_WHOLE "--select=vg_missing_pv_count=0"
VRMS_MUST_CHECK int vrms_writer_run(const struct vrms_writer *writer, const char *group,
				    const char *const *args);

/* Returns the names in corosync's node list.  -ECONNREFUSED means that this host has no vrmsd and
 * so cannot use volume groups. */
VRMS_MUST_CHECK int vrms_writer_hosts(struct vrms_task *task, json_t **ret_hosts);

#endif
