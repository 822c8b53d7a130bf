/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/walk.h"

#include <errno.h>
#include <stdlib.h>

#include "common/progress.h"

#include "common/bytes.h"
#include "common/alloc.h"

struct vrms_walk {
	struct vrms_block_reader *reader;
	struct vrms_walk_step *slots; /* open addressing; a zero name is free */
	size_t slot_count;            /* a power of two */
	size_t used;
};

int vrms_walk_new(struct vrms_repository *repository, struct vrms_walk **ret_walk,
		  struct vrms_error *error)
{
	struct vrms_walk *walk VRMS_CLEANUP(vrms_walk_freep) = vrms_xcalloc(1, sizeof(*walk));
	int rc;

	walk->slot_count = 1024;
	walk->slots = vrms_xcalloc(walk->slot_count, sizeof(*walk->slots));
	rc = vrms_block_reader_new(repository, &walk->reader, error);
	if (rc == 0) {
		*ret_walk = VRMS_TAKE(walk);
	}
	return rc;
}

void vrms_walk_free(struct vrms_walk *walk)
{
	if (walk != NULL) {
		vrms_block_reader_free(walk->reader);
		free(walk->slots);
		free(walk);
	}
}

static struct vrms_walk_step *find_slot(struct vrms_walk_step *slots, size_t slot_count,
					const struct vrms_walk_step *met)
{
	size_t at = vrms_le32_get(met->name.bytes) & (slot_count - 1);

	while (!vrms_name_is_zero(&slots[at].name) &&
	       (slots[at].generation != met->generation ||
		vrms_name_compare(&slots[at].name, &met->name) != 0)) {
		at = (at + 1) & (slot_count - 1);
	}
	return &slots[at];
}

static int grow(struct vrms_walk *walk)
{
	size_t slot_count = walk->slot_count * 2;
	struct vrms_walk_step *slots = calloc(slot_count, sizeof(*slots));

	if (slots == NULL) {
		return -ENOMEM;
	}
	for (size_t i = 0; i < walk->slot_count; i++) {
		if (!vrms_name_is_zero(&walk->slots[i].name)) {
			*find_slot(slots, slot_count, &walk->slots[i]) = walk->slots[i];
		}
	}
	free(walk->slots);
	walk->slots = slots;
	walk->slot_count = slot_count;
	return 0;
}

/* 1 when it was met before, 0 when it is new (and is now remembered). */
static int meet(struct vrms_walk *walk, const struct vrms_walk_step *met)
{
	struct vrms_walk_step *slot;

	if (walk->used * 2 > walk->slot_count && grow(walk) < 0) {
		return -ENOMEM;
	}
	slot = find_slot(walk->slots, walk->slot_count, met);
	if (!vrms_name_is_zero(&slot->name)) {
		return 1;
	}
	*slot = *met;
	walk->used++;
	return 0;
}

struct descent {
	struct vrms_walk *walk;
	const struct vrms_walk_calls *calls;
	uint32_t generation;
	struct vrms_error *error;
};

/* Depth is at most VRMS_TREE_DEPTH_MAX, so the recursion is bounded. */
static int descend(struct descent *descent, const struct vrms_name *name, unsigned int level)
{
	struct vrms_name names[VRMS_TREE_FAN];
	struct vrms_walk_step step = {*name, descent->generation};
	struct vrms_want want = {*name, descent->generation, VRMS_TREE_NODE_BYTES};
	struct vrms_error text = {0};
	int rc;

	if (vrms_name_is_zero(name)) {
		return 0;
	}
	rc = meet(descent->walk, &step);
	if (rc != 0) {
		return rc < 0 ? vrms_error_errno(descent->error, rc, "walk") : 0;
	}
	rc = vrms_block_reader_get(descent->walk->reader, &want, names, &text);
	if (descent->calls->lost != NULL && (rc == -ENOENT || rc == -EBADMSG)) {
		return descent->calls->lost(descent->calls->context, &step, text.text);
	}
	if (rc < 0) {
		return vrms_error_set(descent->error, rc, "%s", text.text);
	}
	rc = descent->calls->seen(descent->calls->context, &step);
	for (size_t i = 0; i < VRMS_TREE_FAN && rc == 0; i++) {
		struct vrms_walk_step block = {names[i], descent->generation};

		if (level > 0) {
			rc = descend(descent, &names[i], level - 1);
		} else if (!vrms_name_is_zero(&names[i])) {
			rc = descent->calls->seen(descent->calls->context, &block);
		}
	}
	return rc;
}

void vrms_walk_expect(const struct vrms_point *points, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		for (size_t k = 0; k < points[i].part_count; k++) {
			vrms_progress_expect(points[i].parts[k].read_bytes);
		}
	}
}

int vrms_walk_point(struct vrms_walk *walk, const struct vrms_point *point,
		    const struct vrms_walk_calls *calls, struct vrms_error *error)
{
	struct descent descent = {walk, calls, point->generation, error};
	int rc = 0;

	for (size_t i = 0; i < point->part_count && rc == 0; i++) {
		const struct vrms_tree *tree = &point->parts[i].tree;

		rc = descend(&descent, &tree->root, vrms_tree_depth(tree->block_count) - 1);
		vrms_progress_add(point->parts[i].read_bytes);
	}
	vrms_progress_clear();
	return rc;
}
