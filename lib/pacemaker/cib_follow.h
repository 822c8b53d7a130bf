/* cib_follow.h - the one way to wait for a change of the CIB.
 *
 * A follower asks Pacemaker once.  From then on vm-watch wakes it at each change, and gives it its
 * copy (cib_copy.h).  Without vm-watch, as on a remote host, the follower asks Pacemaker each time.
 *
 *	while ((rc = vrms_cib_follower_read(&follower, NULL, NULL, error)) >= 0 &&
 *	       !has_happened(follower.text)) {
 *		vrms_cib_follower_wait(&follower, POLL_MS, -1);
 *	}
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_FOLLOW_H
#define VRMS_PACEMAKER_CIB_FOLLOW_H

#include <stdbool.h>
#include <stdint.h>

#include "common/cleanup.h"
#include "common/error.h"

/* A zeroed follower is ready for use. */
struct vrms_cib_follower {
	char *text;   /* the whole CIB as it was last read, or NULL */
	bool is_copy; /* The text is vm-watch's, which may lag behind. */
	bool is_subscribed;
	int fd;
	int64_t subscribed_ms;
	int64_t read_ms; /* when the last read began */
};

/* Frees the follower's resources and zeroes it.  Its next read then asks Pacemaker, which is needed
 * after a change of the caller's own, because the copy may not have that change yet. */
void vrms_cib_follower_done(struct vrms_cib_follower *follower);

/* Whoever acts on what a wait has seen calls this first.  It returns true if the text is
 * Pacemaker's own answer.  Otherwise the caller has to read and test again, and that read asks
 * Pacemaker. */
bool vrms_cib_follower_confirm(struct vrms_cib_follower *follower);

/* Returns true if the CIB may have changed since this last returned true.  After `max_age_ms` it
 * assumes so, because a vm-watch that hangs wakes nobody. */
bool vrms_cib_follower_has_news(struct vrms_cib_follower *follower, int64_t max_age_ms);

/* Brings follower->text up to date.  Returns 1 if it was replaced, 0 if the CIB has not changed, or
 * an error of vrms_cib_fetch_joined(), which also gets on_wait() and its context. */
VRMS_MUST_CHECK int vrms_cib_follower_read(struct vrms_cib_follower *follower,
					   int (*on_wait)(void *context), void *context,
					   struct vrms_error *error);

/* Sleeps until the CIB changes, `ms` are over, a signal is caught, or `other_fd` is readable.  That
 * may be -1.  So that a follower leaves the processor to a fail-over, no change wakes it before it
 * has rested twice as long as it has worked since its last read began. */
void vrms_cib_follower_wait(const struct vrms_cib_follower *follower, int64_t ms, int other_fd);

#endif
