/* lock.h - one writer, many readers; the locks of dead programs are recognised.
 *
 * A lock is a file in locks/ that says who holds it and a count that its holder
 * raises every few seconds.  On the same host the process is looked up; of
 * another host a lock is stale when the count has stood still while the observer
 * was awake and looking for VRMS_LOCK_LEASE_MS: no two clocks are compared.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_LOCK_H
#define VRMS_BACKUP_REPOSITORY_LOCK_H

#include <stdatomic.h>
#include <stdint.h>

#include "common/error.h"

enum { VRMS_LOCK_LEASE_MS = 30000 };

/* Each allows what the one before does. */
enum vrms_lock_kind {
	VRMS_LOCK_READER,    /* nothing may be removed meanwhile */
	VRMS_LOCK_WRITER,    /* adds; readers go on */
	VRMS_LOCK_EXCLUSIVE, /* removes: no reader, no other writer */
};

struct vrms_lock;

struct vrms_lock_request {
	const char *root; /* of the repository */
	enum vrms_lock_kind kind;
	const char *purpose;     /* what the others are told, such as "backup of vm1" */
	int64_t wait_ms;         /* for others */
	const atomic_bool *stop; /* ends the waiting; may be NULL */
};

/* Takes a lock.
 *
 * Returns 0, -EBUSY (held, the text says by whom), -ECANCELED (stopped).  A reader who may not
 * write there gets one that nobody else sees, once no prune is known to run.
 */
VRMS_MUST_CHECK int vrms_lock_take(const struct vrms_lock_request *request,
				   struct vrms_lock **ret_lock, struct vrms_error *error);

/* 0 while it is still ours; -ESTALE when another one took it for dead. */
VRMS_MUST_CHECK int vrms_lock_check(const struct vrms_lock *lock, struct vrms_error *error);

void vrms_lock_release(struct vrms_lock *lock); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_lock *, vrms_lock_release);

/* Removes the lock that this process has asked for last, unless it is released.  Any thread may
 * call this while no other one writes to the repository, and must then end the process. */
void vrms_lock_abandon(void);

/* Removes all locks, because the caller knows that their holders are dead (fenced).
 * Returns how many, or -errno. */
VRMS_MUST_CHECK int vrms_lock_break_all(const char *root, struct vrms_error *error);

/* Removes the locks of the dead; to know those of other hosts it looks for VRMS_LOCK_LEASE_MS.
 *
 * ret_alive: how many are left; the text names the last of them.
 * Returns how many were removed, or -errno.
 */
VRMS_MUST_CHECK int vrms_lock_break_dead(const char *root, const atomic_bool *stop, int *ret_alive,
					 struct vrms_error *error);

#endif
