/* fork_call.h - calls a function that may hang in the kernel, and gives it up after a time limit.
 *
 * A request to a device without paths sleeps uninterruptibly.  A thread that sleeps so keeps its
 * whole process from ending, and with it the process's locks.  So the function runs in a child.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_FORK_CALL_H
#define VRMS_COMMON_FORK_CALL_H

#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

/* Calls work() with a copy of the `bytes` bytes at `data`, and copies them back when it has
 * returned.  The child has none of this process's descriptors.
 *
 * Returns 0, -ETIMEDOUT, or another negative errno when the child cannot be started or dies.  After
 * a time-out the child has been killed, but a request that it has made may still be carried out. */
VRMS_MUST_CHECK int vrms_fork_call(void (*work)(void *data), void *data, size_t bytes,
				   int64_t timeout_ms, struct vrms_error *error);

/* Reaps the children that were given up and have ended since.  A program that runs for long calls
 * it at a moment when it has no other children. */
void vrms_fork_call_reap(void);

#endif
