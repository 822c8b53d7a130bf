/* async_call.h - one call at a time in a thread of its own, while the caller goes on.
 *
 * For the disk to write while the next bytes are made.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_ASYNC_CALL_H
#define VRMS_BACKUP_REPOSITORY_ASYNC_CALL_H

#include <stddef.h>

#include "common/error.h"

struct vrms_async; /* of one caller */

typedef int (*vrms_async_call)(void *context, struct vrms_error *error);

/* The caller owns the result; NULL: out of memory.  No thread before the first call. */
struct vrms_async *vrms_async_new(void);
/* Waits for the call that runs.  Accepts NULL. */
void vrms_async_free(struct vrms_async *async);

/* Begins a call, once the last one has ended.  Without a thread it is made here and now.
 * Returns 0 (begun), or the first failure of a call before: then and from then on none is made. */
VRMS_MUST_CHECK int vrms_async_start(struct vrms_async *async, vrms_async_call call, void *context,
				     struct vrms_error *error);

/* Waits for the last call's end.  Returns the first failure of any call. */
VRMS_MUST_CHECK int vrms_async_wait(struct vrms_async *async, struct vrms_error *error);

/* Forgets a failure, for something new; nothing may be running. */
void vrms_async_reset(struct vrms_async *async);

/* Runs the function in so many threads, at most 64, and waits for all of them.  Returns how many
 * could be started. */
unsigned int vrms_async_run_threads(unsigned int wanted, void *(*run)(void *), void *argument);

/* Calls the job for each index below `count`, in so many threads.  A job returns 0, a negative
 * errno after which no other job begins, or a positive errno after which the others go on.  Returns
 * the first failure as a negative errno. */
VRMS_MUST_CHECK int vrms_async_each(unsigned int thread_count, size_t count,
				    int (*job)(void *context, size_t index,
					       struct vrms_error *error),
				    void *context, struct vrms_error *error);

#endif
