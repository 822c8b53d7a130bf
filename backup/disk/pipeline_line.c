/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/disk/pipeline_line.h"

void vrms_line_wake_all(struct vrms_line *line)
{
	pthread_cond_broadcast(&line->can_enter);
	pthread_cond_broadcast(&line->can_code);
	pthread_cond_broadcast(&line->can_store);
}

void vrms_line_fail(struct vrms_line *line, int rc, const struct vrms_error *error)
{
	pthread_mutex_lock(&line->lock);
	if (line->rc == 0) {
		line->rc = rc;
		line->error = *error;
	}
	vrms_line_wake_all(line);
	pthread_mutex_unlock(&line->lock);
}

static const struct vrms_line_slot *slot_of(const struct vrms_line *line, uint64_t piece)
{
	return &line->slots[piece % VRMS_LINE_SLOTS];
}

void vrms_line_set(struct vrms_line *line, struct vrms_line_slot *slot, enum vrms_line_state state)
{
	pthread_mutex_lock(&line->lock);
	slot->state = state;
	if (state == SLOT_READ && slot == slot_of(line, line->next_code)) {
		pthread_cond_signal(&line->can_code);
	} else if (state == SLOT_CODED && slot == slot_of(line, line->next_store)) {
		pthread_cond_signal(&line->can_store);
	}
	pthread_mutex_unlock(&line->lock);
}
