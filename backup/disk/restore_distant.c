/* restore_distant.c - restores a disk from a store whose reads are requests over a network.
 *
 * After many incrementals, neighbouring blocks of a disk lie in different packs.  So the blocks of
 * each GiB are sorted by their place in the packs, and one request fetches many of them.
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
#include "common/progress.h"

enum {
	SECTION_BYTES = 1 << 30, /* The disk is planned in sections of this size. */
	REQUEST_BYTES = 16 << 20,
	GAP_BYTES = 1 << 20, /* To read over a smaller gap is cheaper than another request. */
	WRITE_BYTES = VRMS_BLOCK_BYTES_MAX,
	REQUESTS_PER_LANE = 4,
	LANES_MAX = 16,
};

struct wanted {
	uint64_t offset; /* in the disk */
	struct vrms_location location;
};

struct plan {
	const struct vrms_restore *restore;
	uint32_t block_bytes;
	struct wanted *blocks;
	size_t count;
	unsigned int lane_count;
	pthread_mutex_t lanes[LANES_MAX];
	pthread_mutex_t lock; /* It protects the members below, and the calls of `lost`. */
	size_t next;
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

static int write_zeros(struct plan *plan, uint64_t offset, uint64_t bytes, struct vrms_error *error)
{
	const struct vrms_target *target = plan->restore->target;

	if (bytes == 0) {
		return 0;
	}
	bytes = cut(plan, offset, bytes);
	int rc = target->is_zeroed ? 0 : target->zero(target->context, 0, bytes, offset);

	vrms_progress_add(bytes);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "writing at %llu", (unsigned long long)offset);
	}
	return 0;
}

/* Adds the blocks of one level 0 node to the plan, and writes the zeros between them. */
static int plan_leaf(struct plan *plan, struct vrms_block_reader *reader,
		     struct vrms_tree_cursor *cursor, uint64_t start, struct vrms_error *error)
{
	uint64_t bytes = cut(plan, start, (uint64_t)VRMS_TREE_FAN * plan->block_bytes);
	uint64_t zeros = start;
	const struct vrms_name *names;
	int rc =
	    vrms_tree_cursor_leaf(cursor, start / plan->block_bytes / VRMS_TREE_FAN, &names, error);

	if (rc < 0) {
		if (salvage(plan, rc, start, bytes) < 0) {
			return rc;
		}
		return write_zeros(plan, start, bytes, error);
	}
	for (uint64_t at = start; at < start + bytes && rc == 0; at += plan->block_bytes, names++) {
		struct vrms_want want = want_of(plan, names);

		if (!vrms_differences_has(plan->restore->differences, at / plan->block_bytes)) {
			rc = write_zeros(plan, zeros, at - zeros, error);
			zeros = at + plan->block_bytes;
			vrms_progress_add(cut(plan, at, plan->block_bytes));
			continue;
		}
		if (vrms_name_is_zero(names)) {
			continue;
		}
		plan->blocks[plan->count].offset = at;
		rc = vrms_block_reader_locate(reader, &want, &plan->blocks[plan->count].location,
					      error);
		if (rc < 0) {
			rc = salvage(plan, rc, at, plan->block_bytes);
			continue;
		}
		plan->count++;
		rc = write_zeros(plan, zeros, at - zeros, error);
		zeros = at + plan->block_bytes;
	}
	if (rc < 0 || zeros >= start + bytes) {
		return rc;
	}
	return write_zeros(plan, zeros, start + bytes - zeros, error);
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

/* Takes the blocks of the next request, and returns their number. */
static size_t take_request(struct plan *plan, const struct wanted **ret_first)
{
	const atomic_bool *stop = plan->restore->stop;
	size_t count = 0;

	pthread_mutex_lock(&plan->lock);
	if (plan->rc == 0 && stop != NULL && atomic_load(stop)) {
		plan->rc = vrms_error_set(&plan->error, -ECANCELED, "stopped");
	}
	const struct wanted *first = plan->blocks + plan->next;

	while (plan->rc == 0 && plan->next + count < plan->count &&
	       (count == 0 ||
		(first[count].location.pack == first->location.pack &&
		 first[count].location.entry.offset <= end_of(&first[count - 1]) + GAP_BYTES &&
		 end_of(&first[count]) - first->location.entry.offset <= REQUEST_BYTES))) {
		count++;
	}
	plan->next += count;
	pthread_mutex_unlock(&plan->lock);
	*ret_first = first;
	return count;
}

struct worker {
	struct plan *plan;
	unsigned int lane;
	struct vrms_block_reader *reader;
	uint8_t *buffer; /* WRITE_BYTES, aligned */
};

static int write_buffer(struct worker *worker, uint64_t offset, size_t size,
			struct vrms_error *error)
{
	struct plan *plan = worker->plan;
	const struct vrms_target *target = plan->restore->target;

	size = cut(plan, offset, size);
	pthread_mutex_lock(&plan->lanes[worker->lane]);
	int rc = target->write(target->context, worker->lane, worker->buffer, size, offset);

	pthread_mutex_unlock(&plan->lanes[worker->lane]);
	vrms_progress_add(size);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "writing at %llu", (unsigned long long)offset);
	}
	return 0;
}

static int restore_request(struct worker *worker, const struct wanted *blocks, size_t count,
			   struct vrms_error *error)
{
	struct plan *plan = worker->plan;
	size_t filled = 0;
	int rc = vrms_block_reader_prefetch(worker->reader, &blocks->location,
					    end_of(&blocks[count - 1]), error);

	for (size_t i = 0; i < count && rc == 0; i++) {
		struct vrms_want want = want_of(plan, &blocks[i].location.entry.name);
		uint64_t end = blocks[i].offset + plan->block_bytes;

		rc = vrms_block_reader_get(worker->reader, &want, worker->buffer + filled, error);
		if (rc < 0) {
			memset(worker->buffer + filled, 0, plan->block_bytes);
			rc = salvage(plan, rc, blocks[i].offset, plan->block_bytes);
		}
		filled += plan->block_bytes;
		if (rc == 0 &&
		    (filled == WRITE_BYTES || i + 1 == count || blocks[i + 1].offset != end)) {
			rc = write_buffer(worker, end - filled, filled, error);
			filled = 0;
		}
	}
	return rc;
}

static void *work_thread(void *argument)
{
	struct plan *plan = argument;
	struct worker worker = {plan, .buffer = aligned_alloc(VRMS_STORE_ALIGN, WRITE_BYTES)};
	struct vrms_error error = {"out of memory"};
	const struct wanted *blocks;
	int rc = -ENOMEM;

	if (worker.buffer != NULL) {
		rc = vrms_block_reader_new(plan->restore->repository, &worker.reader, &error);
	}
	pthread_mutex_lock(&plan->lock);
	worker.lane = plan->thread_count++ % plan->lane_count;
	pthread_mutex_unlock(&plan->lock);
	for (size_t count; rc == 0 && (count = take_request(plan, &blocks)) > 0;) {
		rc = restore_request(&worker, blocks, count, &error);
	}
	pthread_mutex_lock(&plan->lock);
	if (rc < 0 && plan->rc == 0) {
		plan->rc = rc;
		plan->error = error;
	}
	pthread_mutex_unlock(&plan->lock);
	vrms_block_reader_free(worker.reader);
	free(worker.buffer);
	return NULL;
}

static int restore_section(struct plan *plan, uint64_t start, struct vrms_error *error)
{
	struct vrms_block_reader *reader VRMS_CLEANUP(vrms_block_reader_freep) = NULL;
	const struct vrms_restore *restore = plan->restore;
	uint64_t end = start + cut(plan, start, SECTION_BYTES);
	int rc = vrms_block_reader_new(restore->repository, &reader, error);
	struct vrms_tree_cursor cursor = {.reader = reader, .tree = restore->part->tree};

	plan->count = plan->next = 0;
	for (; start < end && rc == 0; start += (uint64_t)VRMS_TREE_FAN * plan->block_bytes) {
		rc = plan_leaf(plan, reader, &cursor, start, error);
	}
	if (rc < 0) {
		return rc;
	}
	qsort(plan->blocks, plan->count, sizeof(*plan->blocks), compare_places);
	if (vrms_async_run_threads(REQUESTS_PER_LANE * MAX(restore->thread_count, 1), work_thread,
				   plan) == 0) {
		work_thread(plan);
	}
	if (plan->rc < 0) {
		return vrms_error_set(error, plan->rc, "%s", plan->error.text);
	}
	return 0;
}

int vrms_restore_distant(const struct vrms_restore *restore, struct vrms_error *error)
{
	struct plan plan = {
	    .restore = restore,
	    .block_bytes = vrms_repository_config(restore->repository)->block_bytes,
	    .lane_count =
		MAX(MIN(MIN(restore->thread_count, restore->target->lane_max), LANES_MAX), 1),
	    .lock = PTHREAD_MUTEX_INITIALIZER,
	};
	struct wanted *blocks VRMS_CLEANUP(vrms_freep) =
	    calloc(SECTION_BYTES / plan.block_bytes, sizeof(*blocks));
	int rc = 0;

	if (blocks == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	plan.blocks = blocks;
	for (size_t i = 0; i < LANES_MAX; i++) {
		plan.lanes[i] = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
	}
	for (uint64_t start = 0; start < restore->part->bytes && rc == 0; start += SECTION_BYTES) {
		rc = restore_section(&plan, start, error);
	}
	return rc;
}
