/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/disk/take.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/array.h"

enum { TAG_BYTES = 4 }; /* of the repository's id */

bool vrms_take_is_own_bitmap(const struct vrms_repository *repository, const char *name)
{
	char own[VRMS_ID_TEXT_BYTES];
	size_t prefix = strlen(VRMS_TAKE_BITMAP_PREFIX);

	vrms_id_print(&vrms_repository_config(repository)->id, own);
	return strncmp(name, VRMS_TAKE_BITMAP_PREFIX, prefix) == 0 &&
	       strncmp(name + prefix, own, 2 * (size_t)TAG_BYTES) == 0;
}

int vrms_take_name_bitmap(const struct vrms_repository *repository, char *ret_name,
			  struct vrms_error *error)
{
	struct vrms_id id;
	int rc = vrms_random_fill(&id, sizeof(id), error);

	if (rc == 0) {
		memcpy(id.bytes, vrms_repository_config(repository)->id.bytes, TAG_BYTES);
		strcpy(ret_name, VRMS_TAKE_BITMAP_PREFIX);
		vrms_id_print(&id, ret_name + strlen(VRMS_TAKE_BITMAP_PREFIX));
	}
	return rc;
}

void vrms_take_name_disk_bitmap(const char *backup, size_t number, char *ret_name)
{
	/* With a precision of zero, the number 0 prints no digit. */
	snprintf(ret_name, VRMS_TAKE_BITMAP_BYTES, "%s%.0zx", backup, number);
}

enum vrms_mode vrms_take_mode(const struct vrms_take *take)
{
	return take->is_self_contained ? VRMS_MODE_FULL : take->mode;
}

const char *vrms_take_full_bitmap(const struct vrms_point_list *points, const char *disk)
{
	for (size_t i = points->count; i-- > 0;) {
		const struct vrms_point_part *part = vrms_point_find(&points->points[i], disk);

		if (part != NULL && part->mode == VRMS_MODE_FULL) {
			return part->bitmap;
		}
	}
	return "";
}

static int pick_generation(struct vrms_repository *repository, const struct vrms_take *take,
			   const struct vrms_point_list *points, uint32_t *ret_generation,
			   struct vrms_error *error)
{
	struct vrms_point_list all VRMS_CLEANUP(vrms_point_list_done) = {0};
	uint32_t newest = 0;

	if (!take->is_self_contained && points->count > 0) {
		*ret_generation = points->points[points->count - 1].generation;
		return 0;
	}
	int rc = vrms_points_read(repository, NULL, &all, error);

	if (rc < 0) {
		return rc;
	}
	VRMS_EACH_IN (point, all.points, all.count) {
		newest = point->generation > newest ? point->generation : newest;
	}
	*ret_generation = newest + (take->is_self_contained || newest == 0);
	return 0;
}

/* Each point hands the count on, because a prune removes the full backups themselves. */
static uint16_t count_fulls(const struct vrms_take *take, const struct vrms_point_list *points)
{
	uint16_t before = points->count > 0 ? points->points[points->count - 1].full_count : 0;
	bool is_full = take->mode == VRMS_MODE_FULL || points->count == 0;

	return take->is_self_contained ? 0 : (uint16_t)(before + (is_full && before < UINT16_MAX));
}

int vrms_take_run(struct vrms_repository *repository, struct vrms_job job,
		  const struct vrms_point_list *points, struct vrms_point *ret_point,
		  struct vrms_error *error)
{
	struct vrms_take take = *job.take;

	job.take = &take;
	job.time_s = time(NULL);
	job.full_count = count_fulls(&take, points);
	int rc = vrms_point_is_note(take.vm)
		     ? pick_generation(repository, &take, points, &job.generation, error)
		     : vrms_error_set(error, -EINVAL, "a VM's name is one line of UTF-8");

	if (rc == 0) {
		rc = vrms_random_fill(&job.seed, sizeof(job.seed), error);
	}
	if (rc == 0 && take.gather != NULL) {
		rc = take.gather(take.gather_context, &take, error);
	}
	if (rc < 0) {
		return rc;
	}
	return vrms_job_run(repository, &job, ret_point, error);
}
