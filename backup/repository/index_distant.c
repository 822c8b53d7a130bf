/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/index_distant.h"

#include <errno.h>
#include <semaphore.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/repository/async_call.h"
#include "backup/repository/index_struct.h"
#include "backup/repository/pack.h"
#include "common/array.h"

enum {
	COPIES_MAX = 64,
	/* More threads would mostly look for blocks of a pack whose table is about to come. */
	SEARCHES_MAX = 4,
	/* The tables take at most 80 MB.  That is enough for 500 full packs, so for a disk whose
	 * blocks come from a year of daily backups. */
	TABLE_ENTRIES_MAX = 2 << 20,
	TABLES_MAX = 4096,
	/* A table is wasted if few of its blocks are needed.  So beyond a first credit, tables may
	 * cost only what the look-ups earn: a share of each block, and more for a look-up in the
	 * files. */
	FIRST_CREDIT_BYTES = 16 << 20,
	BLOCK_SHARE = 64,
	FILE_LOOKUP_BYTES = 4 << 10,
};

struct table {
	struct vrms_location place; /* Its entry is unused. */
	uint32_t wanted_generation;
	struct vrms_pack_entry
	    *entries; /* They are sorted by name, and NULL while they are loaded. */
	size_t count;
};

struct vrms_index_distant {
	struct vrms_index *index;
	struct vrms_segment **segments;
	size_t segment_count;
	sem_t searches;
	pthread_mutex_t lock;            /* It protects the members below. */
	struct table tables[TABLES_MAX]; /* The one that was used last comes first. */
	size_t table_count, entry_count;
	int64_t credit_bytes;
};

int vrms_index_distant_open(struct vrms_index *index, struct vrms_index_distant **ret_distant,
			    struct vrms_error *error)
{
	struct vrms_index_distant *distant VRMS_CLEANUP(vrms_index_distant_freep) =
	    calloc(1, sizeof(*distant));
	struct vrms_store_list list VRMS_CLEANUP(vrms_store_list_done) = {0};
	int rc = index->store->list(index->store->context, "index", &list, error);

	if (distant == NULL || VRMS_TRY_RESERVE(distant->segments, list.count + 1) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	distant->index = index;
	distant->credit_bytes = FIRST_CREDIT_BYTES;
	pthread_mutex_init(&distant->lock, NULL);
	sem_init(&distant->searches, 0, SEARCHES_MAX);
	for (size_t i = 0; i < list.count && rc == 0; i++) {
		rc = vrms_segment_open(index->store, &index->repository, list.rows[i].name, true,
				       &distant->segments[distant->segment_count], error);
		distant->segment_count += rc == 0;
		rc = vrms_store_is_damage(rc) ? 0 : rc;
	}
	if (rc == 0) {
		*ret_distant = VRMS_TAKE(distant);
	}
	return rc;
}

void vrms_index_distant_free(struct vrms_index_distant *distant)
{
	if (distant == NULL) {
		return;
	}
	for (size_t i = 0; i < distant->segment_count; i++) {
		vrms_segment_free(distant->segments[i]);
	}
	for (size_t i = 0; i < distant->table_count; i++) {
		free(distant->tables[i].entries);
	}
	free(distant->segments);
	free(distant);
}

/* Puts a table first, and moves those before `place` back by one. */
static void put_first(struct vrms_index_distant *distant, size_t place, struct table table)
{
	memmove(distant->tables + 1, distant->tables, place * sizeof(table));
	distant->tables[0] = table;
}

static bool find_in_tables(struct vrms_index_distant *distant, const struct vrms_name *name,
			   uint32_t generation, struct vrms_location *ret_location)
{
	const struct vrms_pack_entry key = {*name}, *entry = NULL;

	pthread_mutex_lock(&distant->lock);
	for (size_t i = 0; i < distant->table_count && entry == NULL; i++) {
		struct table table = distant->tables[i];

		if (table.count > 0 && table.wanted_generation == generation) {
			entry = bsearch(&key, table.entries, table.count, sizeof(key),
					vrms_pack_entry_compare);
		}
		if (entry != NULL) {
			*ret_location = table.place;
			ret_location->entry = *entry;
			distant->credit_bytes +=
			    VRMS_PACK_ENTRY_BYTES + entry->stored_bytes / BLOCK_SHARE;
			put_first(distant, i, table);
		}
	}
	pthread_mutex_unlock(&distant->lock);
	return entry != NULL;
}

static size_t place_of(const struct vrms_index_distant *distant, const struct table *table)
{
	size_t i = 0;

	while (i < distant->table_count &&
	       (distant->tables[i].place.pack != table->place.pack ||
		distant->tables[i].wanted_generation != table->wanted_generation)) {
		i++;
	}
	return i;
}

/* Adds a table or replaces its empty forerunner, and drops those that were not used for longest. */
static void keep_table(struct vrms_index_distant *distant, struct table table)
{
	size_t place = place_of(distant, &table);

	if (place < distant->table_count) {
		distant->entry_count -= distant->tables[place].count;
		free(distant->tables[place].entries);
	} else {
		distant->table_count++;
	}
	put_first(distant, place, table);
	distant->entry_count += table.count;
	distant->credit_bytes -= (int64_t)table.count * VRMS_PACK_ENTRY_BYTES;
	while (distant->table_count == TABLES_MAX || distant->entry_count > TABLE_ENTRIES_MAX) {
		struct table *last = &distant->tables[--distant->table_count];

		distant->entry_count -= last->count;
		free(last->entries);
	}
}

/* An empty table keeps other threads from loading the same one.  It stays if the pack's table
 * cannot be read, and the index files then go on answering for that pack. */
static void load_table(struct vrms_index_distant *distant, const struct vrms_id *pack,
		       struct table table)
{
	struct vrms_pack_reader *reader VRMS_CLEANUP(vrms_pack_reader_closep) = NULL;

	pthread_mutex_lock(&distant->lock);
	distant->credit_bytes += FILE_LOOKUP_BYTES;
	bool is_wanted =
	    distant->credit_bytes > 0 && place_of(distant, &table) == distant->table_count;

	if (is_wanted) {
		keep_table(distant, table);
	}
	pthread_mutex_unlock(&distant->lock);
	if (is_wanted &&
	    vrms_pack_reader_open_table(distant->index->store, pack, &reader, NULL) == 0 &&
	    vrms_pack_reader_stored_table(reader, &table.entries, &table.count) == 0) {
		pthread_mutex_lock(&distant->lock);
		keep_table(distant, table);
		pthread_mutex_unlock(&distant->lock);
	}
}

struct search {
	struct vrms_index_distant *distant;
	const struct vrms_name *name;
	uint32_t generation;
	bool is_in_memory; /* The files that are searched now are in memory, or they are the others.
			    */
	pthread_mutex_t lock; /* It protects the members below. */
	enum { NONE, OTHER_GENERATION, FOUND } result;
	struct vrms_index_pack pack;
	struct vrms_index_entry entry;
};

static int search_file(struct search *search, const struct vrms_segment *segment)
{
	struct vrms_index_entry entries[COPIES_MAX];
	int count = vrms_segment_match(segment, search->name, entries, COPIES_MAX, &(uint64_t){0});
	bool is_found = false;

	/* The later packs are mostly the newer ones, which are wanted more often. */
	while (count > 0 && !is_found) {
		struct vrms_index_pack pack;
		int rc = vrms_segment_pack(segment, entries[--count].pack, &pack);

		if (rc < 0) {
			return rc;
		}
		pthread_mutex_lock(&search->lock);
		if (search->result != FOUND) {
			search->result =
			    pack.generation == search->generation ? FOUND : OTHER_GENERATION;
			search->pack = pack;
			search->entry = entries[count];
		}
		is_found = search->result == FOUND;
		pthread_mutex_unlock(&search->lock);
	}
	return count;
}

/* The search goes on in the other files after any failure. */
static int search_job(void *context, size_t number, struct vrms_error *error)
{
	struct search *search = context;
	const struct vrms_segment *segment = search->distant->segments[number];
	int rc =
	    (segment->memory != NULL) == search->is_in_memory ? search_file(search, segment) : 0;

	(void)error;
	return vrms_store_is_damage(rc) ? 0 : -rc;
}

static int find_in_files(struct vrms_index_distant *distant, const struct vrms_name *name,
			 uint32_t generation, struct vrms_location *ret_location)
{
	struct search search = {distant, name, generation, true, .lock = PTHREAD_MUTEX_INITIALIZER};
	struct vrms_location location;
	size_t count = distant->segment_count;
	int rc = vrms_async_each(0, count, search_job, &search, NULL);

	if (search.result != FOUND) {
		search.is_in_memory = false;
		rc = vrms_async_each((unsigned int)count, count, search_job, &search, NULL);
	}
	if (search.result == NONE) {
		return rc;
	}
	pthread_rwlock_wrlock(&distant->index->lock);
	rc = vrms_pack_table_intern(&distant->index->packs, &search.pack, &location.pack);
	pthread_rwlock_unlock(&distant->index->lock);
	if (rc < 0) {
		return rc;
	}
	location.generation = search.pack.generation;
	location.entry =
	    (struct vrms_pack_entry){*name, search.entry.offset, search.entry.stored_bytes};
	if (!search.is_in_memory) {
		load_table(distant, &search.pack.pack, (struct table){location, generation});
	}
	*ret_location = location;
	return 1;
}

int vrms_index_distant_find(struct vrms_index_distant *distant, const struct vrms_name *name,
			    uint32_t generation, struct vrms_location *ret_location)
{
	int rc = 1;

	if (find_in_tables(distant, name, generation, ret_location)) {
		return 1;
	}
	(void)TEMP_FAILURE_RETRY(sem_wait(&distant->searches));
	if (!find_in_tables(distant, name, generation, ret_location)) {
		rc = find_in_files(distant, name, generation, ret_location);
	}
	sem_post(&distant->searches);
	return rc;
}
