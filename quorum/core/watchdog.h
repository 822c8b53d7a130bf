/* watchdog.h - does stonith-watchdog-timeout leave room for tokens that differ?
 *
 * Pure.  The others count a lost host as dead that long after they have noticed its loss.  The host
 * itself notices by its own token, which is the configured one when its vrmsd has just died or it
 * has just joined, and is reset some time after that.  Source: sbd 1.5.2, sbd-inquisitor.c and
 * sbd-pacemaker.c; calculated, not measured.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_CORE_WATCHDOG_H
#define VRMS_QUORUM_CORE_WATCHDOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct vrms_watchdog {
	int64_t wait_ms;      /* stonith-watchdog-timeout; 0: none; < 0: twice sbd_ms */
	int64_t sbd_ms;       /* SBD_WATCHDOG_TIMEOUT */
	bool resets_at_once;  /* no-quorum-policy=suicide */
	int64_t detection_ms; /* token and consensus as configured */
	int64_t floor_ms;     /* the shortest token that vrmsd may set */
};

/* The shortest wait with which no VM runs twice. */
int64_t vrms_watchdog_needed_ms(const struct vrms_watchdog *watchdog);

bool vrms_watchdog_leaves_room(const struct vrms_watchdog *watchdog);

/* The lines that would gain time.  token_ms: what measurements allow. */
void vrms_watchdog_advise(const struct vrms_watchdog *watchdog, int64_t token_ms, char *text,
			  size_t bytes);

#endif
