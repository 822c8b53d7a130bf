/* lock.h - one writer, many readers and backups; the locks of dead programs are recognised.
 *
 * A lock is a file in locks/ that says who holds it and a count that its holder
 * raises every few seconds.  On the same host the process is looked up; of
 * another host a lock is stale when the count has stood still while the observer
 * was awake and looking for VRMS_LOCK_LEASE_MS: no two clocks are compared.
 *
 * Long work, such as a backup, locks only its subject.  It adds files under new names, and raises
 * its lock to the writer's for the moment in which it publishes its result.  Release 0.4 takes the
 * lock of a subject for a reader's, so that its prune waits too.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_LOCK_H
#define VRMS_BACKUP_REPOSITORY_LOCK_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

#define VRMS_BACKUP_PURPOSE "a backup of %.50s" /* as the lock states it, for a VM's name */

/* A prune that has found no pause between the backups for long holds this subject while it waits.
 * It keeps out only those who call vrms_lock_give_way(). */
#define VRMS_LOCK_PRUNE_WAITS "/prune"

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
	/* If this is set, usually to a VM's name, a reader or a writer excludes only those who have
	 * the same subject. */
	const char *subject;
};

/* Takes a lock.
 *
 * Returns 0, -EBUSY (held, the text says by whom), -ECANCELED (stopped).  A reader who may not
 * write there gets one that nobody else sees, once no prune is known to run.
 */
VRMS_MUST_CHECK int vrms_lock_take(const struct vrms_lock_request *request,
				   struct vrms_lock **ret_lock, struct vrms_error *error);

/* Waits as the request says while somebody holds VRMS_LOCK_PRUNE_WAITS. */
void vrms_lock_give_way(const struct vrms_lock_request *request);

/* Adds the writer's lock to that of a subject, and waits up to an hour for it.  Other locks and
 * NULL need nothing.  Returns as vrms_lock_take(). */
VRMS_MUST_CHECK int vrms_lock_raise(struct vrms_lock *lock, struct vrms_error *error);
void vrms_lock_lower(struct vrms_lock *lock); /* accepts NULL */

/* Returns whether the lock keeps all other writers out. */
bool vrms_lock_is_writer(const struct vrms_lock *lock);

/* Returns the name of a subject's lock, which is the same for each holder, or NULL. */
const char *vrms_lock_subject_name(const struct vrms_lock *lock);

/* 0 while it is still ours; -ESTALE when another one took it for dead. */
VRMS_MUST_CHECK int vrms_lock_check(const struct vrms_lock *lock, struct vrms_error *error);

void vrms_lock_release(struct vrms_lock *lock); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_lock *, vrms_lock_release);

/* Removes the locks that this process holds or waits for.  Any thread may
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
