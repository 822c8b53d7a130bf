/* job_note.h - what a backup of a running VM leaves behind should it die: written down before it is
 * there, so that whoever lives puts it right.
 *
 * A file per VM in a private folder of /run, locked by the backup and its guard.  Who gets the lock
 * and finds a note knows that both are dead.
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
	bool has_checkpoint; /* the job makes one */
	bool has_begun;      /* libvirt has said so; else it may still be at it */
};

void vrms_job_note_done(struct vrms_job_note *note); /* accepts a zeroed one */

/* Opens and locks the VM's note, waiting for a backup of it that runs.
 * ret_fd: holds the lock, also in processes that inherit it.
 * ret_path: the caller's to free.
 * Returns -EBUSY after wait_ms. */
VRMS_MUST_CHECK int vrms_job_note_lock(const char *vm, int wait_ms, int *ret_fd,
				       struct vrms_error *error);

/* Returns 1 when there is a note, 0 when the file is empty. */
VRMS_MUST_CHECK int vrms_job_note_read(int fd, struct vrms_job_note *ret_note,
				       struct vrms_error *error);
VRMS_MUST_CHECK int vrms_job_note_write(int fd, const struct vrms_job_note *note,
					struct vrms_error *error);
/* Nothing is left to be put right. */
void vrms_job_note_clear(int fd);

/* Makes or finds this user's folder for notes, sockets and logs, which nobody else can enter.
 * Returns -EPERM when somebody else has made it. */
VRMS_MUST_CHECK int vrms_private_folder(char *ret_path, size_t size, struct vrms_error *error);

#endif
