/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/upload.h"

#include <errno.h>
#include <openssl/evp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "backup/remote/record.h"
#include "backup/repository/async_call.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/progress.h"
#include "common/word_list.h"

enum { PIECE_BYTES = 1 << 20, NOTE_EVERY_MS = 30000 };

static const char notes_path[] = "files";

/* The threads take the files in turn.  A job works on a copy of a file's row. */
struct work {
	struct vrms_upload *upload;
	struct vrms_index *index;
	uint32_t *pack_rows;  /* For each file that is a pack, this is its row in the index. */
	pthread_mutex_t lock; /* It protects the state, the counts and the members below. */
	int64_t note_at_ms;
	bool has_paused;
};

int vrms_upload_write_notes(const struct vrms_upload *upload, struct vrms_error *error)
{
	const struct vrms_offsite_bucket *bucket = upload->bucket;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_s3_state_encode(upload->state, vrms_s3_remote(bucket->s3)->url, bucket->owner,
				      &text, error);

	return rc < 0 ? rc : vrms_store_put(upload->notes, notes_path, text, strlen(text), error);
}

/* Returns false unless the remote of that name has notes for the bucket's URL. */
static bool read_notes_of(const struct vrms_upload *upload, const char *name)
{
	const struct vrms_offsite_bucket *bucket = upload->bucket;
	struct vrms_s3_state noted VRMS_CLEANUP(vrms_s3_state_done) = {0};
	uint8_t *text VRMS_CLEANUP(vrms_freep) = NULL;
	char path[VRMS_S3_TEXT_BYTES];
	size_t size;

	snprintf(path, sizeof(path), VRMS_REMOTES_PATH "/%s/%s", name, notes_path);
	if (vrms_store_get(vrms_repository_store(upload->repository), path, VRMS_STATE_BYTES_MAX,
			   &text, &size) < 0 ||
	    vrms_s3_state_decode((const char *)text, size, &noted, NULL) < 0 ||
	    !vrms_s3_state_is_signed(&noted, vrms_s3_remote(bucket->s3)->url, bucket->owner)) {
		return false;
	}
	for (size_t i = 0; i < upload->state->count; i++) {
		struct vrms_s3_state_file *file = &upload->state->files[i];
		const struct vrms_s3_state_file *known = vrms_s3_state_find(&noted, file->path);

		if (known != NULL && known->bytes == file->bytes) {
			char *own_path = file->path;

			*file = *known;
			file->path = own_path;
			file->id = vrms_xstrdup(known->id);
		}
	}
	return true;
}

void vrms_upload_read_notes(const struct vrms_upload *upload)
{
	const struct vrms_store *store = vrms_repository_store(upload->repository);
	struct vrms_store_list others VRMS_CLEANUP(vrms_store_list_done) = {0};

	if (!read_notes_of(upload, vrms_s3_remote(upload->bucket->s3)->name) &&
	    store->list(store->context, VRMS_REMOTES_PATH, &others, NULL) == 0) {
		for (size_t i = 0; i < others.count && !read_notes_of(upload, others.rows[i].name);
		     i++) {
		}
	}
}

/* Gives the file a version that has its bytes, if the bucket has one.  Under SSE-KMS an ETag is no
 * digest (Amazon S3 API Reference, "Object"), so the version is downloaded then.  The digest in a
 * state is no proof, because an intruder who had the key can sign one for other bytes. */
static int recognize(const struct vrms_offsite_bucket *bucket, struct vrms_s3_state_file *file,
		     struct vrms_error *error)
{
	size_t count;
	const struct vrms_s3_version *rows =
	    vrms_s3_versions_of(&bucket->versions, file->path, &count);

	for (size_t i = count; i-- > 0;) {
		if (rows[i].is_marker || rows[i].is_lost || rows[i].bytes != file->bytes) {
			continue;
		}
		int rc = memcmp(rows[i].md5, file->md5, sizeof(file->md5)) == 0
			     ? 1
			     : vrms_s3_has_digest(bucket->s3, &rows[i], file->md5, error);

		if (rc != 0) {
			file->until_s = 0; /* The version's lock is unknown. */
			file->id = rc > 0 ? vrms_xstrdup(rows[i].id) : NULL;
			return MIN(rc, 0);
		}
	}
	return 0;
}

static bool is_of_index(const struct vrms_s3_state_file *file)
{
	return vrms_starts_with(file->path, "index/") ||
	       vrms_starts_with(file->path, VRMS_PIECES_PATH "/");
}

/* Packs and index files never change, so one that is in the bucket is not read again. */
static bool is_settled(const struct vrms_s3_state_file *file)
{
	return file->id != NULL && !file->is_damaged &&
	       (vrms_starts_with(file->path, "packs/") || is_of_index(file));
}

/* Fails at the first damaged block that no verify has recorded yet. */
static int check_pack(const struct work *work, uint32_t row, struct vrms_error *error)
{
	struct vrms_repository *repository = work->upload->repository;
	struct vrms_id pack = vrms_index_pack(work->index, row).pack;
	struct vrms_pack_reader *file VRMS_CLEANUP(vrms_pack_reader_closep) = NULL;
	struct vrms_block_reader *reader VRMS_CLEANUP(vrms_block_reader_freep) = NULL;
	struct vrms_pack_entry *entries VRMS_CLEANUP(vrms_freep) = NULL;
	size_t count = 0;
	int rc = vrms_pack_reader_open(vrms_repository_store(repository), &pack,
				       vrms_repository_master(repository), &file, error);

	if (rc == 0) {
		rc = vrms_pack_reader_table(file, &entries, &count, error);
	}
	if (rc < 0 || count == 0) {
		return rc;
	}
	qsort(entries, count, sizeof(*entries), vrms_pack_entry_compare_offsets);
	rc = vrms_block_reader_new(repository, &reader, error);
	for (size_t i = 0; i < count && rc == 0; i++) {
		struct vrms_location location = {.pack = row, .entry = entries[i]};
		uint32_t raw_bytes;

		if (!vrms_repository_is_damaged(repository, &pack, entries[i].offset)) {
			rc = vrms_block_reader_check(reader, &location, NULL, &raw_bytes, error);
		}
	}
	return rc;
}

/* A local file that is open. */
struct source {
	const struct vrms_store *store;
	void *file;
	uint64_t start; /* A piece begins here in the file. */
	uint64_t shown_bytes;
};

static void source_done(struct source *source)
{
	if (source->file != NULL) {
		source->store->close(source->file);
	}
}

/* The bytes of a repeated request are not counted twice. */
static void show_progress(struct source *source, uint64_t bytes)
{
	if (bytes > source->shown_bytes) {
		vrms_progress_add(bytes - source->shown_bytes);
		source->shown_bytes = bytes;
	}
}

static int read_source(void *context, void *buffer, size_t size, uint64_t offset)
{
	struct source *source = context;

	show_progress(source, offset + size);
	return source->store->read(source->file, buffer, size, source->start + offset);
}

/* Opens the file, and sets its size, its digest and its first bytes. */
static int open_source(struct source *source, struct vrms_s3_state_file *file,
		       struct vrms_error *error)
{
	uint8_t *piece VRMS_CLEANUP(vrms_freep) = aligned_alloc(VRMS_STORE_ALIGN, PIECE_BYTES);
	char path[VRMS_S3_TEXT_BYTES];
	uint64_t bytes;

	source->start = vrms_s3_state_source(file, path);
	int rc = source->store->open(source->store->context, path, &source->file, &bytes, error);

	if (rc < 0) {
		return rc;
	}
	file->bytes = is_of_index(file) ? file->bytes : bytes;
	EVP_MD_CTX *digest = EVP_MD_CTX_new();

	if (piece == NULL || digest == NULL || EVP_DigestInit(digest, EVP_md5()) != 1) {
		rc = -ENOMEM;
	}
	memset(file->head, 0, sizeof(file->head));
	for (uint64_t at = 0; at < file->bytes && rc == 0; at += PIECE_BYTES) {
		size_t size = MIN(PIECE_BYTES, file->bytes - at);

		rc = source->store->read(source->file, piece, size, source->start + at);
		if (rc == 0) {
			memcpy(file->head, piece, at == 0 ? MIN(size, sizeof(file->head)) : 0);
			EVP_DigestUpdate(digest, piece, size);
		}
	}
	if (rc == 0) {
		EVP_DigestFinal(digest, file->md5, NULL);
	}
	EVP_MD_CTX_free(digest);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "%s", file->path);
	}
	return 0;
}

/* A copy that was killed may have sent the file without noting it. */
static int place_file(struct work *work, struct source *source, struct vrms_s3_state_file *file,
		      struct vrms_error *error)
{
	struct vrms_upload *upload = work->upload;
	struct vrms_s3_body body = {.read = read_source, .context = source, .bytes = file->bytes};
	int rc = recognize(upload->bucket, file, error);

	if (rc < 0 || file->id != NULL) {
		return rc;
	}
	memcpy(body.md5, file->md5, sizeof(body.md5));
	file->until_s = vrms_offsite_new_lock_end_s(upload->bucket->s3);
	rc = vrms_s3_put(upload->bucket->s3, file->path, &body, file->until_s, &file->id, error);
	pthread_mutex_lock(&work->lock);
	upload->sent_files += rc == 0;
	upload->sent_bytes += rc == 0 ? file->bytes : 0;
	pthread_mutex_unlock(&work->lock);
	return rc;
}

/* Reports damage and returns 0 for it.  Any other result is passed through. */
static int tolerate_damage(struct work *work, int rc, const struct vrms_error *error)
{
	if (!vrms_store_is_damage(rc)) {
		return rc;
	}
	pthread_mutex_lock(&work->lock);
	work->upload->found(work->upload->context, error->text);
	pthread_mutex_unlock(&work->lock);
	return 0;
}

static int send_file(struct work *work, size_t index, struct vrms_s3_state_file *file,
		     struct vrms_error *error)
{
	struct vrms_repository *repository = work->upload->repository;
	struct source source VRMS_CLEANUP(source_done) = {vrms_repository_store(repository)};
	struct vrms_s3_state_file before = *file;
	int rc = vrms_starts_with(file->path, "packs/")
		     ? check_pack(work, work->pack_rows[index], error)
		     : 0;

	file->is_damaged = rc < 0;
	rc = tolerate_damage(work, rc, error);
	if (rc == 0) {
		rc = open_source(&source, file, error);
	}
	if (rc < 0) {
		*file = before;
		/* A backup may have joined index files meanwhile.  Packs can be read without them.
		 */
		if (rc == -ENOENT && is_of_index(file)) {
			return 0;
		}
		return tolerate_damage(work, rc, error);
	}
	if (file->id == NULL || memcmp(file->md5, before.md5, sizeof(file->md5)) != 0) {
		file->id = NULL;
		rc = place_file(work, &source, file, error);
	}
	show_progress(&source, file->bytes);
	return rc;
}

/* Takes over the row that a job has finished.  The caller holds the lock. */
static int finish_job(struct work *work, struct vrms_s3_state_file *row,
		      const struct vrms_s3_state_file *done, struct vrms_error *error)
{
	int64_t start_ms = vrms_now_ms();

	if (row->id != done->id) {
		free(row->id);
	}
	*row = *done;
	if (start_ms < work->note_at_ms) {
		return 0;
	}
	int rc = vrms_upload_write_notes(work->upload, error);

	/* The notes of a large repository take seconds, during which no upload begins. */
	work->note_at_ms = start_ms + MAX(NOTE_EVERY_MS, 20 * (vrms_now_ms() - start_ms));
	work->upload->lasts(work->upload->context);
	return rc;
}

/* A run that has sent nothing does not pause, or the copy might never end. */
static bool must_pause(struct work *work, const struct vrms_s3_state_file *next)
{
	const struct vrms_upload *upload = work->upload;

	pthread_mutex_lock(&work->lock);
	bool must = work->has_paused |=
	    upload->pause_at_ms > 0 && upload->sent_files > 0 && next->id == NULL &&
	    vrms_starts_with(next->path, "packs/") && vrms_now_ms() >= upload->pause_at_ms;

	pthread_mutex_unlock(&work->lock);
	return must;
}

static int run_job(void *context, size_t index, struct vrms_error *error)
{
	struct work *work = context;
	struct vrms_s3_state_file *row = &work->upload->state->files[index], file = *row;

	if (is_settled(row) || must_pause(work, row)) {
		return 0;
	}
	int rc = send_file(work, index, &file, error);

	if (rc == 0) {
		pthread_mutex_lock(&work->lock);
		rc = finish_job(work, row, &file, error);
		pthread_mutex_unlock(&work->lock);
	}
	return rc;
}

int vrms_upload_files(struct vrms_upload *upload, struct vrms_error *error)
{
	const struct vrms_s3_state *state = upload->state;
	uint32_t *pack_rows VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(state->count, sizeof(*pack_rows));
	struct work work = {upload, NULL, pack_rows, PTHREAD_MUTEX_INITIALIZER,
			    vrms_now_ms() + NOTE_EVERY_MS};
	int rc = vrms_repository_index(upload->repository, &work.index, error);

	if (rc < 0) {
		return rc;
	}
	for (uint32_t row = 0; row < vrms_index_pack_count(work.index); row++) {
		struct vrms_id pack = vrms_index_pack(work.index, row).pack;
		char path[VRMS_PACK_PATH_BYTES];

		vrms_pack_path(&pack, path);
		const struct vrms_s3_state_file *file = vrms_s3_state_find(state, path);

		if (file != NULL && !vrms_index_pack_is_missing(work.index, row)) {
			pack_rows[file - state->files] = row;
		}
	}
	for (size_t i = 0; i < state->count; i++) {
		vrms_progress_expect(is_settled(&state->files[i]) ? 0 : state->files[i].bytes);
	}
	rc = vrms_async_each(upload->thread_count, state->count, run_job, &work, error);
	vrms_progress_clear();
	return rc == 0 && work.has_paused
		   ? vrms_error_set(error, -EINPROGRESS, "the copy has paused")
		   : rc;
}
