/* index.h - where every stored block is: all index files of a repository as one.
 *
 * The packs are the truth; an index file only saves reading their tables.  A
 * pack that no index file names is read when the index is opened, a pack that
 * is gone or has another size is left out.  So writers need no common lock for the
 * index.  Two that join the same files leave entries twice, until the next join.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_INDEX_H
#define VRMS_BACKUP_REPOSITORY_INDEX_H

#include "backup/repository/format.h"
#include "backup/repository/store.h"

struct vrms_index; /* finding is thread-safe, also while a pack is added */

struct vrms_location {
	uint32_t pack; /* row for vrms_index_pack() */
	uint32_t generation;
	struct vrms_pack_entry entry;
};

/* Makes an index that knows no block yet.  The caller owns the result; NULL: out of memory. */
struct vrms_index *vrms_index_new(const struct vrms_store *store, const struct vrms_id *repository);
/* Reads the index files and lists the packs, unless that has been done.  Rows of packs stay valid.
 * An index file that is damaged is left out and counted.  Thread-safe. */
VRMS_MUST_CHECK int vrms_index_complete(struct vrms_index *index, struct vrms_error *error);
void vrms_index_free(struct vrms_index *index); /* accepts NULL */

/* All copies of a block: self-contained fulls make any number of them. */
struct vrms_copies {
	struct vrms_location few[16];
	struct vrms_location *rows;
	size_t count;
	bool is_uncached; /* The caller sets this to search a distant store past its cache. */
};
void vrms_copies_done(struct vrms_copies *copies); /* for VRMS_CLEANUP; accepts a zeroed one */
/* Returns 0 or -errno.  ret_copies must be zeroed, and must not move. */
VRMS_MUST_CHECK int vrms_copies_find(struct vrms_index *index, const struct vrms_name *name,
				     struct vrms_copies *ret_copies);

/* A copy: rows move when packs are added. */
struct vrms_index_pack vrms_index_pack(struct vrms_index *index, uint32_t row);
uint32_t vrms_index_pack_count(struct vrms_index *index);
bool vrms_index_pack_is_missing(struct vrms_index *index, uint32_t row);

/* How many index files are damaged, by reading all of them. */
size_t vrms_index_check(struct vrms_index *index);

/* Calls `seen` for what the index knows of one pack, in no order; a pack may be told of twice.
 * A non-zero return ends it and is returned, as is -errno of a read. */
VRMS_MUST_CHECK int vrms_index_each(struct vrms_index *index, uint32_t row,
				    int (*seen)(void *context, const struct vrms_pack_entry *entry),
				    void *context);

/* Adds a published pack, in memory: it is found from now on.  entries: sorted by name.
 * The next process reads the pack itself, unless vrms_index_save() is called. */
VRMS_MUST_CHECK int vrms_index_add(struct vrms_index *index, const struct vrms_index_pack *pack,
				   const struct vrms_pack_entry *entries, size_t count,
				   struct vrms_error *error);

/* Makes the names of packs that no index file has yet durable: before anything builds on them. */
VRMS_MUST_CHECK int vrms_index_settle(struct vrms_index *index, struct vrms_error *error);

/* Writes one index file for all that is in memory only, and joins files when there are many. */
VRMS_MUST_CHECK int vrms_index_save(struct vrms_index *index, struct vrms_error *error);

/* Replaces all index files by one that does not name the packs in drops[]
 * (vrms_index_pack_count() flags; NULL: none), nor missing ones.
 * Without drops the packs of damaged files are read instead, and rows may be others. */
VRMS_MUST_CHECK int vrms_index_rewrite(struct vrms_index *index, const bool *drops,
				       struct vrms_error *error);

/* Notes that the pack in this row has been deleted. */
void vrms_index_note_missing(struct vrms_index *index, uint32_t row);

/* After a rewrite: entries by number, for marking.  Otherwise -EINVAL / 0. */
uint64_t vrms_index_entry_count(struct vrms_index *index);
VRMS_MUST_CHECK int vrms_index_read(struct vrms_index *index, uint64_t first, size_t count,
				    struct vrms_index_entry *ret_entries);
/* The number of the first entry with this name; the entry count when there is none. */
VRMS_MUST_CHECK int vrms_index_position(struct vrms_index *index, const struct vrms_name *name,
					uint64_t *ret_position);

#endif
