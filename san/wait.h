/* wait.h - asking a LUN again until the operation's time is up, and saying so in the log.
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
	struct vrms_san_access access; /* for the next round: a slow target gets more time */
	const struct vrms_san_lun *lun;
	int64_t begin_ms, round_ms, pause_ms;
	struct vrms_error cause; /* of the wait; empty: there was none */
};

/* Whether an error of san/ may pass by itself: no answer, no connection, busy, standby. */
bool vrms_san_is_transient(int rc);

/* Before the first round.  Without access->deadline_ms that round is the only one. */
struct vrms_san_wait vrms_san_wait_begin(const struct vrms_san_lun *lun,
					 const struct vrms_san_access *access);

/* After each round, with its result.  True, after a pause, when another round is due. */
bool vrms_san_wait_again(struct vrms_san_wait *wait, int rc, struct vrms_error *error);

#endif
