/* libvirt_handover.h - decides which host keeps a VM that is migrated from another libvirt host.
 *
 * One rule keeps the VM from running twice: the copy on this host executes no instruction until the
 * old host has said that it no longer knows the domain, which also ends its autostart.  Until then
 * the old host's VM is the true one, and the copy may be thrown away.
 *
 * A record on this host names the copy before any of it exists.  The same decision is made at the
 * end of a migration, after a failure, and when the command is run again after it was killed.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_IMPORT_LIBVIRT_HANDOVER_H
#define VRMS_CLI_IMPORT_LIBVIRT_HANDOVER_H

#include <libvirt/libvirt.h>

#include "cli/base/task.h"

VRMS_DEFINE_CLEANUP(virDomainPtr, virDomainFree);

struct vrms_handover {
	struct vrms_task *task;
	const char *uri, *old_name;
	virConnectPtr old, here;
	/* The record has the "version" 1, the "uri", the VM's "uuid", its "name" and "definition"
	 * here, the new "disks", and "is_copied" once they are complete.  For a VM that was off,
	 * "carrier" is the title of the domain that stands in for it. */
	json_t *record;
	const char *directory;
	int lock_fd;
	bool has_begun; /* The old host has accepted the migration of this run. */
};

/* Connects to both hosts and takes the lock of this VM.  It then ends an unfinished import, and
 * returns 1 if that has brought the VM into the cluster.  The first three members have to be set,
 * and lock_fd is -1. */
VRMS_MUST_CHECK int vrms_handover_open(struct vrms_handover *handover);
void vrms_handover_done(struct vrms_handover *handover);

/* Keeps the old host's definition, with which the administrator can go back. */
VRMS_MUST_CHECK int vrms_handover_keep_old(struct vrms_handover *handover, const char *xml);

VRMS_MUST_CHECK int vrms_handover_save(struct vrms_handover *handover);

/* Hands the VM to Pacemaker if the old host has given it up, and otherwise removes the copy and
 * lets the old VM run on.  `rc` is the result of the migration, and is returned if it is negative.
 */
VRMS_MUST_CHECK int vrms_handover_settle(struct vrms_handover *handover, int rc);

#endif
