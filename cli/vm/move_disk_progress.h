/* move_disk_progress.h - judges how the block job of a move gets on, from its successive samples.
 *
 * The samples are kept in the progress object of cli/vm/move_disk_job.h.  The module does no I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_MOVE_DISK_PROGRESS_H
#define VRMS_CLI_VM_MOVE_DISK_PROGRESS_H

#include <libvirt/libvirt.h>

#include "common/field.h"
#include "common/format.h"

/* Takes a sample of a running job.  Returns its state for the administrator, or an empty text if
 * the last sample is too recent. */
struct vrms_format vrms_move_disk_measure(json_t *progress, const virDomainBlockJobInfo *job,
					  int64_t now_ms);

/* Notes that the job is paused or ready, so that nobody expects it to get further. */
void vrms_move_disk_note_rest(json_t *progress, int64_t now_ms);

/* Returns whether the guest outruns the job, or the job stands still. */
bool vrms_move_disk_is_hopeless(const json_t *progress);

#endif
