/* cache.h - keeps results that were slow to obtain for the next command.
 *
 * Root stores each result as a JSON object in /run/vrms/NAME.json.  The cache is neither written
 * nor read while the environment names a CIB other than this host's.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_CACHE_H
#define VRMS_CLUSTER_CACHE_H

#include <jansson.h>
#include <stdint.h>

#include "common/error.h"

/* Stores the object.  If it has the member "age_ms", its age goes on counting from there.  A
 * failure is ignored, because it only makes a later command slower. */
void vrms_cache_write(const char *name, const json_t *object);

/* Returns the object with its age as "age_ms", or NULL if there is none that young. */
json_t *vrms_cache_read(const char *name, int64_t age_ms_max);

/* Writes an object to any file, which only its owner can read.  Errors: those of vrms_file_write().
 */
VRMS_MUST_CHECK int vrms_cache_save(const char *path, const json_t *object,
				    struct vrms_error *error);

#endif
