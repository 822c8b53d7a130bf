/* move_disk_end.h - stores the result of a disk's move, and frees the images that are left over.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_MOVE_DISK_END_H
#define VRMS_CLI_VM_MOVE_DISK_END_H

#include "cli/domain/lookup.h"

/* Serializes the changed tree, and stores it by vrms_config_commit(). */
VRMS_MUST_CHECK int vrms_move_disk_store(struct vrms_task *task, const struct vrms_managed_vm *vm,
					 struct vrms_xml_edit *definition);

/* Empties the file of a copy that no job is filling, because other guests may need the room.
 * Returns -ENOSPC while the storage has no more room than the last copy took, which `progress`
 * keeps.  A missing file is an error too, because a new one might lie below a mount point. */
VRMS_MUST_CHECK int vrms_move_disk_make_room(const char *copy, json_t *progress,
					     struct vrms_error *error);

/* Stores the result of vrms_xml_edit_end_move().  The image that stays must have all data. */
VRMS_MUST_CHECK int vrms_move_disk_conclude(struct vrms_task *task,
					    const struct vrms_managed_vm *vm,
					    struct vrms_xml_edit *definition, bool is_back);

/* Deletes the image that the record names for that, and removes the record if there still is one.
 */
VRMS_MUST_CHECK int vrms_move_disk_end(struct vrms_task *task, const struct vrms_managed_vm *vm,
				       struct vrms_xml_edit *definition);

/* Returns whether a file or a volume exists and no VM uses it.  It prints why an image stays. */
bool vrms_move_disk_may_delete(struct vrms_task *task, const char *path);

/* Deletes such an image.  Otherwise it prints why the image stays. */
void vrms_move_disk_delete(struct vrms_task *task, const char *path);

#endif
