/* export_chain.c - a point and those before it, back to its full, as qcow2 images one on another.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "backup/command/cli.h"
#include "backup/disk/restore.h"
#include "common/file.h"
#include "common/word_list.h"
#include "common/alloc.h"

enum { THREADS = 4 };

struct chain {
	const struct vrms_cli *cli;
	struct vrms_repository *repository;
	const struct vrms_point *points; /* those wanted */
	size_t count;
};

static bool is_wanted(const struct vrms_cli *cli, const char *disk)
{
	return cli->disks.count == 0 || vrms_word_list_has(cli->disks.rows, cli->disks.count, disk);
}

/* "DIR/VM-DISK-7.qcow2" */
static char *image_path(const struct chain *chain, size_t i, const char *part)
{
	char ending[32];

	snprintf(ending, sizeof(ending), "-%" PRIu64 ".qcow2", chain->points[i].sequence);
	return VRMS_ALLOCATED(
	    vrms_point_part_path(chain->cli->output, chain->points[i].vm, part, ending));
}

/* The image lies on that of the same disk one point before, if there is one. */
static int export_disk(const struct chain *chain, size_t i, const struct vrms_point_part *part,
		       struct vrms_error *error)
{
	const struct vrms_point_part *base =
	    i > 0 ? vrms_point_find(&chain->points[i - 1], part->name) : NULL;
	char *path VRMS_CLEANUP(vrms_freep) = image_path(chain, i, part->name);
	char *below VRMS_CLEANUP(vrms_freep) =
	    base != NULL && base->is_disk ? image_path(chain, i - 1, part->name) : NULL;
	struct vrms_qcow2 image = {.path = path,
				   .below = below != NULL ? strrchr(below, '/') + 1 : NULL,
				   .bytes = part->bytes,
				   .is_overwriting = chain->cli->overwrite};
	struct vrms_target target VRMS_CLEANUP(vrms_target_close) = {0};
	struct vrms_restore restore = {
	    .repository = chain->repository,
	    .part = part,
	    .target = &target,
	    .thread_count = THREADS,
	    .stop = chain->cli->stop,
	};
	int rc = vrms_target_qcow2_open(&image, &target, error);

	if (rc == 0) {
		rc = below != NULL ? vrms_restore_changes(&restore, base, error)
				   : vrms_restore_run(&restore, error);
	}
	if (rc == 0) {
		rc = vrms_target_publish(&target, error);
	}
	if (rc == 0) {
		vrms_cli_report_image(chain->cli, part, image.path);
		printf("%s: %s%s%s\n", part->name, image.path, below != NULL ? " on " : "",
		       below != NULL ? image.below : "");
	}
	return rc;
}

/* What belongs to the VM beside its disks, as it was last. */
static int export_file(const struct chain *chain, const struct vrms_point_part *part,
		       struct vrms_error *error)
{
	uint8_t *data VRMS_CLEANUP(vrms_freep) = NULL;
	char *path VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(
	    vrms_point_part_path(chain->cli->output, chain->points[0].vm, part->name, ""));
	int rc = vrms_restore_read(chain->repository, part, &data, error);

	return rc < 0 ? rc : vrms_file_write(path, data, part->bytes, 0600, error);
}

static int export_all(const struct chain *chain, struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all(chain->cli->output, 0700, error);

	for (size_t i = 0; i < chain->count; i++) {
		const struct vrms_point *point = &chain->points[i];

		for (size_t k = 0; k < point->part_count && rc == 0; k++) {
			const struct vrms_point_part *part = &point->parts[k];

			if (part->is_disk && is_wanted(chain->cli, part->name)) {
				rc = export_disk(chain, i, part, error);
			} else if (!part->is_disk && i + 1 == chain->count) {
				rc = export_file(chain, part, error);
			}
		}
	}
	return rc;
}

/* From the last full, or what is left since then, up to the point. */
static int find_points(struct chain *chain, struct vrms_point_list *list, struct vrms_error *error)
{
	struct vrms_point last VRMS_CLEANUP(vrms_point_done) = {0};
	int rc = vrms_point_read(chain->repository, chain->cli->arguments[0], &last, error);

	if (rc == 0) {
		rc = vrms_points_read(chain->repository, last.vm, list, error);
	}
	for (size_t i = 0; i < list->count && rc == 0; i++) {
		const struct vrms_point *point = &list->points[i];

		if (point->sequence < last.full_sequence || point->sequence > last.sequence) {
			continue;
		}
		chain->points = chain->count == 0 ? point : chain->points;
		chain->count++;
	}
	return rc;
}

int vrms_export_chain(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point_list list VRMS_CLEANUP(vrms_point_list_done) = {0};
	struct chain chain = {.cli = cli};
	int rc = vrms_open_repository(cli, VRMS_LOCK_READER, "an export", &open, error);

	if (rc == 0) {
		chain.repository = open.repository;
		rc = find_points(&chain, &list, error);
	}
	if (rc == 0) {
		rc = export_all(&chain, error);
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "'%s'", cli->arguments[0]) : 0;
}
