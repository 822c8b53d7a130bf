/* feed.h - delivers a new snapshot of the cluster every two seconds, for the live screens.
 *
 * A child process takes each snapshot.  So the screen can react to keys meanwhile, and a call that
 * hangs in libvirt ends with the child.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_FEED_H
#define VRMS_CLI_STATUS_FEED_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* A feed starts as zeros. */
struct vrms_feed {
	/* The last snapshot, or NULL before the first.  If the snapshot has failed, it has only the
	 * members ok (false), at_s, health, and verdict with the reason. */
	json_t *status;
	/* The changes of the hosts' and VMs' states as [{at_s, text}], the newest first. */
	json_t *changes;
	pid_t pid;
	int fd;
	int64_t due_ms;
};

/* Waits for the next snapshot, for input on `fd` (-1 for none), or for a signal.  Returns true if
 * there is a new snapshot. */
bool vrms_feed_wait(struct vrms_feed *feed, int fd);
void vrms_feed_done(struct vrms_feed *feed);

#endif
