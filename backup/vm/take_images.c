/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/take_images.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backup/disk/chain.h"
#include "backup/disk/image.h"
#include "backup/disk/image_lock.h"
#include "backup/vm/drives.h"
#include "common/clock.h"
#include "common/device.h"
#include "common/alloc.h"

enum { QUIET_WAIT_MS = 5000, LOOK_MS = 100 };

struct disk {
	struct vrms_image image;
	struct vrms_plan_choice choice;
	struct vrms_source source;
	struct vrms_nbd_server *server;
	struct vrms_image_mark mark; /* as it was when its reading began */
	char *chain;
	char bitmap[VRMS_TAKE_BITMAP_BYTES]; /* that begins now */
	bool has_new_bitmap;
};

struct run {
	const struct vrms_take *take;
	const struct vrms_take_image *images;
	size_t image_count;
	struct vrms_repository *repository;
	struct vrms_point_list points;
	struct disk *disks;
	struct vrms_job_disk *job_disks;
	char bitmap[VRMS_TAKE_BITMAP_BYTES]; /* from which the disks' names are derived */
};

static void close_disk(struct disk *disk)
{
	vrms_source_close(&disk->source);
	vrms_nbd_server_stop(disk->server);
	disk->server = NULL;
}

static void run_done(struct run *run)
{
	for (size_t i = 0; i < run->image_count; i++) {
		close_disk(&run->disks[i]);
		vrms_image_done(&run->disks[i].image);
		free(run->disks[i].chain);
	}
	free(run->disks);
	free(run->job_disks);
	vrms_point_list_done(&run->points);
}

/* A VM or a killed backup may just be letting go. */
static int wait_until_quiet(const char *path, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, QUIET_WAIT_MS);

	while (!vrms_image_is_uri(path) && vrms_image_is_written(path)) {
		if (!vrms_deadline_pause(&deadline, LOOK_MS)) {
			return vrms_error_set(error, -EBUSY,
					      "image '%s': a VM or a program has it open to write",
					      path);
		}
	}
	return 0;
}

static int plan_disk(struct run *run, size_t i, struct vrms_error *error)
{
	const struct vrms_take_image *wanted = &run->images[i];
	struct disk *disk = &run->disks[i];
	struct vrms_plan_disk plan = {.name = wanted->disk};
	int rc = wait_until_quiet(wanted->path, error);

	rc = rc < 0 ? rc : vrms_device_check_size(wanted->path, error);
	if (rc == 0) {
		rc = vrms_image_inspect(wanted->path, wanted->format, &disk->image, error);
	}
	if (rc == 0 && wanted->inventory != NULL) {
		rc = vrms_drives_apply_chain(wanted->inventory, wanted->disk, &disk->image, error);
	}
	if (rc < 0) {
		return rc;
	}
	disk->chain = vrms_chain_describe(wanted->path, disk->image.data_file,
					  (const char *const *)disk->image.below);
	plan.bytes = disk->image.bytes;
	plan.bitmaps = (const char *const *)disk->image.bitmaps;
	plan.no_bitmap = disk->image.can_bitmap ? NULL : "the image's format keeps no bitmap";
	plan.image = disk->chain;
	vrms_plan_disk(run->points.points, run->points.count, vrms_take_mode(run->take), &plan,
		       &disk->choice);
	return 0;
}

static int open_disk(struct run *run, size_t i, struct vrms_error *error)
{
	struct disk *disk = &run->disks[i];
	struct vrms_job_disk *job = &run->job_disks[i];
	int rc = 0;

	/* First the new bitmap: a VM that starts in between only makes it larger. */
	if (disk->image.can_bitmap && !run->images[i].is_readonly && !run->images[i].is_shared) {
		vrms_take_name_disk_bitmap(run->bitmap, i, disk->bitmap);
		rc = vrms_image_bitmap_add(&disk->image, disk->bitmap, error);
		disk->has_new_bitmap = rc == 0;
	}
	vrms_image_mark(disk->image.path, &disk->mark);
	if (rc == 0) {
		rc = vrms_image_open(&disk->image,
				     disk->choice.base != NULL ? disk->choice.base->bitmap : NULL,
				     &disk->source, &disk->server, error);
	}
	disk->source.watched_path = disk->image.path;
	job->name = run->images[i].disk;
	job->format = disk->image.format;
	job->path = disk->image.path;
	job->bitmap = disk->has_new_bitmap ? disk->bitmap : "";
	job->image = disk->chain;
	job->reason = disk->choice.reason;
	job->mode = disk->choice.mode;
	job->base = disk->choice.base;
	job->base_point = disk->choice.base_point;
	job->source = &disk->source;
	return rc;
}

/* What was read is of one moment only if nobody wrote meanwhile, not even one who is gone. */
static int confirm(void *context, struct vrms_error *error)
{
	const struct run *run = context;

	for (size_t i = 0; i < run->image_count; i++) {
		const struct disk *disk = &run->disks[i];

		if (vrms_image_is_written(disk->image.path) ||
		    !vrms_image_is_marked(disk->image.path, &disk->mark)) {
			return vrms_error_set(error, -EBUSY, "%s: " VRMS_SOURCE_WRITTEN,
					      disk->image.path);
		}
	}
	return 0;
}

/* Of our bitmaps only those stay that a committed point can be a base with: the
 * new one, and that of the last full. */
static int remove_old_bitmaps(struct run *run, const struct vrms_point *point, size_t i,
			      struct vrms_error *error)
{
	const struct vrms_image *image = &run->disks[i].image;
	const struct vrms_point_part *part = vrms_point_find(point, run->images[i].disk);
	const char *full =
	    part->mode == VRMS_MODE_FULL ? "" : vrms_take_full_bitmap(&run->points, part->name);
	int rc = 0;

	for (size_t k = 0; image->bitmaps[k] != NULL && rc == 0; k++) {
		const char *name = image->bitmaps[k];

		if (vrms_take_is_own_bitmap(run->repository, name) && strcmp(name, full) != 0 &&
		    strcmp(name, part->bitmap) != 0) {
			rc = vrms_image_bitmap_remove(image, name, error);
		}
	}
	for (size_t k = 0; image->broken[k] != NULL && rc == 0; k++) {
		if (vrms_take_is_own_bitmap(run->repository, image->broken[k])) {
			rc = vrms_image_bitmap_remove(image, image->broken[k], error);
		}
	}
	return rc;
}

/* After a failure the bitmap that began now belongs to no point. */
static void withdraw_bitmaps(struct run *run)
{
	for (size_t i = 0; i < run->image_count; i++) {
		struct disk *disk = &run->disks[i];

		close_disk(disk);
		/* To take it out, the image must be ours for a moment: not beside a VM that starts.
		 */
		if (disk->has_new_bitmap && !vrms_image_is_written(disk->image.path) &&
		    vrms_image_bitmap_remove(&disk->image, disk->bitmap, NULL) < 0) {
			continue; /* a left bitmap costs a little and is removed next time */
		}
	}
}

int vrms_take_images(struct vrms_repository *repository, const struct vrms_take *take,
		     const struct vrms_take_image *images, size_t image_count,
		     struct vrms_point *ret_point, struct vrms_error *error)
{
	struct run run VRMS_CLEANUP(run_done) = {
	    .take = take,
	    .images = images,
	    .image_count = image_count,
	    .repository = repository,
	    .disks = vrms_xcalloc(image_count, sizeof(*run.disks)),
	    .job_disks = vrms_xcalloc(image_count, sizeof(*run.job_disks)),
	};
	struct vrms_job job = {
	    .take = take,
	    .disk_count = image_count,
	    .consistency = take->consistency != NULL ? take->consistency : "offline",
	    .checkpoint = "",
	    .confirm = confirm,
	    .confirm_context = &run,
	};
	int rc = vrms_points_read(repository, take->vm, &run.points, error);

	if (rc == 0) {
		rc = vrms_take_name_bitmap(repository, run.bitmap, error);
	}
	for (size_t i = 0; i < image_count && rc == 0; i++) {
		rc = plan_disk(&run, i, error);
	}
	for (size_t i = 0; i < image_count && rc == 0; i++) {
		rc = open_disk(&run, i, error);
	}
	if (rc == 0) {
		job.disks = run.job_disks;
		rc = vrms_take_run(repository, job, &run.points, ret_point, error);
	}
	if (rc < 0) {
		withdraw_bitmaps(&run);
		return rc;
	}
	for (size_t i = 0; i < image_count; i++) {
		close_disk(&run.disks[i]);
		/* The point is there; an old bitmap too many is no failure of it. */
		if (!images[i].is_shared && remove_old_bitmaps(&run, ret_point, i, NULL) < 0) {
			continue;
		}
	}
	return 0;
}
