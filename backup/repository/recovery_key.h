/* recovery_key.h - a repository's master key as a text that a person can type from paper.
 *
 * The text is the master key itself and not a second lock on it.  So nothing is stored for it, and
 * it opens every copy of the repository, however old.  vrms_backup_repository(5) has the format.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_RECOVERY_KEY_H
#define VRMS_BACKUP_REPOSITORY_RECOVERY_KEY_H

#include "backup/repository/repository.h"

enum { VRMS_RECOVERY_KEY_TEXT_BYTES = 96 };

/* Writes five lines into ret_text, which has VRMS_RECOVERY_KEY_TEXT_BYTES.  Returns 0 or -EIO. */
VRMS_MUST_CHECK int vrms_recovery_key_print(const struct vrms_key *master,
					    const struct vrms_id *repository, char *ret_text,
					    struct vrms_error *error);

/* Whether the secret begins with the first line of a recovery key. */
bool vrms_recovery_key_is(const struct vrms_secret *secret);

/* Reads a secret for which vrms_recovery_key_is() holds.  Case, blanks and hyphens do not matter.
 * Returns -EKEYREJECTED for the key of another repository, and for a typing error, whose line the
 * text names. */
VRMS_MUST_CHECK int vrms_recovery_key_parse(const struct vrms_secret *secret,
					    const struct vrms_id *repository,
					    struct vrms_key *ret_master, struct vrms_error *error);

#endif
