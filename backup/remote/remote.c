/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/remote.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "backup/remote/cache.h"
#include "backup/remote/copies.h"
#include "common/local_time.h"
#include "common/word_list.h"

enum {
	DATA_CHUNKS = 1024,
	DIRECT_BYTES =
	    4 << 20, /* So large a read was planned, and its bytes are needed only once. */
};

struct file {
	struct vrms_offsite *remote;
	const struct vrms_s3_state_file *row;
	struct vrms_cache_file cached;
};

struct vrms_offsite {
	struct vrms_store port;
	struct vrms_s3 *s3;
	void (*warn)(const char *text);
	struct vrms_s3_state state;
	char name[VRMS_STATE_NAME_BYTES]; /* of the state */
	int64_t time_s;
	struct file *files; /* There is one for each file of the state. */
	/* The disks' blocks have a cache of their own, so that they do not push the index out. */
	struct vrms_cache *data, *metadata;
};

static int fetch(void *context, void *buffer, size_t size, uint64_t offset)
{
	const struct file *file = context;
	struct vrms_error error;
	int rc = vrms_s3_get(file->remote->s3, file->row->path, file->row->id, buffer, size, offset,
			     &error);

	if (rc < 0 && rc != -ECANCELED) {
		file->remote->warn(error.text);
	}
	return rc == -ENOENT ? -EBADMSG : rc; /* The copy has lost a version. */
}

static int read_file(void *opened, void *buffer, size_t size, uint64_t offset)
{
	struct file *file = opened;
	const struct vrms_offsite *remote = file->remote;

	if (offset > file->row->bytes || size > file->row->bytes - offset) {
		return -EBADMSG;
	}
	if (offset + size <= sizeof(file->row->head)) {
		memcpy(buffer, file->row->head + offset, size);
		return 0;
	}
	if (size >= DIRECT_BYTES && !file->cached.is_dense) {
		return fetch(file, buffer, size, offset);
	}
	return vrms_cache_pread(file->cached.is_dense ? remote->metadata : remote->data,
				&file->cached, buffer, size, offset);
}

static int open_file(void *context, const char *path, void **ret_file, uint64_t *ret_bytes,
		     struct vrms_error *error)
{
	struct vrms_offsite *remote = context;
	const struct vrms_s3_state_file *row = vrms_s3_state_find(&remote->state, path);

	if (row == NULL) {
		return vrms_error_errno(error, -ENOENT, "%s", path);
	}
	*ret_file = &remote->files[row - remote->state.files];
	*ret_bytes = row->bytes;
	return 0;
}

static void close_file(void *file)
{
	(void)file;
}

static int list_folder(void *context, const char *folder, struct vrms_store_list *ret_list,
		       struct vrms_error *error)
{
	const struct vrms_s3_state *state = &((const struct vrms_offsite *)context)->state;
	struct vrms_store_list list = {0};
	size_t length = strlen(folder);

	for (size_t i = 0; i < state->count; i++) {
		const char *path = state->files[i].path;
		char name[VRMS_S3_TEXT_BYTES];

		if (strncmp(path, folder, length) != 0 || path[length] != '/') {
			continue;
		}
		path += length + 1;
		snprintf(name, sizeof(name), "%.*s", (int)strcspn(path, "/"), path);
		if ((list.count == 0 || strcmp(list.rows[list.count - 1].name, name) != 0) &&
		    vrms_store_list_add(&list, name, state->files[i].bytes) < 0) {
			vrms_store_list_done(&list);
			return vrms_error_set(error, -ENOMEM, "out of memory");
		}
	}
	vrms_store_list_sort(&list);
	*ret_list = list;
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

static int make_caches(struct vrms_offsite *remote, struct vrms_error *error)
{
	uint64_t data_chunks = 0, metadata_chunks = 0;

	remote->files = calloc(remote->state.count + 1, sizeof(*remote->files));
	if (remote->files == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	for (size_t i = 0; i < remote->state.count; i++) {
		const struct vrms_s3_state_file *row = &remote->state.files[i];
		struct vrms_pack_header header;
		bool is_data = vrms_pack_header_decode(row->head, &header, NULL) == 0 &&
			       header.kind == VRMS_PACK_DATA;
		uint64_t *chunks = is_data ? &data_chunks : &metadata_chunks;

		remote->files[i] =
		    (struct file){remote,
				  row,
				  {*chunks, row->bytes, !is_data, fetch, &remote->files[i]}};
		*chunks += howmany(row->bytes, VRMS_CACHE_CHUNK_BYTES);
	}
	int rc = vrms_cache_new(MIN(data_chunks, DATA_CHUNKS), &remote->data, error);

	return rc < 0 ? rc : vrms_cache_new(metadata_chunks, &remote->metadata, error);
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
	for (size_t i = copies.count; i-- > 0;) {
		remote->time_s = copies.rows[i].time_ms / 1000;
		if (remote->time_s > as_of_s) {
			continue;
		}
		strcpy(remote->name, copies.rows[i].name);
		rc = vrms_offsite_state_fetch(remote->s3, &copies.rows[i], &remote->state, error);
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
	remote->port = (struct vrms_store){
	    .context = remote,
	    .is_distant = true,
	    .create = refuse_create,
	    .open = open_file,
	    .read = read_file,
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
		rc = make_caches(remote, error);
	}
	if (rc == 0) {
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
	free(remote->files);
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
