/* cache.h - keeps chunks of remote files in a temporary file, so that small reads cost few
 * requests.
 *
 * A chunk's number decides its slot.  The temporary file has no name, so it disappears with the
 * process.
 *
 * A cache fetches at most 1.28 times what it was asked for, plus 128 KiB.  When reading ahead
 * has used that up, as in a pack that is mostly unused or in a cache that is too small, it fetches
 * exactly the bytes that are wanted.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_CACHE_H
#define VRMS_BACKUP_REMOTE_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

enum { VRMS_CACHE_CHUNK_BYTES = 16 << 10 };

struct vrms_cache; /* Several threads may use it at once. */

/* Makes a cache in $TMPDIR or /var/tmp for so many chunks, or for fewer if they would take more
 * than a quarter of the free space.  The caller owns the result. */
VRMS_MUST_CHECK int vrms_cache_new(uint64_t chunk_count, struct vrms_cache **ret_cache,
				   struct vrms_error *error);
void vrms_cache_free(struct vrms_cache *cache); /* accepts NULL */

struct vrms_cache_file {
	uint64_t first_chunk; /* The numbers of two files' chunks must differ. */
	uint64_t bytes;
	/* Much of the file will be needed, in any order.  A cache of at least 32 MiB fetches it in
	 * runs of 256 KiB, which do not count towards its limit. */
	bool is_dense;
	int (*fetch)(void *context, void *buffer, size_t size, uint64_t offset);
	void *context;
};

/* Reads a range that lies inside the file.  Returns 0, -ENOMEM or the error of `fetch`. */
VRMS_MUST_CHECK int vrms_cache_pread(struct vrms_cache *cache, const struct vrms_cache_file *file,
				     void *ret_data, size_t size, uint64_t offset);

#endif
