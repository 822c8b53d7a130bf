/* record.h - remembers the disks of an import that is not finished.
 *
 * "vrms vm import --base" leaves disks that the next run completes, and a killed import leaves
 * disks that the next run has to delete.  The record is STATE-DIR/VM/record.json on the host that
 * runs the command:
 *
 *	{"version": 1, "disks": {KEY: {"to", "birth_ns", "bytes", "mark", "files", "whole"}}}
 *
 * `files` has the files (source.h) of each layer that the disk holds completely, and `mark` is
 * vrms_import_mark() of the disk itself.  While further layers are copied onto a disk, `files` has
 * those too, and `whole` counts the complete ones.  The same layers can be copied onto it again,
 *but others would leave parts of these behind.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_IMPORT_RECORD_H
#define VRMS_CLI_IMPORT_RECORD_H

#include "cli/import/job.h"

struct vrms_import_record {
	struct vrms_task *task;
	const char *directory, *path;
	json_t *disks;
	int lock_fd; /* 0 while there is none */
};

/* Reads the record of a VM.  Unless this is a dry run it locks it, or returns -EBUSY. */
VRMS_MUST_CHECK int vrms_import_record_open(struct vrms_import_record *record,
					    struct vrms_task *task, const char *name);
void vrms_import_record_done(struct vrms_import_record *record); /* accepts a zeroed one */

/* If an earlier run has copied the lower layers of the chain to the same directory or group as
 * copy->to, and nothing has changed since, it sets copy->to and copy->kept_count. */
void vrms_import_record_resume(struct vrms_import_record *record,
			       const struct vrms_import_disk *disk, struct vrms_import_copy *copy);

/* Deletes the recorded disks that none of the copies goes on with.  It asks first if a copied disk
 * lies in another place than the new ones. */
VRMS_MUST_CHECK int vrms_import_record_sweep(struct vrms_import_record *record,
					     const struct vrms_import_copy *copies, size_t count);

/* Stores that the disk holds its whole chain, or only its first copy->kept_count layers. */
VRMS_MUST_CHECK int vrms_import_record_put(struct vrms_import_record *record,
					   const struct vrms_import_disk *disk,
					   const struct vrms_import_copy *copy, bool is_complete);

/* Adds an undo step that deletes a disk of an earlier run, unless it is sure to be unchanged. */
void vrms_import_record_watch(struct vrms_task *task, const char *path);

/* Writes the record again after vrms_import_record_remove(). */
int vrms_import_record_store(struct vrms_import_record *record);

/* Removes the record with this path.  It is also an undo step. */
vrms_task_undo_fn vrms_import_record_remove;

/* Creates the directory of an import's state and locks it, except in a dry run.  Returns -EBUSY
 * with the text `refusal` if another process has the lock. */
VRMS_MUST_CHECK int vrms_import_lock(struct vrms_task *task, const char *directory,
				     const char *refusal, int *ret_fd);

#endif
