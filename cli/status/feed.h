/* feed.h - a new status every two seconds.
 *
 * Each is made by a child: keys are heard meanwhile, and what hangs in libvirt ends with it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_FEED_H
#define VRMS_CLI_STATUS_FEED_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* Zeros at first. */
struct vrms_feed {
	/* The last one; NULL before the first.  When the cluster could not be looked at it has only
	 * ok (false), at_s, health and, as verdict, the reason. */
	json_t *status;
	json_t *changes; /* [{at_s, text}] of hosts and VMs since the first, the newest first */
	pid_t pid;
	int fd;
	int64_t due_ms;
};

/* Waits for the next status (then true), for input at `fd` (-1: none), or for a signal. */
bool vrms_feed_wait(struct vrms_feed *feed, int fd);
void vrms_feed_done(struct vrms_feed *feed);

#endif
