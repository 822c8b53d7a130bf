/* arena.h - blocks of memory that are freed together.
 *
 * The model and the solvers allocate all their arrays when they are created and keep them to the
 * end.  Each of them has an arena, so that it needs no second list of its arrays to free them.
 * Without memory the program ends (common/alloc.h).
 *
 *	state->where = vrms_arena_alloc(&state->arena, units, sizeof(int));
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PLACEMENT_CORE_ARENA_H
#define VRMS_PLACEMENT_CORE_ARENA_H

#include "common/array.h"

struct vrms_arena {
	void **block;
	size_t count;
};

/* Returns zeroed memory for `count` elements, which lasts until vrms_arena_done(). */
static inline void *vrms_arena_alloc(struct vrms_arena *arena, size_t count, size_t size)
{
	return *VRMS_APPEND(arena->block, arena->count) = vrms_xcalloc(count, size);
}

static inline void vrms_arena_done(struct vrms_arena *arena)
{
	for (size_t i = 0; i < arena->count; i++) {
		free(arena->block[i]);
	}
	free(arena->block);
}

#endif
