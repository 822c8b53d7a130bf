/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/live_base.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backup/disk/plan.h"
#include "backup/disk/take.h"
#include "backup/vm/job_xml.h"
#include "common/alloc.h"

#define UNCHECKED VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE
#define CHECKED   (UNCHECKED | VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE_VALIDATE)

struct search {
	struct vrms_live *live;
	const struct vrms_domain_xml *vm;
	const struct vrms_point_list *points;
	struct vrms_live_bases *bases;
	struct vrms_job_xml_disk *rows; /* one per disk: who takes part in the call being made */
};

static void search_done(struct search *search)
{
	free(search->rows);
}

static void search_init(struct search *search)
{
	search->rows = vrms_xcalloc(search->vm->drive_count + 1, sizeof(*search->rows));
	for (size_t i = 0; i < search->vm->drive_count; i++) {
		search->rows[i].target = search->vm->drives[i].target;
	}
}

static const char *last_bitmap(const struct search *search, const char *disk)
{
	const struct vrms_point *base =
	    vrms_plan_find_base(search->points->points, search->points->count, disk, false);

	return base != NULL ? vrms_point_find(base, disk)->bitmap : "";
}

/* Makes a checkpoint with the bitmaps of the marked disks known to libvirt again. */
static int redefine(const struct search *search, const char *name, unsigned int flags,
		    struct vrms_error *error)
{
	/* libvirt wants to know when it was made; nothing depends on it. */
	char *xml VRMS_CLEANUP(vrms_freep) =
	    vrms_job_xml_checkpoint(name, 1, search->rows, search->vm->drive_count);

	return vrms_live_create_checkpoint(search->live, xml, flags, error);
}

static int remove_marked(const struct search *search, const char *name, struct vrms_error *error)
{
	int rc = redefine(search, name, UNCHECKED, error);

	return rc < 0 ? rc : vrms_live_remove(search->live, name, true, error);
}

static void mark_only(const struct search *search, size_t disk)
{
	for (size_t i = 0; i < search->vm->drive_count; i++) {
		search->rows[i].has_bitmap = i == disk;
	}
}

static void note_good(const struct search *search, const char *name)
{
	for (size_t i = 0; i < search->vm->drive_count; i++) {
		const char **names = search->bases[i].names;

		if (search->rows[i].has_bitmap) {
			names[names[0] != NULL ? 1 : 0] = name;
		}
	}
}

/* Some disk's bitmap is bad: each on its own, the bad ones removed, the good ones together. */
static int sort_out(const struct search *search, const char *name, bool *wanted,
		    struct vrms_error *error)
{
	size_t good_count = 0;

	for (size_t i = 0; i < search->vm->drive_count; i++) {
		int rc;

		if (!wanted[i]) {
			continue;
		}
		mark_only(search, i);
		rc = redefine(search, name, CHECKED, error);
		wanted[i] = rc == 0;
		good_count += rc == 0;
		if (rc == 0) {
			rc = vrms_live_remove(search->live, name, false, error);
		} else if (rc == -ESTALE) {
			rc = remove_marked(search, name, error);
		}
		if (rc < 0) {
			return rc;
		}
	}
	for (size_t i = 0; i < search->vm->drive_count; i++) {
		search->rows[i].has_bitmap = wanted[i];
	}
	return good_count > 0 ? redefine(search, name, CHECKED, error) : 0;
}

static int find_name(const struct search *search, const char *name, struct vrms_error *error)
{
	size_t count = search->vm->drive_count;
	bool *wanted VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(count + 1, sizeof(*wanted));
	int rc;

	for (size_t i = 0; i < count; i++) {
		const char *disk = search->vm->drives[i].target;

		wanted[i] = strcmp(last_bitmap(search, disk), name) == 0 ||
			    strcmp(vrms_take_full_bitmap(search->points, disk), name) == 0;
		search->rows[i].has_bitmap = wanted[i];
	}
	rc = redefine(search, name, CHECKED, error);
	if (rc == -ESTALE) {
		rc = sort_out(search, name, wanted, error);
	}
	if (rc == 0) {
		note_good(search, name);
	}
	return rc;
}

/* Each name once, though several disks have it. */
static bool is_first(const struct search *search, const char *name, size_t disk, bool is_full)
{
	for (size_t i = 0; i <= disk; i++) {
		const char *target = search->vm->drives[i].target;
		bool is_end = i == disk;

		if (strcmp(vrms_take_full_bitmap(search->points, target), name) == 0) {
			return is_end && is_full;
		}
		if (strcmp(last_bitmap(search, target), name) == 0) {
			return is_end && !is_full;
		}
	}
	return false;
}

static bool is_named(const struct vrms_point_list *points, const char *bitmap)
{
	for (size_t i = 0; i < points->count; i++) {
		const struct vrms_point *point = &points->points[i];

		for (size_t k = 0; k < point->part_count; k++) {
			if (strcmp(point->parts[k].bitmap, bitmap) == 0) {
				return true;
			}
		}
	}
	return false;
}

/* One that libvirt still knows is left of a run that died: a point's is looked at
 * anew, the others began nothing. */
static int clear_leftover(void *context, const char *name, struct vrms_error *error)
{
	const struct search *search = context;

	return vrms_live_remove(search->live, name, !is_named(search->points, name), error);
}

int vrms_live_bases_find(struct vrms_live *live, const struct vrms_domain_xml *vm,
			 const struct vrms_point_list *points, struct vrms_live_bases *ret_bases,
			 struct vrms_error *error)
{
	struct search search VRMS_CLEANUP(search_done) = {live, vm, points, ret_bases, NULL};
	int rc = vrms_live_each(live, VRMS_TAKE_BITMAP_PREFIX, clear_leftover, &search, error);

	memset(ret_bases, 0, vm->drive_count * sizeof(*ret_bases));
	search_init(&search);
	for (size_t i = 0; i < vm->drive_count && rc == 0; i++) {
		const char *last = last_bitmap(&search, vm->drives[i].target);
		const char *full = vrms_take_full_bitmap(points, vm->drives[i].target);

		if (full[0] != '\0' && is_first(&search, full, i, true)) {
			rc = find_name(&search, full, error);
		}
		if (rc == 0 && last[0] != '\0' && is_first(&search, last, i, false)) {
			rc = find_name(&search, last, error);
		}
	}
	return rc;
}

/* Makes libvirt forget a checkpoint; its bitmaps stay. */
static int forget(void *context, const char *name, struct vrms_error *error)
{
	return vrms_live_remove(context, name, false, error);
}

/* The full that differentials of this disk start from now. */
static const char *kept_full(const struct search *search, const struct vrms_point *point,
			     const char *disk)
{
	const struct vrms_point_part *part = vrms_point_find(point, disk);

	return part != NULL && part->mode == VRMS_MODE_FULL
		   ? part->bitmap
		   : vrms_take_full_bitmap(search->points, disk);
}

int vrms_live_bases_retire(struct vrms_live *live, const struct vrms_domain_xml *vm,
			   const struct vrms_point_list *points,
			   const struct vrms_live_bases *bases, const struct vrms_point *point,
			   struct vrms_error *error)
{
	struct search search VRMS_CLEANUP(search_done) = {live, vm, points, NULL, NULL};
	int rc = vrms_live_each(live, VRMS_TAKE_BITMAP_PREFIX, forget, live, error);

	search_init(&search);
	for (size_t i = 0; i < vm->drive_count; i++) {
		const char *full = kept_full(&search, point, vm->drives[i].target);

		for (size_t k = 0; rc == 0 && bases[i].names[k] != NULL; k++) {
			if (strcmp(bases[i].names[k], full) != 0) {
				mark_only(&search, i);
				rc = remove_marked(&search, bases[i].names[k], error);
			}
		}
	}
	return rc;
}

void vrms_live_bases_clear(struct vrms_live *live, const struct vrms_domain_xml *vm,
			   const struct vrms_point_list *points, size_t disk,
			   const struct vrms_image *image, const struct vrms_repository *repository)
{
	struct search search VRMS_CLEANUP(search_done) = {live, vm, points, NULL, NULL};
	char **const lists[] = {image->bitmaps, image->broken};

	search_init(&search);
	mark_only(&search, disk);
	for (size_t k = 0; k < VRMS_COUNT_OF(lists); k++) {
		for (char **name = lists[k]; name != NULL && *name != NULL; name++) {
			if (vrms_take_is_own_bitmap(repository, *name) &&
			    !is_named(points, *name) && remove_marked(&search, *name, NULL) < 0) {
				continue; /* the next run tries again */
			}
		}
	}
}

static int remove_with_bitmaps(void *context, const char *name, struct vrms_error *error)
{
	return vrms_live_remove(context, name, true, error);
}

int vrms_live_bases_withdraw(struct vrms_live *live, const char *checkpoint,
			     struct vrms_error *error)
{
	int rc = vrms_live_each(live, checkpoint, remove_with_bitmaps, live, error);

	return rc < 0 ? rc : vrms_live_each(live, VRMS_TAKE_BITMAP_PREFIX, forget, live, error);
}
