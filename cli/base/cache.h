/* cache.h - what was slow to find out, kept by root in /run/vrms/NAME.json for the next command.
 *
 * Nothing is kept or found while the environment names another CIB than this host's.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_BASE_CACHE_H
#define VRMS_CLI_BASE_CACHE_H

#include <jansson.h>
#include <stdint.h>

#include "common/error.h"

/* object: its "age_ms", if it has one, goes on counting.  A failure only costs time later. */
void vrms_cache_write(const char *name, const json_t *object);

/* The object with its "age_ms"; NULL: there is none that young. */
json_t *vrms_cache_read(const char *name, int64_t age_ms_max);

/* An object as a file for root alone.  Errors: -ENOMEM, and as vrms_file_write(). */
VRMS_MUST_CHECK int vrms_cache_save(const char *path, const json_t *object,
				    struct vrms_error *error);

#endif
