/* restore_distant.c - restores a disk from a store whose reads are requests over a network.
 *
 * After many incrementals, neighbouring blocks of a disk lie in different packs.  So the disk is
 * restored in sections.  The blocks of a section are located first, and are sorted by their place
 * in the packs, so that one request fetches many of them.  A request also reads over gaps, but all
 * gaps of a section add at most GAPS_PCT to its bytes.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "backup/disk/differences.h"
#include "backup/repository/async_call.h"
#include "common/array.h"
#include "common/progress.h"

enum {
	/* The sections grow, because a small one begins to write soon, and a large one needs fewer
	 * requests.  Only the blocks that are fetched count. */
	SECTION_BLOCKS_MIN = 1 << 14,
	SECTION_BLOCKS_MAX = 1 << 18,
	REQUEST_BYTES = 16 << 20,
	GAP_BYTES_MAX = 1 << 20, /* To read over a larger gap takes longer than another request. */
	GAPS_PCT = 29,
	WRITE_BYTES = VRMS_BLOCK_BYTES_MAX,
	REQUESTS_PER_THREAD = 4,
	THREADS_MAX = 4,
	/* Small requests wait for the distance and not for the line, so this many times more of
	 * them run at once.  Each may then take only this share of REQUEST_BYTES. */
	SMALL_FACTOR = 4,
	LANES_MAX = 16,
};

struct wanted {
	uint64_t offset; /* in the disk */
	struct vrms_location location;
	bool is_joined; /* It may share a request with the block before it. */
};

struct worker {
	struct plan *plan;
	unsigned int lane;
	struct vrms_tree_cursor cursor; /* The worker owns its reader. */
	uint8_t *buffer; /* It is aligned, and has room for a block after WRITE_BYTES. */
};

struct plan {
	const struct vrms_restore *restore;
	uint32_t block_bytes;
	size_t section_blocks;
	uint64_t request_bytes_max;
	unsigned int lane_count;
	pthread_mutex_t lanes[LANES_MAX];
	int (*step)(struct worker *worker, struct vrms_error *error); /* 1: there is no more work */
	pthread_mutex_t lock;   /* It protects the members below, and the calls of `lost`. */
	uint64_t planned_bytes; /* of the disk */
	struct wanted *blocks;
	size_t count, next;
	unsigned int thread_count;
	int rc;
	struct vrms_error error;
};

static uint64_t cut(const struct plan *plan, uint64_t offset, uint64_t bytes)
{
	return MIN(bytes, plan->restore->part->bytes - offset);
}

static struct vrms_want want_of(const struct plan *plan, const struct vrms_name *name)
{
	return (struct vrms_want){*name, plan->restore->part->tree.generation, plan->block_bytes};
}

/* Returns 0 for damage that a salvaging restore goes on without, and otherwise rc. */
static int salvage(struct plan *plan, int rc, uint64_t offset, uint64_t bytes)
{
	const struct vrms_restore *restore = plan->restore;

	if (restore->lost == NULL || !(vrms_store_is_damage(rc) || rc == -ENOENT)) {
		return rc;
	}
	pthread_mutex_lock(&plan->lock);
	restore->lost(restore->lost_context, offset, cut(plan, offset, bytes));
	pthread_mutex_unlock(&plan->lock);
	return 0;
}

/* Writes the data, or zeros for NULL. */
static int write_range(struct worker *worker, const void *data, uint64_t offset, uint64_t bytes,
		       struct vrms_error *error)
{
	struct plan *plan = worker->plan;
	const struct vrms_target *target = plan->restore->target;
	int rc = 0;

	if (bytes == 0) {
		return 0;
	}
	bytes = cut(plan, offset, bytes);
	pthread_mutex_lock(&plan->lanes[worker->lane]);
	if (data != NULL) {
		rc = target->write(target->context, worker->lane, data, bytes, offset);
	} else if (!target->is_zeroed) {
		rc = target->zero(target->context, worker->lane, bytes, offset);
	}
	pthread_mutex_unlock(&plan->lanes[worker->lane]);
	vrms_progress_add(bytes);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "writing at %llu", (unsigned long long)offset);
	}
	return 0;
}

/* Adds the blocks of one level 0 node to the plan, and writes the zeros between them. */
static int plan_leaf(struct worker *worker, uint64_t start, struct vrms_error *error)
{
	struct plan *plan = worker->plan;
	uint64_t bytes = cut(plan, start, (uint64_t)VRMS_TREE_FAN * plan->block_bytes);
	uint64_t zeros = start;
	const struct vrms_name *names;
	int rc = vrms_tree_cursor_leaf(&worker->cursor, start / plan->block_bytes / VRMS_TREE_FAN,
				       &names, error);

	if (rc < 0) {
		if (salvage(plan, rc, start, bytes) < 0) {
			return rc;
		}
		return write_range(worker, NULL, start, bytes, error);
	}
	for (uint64_t at = start; at < start + bytes && rc == 0; at += plan->block_bytes, names++) {
		struct vrms_want want = want_of(plan, names);
		struct wanted block = {.offset = at};

		if (!vrms_differences_has(plan->restore->differences, at / plan->block_bytes)) {
			rc = write_range(worker, NULL, zeros, at - zeros, error);
			zeros = at + plan->block_bytes;
			vrms_progress_add(cut(plan, at, plan->block_bytes));
			continue;
		}
		if (vrms_name_is_zero(names)) {
			continue;
		}
		rc = vrms_block_reader_locate(worker->cursor.reader, &want, &block.location, error);
		if (rc < 0) {
			rc = salvage(plan, rc, at, plan->block_bytes);
			continue;
		}
		pthread_mutex_lock(&plan->lock);
		*VRMS_APPEND(plan->blocks, plan->count) = block;
		pthread_mutex_unlock(&plan->lock);
		rc = write_range(worker, NULL, zeros, at - zeros, error);
		zeros = at + plan->block_bytes;
	}
	if (rc < 0 || zeros >= start + bytes) {
		return rc;
	}
	return write_range(worker, NULL, zeros, start + bytes - zeros, error);
}

static int plan_next_leaf(struct worker *worker, struct vrms_error *error)
{
	struct plan *plan = worker->plan;

	pthread_mutex_lock(&plan->lock);
	uint64_t start = plan->planned_bytes;
	bool is_done = start >= plan->restore->part->bytes || plan->count >= plan->section_blocks;

	plan->planned_bytes += is_done ? 0 : (uint64_t)VRMS_TREE_FAN * plan->block_bytes;
	pthread_mutex_unlock(&plan->lock);
	return is_done ? 1 : plan_leaf(worker, start, error);
}

static int compare_places(const void *a, const void *b)
{
	const struct vrms_location *first = &((const struct wanted *)a)->location;
	const struct vrms_location *second = &((const struct wanted *)b)->location;

	return first->pack != second->pack
		   ? (first->pack > second->pack ? 1 : -1)
		   : vrms_pack_entry_compare_offsets(&first->entry, &second->entry);
}

static uint64_t end_of(const struct wanted *block)
{
	return (uint64_t)block->location.entry.offset + VRMS_RECORD_HEADER_BYTES +
	       block->location.entry.stored_bytes;
}

/* Sorts the section's blocks, and joins neighbours as far as the budget for gaps allows, over the
 * smallest gaps first.  Returns whether the requests are small on average. */
static bool join_blocks(struct plan *plan)
{
	struct wanted *blocks = plan->blocks;
	uint64_t bytes = 0, requests = plan->count;

	qsort(blocks, plan->count, sizeof(*blocks), compare_places);
	for (size_t i = 0; i < plan->count; i++) {
		if (i == 0 || compare_places(&blocks[i - 1], &blocks[i]) != 0) {
			bytes += end_of(&blocks[i]) - blocks[i].location.entry.offset;
		}
	}
	uint64_t budget = bytes * GAPS_PCT / 100;

	for (uint64_t gap_max = 1 << 10; gap_max <= GAP_BYTES_MAX; gap_max *= 2) {
		for (size_t i = 1; i < plan->count; i++) {
			uint64_t end = end_of(&blocks[i - 1]);
			uint64_t gap = MAX(blocks[i].location.entry.offset, end) - end;

			if (!blocks[i].is_joined && gap <= MIN(gap_max, budget) &&
			    blocks[i].location.pack == blocks[i - 1].location.pack) {
				blocks[i].is_joined = true;
				budget -= gap;
				requests--;
			}
		}
	}
	return bytes / requests < REQUEST_BYTES / SMALL_FACTOR / SMALL_FACTOR;
}

/* Takes the blocks of the next request, and returns their number. */
static size_t take_request(struct plan *plan, const struct wanted **ret_first)
{
	pthread_mutex_lock(&plan->lock);
	const struct wanted *first = plan->blocks + plan->next;
	size_t count = plan->next < plan->count;

	while (plan->next + count < plan->count && first[count].is_joined &&
	       end_of(&first[count]) - first->location.entry.offset <= plan->request_bytes_max) {
		count++;
	}
	plan->next += count;
	pthread_mutex_unlock(&plan->lock);
	*ret_first = first;
	return count;
}

/* Reads the copy that was located, and asks the index again only if that copy is of no use. */
static int read_block(struct worker *worker, const struct wanted *block, uint8_t *ret_data,
		      struct vrms_error *error)
{
	struct vrms_block_reader *reader = worker->cursor.reader;
	struct vrms_want want = want_of(worker->plan, &block->location.entry.name);
	uint32_t raw_bytes;
	int rc = vrms_block_reader_check(reader, &block->location, ret_data, &raw_bytes, NULL);

	if (rc < 0 || raw_bytes != want.raw_bytes) {
		rc = vrms_block_reader_get(reader, &want, ret_data, error);
	}
	if (rc < 0) {
		memset(ret_data, 0, want.raw_bytes);
		return salvage(worker->plan, rc, block->offset, want.raw_bytes);
	}
	return 0;
}

static int restore_next_request(struct worker *worker, struct vrms_error *error)
{
	struct plan *plan = worker->plan;
	const struct wanted *blocks;
	size_t filled = 0, count = take_request(plan, &blocks);

	if (count == 0) {
		return 1;
	}
	int rc = vrms_block_reader_prefetch(worker->cursor.reader, &blocks->location,
					    end_of(&blocks[count - 1]), error);

	for (size_t i = 0; i < count && rc == 0; i++) {
		uint64_t end = blocks[i].offset + plan->block_bytes;

		rc = read_block(worker, &blocks[i], worker->buffer + filled, error);
		filled += plan->block_bytes;
		if (rc == 0 &&
		    (filled == WRITE_BYTES || i + 1 == count || blocks[i + 1].offset != end)) {
			rc = write_range(worker, worker->buffer, end - filled, filled, error);
			filled = 0;
		}
	}
	return rc;
}

static void *work_thread(void *argument)
{
	struct plan *plan = argument;
	const struct vrms_restore *restore = plan->restore;
	struct worker worker = {
	    .plan = plan,
	    .cursor.tree = restore->part->tree,
	    .buffer = aligned_alloc(VRMS_STORE_ALIGN, WRITE_BYTES + VRMS_BLOCK_BYTES_MAX),
	};
	struct vrms_error error = {"out of memory"};
	int rc = -ENOMEM;

	if (worker.buffer != NULL) {
		rc = vrms_block_reader_new(restore->repository, &worker.cursor.reader, &error);
	}
	pthread_mutex_lock(&plan->lock);
	worker.lane = plan->thread_count++ % plan->lane_count;
	while (rc == 0 && plan->rc == 0) {
		pthread_mutex_unlock(&plan->lock);
		if (restore->stop != NULL && atomic_load(restore->stop)) {
			rc = vrms_error_set(&error, -ECANCELED, "stopped");
		} else {
			rc = plan->step(&worker, &error);
		}
		pthread_mutex_lock(&plan->lock);
	}
	if (rc < 0 && plan->rc == 0) {
		plan->rc = rc;
		plan->error = error;
	}
	pthread_mutex_unlock(&plan->lock);
	vrms_block_reader_free(worker.cursor.reader);
	free(worker.buffer);
	return NULL;
}

static void run_steps(struct plan *plan, int (*step)(struct worker *, struct vrms_error *),
		      unsigned int factor)
{
	unsigned int threads = MIN(MAX(plan->restore->thread_count, 1), THREADS_MAX);

	plan->step = step;
	plan->request_bytes_max = REQUEST_BYTES / factor;
	if (vrms_async_run_threads(threads * REQUESTS_PER_THREAD * factor, work_thread, plan) ==
	    0) {
		work_thread(plan);
	}
}

int vrms_restore_distant(const struct vrms_restore *restore, struct vrms_error *error)
{
	struct plan plan = {
	    .restore = restore,
	    .block_bytes = vrms_repository_config(restore->repository)->block_bytes,
	    .section_blocks = SECTION_BLOCKS_MIN,
	    .lane_count =
		MAX(MIN(MIN(restore->thread_count, restore->target->lane_max), LANES_MAX), 1),
	    .lock = PTHREAD_MUTEX_INITIALIZER,
	};

	for (size_t i = 0; i < LANES_MAX; i++) {
		plan.lanes[i] = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
	}
	while (plan.rc == 0 && plan.planned_bytes < restore->part->bytes) {
		plan.count = plan.next = 0;
		run_steps(&plan, plan_next_leaf, SMALL_FACTOR);
		if (plan.rc == 0 && plan.count > 0) {
			run_steps(&plan, restore_next_request,
				  join_blocks(&plan) ? SMALL_FACTOR : 1);
		}
		plan.section_blocks = MIN(2 * plan.section_blocks, SECTION_BLOCKS_MAX);
	}
	free(plan.blocks);
	return plan.rc < 0 ? vrms_error_set(error, plan.rc, "%s", plan.error.text) : 0;
}
