/* wait.h - retries an operation on a LUN after a transient error until its deadline, and logs the
 * wait.
 *
 * Targets are busy, restart and change their paths in normal operation.  The pause between two
 * attempts grows, and a slow target gets longer time-outs.
 *
 *	struct vrms_san_wait wait = vrms_san_wait_begin(lun, access);
 *	do {
 *		rc = ask(&wait.access, error);
 *	} while (vrms_san_wait_again(&wait, rc, error));
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_WAIT_H
#define VRMS_SAN_WAIT_H

#include "san/lun.h"

struct vrms_san_wait {
	struct vrms_san_access access; /* for the next attempt, with its time-outs */
	const struct vrms_san_lun *lun;
	int64_t begin_ms, round_ms, pause_ms;
	struct vrms_error cause; /* the error that is waited out; empty before the first retry */
};

/* Returns whether an error of san/ may go away by itself: the target does not answer, cannot be
 * reached, is busy or is in standby. */
bool vrms_san_is_transient(int rc);

/* Call this before the first attempt.  Without access->deadline_ms there is no second one. */
struct vrms_san_wait vrms_san_wait_begin(const struct vrms_san_lun *lun,
					 const struct vrms_san_access *access);

/* Call this with the result of each attempt.  It returns true, after a pause, when another attempt
 * is due. */
bool vrms_san_wait_again(struct vrms_san_wait *wait, int rc, struct vrms_error *error);

#endif
