/* keys.h - the repository's master key, locked by the user's key.
 *
 * Without encryption the master key lies open: it then only seeds the names of
 * the fast hash.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_KEYS_H
#define VRMS_BACKUP_REPOSITORY_KEYS_H

#include "backup/repository/crypto.h"
#include "backup/repository/repository.h"

/* Replaces keys/master, durably.  secret: NULL stores the key openly. */
VRMS_MUST_CHECK int vrms_keys_write(const struct vrms_store *store, const struct vrms_key *master,
				    const struct vrms_secret *secret, struct vrms_error *error);

/* The secret is the user's key or a recovery key (backup/repository/recovery_key.h).
 * Returns -EKEYREJECTED when it does not open the repository. */
VRMS_MUST_CHECK int vrms_keys_read(const struct vrms_store *store, const struct vrms_secret *secret,
				   struct vrms_key *ret_master, struct vrms_error *error);

#endif
