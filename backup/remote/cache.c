/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/cache.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "backup/repository/file_io.h"
#include "common/file.h"

enum {
	CHUNK = VRMS_CACHE_CHUNK_BYTES,
	AHEAD_CHUNKS_MIN = (128 << 10) / CHUNK,
	RUN_CHUNKS_MAX = (16 << 20) / CHUNK,
	DENSE_CHUNKS = (256 << 10) / CHUNK,
	DENSE_SLOTS_MIN = (32 << 20) / CHUNK,
	FIRST_CREDIT_BYTES = 128 << 10,
	CREDIT_PCT = 128,
};

struct slot {
	uint64_t chunk;
	enum { EMPTY, LOADING, FILLED } state;
};

struct vrms_cache {
	int fd;
	pthread_mutex_t lock; /* It protects the credit, the slots and their content. */
	pthread_cond_t loaded;
	struct slot *slots;
	uint64_t slot_count;
	int64_t credit_bytes; /* So much may still be fetched. */
};

/* Chunks of one file, counted from its beginning.  `end` is the first one after them. */
struct run {
	uint64_t first, end;
};

int vrms_cache_new(uint64_t chunk_count, struct vrms_cache **ret_cache, struct vrms_error *error)
{
	const char *directory = getenv("TMPDIR");
	char path[PATH_MAX];
	struct statvfs space;

	directory = directory != NULL && directory[0] != '\0' ? directory : "/var/tmp";
	snprintf(path, sizeof(path), "%s/vrms-backup-cache.XXXXXX", directory);
	int fd VRMS_CLEANUP(vrms_closep) = mkostemp(path, O_CLOEXEC);

	if (fd < 0 || unlink(path) < 0 || fstatvfs(fd, &space) < 0) {
		/* To the readers of a repository, -ENOENT and -EIO would mean damage. */
		return vrms_error_set(error, -ENOSPC, "no cache can be made in '%s' (TMPDIR): %s",
				      directory, strerror(errno));
	}
	uint64_t count = MAX(MIN(chunk_count, space.f_bavail * space.f_frsize / 4 / CHUNK), 1);
	struct slot *slots VRMS_CLEANUP(vrms_freep) = calloc(count, sizeof(*slots));
	struct vrms_cache *cache = slots != NULL ? malloc(sizeof(*cache)) : NULL;

	if (cache == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	*cache = (struct vrms_cache){
	    fd,    PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, VRMS_TAKE(slots),
	    count, FIRST_CREDIT_BYTES};
	fd = -1;
	*ret_cache = cache;
	return 0;
}

void vrms_cache_free(struct vrms_cache *cache)
{
	if (cache != NULL) {
		close(cache->fd);
		free(cache->slots);
		free(cache);
	}
}

static struct slot *slot_of(struct vrms_cache *cache, const struct vrms_cache_file *file,
			    uint64_t chunk)
{
	return &cache->slots[(file->first_chunk + chunk) % cache->slot_count];
}

static uint64_t place_of(const struct vrms_cache *cache, const struct slot *slot)
{
	return (uint64_t)(slot - cache->slots) * CHUNK;
}

static bool has(struct vrms_cache *cache, const struct vrms_cache_file *file, uint64_t chunk)
{
	const struct slot *slot = slot_of(cache, file, chunk);

	return slot->state != EMPTY && slot->chunk == file->first_chunk + chunk;
}

static bool claim(struct vrms_cache *cache, const struct vrms_cache_file *file, uint64_t chunk)
{
	struct slot *slot = slot_of(cache, file, chunk);

	if (slot->state == LOADING || has(cache, file, chunk)) {
		return false;
	}
	*slot = (struct slot){file->first_chunk + chunk, LOADING};
	return true;
}

/* A file is read ahead by as much as the cache has of it just before the wanted chunks.  Several
 * files may be read at once, so one of them gets only a share of the credit and of the slots. */
static uint64_t chunks_ahead(struct vrms_cache *cache, const struct vrms_cache_file *file,
			     uint64_t first, uint64_t spare_chunks)
{
	uint64_t max = MIN(MIN(spare_chunks / 2, cache->slot_count / 16), RUN_CHUNKS_MAX);
	uint64_t behind = 0;

	while (behind < MIN(first, max) && has(cache, file, first - behind - 1)) {
		behind++;
	}
	return MIN(MAX(behind, AHEAD_CHUNKS_MIN), max);
}

/* Claims the first of the wanted chunks, and as many of its neighbours as are worth the request.
 * The run is empty if the credit does not pay for whole chunks. */
static struct run claim_run(struct vrms_cache *cache, const struct vrms_cache_file *file,
			    struct run wanted)
{
	struct run run = {wanted.first, wanted.first};
	uint64_t paid_chunks = (uint64_t)MAX(cache->credit_bytes, 0) / CHUNK;
	uint64_t count = wanted.end - wanted.first;
	bool is_free = file->is_dense && cache->slot_count >= DENSE_SLOTS_MIN;

	if (is_free) {
		wanted.first -= wanted.first % DENSE_CHUNKS;
		wanted.end = roundup(wanted.end, DENSE_CHUNKS);
	} else if (paid_chunks >= count) {
		wanted.end += chunks_ahead(cache, file, run.first, paid_chunks - count);
	} else {
		return run;
	}
	wanted.end = MIN(wanted.end, run.first + RUN_CHUNKS_MAX);
	while (run.end < wanted.end && run.end * CHUNK < file->bytes &&
	       claim(cache, file, run.end)) {
		run.end++;
	}
	while (run.first > wanted.first && claim(cache, file, run.first - 1)) {
		run.first--;
	}
	if (!is_free) {
		cache->credit_bytes -=
		    (int64_t)(MIN(run.end * CHUNK, file->bytes) - run.first * CHUNK);
	}
	return run;
}

/* Fetches a claimed run, and copies out the wanted bytes that it has.  Returns their number.  A
 * chunk that cannot be stored, as on a full disk, is fetched again when it is next needed. */
static int64_t load(struct vrms_cache *cache, const struct vrms_cache_file *file, struct run run,
		    uint8_t *ret_data, size_t size, uint64_t offset)
{
	uint64_t start = run.first * CHUNK, end = MIN(run.end * CHUNK, file->bytes);
	uint8_t *data VRMS_CLEANUP(vrms_freep) = malloc(end - start);
	int rc = data != NULL ? file->fetch(file->context, data, end - start, start) : -ENOMEM;

	for (uint64_t chunk = run.first; chunk < run.end; chunk++) {
		struct slot *slot = slot_of(cache, file, chunk);
		bool is_stored = rc == 0 && vrms_io_write(cache->fd, data + (chunk * CHUNK - start),
							  MIN(CHUNK, end - chunk * CHUNK),
							  place_of(cache, slot)) == 0;

		pthread_mutex_lock(&cache->lock);
		slot->state = is_stored ? FILLED : EMPTY;
		pthread_cond_broadcast(&cache->loaded);
		pthread_mutex_unlock(&cache->lock);
	}
	if (rc < 0) {
		return rc;
	}
	size = MIN(size, end - offset);
	memcpy(ret_data, data + (offset - start), size);
	return (int64_t)size;
}

/* Reads the beginning of the range, and returns the number of bytes. */
static int64_t read_some(struct vrms_cache *cache, const struct vrms_cache_file *file,
			 uint8_t *ret_data, size_t size, uint64_t offset)
{
	struct run run = {offset / CHUNK, (offset + size - 1) / CHUNK + 1};
	struct slot *slot = slot_of(cache, file, run.first);
	size_t piece = MIN(size, CHUNK - offset % CHUNK);

	pthread_mutex_lock(&cache->lock);
	while (slot->state == LOADING) {
		pthread_cond_wait(&cache->loaded, &cache->lock);
	}
	if (has(cache, file, run.first) &&
	    vrms_io_read(cache->fd, ret_data, piece, place_of(cache, slot) + offset % CHUNK) == 0) {
		pthread_mutex_unlock(&cache->lock);
		return (int64_t)piece;
	}
	if (has(cache, file, run.first)) {
		slot->state = EMPTY;
	}
	run = claim_run(cache, file, run);
	cache->credit_bytes -= run.first == run.end ? (int64_t)size : 0;
	pthread_mutex_unlock(&cache->lock);
	if (run.first < run.end) {
		int64_t count = load(cache, file, run, ret_data, size, offset);

		if (count != -EIO) { /* The unreadable bytes may lie outside the wanted ones. */
			return count;
		}
	}
	int rc = file->fetch(file->context, ret_data, size, offset);

	return rc < 0 ? rc : (int64_t)size;
}

int vrms_cache_pread(struct vrms_cache *cache, const struct vrms_cache_file *file, void *ret_data,
		     size_t size, uint64_t offset)
{
	pthread_mutex_lock(&cache->lock);
	cache->credit_bytes += (int64_t)(size * CREDIT_PCT / 100);
	pthread_mutex_unlock(&cache->lock);
	for (size_t done = 0; done < size;) {
		int64_t count =
		    read_some(cache, file, (uint8_t *)ret_data + done, size - done, offset + done);

		if (count < 0) {
			return (int)count;
		}
		done += (size_t)count;
	}
	return 0;
}
