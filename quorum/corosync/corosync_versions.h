/* corosync_versions.h - what differs between versions of corosync.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_COROSYNC_COROSYNC_VERSIONS_H
#define VRMS_QUORUM_COROSYNC_COROSYNC_VERSIONS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

/* 3.1.8 to 3.1.10 refuse a reload with a short token (corosync issue 813).
 * version: what "corosync -v" prints. */
static inline bool vrms_corosync_refuses_reload(const char *version)
{
	const char *number = strchr(version, '\'');
	int major, minor, patch;

	return number != NULL && sscanf(number, "'%d.%d.%d", &major, &minor, &patch) == 3 &&
	       major == 3 && minor == 1 && patch >= 8 && patch <= 10;
}

/* Before 3.1.9 corosync takes a time of 32 bits from one of 64: after 49.7 days of uptime the
 * upper half of the token's age is nonsense (its commit 37858299). */
static inline uint32_t vrms_corosync_token_age_ms(uint64_t told_ms)
{
	return (uint32_t)told_ms;
}

#endif
