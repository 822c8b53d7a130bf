/* reserve.h - a little space that a repository keeps for when its file system is full.
 *
 * Without it no prune could write its lock and its index.  Only the holder of an exclusive lock
 * takes it, because a backup would use up the space.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_RESERVE_H
#define VRMS_BACKUP_REPOSITORY_RESERVE_H

#include <stdbool.h>
#include <stdint.h>

/* Returns the free space in the file system, or UINT64_MAX if that is unknown or `root` is NULL. */
uint64_t vrms_reserve_free_bytes(const char *root);

/* Makes ROOT/reserve, or lets it grow with the index, if there is plenty of space.  The holder of
 * an exclusive lock gives it back even if little is left.  A failure is ignored. */
void vrms_reserve_make(const char *root, bool is_given_back);

/* Gives its space free.  Returns whether there was any. */
bool vrms_reserve_give(const char *root);

#endif
