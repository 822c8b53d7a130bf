/* cleanup_job.h - removes the job, the checkpoint and the scratch files of a backup that has died.
 *
 * libvirt keeps the backup job of a running VM going after its client has gone.  The guard process
 * or the next backup ends it with these functions, by the note that the backup wrote
 * (backup/vm/job_note.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_CLEANUP_JOB_H
#define VRMS_BACKUP_VM_CLEANUP_JOB_H

#include "backup/vm/job_note.h"

/* Tries until everything is removed, for at most a minute.  The job of another tool is left alone.
 * Returns the last failure, and the next call then removes what is left. */
VRMS_MUST_CHECK int vrms_cleanup_job(const struct vrms_job_note *note, struct vrms_error *error);

/* Removes the socket and the scratch files. */
void vrms_cleanup_job_files(const struct vrms_job_note *note);

#endif
