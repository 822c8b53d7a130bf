/* watchdog.h - checks that stonith-watchdog-timeout is long enough for hosts whose tokens differ.
 *
 * With watchdog fencing, the other hosts consider a lost host dead once that time-out has passed
 * since they noticed the loss.  The lost host notices it by its own token, and is reset some time
 * later.  Its token is the long configured one if its vrmsd has just died or if it has just joined.
 * With a short token on the other hosts, they could start its VMs before it is reset.
 *
 * This module is pure.  Source: sbd 1.5.2, sbd-inquisitor.c and sbd-pacemaker.c.  The times are
 * calculated, not measured.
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

/* Returns the shortest stonith-watchdog-timeout with which no VM can run twice. */
int64_t vrms_watchdog_needed_ms(const struct vrms_watchdog *watchdog);

/* Returns true if the time-out is at least that long, or if there is no watchdog fencing. */
bool vrms_watchdog_leaves_room(const struct vrms_watchdog *watchdog);

/* Writes advice on the settings that would shorten a fail-over.  token_ms is the token that the
 * measurements allow. */
void vrms_watchdog_advise(const struct vrms_watchdog *watchdog, int64_t token_ms, char *text,
			  size_t bytes);

#endif
