/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/copy.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/repository/document.h"
#include "common/alloc.h"
#include "common/progress.h"

enum { SAVE_PACKS = 4 }; /* The progress is saved whenever so many packs' worth has been read. */

struct run {
	const struct vrms_copy *copy;
	uint32_t block_bytes;
	bool is_naming_alike; /* a block has one name in both */
	struct vrms_block_reader *from;
	struct vrms_block_reader *to;
	uint8_t *block;
	struct vrms_session *session; /* of one point */
	struct vrms_point_list there; /* of this VM, before the copy */
	uint64_t renumbered_max;      /* a number given in place of one that was taken */
	/* The point before: here and there. */
	const struct vrms_point *last;
	struct vrms_point last_there;
	/* Where a block has two names, its name there is unknown without its content.  So the
	 * unfinished point is saved there, and the next run finds its blocks by their numbers. */
	char unfinished_path[16 + VRMS_ID_TEXT_BYTES];
	struct vrms_point unfinished; /* as an earlier run has left it */
	struct vrms_point *building;
	uint64_t unsaved_bytes;
	struct vrms_coder *namer; /* of the source */
};

/* One disk or file on its way. */
struct part {
	struct run *run;
	const struct vrms_point_part *from;
	struct vrms_point_part *to;
	struct vrms_tree_builder *builder;
	struct vrms_tree_cursor unfinished;
	struct vrms_error *error;
};

static void run_done(struct run *run)
{
	vrms_session_close(run->session);
	vrms_block_reader_free(run->from);
	vrms_block_reader_free(run->to);
	vrms_point_done(&run->last_there);
	vrms_point_done(&run->unfinished);
	vrms_coder_free(run->namer);
	vrms_point_list_done(&run->there);
	free(run->block);
}

int vrms_copy_check(const struct vrms_copy *copy, struct vrms_error *error)
{
	const struct vrms_repository_config *from = vrms_repository_config(copy->from);
	const struct vrms_repository_config *to = vrms_repository_config(copy->to);

	if (vrms_id_is_equal(&from->id, &to->id)) {
		return vrms_error_set(error, -EINVAL, "both are the same repository");
	}
	if (from->block_bytes != to->block_bytes) {
		return vrms_error_set(error, -EINVAL,
				      "the other repository has blocks of %u bytes, this one of %u",
				      to->block_bytes, from->block_bytes);
	}
	return 0;
}

static int run_init(struct run *run, struct vrms_error *error)
{
	const struct vrms_repository_config *from = vrms_repository_config(run->copy->from);
	const struct vrms_repository_config *to = vrms_repository_config(run->copy->to);
	struct vrms_coder_config naming = vrms_repository_coder_config(run->copy->from);
	int rc;

	run->block_bytes = from->block_bytes;
	/* The other hashes have a key, and each repository its own. */
	run->is_naming_alike = from->hash == VRMS_HASH_SHA256 && to->hash == VRMS_HASH_SHA256;
	run->block = malloc(run->block_bytes);
	if (run->block == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	rc = vrms_coder_new(&naming, &run->namer, error);
	if (rc == 0) {
		rc = vrms_block_reader_new(run->copy->from, &run->from, error);
	}
	return rc < 0 ? rc : vrms_block_reader_new(run->copy->to, &run->to, error);
}

/* A document that cannot be read only makes the copy begin again. */
static void read_unfinished(struct run *run, const char *origin)
{
	struct vrms_repository *to = run->copy->to;
	json_auto_t *value = NULL;

	snprintf(run->unfinished_path, sizeof(run->unfinished_path), "unfinished.%s", origin);
	vrms_point_done(&run->unfinished);
	if (vrms_document_read(vrms_repository_store(to), run->unfinished_path,
			       vrms_repository_master(to), &value, NULL) == 0) {
		(void)!vrms_point_decode(value, &run->unfinished, NULL);
	}
}

static int save_unfinished(struct part *part, struct vrms_error *error)
{
	struct run *run = part->run;
	int rc = vrms_tree_builder_finish(part->builder, &part->to->tree, error);

	if (rc == 0) {
		rc = vrms_session_flush(run->session, error);
	}
	if (rc < 0) {
		return rc;
	}
	json_auto_t *value = VRMS_ALLOCATED(vrms_point_encode(run->building));

	run->unsaved_bytes = 0;
	return vrms_document_write(vrms_repository_store(run->copy->to), run->unfinished_path,
				   vrms_repository_master(run->copy->to), value, error);
}

/* Reads the block that an earlier run has stored at this place.  A prune may have removed it, and
 * the place may not have been reached, so only the block's hash is believed. */
static bool read_earlier(struct part *part, uint64_t number, const struct vrms_name *name)
{
	struct run *run = part->run;
	struct vrms_want want = {.generation = part->from->tree.generation,
				 .raw_bytes = run->block_bytes};
	const struct vrms_name *names;

	if (vrms_tree_cursor_leaf(&part->unfinished, number / VRMS_TREE_FAN, &names, NULL) < 0) {
		return false;
	}
	want.name = names[number % VRMS_TREE_FAN];
	return !vrms_name_is_zero(&want.name) &&
	       vrms_block_reader_get(run->to, &want, run->block, NULL) == 0 &&
	       vrms_coder_name(run->namer, run->block, run->block_bytes, &want.name, NULL) == 0 &&
	       vrms_name_compare(&want.name, name) == 0;
}

/* Reads a block into run->block.  Saves the progress if the copy has to end here. */
static int read_block(struct part *part, uint64_t number, const struct vrms_name *name)
{
	struct run *run = part->run;
	struct vrms_want want = {*name, part->from->tree.generation, run->block_bytes};
	int rc = 0;

	if (run->copy->stop != NULL && atomic_load(run->copy->stop)) {
		rc = vrms_error_set(part->error, -ECANCELED, "stopped");
	} else if (!read_earlier(part, number, name)) {
		rc = vrms_block_reader_get(run->from, &want, run->block, part->error);
		run->unsaved_bytes += rc == 0 ? run->block_bytes : 0;
	}
	if (rc < 0 && run->unsaved_bytes > 0) {
		(void)!save_unfinished(part, NULL);
	}
	return rc;
}

static int copy_change(void *context, const struct vrms_tree_change *change)
{
	struct part *part = context;
	struct run *run = part->run;
	uint64_t pack_bytes = vrms_repository_config(run->copy->to)->pack_bytes;
	struct vrms_name there = change->to;
	int rc = 0;

	if (!vrms_name_is_zero(&change->to)) {
		vrms_progress_add(run->block_bytes);
		rc = run->is_naming_alike ? vrms_session_has(run->session, &change->to) : 0;
		if (rc == 0) {
			rc = read_block(part, change->block, &change->to);
			if (rc == 0) {
				rc = vrms_session_put_raw(run->session, VRMS_PACK_DATA, run->block,
							  run->block_bytes, &there, part->error);
			}
		} else if (rc < 0) {
			rc = vrms_error_errno(part->error, rc, "index");
		}
	}
	if (rc >= 0) {
		rc = vrms_tree_builder_set(part->builder, change->block, &there, NULL, part->error);
	}
	if (rc == 0 && run->unsaved_bytes >= SAVE_PACKS * pack_bytes) {
		rc = save_unfinished(part, part->error);
	}
	return rc;
}

static int expect_change(void *context, const struct vrms_tree_change *change)
{
	const struct part *part = context;

	vrms_progress_expect(vrms_name_is_zero(&change->to) ? 0 : part->run->block_bytes);
	return 0;
}

/* Each block that differs from the point before; without one, each that holds data. */
static int each_change(struct part *part, struct vrms_tree_cursor *before,
		       struct vrms_tree_cursor *cursor,
		       int (*seen)(void *context, const struct vrms_tree_change *change))
{
	const struct vrms_name *names = NULL;
	int rc = 0;

	if (before != NULL) {
		return vrms_tree_diff(before, cursor, seen, part, part->error);
	}
	for (uint64_t i = 0; i < part->from->tree.block_count && rc == 0; i++) {
		if (i % VRMS_TREE_FAN == 0) {
			rc = vrms_tree_cursor_leaf(cursor, i / VRMS_TREE_FAN, &names, part->error);
		}
		if (rc == 0 && !vrms_name_is_zero(&names[i % VRMS_TREE_FAN])) {
			struct vrms_tree_change change = {.block = i,
							  .to = names[i % VRMS_TREE_FAN]};

			rc = seen(part, &change);
		}
	}
	return rc;
}

/* The same disk in the point before, here and there, when it can be the base: not across
 * generations, which share nothing.  Returns its tree there, or NULL. */
static const struct vrms_tree *find_base(const struct run *run, const struct vrms_point_part *part,
					 struct vrms_tree *ret_here)
{
	const struct vrms_point_part *here, *there;

	if (run->last == NULL) {
		return NULL;
	}
	here = vrms_point_find(run->last, part->name);
	there = vrms_point_find(&run->last_there, part->name);
	if (here == NULL || there == NULL || here->tree.generation != part->tree.generation ||
	    there->tree.generation != part->tree.generation ||
	    here->tree.block_count > part->tree.block_count ||
	    here->tree.block_count != there->tree.block_count || here->tree.block_count == 0) {
		return NULL;
	}
	*ret_here = here->tree;
	return &there->tree;
}

static int copy_part(struct run *run, const struct vrms_point_part *from,
		     struct vrms_point_part *to, struct vrms_error *error)
{
	struct vrms_tree_builder *builder VRMS_CLEANUP(vrms_tree_builder_freep) = NULL;
	struct vrms_tree_cursor cursor = {.reader = run->from, .tree = from->tree};
	struct vrms_tree_cursor before = {.reader = run->from}; /* Without a base it is empty. */
	const struct vrms_point_part *unfinished = vrms_point_find(&run->unfinished, from->name);
	struct part part = {run, from, to, .unfinished.reader = run->to, .error = error};
	const struct vrms_tree *there = find_base(run, from, &before.tree);
	int rc =
	    vrms_tree_builder_new(run->session, run->to, there, from->tree.block_count, &builder);

	if (rc < 0) {
		return vrms_error_errno(error, rc, "'%s'", from->name);
	}
	part.builder = builder;
	if (unfinished != NULL) {
		part.unfinished.tree = unfinished->tree;
	}
	rc = each_change(&part, there != NULL ? &before : NULL, &cursor, expect_change);
	if (rc == 0) {
		rc = each_change(&part, there != NULL ? &before : NULL, &cursor, copy_change);
	}
	if (rc == 0) {
		rc = vrms_tree_builder_finish(builder, &to->tree, error);
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "'%s'", from->name) : 0;
}

/* As the other repository will have it: its trees are filled in later. */
static int twin(const struct vrms_point *point, struct vrms_point *ret_twin,
		struct vrms_error *error)
{
	json_t *value VRMS_CLEANUP(json_decrefp) = vrms_point_encode(point);
	int rc = value == NULL ? vrms_error_set(error, -ENOMEM, "out of memory")
			       : vrms_point_decode(value, ret_twin, error);

	for (size_t i = 0; rc == 0 && i < ret_twin->part_count; i++) {
		ret_twin->parts[i].bitmap[0] = '\0';
	}
	if (rc == 0) {
		ret_twin->checkpoint[0] = '\0';
	}
	return rc;
}

static bool is_same(const struct vrms_point *a, const struct vrms_point *b)
{
	bool is_same = a->time_s == b->time_s && strcmp(a->uuid, b->uuid) == 0 &&
		       a->generation == b->generation && a->part_count == b->part_count;

	for (size_t i = 0; i < a->part_count && is_same; i++) {
		is_same = strcmp(a->parts[i].name, b->parts[i].name) == 0 &&
			  a->parts[i].bytes == b->parts[i].bytes;
	}
	return is_same;
}

static int find_change(void *context, const struct vrms_tree_change *change)
{
	(void)context;
	(void)change;
	return 1;
}

/* Where a block has one name in both, the content can be compared without reading it; where not,
 * the origin tells. */
static int has_same_content(struct run *run, const struct vrms_point *point,
			    const struct vrms_point *there, struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; i < point->part_count && rc == 0 && run->is_naming_alike; i++) {
		struct vrms_tree_cursor from = {.reader = run->from, .tree = point->parts[i].tree};
		struct vrms_tree_cursor to = {.reader = run->to, .tree = there->parts[i].tree};

		rc = vrms_tree_diff(&from, &to, find_change, NULL, error);
	}
	return rc < 0 ? rc : rc == 0;
}

enum place { ABSENT, PRESENT, DROPPED };

/* Looks for a source's point among those of its VM in the other repository.
 * ret_sequence: its number there; when it is absent the one to give it, 0 for the next. */
static int look_there(struct run *run, const struct vrms_point *point, const char *origin,
		      uint64_t *ret_sequence, struct vrms_error *error)
{
	const struct vrms_point *namesake = NULL;
	int rc;

	for (size_t i = 0; i < run->there.count; i++) {
		const struct vrms_point *there = &run->there.points[i];

		if (strcmp(there->origin, origin) == 0) {
			*ret_sequence = there->sequence;
			return PRESENT;
		}
		namesake = there->sequence == point->sequence ? there : namesake;
	}
	*ret_sequence = point->sequence;
	if (namesake != NULL && namesake->origin[0] == '\0' && is_same(point, namesake)) {
		rc = has_same_content(run, point, namesake, error);
		if (rc != 0) {
			return rc < 0 ? rc : PRESENT;
		}
	}
	if (!run->copy->is_asked && vrms_fetched_has(run->copy->fetched, origin)) {
		return DROPPED;
	}
	/* A source that names the last number would leave none for later points. */
	*ret_sequence = namesake == NULL && point->sequence > run->renumbered_max &&
				point->sequence < VRMS_SEQUENCE_MAX / 2
			    ? point->sequence
			    : 0;
	return ABSENT;
}

/* number: that it gets there, 0 for the next. */
static int copy_point(struct run *run, const struct vrms_point *point, const char *origin,
		      uint64_t number, struct vrms_point *ret_there, struct vrms_error *error)
{
	struct vrms_point there VRMS_CLEANUP(vrms_point_done) = {0};
	const struct vrms_store *store = vrms_repository_store(run->copy->to);
	int rc = twin(point, &there, error);

	read_unfinished(run, origin);
	run->building = &there;
	run->unsaved_bytes = 0;
	if (rc == 0) {
		rc = vrms_session_open(run->copy->to, point->generation, &run->session, error);
	}
	for (size_t i = 0; i < point->part_count && rc == 0; i++) {
		rc = copy_part(run, &point->parts[i], &there.parts[i], error);
	}
	if (rc == 0) {
		rc = vrms_session_flush(run->session, error);
	}
	if (rc == 0) {
		there.fetched_s = run->copy->now_s;
		snprintf(there.origin, sizeof(there.origin), "%s", origin);
		there.sequence = number;
		if (number == 0) { /* what it names are numbers of the source */
			there.base_sequence = there.full_sequence = 0;
		}
		there.stored_bytes = vrms_session_stored_bytes(run->session);
		rc = vrms_point_commit(run->copy->to, &there, error);
	}
	vrms_session_close(run->session);
	run->session = NULL;
	run->building = NULL;
	if (rc == 0) {
		(void)!store->remove(store->context, run->unfinished_path, NULL);
		*ret_there = there;
		there = (struct vrms_point){0};
	}
	return rc;
}

/* A point that cannot be read, or was pruned while it was copied, is no reason to leave out the
 * others. */
static bool is_of_the_point(int rc)
{
	return vrms_store_is_damage(rc) || rc == -ENOENT;
}

static int visit(struct run *run, const struct vrms_point *point, struct vrms_error *error)
{
	const struct vrms_copy *copy = run->copy;
	const struct vrms_id *source = &vrms_repository_config(copy->from)->id;
	char origin[VRMS_ID_TEXT_BYTES], name[300];
	struct vrms_point there = {0};
	int64_t stored_bytes = -1;
	uint64_t sequence = 0;
	int place, rc = vrms_fetched_origin(point, origin, error);

	place = rc == 0 ? look_there(run, point, origin, &sequence, error) : rc;
	if (place == ABSENT) {
		rc = copy_point(run, point, origin, sequence, &there, error);
		run->renumbered_max = sequence == 0 ? there.sequence : run->renumbered_max;
		sequence = there.sequence;
		stored_bytes = (int64_t)there.stored_bytes;
	} else if (place == PRESENT) {
		snprintf(name, sizeof(name), "%s@%" PRIu64, point->vm, sequence);
		rc = vrms_point_read(copy->to, name, &there, error);
	} else {
		rc = place < 0 ? place : 0;
	}
	if (rc < 0) {
		return rc;
	}
	if (vrms_fetched_note(copy->fetched, source, origin, point, copy->now_s) < 0) {
		vrms_point_done(&there);
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	if (place == DROPPED) {
		return 0;
	}
	copy->copied(copy->context, point, sequence, stored_bytes);
	vrms_point_done(&run->last_there);
	run->last_there = there;
	run->last = point;
	return 0;
}

int vrms_copy_points(const struct vrms_copy *copy, const struct vrms_point *points, size_t count,
		     struct vrms_error *error)
{
	struct run run VRMS_CLEANUP(run_done) = {.copy = copy};
	int failed = 0, rc = run_init(&run, error);

	if (rc == 0 && count > 0) {
		rc = vrms_points_read(copy->to, points[0].vm, &run.there, error);
	}
	for (size_t i = 0; i < count && rc == 0; i++) {
		struct vrms_error why = {0};

		rc = visit(&run, &points[i], &why);
		if (is_of_the_point(rc)) {
			copy->failed(copy->context, &points[i], why.text);
			failed++;
			rc = 0;
		} else if (rc < 0) {
			return vrms_error_set(error, rc, "%s@%" PRIu64 ": %s", points[i].vm,
					      points[i].sequence, why.text);
		}
	}
	return rc < 0 ? rc : failed;
}
