/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/remote.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "backup/remote/cache.h"
#include "backup/remote/copies.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/local_time.h"
#include "common/word_list.h"

enum {
	DATA_CHUNKS = (1 << 30) / VRMS_CACHE_CHUNK_BYTES,
	METADATA_CHUNKS = 64 * DATA_CHUNKS,
	SMALL_BYTES = 512 << 10, /* Of a file that is no pack and no larger, most will be needed. */
};

struct file {
	struct vrms_offsite *remote;
	const struct vrms_s3_state_file **pieces; /* Only a large index file has more than one. */
	size_t piece_count;
	struct vrms_cache *cache;
	struct vrms_cache_file cached;
};

struct vrms_offsite {
	struct vrms_store port;
	struct vrms_s3 *s3;
	void (*warn)(const char *text);
	pthread_mutex_t lock; /* It protects the pages of the state. */
	struct vrms_s3_state state;
	char name[VRMS_STATE_NAME_BYTES]; /* of the state */
	int64_t time_s;
	/* The disks' blocks have a cache of their own, so that they do not push the index out. */
	struct vrms_cache *data, *metadata;
};

static bool is_inside(const struct file *file, size_t size, uint64_t offset)
{
	return offset <= file->cached.bytes && size <= file->cached.bytes - offset;
}

static int fetch(void *opened, void *buffer, size_t size, uint64_t offset)
{
	const struct file *file = opened;
	struct vrms_error error;
	int rc = is_inside(file, size, offset) ? 0 : -EBADMSG;

	for (size_t i = 0; size > 0 && rc == 0; i++) {
		const struct vrms_s3_state_file *piece = file->pieces[i];
		size_t part = offset < piece->bytes ? MIN(size, piece->bytes - offset) : 0;

		rc = vrms_s3_get(file->remote->s3, piece->path, piece->id, buffer, part, offset,
				 &error);
		if (rc < 0 && rc != -ECANCELED) {
			file->remote->warn(error.text);
		}
		buffer = (uint8_t *)buffer + part;
		size -= part;
		offset -= MIN(offset, piece->bytes);
	}
	return rc == -ENOENT ? -EBADMSG : rc; /* The copy has lost a version. */
}

static int read_file(void *opened, void *buffer, size_t size, uint64_t offset)
{
	struct file *file = opened;

	if (!is_inside(file, size, offset)) {
		return -EBADMSG;
	}
	if (offset + size <= sizeof(file->pieces[0]->head)) {
		memcpy(buffer, file->pieces[0]->head + offset, size);
		return 0;
	}
	return vrms_cache_pread(file->cache, &file->cached, buffer, size, offset);
}

/* Calls `seen` for the file with this path, or for all files below it. */
static int each_row(struct vrms_offsite *remote, const char *path, bool is_below,
		    struct vrms_s3_state_range range, struct vrms_error *error)
{
	char from[VRMS_S3_TEXT_BYTES], to[VRMS_S3_TEXT_BYTES];
	struct vrms_error why = {"out of memory"};

	snprintf(from, sizeof(from), "%s%s", path, is_below ? "/" : "");
	snprintf(to, sizeof(to), "%s%s", path, is_below ? "/\xff" : "");
	range.from = from;
	range.to = to;
	pthread_mutex_lock(&remote->lock);
	int rc = vrms_s3_state_part(remote->s3, &remote->state, &range, &why);

	pthread_mutex_unlock(&remote->lock);
	/* A list that cannot be read does not show that a file is damaged or missing. */
	if (rc == -ENOENT || vrms_store_is_damage(rc)) {
		rc = -EPROTO;
	}
	return rc < 0 ? vrms_error_set(error, rc, "%s", why.text) : 0;
}

static int add_piece(void *context, const struct vrms_s3_state_file *row)
{
	struct file *file = context;

	if (VRMS_TRY_RESERVE(file->pieces, file->piece_count + 1) < 0) {
		return -ENOMEM;
	}
	file->pieces[file->piece_count++] = row;
	file->cached.bytes += row->bytes;
	return 0;
}

static void close_file(void *opened)
{
	struct file *file = opened;

	free(file->pieces);
	free(file);
}

static int open_file(void *context, const char *path, void **ret_file, uint64_t *ret_bytes,
		     struct vrms_error *error)
{
	struct vrms_offsite *remote = context;
	struct file *file = calloc(1, sizeof(*file));
	struct vrms_s3_state_range range = {.seen = add_piece, .context = file};
	struct vrms_pack_header header;
	char pieces[VRMS_S3_TEXT_BYTES];

	if (file == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	int rc = each_row(remote, path, false, range, error);

	if (rc == 0 && file->piece_count == 0 && vrms_starts_with(path, "index/")) {
		snprintf(pieces, sizeof(pieces), VRMS_PIECES_PATH "%s", strchr(path, '/'));
		rc = each_row(remote, pieces, true, range, error);
	}
	if (rc < 0 || file->piece_count == 0) {
		close_file(file);
		return rc < 0 ? rc : vrms_error_errno(error, -ENOENT, "%s", path);
	}
	bool is_pack = vrms_pack_header_decode(file->pieces[0]->head, &header, NULL) == 0;

	file->remote = remote;
	file->cache = is_pack && header.kind == VRMS_PACK_DATA ? remote->data : remote->metadata;
	file->cached.first_chunk = vrms_checksum(path, strlen(path));
	file->cached.is_dense =
	    is_pack ? header.kind == VRMS_PACK_NODES : file->cached.bytes <= SMALL_BYTES;
	file->cached.fetch = fetch;
	file->cached.context = file;
	*ret_file = file;
	*ret_bytes = file->cached.bytes;
	return 0;
}

struct listing {
	size_t length; /* of the folder's path */
	struct vrms_store_list list;
};

static int add_name(void *context, const struct vrms_s3_state_file *row)
{
	struct listing *listing = context;
	struct vrms_store_list *list = &listing->list;
	const char *path = row->path + listing->length + 1;
	char name[VRMS_S3_TEXT_BYTES];

	snprintf(name, sizeof(name), "%.*s", (int)strcspn(path, "/"), path);
	if (list->count > 0 && strcmp(list->rows[list->count - 1].name, name) == 0) {
		list->rows[list->count - 1].bytes += row->bytes;
		return 0;
	}
	return vrms_store_list_add(list, name, row->bytes);
}

static int list_folder(void *context, const char *folder, struct vrms_store_list *ret_list,
		       struct vrms_error *error)
{
	struct listing listing = {strlen(folder)};
	struct vrms_s3_state_range range = {.seen = add_name, .context = &listing};
	int rc = each_row(context, folder, true, range, error);

	if (rc == 0 && strcmp(folder, "index") == 0) {
		listing.length = strlen(VRMS_PIECES_PATH);
		rc = each_row(context, VRMS_PIECES_PATH, true, range, error);
	}
	if (rc < 0) {
		vrms_store_list_done(&listing.list);
		return rc;
	}
	vrms_store_list_sort(&listing.list);
	*ret_list = listing.list;
	return 0;
}

static int refuse_change(void *context, const char *path, struct vrms_error *error)
{
	(void)context;
	return vrms_error_errno(error, -EROFS, "%s", path);
}

static int refuse_create(void *context, const char *path, void **ret_file, struct vrms_error *error)
{
	(void)ret_file;
	return refuse_change(context, path, error);
}

static int refuse_publish(void *context, const char *from, const char *to, struct vrms_error *error)
{
	(void)from;
	return refuse_change(context, to, error);
}

/* Returns the time of the last copy that is read by default.  A copy that is dated in the future
 * may be older than all others, so it is read only if there is no other. */
static int64_t default_as_of_s(struct vrms_offsite *remote,
			       const struct vrms_offsite_copies *copies)
{
	/* The server's date comes from a single answer so far. */
	int64_t limit_s =
	    MAX(vrms_s3_now_s(remote->s3), vrms_clock_date_s()) + VRMS_STATE_AHEAD_S_MAX;
	const struct vrms_offsite_copy *last = &copies->rows[copies->count - 1];
	struct vrms_error line;

	if (last->time_ms / 1000 <= limit_s || copies->rows[0].time_ms / 1000 > limit_s) {
		return INT64_MAX;
	}
	vrms_error_set(&line, 0,
		       "copies that are dated after the server's present time are passed over "
		       "(--as-of %s selects the last one)",
		       last->name);
	remote->warn(line.text);
	return limit_s;
}

static int pick_copy(struct vrms_offsite *remote, const char *as_of, struct vrms_error *error)
{
	bool is_key = vrms_starts_with(as_of, VRMS_STATE_PREFIX);
	int64_t as_of_s = INT64_MAX;
	struct vrms_s3_versions versions VRMS_CLEANUP(vrms_s3_versions_done) = {0};
	struct vrms_offsite_copies copies VRMS_CLEANUP(vrms_offsite_copies_done) = {0};
	int rc = as_of != NULL && !is_key ? vrms_offsite_date_parse(as_of, &as_of_s, error) : 0;

	if (rc == 0) {
		rc = vrms_s3_list(remote->s3, is_key ? as_of : VRMS_STATE_PREFIX, &versions, error);
	}
	if (rc == 0) {
		rc = vrms_offsite_copies_find(&versions, &copies, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (copies.count == 0) {
		return vrms_error_set(error, -ENOENT, "%s holds no complete copy%s",
				      vrms_s3_remote(remote->s3)->url,
				      is_key ? " of that name" : "");
	}
	as_of_s = as_of != NULL ? as_of_s : default_as_of_s(remote, &copies);
	for (size_t i = copies.count; i-- > 0;) {
		remote->time_s = copies.rows[i].time_ms / 1000;
		if (remote->time_s > as_of_s) {
			continue;
		}
		strcpy(remote->name, copies.rows[i].name);
		rc = vrms_offsite_head_fetch(remote->s3, &copies.rows[i], &remote->state, error);
		if (rc == -EBADMSG) { /* The download may have had a wrong byte. */
			rc = vrms_offsite_head_fetch(remote->s3, &copies.rows[i], &remote->state,
						     error);
		}
		if (rc < 0) {
			return vrms_error_wrap(error, rc,
					       "the copy of %s cannot be read (--as-of selects an "
					       "earlier one)",
					       vrms_local_time(remote->time_s).text);
		}
		return 0;
	}
	return vrms_error_set(error, -ENOENT, "the oldest copy is of %s",
			      vrms_local_time(remote->time_s).text);
}

int vrms_offsite_open(const struct vrms_offsite_request *request, struct vrms_offsite **ret_remote,
		      struct vrms_error *error)
{
	struct vrms_offsite *remote VRMS_CLEANUP(vrms_offsite_closep) = calloc(1, sizeof(*remote));

	if (remote == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	remote->warn = request->warn;
	pthread_mutex_init(&remote->lock, NULL);
	remote->port = (struct vrms_store){
	    .context = remote,
	    .is_distant = true,
	    .create = refuse_create,
	    .open = open_file,
	    .read = read_file,
	    .fetch = fetch,
	    .close = close_file,
	    .publish = refuse_publish,
	    .remove = refuse_change,
	    .list = list_folder,
	    .folder = refuse_change,
	};
	int rc = vrms_s3_open(request->settings, request->stop, &remote->s3, error);

	if (rc == 0) {
		rc = pick_copy(remote, request->as_of, error);
	}
	if (rc == 0) {
		rc = vrms_cache_new(DATA_CHUNKS, &remote->data, error);
	}
	if (rc == 0) {
		rc = vrms_cache_new(METADATA_CHUNKS, &remote->metadata, error);
	}
	if (rc == 0) {
		vrms_s3_wait_out_outages(remote->s3, request->warn);
		*ret_remote = VRMS_TAKE(remote);
	}
	return rc;
}

void vrms_offsite_close(struct vrms_offsite *remote)
{
	if (remote == NULL) {
		return;
	}
	vrms_cache_free(remote->data);
	vrms_cache_free(remote->metadata);
	pthread_mutex_destroy(&remote->lock);
	vrms_s3_state_done(&remote->state);
	vrms_s3_close(remote->s3);
	free(remote);
}

const struct vrms_store *vrms_offsite_port(const struct vrms_offsite *remote)
{
	return &remote->port;
}

int64_t vrms_offsite_time_s(const struct vrms_offsite *remote)
{
	return remote->time_s;
}

int vrms_offsite_authenticate(const struct vrms_offsite *remote,
			      const struct vrms_repository *repository, struct vrms_error *error)
{
	struct vrms_s3_state_owner owner = vrms_offsite_owner(repository);

	if (!vrms_s3_state_is_signed(&remote->state, remote->name, &owner)) {
		return vrms_error_set(error, -EBADMSG,
				      "its list of files was not signed with the repository's key "
				      "(--as-of selects an earlier copy)");
	}
	return 0;
}

int vrms_offsite_date_parse(const char *text, int64_t *ret_time_s, struct vrms_error *error)
{
	static const char *const forms[] = {"%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S",
					    "%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M", "%Y-%m-%d"};

	for (size_t i = 0; i < VRMS_COUNT_OF(forms); i++) {
		struct tm parts = {.tm_isdst = -1};
		const char *rest = strptime(text, forms[i], &parts);
		int day = parts.tm_mday;

		if (rest == NULL || (rest[0] != '\0' && strcmp(rest, "Z") != 0)) {
			continue;
		}
		time_t time_s = rest[0] == 'Z' ? timegm(&parts) : mktime(&parts);

		if (time_s > 0 &&
		    parts.tm_mday == day) { /* February 30 would become a day of March. */
			*ret_time_s = time_s;
			return 0;
		}
	}
	return vrms_error_set(error, -EINVAL,
			      "'%s' is not a date such as 2026-12-20 or '2026-12-20 05:30'", text);
}
