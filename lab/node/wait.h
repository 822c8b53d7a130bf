/* wait.h - waiting for nodes, interruptible and with progress.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_NODE_WAIT_H
#define VRMS_LAB_NODE_WAIT_H

#include "common/clock.h"
#include "lab/node/lab.h"

struct vrms_lab_wait {
	struct vrms_deadline deadline;
	const volatile sig_atomic_t *interrupted;
	void (*progress)(void *context, const char *text);
	void *progress_context;
};

/* Until every node that is on has booted.  -EIO: a boot failed, -ETIMEDOUT, -EINTR. */
VRMS_MUST_CHECK int vrms_lab_wait_booted(const struct vrms_lab *lab,
					 const struct vrms_lab_wait *wait,
					 struct vrms_error *error);

/* Until Pacemaker has the first `count` nodes online; as vrms_lab_wait_online(). */
VRMS_MUST_CHECK int vrms_lab_wait_members(const struct vrms_lab *lab, int count,
					  const struct vrms_lab_wait *wait,
					  struct vrms_error *error);

/* -EINTR when a signal came. */
VRMS_MUST_CHECK int vrms_lab_wait_check(const struct vrms_lab_wait *wait, struct vrms_error *error);

#endif
