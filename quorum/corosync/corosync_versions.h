/* corosync_versions.h - collects the differences between the supported versions of corosync, so
 * that no other file has to know a version number.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_COROSYNC_COROSYNC_VERSIONS_H
#define VRMS_QUORUM_COROSYNC_COROSYNC_VERSIONS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

/* Returns true for the versions 3.1.8 to 3.1.10, which refuse a reload while the token is short
 * (corosync issue 813).  `version` is the output of "corosync -v". */
static inline bool vrms_corosync_refuses_reload(const char *version)
{
	const char *number = strchr(version, '\'');
	int major, minor, patch;

	return number != NULL && sscanf(number, "'%d.%d.%d", &major, &minor, &patch) == 3 &&
	       major == 3 && minor == 1 && patch >= 8 && patch <= 10;
}

/* Returns the valid part of the token's age as corosync reports it.  Before 3.1.9, corosync
 * subtracts a 32-bit time from a 64-bit time, so the upper half is wrong after 49.7 days of uptime
 * (its commit 37858299). */
static inline uint32_t vrms_corosync_token_age_ms(uint64_t reported_ms)
{
	return (uint32_t)reported_ms;
}

#endif
