/* cache.h - keeps chunks of remote files in a temporary file, so that small reads cost few
 * requests.
 *
 * The chunks of all files are numbered in one row, and a chunk's number decides its slot.  The
 * temporary file has no name, so it disappears with the process.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_CACHE_H
#define VRMS_BACKUP_REMOTE_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

enum { VRMS_CACHE_CHUNK_BYTES = 1 << 20 };

struct vrms_cache; /* Several threads may use it at once. */

/* Makes a cache in $TMPDIR or /var/tmp for so many chunks, or for fewer if they would take more
 * than a quarter of the free space.  The caller owns the result. */
VRMS_MUST_CHECK int vrms_cache_new(uint64_t chunk_count, struct vrms_cache **ret_cache,
				   struct vrms_error *error);
void vrms_cache_free(struct vrms_cache *cache); /* accepts NULL */

struct vrms_cache_file {
	uint64_t first_chunk, bytes;
	/* Most of the file will be needed, in any order, so it is fetched in large pieces.  Other
	 * files are read ahead only while they are read in order. */
	bool is_dense;
	int (*fetch)(void *context, void *buffer, size_t size, uint64_t offset);
	void *context;
};

/* Reads a range that lies inside the file.  Returns 0, -ENOMEM or the error of `fetch`. */
VRMS_MUST_CHECK int vrms_cache_pread(struct vrms_cache *cache, const struct vrms_cache_file *file,
				     void *ret_data, size_t size, uint64_t offset);

#endif
