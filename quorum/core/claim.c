/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/core/claim.h"

void vrms_claim_take_wish(struct vrms_claim_book *book, const struct vrms_claim_wish *wish,
			  int64_t now_ms)
{
	book->claim.state = wish->wants ? VRMS_CLAIM_WANTS : VRMS_CLAIM_NONE;
	book->claim.ticket = wish->ticket;
	book->claim.target_boot = wish->target_boot;
	book->claim.is_asked = false;
	book->is_shot = wish->is_shot;
	book->until_ms = now_ms + wish->hold_ms;
}

static void end(struct vrms_claim_book *book, bool is_fenced)
{
	book->claim.state = is_fenced ? VRMS_CLAIM_DONE : VRMS_CLAIM_FAILED;
	book->claim.failure_count += is_fenced ? 0 : 1;
	book->is_shot = false;
}

void vrms_claim_take_outcome(struct vrms_claim_book *book, bool is_fenced)
{
	/* A failure that is told before the shot is that of an earlier attempt. */
	if (is_fenced || book->is_shot) {
		end(book, is_fenced);
	}
}

void vrms_claim_tick(struct vrms_claim_book *book, uint64_t ring, int64_t now_ms)
{
	if (book->claim.state == VRMS_CLAIM_WANTS && now_ms >= book->until_ms) {
		end(book, false);
	}
	if (ring == 0) {
		return;
	}
	book->claim.ring = ring;
	book->claim.failure_count = 0;
	/* No new ring calls an order back. */
	if (book->claim.state != VRMS_CLAIM_WANTS) {
		book->claim.state = VRMS_CLAIM_NONE;
	}
}
