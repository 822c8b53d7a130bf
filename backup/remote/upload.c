/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/upload.h"

#include <errno.h>
#include <openssl/evp.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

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
	int (*job)(struct work *work, struct vrms_s3_state_file *file, struct vrms_error *error);
	int64_t until_s;
	pthread_mutex_t lock; /* It protects the state, the counts and the members below. */
	size_t next;
	int64_t noted_ms;
	int rc;
	struct vrms_error error;
};

/* A lock is a third longer than it must be, so that most copies need not extend it. */
static int64_t end_of_new_lock(const struct vrms_s3 *s3)
{
	return vrms_s3_now_s(s3) + vrms_s3_remote(s3)->lock_ms / 1000 * 4 / 3;
}

static int write_notes(const struct vrms_upload *upload, struct vrms_error *error)
{
	struct vrms_s3_state_owner owner = vrms_offsite_owner(upload->repository);
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_s3_state_encode(upload->state, vrms_s3_remote(upload->s3)->url, &owner, &text,
				      error);

	return rc < 0 ? rc : vrms_store_put(upload->notes, notes_path, text, strlen(text), error);
}

/* Without usable notes every file is read again and compared with the bucket. */
static void read_notes(const struct vrms_upload *upload, struct vrms_s3_state *ret_state)
{
	struct vrms_s3_state_owner owner = vrms_offsite_owner(upload->repository);
	uint8_t *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;

	if (vrms_store_get(upload->notes, notes_path, VRMS_STATE_BYTES_MAX, &text, &size) == 0 &&
	    vrms_s3_state_decode((const char *)text, size, ret_state, NULL) == 0 &&
	    !vrms_s3_state_is_signed(ret_state, vrms_s3_remote(upload->s3)->url, &owner)) {
		vrms_s3_state_done(ret_state);
	}
}

/* Finds a version of the file in the bucket, by its id or else by its digest. */
static const struct vrms_s3_version *find_version(const struct vrms_upload *upload,
						  const struct vrms_s3_state_file *file)
{
	size_t count;
	const struct vrms_s3_version *rows =
	    vrms_s3_versions_of(upload->versions, file->path, &count);

	for (size_t i = 0; i < count; i++) {
		if (!rows[i].is_marker && rows[i].bytes == file->bytes &&
		    (file->id != NULL ? strcmp(rows[i].id, file->id) == 0
				      : memcmp(rows[i].md5, file->md5, sizeof(file->md5)) == 0)) {
			return &rows[i];
		}
	}
	return NULL;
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

static int check_blocks(struct vrms_repository *repository, const struct vrms_id *pack,
			const struct vrms_pack_entry *entries, size_t count,
			struct vrms_error *error)
{
	struct vrms_block_reader *reader VRMS_CLEANUP(vrms_block_reader_freep) = NULL;
	struct vrms_location location = {0};
	struct vrms_index *index;
	int rc = vrms_repository_index(repository, &index, error);

	if (rc == 0) {
		rc = vrms_block_reader_new(repository, &reader, error);
	}
	for (; rc == 0 && location.pack < vrms_index_pack_count(index); location.pack++) {
		struct vrms_index_pack row = vrms_index_pack(index, location.pack);

		for (size_t i = 0; vrms_id_is_equal(&row.pack, pack) && i < count && rc == 0; i++) {
			uint32_t raw_bytes;

			location.entry = entries[i];
			if (!vrms_repository_is_damaged(repository, pack, entries[i].offset)) {
				rc = vrms_block_reader_check(reader, &location, NULL, &raw_bytes,
							     error);
			}
		}
	}
	return rc;
}

/* Fails at the first damaged block that no verify has recorded yet. */
static int check_pack(struct vrms_repository *repository, const char *path,
		      struct vrms_error *error)
{
	struct vrms_pack_reader *file VRMS_CLEANUP(vrms_pack_reader_closep) = NULL;
	struct vrms_pack_entry *entries VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_id pack;
	size_t count = 0;

	if (vrms_hex_parse(strrchr(path, '/') + 1, pack.bytes, sizeof(pack.bytes)) < 0) {
		return vrms_error_set(error, -EINVAL, "%s is not the name of a pack", path);
	}
	int rc = vrms_pack_reader_open(vrms_repository_store(repository), &pack,
				       vrms_repository_master(repository), &file, error);

	if (rc == 0) {
		rc = vrms_pack_reader_table(file, &entries, &count, error);
	}
	if (rc < 0 || count == 0) {
		return rc;
	}
	qsort(entries, count, sizeof(*entries), vrms_pack_entry_compare_offsets);
	return check_blocks(repository, &pack, entries, count, error);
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

/* A copy that was killed may have sent the file without noting it.  Its lock is then unknown. */
static int place_file(struct work *work, struct source *source, struct vrms_s3_state_file *file,
		      struct vrms_error *error)
{
	struct vrms_upload *upload = work->upload;
	const struct vrms_s3_version *version = find_version(upload, file);
	struct vrms_s3_body body = {.read = read_source, .context = source, .bytes = file->bytes};

	if (version != NULL) {
		file->until_s = 0;
		file->id = vrms_xstrdup(version->id);
		return 0;
	}
	memcpy(body.md5, file->md5, sizeof(body.md5));
	file->until_s = end_of_new_lock(upload->s3);
	int rc = vrms_s3_put(upload->s3, file->path, &body, file->until_s, &file->id, error);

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

static int send_file(struct work *work, struct vrms_s3_state_file *file, struct vrms_error *error)
{
	struct vrms_repository *repository = work->upload->repository;
	struct source source VRMS_CLEANUP(source_done) = {vrms_repository_store(repository)};
	struct vrms_s3_state_file before = *file;

	if (is_settled(file)) {
		return 0;
	}
	int rc =
	    vrms_starts_with(file->path, "packs/") ? check_pack(repository, file->path, error) : 0;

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

static int extend_file(struct work *work, struct vrms_s3_state_file *file, struct vrms_error *error)
{
	struct vrms_upload *upload = work->upload;

	if (file->id == NULL || file->until_s >= work->until_s) {
		return 0;
	}
	file->until_s = MAX(end_of_new_lock(upload->s3), work->until_s);
	int rc = vrms_s3_extend(upload->s3, file->path, file->id, file->until_s, error);

	pthread_mutex_lock(&work->lock);
	upload->extended_files += rc == 0;
	pthread_mutex_unlock(&work->lock);
	return rc;
}

/* Takes over the row that a job has finished.  The caller holds the lock. */
static int finish_job(struct work *work, struct vrms_s3_state_file *row,
		      const struct vrms_s3_state_file *done, struct vrms_error *error)
{
	if (row->id != done->id) {
		free(row->id);
	}
	*row = *done;
	if (vrms_now_ms() - work->noted_ms < NOTE_EVERY_MS) {
		return 0;
	}
	work->noted_ms = vrms_now_ms();
	return write_notes(work->upload, error);
}

/* A run that has sent nothing does not pause, or the copy might never end. */
static bool must_pause(const struct work *work, const struct vrms_s3_state_file *next)
{
	const struct vrms_upload *upload = work->upload;

	return work->job == send_file && upload->pause_at_ms > 0 && upload->sent_files > 0 &&
	       next->id == NULL && vrms_starts_with(next->path, "packs/") &&
	       vrms_now_ms() >= upload->pause_at_ms;
}

static void *work_thread(void *argument)
{
	struct work *work = argument;
	struct vrms_s3_state *state = work->upload->state;

	pthread_mutex_lock(&work->lock);
	while (work->rc == 0 && work->next < state->count) {
		struct vrms_s3_state_file *row = &state->files[work->next++], file = *row;
		struct vrms_error error = {"the copy has paused"};
		int rc = must_pause(work, row) ? -EINPROGRESS : 0;

		pthread_mutex_unlock(&work->lock);
		if (rc == 0) {
			rc = work->job(work, &file, &error);
		}
		pthread_mutex_lock(&work->lock);
		if (rc == 0) {
			rc = finish_job(work, row, &file, &error);
		}
		if (rc < 0 && (work->rc == 0 || work->rc == -EINPROGRESS)) {
			work->rc = rc;
			work->error = error;
		}
	}
	pthread_mutex_unlock(&work->lock);
	return NULL;
}

static int run(struct work *work, struct vrms_error *error)
{
	work->noted_ms = vrms_now_ms();
	if (vrms_async_run_threads(work->upload->thread_count, work_thread, work) == 0) {
		work_thread(work);
	}
	vrms_progress_clear();
	int rc = write_notes(work->upload, error);

	if (work->rc < 0) {
		return vrms_error_set(error, work->rc, "%s", work->error.text);
	}
	return rc;
}

int vrms_upload_files(struct vrms_upload *upload, struct vrms_error *error)
{
	struct vrms_s3_state noted VRMS_CLEANUP(vrms_s3_state_done) = {0};
	struct work work = {upload, send_file, .lock = PTHREAD_MUTEX_INITIALIZER};

	read_notes(upload, &noted);
	for (size_t i = 0; i < upload->state->count; i++) {
		struct vrms_s3_state_file *file = &upload->state->files[i];
		const struct vrms_s3_state_file *known = vrms_s3_state_find(&noted, file->path);

		if (known != NULL && known->bytes == file->bytes &&
		    find_version(upload, known) != NULL) {
			char *path = file->path;

			*file = *known;
			file->path = path;
			file->id = vrms_xstrdup(known->id);
		}
		vrms_progress_expect(is_settled(file) ? 0 : file->bytes);
	}
	return run(&work, error);
}

int vrms_upload_extend(struct vrms_upload *upload, int64_t until_s, struct vrms_error *error)
{
	struct work work = {upload, extend_file, until_s, PTHREAD_MUTEX_INITIALIZER};

	vrms_progress_doing("extending the locks");
	int rc = run(&work, error);

	vrms_progress_doing(NULL);
	return rc;
}
