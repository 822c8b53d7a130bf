/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "backup/remote/state.h"
#include "tests/unit/unit.h"

enum { FILES = 1000 };

static const char name[] = "state-20261220T050000Z";
static const struct vrms_s3_state_owner owner = {{{1}}, NULL};

static struct {
	char list[FILES * 400];
	uint64_t bytes, sent_bytes;
} bucket;

int __wrap_vrms_s3_put(struct vrms_s3 *s3, const char *key, const struct vrms_s3_body *body,
		       int64_t until_s, char **ret_id, struct vrms_error *error);
int __wrap_vrms_s3_get(struct vrms_s3 *s3, const char *key, const char *id, void *ret_data,
		       size_t size, uint64_t offset, struct vrms_error *error);

int __wrap_vrms_s3_put(struct vrms_s3 *s3, const char *key, const struct vrms_s3_body *body,
		       int64_t until_s, char **ret_id, struct vrms_error *error)
{
	(void)s3, (void)error;
	ck_assert_str_eq(key, "list-20261220T050000Z");
	ck_assert_int_eq(until_s, 777);
	ck_assert_uint_le(body->bytes, sizeof(bucket.list));
	bucket.bytes = body->bytes;
	*ret_id = strdup("version");
	memcpy(bucket.list, body->data, body->bytes);
	return 0;
}

int __wrap_vrms_s3_get(struct vrms_s3 *s3, const char *key, const char *id, void *ret_data,
		       size_t size, uint64_t offset, struct vrms_error *error)
{
	(void)s3, (void)key, (void)error;
	ck_assert_str_eq(id, "version");
	ck_assert_uint_le(offset + size, bucket.bytes);
	memcpy(ret_data, bucket.list + offset, size);
	bucket.sent_bytes += size;
	return 0;
}

/* A state of release 0.3 becomes one of version 2.  File i has i bytes, and file 7 was not sent. */
static void store(struct vrms_s3_state *ret_state)
{
	struct vrms_s3_state first VRMS_CLEANUP(vrms_s3_state_done) = {0};
	char *plain VRMS_CLEANUP(vrms_freep) = NULL, *paged VRMS_CLEANUP(vrms_freep) = NULL;
	char path[32];

	for (unsigned int i = 0; i < FILES; i++) {
		snprintf(path, sizeof(path), "packs/%04u", i);
		vrms_s3_state_add(&first, path, i)->id = i != 7 ? strdup(path) : NULL;
	}
	ck_assert_int_eq(vrms_s3_state_encode(&first, name, &owner, &plain, NULL), 0);
	ck_assert_ptr_nonnull(strstr(plain, "\"version\":1,\"files\":[{"));
	vrms_s3_state_done(&first);
	ck_assert_int_eq(vrms_s3_state_decode(plain, strlen(plain), &first, NULL), 0);
	ck_assert_int_eq(vrms_s3_state_load(NULL, &first, NULL), 0);
	ck_assert_int_eq(vrms_s3_state_store(NULL, &first, name, &owner, 777, &paged, NULL), 0);
	ck_assert_int_eq(vrms_s3_state_decode(paged, strlen(paged), ret_state, NULL), 0);
	ck_assert(vrms_s3_state_is_signed(ret_state, name, &owner));
	bucket.sent_bytes = 0;
}

static int add_bytes(void *context, const struct vrms_s3_state_file *file)
{
	*(int *)context += (int)file->bytes;
	return 0;
}

static int bytes_of(struct vrms_s3_state *state, const char *from, const char *to)
{
	int sum = 0;
	int rc = vrms_s3_state_part(NULL, state,
				    &(struct vrms_s3_state_range){from, to, add_bytes, &sum}, NULL);

	return rc < 0 ? rc : sum;
}

START_TEST(a_loaded_state_has_all_files_and_its_list)
{
	struct vrms_s3_state state VRMS_CLEANUP(vrms_s3_state_done) = {0};

	store(&state);
	ck_assert_int_eq(vrms_s3_state_load(NULL, &state, NULL), 0);
	ck_assert_uint_eq(state.count, FILES);
	ck_assert_ptr_null(vrms_s3_state_find(&state, "packs/0007"));
	ck_assert_str_eq(vrms_s3_state_find(&state, "packs/0999")->id, "packs/0999");
	ck_assert_int_eq(vrms_s3_state_find(&state, "list-20261220T050000Z")->until_s, 777);
}
END_TEST

START_TEST(a_page_is_fetched_once_and_only_when_it_is_needed)
{
	struct vrms_s3_state state VRMS_CLEANUP(vrms_s3_state_done) = {0};

	store(&state);
	ck_assert_int_eq(bytes_of(&state, "packs/0257", "packs/0257"), 257);
	ck_assert_int_eq(bytes_of(&state, "packs/0512", "packs/0512"), 512);
	ck_assert_uint_eq(bucket.sent_bytes, state.pages[1].bytes);
	ck_assert_int_eq(bytes_of(&state, "packs/0256", "packs/0258"), 256 + 257 + 258);
	ck_assert_int_eq(bytes_of(&state, "a", "z"), FILES * (FILES - 1) / 2 - 7);
}
END_TEST

START_TEST(a_changed_page_is_refused_and_not_kept)
{
	struct vrms_s3_state state VRMS_CLEANUP(vrms_s3_state_done) = {0};

	store(&state);
	char *digit = strstr(bucket.list, "\"bytes\":600,") + strlen("\"bytes\":");

	*digit = '5';
	ck_assert_int_eq(bytes_of(&state, "packs/0600", "packs/0600"), -EBADMSG);
	*digit = '6';
	ck_assert_int_eq(bytes_of(&state, "packs/0600", "packs/0600"), 600);
	*digit = '5';
	ck_assert_int_eq(vrms_s3_state_load(NULL, &state, NULL), -EBADMSG);
}
END_TEST

START_TEST(the_pieces_of_an_index_file_cover_it)
{
	static const char id[] = "0123456789abcdef0123456789abcdef";
	struct vrms_s3_state state VRMS_CLEANUP(vrms_s3_state_done) = {0};
	uint64_t bytes = UINT64_C(11) * VRMS_PIECE_BYTES + 1, at = 0;
	char path[VRMS_S3_TEXT_BYTES];

	ck_assert_int_eq(vrms_s3_state_add_index(&state, id, bytes), 0);
	ck_assert_int_eq(vrms_s3_state_add_index(&state, id, VRMS_PIECE_BYTES), 0);
	vrms_s3_state_sort(&state);
	ck_assert_uint_eq(state.count, 13);
	for (size_t i = 1; i < state.count; at += state.files[i++].bytes) {
		ck_assert_uint_eq(vrms_s3_state_source(&state.files[i], path), at);
		ck_assert_str_eq(path, state.files[0].path);
	}
	ck_assert_uint_eq(at, bytes);
}
END_TEST

UNIT_MAIN("backup_state", a_loaded_state_has_all_files_and_its_list,
	  a_page_is_fetched_once_and_only_when_it_is_needed, a_changed_page_is_refused_and_not_kept,
	  the_pieces_of_an_index_file_cover_it)
