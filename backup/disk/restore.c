/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/disk/restore.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "backup/disk/differences.h"
#include "backup/repository/async_call.h"
#include "backup/repository/file_io.h"
#include "backup/repository/part_reader.h"
#include "common/progress.h"

enum { RUN_BYTES = 1 << 20, READ_BYTES_MAX = 64 << 20 };

/* Threads take level 0 nodes of the map in turn: each node is read once. */
struct work {
	const struct vrms_restore *restore;
	uint32_t block_bytes;
	pthread_mutex_t lock;
	uint64_t next_leaf;
	uint64_t leaf_count;
	unsigned int lanes;
	int rc;
	struct vrms_error error;
};

struct worker {
	struct work *work;
	unsigned int lane;
	struct vrms_block_reader *reader;
	struct vrms_tree_cursor cursor;
	uint8_t *buffer; /* at least RUN_BYTES, aligned */
};

int vrms_target_publish(struct vrms_target *target, struct vrms_error *error)
{
	return target->path != NULL ? vrms_target_path_publish(target->path, error) : 0;
}

void vrms_target_close(struct vrms_target *target)
{
	if (target->close != NULL) {
		target->close(target->context);
		target->close = NULL;
		target->path = NULL;
	}
}

static bool take_leaf(struct work *work, uint64_t *ret_leaf)
{
	const atomic_bool *stop = work->restore->stop;
	bool has_leaf;

	pthread_mutex_lock(&work->lock);
	if (work->rc == 0 && stop != NULL && atomic_load(stop)) {
		work->rc = vrms_error_set(&work->error, -ECANCELED, "stopped");
	}
	has_leaf = work->rc == 0 && work->next_leaf < work->leaf_count;
	*ret_leaf = work->next_leaf;
	work->next_leaf += has_leaf;
	pthread_mutex_unlock(&work->lock);
	return has_leaf;
}

static uint64_t cut(const struct worker *worker, uint64_t offset, uint64_t bytes)
{
	uint64_t left = worker->work->restore->part->bytes - offset;

	return bytes < left ? bytes : left;
}

static int write_zeros(struct worker *worker, uint64_t offset, uint64_t bytes)
{
	const struct vrms_target *target = worker->work->restore->target;

	if (target->is_zeroed) {
		return 0;
	}
	return target->zero(target->context, worker->lane, cut(worker, offset, bytes), offset);
}

/* Whether the restore goes on without a block.  A block that is only out of reach, as after a
 * time-out, is not given up. */
static bool does_without(struct worker *worker, int rc, uint64_t offset, uint64_t bytes)
{
	const struct vrms_restore *restore = worker->work->restore;

	if (restore->lost == NULL || !(vrms_store_is_damage(rc) || rc == -ENOENT)) {
		return false;
	}
	pthread_mutex_lock(&worker->work->lock);
	restore->lost(restore->lost_context, offset, cut(worker, offset, bytes));
	pthread_mutex_unlock(&worker->work->lock);
	return true;
}

static int read_run(struct worker *worker, const struct vrms_name *names, size_t count,
		    uint64_t offset, struct vrms_error *error)
{
	uint32_t block_bytes = worker->work->block_bytes;
	const int *spool = worker->work->restore->spool;
	int rc = 0;

	if (spool != NULL) {
		rc = vrms_io_read(*spool, worker->buffer, cut(worker, offset, count * block_bytes),
				  offset);
		return rc < 0 ? vrms_error_errno(error, rc, "reading the temporary file") : 0;
	}
	for (size_t i = 0; i < count && rc == 0; i++) {
		struct vrms_want want = {
		    .name = names[i],
		    .generation = worker->work->restore->part->tree.generation,
		    .raw_bytes = block_bytes,
		};

		rc = vrms_block_reader_get(worker->reader, &want, worker->buffer + i * block_bytes,
					   error);
		if (rc < 0 && does_without(worker, rc, offset + i * block_bytes, block_bytes)) {
			memset(worker->buffer + i * block_bytes, 0, block_bytes);
			rc = 0;
		}
	}
	return rc;
}

/* How many blocks from here are all zero, or all not zero. */
static size_t run_length(const struct vrms_name *names, size_t left, size_t max)
{
	bool is_zero = vrms_name_is_zero(&names[0]);
	size_t length = 1;

	while (length < left && (is_zero || length < max) &&
	       vrms_name_is_zero(&names[length]) == is_zero) {
		length++;
	}
	return length;
}

/* How many blocks from here all differ from the target's, or are all the same. */
static size_t alike_length(const struct vrms_differences *differences, uint64_t block, size_t left)
{
	bool differs = vrms_differences_has(differences, block);
	size_t length = 1;

	while (length < left && vrms_differences_has(differences, block + length) == differs) {
		length++;
	}
	return length;
}

static int restore_leaf(struct worker *worker, uint64_t leaf, struct vrms_error *error)
{
	const struct vrms_restore *restore = worker->work->restore;
	const struct vrms_target *target = restore->target;
	uint64_t block_bytes = worker->work->block_bytes;
	uint64_t first = leaf * VRMS_TREE_FAN;
	uint64_t left = restore->part->tree.block_count - first;
	size_t count = left < VRMS_TREE_FAN ? left : VRMS_TREE_FAN;
	const struct vrms_name *names;
	int rc = vrms_tree_cursor_leaf(&worker->cursor, leaf, &names, error);

	if (rc < 0 && does_without(worker, rc, first * block_bytes, count * block_bytes)) {
		return write_zeros(worker, first * block_bytes, count * block_bytes);
	}
	for (size_t i = 0, length; i < count && rc == 0; i += length) {
		uint64_t offset = (first + i) * block_bytes;

		length = run_length(names + i, count - i, RUN_BYTES / block_bytes);
		length = alike_length(restore->differences, first + i, length);
		if (!vrms_differences_has(restore->differences, first + i)) {
			continue;
		}
		if (vrms_name_is_zero(&names[i])) {
			rc = write_zeros(worker, offset, length * block_bytes);
		} else {
			rc = read_run(worker, names + i, length, offset, error);
			if (rc < 0) {
				return rc;
			}
			rc = target->write(target->context, worker->lane, worker->buffer,
					   cut(worker, offset, length * block_bytes), offset);
		}
		if (rc < 0) {
			return vrms_error_errno(error, rc, "writing at %llu",
						(unsigned long long)offset);
		}
	}
	vrms_progress_add(rc == 0 ? cut(worker, first * block_bytes, count * block_bytes) : 0);
	return rc;
}

static void worker_done(struct worker *worker)
{
	vrms_block_reader_free(worker->reader);
	free(worker->buffer);
}

static int work_through(struct work *work, struct vrms_error *error)
{
	struct worker worker VRMS_CLEANUP(worker_done) = {.work = work};
	uint64_t leaf;
	int rc;

	pthread_mutex_lock(&work->lock);
	worker.lane = work->lanes++;
	/* Opening the index is not for several threads at once. */
	rc = vrms_block_reader_new(work->restore->repository, &worker.reader, error);
	pthread_mutex_unlock(&work->lock);
	worker.cursor.reader = worker.reader;
	worker.cursor.tree = work->restore->part->tree;
	worker.buffer = vrms_io_buffer_new();
	if (rc == 0 && worker.buffer == NULL) {
		rc = vrms_error_set(error, -ENOMEM, "out of memory");
	}
	while (rc == 0 && take_leaf(work, &leaf)) {
		rc = restore_leaf(&worker, leaf, error);
	}
	return rc;
}

static void *work_thread(void *argument)
{
	struct work *work = argument;
	struct vrms_error error = {0};
	int rc = work_through(work, &error);

	if (rc < 0) {
		pthread_mutex_lock(&work->lock);
		if (work->rc == 0) {
			work->rc = rc;
			work->error = error;
		}
		pthread_mutex_unlock(&work->lock);
	}
	return NULL;
}

static int run_threads(struct work *work)
{
	unsigned int wanted = MIN(work->restore->thread_count, work->restore->target->lane_max);

	if (vrms_async_run_threads(MAX(wanted, 1), work_thread, work) == 0) {
		return vrms_error_set(&work->error, -EAGAIN, "no thread could be started");
	}
	return work->rc;
}

int vrms_restore_run(const struct vrms_restore *restore, struct vrms_error *error)
{
	const struct vrms_target *target = restore->target;
	uint64_t blocks = restore->part->tree.block_count;
	struct work work = {
	    .restore = restore,
	    .block_bytes = vrms_repository_config(restore->repository)->block_bytes,
	    .leaf_count = blocks / VRMS_TREE_FAN + (blocks % VRMS_TREE_FAN != 0),
	};
	int rc;

	if (target->bytes < restore->part->bytes) {
		return vrms_error_set(error, -ENOSPC,
				      "disk '%s': the target has %llu bytes, %llu are needed",
				      restore->part->name, (unsigned long long)target->bytes,
				      (unsigned long long)restore->part->bytes);
	}
	pthread_mutex_init(&work.lock, NULL);
	vrms_progress_expect(restore->part->bytes);
	rc = vrms_repository_store(restore->repository)->is_distant && restore->spool == NULL
		 ? vrms_restore_distant(restore, &work.error)
		 : run_threads(&work);
	vrms_progress_clear();
	pthread_mutex_destroy(&work.lock);
	if (rc < 0) {
		return vrms_error_set(error, rc, "disk '%s': %s", restore->part->name,
				      work.error.text);
	}
	return target->flush != NULL ? target->flush(target->context, error) : 0;
}

static int keep_data(void *context, unsigned int lane, const void *data, size_t size,
		     uint64_t offset)
{
	const int *spool = context;

	(void)lane;
	return spool != NULL ? vrms_io_write(*spool, data, size, offset) : 0;
}

int vrms_restore_rehearse(const struct vrms_restore *restore, struct vrms_error *error)
{
	struct vrms_target nowhere = {
	    .bytes = restore->part->bytes,
	    .is_zeroed = true,
	    .lane_max = restore->thread_count,
	    .context = restore->spool,
	    .write = keep_data,
	};
	struct vrms_restore rehearsal = *restore;

	rehearsal.target = &nowhere;
	rehearsal.spool = NULL;
	return vrms_restore_run(&rehearsal, error);
}

int vrms_restore_is_luks(struct vrms_repository *repository, const struct vrms_point *point,
			 const struct vrms_point_part *part, struct vrms_error *error)
{
	static const char magic[] = "LUKS\xba\xbe"; /* LUKS1 On-Disk Format Specification, 3.1 */
	struct vrms_part_reader *reader VRMS_CLEANUP(vrms_part_reader_freep) = NULL;
	char start[sizeof(magic) - 1];

	if (point->checkpoint[0] != '\0' || strcmp(part->format, "raw") != 0 ||
	    part->bytes < sizeof(start)) {
		return 0;
	}
	int rc = vrms_part_reader_new(repository, part, &reader, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_part_reader_read(reader, start, sizeof(start), 0, error);
	return rc < 0 ? rc : memcmp(start, magic, sizeof(start)) == 0;
}

int vrms_restore_read(struct vrms_repository *repository, const struct vrms_point_part *part,
		      uint8_t **ret_data, struct vrms_error *error)
{
	struct vrms_part_reader *reader VRMS_CLEANUP(vrms_part_reader_freep) = NULL;

	if (part->bytes > READ_BYTES_MAX) {
		return vrms_error_set(error, -EFBIG, "'%s' is too large for memory", part->name);
	}
	uint8_t *data VRMS_CLEANUP(vrms_freep) = malloc(part->bytes + 1);

	if (data == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	int rc = vrms_part_reader_new(repository, part, &reader, error);

	if (rc < 0) {
		return vrms_error_wrap(error, rc, "'%s'", part->name);
	}
	rc = vrms_part_reader_read(reader, data, part->bytes, 0, error);
	if (rc < 0) {
		return rc;
	}
	data[part->bytes] = '\0';
	*ret_data = VRMS_TAKE(data);
	return 0;
}
