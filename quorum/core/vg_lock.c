/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/core/vg_lock.h"

#include <assert.h>

static void add_message(struct vrms_vg_lock_plan *plan, enum vrms_vg_lock_message_kind kind,
			uint64_t ticket, uint32_t incarnation)
{
	assert(plan->count < sizeof(plan->messages) / sizeof(plan->messages[0]));
	plan->messages[plan->count++] = (struct vrms_vg_lock_message){kind, ticket, incarnation};
}

/* Sends this host's phase to the others.  Their earlier confirmations no longer count. */
static void announce(struct vrms_vg_lock *lock, struct vrms_vg_lock_plan *plan)
{
	lock->ticket = lock->confirmed_bits = lock->off_bits = 0;
	if (lock->phase != VRMS_VG_LOCK_WAITING) {
		add_message(plan,
			    lock->phase == VRMS_VG_LOCK_IDLE ? VRMS_VG_LOCK_FREE
							     : VRMS_VG_LOCK_HELD,
			    0, 0);
		return;
	}
	lock->ticket = ((lock->highest_ticket >> 32) + 1) << 32 | lock->view.self_id;
	lock->highest_ticket = lock->ticket;
	add_message(plan, VRMS_VG_LOCK_ASK, lock->ticket, lock->incarnation);
}

static void take_message(struct vrms_vg_lock *lock, uint64_t bit,
			 const struct vrms_vg_lock_message *message)
{
	if ((bit & lock->view.group_bits & ~lock->view.self_bit) == 0) {
		return;
	}
	if (message->kind == VRMS_VG_LOCK_YES) {
		lock->confirmed_bits |=
		    message->ticket == lock->ticket && message->incarnation == lock->incarnation
			? bit
			: 0;
		return;
	}
	lock->possible_holder_bits &= ~bit;
	lock->possible_holder_bits |= message->kind == VRMS_VG_LOCK_HELD ? bit : 0;
	lock->last[__builtin_ctzll(bit)] = *message;
	if (message->ticket > lock->highest_ticket) {
		lock->highest_ticket = message->ticket;
	}
}

static void confirm_others(struct vrms_vg_lock *lock, struct vrms_vg_lock_plan *plan)
{
	bool may_confirm = lock->phase != VRMS_VG_LOCK_HOLDING &&
			   (lock->possible_holder_bits & ~lock->view.group_bits) == 0;

	for (unsigned host = 0; host < VRMS_VG_LOCK_HOSTS_MAX; host++) {
		struct vrms_vg_lock_message *last = &lock->last[host];
		uint64_t bit = UINT64_C(1) << host;

		if ((lock->view.group_bits & bit) == 0) {
			*last = (struct vrms_vg_lock_message){0};
		} else if (last->kind == VRMS_VG_LOCK_ASK && may_confirm &&
			   (lock->phase == VRMS_VG_LOCK_IDLE || last->ticket < lock->ticket)) {
			lock->possible_holder_bits |= bit;
			add_message(plan, VRMS_VG_LOCK_YES, last->ticket, last->incarnation);
			*last = (struct vrms_vg_lock_message){0};
		}
	}
}

enum vrms_vg_lock_obstacle vrms_vg_lock_obstacle(const struct vrms_vg_lock *lock,
						 uint64_t *ret_bits)
{
	const struct vrms_vg_lock_view *view = &lock->view;
	const uint64_t bits[] = {
	    [VRMS_VG_LOCK_NO_DAEMON] = (view->ring_bits | view->self_bit) & ~view->group_bits,
	    [VRMS_VG_LOCK_LOST] = view->listed_bits & ~view->group_bits & ~lock->off_bits,
	    [VRMS_VG_LOCK_HOLDER_AWAY] = lock->possible_holder_bits & ~view->group_bits,
	    [VRMS_VG_LOCK_UNCONFIRMED] = view->group_bits & ~view->self_bit & ~lock->confirmed_bits,
	};

	*ret_bits = view->self_bit;
	if (!view->is_quorate) {
		return VRMS_VG_LOCK_NO_QUORUM;
	}
	for (unsigned i = VRMS_VG_LOCK_NO_DAEMON; i <= VRMS_VG_LOCK_UNCONFIRMED; i++) {
		if (bits[i] != 0) {
			*ret_bits = bits[i];
			return i;
		}
	}
	return VRMS_VG_LOCK_CLEAR;
}

void vrms_vg_lock_step(struct vrms_vg_lock *lock, const struct vrms_vg_lock_event *event,
		       struct vrms_vg_lock_plan *plan)
{
	uint64_t bits;

	plan->count = 0;
	switch (event->kind) {
	case VRMS_VG_LOCK_VIEW:
		lock->view = event->view;
		announce(lock, plan);
		break;
	case VRMS_VG_LOCK_WANT:
		lock->phase = VRMS_VG_LOCK_WAITING;
		announce(lock, plan);
		break;
	case VRMS_VG_LOCK_DONE:
		lock->phase = VRMS_VG_LOCK_IDLE;
		announce(lock, plan);
		break;
	case VRMS_VG_LOCK_RECEIVED:
		take_message(lock, event->bits, &event->message);
		break;
	case VRMS_VG_LOCK_OFF:
		lock->off_bits = event->bits;
		break;
	case VRMS_VG_LOCK_FENCED:
		lock->possible_holder_bits &= ~event->bits;
		break;
	}
	if (lock->phase == VRMS_VG_LOCK_WAITING &&
	    vrms_vg_lock_obstacle(lock, &bits) == VRMS_VG_LOCK_CLEAR) {
		lock->phase = VRMS_VG_LOCK_HOLDING;
	}
	confirm_others(lock, plan);
}
