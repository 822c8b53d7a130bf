/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/state.h"

#include <errno.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/field.h"
#include "common/word_list.h"

enum { PLAIN_VERSION = 1, PAGED_VERSION = 2, SIGNATURE_DIGITS = 2 * VRMS_DIGEST_BYTES };

/* A page has about 80 KB, and so has the state of 200,000 files. */
enum { PAGE_ROWS = 256 };

/* One PUT takes at most 5 GB, so no file of a copy is larger. */
#define FILE_BYTES_MAX (INT64_C(5) << 30)

static const char format[] = "vrms-backup-state";

void vrms_s3_state_done(struct vrms_s3_state *state)
{
	for (size_t i = 0; i < state->count; i++) {
		free(state->files[i].path);
		free(state->files[i].id);
	}
	for (size_t i = 0; i < state->page_count; i++) {
		free(state->pages[i].first_path);
		vrms_s3_state_done(&state->pages[i].rows);
	}
	free(state->pages);
	free(state->list.path);
	free(state->list.id);
	free(state->files);
	memset(state, 0, sizeof(*state));
}

struct vrms_s3_state_file *vrms_s3_state_add(struct vrms_s3_state *state, const char *path,
					     uint64_t bytes)
{
	char *copy VRMS_CLEANUP(vrms_freep) = strdup(path);
	struct vrms_s3_state_file *file =
	    copy != NULL ? VRMS_TRY_APPEND(state->files, state->count) : NULL;

	if (file != NULL) {
		file->path = VRMS_TAKE(copy);
		file->bytes = bytes;
	}
	return file;
}

int vrms_s3_state_add_index(struct vrms_s3_state *state, const char *name, uint64_t bytes)
{
	char path[VRMS_S3_TEXT_BYTES];

	snprintf(path, sizeof(path), "index/%s", name);
	for (uint64_t at = 0; at < bytes; at += VRMS_PIECE_BYTES) {
		if (bytes > VRMS_PIECE_BYTES) {
			snprintf(path, sizeof(path), VRMS_PIECE_FORMAT, name,
				 (unsigned int)(at / VRMS_PIECE_BYTES));
		}
		if (vrms_s3_state_add(state, path, MIN(bytes - at, VRMS_PIECE_BYTES)) == NULL) {
			return -ENOMEM;
		}
	}
	return 0;
}

uint64_t vrms_s3_state_source(const struct vrms_s3_state_file *file, char *ret_path)
{
	if (!vrms_starts_with(file->path, VRMS_PIECES_PATH "/")) {
		snprintf(ret_path, VRMS_S3_TEXT_BYTES, "%s", file->path);
		return 0;
	}
	snprintf(ret_path, VRMS_S3_TEXT_BYTES, "index%.33s", strchr(file->path, '/'));
	return strtoull(strrchr(file->path, '/') + 1, NULL, 10) * VRMS_PIECE_BYTES;
}

static int compare_path(const void *path, const void *file)
{
	return strcmp(path, ((const struct vrms_s3_state_file *)file)->path);
}

static int compare_files(const void *a, const void *b)
{
	return compare_path(((const struct vrms_s3_state_file *)a)->path, b);
}

void vrms_s3_state_sort(struct vrms_s3_state *state)
{
	if (state->count > 0) {
		qsort(state->files, state->count, sizeof(*state->files), compare_files);
	}
}

const struct vrms_s3_state_file *vrms_s3_state_find(const struct vrms_s3_state *state,
						    const char *path)
{
	return state->count == 0
		   ? NULL
		   : bsearch(path, state->files, state->count, sizeof(*state->files), compare_path);
}

static bool sign(const uint8_t *digest, const char *name, const struct vrms_s3_state_owner *owner,
		 uint8_t *ret_signature)
{
	static const struct vrms_key no_key;
	uint8_t message[VRMS_DIGEST_BYTES + VRMS_S3_TEXT_BYTES];
	size_t length = strnlen(name, VRMS_S3_TEXT_BYTES);
	struct vrms_key key;

	memcpy(message, digest, VRMS_DIGEST_BYTES);
	memcpy(message + VRMS_DIGEST_BYTES, name, length);
	return vrms_key_derive(owner->master != NULL ? owner->master : &no_key, owner->id.bytes,
			       "state", &key, NULL) == 0 &&
	       HMAC(EVP_sha256(), key.bytes, sizeof(key.bytes), message, VRMS_DIGEST_BYTES + length,
		    ret_signature, NULL) != NULL;
}

bool vrms_s3_state_is_signed(const struct vrms_s3_state *state, const char *name,
			     const struct vrms_s3_state_owner *owner)
{
	uint8_t signature[VRMS_DIGEST_BYTES];

	return sign(state->digest, name, owner, signature) &&
	       CRYPTO_memcmp(signature, state->signature, sizeof(signature)) == 0;
}

static json_t *encode_file(const struct vrms_s3_state_file *file)
{
	char md5[2 * sizeof(file->md5) + 1], head[2 * sizeof(file->head) + 1];

	vrms_hex_print(file->md5, sizeof(file->md5), md5);
	vrms_hex_print(file->head, sizeof(file->head), head);
	return json_pack("{s:s,s:s,s:I,s:I,s:s,s:s,s:b}", "path", file->path, "version_id",
			 file->id, "bytes", (json_int_t)file->bytes, "locked_until",
			 (json_int_t)file->until_s, "md5", md5, "head", head, "damaged",
			 file->is_damaged);
}

/* Encodes at most `max` of the files that have a version, from *at on, and advances *at. */
static json_t *encode_files(const struct vrms_s3_state *state, size_t *at, size_t max)
{
	json_auto_t *rows = json_array();

	for (; *at < state->count && json_array_size(rows) < max; ++*at) {
		if (state->files[*at].id != NULL &&
		    json_array_append_new(rows, encode_file(&state->files[*at])) != 0) {
			return NULL;
		}
	}
	return VRMS_TAKE(rows);
}

static int encode_signed(const json_t *value, const char *name,
			 const struct vrms_s3_state_owner *owner, char **ret_text,
			 struct vrms_error *error)
{
	uint8_t digest[VRMS_DIGEST_BYTES], signature[VRMS_DIGEST_BYTES];
	char digits[SIGNATURE_DIGITS + 1];
	char *json VRMS_CLEANUP(vrms_freep) = json_dumps(value, JSON_COMPACT);

	if (json == NULL || vrms_digest(json, strlen(json), digest, NULL) < 0 ||
	    !sign(digest, name, owner, signature)) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	if (strlen(json) + sizeof(digits) > VRMS_STATE_BYTES_MAX) {
		return vrms_error_set(error, -EFBIG,
				      "the repository has too many files for a copy");
	}
	vrms_hex_print(signature, sizeof(signature), digits);
	char *text;

	if (asprintf(&text, "%s\n%s", digits, json) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	*ret_text = text;
	return 0;
}

int vrms_s3_state_encode(const struct vrms_s3_state *state, const char *name,
			 const struct vrms_s3_state_owner *owner, char **ret_text,
			 struct vrms_error *error)
{
	json_auto_t *value = json_pack("{s:s,s:i,s:o}", "format", format, "version", PLAIN_VERSION,
				       "files", encode_files(state, &(size_t){0}, SIZE_MAX));

	return encode_signed(value, name, owner, ret_text, error);
}

/* Appends a page to the list as one line, and describes it. */
static json_t *encode_page(const json_t *rows, char **list, uint64_t *list_bytes)
{
	char *line VRMS_CLEANUP(vrms_freep) = json_dumps(rows, JSON_COMPACT);
	size_t size = line != NULL ? strlen(line) + 1 : 0;
	uint8_t digest[VRMS_DIGEST_BYTES];
	char digits[2 * sizeof(digest) + 1];

	if (line == NULL || VRMS_TRY_RESERVE(*list, *list_bytes + size) < 0) {
		return NULL;
	}
	line[size - 1] = '\n';
	memcpy(*list + *list_bytes, line, size);
	*list_bytes += size;
	if (vrms_digest(line, size, digest, NULL) < 0) {
		return NULL;
	}
	vrms_hex_print(digest, sizeof(digest), digits);
	return json_pack("{s:s,s:I,s:s}", "first", vrms_field_text(json_array_get(rows, 0), "path"),
			 "bytes", (json_int_t)size, "sha256", digits);
}

int vrms_s3_state_store(struct vrms_s3 *s3, const struct vrms_s3_state *state, const char *name,
			const struct vrms_s3_state_owner *owner, int64_t until_s, char **ret_text,
			struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL, *id VRMS_CLEANUP(vrms_freep) = NULL;
	char path[VRMS_S3_TEXT_BYTES];
	struct vrms_s3_state_file list = {.path = path, .until_s = until_s};
	json_auto_t *pages = json_array();

	for (size_t at = 0; at < state->count;) {
		json_auto_t *rows = encode_files(state, &at, PAGE_ROWS);

		if (rows == NULL ||
		    (json_array_size(rows) > 0 &&
		     json_array_append_new(pages, encode_page(rows, &text, &list.bytes)) != 0)) {
			return vrms_error_set(error, -ENOMEM, "out of memory");
		}
	}
	if (list.bytes > VRMS_STATE_BYTES_MAX) {
		return vrms_error_set(error, -EFBIG,
				      "the repository has too many files for a copy");
	}
	snprintf(path, sizeof(path), VRMS_LIST_PREFIX "%s", name + strlen(VRMS_STATE_PREFIX));
	struct vrms_s3_body body = vrms_s3_body_of(text, list.bytes);
	int rc = vrms_s3_put(s3, path, &body, until_s, &id, error);

	if (rc < 0) {
		return rc;
	}
	list.id = id;
	memcpy(list.md5, body.md5, sizeof(list.md5));
	json_auto_t *value = json_pack("{s:s,s:i,s:o,s:O}", "format", format, "version",
				       PAGED_VERSION, "list", encode_file(&list), "pages", pages);

	return encode_signed(value, name, owner, ret_text, error);
}

/* The file's path must come after `before`. */
static int decode_file(const json_t *row, const char *before, struct vrms_s3_state_file *file)
{
	const char *path = vrms_field_text(row, "path"), *id = vrms_field_text(row, "version_id");
	json_int_t bytes = vrms_field_int(row, "bytes");

	if (id[0] == '\0' || strlen(id) >= VRMS_S3_TEXT_BYTES || bytes < 0 ||
	    bytes > FILE_BYTES_MAX || strlen(path) >= VRMS_S3_TEXT_BYTES ||
	    strcmp(path, before) <= 0 ||
	    vrms_hex_parse(vrms_field_text(row, "md5"), file->md5, sizeof(file->md5)) < 0 ||
	    vrms_hex_parse(vrms_field_text(row, "head"), file->head, sizeof(file->head)) < 0) {
		return -EBADMSG;
	}
	file->path = strdup(path);
	file->id = strdup(id);
	file->bytes = (uint64_t)bytes;
	file->until_s = vrms_field_int(row, "locked_until");
	file->is_damaged = vrms_field_true(row, "damaged");
	return file->path != NULL && file->id != NULL ? 0 : -ENOMEM;
}

static int decode_files(const json_t *rows, struct vrms_s3_state *state)
{
	VRMS_EACH (row, rows) {
		const char *before = state->count > 0 ? state->files[state->count - 1].path : "";
		struct vrms_s3_state_file *file = VRMS_TRY_APPEND(state->files, state->count);
		int rc = file != NULL ? decode_file(row, before, file) : -ENOMEM;

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

static int decode_pages(const json_t *value, struct vrms_s3_state *state)
{
	uint64_t offset = 0;

	VRMS_EACH (row, json_object_get(value, "pages")) {
		struct vrms_s3_state_page *page = VRMS_TRY_APPEND(state->pages, state->page_count);

		if (page == NULL ||
		    (page->first_path = strdup(vrms_field_text(row, "first"))) == NULL) {
			return -ENOMEM;
		}
		page->offset = offset;
		page->bytes = (uint64_t)vrms_field_int(row, "bytes");
		if (page->bytes > VRMS_STATE_BYTES_MAX - offset ||
		    vrms_hex_parse(vrms_field_text(row, "sha256"), page->digest,
				   sizeof(page->digest)) < 0) {
			return -EBADMSG;
		}
		offset += page->bytes;
	}
	int rc = decode_file(json_object_get(value, "list"), "", &state->list);

	return rc == 0 && (offset == 0 || offset != state->list.bytes) ? -EBADMSG : rc;
}

static int explain(int rc, struct vrms_error *error)
{
	return vrms_error_set(error, rc, "%s",
			      rc == -EBADMSG  ? "its list of files is damaged"
			      : rc == -ENOMEM ? "out of memory"
					      : "a later version of vrms-backup has written it");
}

static int decode(const char *text, size_t size, struct vrms_s3_state *state)
{
	char digits[SIGNATURE_DIGITS + 1] = "";

	if (size <= sizeof(digits) || text[SIGNATURE_DIGITS] != '\n') {
		return -EBADMSG;
	}
	memcpy(digits, text, SIGNATURE_DIGITS);
	text += sizeof(digits);
	size -= sizeof(digits);
	json_auto_t *value = json_loadb(text, size, JSON_REJECT_DUPLICATES, NULL);

	if (vrms_hex_parse(digits, state->signature, sizeof(state->signature)) < 0 ||
	    !vrms_field_is(value, "format", format)) {
		return -EBADMSG;
	}
	if (vrms_digest(text, size, state->digest, NULL) < 0) {
		return -ENOMEM;
	}
	switch (vrms_field_int(value, "version")) {
	case PLAIN_VERSION:
		return decode_files(json_object_get(value, "files"), state);
	case PAGED_VERSION:
		return decode_pages(value, state);
	default:
		return -EPROTONOSUPPORT;
	}
}

int vrms_s3_state_decode(const char *text, size_t size, struct vrms_s3_state *ret_state,
			 struct vrms_error *error)
{
	struct vrms_s3_state state = {0};
	int rc = decode(text, size, &state);

	if (rc < 0) {
		vrms_s3_state_done(&state);
		return explain(rc, error);
	}
	*ret_state = state;
	return 0;
}

static int decode_page(const struct vrms_s3_state_page *page, const char *text,
		       struct vrms_s3_state *state)
{
	uint8_t digest[VRMS_DIGEST_BYTES];

	if (vrms_digest(text, page->bytes, digest, NULL) < 0) {
		return -ENOMEM;
	}
	if (memcmp(digest, page->digest, sizeof(digest)) != 0) {
		return -EBADMSG;
	}
	json_auto_t *rows = json_loadb(text, page->bytes, JSON_REJECT_DUPLICATES, NULL);

	return json_array_size(rows) > 0 ? decode_files(rows, state) : -EBADMSG;
}

/* Fetches the pages from `first` to `last` with one request.  Their files go into `whole`, or into
 * each page if that is NULL. */
static int load_pages(struct vrms_s3 *s3, struct vrms_s3_state *state, size_t first, size_t last,
		      struct vrms_s3_state *whole, struct vrms_error *error)
{
	struct vrms_s3_state_page *pages = state->pages;
	uint64_t start = pages[first].offset, size = pages[last].offset + pages[last].bytes - start;
	char *text VRMS_CLEANUP(vrms_freep) = malloc(size + 1);

	if (text == NULL) {
		return explain(-ENOMEM, error);
	}
	int rc = vrms_s3_get(s3, state->list.path, state->list.id, text, size, start, error);

	for (size_t i = first; i <= last && rc == 0; i++) {
		if (whole != NULL || pages[i].rows.count == 0) {
			rc = decode_page(&pages[i], text + (pages[i].offset - start),
					 whole != NULL ? whole : &pages[i].rows);
		}
		if (rc < 0) {
			vrms_s3_state_done(&pages[i].rows);
			return explain(rc, error);
		}
	}
	return rc;
}

int vrms_s3_state_load(struct vrms_s3 *s3, struct vrms_s3_state *state, struct vrms_error *error)
{
	if (state->page_count == 0) {
		return 0;
	}
	int rc = load_pages(s3, state, 0, state->page_count - 1, state, error);

	if (rc < 0) {
		return rc;
	}
	struct vrms_s3_state_file *file = VRMS_TRY_APPEND(state->files, state->count);

	if (file == NULL) {
		return explain(-ENOMEM, error);
	}
	*file = state->list;
	state->list = (struct vrms_s3_state_file){0};
	vrms_s3_state_sort(state);
	return 0;
}

static size_t page_of(const struct vrms_s3_state *state, const char *path)
{
	size_t page = 0;

	while (page + 1 < state->page_count &&
	       strcmp(state->pages[page + 1].first_path, path) <= 0) {
		page++;
	}
	return page;
}

static int visit(const struct vrms_s3_state *rows, const struct vrms_s3_state_range *range)
{
	int rc = 0;

	for (size_t i = 0;
	     i < rows->count && rc == 0 && strcmp(rows->files[i].path, range->to) <= 0; i++) {
		if (strcmp(rows->files[i].path, range->from) >= 0) {
			rc = range->seen(range->context, &rows->files[i]);
		}
	}
	return rc;
}

int vrms_s3_state_part(struct vrms_s3 *s3, struct vrms_s3_state *state,
		       const struct vrms_s3_state_range *range, struct vrms_error *error)
{
	size_t last = page_of(state, range->to);
	int rc = visit(state, range);

	for (size_t i = page_of(state, range->from); i < state->page_count && i <= last && rc == 0;
	     i++) {
		if (state->pages[i].rows.count == 0) {
			rc = load_pages(s3, state, i, last, NULL, error);
		}
		if (rc == -EBADMSG) { /* The download may have had a wrong byte. */
			rc = load_pages(s3, state, i, last, NULL, error);
		}
		if (rc == 0) {
			rc = visit(&state->pages[i].rows, range);
		}
	}
	return rc;
}
