/* point_name.h - what a point is called, and where its file is.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_POINT_NAME_H
#define VRMS_BACKUP_REPOSITORY_POINT_NAME_H

#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

enum {
	VRMS_VM_BYTES_MAX = 255,
	VRMS_POINT_FOLDER_BYTES = 7 + 255 + 1,
	VRMS_POINT_PATH_BYTES = VRMS_POINT_FOLDER_BYTES + 48, /* with a suffix */
};

/* "points/VM".  Every byte but letters, digits and "-_." becomes %XX, and so does a leading dot; a
 * name that is then too long for a file system ends in a hash (vrms_backup_repository(5)). */
VRMS_MUST_CHECK int vrms_point_folder(const char *vm, char ret_path[VRMS_POINT_FOLDER_BYTES],
				      struct vrms_error *error);

/* "points/VM/0000000007" */
VRMS_MUST_CHECK int vrms_point_path(const char *vm, uint64_t sequence,
				    char ret_path[VRMS_POINT_PATH_BYTES], struct vrms_error *error);

/* Splits "VM@7", "VM@latest" or "VM"; sequence 0 means the latest.  ret_vm: VRMS_VM_BYTES_MAX + 1
 * bytes. */
VRMS_MUST_CHECK int vrms_point_name_parse(const char *name, char *ret_vm, uint64_t *ret_sequence,
					  struct vrms_error *error);

/* "FOLDER/VM-PART" and an ending, for a file that gets a part of a point.  Names and endings come
 * out of a repository: each '/' in them becomes '_'.  To be freed; NULL: out of memory. */
char *vrms_point_part_path(const char *folder, const char *vm, const char *part,
			   const char *ending);

#endif
