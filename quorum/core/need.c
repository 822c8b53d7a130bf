/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/core/need.h"

static void begin_recovery(struct vrms_need *need, int64_t now_ms)
{
	int64_t outage_ms = now_ms - need->since_ms;
	bool is_relapse = need->since_ms < need->recovered_ms;

	if (need->recovered_ms == 0) { /* The host has only been booting. */
		need->recovery_ms = 0;
	} else if (need->kind == VRMS_NEED_NETWORK && outage_ms >= VRMS_NEED_UPLINK_MS) {
		need->recovery_ms = VRMS_NEED_UPLINK_RECOVERY_MS;
	} else if (!is_relapse) {
		need->recovery_ms = outage_ms >= VRMS_NEED_NOTICE_MS ? VRMS_NEED_RECOVERY_MS : 0;
	}
	need->recovered_ms = now_ms + need->recovery_ms;
}

static void set_result(struct vrms_need *need, enum vrms_need_state result, int64_t at_ms)
{
	if (need->since_ms != 0 && need->result == result) {
		return;
	}
	if (result == VRMS_NEED_WORKS) {
		begin_recovery(need, at_ms);
	}
	need->result = result;
	need->since_ms = at_ms;
}

static void count_hang(struct vrms_need *need, int64_t now_ms)
{
	if (need->probe_ms != 0 && now_ms - need->probe_ms >= VRMS_NEED_NOTICE_MS) {
		set_result(need, VRMS_NEED_FAILED, need->probe_ms);
	}
}

void vrms_need_record(struct vrms_need *need, enum vrms_need_state result, int64_t now_ms)
{
	count_hang(need, now_ms);
	set_result(need, result, now_ms);
	need->probe_ms = 0;
}

void vrms_need_resume(struct vrms_need *need, int64_t now_ms)
{
	need->result = VRMS_NEED_WORKS;
	need->since_ms = now_ms;
	need->recovery_ms =
	    need->kind == VRMS_NEED_NETWORK ? VRMS_NEED_UPLINK_RECOVERY_MS : VRMS_NEED_RECOVERY_MS;
	need->recovered_ms = now_ms + need->recovery_ms;
}

struct vrms_need_view vrms_need_view(const struct vrms_need *need, int64_t now_ms)
{
	struct vrms_need seen = *need;

	count_hang(&seen, now_ms);
	struct vrms_need_view view = {seen.result, now_ms - seen.since_ms};

	if (seen.since_ms == 0) {
		return (struct vrms_need_view){VRMS_NEED_UNKNOWN, 0};
	}
	if (seen.result == VRMS_NEED_WORKS) {
		view.state = now_ms < seen.recovered_ms ? VRMS_NEED_RECOVERING : VRMS_NEED_WORKS;
	} else if (view.for_ms < VRMS_NEED_NOTICE_MS && seen.since_ms >= seen.recovered_ms) {
		view.state = VRMS_NEED_UNKNOWN;
	}
	return view;
}
