/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/core/watchdog.h"

#include <stdio.h>

enum {
	NOTICE_MS = 2000, /* until sbd learns that quorum is lost */
	/* This is how long sbd trusts its last good state, unless the policy is suicide. */
	TRUST_MS = 4000,
	/* This is the least for a fixed token, which vrmsd does not lengthen ahead of load. */
	TOKEN_MS_MIN = 1000,
};

int64_t vrms_watchdog_needed_ms(const struct vrms_watchdog *watchdog)
{
	int64_t reset_ms = watchdog->detection_ms + NOTICE_MS +
			   (watchdog->resets_at_once ? 0 : TRUST_MS) + watchdog->sbd_ms;

	return reset_ms - 2 * watchdog->floor_ms;
}

bool vrms_watchdog_leaves_room(const struct vrms_watchdog *watchdog)
{
	int64_t wait_ms = watchdog->wait_ms < 0 ? 2 * watchdog->sbd_ms : watchdog->wait_ms;

	return watchdog->wait_ms == 0 || wait_ms >= vrms_watchdog_needed_ms(watchdog);
}

static long long needed_s(const struct vrms_watchdog *watchdog)
{
	return (vrms_watchdog_needed_ms(watchdog) + 999) / 1000;
}

void vrms_watchdog_advise(const struct vrms_watchdog *watchdog, int64_t token_ms, char *text,
			  size_t bytes)
{
	int64_t fixed_ms = token_ms > TOKEN_MS_MIN ? token_ms : TOKEN_MS_MIN;
	const struct vrms_watchdog fixed = {.sbd_ms = watchdog->sbd_ms,
					    .resets_at_once = true,
					    .detection_ms = fixed_ms * 22 / 10,
					    .floor_ms = fixed_ms};

	snprintf(text, bytes,
		 "to gain time write token: %lld and token_coefficient: 0 into corosync.conf, and "
		 "set no-quorum-policy=suicide and stonith-watchdog-timeout=%llds; vrmsd tunes "
		 "today's token from stonith-watchdog-timeout=%llds on",
		 (long long)fixed_ms, needed_s(&fixed), needed_s(watchdog));
}
