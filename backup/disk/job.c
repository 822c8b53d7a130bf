/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/disk/job.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/disk/pipeline.h"
#include "common/clock.h"
#include "common/array.h"
#include "common/host.h"

enum { AUDIT_SHARE = 1000, AUDIT_MIN = 16, AUDIT_MAX = 1024, END_BYTES_MAX = 64 << 20 };

struct run {
	struct vrms_repository *repository;
	const struct vrms_job *job;
	struct vrms_session *session;
	struct vrms_block_reader *reader;
	struct vrms_point point;
	uint32_t block_bytes;
	struct vrms_extent last_clean; /* of the present disk; see find_last_clean() */
};

static void run_done(struct run *run)
{
	vrms_block_reader_free(run->reader);
	vrms_session_close(run->session);
	vrms_point_done(&run->point);
}

static uint64_t count_blocks(const struct run *run, uint64_t bytes)
{
	return bytes / run->block_bytes + (bytes % run->block_bytes != 0);
}

/* Blocks of the base whose only copies are damaged are read again: that heals them. */
static int add_damaged(struct run *run, const struct vrms_point_part *base,
		       struct vrms_extents *dirty, struct vrms_error *error)
{
	struct vrms_tree_cursor cursor = {.reader = run->reader, .tree = base->tree};
	struct vrms_extents more VRMS_CLEANUP(vrms_extents_done) = {0};
	size_t damage_count, row = 0;
	const struct vrms_name *names = NULL;
	int rc = 0;

	vrms_repository_damages(run->repository, &damage_count);
	if (damage_count == 0) {
		return 0;
	}
	for (uint64_t block = 0; block < base->tree.block_count && rc == 0; block++) {
		struct vrms_extent extent = {
		    .offset = block * run->block_bytes,
		    .bytes = run->block_bytes,
		    .kind = VRMS_EXTENT_SKIP,
		};

		if (block % VRMS_TREE_FAN == 0) {
			rc = vrms_tree_cursor_leaf(&cursor, block / VRMS_TREE_FAN, &names, error);
			if (rc < 0) {
				break;
			}
		}
		while (row + 1 < dirty->count && dirty->rows[row + 1].offset <= extent.offset) {
			row++;
		}
		extent.kind = dirty->rows[row].kind;
		if (extent.offset + extent.bytes > vrms_extents_end(dirty)) {
			extent.bytes = vrms_extents_end(dirty) - extent.offset;
		}
		if (extent.kind == VRMS_EXTENT_SKIP) {
			rc = vrms_session_has(run->session, &names[block % VRMS_TREE_FAN]);
			extent.kind = rc == 0 ? VRMS_EXTENT_DATA : VRMS_EXTENT_SKIP;
		}
		rc = rc < 0 ? rc : vrms_extents_append(&more, &extent);
	}
	if (rc == 0 && vrms_extents_end(&more) < vrms_extents_end(dirty)) {
		struct vrms_extent rest = {
		    .offset = vrms_extents_end(&more),
		    .bytes = vrms_extents_end(dirty) - vrms_extents_end(&more),
		    .kind = VRMS_EXTENT_DATA, /* grown: reading it is right in any case */
		};

		rc = vrms_extents_append(&more, &rest);
	}
	if (rc == 0) {
		struct vrms_extents swap = *dirty;

		*dirty = more;
		more = swap;
	}
	return rc < 0 ? vrms_error_errno(error, rc, "looking for damaged blocks") : 0;
}

static uint64_t audit_count(const struct vrms_extents *aligned, uint32_t block_bytes)
{
	uint64_t blocks = vrms_extents_bytes(aligned, VRMS_EXTENT_SKIP) / block_bytes / AUDIT_SHARE;

	if (blocks < AUDIT_MIN) {
		return AUDIT_MIN;
	}
	return blocks < AUDIT_MAX ? blocks : AUDIT_MAX;
}

/* Finds the last block that is clean throughout and has data in the base.  The result is empty if
 * there is none. */
static int find_last_clean(struct run *run, const struct vrms_point_part *base,
			   const struct vrms_extents *dirty, struct vrms_error *error)
{
	struct vrms_tree_cursor cursor = {.reader = run->reader, .tree = base->tree};
	const struct vrms_name *names = NULL;
	size_t row = dirty->count - 1;

	run->last_clean = (struct vrms_extent){.kind = VRMS_EXTENT_AUDIT};
	for (uint64_t block = base->tree.block_count; block-- > 0;) {
		uint64_t offset = block * run->block_bytes;

		if (names == NULL || block % VRMS_TREE_FAN == VRMS_TREE_FAN - 1) {
			int rc =
			    vrms_tree_cursor_leaf(&cursor, block / VRMS_TREE_FAN, &names, error);

			if (rc < 0) {
				return rc;
			}
		}
		while (dirty->rows[row].offset > offset) {
			row--;
		}
		if (dirty->rows[row].kind == VRMS_EXTENT_SKIP &&
		    (row + 1 == dirty->count ||
		     dirty->rows[row + 1].offset >= offset + run->block_bytes) &&
		    !vrms_name_is_zero(&names[block % VRMS_TREE_FAN])) {
			run->last_clean.offset = offset;
			run->last_clean.bytes = run->block_bytes;
			break;
		}
	}
	return 0;
}

/* Combines the lists as vrms_extents_combine() does, and adds what a change of size may have
 * hidden.
 *
 * A bitmap is cut with its disk, and what is added to it is clean (QEMU, block/dirty-bitmap.c,
 * bdrv_dirty_bitmap_truncate()).  A cut destroys all clusters behind it, so if the last clean data
 * passes its audit, no cut lies before its cluster at `from`.  The disk is read from there on,
 * because the rest of a cluster that was cut comes back, and preallocation=metadata reuses clusters
 * without zeroing them (block/qcow2.c, qcow2_co_truncate()).  That is left out if the end has much
 * allocated space. Its clean blocks are zeros in the base, and can hold nothing but zeros or such
 * leftovers. */
static int combine_with_end(uint64_t from, struct vrms_extents *dirty,
			    const struct vrms_extents *content, struct vrms_extents *ret_extents)
{
	struct vrms_extents with_end VRMS_CLEANUP(vrms_extents_done) = {0};
	const struct vrms_extent end = {from, vrms_extents_end(dirty) - from, VRMS_EXTENT_DATA};
	int rc = vrms_extents_combine(dirty, content, ret_extents);

	if (rc == 0) {
		rc = vrms_extents_mark(dirty, &end);
	}
	if (rc == 0) {
		rc = vrms_extents_combine(dirty, content, &with_end);
	}
	if (rc == 0 && vrms_extents_bytes(&with_end, VRMS_EXTENT_DATA) <=
			   vrms_extents_bytes(ret_extents, VRMS_EXTENT_DATA) + END_BYTES_MAX) {
		vrms_extents_done(ret_extents);
		*ret_extents = with_end;
		with_end = (struct vrms_extents){0};
	}
	return rc;
}

/* What to read of a disk whose bitmap is trusted. */
static int changed_extents(struct run *run, const struct vrms_job_disk *disk,
			   const struct vrms_extents *content, struct vrms_extents *ret_extents,
			   struct vrms_error *error)
{
	const struct vrms_source *source = disk->source;
	struct vrms_extents dirty VRMS_CLEANUP(vrms_extents_done) = {0};
	struct vrms_extents combined VRMS_CLEANUP(vrms_extents_done) = {0};
	struct vrms_extents aligned VRMS_CLEANUP(vrms_extents_done) = {0};
	struct vrms_random random;
	int rc = source->dirty(source->context, &dirty, error);

	if (rc == 0) {
		rc = find_last_clean(run, disk->base, &dirty, error);
	}
	if (rc < 0) {
		return rc;
	}
	uint64_t cluster = run->last_clean.offset / source->cluster_bytes_max;

	rc = combine_with_end(cluster * source->cluster_bytes_max, &dirty, content, &combined);
	if (rc == 0) {
		rc = vrms_extents_align(&combined, run->block_bytes, source->bytes, &aligned);
	}
	if (rc == 0) {
		rc = vrms_extents_mark(&aligned, &run->last_clean);
	}
	if (rc < 0) {
		return vrms_error_errno(error, rc, "extents");
	}
	rc = add_damaged(run, disk->base, &aligned, error);
	if (rc == 0) {
		vrms_random_init(&random, run->job->seed);
		rc = vrms_extents_sample(&aligned, run->block_bytes,
					 audit_count(&aligned, run->block_bytes), &random,
					 ret_extents);
	}
	return rc < 0 ? vrms_error_errno(error, rc, "extents") : 0;
}

/* One pass over a disk: with its bitmap, or over all of its content. */
static int pass(struct run *run, const struct vrms_job_disk *disk, struct vrms_point_part *part,
		struct vrms_pipeline_result *ret_result, struct vrms_error *error)
{
	struct vrms_tree_builder *builder VRMS_CLEANUP(vrms_tree_builder_freep) = NULL;
	struct vrms_extents content VRMS_CLEANUP(vrms_extents_done) = {0};
	struct vrms_extents extents VRMS_CLEANUP(vrms_extents_done) = {0};
	bool is_full = part->mode == VRMS_MODE_FULL;
	struct vrms_pipeline pipeline = {
	    .session = run->session,
	    .source = disk->source,
	    .extents = &extents,
	    .has_base = !is_full,
	    .thread_count = run->job->take->thread_count > 0 ? run->job->take->thread_count : 1,
	    .rate_bytes = run->job->take->rate_bytes,
	    .stop = run->job->take->stop,
	};
	int rc = disk->source->content(disk->source->context, &content, error);

	if (rc == 0 && !is_full) {
		rc = changed_extents(run, disk, &content, &extents, error);
	} else if (rc == 0) {
		rc = vrms_extents_align(&content, run->block_bytes, disk->source->bytes, &extents);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "disk '%s'", disk->name);
	}
	rc = vrms_tree_builder_new(run->session, run->reader, is_full ? NULL : &disk->base->tree,
				   count_blocks(run, disk->source->bytes), &builder);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "disk '%s'", disk->name);
	}
	pipeline.builder = builder;
	rc = vrms_pipeline_run(&pipeline, ret_result, error);
	if (rc == 0) {
		rc = vrms_tree_builder_finish(builder, &part->tree, error);
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "disk '%s'", disk->name) : 0;
}

static int take_disk(struct run *run, const struct vrms_job_disk *disk, struct vrms_error *error)
{
	struct vrms_point_part *part = vrms_point_add(&run->point, disk->name, true);
	struct vrms_pipeline_result result;
	int rc;

	if (part == NULL || vrms_point_set_text(&part->format, disk->format) < 0 ||
	    vrms_point_set_text(&part->source, disk->path) < 0 ||
	    vrms_point_set_text(&part->bitmap, disk->bitmap) < 0 ||
	    vrms_point_set_text(&part->image, disk->image) < 0 ||
	    vrms_point_set_text(&part->reason, disk->reason) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	part->mode = disk->mode;
	part->bytes = disk->source->bytes;
	rc = pass(run, disk, part, &result, error);
	if (rc == 0 && result.audit_failures > 0) {
		/* The export still shows the same moment, so all of it can be read now. */
		char reason[160];

		snprintf(reason, sizeof(reason),
			 "%llu of %llu sampled blocks had changed though the bitmap calls them "
			 "clean: read in full",
			 (unsigned long long)result.audit_failures,
			 (unsigned long long)result.audited_blocks);
		if (run->last_clean.bytes > 0 && result.failed_offset == run->last_clean.offset) {
			strcpy(reason, "the last clean data, which is always sampled, has changed, "
				       "as after the disk was shrunk and enlarged: read in full");
		}
		if (vrms_point_set_text(&part->reason, reason) < 0) {
			return vrms_error_set(error, -ENOMEM, "out of memory");
		}
		part->mode = VRMS_MODE_FULL;
		rc = pass(run, disk, part, &result, error);
	}
	if (rc == 0) {
		part->read_bytes = result.read_bytes;
		part->changed_bytes = result.changed_bytes;
	}
	return rc;
}

static int take_file(struct run *run, const struct vrms_job_file *file, struct vrms_error *error)
{
	struct vrms_tree_builder *builder VRMS_CLEANUP(vrms_tree_builder_freep) = NULL;
	struct vrms_point_part *part = vrms_point_add(&run->point, file->name, false);
	uint8_t *block VRMS_CLEANUP(vrms_freep) = malloc(run->block_bytes);
	uint64_t count = count_blocks(run, file->size);
	int rc = 0;

	if (part == NULL || block == NULL ||
	    vrms_tree_builder_new(run->session, run->reader, NULL, count, &builder) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	part->mode = VRMS_MODE_FULL;
	part->bytes = file->size;
	for (uint64_t i = 0; i < count && rc == 0; i++) {
		size_t at = i * run->block_bytes;
		size_t left = file->size - at;
		size_t size = left < run->block_bytes ? left : run->block_bytes;
		struct vrms_name name;

		memcpy(block, (const uint8_t *)file->data + at, size);
		memset(block + size, 0, run->block_bytes - size);
		rc = vrms_session_put_raw(run->session, VRMS_PACK_DATA, block, run->block_bytes,
					  &name, error);
		if (rc == 0) {
			rc = vrms_tree_builder_set(builder, i, &name, NULL, error);
		}
	}
	if (rc == 0) {
		rc = vrms_tree_builder_finish(builder, &part->tree, error);
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "file '%s'", file->name) : 0;
}

static int describe(struct run *run)
{
	const struct vrms_job *job = run->job;
	struct vrms_point *point = &run->point;

	point->time_s = job->time_s;
	point->generation = job->generation;
	point->is_self_contained = job->take->is_self_contained;
	point->full_count = job->full_count;
	point->is_kept = job->take->is_kept;
	point->mode = job->take->mode;
	VRMS_EACH_IN (disk, job->disks, job->disk_count) {
		if (disk->base_point != NULL) {
			point->base_sequence = disk->base_point->sequence;
			point->full_sequence = disk->base_point->full_sequence;
		}
	}
	for (size_t i = 0; job->take->gaps != NULL && i < job->take->gaps->count; i++) {
		const struct vrms_point_gap *gap = &job->take->gaps->rows[i];

		if (vrms_point_gaps_add(&point->gaps, gap->name, gap->reason, gap->is_of_host) <
		    0) {
			return -ENOMEM;
		}
	}
	return vrms_point_set_text(&point->vm, job->take->vm) < 0 ||
		       vrms_point_set_text(&point->uuid, job->take->uuid) < 0 ||
		       vrms_point_set_text(&point->host, vrms_host_name()) < 0 ||
		       vrms_point_set_text(&point->note, job->take->note) < 0 ||
		       vrms_point_set_text(&point->consistency, job->consistency) < 0 ||
		       vrms_point_set_text(&point->checkpoint, job->checkpoint) < 0
		   ? -ENOMEM
		   : 0;
}

static int take_all(struct run *run, struct vrms_error *error)
{
	const struct vrms_job *job = run->job;
	int rc = describe(run) < 0 ? vrms_error_set(error, -ENOMEM, "out of memory") : 0;

	for (size_t i = 0; i < job->disk_count && rc == 0; i++) {
		rc = take_disk(run, &job->disks[i], error);
	}
	for (size_t i = 0; i < job->take->file_count && rc == 0; i++) {
		rc = take_file(run, &job->take->files[i], error);
	}
	if (rc == 0 && job->confirm != NULL) {
		rc = job->confirm(job->confirm_context, error);
	}
	if (rc == 0 && job->take->confirm != NULL) {
		rc = job->take->confirm(job->take->confirm_context, error);
	}
	return rc == 0 ? vrms_session_flush(run->session, error) : rc;
}

/* The files without an owner are those of a killed prune, or of another holder of the writer's
 * lock. If they cannot be removed, that is no reason to give up a finished backup. */
static void clear_writers_leftovers(struct vrms_repository *repository)
{
	struct vrms_store store = *vrms_repository_store(repository);

	store.owner = NULL;
	(void)!vrms_session_clear_leftovers(&store, false, NULL);
}

int vrms_job_run(struct vrms_repository *repository, const struct vrms_job *job,
		 struct vrms_point *ret_point, struct vrms_error *error)
{
	struct run run VRMS_CLEANUP(run_done) = {
	    .repository = repository,
	    .job = job,
	    .block_bytes = vrms_repository_config(repository)->block_bytes,
	};
	int64_t start_ms = vrms_now_ms();
	int rc = vrms_session_open(repository, job->generation, &run.session, error);

	if (rc == 0) {
		rc = vrms_block_reader_new(repository, &run.reader, error);
	}
	if (rc == 0) {
		rc = take_all(&run, error);
	}
	if (rc < 0) {
		return rc;
	}
	run.point.stored_bytes = vrms_session_stored_bytes(run.session);
	run.point.duration_ms = vrms_now_ms() - start_ms;
	rc = vrms_lock_raise(job->take->lock, error);
	if (rc == 0) {
		clear_writers_leftovers(repository);
		rc = vrms_point_commit(repository, &run.point, error);
	}
	vrms_lock_lower(job->take->lock);
	if (rc == 0) {
		*ret_point = run.point;
		run.point = (struct vrms_point){0};
	}
	return rc;
}
