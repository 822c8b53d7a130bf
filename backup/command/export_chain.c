/* export_chain.c - a point and those before it, back to its full, as qcow2 images one on another.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "backup/command/restore_cluster.h"
#include "common/array.h"
#include "common/file.h"
#include "common/word_list.h"
#include "common/alloc.h"

enum { THREADS = 4 };

struct chain {
	const struct vrms_cli *cli;
	struct vrms_repository *repository;
	const struct vrms_point *points; /* those wanted */
	size_t count;
	struct vrms_restored_vm nobody;    /* An export belongs to no VM, so all VMs are others. */
	struct vrms_restore_place *places; /* in the order of the points */
	size_t place_count;
};

static void chain_done(struct chain *chain)
{
	VRMS_EACH_IN (place, chain->places, chain->place_count) {
		vrms_restore_place_done(place);
	}
	free(chain->places);
	vrms_restored_vm_done(&chain->nobody);
}

/* A VM's other files are exported as they were last. */
static bool is_wanted(const struct chain *chain, size_t i, const struct vrms_point_part *part)
{
	const struct vrms_texts *disks = &chain->cli->disks;

	if (!part->is_disk) {
		return i + 1 == chain->count;
	}
	return disks->count == 0 || vrms_word_list_has(disks->rows, disks->count, part->name);
}

/* A disk becomes "DIR/VM-DISK-7.qcow2".  A file has no number, and replaces that of an earlier
 * chain without --overwrite. */
static int add_place(struct chain *chain, const struct vrms_point *point,
		     const struct vrms_point_part *part, struct vrms_error *error)
{
	struct vrms_cli cli = *chain->cli;
	const struct vrms_restore_request request = {&cli, point, &chain->nobody,
						     chain->repository};
	struct vrms_restore_place *place = VRMS_APPEND(chain->places, chain->place_count);
	const struct vrms_format ending = vrms_format("-%" PRIu64 ".qcow2", point->sequence);
	char *path VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_point_part_path(cli.output, point->vm, part->name,
						part->is_disk ? ending.text : ""));

	*place = (struct vrms_restore_place){.part = part, .format = "qcow2"};
	cli.overwrite |= !part->is_disk;
	int rc = vrms_restore_place_in_output(&request, path, place, error);

	return rc < 0 ? rc : vrms_restore_check_target(&request, place, error);
}

/* These are the checks of a restore. */
static int check_places(struct chain *chain, struct vrms_error *error)
{
	const struct vrms_cli *cli = chain->cli;
	const struct vrms_restore_request request = {cli, chain->points, &chain->nobody,
						     chain->repository};

	chain->nobody = (struct vrms_restored_vm){.connect = cli->connect,
						  .vm = "",
						  .is_replacing = cli->overwrite,
						  .is_forced = cli->force};
	int rc = vrms_restored_vm_try_probe(&chain->nobody, error);

	for (size_t i = 0; i < chain->count; i++) {
		VRMS_EACH_IN (part, chain->points[i].parts, chain->points[i].part_count) {
			if (rc == 0 && is_wanted(chain, i, part)) {
				rc = add_place(chain, &chain->points[i], part, error);
			}
		}
	}
	if (rc == 0) {
		rc = vrms_restore_cluster_check(&request, NULL, chain->places, chain->place_count,
						error);
	}
	return rc < 0
		   ? rc
		   : vrms_restore_refuse_doubt(&request, chain->places, chain->place_count, error);
}

/* The image lies on the last one of the same disk, if there is one. */
static const struct vrms_restore_place *find_below(const struct chain *chain,
						   const struct vrms_restore_place *place)
{
	for (const struct vrms_restore_place *at = place; at > chain->places;) {
		at--;
		if (strcmp(at->part->name, place->part->name) == 0) {
			return at;
		}
	}
	return NULL;
}

static int export_disk(const struct chain *chain, const struct vrms_restore_place *place,
		       struct vrms_error *error)
{
	const struct vrms_restore_place *below = find_below(chain, place);
	struct vrms_qcow2 image = {.path = place->file,
				   .below = below != NULL ? strrchr(below->file, '/') + 1 : NULL,
				   .bytes = place->part->bytes,
				   .is_overwriting = chain->cli->overwrite};
	struct vrms_target target VRMS_CLEANUP(vrms_target_close) = {0};
	struct vrms_restore restore = {
	    .repository = chain->repository,
	    .part = place->part,
	    .target = &target,
	    .thread_count = THREADS,
	    .stop = chain->cli->stop,
	};
	int rc = vrms_target_qcow2_open(&image, &target, error);

	if (rc == 0) {
		rc = below != NULL ? vrms_restore_changes(&restore, below->part, error)
				   : vrms_restore_run(&restore, error);
	}
	if (rc == 0) { /* Somebody may have started a VM meanwhile. */
		rc = vrms_restore_refuse_open(place, error);
	}
	if (rc == 0) {
		rc = vrms_target_publish(&target, error);
	}
	if (rc == 0) {
		vrms_cli_report_image(chain->cli, place->part, image.path);
		printf("%s: %s%s%s\n", place->part->name, image.path, below != NULL ? " on " : "",
		       image.below ?: "");
	}
	return rc;
}

static int export_file(const struct chain *chain, const struct vrms_restore_place *place,
		       struct vrms_error *error)
{
	uint8_t *data VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_restore_read(chain->repository, place->part, &data, error);

	return rc < 0 ? rc : vrms_file_write(place->file, data, place->part->bytes, 0600, error);
}

static int export_all(struct chain *chain, struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all(chain->cli->output, 0700, error);

	if (rc == 0) {
		rc = check_places(chain, error);
	}
	for (size_t i = 0; i < chain->place_count && rc == 0; i++) {
		const struct vrms_restore_place *place = &chain->places[i];

		rc = place->part->is_disk ? export_disk(chain, place, error)
					  : export_file(chain, place, error);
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
	struct chain chain VRMS_CLEANUP(chain_done) = {.cli = cli};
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
