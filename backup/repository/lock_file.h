/* lock_file.h - the file of a lock: made by one program only, on whatever file system.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_LOCK_FILE_H
#define VRMS_BACKUP_REPOSITORY_LOCK_FILE_H

#include "backup/repository/lock_holder.h"

/* Opens the folder of the locks.  Returns the descriptor or -errno; -ENOTDIR for a symbolic link,
 * behind which the files of any folder would be taken for locks of the dead. */
VRMS_MUST_CHECK int vrms_lock_folder_open(const char *folder, struct vrms_error *error);

/* Makes FOLDER/NAME.
 *
 * Returns 0, -EEXIST (another holder has it), or -errno of the file system.
 */
VRMS_MUST_CHECK int vrms_lock_file_make(const char *folder, const char *name,
					const struct vrms_lock_holder *holder,
					struct vrms_error *error);

/* Writes the holder into its open file, in place: a lock that was moved away is not made again. */
VRMS_MUST_CHECK int vrms_lock_file_beat(int fd, const struct vrms_lock_holder *holder);

/* Takes the lock of a dead holder out of the way.  Two may try, and it may live after all: the
 * rename lets one win, and who finds that it moved a living lock puts it back. */
void vrms_lock_file_remove_stale(const char *folder, const char *name,
				 const struct vrms_lock_holder *dead);

#endif
