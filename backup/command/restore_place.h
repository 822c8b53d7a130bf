/* restore_place.h - decides to which path a restore writes each disk and file of a point.
 *
 * The administrator names the path, or a folder.  A VM that is put back gets its disks where it has
 * them now.  The path of a disk that it no longer has comes from the point, which others may have
 * written, so this host has to confirm it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_RESTORE_PLACE_H
#define VRMS_BACKUP_COMMAND_RESTORE_PLACE_H

#include "backup/command/cli.h"
#include "backup/disk/differences.h"
#include "backup/disk/image.h"
#include "backup/disk/restore.h"
#include "backup/vm/restored_vm.h"

struct vrms_restore_request {
	const struct vrms_cli *cli;
	const struct vrms_point *point;
	/* Describes the VM that has the name on this host now. */
	struct vrms_restored_vm *restored_vm;
	struct vrms_repository *repository;
};

struct vrms_restore_place {
	const struct vrms_point_part *part;
	const char *format;
	char *path; /* as it is printed, and as a definition names it */
	/* The path that is written.  It differs from `path` when that is a link, because a new file
	 * must replace the one that the VM opens, and not the link. */
	char *file;
	struct vrms_inventory inventory; /* Its first item describes the path. */
	/* The definition of the VM that has the path now, and its item; or NULL. */
	const struct vrms_known_vm *owner;
	const struct vrms_item *own_item;

	/* restore_target.h sets the members below. */
	struct vrms_image_layout layout; /* of the image that is replaced */
	bool is_luks; /* the VM gets the image as vrms_restore_is_luks() describes it */
	bool records_zeros;
	/* Writing destroys the old content at once.  Otherwise a new file is written beside it. */
	bool is_direct;
	bool is_new_volume;
	struct vrms_target target;

	/* restore_update.h sets these for a disk that is kept.  Otherwise the bits are NULL. */
	struct vrms_differences differences;
	uint64_t growth_bytes; /* by which its file grows at most */
	bool is_resumed; /* The disk that is kept is the partial file of an earlier restore. */
	int spool;       /* See struct vrms_restore.  It is valid if has_spool is set. */
	bool has_spool;
};

/* Removes a new file that was not published.  Accepts a zeroed place. */
void vrms_restore_place_done(struct vrms_restore_place *place);

/* Checks that every --disk names a part of the point, and that --define can use its target. */
VRMS_MUST_CHECK int vrms_restore_check_disks(const struct vrms_restore_request *request,
					     struct vrms_error *error);

/* Whether the VM itself is restored, so that its disks go back to their own paths. */
bool vrms_restore_is_in_place(const struct vrms_restore_request *request);

/* Whether the definition from which the VM starts is going to name the places as its disks. */
bool vrms_restore_moves_disks(const struct vrms_restore_request *request);

/* Gives a place that has only its part and format a path in the folder of --output. */
VRMS_MUST_CHECK int vrms_restore_place_in_output(const struct vrms_restore_request *request,
						 const char *path, struct vrms_restore_place *place,
						 struct vrms_error *error);

/* Fills a zeroed place for the part.  Its path stays NULL when the part is not wanted.  Returns
 * -EPERM when only the point names the path. */
VRMS_MUST_CHECK int vrms_restore_place_find(const struct vrms_restore_request *request,
					    const struct vrms_point_part *part,
					    struct vrms_restore_place *place,
					    struct vrms_error *error);

#endif
