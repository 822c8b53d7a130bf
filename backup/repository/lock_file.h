/* lock_file.h - creates, renews and removes the files that lock a repository.
 *
 * Several hosts may share a repository on any file system, including NFS and those without hard
 * links.  These functions make sure that only one program creates a given file.
 * backup/repository/lock.h decides which locks exclude each other.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_LOCK_FILE_H
#define VRMS_BACKUP_REPOSITORY_LOCK_FILE_H

#include "backup/repository/lock_holder.h"

/* Opens the folder of the locks, and returns the descriptor or a negative errno.  A symbolic link
 * is refused with -ENOTDIR, because the files of any folder behind it would be removed as stale
 * locks. */
VRMS_MUST_CHECK int vrms_lock_folder_open(const char *folder, struct vrms_error *error);

/* Creates FOLDER/NAME.  Returns 0, -EEXIST when another holder has it, or an error of the file
 * system. */
VRMS_MUST_CHECK int vrms_lock_file_make(const char *folder, const char *name,
					const struct vrms_lock_holder *holder,
					struct vrms_error *error);

/* Renews the lock by writing the holder into the open file.  It writes in place, so a lock that
 * another program has moved away is not created again. */
VRMS_MUST_CHECK int vrms_lock_file_beat(int fd, const struct vrms_lock_holder *holder);

/* Removes the lock of a dead holder.  Two programs may try this at once, and the holder may be
 * alive after all.  The file is therefore renamed first, which only one program achieves, and it is
 * put back if it turns out to have been renewed or replaced. */
void vrms_lock_file_remove_stale(const char *folder, const char *name,
				 const struct vrms_lock_holder *dead);

#endif
