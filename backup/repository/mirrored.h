/* mirrored.h - documents without which nothing of a repository can be read, kept twice.
 *
 * PATH and PATH.copy hold the same; the second stands in when the first is damaged or lost.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_MIRRORED_H
#define VRMS_BACKUP_REPOSITORY_MIRRORED_H

#include "backup/repository/document.h"

#define VRMS_REPOSITORY_PATH "repository"
#define VRMS_KEYS_PATH       "keys/master"

/* Replaces both, durably.  They are not encrypted. */
VRMS_MUST_CHECK int vrms_mirrored_write(const struct vrms_store *store, const char *path,
					const json_t *value, struct vrms_error *error);

/* Reads one of them, as vrms_document_read() does. */
VRMS_MUST_CHECK int vrms_mirrored_read(const struct vrms_store *store, const char *path,
				       json_t **ret_value, struct vrms_error *error);

/* Whether one of them is damaged, PATH is lost, or they differ; a copy that was never made is not.
 */
bool vrms_mirrored_is_damaged(const struct vrms_store *store, const char *path);

/* Makes them alike again: after PATH when it is good, else after the copy. */
VRMS_MUST_CHECK int vrms_mirrored_repair(const struct vrms_store *store, const char *path,
					 struct vrms_error *error);

#endif
