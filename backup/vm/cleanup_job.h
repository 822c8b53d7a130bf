/* cleanup_job.h - undoes what a dead backup of a running VM left: a job, a checkpoint,
 * scratch files.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_CLEANUP_JOB_H
#define VRMS_BACKUP_VM_CLEANUP_JOB_H

#include "backup/vm/job_note.h"

/* Tries until it is done, for at most a minute.  Another tool's job is left alone.
 * Returns the last failure; what is then left goes with the next try. */
VRMS_MUST_CHECK int vrms_cleanup_job(const struct vrms_job_note *note, struct vrms_error *error);

/* Removes the socket and the scratch files. */
void vrms_cleanup_job_files(const struct vrms_job_note *note);

#endif
