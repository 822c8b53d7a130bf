/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/disk/differences.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "backup/repository/async_call.h"
#include "common/progress.h"

/* Threads take runs of blocks in turn, and hold the lock except while they read and hash. */
enum { RUN_BYTES = 2 << 20, RUN_BLOCKS_MAX = RUN_BYTES / VRMS_BLOCK_BYTES_MIN };

struct comparison {
	const struct vrms_restore *restore;
	uint32_t block_bytes;
	pthread_mutex_t lock;
	struct vrms_tree_cursor *cursor;
	struct vrms_differences *differences;
	uint64_t next_offset;
	unsigned int lane_count;
	int rc;
	struct vrms_error *error;
};

struct run {
	unsigned int lane;
	uint64_t offset;
	size_t size;
	uint8_t *data;
	struct vrms_coder *coder;
	struct vrms_name names[RUN_BLOCKS_MAX];
};

void vrms_differences_done(struct vrms_differences *differences)
{
	free(differences->bits);
	memset(differences, 0, sizeof(*differences));
}

bool vrms_differences_has(const struct vrms_differences *differences, uint64_t block)
{
	return differences == NULL || isset(differences->bits, block);
}

static int name_blocks(const struct comparison *comparison, struct run *run,
		       struct vrms_error *error)
{
	const struct vrms_target *target = comparison->restore->target;
	uint32_t block_bytes = comparison->block_bytes;
	int rc = target->read(target->context, run->lane, run->data, run->size, run->offset);

	if (rc < 0) {
		return vrms_error_errno(error, rc, "reading at %" PRIu64, run->offset);
	}
	if (rc == VRMS_TARGET_HOLE) {
		memset(run->names, 0, sizeof(run->names));
		return 0;
	}
	memset(run->data + run->size, 0,
	       RUN_BYTES - run->size); /* as a backup pads the last block */
	for (size_t at = 0; at < run->size && rc == 0; at += block_bytes) {
		rc = vrms_coder_name(run->coder, run->data + at, block_bytes,
				     &run->names[at / block_bytes], error);
	}
	return rc;
}

static int mark_blocks(struct comparison *comparison, const struct run *run,
		       struct vrms_error *error)
{
	struct vrms_differences *differences = comparison->differences;
	uint32_t block_bytes = comparison->block_bytes;

	for (size_t at = 0; at < run->size; at += block_bytes) {
		uint64_t block = (run->offset + at) / block_bytes;
		const struct vrms_name *leaf;
		int rc =
		    vrms_tree_cursor_leaf(comparison->cursor, block / VRMS_TREE_FAN, &leaf, error);

		if (rc < 0) {
			return rc;
		}
		const struct vrms_name *wanted = &leaf[block % VRMS_TREE_FAN];

		if (memcmp(wanted, &run->names[at / block_bytes], sizeof(*wanted)) != 0 ||
		    (comparison->restore->records_zeros && vrms_name_is_zero(wanted))) {
			setbit(differences->bits, block);
			differences->bytes += MIN(block_bytes, run->size - at);
			differences->data_blocks += !vrms_name_is_zero(wanted);
		}
	}
	vrms_progress_add(run->size);
	return 0;
}

static int compare_next(struct comparison *comparison, struct run *run, struct vrms_error *error)
{
	const struct vrms_restore *restore = comparison->restore;

	if (restore->stop != NULL && atomic_load(restore->stop)) {
		return vrms_error_set(error, -ECANCELED, "stopped");
	}
	run->offset = comparison->next_offset;
	run->size = MIN(RUN_BYTES, restore->part->bytes - run->offset);
	comparison->next_offset += run->size;
	pthread_mutex_unlock(&comparison->lock);
	int rc = name_blocks(comparison, run, error);

	pthread_mutex_lock(&comparison->lock);
	return rc < 0 ? rc : mark_blocks(comparison, run, error);
}

static void *compare_thread(void *argument)
{
	struct comparison *comparison = argument;
	const struct vrms_restore *restore = comparison->restore;
	struct vrms_coder_config config = vrms_repository_coder_config(restore->repository);
	struct run run = {.data = malloc(RUN_BYTES)};
	struct vrms_error error = {"out of memory"};
	int rc = -ENOMEM;

	if (run.data != NULL) {
		rc = vrms_coder_new(&config, &run.coder, &error);
	}
	pthread_mutex_lock(&comparison->lock);
	run.lane = comparison->lane_count++;
	while (rc == 0 && comparison->rc == 0 && comparison->next_offset < restore->part->bytes) {
		rc = compare_next(comparison, &run, &error);
	}
	if (rc < 0 && comparison->rc == 0) {
		comparison->rc = vrms_error_set(comparison->error, rc, "%s", error.text);
	}
	pthread_mutex_unlock(&comparison->lock);
	vrms_coder_free(run.coder);
	free(run.data);
	return NULL;
}

int vrms_differences_find(const struct vrms_restore *restore, struct vrms_differences *differences,
			  struct vrms_error *error)
{
	struct vrms_block_reader *reader VRMS_CLEANUP(vrms_block_reader_freep) = NULL;
	uint32_t block_bytes = vrms_repository_config(restore->repository)->block_bytes;
	uint64_t blocks = MAX(restore->part->tree.block_count, restore->part->bytes / block_bytes);
	int rc = vrms_block_reader_new(restore->repository, &reader, error);
	struct vrms_tree_cursor cursor = {.reader = reader, .tree = restore->part->tree};

	if (rc < 0) {
		return rc;
	}
	*differences = (struct vrms_differences){.bits = calloc(blocks / NBBY + 1, 1)};
	if (differences->bits == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	struct comparison comparison = {
	    .restore = restore,
	    .block_bytes = block_bytes,
	    .lock = PTHREAD_MUTEX_INITIALIZER,
	    .cursor = &cursor,
	    .differences = differences,
	    .error = error,
	};

	vrms_progress_expect(restore->part->bytes);
	if (vrms_async_run_threads(MIN(restore->thread_count, restore->target->lane_max),
				   compare_thread, &comparison) == 0) {
		return vrms_error_set(error, -EAGAIN, "no thread could be started");
	}
	vrms_progress_clear();
	return comparison.rc;
}
