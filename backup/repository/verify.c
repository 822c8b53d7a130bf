/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/verify.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/repository/async_call.h"
#include "backup/repository/mirrored.h"
#include "backup/repository/verify_state.h"
#include "backup/repository/walk.h"
#include "common/array.h"
#include "common/progress.h"
#include "common/random.h"
#include "common/format.h"

/* Packs to read, taken in turn by the threads. */
struct work {
	const struct vrms_verify *verify;
	struct vrms_index *index;
	pthread_mutex_t lock; /* over all below */
	uint32_t *rows;
	size_t row_count, next;
	struct vrms_random random; /* for a budget */
	struct vrms_verify_result result;
	int rc;
	struct vrms_error error;
};

void vrms_verify_result_done(struct vrms_verify_result *result)
{
	free(result->damages);
	free(result->verified);
	memset(result, 0, sizeof(*result));
}

static void tell(struct work *work, const char *text)
{
	if (work->verify->found != NULL) {
		work->verify->found(work->verify->context, text);
	}
}

/* text: NULL when it was told already */
static int add_damage(struct work *work, const struct vrms_damage *damage, const char *text)
{
	struct vrms_verify_result *result = &work->result;

	if (VRMS_TRY_RESERVE(result->damages, result->damage_count + 1) < 0) {
		return -ENOMEM;
	}
	result->damages[result->damage_count++] = *damage;
	result->damaged_blocks++;
	if (text != NULL) {
		tell(work, text);
	}
	return 0;
}

/* One copy; a damaged one is noted and is no error. */
static int check_block(struct work *work, struct vrms_block_reader *reader, uint32_t row,
		       const struct vrms_pack_entry *entry, bool *ret_good)
{
	struct vrms_location location = {.pack = row, .entry = *entry};
	struct vrms_error text = {0};
	uint32_t raw_bytes;
	int rc = vrms_block_reader_check(reader, &location, NULL, &raw_bytes, &text);

	*ret_good = rc == 0;
	pthread_mutex_lock(&work->lock);
	work->result.read_blocks++;
	work->result.read_bytes += entry->stored_bytes;
	vrms_progress_add(entry->stored_bytes);
	if (vrms_store_is_damage(rc)) {
		struct vrms_damage damage = {vrms_index_pack(work->index, row).pack, entry->offset,
					     entry->name};

		rc = add_damage(work, &damage, text.text);
	} else if (rc < 0 && work->rc == 0) {
		work->error = text;
	}
	pthread_mutex_unlock(&work->lock);
	return rc;
}

/* All copies in a pack that cannot be opened. */
struct lost_pack {
	struct work *work;
	struct vrms_id pack;
};

static int add_lost(void *context, const struct vrms_pack_entry *entry)
{
	const struct lost_pack *lost = context;
	struct vrms_damage damage = {lost->pack, entry->offset, entry->name};

	return add_damage(lost->work, &damage, NULL);
}

/* lock held */
static int lose_pack(struct work *work, uint32_t row, const char *text)
{
	struct lost_pack lost = {work, vrms_index_pack(work->index, row).pack};

	work->result.damaged_packs++;
	tell(work, text);
	return vrms_index_each(work->index, row, add_lost, &lost);
}

/* lock held */
static bool has_budget(const struct work *work)
{
	return work->verify->budget_bytes == 0 ||
	       work->result.read_bytes < work->verify->budget_bytes;
}

static bool may_go_on(struct work *work)
{
	bool may;

	pthread_mutex_lock(&work->lock);
	may = has_budget(work);
	pthread_mutex_unlock(&work->lock);
	return may;
}

/* With a budget from anywhere in the pack, and then round, so that no block is never read. */
static size_t first_entry(struct work *work, size_t count)
{
	size_t first = 0;

	if (work->verify->budget_bytes > 0 && count > 0) {
		pthread_mutex_lock(&work->lock);
		first = vrms_random_below(&work->random, count);
		pthread_mutex_unlock(&work->lock);
	}
	return first;
}

/* Reads a pack's blocks in the order given.  Returns 1 when all of them were read and are good, 0
 * when not. */
static int check_entries(struct work *work, struct vrms_block_reader *reader, uint32_t row,
			 const struct vrms_pack_entry *entries, size_t count)
{
	size_t first = first_entry(work, count), i = 0;
	bool is_good = true;
	int rc = 0;

	for (; i < count && rc == 0 && may_go_on(work); i++) {
		bool is_block_good;

		rc = check_block(work, reader, row, &entries[(first + i) % count], &is_block_good);
		is_good = is_good && is_block_good;
	}
	return rc < 0 ? rc : is_good && i == count;
}

struct entries {
	struct vrms_pack_entry *rows;
	size_t count;
};

static int add_entry(void *context, const struct vrms_pack_entry *entry)
{
	struct entries *entries = context;

	if (VRMS_TRY_RESERVE(entries->rows, entries->count + 1) < 0) {
		return -ENOMEM;
	}
	entries->rows[entries->count++] = *entry;
	return 0;
}

/* A pack whose table cannot be read is scanned, and the scan ends at the first bad record.  The
 * index still sends readers to the records behind that one, so they must be checked too. */
static int add_unscanned(struct work *work, uint32_t row, struct vrms_pack_entry **rows,
			 size_t *count)
{
	uint64_t bytes = VRMS_PACK_HEADER_BYTES + VRMS_PACK_TRAILER_BYTES;
	struct entries known = {*rows, 0};

	for (size_t i = 0; i < *count; i++) {
		bytes += VRMS_RECORD_HEADER_BYTES + VRMS_PACK_ENTRY_BYTES +
			 (uint64_t)(*rows)[i].stored_bytes;
	}
	if (bytes >= vrms_index_pack(work->index, row).pack_bytes) {
		return 0;
	}
	int rc = vrms_index_each(work->index, row, add_entry, &known);

	*rows = known.rows;
	*count = known.count;
	return rc;
}

static int check_pack(struct work *work, struct vrms_block_reader *reader, uint32_t row)
{
	struct vrms_repository *repository = work->verify->repository;
	struct vrms_index_pack pack = vrms_index_pack(work->index, row);
	struct vrms_pack_reader *file VRMS_CLEANUP(vrms_pack_reader_closep) = NULL;
	struct vrms_pack_entry *entries VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error text = {0};
	size_t count = 0;
	int rc = vrms_pack_reader_open(vrms_repository_store(repository), &pack.pack,
				       vrms_repository_master(repository), &file, &text);

	if (rc == 0) {
		rc = vrms_pack_reader_table(file, &entries, &count, &text);
	}
	if (rc == 0) {
		rc = add_unscanned(work, row, &entries, &count);
	}
	if (rc == 0) {
		if (count > 0) { /* a disk reads in order many times as fast */
			qsort(entries, count, sizeof(*entries), vrms_pack_entry_compare_offsets);
		}
		rc = check_entries(work, reader, row, entries, count);
	}
	pthread_mutex_lock(&work->lock);
	work->result.read_packs++;
	if (vrms_store_is_damage(rc) || rc == -ENOENT ||
	    (rc == -ENOMEDIUM && vrms_repository_store(repository)->is_distant)) {
		rc = lose_pack(work, row, text.text);
	} else if (rc > 0) {
		*VRMS_APPEND(work->result.verified, work->result.verified_count) = pack.pack;
		rc = 0;
	} else if (rc < 0 && work->rc == 0 && text.text[0] != '\0') {
		work->error = text;
	}
	pthread_mutex_unlock(&work->lock);
	return rc;
}

static bool take_row(struct work *work, uint32_t *ret_row)
{
	const atomic_bool *stop = work->verify->stop;
	bool has_row;

	pthread_mutex_lock(&work->lock);
	if (work->rc == 0 && stop != NULL && atomic_load(stop)) {
		work->rc = vrms_error_set(&work->error, -ECANCELED, "stopped");
	}
	has_row = work->rc == 0 && work->next < work->row_count && has_budget(work);
	if (has_row) {
		*ret_row = work->rows[work->next++];
	}
	pthread_mutex_unlock(&work->lock);
	return has_row;
}

static void *work_thread(void *argument)
{
	struct work *work = argument;
	struct vrms_block_reader *reader VRMS_CLEANUP(vrms_block_reader_freep) = NULL;
	struct vrms_error error = {0};
	uint32_t row;
	int rc = vrms_block_reader_new(work->verify->repository, &reader, &error);

	while (rc == 0 && take_row(work, &row)) {
		rc = check_pack(work, reader, row);
	}
	if (rc < 0) {
		pthread_mutex_lock(&work->lock);
		if (work->rc == 0) {
			work->rc = rc;
			if (error.text[0] != '\0') {
				work->error = error;
			}
		}
		pthread_mutex_unlock(&work->lock);
	}
	return NULL;
}

static void shuffle(struct work *work)
{
	vrms_random_init(&work->random, work->verify->seed);
	for (size_t i = work->row_count; i > 1; i--) {
		size_t k = vrms_random_below(&work->random, i);
		uint32_t row = work->rows[i - 1];

		work->rows[i - 1] = work->rows[k];
		work->rows[k] = row;
	}
}

/* A pack that was read before, and when. */
struct old_pack {
	int64_t read_s;
	uint32_t row;
};

static int compare_ages(const void *a, const void *b)
{
	const struct old_pack *first = a, *second = b;

	return first->read_s != second->read_s
		   ? (first->read_s > second->read_s) - (first->read_s < second->read_s)
		   : (first->row > second->row) - (first->row < second->row);
}

/* Those that wait longest, up to a share of all bytes: at least one, so that none waits for ever.
 */
static void pick_old(struct work *work, struct old_pack *packs, size_t count)
{
	uint64_t wanted = 0, picked = 0;

	for (size_t i = 0; i < count; i++) {
		wanted += vrms_index_pack(work->index, packs[i].row).pack_bytes;
	}
	wanted = (uint64_t)((double)wanted * work->verify->again_ppm / 1e6);
	qsort(packs, count, sizeof(*packs), compare_ages);
	for (size_t i = 0; i < count && picked < wanted; i++) {
		picked += vrms_index_pack(work->index, packs[i].row).pack_bytes;
		work->rows[work->row_count++] = packs[i].row;
	}
}

static void cut_to_budget(struct work *work)
{
	uint64_t bytes = 0;
	size_t kept = 0;

	shuffle(work);
	while (kept < work->row_count && bytes < work->verify->budget_bytes) {
		bytes += vrms_index_pack(work->index, work->rows[kept++]).pack_bytes;
	}
	work->row_count = kept;
}

static int pick_packs(struct work *work, struct vrms_error *error)
{
	const struct vrms_verify *verify = work->verify;
	struct vrms_verified_packs known VRMS_CLEANUP(vrms_verified_packs_done) = {0};
	uint32_t count = vrms_index_pack_count(work->index);
	struct old_pack *old VRMS_CLEANUP(vrms_freep) = calloc(count + 1, sizeof(*old));
	size_t old_count = 0;
	int rc = verify->only_new ? vrms_verified_packs_read(verify->repository, &known, error) : 0;

	work->rows = calloc(count + 1, sizeof(*work->rows));
	if (rc < 0 || work->rows == NULL || old == NULL) {
		return rc < 0 ? rc : vrms_error_set(error, -ENOMEM, "out of memory");
	}
	for (uint32_t row = 0; row < count; row++) {
		struct vrms_index_pack pack = vrms_index_pack(work->index, row);
		const struct vrms_verified_pack *before =
		    vrms_verified_packs_find(&known, &pack.pack);

		if (vrms_index_pack_is_missing(work->index, row)) {
			continue;
		}
		if (before != NULL) {
			old[old_count++] = (struct old_pack){before->read_s, row};
		} else {
			work->rows[work->row_count++] = row;
		}
	}
	pick_old(work, old, old_count);
	if (verify->budget_bytes > 0) {
		cut_to_budget(work);
	}
	return 0;
}

/* Points: does every block have a copy that is not known as damaged? */
struct census {
	struct work *work;
	const struct vrms_point *point;
	uint64_t lost; /* of this point */
};

static bool is_newly_damaged(const struct vrms_verify_result *result, const struct vrms_id *pack,
			     uint32_t offset)
{
	for (size_t i = 0; i < result->damage_count; i++) {
		if (result->damages[i].offset == offset &&
		    vrms_id_is_equal(&result->damages[i].pack, pack)) {
			return true;
		}
	}
	return false;
}

static int count_copies(void *context, const struct vrms_walk_step *step)
{
	struct census *census = context;
	struct work *work = census->work;
	struct vrms_copies copies VRMS_CLEANUP(vrms_copies_done) = {.rows = NULL};
	int rc = vrms_copies_find(work->index, &step->name, &copies);

	for (size_t i = 0; i < copies.count; i++) {
		struct vrms_index_pack pack = vrms_index_pack(work->index, copies.rows[i].pack);

		if (!vrms_repository_is_damaged(work->verify->repository, &pack.pack,
						copies.rows[i].entry.offset) &&
		    !is_newly_damaged(&work->result, &pack.pack, copies.rows[i].entry.offset)) {
			return 0;
		}
	}
	census->lost += rc == 0;
	return rc < 0 ? vrms_error_errno(&work->error, rc, "index") : 0;
}

static int count_lost(void *context, const struct vrms_walk_step *step, const char *text)
{
	struct census *census = context;
	char line[400];

	(void)step;
	census->lost++;
	snprintf(line, sizeof(line), "%s@%" PRIu64 ": %.300s", census->point->vm,
		 census->point->sequence, text);
	tell(census->work, line);
	return 0;
}

static int check_points(struct work *work, const struct vrms_point_list *list,
			struct vrms_error *error)
{
	struct vrms_walk *walk VRMS_CLEANUP(vrms_walk_freep) = NULL;
	int rc = vrms_walk_new(work->verify->repository, &walk, error);

	for (size_t i = 0; i < list->damaged_count && rc == 0; i++) {
		work->result.damaged_points++;
		tell(work, list->damaged[i]);
	}
	vrms_walk_expect(list->points, list->count);
	for (size_t i = 0; i < list->count && rc == 0; i++) {
		struct census census = {.work = work, .point = &list->points[i]};
		struct vrms_walk_calls calls = {&census, count_copies, count_lost};
		char line[200];

		rc = vrms_walk_point(walk, &list->points[i], &calls, error);
		work->result.lost_blocks += census.lost;
		work->result.damaged_points += census.lost > 0;
		if (census.lost > 0) {
			snprintf(line, sizeof(line), "%.100s@%" PRIu64 ": lost %" PRIu64 " blocks",
				 list->points[i].vm, list->points[i].sequence, census.lost);
			tell(work, line);
		}
	}
	return rc;
}

/* Those of the repository itself. */
static void check_documents(struct work *work)
{
	static const char *const twins[] = {VRMS_REPOSITORY_PATH, VRMS_KEYS_PATH};
	struct vrms_repository *repository = work->verify->repository;

	if (vrms_repository_lost_damages(repository)) {
		tell(work, "the list of damaged blocks");
		work->result.damaged_packs++;
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(twins); i++) {
		if (vrms_mirrored_is_damaged(vrms_repository_store(repository), twins[i])) {
			tell(work, vrms_format("%s, or its copy", twins[i]).text);
			work->result.damaged_packs++;
		}
	}
}

int vrms_verify_run(const struct vrms_verify *verify, struct vrms_verify_result *ret_result,
		    struct vrms_error *error)
{
	struct work work = {.verify = verify};
	struct vrms_point_list all VRMS_CLEANUP(vrms_point_list_done) = {0};
	/* The index would lack the blocks of a point that a backup publishes after it was read. */
	int rc =
	    verify->points == NULL ? vrms_points_read(verify->repository, NULL, &all, error) : 0;

	if (rc == 0) {
		rc = vrms_repository_index(verify->repository, &work.index, error);
	}
	if (rc < 0) {
		return rc;
	}
	pthread_mutex_init(&work.lock, NULL);
	work.result.is_complete =
	    !verify->no_blocks && !verify->only_new && verify->budget_bytes == 0;
	work.result.damaged_packs = vrms_index_check(work.index);
	check_documents(&work);
	rc = verify->no_blocks ? 0 : pick_packs(&work, error);
	for (size_t i = 0; i < work.row_count; i++) {
		vrms_progress_expect(vrms_index_pack(work.index, work.rows[i]).pack_bytes);
	}
	if (rc == 0 && work.row_count > 0) {
		if (vrms_async_run_threads(verify->thread_count, work_thread, &work) == 0) {
			work_thread(&work);
		}
		vrms_progress_clear();
		rc = work.rc;
		if (rc < 0) {
			vrms_error_set(error, rc, "%s", work.error.text);
		}
	}
	if (rc == 0) {
		rc = check_points(&work, verify->points ?: &all, error);
	}
	free(work.rows);
	pthread_mutex_destroy(&work.lock);
	*ret_result = work.result;
	return rc;
}
