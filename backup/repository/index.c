/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/index.h"

#include <errno.h>
#include <stdlib.h>

#include "backup/repository/index_struct.h"
#include "backup/repository/pack.h"
#include "backup/repository/pack_list.h"
#include "common/array.h"

enum { ATTEMPTS_MAX = 20 };

static void close_segments(struct vrms_index *index)
{
	for (size_t i = 0; i < index->segment_count; i++) {
		vrms_segment_free(index->segments[i]);
	}
	free(index->segments);
	index->segments = NULL;
	index->segment_count = 0;
	index->damaged_count = 0;
}

void vrms_index_unload(struct vrms_index *index)
{
	close_segments(index);
	vrms_pack_table_done(&index->packs);
}

void vrms_index_free(struct vrms_index *index)
{
	if (index == NULL) {
		return;
	}
	vrms_index_unload(index);
	pthread_rwlock_destroy(&index->lock);
	free(index);
}

int vrms_index_take(struct vrms_index *index, struct vrms_segment *taken)
{
	struct vrms_segment *segment VRMS_CLEANUP(vrms_segment_freep) = taken;

	for (uint32_t i = 0; i < segment->pack_count; i++) {
		int rc =
		    vrms_pack_table_intern(&index->packs, &segment->packs[i], &segment->rows[i]);

		if (rc < 0) {
			return rc;
		}
	}
	if (VRMS_TRY_RESERVE(index->segments, index->segment_count + 1) < 0) {
		return -ENOMEM;
	}
	index->segments[index->segment_count++] = VRMS_TAKE(segment);
	return 0;
}

int vrms_index_open_segment(struct vrms_index *index, const char *name, struct vrms_error *error)
{
	struct vrms_segment *segment;
	int rc = vrms_segment_open(index->store, &index->repository, name, false, &segment, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_index_take(index, segment);
	return rc < 0 ? vrms_error_errno(error, rc, "index/%s", name) : 0;
}

static int open_segments(struct vrms_index *index, struct vrms_error *error)
{
	struct vrms_store_list list VRMS_CLEANUP(vrms_store_list_done) = {0};
	int rc = index->store->list(index->store->context, "index", &list, error);

	for (size_t i = 0; i < list.count && rc == 0; i++) {
		rc = vrms_index_open_segment(index, list.rows[i].name, error);
		if (vrms_store_is_damage(rc)) {
			index->damaged_count++;
			rc = 0;
		} else if (rc == -ENOENT || rc == -ESTALE) { /* joined into another one since */
			rc = -EAGAIN;
		}
	}
	return rc;
}

static void match_packs(struct vrms_index *index, struct vrms_pack_list *known)
{
	for (uint32_t row = 0; row < index->packs.count; row++) {
		struct vrms_pack_list_row *found =
		    vrms_pack_list_find(known, &index->packs.packs[row].pack);

		index->packs.is_missing[row] =
		    found == NULL || found->bytes != index->packs.packs[row].pack_bytes;
	}
	/* A row may also come from a hint (index_distant.h), so only the segments count here. */
	for (size_t i = 0; i < index->segment_count; i++) {
		const struct vrms_segment *segment = index->segments[i];

		for (uint32_t k = 0; k < segment->pack_count; k++) {
			if (!index->packs.is_missing[segment->rows[k]]) {
				vrms_pack_list_find(known, &segment->packs[k].pack)->is_named =
				    true;
			}
		}
	}
}

/* A pack that no index file names: its own table serves, in memory.  One that is
 * damaged from the start helps nobody; check tells. */
static int adopt_pack(struct vrms_index *index, const struct vrms_pack_list_row *known)
{
	struct vrms_pack_entry *entries VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_pack_reader *reader VRMS_CLEANUP(vrms_pack_reader_closep) = NULL;
	struct vrms_segment *segment;
	struct vrms_index_pack pack = {.pack = known->id, .pack_bytes = known->bytes};
	size_t count;
	int rc = vrms_pack_reader_open_table(index->store, &known->id, &reader, NULL);

	if (vrms_store_is_damage(rc) || rc == -EPROTONOSUPPORT) {
		index->damaged_count++;
		return 0;
	}
	if (rc < 0) {
		return rc == -ENOENT ? 0 : rc;
	}
	pack.generation = vrms_pack_reader_header(reader)->generation;
	pack.kind = vrms_pack_reader_header(reader)->kind;
	rc = vrms_pack_reader_table(reader, &entries, &count, NULL);
	if (rc == 0) {
		rc = vrms_segment_from_pack(&pack, entries, count, &segment);
	}
	if (rc < 0) {
		return rc;
	}
	return vrms_index_take(index, segment);
}

int vrms_index_load(struct vrms_index *index, struct vrms_error *error)
{
	struct vrms_pack_list known VRMS_CLEANUP(vrms_pack_list_done) = {0};
	int rc = open_segments(index, error);

	if (rc == 0) {
		rc = vrms_pack_list_read(index->store, &known, error);
	}
	if (rc < 0) {
		return rc;
	}
	match_packs(index, &known);
	for (size_t i = 0; i < known.count && rc == 0; i++) {
		if (!known.rows[i].is_named) {
			rc = adopt_pack(index, &known.rows[i]);
			if (rc < 0) {
				return vrms_error_errno(error, rc, "reading packs");
			}
		}
	}
	return rc;
}

struct vrms_index *vrms_index_new(const struct vrms_store *store, const struct vrms_id *repository)
{
	struct vrms_index *index = calloc(1, sizeof(*index));

	if (index != NULL) {
		index->store = store;
		index->repository = *repository;
		pthread_rwlock_init(&index->lock, NULL);
	}
	return index;
}

/* Another program may join index files while they are listed.  The caller holds the lock. */
static int load_again(struct vrms_index *index, bool keeps_rows, struct vrms_error *error)
{
	int rc = -EAGAIN;

	for (int attempt = 0; attempt < ATTEMPTS_MAX && rc == -EAGAIN; attempt++) {
		(keeps_rows ? close_segments : vrms_index_unload)(index);
		rc = vrms_index_load(index, error);
	}
	return rc;
}

int vrms_index_complete(struct vrms_index *index, struct vrms_error *error)
{
	if (index->is_complete) {
		return 0;
	}
	pthread_rwlock_wrlock(&index->lock);
	/* Only the rows of a distant store can be in use already. */
	int rc = index->is_complete ? 0 : load_again(index, index->store->is_distant, error);

	index->is_complete = rc == 0;
	pthread_rwlock_unlock(&index->lock);
	return rc;
}

/* On NFS, an open file cannot be read any more once another host has removed it (nfs(5), "ESTALE"),
 * as it does after it has joined the file into another one.  Returns whether to read again. */
static bool has_reopened(struct vrms_index *index, int *rc, int attempt)
{
	if (*rc != -ESTALE || attempt == ATTEMPTS_MAX) {
		return false;
	}
	pthread_rwlock_wrlock(&index->lock);
	*rc = index->failure = load_again(index, true, NULL);
	pthread_rwlock_unlock(&index->lock);
	return *rc == 0;
}

static int find_in(const struct vrms_index *index, const struct vrms_segment *segment,
		   const struct vrms_name *name, struct vrms_location *ret_locations, size_t max)
{
	uint64_t at;
	size_t count = 0;
	int rc = vrms_segment_find(segment, name, &at);

	for (; rc == 0 && at < segment->entry_count && count < max; at++) {
		struct vrms_index_entry entry;
		uint32_t row;

		rc = vrms_segment_read(segment, at, 1, &entry);
		if (rc < 0 || vrms_name_compare(&entry.name, name) != 0) {
			break;
		}
		if (entry.pack >= segment->pack_count) {
			return -EBADMSG;
		}
		row = segment->rows[entry.pack];
		if (!index->packs.is_missing[row]) {
			struct vrms_location location = {
			    .pack = row,
			    .generation = index->packs.packs[row].generation,
			    .entry = {entry.name, entry.offset, entry.stored_bytes},
			};

			ret_locations[count++] = location;
		}
	}
	return rc < 0 ? rc : (int)count;
}

static int find_once(struct vrms_index *index, const struct vrms_name *name, bool is_uncached,
		     struct vrms_location *ret_locations, size_t max)
{
	struct vrms_store store = vrms_store_uncached(index->store);
	size_t count = 0;

	pthread_rwlock_rdlock(&index->lock);
	int rc = index->failure;

	/* New packs first: they are the ones most likely to be asked for. */
	for (size_t i = index->segment_count; i-- > 0 && count < max && rc >= 0;) {
		struct vrms_segment uncached, *segment = index->segments[i];

		if (is_uncached) {
			uncached = *segment;
			uncached.store = &store;
			segment = &uncached;
		}
		rc = find_in(index, segment, name, ret_locations + count, max - count);
		count += rc > 0 ? (size_t)rc : 0;
	}
	pthread_rwlock_unlock(&index->lock);
	return rc < 0 ? rc : (int)count;
}

static int find(struct vrms_index *index, const struct vrms_name *name, bool is_uncached,
		struct vrms_location *ret_locations, size_t max)
{
	int rc, attempt = 0;

	do {
		rc = find_once(index, name, is_uncached, ret_locations, max);
	} while (has_reopened(index, &rc, attempt++));
	return rc;
}

void vrms_copies_done(struct vrms_copies *copies)
{
	if (copies->rows != copies->few) {
		free(copies->rows);
	}
}

int vrms_copies_find(struct vrms_index *index, const struct vrms_name *name,
		     struct vrms_copies *ret_copies)
{
	size_t max = VRMS_COUNT_OF(ret_copies->few);
	int count;

	ret_copies->rows = ret_copies->few;
	count = find(index, name, ret_copies->is_uncached, ret_copies->rows, max);
	while (count == (int)max) {
		struct vrms_location *rows;

		max *= 4;
		rows = malloc(max * sizeof(*rows));
		if (rows == NULL) {
			return -ENOMEM;
		}
		vrms_copies_done(ret_copies);
		ret_copies->rows = rows;
		count = find(index, name, ret_copies->is_uncached, rows, max);
	}
	ret_copies->count = count > 0 ? (size_t)count : 0;
	return count < 0 ? count : 0;
}

struct vrms_index_pack vrms_index_pack(struct vrms_index *index, uint32_t row)
{
	struct vrms_index_pack pack;

	pthread_rwlock_rdlock(&index->lock);
	pack = index->packs.packs[row];
	pthread_rwlock_unlock(&index->lock);
	return pack;
}

uint32_t vrms_index_pack_count(struct vrms_index *index)
{
	return index->packs.count;
}

bool vrms_index_pack_is_missing(struct vrms_index *index, uint32_t row)
{
	return index->packs.is_missing[row];
}

uint64_t vrms_index_entry_count(struct vrms_index *index)
{
	return index->segment_count == 1 ? index->segments[0]->entry_count : 0;
}

int vrms_index_read(struct vrms_index *index, uint64_t first, size_t count,
		    struct vrms_index_entry *ret_entries)
{
	const struct vrms_segment *segment = index->segments[0];
	int rc;

	if (index->segment_count != 1 || first + count > segment->entry_count) {
		return -EINVAL;
	}
	rc = vrms_segment_read(segment, first, count, ret_entries);
	for (size_t i = 0; i < count && rc == 0; i++) {
		if (ret_entries[i].pack >= segment->pack_count) {
			return -EBADMSG;
		}
		ret_entries[i].pack = segment->rows[ret_entries[i].pack];
	}
	return rc;
}

int vrms_index_position(struct vrms_index *index, const struct vrms_name *name,
			uint64_t *ret_position)
{
	return index->segment_count == 1 ? vrms_segment_find(index->segments[0], name, ret_position)
					 : -EINVAL;
}

size_t vrms_index_check(struct vrms_index *index)
{
	size_t damaged = index->damaged_count;

	pthread_rwlock_rdlock(&index->lock);
	for (size_t i = 0; i < index->segment_count; i++) {
		int rc = vrms_segment_check(index->segments[i]);

		damaged += rc < 0 && rc != -ESTALE;
	}
	pthread_rwlock_unlock(&index->lock);
	return damaged;
}

/* lock held */
static int each_in(const struct vrms_segment *segment, uint32_t row,
		   int (*seen)(void *context, const struct vrms_pack_entry *entry), void *context)
{
	int rc = 0;

	for (uint64_t at = 0; at < segment->entry_count && rc == 0; at++) {
		struct vrms_index_entry entry;

		rc = vrms_segment_read(segment, at, 1, &entry);
		if (rc == 0 && entry.pack < segment->pack_count &&
		    segment->rows[entry.pack] == row) {
			struct vrms_pack_entry one = {entry.name, entry.offset, entry.stored_bytes};

			rc = seen(context, &one);
		}
	}
	return rc;
}

int vrms_index_each(struct vrms_index *index, uint32_t row,
		    int (*seen)(void *context, const struct vrms_pack_entry *entry), void *context)
{
	int rc, attempt = 0;

	do {
		pthread_rwlock_rdlock(&index->lock);
		rc = index->failure;
		for (size_t i = 0; i < index->segment_count && rc == 0; i++) {
			rc = each_in(index->segments[i], row, seen, context);
		}
		pthread_rwlock_unlock(&index->lock);
	} while (has_reopened(index, &rc, attempt++));
	return rc;
}
