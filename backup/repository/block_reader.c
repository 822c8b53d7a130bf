/* block_reader.c - blocks by name, from whichever copy is right.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backup/repository/pack_window.h"
#include "backup/repository/repository_struct.h"

struct vrms_block_reader {
	struct vrms_repository *repository;
	struct vrms_index *index;
	struct vrms_index_distant *distant; /* NULL unless the store is distant */
	struct vrms_coder *coder;
	struct vrms_pack_window *window;
	uint8_t *block; /* decoded, VRMS_BLOCK_BYTES_MAX */
};

/* A free handle for this pack, or the one that has been idle longest; lock held. */
static struct vrms_handle *pick_handle(struct vrms_repository *repository,
				       const struct vrms_id *pack)
{
	struct vrms_handle *oldest = NULL;

	for (size_t i = 0; i < VRMS_HANDLES; i++) {
		struct vrms_handle *handle = &repository->handles[i];

		if (handle->reader != NULL && vrms_id_is_equal(&handle->pack, pack)) {
			return handle;
		}
		if (handle->users == 0 && (oldest == NULL || handle->used < oldest->used)) {
			oldest = handle;
		}
	}
	return oldest;
}

static int take_handle(struct vrms_repository *repository, const struct vrms_id *pack,
		       struct vrms_handle **ret_handle, struct vrms_error *error)
{
	struct vrms_handle *handle;
	int rc = 0;

	pthread_mutex_lock(&repository->lock);
	handle = pick_handle(repository, pack);
	if (handle == NULL) {
		rc = vrms_error_set(error, -EBUSY, "too many threads read");
	} else if (handle->reader == NULL || !vrms_id_is_equal(&handle->pack, pack)) {
		vrms_pack_reader_close(handle->reader);
		handle->reader = NULL;
		handle->used = 0;
		rc = vrms_pack_reader_open(repository->store, pack,
					   vrms_repository_master(repository), &handle->reader,
					   error);
		handle->pack = *pack;
	}
	if (rc == 0) {
		handle->users++;
		handle->used = ++repository->clock;
		*ret_handle = handle;
	}
	pthread_mutex_unlock(&repository->lock);
	return rc;
}

static void give_handle(struct vrms_repository *repository, struct vrms_handle *handle)
{
	pthread_mutex_lock(&repository->lock);
	handle->users--;
	pthread_mutex_unlock(&repository->lock);
}

void vrms_repository_close_packs(struct vrms_repository *repository)
{
	pthread_mutex_lock(&repository->lock);
	for (size_t i = 0; i < VRMS_HANDLES; i++) {
		if (repository->handles[i].users == 0) {
			vrms_pack_reader_close(VRMS_TAKE(repository->handles[i].reader));
		}
	}
	pthread_mutex_unlock(&repository->lock);
}

static int open_index(struct vrms_block_reader *reader, struct vrms_error *error)
{
	struct vrms_repository *repository = reader->repository;
	int rc = 0;

	reader->index = repository->index;
	if (!repository->store->is_distant) {
		return vrms_index_complete(reader->index, error);
	}
	pthread_mutex_lock(&repository->lock);
	if (repository->distant == NULL) {
		rc = vrms_index_distant_open(reader->index, &repository->distant, error);
	}
	reader->distant = repository->distant;
	pthread_mutex_unlock(&repository->lock);
	return rc;
}

int vrms_block_reader_new(struct vrms_repository *repository, struct vrms_block_reader **ret_reader,
			  struct vrms_error *error)
{
	struct vrms_block_reader *reader VRMS_CLEANUP(vrms_block_reader_freep) =
	    calloc(1, sizeof(*reader));
	struct vrms_coder_config config = vrms_repository_coder_config(repository);
	int rc;

	if (reader == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	reader->repository = repository;
	reader->window = vrms_pack_window_new();
	reader->block = malloc(VRMS_BLOCK_BYTES_MAX);
	if (reader->window == NULL || reader->block == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	rc = open_index(reader, error);
	if (rc == 0) {
		rc = vrms_coder_new(&config, &reader->coder, error);
	}
	if (rc == 0) {
		*ret_reader = VRMS_TAKE(reader);
	}
	return rc;
}

void vrms_block_reader_free(struct vrms_block_reader *reader)
{
	if (reader == NULL) {
		return;
	}
	vrms_coder_free(reader->coder);
	vrms_pack_window_free(reader->window);
	free(reader->block);
	free(reader);
}

/* Expands a block and compares its hash with its name. */
static int decode_block(struct vrms_block_reader *reader, const struct vrms_block *block,
			uint8_t *ret_data, struct vrms_error *error)
{
	struct vrms_record_header header = {.encoding = block->encoding,
					    .raw_bytes = block->raw_bytes};
	struct vrms_name name;
	int rc;

	if (vrms_coder_expand(reader->coder, &header, block->data, block->size, ret_data) < 0) {
		return vrms_error_set(error, -EBADMSG, "the block does not expand");
	}
	rc = vrms_coder_name(reader->coder, ret_data, block->raw_bytes, &name, error);
	if (rc == 0 && vrms_name_compare(&name, &block->name) != 0) {
		rc = vrms_error_set(error, -EBADMSG, "the block has another hash");
	}
	return rc;
}

/* Reads and checks one copy.  ret_data has room for *raw_bytes; it must be exactly as long when
 * is_exact. */
static int read_once(struct vrms_block_reader *reader, const struct vrms_location *location,
		     bool is_exact, uint8_t *ret_data, uint32_t *raw_bytes,
		     struct vrms_error *error)
{
	struct vrms_index_pack pack = vrms_index_pack(reader->index, location->pack);
	char text[VRMS_ID_TEXT_BYTES];
	struct vrms_handle *handle = NULL;
	struct vrms_block block;
	int rc = take_handle(reader->repository, &pack.pack, &handle, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_pack_window_get(reader->window, handle->reader, &location->entry, &block, error);
	give_handle(reader->repository, handle);
	if (rc == 0 &&
	    (block.raw_bytes > *raw_bytes || (is_exact && block.raw_bytes != *raw_bytes))) {
		rc = vrms_error_set(error, -EBADMSG, "the block has another length");
	}
	if (rc == 0) {
		rc = decode_block(reader, &block, ret_data, error);
		*raw_bytes = rc == 0 ? block.raw_bytes : *raw_bytes;
	}
	if (rc < 0) {
		vrms_id_print(&pack.pack, text);
		return vrms_error_wrap(error, rc, "pack %s", text);
	}
	return 0;
}

/* A download can have a wrong byte, so a bad record is fetched once more, past the cache. */
static int read_copy(struct vrms_block_reader *reader, const struct vrms_location *location,
		     bool is_exact, uint8_t *ret_data, uint32_t *raw_bytes,
		     struct vrms_error *error)
{
	const struct vrms_pack_entry *entry = &location->entry;
	uint64_t end = (uint64_t)entry->offset + VRMS_RECORD_HEADER_BYTES + entry->stored_bytes;
	int rc = read_once(reader, location, is_exact, ret_data, raw_bytes, error);

	if (rc != -EBADMSG || reader->distant == NULL ||
	    entry->stored_bytes > VRMS_RECORD_BYTES_MAX) {
		return rc;
	}
	vrms_error_clear(error);
	rc = vrms_block_reader_prefetch(reader, location, end, error);
	return rc < 0 ? rc : read_once(reader, location, is_exact, ret_data, raw_bytes, error);
}

int vrms_block_reader_check(struct vrms_block_reader *reader, const struct vrms_location *location,
			    void *ret_data, uint32_t *ret_raw_bytes, struct vrms_error *error)
{
	*ret_raw_bytes = VRMS_BLOCK_BYTES_MAX;
	return read_copy(reader, location, false, ret_data ?: reader->block, ret_raw_bytes, error);
}

/* The wanted generation's copies first. */
static void prefer(struct vrms_location *locations, size_t count, uint32_t generation)
{
	size_t front = 0;

	for (size_t i = 0; i < count; i++) {
		if (locations[i].generation == generation) {
			struct vrms_location moved = locations[i];

			locations[i] = locations[front];
			locations[front++] = moved;
		}
	}
}

/* Whether the error says that a copy is of no use, as opposed to not being readable just now. */
static bool is_bad_copy(int rc)
{
	return vrms_store_is_damage(rc) || rc == -ENOENT || rc == -ENOKEY || rc == -EPROTONOSUPPORT;
}

/* Returns 1 if a distant store's index has a hint, and otherwise 0 or the error of a read. */
static int find_hint(struct vrms_block_reader *reader, const struct vrms_want *want,
		     struct vrms_location *ret_location, struct vrms_error *error)
{
	if (reader->distant == NULL) {
		return 0;
	}
	int rc =
	    vrms_index_distant_find(reader->distant, &want->name, want->generation, ret_location);

	return rc < 0 ? vrms_error_errno(error, rc, "index") : rc;
}

/* Gives all copies of a block, with those of the wanted generation first. */
static int find_copies(struct vrms_block_reader *reader, const struct vrms_want *want,
		       struct vrms_copies *copies, struct vrms_error *error)
{
	char text[2 * VRMS_NAME_BYTES + 1];
	int rc = vrms_index_complete(reader->index, error);

	if (rc < 0) {
		return rc;
	}
	/* No checksum covers one entry, and a wrong one in the cache may have spoiled the hint. */
	copies->is_uncached = true;
	rc = vrms_copies_find(reader->index, &want->name, copies);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "index");
	}
	if (copies->count == 0) {
		vrms_hex_print(want->name.bytes, VRMS_NAME_BYTES, text);
		return vrms_error_set(error, -ENOENT, "block %s is not stored", text);
	}
	prefer(copies->rows, copies->count, want->generation);
	return 0;
}

/* Returns 1 if a hint has led to the block, and 0 if the other copies are worth trying. */
static int read_hinted(struct vrms_block_reader *reader, const struct vrms_want *want,
		       void *ret_data, struct vrms_error *error)
{
	struct vrms_location hint;
	struct vrms_error why = {0};
	int rc = find_hint(reader, want, &hint, error);

	if (rc <= 0) {
		return rc;
	}
	rc = read_copy(reader, &hint, true, ret_data, &(uint32_t){want->raw_bytes}, &why);
	if (rc < 0 && !is_bad_copy(rc) && rc != -EACCES && rc != -ENOMEDIUM) {
		return vrms_error_set(error, rc, "a block could not be read: %s", why.text);
	}
	return rc == 0;
}

int vrms_block_reader_get(struct vrms_block_reader *reader, const struct vrms_want *want,
			  void *ret_data, struct vrms_error *error)
{
	struct vrms_copies copies VRMS_CLEANUP(vrms_copies_done) = {.rows = NULL};
	char text[2 * VRMS_NAME_BYTES + 1];

	if (vrms_name_is_zero(&want->name)) {
		memset(ret_data, 0, want->raw_bytes);
		return 0;
	}
	int rc = read_hinted(reader, want, ret_data, error);

	if (rc == 0) {
		rc = find_copies(reader, want, &copies, error);
	}
	if (rc != 0) {
		return rc < 0 ? rc : 0;
	}
	rc = -EBADMSG;
	for (size_t i = 0; i < copies.count; i++) {
		uint32_t raw_bytes = want->raw_bytes;
		struct vrms_error why = {0};
		int copy_rc = read_copy(reader, &copies.rows[i], true, ret_data, &raw_bytes, &why);

		if (copy_rc == 0) {
			return 0;
		}
		/* The next copy may be good.  The block is damaged only if every copy is. */
		if (is_bad_copy(rc)) {
			rc = vrms_error_set(error, is_bad_copy(copy_rc) ? -EBADMSG : copy_rc, "%s",
					    why.text);
		}
	}
	vrms_hex_print(want->name.bytes, VRMS_NAME_BYTES, text);
	return rc == -EBADMSG
		   ? vrms_error_wrap(error, rc, "block %s: no good copy of %zu", text, copies.count)
		   : vrms_error_wrap(error, rc, "block %s could not be read", text);
}

int vrms_block_reader_locate(struct vrms_block_reader *reader, const struct vrms_want *want,
			     struct vrms_location *ret_location, struct vrms_error *error)
{
	struct vrms_copies copies VRMS_CLEANUP(vrms_copies_done) = {.rows = NULL};
	int rc = find_hint(reader, want, ret_location, error);

	if (rc != 0) {
		return rc < 0 ? rc : 0;
	}
	rc = find_copies(reader, want, &copies, error);
	if (rc == 0) {
		*ret_location = copies.rows[0];
	}
	return rc;
}

int vrms_block_reader_prefetch(struct vrms_block_reader *reader, const struct vrms_location *first,
			       uint64_t end, struct vrms_error *error)
{
	struct vrms_index_pack pack = vrms_index_pack(reader->index, first->pack);
	char path[VRMS_PACK_PATH_BYTES];
	struct vrms_handle *handle = NULL;
	int rc = take_handle(reader->repository, &pack.pack, &handle, NULL);

	if (rc == 0) {
		rc =
		    vrms_pack_window_fill(reader->window, handle->reader, first->entry.offset, end);
		give_handle(reader->repository, handle);
	}
	vrms_pack_path(&pack.pack, path);
	return rc == 0 || is_bad_copy(rc) ? 0 : vrms_error_errno(error, rc, "%s", path);
}
