/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/migration/convergence.h"

#include <sys/param.h>

enum {
	STALL_MS = 120000,
	SET_UP_MS = 1200000, /* the target may have to allocate and clear all of the memory */
};

/* libvirt's number of the pass counts how often QEMU has fetched the dirty pages (dirty-sync-count
 * of query-migrate).  QEMU may also do that in the middle of a long pass, so the next pass counts
 * only when half of this one has been sent. */
static void begin_pass(struct vrms_convergence *state, int64_t elapsed_ms)
{
	state->due_bytes = state->remaining_bytes / 2;
	if (state->best_bytes == 0 || state->remaining_bytes <= state->best_bytes / 10 * 9) {
		state->best_bytes = state->remaining_bytes;
		state->gained_ms = elapsed_ms;
		state->futile_count = 0;
	} else {
		state->futile_count++;
		state->downtime_ms = MIN(2 * state->downtime_ms, VRMS_DOWNTIME_MS_MAX);
	}
}

const char *vrms_convergence_step(struct vrms_convergence *state,
				  const struct vrms_migration_progress *progress,
				  int64_t elapsed_ms)
{
	uint64_t bytes = progress != NULL ? progress->remaining_bytes : 0;

	if (progress != NULL && bytes == 0 && state->remaining_bytes == 0) {
		state->moved_ms = elapsed_ms;
		return elapsed_ms >= SET_UP_MS ? "the copy has not begun" : NULL;
	}
	if (bytes == 0 || bytes == state->remaining_bytes) {
		return elapsed_ms - state->moved_ms >= STALL_MS ? "the copy has stalled" : NULL;
	}
	if (bytes < state->remaining_bytes) {
		state->due_bytes -= MIN(state->due_bytes, state->remaining_bytes - bytes);
	}
	state->remaining_bytes = bytes;
	state->moved_ms = elapsed_ms;
	if (progress->pass_count > MAX(state->pass, 1) && state->due_bytes == 0) {
		begin_pass(state, elapsed_ms);
	}
	state->pass = progress->pass_count;
	if (state->futile_count >= state->futile_count_max &&
	    elapsed_ms - state->gained_ms >= STALL_MS) {
		return "the guest changes its memory faster than it is copied";
	}
	return NULL;
}
