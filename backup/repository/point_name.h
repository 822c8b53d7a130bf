/* point_name.h - parses the names of restore points, and derives file names from them.
 *
 * A VM's name may contain any character and may be longer than a file name.  These functions turn
 * it into a path that stays inside its folder.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_POINT_NAME_H
#define VRMS_BACKUP_REPOSITORY_POINT_NAME_H

#include <stdbool.h>
#include <stdint.h>
#include <strings.h>

#include "common/error.h"
#include "common/word_list.h"

/* The note of the snapshot in which "vrms vm restore" saves the state that it replaces begins so.
 * The word has to stay, because release 0.3 would take any other snapshot for the latest point. */
#define VRMS_POINT_BEFORE_RESTORE "before-revert-"

enum {
	VRMS_VM_BYTES_MAX = 255,
	VRMS_POINT_FOLDER_BYTES = 7 + 255 + 1,
	VRMS_POINT_PATH_BYTES = VRMS_POINT_FOLDER_BYTES + 48, /* with a suffix */
};

/* Returns whether a point with this note and UUID is a backup of the VM that has `vm_uuid`.  The
 * snapshot of a restore is none, because it holds the state that the admin wanted to be rid of.  A
 * point without a UUID counts for every VM of its name, and so does any if `vm_uuid` is "". */
static inline bool vrms_point_is_backup(const char *note, const char *uuid, const char *vm_uuid)
{
	return !vrms_starts_with(note, VRMS_POINT_BEFORE_RESTORE) &&
	       (vm_uuid[0] == '\0' || uuid[0] == '\0' || strcasecmp(uuid, vm_uuid) == 0);
}

/* Returns "points/VM".  Every byte except letters, digits and "-_." becomes %XX, and so does a
 * leading dot.  A name that is then too long for a file system is cut and ends in a hash
 * (vrms_backup_repository(5)). */
VRMS_MUST_CHECK int vrms_point_folder(const char *vm, char ret_path[VRMS_POINT_FOLDER_BYTES],
				      struct vrms_error *error);

/* Returns a path such as "points/VM/0000000007". */
VRMS_MUST_CHECK int vrms_point_path(const char *vm, uint64_t sequence,
				    char ret_path[VRMS_POINT_PATH_BYTES], struct vrms_error *error);

/* Splits "VM@7", "VM@latest" or "VM".  The sequence 0 stands for the latest point.  ret_vm has
 * VRMS_VM_BYTES_MAX + 1 bytes. */
VRMS_MUST_CHECK int vrms_point_name_parse(const char *name, char *ret_vm, uint64_t *ret_sequence,
					  struct vrms_error *error);

/* Returns "FOLDER/VM-PART" followed by the ending, as the path to which a part is restored.  The
 * names and the ending come from a repository, so each '/' in them becomes '_'.  The caller frees
 * the path.  NULL means a lack of memory. */
char *vrms_point_part_path(const char *folder, const char *vm, const char *part,
			   const char *ending);

#endif
