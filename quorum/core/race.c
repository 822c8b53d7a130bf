/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/core/race.h"

/* The side without the DC is asked later, on a busy host by more than the 2 s. */
enum { ASKED_MS = 5000 };

void vrms_duel_begin(struct vrms_duel *duel, const struct vrms_duel_config *config, int64_t now_ms)
{
	*duel = (struct vrms_duel){
	    .config = *config,
	    /* Beyond the tickets of earlier attempts, which may still wait to be written. */
	    .wish = {.ticket = (uint32_t)now_ms, .hold_ms = config->order_ms},
	    .begin_ms = now_ms,
	    .read_ms = now_ms,
	    .able_ms = now_ms,
	    .claimed_ms = now_ms,
	};
}

static void wish(struct vrms_duel *duel, bool wants, int64_t now_ms)
{
	duel->wish.ticket++;
	duel->wish.wants = wants;
	duel->has_wish = true;
	duel->is_written = false;
	duel->wished_ms = now_ms;
}

static enum vrms_verdict_answer end(struct vrms_duel *duel, bool shoots, enum vrms_reason reason,
				    enum vrms_reason *ret_reason)
{
	duel->wish.wants = duel->wish.is_shot = shoots;
	duel->has_wish = duel->has_wish || shoots;
	*ret_reason = reason;
	return shoots ? VRMS_VERDICT_DONE : VRMS_VERDICT_REFUSE;
}

static bool is_lesser(const struct vrms_duel *duel, const struct vrms_duel_look *look)
{
	const struct vrms_claim_rank *own = &look->own.claim.rank, *other = &look->other.claim.rank;

	if (own->broken_count != other->broken_count) {
		return own->broken_count > other->broken_count;
	}
	if (own->priority != other->priority) {
		return own->priority < other->priority;
	}
	if (own->vm_count != other->vm_count) {
		return own->vm_count < other->vm_count;
	}
	return !duel->config.is_lower;
}

static bool is_member(const struct vrms_duel_look *look)
{
	return look->member == VRMS_VERDICT_MEMBER_IN;
}

/* Rules 1 and 3. */
static bool lets_other_begin(const struct vrms_duel *duel, const struct vrms_duel_look *look)
{
	const struct vrms_claim *own = &look->own.claim, *other = &look->other.claim;

	if (look->other.is_silent || is_member(look)) {
		return false;
	}
	if (own->failure_count != other->failure_count) {
		return own->failure_count > other->failure_count &&
		       look->now_ms - duel->claimed_ms < duel->config.wait_ms;
	}
	return is_lesser(duel, look) &&
	       look->now_ms - duel->begin_ms < (other->is_asked ? ASKED_MS : VRMS_DUEL_LESSER_MS);
}

static bool other_claims(const struct vrms_duel *duel, const struct vrms_duel_look *look)
{
	return look->other.claim.state == VRMS_CLAIM_WANTS &&
	       look->other.still_ms < duel->config.order_ms;
}

/* Rules 2 and 4.  True: it may shoot. */
static bool contend(struct vrms_duel *duel, const struct vrms_duel_look *look, bool was_written)
{
	bool is_barred = other_claims(duel, look);
	/* From the level before this one: the turn goes on. */
	bool is_inherited = !duel->has_wish && look->own.claim.state == VRMS_CLAIM_WANTS;

	if (is_barred) {
		duel->claimed_ms = look->now_ms;
	}
	if (!duel->wish.wants) {
		if (is_inherited || (!is_barred && !lets_other_begin(duel, look))) {
			wish(duel, true, look->now_ms);
		}
		return false;
	}
	/* The read that showed the own claim first may have taken the other slot before it. */
	if (!was_written || !duel->is_written) {
		return false;
	}
	if (is_barred && !duel->config.is_lower) {
		wish(duel, false, look->now_ms);
	}
	return !is_barred;
}

static bool is_fenced_itself(const struct vrms_duel_look *look)
{
	const struct vrms_claim *own = &look->own.claim, *other = &look->other.claim;

	return other->state == VRMS_CLAIM_DONE && other->target_boot == own->boot &&
	       other->ring == own->ring;
}

static bool can_write(const struct vrms_duel *duel, const struct vrms_duel_look *look)
{
	return look->own.claim.state != VRMS_CLAIM_UNSPOKEN && !look->own.is_silent &&
	       (!duel->has_wish || duel->is_written ||
		look->now_ms - duel->wished_ms < VRMS_DUEL_STUCK_MS);
}

static bool has_waited(const struct vrms_duel *duel, int64_t waited_ms, int times)
{
	return waited_ms >= (times + (duel->config.is_lower ? 0 : 1)) * duel->config.wait_ms;
}

static enum vrms_verdict_answer take_slots(struct vrms_duel *duel,
					   const struct vrms_duel_look *look,
					   enum vrms_reason *ret_reason)
{
	bool stands = look->own.claim.state == VRMS_CLAIM_WANTS;
	bool was_written = duel->is_written;

	duel->read_ms = look->now_ms;
	duel->wish.target_boot = look->other.claim.boot;
	duel->is_written =
	    look->own.claim.ticket == duel->wish.ticket && stands == duel->wish.wants;
	/* When neither host can claim, rule 5 keeps them apart. */
	if (look->other.claim.state == VRMS_CLAIM_UNSPOKEN &&
	    look->own.claim.state != VRMS_CLAIM_UNSPOKEN) {
		return VRMS_VERDICT_DONE;
	}
	if (is_fenced_itself(look)) {
		return end(duel, false, VRMS_REASON_DUEL_LOST, ret_reason);
	}
	if (!can_write(duel, look)) {
		/* A claim that cannot be taken back keeps the other one waiting for T first. */
		return has_waited(duel, look->now_ms - duel->able_ms, stands ? 2 : 1)
			   ? end(duel, true, VRMS_REASON_DUEL_MUTE, ret_reason)
			   : VRMS_VERDICT_WAIT;
	}
	duel->able_ms = look->now_ms;
	if (!contend(duel, look, was_written)) {
		return VRMS_VERDICT_WAIT;
	}
	if (is_member(look)) {
		return end(duel, true, VRMS_REASON_VERDICT_MEMBER, ret_reason);
	}
	return end(duel, true,
		   look->other.is_silent ? VRMS_REASON_VERDICT_SILENT : VRMS_REASON_DUEL_WON,
		   ret_reason);
}

enum vrms_verdict_answer vrms_duel_step(struct vrms_duel *duel, const struct vrms_duel_look *look,
					enum vrms_reason *ret_reason)
{
	if (is_member(look) &&
	    (look->is_read ? !can_write(duel, look) && !other_claims(duel, look)
			   : look->now_ms - duel->read_ms >= VRMS_DUEL_STUCK_MS)) {
		return end(duel, true, VRMS_REASON_VERDICT_MEMBER, ret_reason);
	}
	if (look->is_read) {
		return take_slots(duel, look, ret_reason);
	}
	return has_waited(duel, look->now_ms - duel->read_ms, VRMS_DUEL_WAITS - 1)
		   ? end(duel, true, VRMS_REASON_DUEL_BLIND, ret_reason)
		   : VRMS_VERDICT_WAIT;
}

bool vrms_duel_end(struct vrms_duel *duel, enum vrms_verdict_answer answer)
{
	if (answer == VRMS_VERDICT_REFUSE) {
		duel->wish.wants = duel->wish.is_shot = false;
	}
	return duel->has_wish;
}
