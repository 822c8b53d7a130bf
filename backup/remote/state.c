/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/state.h"

#include <errno.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/array.h"
#include "common/field.h"

enum { STATE_VERSION = 1, SIGNATURE_DIGITS = 2 * VRMS_DIGEST_BYTES };

/* One PUT takes at most 5 GB, so no file of a copy is larger. */
#define FILE_BYTES_MAX (INT64_C(5) << 30)

static const char format[] = "vrms-backup-state";

void vrms_s3_state_done(struct vrms_s3_state *state)
{
	for (size_t i = 0; i < state->count; i++) {
		free(state->files[i].path);
		free(state->files[i].id);
	}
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

int vrms_s3_state_encode(const struct vrms_s3_state *state, const char *name,
			 const struct vrms_s3_state_owner *owner, char **ret_text,
			 struct vrms_error *error)
{
	json_auto_t *value =
	    json_pack("{s:s,s:i,s:[]}", "format", format, "version", STATE_VERSION, "files");
	uint8_t digest[VRMS_DIGEST_BYTES], signature[VRMS_DIGEST_BYTES];
	char digits[SIGNATURE_DIGITS + 1];

	for (size_t i = 0; i < state->count; i++) {
		if (state->files[i].id != NULL &&
		    json_array_append_new(json_object_get(value, "files"),
					  encode_file(&state->files[i])) != 0) {
			return vrms_error_set(error, -ENOMEM, "out of memory");
		}
	}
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

static int decode_file(const json_t *row, struct vrms_s3_state *state)
{
	const char *path = vrms_field_text(row, "path"), *id = vrms_field_text(row, "version_id");
	json_int_t bytes = vrms_field_int(row, "bytes");

	if (id[0] == '\0' || strlen(id) >= VRMS_S3_TEXT_BYTES || bytes < 0 ||
	    bytes > FILE_BYTES_MAX || strlen(path) >= VRMS_S3_TEXT_BYTES ||
	    strcmp(path, state->count > 0 ? state->files[state->count - 1].path : "") <= 0) {
		return -EBADMSG;
	}
	struct vrms_s3_state_file *file = vrms_s3_state_add(state, path, (uint64_t)bytes);

	if (file == NULL || (file->id = strdup(id)) == NULL) {
		return -ENOMEM;
	}
	file->until_s = vrms_field_int(row, "locked_until");
	file->is_damaged = vrms_field_true(row, "damaged");
	if (vrms_hex_parse(vrms_field_text(row, "md5"), file->md5, sizeof(file->md5)) < 0 ||
	    vrms_hex_parse(vrms_field_text(row, "head"), file->head, sizeof(file->head)) < 0) {
		return -EBADMSG;
	}
	return 0;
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
	if (vrms_field_int(value, "version") != STATE_VERSION) {
		return -EPROTONOSUPPORT;
	}
	VRMS_EACH (row, json_object_get(value, "files")) {
		int rc = decode_file(row, state);

		if (rc < 0) {
			return rc;
		}
	}
	return vrms_digest(text, size, state->digest, NULL) < 0 ? -ENOMEM : 0;
}

int vrms_s3_state_decode(const char *text, size_t size, struct vrms_s3_state *ret_state,
			 struct vrms_error *error)
{
	struct vrms_s3_state state = {0};
	int rc = decode(text, size, &state);

	if (rc < 0) {
		vrms_s3_state_done(&state);
		return vrms_error_set(error, rc, "%s",
				      rc == -EBADMSG ? "its list of files is damaged"
				      : rc == -ENOMEM
					  ? "out of memory"
					  : "a later version of vrms-backup has written it");
	}
	*ret_state = state;
	return 0;
}
