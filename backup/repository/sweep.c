/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/sweep.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "backup/repository/reserve.h"
#include "backup/repository/session.h"
#include "backup/repository/walk.h"
#include "common/progress.h"
#include "common/array.h"

enum {
	READ_ENTRIES = 256,
	/* The blocks that move are listed in memory, so one sweep moves at most so many, or this
	 * share of a larger repository.  The other packs wait for the next sweep. */
	MOVES_MAX = 1 << 20,
	MOVES_SHARE = 64,
};

struct pack_use {
	uint64_t live_bytes;
	uint64_t live_blocks;
	bool has_bad_copy;  /* of a block that has a good one elsewhere */
	bool has_only_copy; /* of a block that a point needs, and a bad one */
	bool is_dropped;
	bool is_rewritten;
};

/* A live block of a pack that is rewritten. */
struct move {
	struct vrms_location from;
	uint32_t rank; /* in the order of writing, from 1; 0 if no walk has met this copy */
};

struct run {
	const struct vrms_sweep *sweep;
	struct vrms_repository *repository;
	struct vrms_index *index;
	uint64_t entry_count;
	uint8_t *marks; /* one bit per index entry */
	struct pack_use *packs;
	uint32_t pack_count; /* when the marks were set */
	/* They are kept here, because new packs make the index number its entries anew. */
	struct move *moves;
	size_t move_count;
	uint32_t last_rank;
	bool lacks_room; /* Some packs are not rewritten because their new copies would not fit. */
	struct vrms_sweep_result result;
	struct vrms_error *error;
};

static void run_done(struct run *run)
{
	free(run->marks);
	free(run->packs);
	free(run->moves);
}

static bool is_marked(const struct run *run, uint64_t entry)
{
	return (run->marks[entry / 8] & 1U << entry % 8) != 0;
}

static bool is_good(const struct run *run, const struct vrms_index_entry *entry)
{
	struct vrms_index_pack pack = vrms_index_pack(run->index, entry->pack);

	return !vrms_repository_is_damaged(run->repository, &pack.pack, entry->offset);
}

/* Reads the index entry at `position`.  Returns 1 when it is a copy of that block, 0 when the
 * copies have ended, or a negative errno. */
static int read_copy(const struct run *run, const struct vrms_name *name, uint64_t position,
		     struct vrms_index_entry *ret_entry)
{
	if (position >= run->entry_count) {
		return 0;
	}
	int rc = vrms_index_read(run->index, position, 1, ret_entry);

	return rc < 0 ? rc : vrms_name_compare(&ret_entry->name, name) == 0;
}

/* No copy is good: the disk may yet give one of them back. */
static int keep_bad_copies(struct run *run, const struct vrms_name *name, uint64_t first)
{
	struct vrms_index_entry entry;
	int rc;

	run->result.missing_blocks++;
	for (uint64_t i = first; (rc = read_copy(run, name, i, &entry)) > 0; i++) {
		run->packs[entry.pack].has_only_copy = true;
	}
	return rc;
}

/* Marks one good copy in the point's own generation.  When that has none, every
 * copy elsewhere is what keeps the point alive. */
static int mark(void *context, const struct vrms_walk_step *step)
{
	struct run *run = context;
	struct vrms_index_entry entry;
	uint64_t first, foreign = 0;
	int rc = vrms_index_position(run->index, &step->name, &first);

	for (uint64_t i = first; rc >= 0 && (rc = read_copy(run, &step->name, i, &entry)) > 0;
	     i++) {
		if (is_good(run, &entry) &&
		    vrms_index_pack(run->index, entry.pack).generation == step->generation) {
			run->marks[i / 8] |= (uint8_t)(1U << i % 8);
			return 0;
		}
	}
	for (uint64_t i = first; rc >= 0 && (rc = read_copy(run, &step->name, i, &entry)) > 0;
	     i++) {
		if (is_good(run, &entry)) {
			run->marks[i / 8] |= (uint8_t)(1U << i % 8);
			foreign++;
		}
	}
	if (rc == 0 && foreign == 0) {
		rc = keep_bad_copies(run, &step->name, first);
	}
	return rc < 0 ? vrms_error_errno(run->error, rc, "index") : 0;
}

/* A part of a disk's map: what is below it nobody knows. */
static int lose_map(void *context, const struct vrms_walk_step *step, const char *text)
{
	struct run *run = context;
	uint64_t first;
	int rc = vrms_index_position(run->index, &step->name, &first);

	if (!run->sweep->is_forced) {
		return vrms_error_set(
		    run->error, -EBADMSG,
		    "a disk's map: %.120s; the blocks that it needs are unknown, so nothing "
		    "is freed (remove the point, or --force)",
		    text);
	}
	if (rc == 0) {
		rc = keep_bad_copies(run, &step->name, first);
	}
	return rc < 0 ? vrms_error_errno(run->error, rc, "index") : 0;
}

/* Walks each VM's newest point before its older ones. */
static int walk_all(struct run *run, const struct vrms_walk_calls *calls)
{
	struct vrms_walk *walk VRMS_CLEANUP(vrms_walk_freep) = NULL;
	int rc = vrms_walk_new(run->repository, &walk, run->error);

	vrms_walk_expect(run->sweep->points, run->sweep->point_count);
	for (size_t i = run->sweep->point_count; i-- > 0 && rc == 0;) {
		const struct vrms_point *point = &run->sweep->points[i];

		rc = vrms_walk_point(walk, point, calls, run->error);
		if (rc < 0) {
			return vrms_error_wrap(run->error, rc, "%s@%" PRIu64, point->vm,
					       point->sequence);
		}
	}
	return rc;
}

static int for_each_marked(struct run *run,
			   void (*seen)(struct run *run, const struct vrms_index_entry *entry))
{
	struct vrms_index_entry entries[READ_ENTRIES];
	int rc = 0;

	for (uint64_t at = 0; at < run->entry_count && rc == 0; at += READ_ENTRIES) {
		uint64_t left = run->entry_count - at;
		size_t part = left < READ_ENTRIES ? left : READ_ENTRIES;

		rc = vrms_index_read(run->index, at, part, entries);
		if (rc < 0) {
			return vrms_error_errno(run->error, rc, "index");
		}
		for (size_t i = 0; i < part; i++) {
			if (is_marked(run, at + i)) {
				seen(run, &entries[i]);
			}
		}
	}
	return rc;
}

static void count_use(struct run *run, const struct vrms_index_entry *entry)
{
	run->packs[entry->pack].live_blocks++;
	run->packs[entry->pack].live_bytes += entry->stored_bytes + VRMS_RECORD_HEADER_BYTES;
}

static bool has_good_copy(const struct run *run, const struct vrms_name *name)
{
	struct vrms_index_entry entry;
	uint64_t at;
	int rc = vrms_index_position(run->index, name, &at);

	for (; rc == 0 && read_copy(run, name, at, &entry) > 0; at++) {
		if (is_good(run, &entry)) {
			return true;
		}
	}
	return false;
}

/* A bad copy that nobody needs any more must not be found by every verify. */
static void find_bad_copies(struct run *run)
{
	size_t count;
	const struct vrms_damage *damages = vrms_repository_damages(run->repository, &count);

	for (size_t i = 0; i < count; i++) {
		for (uint32_t k = 0; k < run->pack_count; k++) {
			struct vrms_index_pack pack = vrms_index_pack(run->index, k);

			if (vrms_id_is_equal(&pack.pack, &damages[i].pack)) {
				run->packs[k].has_bad_copy |= has_good_copy(run, &damages[i].name);
			}
		}
	}
}

static int judge_packs(struct run *run)
{
	uint64_t room = MAX(MOVES_MAX, run->entry_count / MOVES_SHARE);
	/* The other half is left to the new index, and to others who use the file system. */
	uint64_t room_bytes =
	    run->sweep->is_dry_run ? UINT64_MAX : vrms_reserve_free_bytes(run->sweep->root) / 2;
	int rc = for_each_marked(run, count_use);

	find_bad_copies(run);

	for (uint32_t i = 0; i < run->pack_count && rc == 0; i++) {
		struct pack_use *use = &run->packs[i];
		uint64_t bytes = vrms_index_pack(run->index, i).pack_bytes;

		run->result.live_bytes += use->live_bytes;
		use->is_dropped = use->live_blocks == 0 && !use->has_only_copy;
		use->is_rewritten =
		    use->live_blocks > 0 && use->live_blocks <= room && !use->has_only_copy &&
		    (use->has_bad_copy || use->live_bytes * 100 < bytes * run->sweep->live_pct_min);
		if (use->is_rewritten && use->live_bytes > room_bytes) {
			use->is_rewritten = false;
			run->lacks_room = true;
		}
		if (!vrms_index_pack_is_missing(run->index, i) && use->is_dropped) {
			run->result.removed_packs++;
			run->result.freed_bytes += bytes;
		} else if (use->is_rewritten) {
			room -= use->live_blocks;
			room_bytes -= use->live_bytes;
			run->result.rewritten_packs++;
			run->result.freed_bytes += bytes - use->live_bytes;
		}
	}
	return rc;
}

/* Rewriting: block by block into new packs of the same generation. */
struct rewrite {
	struct vrms_session *session;
	struct vrms_block_reader *reader;
	uint8_t *data; /* VRMS_BLOCK_BYTES_MAX */
};

static void rewrite_done(struct rewrite *rewrite)
{
	vrms_block_reader_free(rewrite->reader);
	vrms_session_close(rewrite->session);
	free(rewrite->data);
}

static void collect(struct run *run, const struct vrms_index_entry *entry)
{
	if (run->packs[entry->pack].is_rewritten) {
		VRMS_APPEND(run->moves, run->move_count)->from = (struct vrms_location){
		    .pack = entry->pack,
		    .generation = vrms_index_pack(run->index, entry->pack).generation,
		    .entry = {entry->name, entry->offset, entry->stored_bytes},
		};
		vrms_progress_expect(entry->stored_bytes);
	}
}

/* Sorts by generation, then by rank, then by name. */
static int compare_moves(const void *a, const void *b)
{
	const struct move *first = a, *second = b;

	if (first->from.generation != second->from.generation) {
		return first->from.generation > second->from.generation ? 1 : -1;
	}
	if (first->rank != second->rank) {
		return first->rank > second->rank ? 1 : -1;
	}
	return vrms_name_compare(&first->from.entry.name, &second->from.entry.name);
}

static int compare_unranked(const void *key, const void *move)
{
	return compare_moves(key, &(struct move){.from = ((const struct move *)move)->from});
}

static int rank(void *context, const struct vrms_walk_step *step)
{
	struct run *run = context;
	struct move key = {.from = {.generation = step->generation, .entry.name = step->name}};
	struct move *move =
	    bsearch(&key, run->moves, run->move_count, sizeof(key), compare_unranked);

	if (move != NULL && move->rank == 0) {
		move->rank = ++run->last_rank;
	}
	return 0;
}

static int pass_over(void *context, const struct vrms_walk_step *step, const char *text)
{
	(void)context, (void)step, (void)text;
	return 0;
}

/* Lists the blocks that move, in the order in which a walk meets them.  So the blocks of a disk
 * stay together in the disk's order, and those that only older points need follow by their age and
 * become unused together.  The walk decides only the order, so it cannot lose a block. */
static int list_moves(struct run *run)
{
	int rc = for_each_marked(run, collect);

	if (rc < 0 || run->move_count == 0) {
		return rc;
	}
	qsort(run->moves, run->move_count, sizeof(*run->moves), compare_moves);
	rc = walk_all(run, &(struct vrms_walk_calls){run, rank, pass_over});
	qsort(run->moves, run->move_count, sizeof(*run->moves), compare_moves);
	return rc;
}

static void give_up_rewriting(struct run *run, uint32_t pack)
{
	struct pack_use *use = &run->packs[pack];

	if (use->is_rewritten) {
		use->is_rewritten = false;
		run->result.rewritten_packs--;
		run->result.freed_bytes -=
		    vrms_index_pack(run->index, pack).pack_bytes - use->live_bytes;
	}
}

static int rewrite_block(struct run *run, struct rewrite *rewrite, const struct vrms_location *from)
{
	enum vrms_pack_kind kind = vrms_index_pack(run->index, from->pack).kind;
	uint32_t raw_bytes;
	int rc =
	    vrms_block_reader_check(rewrite->reader, from, rewrite->data, &raw_bytes, run->error);

	vrms_progress_add(from->entry.stored_bytes);
	if (rc == -EBADMSG || rc == -ENOENT) {
		/* Not ours to judge: the pack stays, and verify will tell. */
		give_up_rewriting(run, from->pack);
		return 0;
	}
	return rc < 0 ? rc
		      : vrms_session_put_again(rewrite->session, kind, rewrite->data, raw_bytes,
					       run->error);
}

/* Carries out the moves of one generation, which begin at *next, and advances *next. */
static int rewrite_generation(struct run *run, size_t *next)
{
	struct rewrite rewrite VRMS_CLEANUP(rewrite_done) = {0};
	uint32_t generation = run->moves[*next].from.generation;
	int rc = vrms_session_open(run->repository, generation, &rewrite.session, run->error);

	if (rc == 0) {
		rc = vrms_block_reader_new(run->repository, &rewrite.reader, run->error);
	}
	rewrite.data = malloc(VRMS_BLOCK_BYTES_MAX);
	if (rc == 0 && rewrite.data == NULL) {
		rc = vrms_error_set(run->error, -ENOMEM, "out of memory");
	}
	while (rc == 0 && *next < run->move_count &&
	       run->moves[*next].from.generation == generation) {
		rc = rewrite_block(run, &rewrite, &run->moves[(*next)++].from);
	}
	return rc == 0 ? vrms_session_flush(rewrite.session, run->error) : rc;
}

static int rewrite_packs(struct run *run)
{
	int rc = list_moves(run);

	for (size_t next = 0; next < run->move_count && rc == 0;) {
		rc = rewrite_generation(run, &next);
	}
	return rc;
}

static int remove_packs(struct run *run, const bool *drops)
{
	const struct vrms_store *store = vrms_repository_store(run->repository);
	int rc = 0;

	vrms_repository_close_packs(run->repository);
	for (uint32_t i = 0; i < run->pack_count && rc == 0; i++) {
		char path[VRMS_PACK_PATH_BYTES];
		struct vrms_index_pack pack = vrms_index_pack(run->index, i);

		vrms_pack_path(&pack.pack, path);
		/* Whoever takes the lock over adopts the packs that are still there. */
		if (drops[i]) {
			rc = vrms_repository_guard(run->repository, run->error);
		}
		if (drops[i] && rc == 0) {
			rc = store->remove(store->context, path, run->error);
		}
		if (drops[i] && rc == 0 && run->lacks_room) {
			vrms_index_note_missing(run->index, i);
		}
	}
	return rc;
}

/* A quota does not show in the free space.  The unused packs go even if it prevents the rewriting.
 */
static int apply(struct run *run)
{
	int rc = rewrite_packs(run);

	if (rc == -ENOSPC || rc == -EDQUOT) {
		vrms_error_clear(run->error);
		for (uint32_t i = 0; i < run->pack_count; i++) {
			give_up_rewriting(run, i);
		}
	} else if (rc < 0) {
		return rc;
	}
	bool *drops VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(vrms_index_pack_count(run->index) + 1, sizeof(*drops));

	for (uint32_t i = 0; i < run->pack_count; i++) {
		drops[i] = run->packs[i].is_dropped || run->packs[i].is_rewritten;
	}
	rc = vrms_repository_guard(run->repository, run->error);
	if (rc == 0) {
		rc = vrms_index_rewrite(run->index, drops, run->error);
	}
	return rc < 0 ? rc : remove_packs(run, drops);
}

static int sweep_once(struct run *run)
{
	int rc = vrms_repository_index(run->repository, &run->index, run->error);

	if (rc == 0) {
		rc = vrms_index_rewrite(run->index, NULL, run->error);
	}
	if (rc < 0) {
		return rc;
	}
	run->entry_count = vrms_index_entry_count(run->index);
	run->pack_count = vrms_index_pack_count(run->index);
	run->marks = calloc(run->entry_count / 8 + 1, 1);
	run->packs = calloc(run->pack_count + 1, sizeof(*run->packs));
	if (run->marks == NULL || run->packs == NULL) {
		return vrms_error_set(run->error, -ENOMEM, "out of memory");
	}
	rc = walk_all(run, &(struct vrms_walk_calls){run, mark, lose_map});
	if (rc == 0) {
		rc = judge_packs(run);
	}
	return rc < 0 || run->sweep->is_dry_run ? rc : apply(run);
}

/* On a full file system, each round frees the room in which the next one rewrites further packs. */
int vrms_sweep_run(const struct vrms_sweep *sweep, struct vrms_sweep_result *ret_result,
		   struct vrms_error *error)
{
	assert(vrms_repository_holds(sweep->repository, VRMS_LOCK_EXCLUSIVE));
	if (vrms_repository_lost_damages(sweep->repository)) { /* and good copies would go */
		return vrms_error_set(error, -EBADMSG,
				      "the list of damaged blocks cannot be read: run \"verify\"");
	}
	*ret_result = (struct vrms_sweep_result){0};
	if (sweep->root != NULL) { /* The free space says nothing about a quota. */
		(void)vrms_reserve_give(sweep->root);
	}
	for (;;) {
		struct run run VRMS_CLEANUP(run_done) = {sweep, sweep->repository, .error = error};
		int rc = sweep_once(&run);

		ret_result->freed_bytes += run.result.freed_bytes;
		ret_result->removed_packs += run.result.removed_packs;
		ret_result->rewritten_packs += run.result.rewritten_packs;
		ret_result->live_bytes = run.result.live_bytes;
		ret_result->missing_blocks = run.result.missing_blocks;
		if (rc < 0 || !run.lacks_room || run.result.freed_bytes == 0) {
			return rc;
		}
	}
}
