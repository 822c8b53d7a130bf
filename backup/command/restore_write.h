/* restore_write.h - writes a restore whose places have been checked.
 *
 * Every restore has one order, whether its disks are files, volumes, devices or on the network:
 *
 * 1. The VM gets the record of the restore (restore_hold.h).
 * 2. All is done that leaves the old content alone.  New files are written beside the old ones,
 *    disks that can be kept are compared, and whatever has to be written in place is read.
 * 3. libvirt gets the new definition, which it may still refuse.
 * 4. The disks, the firmware state and the definitions that the VM keeps are changed.
 * 5. The record is removed.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_RESTORE_WRITE_H
#define VRMS_BACKUP_COMMAND_RESTORE_WRITE_H

#include "backup/command/restore_hold.h"
#include "lvm/mapping.h"

struct vrms_restore_job {
	struct vrms_restore_request request;
	struct vrms_restore_place *places; /* of the parts that are wanted */
	size_t place_count;
	struct vrms_definition definition; /* has the disks for --define */
	char *config;                      /* for Pacemaker; NULL: not wanted */
	bool changes_disks; /* The VM gets other disks, or other content in one of its own. */
	struct vrms_restore_hold hold; /* stays zeroed if the restore touches no VM */

	/* vrms_restore_write() sets the members below. */
	struct vrms_lv_use volumes;
	const char *disk; /* that is being written */
	uint64_t lost_bytes;
	char *xml; /* the definition that the VM has got, or NULL */
};

VRMS_MUST_CHECK int vrms_restore_write(struct vrms_restore_job *job, struct vrms_error *error);

#endif
