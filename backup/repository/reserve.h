/* reserve.h - a little space that a repository keeps for when its file system is full.
 *
 * Without it nobody could even write a lock to restore, or to prune.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_RESERVE_H
#define VRMS_BACKUP_REPOSITORY_RESERVE_H

#include <stdbool.h>
#include <stdint.h>

/* Returns the free space in the file system, or UINT64_MAX if that is unknown or `root` is NULL. */
uint64_t vrms_reserve_free_bytes(const char *root);

/* Makes ROOT/reserve, or lets it grow with the index, if there is space.  A failure is ignored. */
void vrms_reserve_make(const char *root);

/* Gives its space free.  Returns whether there was any. */
bool vrms_reserve_give(const char *root);

/* Does so if the file system has too little room for a prune.  `root` may be NULL. */
void vrms_reserve_give_if_needed(const char *root);

#endif
