/* live_guard.h - a process that watches over a VM while it is backed up.
 *
 * It thaws the guest when that takes too long, gives the backup up before the scratch files fill
 * their file system, and puts all right when the backup dies, even of kill -9.  It has a session
 * and a connection to libvirt of its own: a backup that was stopped by Ctrl-Z stops no guest.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_LIVE_GUARD_H
#define VRMS_BACKUP_VM_LIVE_GUARD_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "common/error.h"

struct vrms_live_guard {
	pid_t pid; /* 0: it was not started */
	int pipe;
};

/* Starts it, as a run of our own program.  note: the job's, locked and written; the guard reads it
 * and holds the lock, too. */
VRMS_MUST_CHECK int vrms_live_guard_start(int note, struct vrms_live_guard *guard,
					  struct vrms_error *error);

enum { VRMS_FREEZE_WAIT_S = 10 }; /* for the agent's answer */

enum vrms_live_guard_word {
	VRMS_GUARD_ASKING = 'a',  /* the agent is asked to freeze now */
	VRMS_GUARD_FROZEN = 'f',  /* the guest is, from now on */
	VRMS_GUARD_UNHEARD = 'u', /* the agent did not answer: it may freeze at any time */
	VRMS_GUARD_THAWED = 't',  /* for sure */
	VRMS_GUARD_BEGUN = 'b',   /* the job runs: its scratch files grow */
	VRMS_GUARD_ENDED = 'e',   /* the job is no more, nothing of it is left */
};
void vrms_live_guard_tell(struct vrms_live_guard *guard, enum vrms_live_guard_word word);

/* The backup has ended.  is_right: all was told; otherwise the guard puts right what it can, and
 * is waited for ten seconds.  Returns whether it gave the backup up for want of scratch space.
 * Accepts a guard that was not started. */
bool vrms_live_guard_end(struct vrms_live_guard *guard, bool is_right);

/* What the guard's process runs; standard input is the pipe, its argument the note's descriptor. */
VRMS_MUST_CHECK int vrms_live_guard_run(const char *argument, struct vrms_error *error);
enum { VRMS_LIVE_GUARD_GAVE_UP = 3 };

/* Removes older scratch files of the same VM and disk in the same folder.  A host that lost its
 * power leaves them on storage that it shares.  Those that a QEMU holds belong to a backup that
 * runs, into another repository. */
void vrms_live_guard_clear_old(const char *scratch);

#endif
