/* job_note.h - records the job, the checkpoint and the files that the backup of a running VM
 * creates.
 *
 * The note is written before any of them exists, so that another process can remove them if the
 * backup dies (backup/vm/cleanup_job.h).  Each VM has one file in a private folder below /run.  The
 * backup and its guard process both hold the lock on it, so a process that gets the lock and finds
 * a note knows that both are dead.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_JOB_NOTE_H
#define VRMS_BACKUP_VM_JOB_NOTE_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"

struct vrms_job_note {
	json_t *document; /* owns the strings of a note that was read; NULL in one that is to be
			     written */
	const char *uri;  /* of libvirt; NULL means its default */
	const char *vm;   /* the UUID */
	const char *checkpoint;
	const char *socket;
	const char **scratches; /* the paths of the scratch files */
	size_t scratch_count;
	bool has_checkpoint; /* the job creates a checkpoint */
	/* libvirt has confirmed the start of the job.  Until then it may still be starting it. */
	bool has_begun;
};

void vrms_job_note_done(struct vrms_job_note *note); /* accepts a zeroed one */

/* Opens and locks the note of the VM with that UUID, and waits while another backup holds it.
 * *ret_fd holds the lock, also in processes that inherit it.  Returns -EBUSY after wait_ms. */
VRMS_MUST_CHECK int vrms_job_note_lock(const char *vm, int wait_ms, int *ret_fd,
				       struct vrms_error *error);

/* Returns 1 when there is a note, 0 when the file is empty.  The caller passes a zeroed note,
 * and calls vrms_job_note_done() in every case. */
VRMS_MUST_CHECK int vrms_job_note_read(int fd, struct vrms_job_note *ret_note,
				       struct vrms_error *error);
VRMS_MUST_CHECK int vrms_job_note_write(int fd, const struct vrms_job_note *note,
					struct vrms_error *error);
/* Empties the note, once nothing is left to clean up. */
void vrms_job_note_clear(int fd);

/* Creates or finds this user's folder for notes, sockets and logs, which nobody else can enter.
 * Returns -EPERM when another user has created it. */
VRMS_MUST_CHECK int vrms_private_folder(char *ret_path, size_t size, struct vrms_error *error);

#endif
