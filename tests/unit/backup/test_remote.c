/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "backup/policy/status.h"
#include "backup/remote/cache.h"
#include "backup/remote/remote.h"
#include "backup/remote/s3_sign.h"
#include "backup/remote/state.h"
#include "common/random.h"
#include "tests/unit/unit.h"

enum { DAY = 86400, MIB = 1 << 20 };

#define EMPTY_HASH "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

/* Source: Amazon S3 API Reference, "Signature Calculations", "Example: GET Object". */
START_TEST(the_signature_is_that_of_amazons_example)
{
	struct vrms_s3_credentials credentials = {"AKIAIOSFODNN7EXAMPLE",
						  "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
	const char *const headers[] = {"host:examplebucket.s3.amazonaws.com", "range:bytes=0-9",
				       ("x-amz-content-sha256:" EMPTY_HASH),
				       "x-amz-date:20130524T000000Z", NULL};
	struct vrms_s3_signing signing = {&credentials, "us-east-1", 1369353600, "GET",
					  "/test.txt",  "",          headers,    EMPTY_HASH};
	char *header VRMS_CLEANUP(vrms_freep) = vrms_s3_sign(&signing);

	ck_assert_str_eq(header,
			 "Authorization:AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/"
			 "us-east-1/s3/aws4_request,SignedHeaders=host;range;x-amz-content-sha256;"
			 "x-amz-date,Signature="
			 "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
	ck_assert_str_eq(vrms_s3_escape("a/b+c @~%", false).text, "a%2Fb%2Bc%20%40~%25");
}
END_TEST

#define ROW(kind, key, id, time)                                                                  \
	"<" kind "><Key>" key "</Key><VersionId>" id "</VersionId><LastModified>2026-12-20T" time \
	"Z</LastModified><ETag>&quot;0102030405060708090a0b0c0d0e0f10&quot;</ETag><Size>7</"      \
	"Size></" kind ">"
#define PAGE(truncated, rest)                                                                   \
	"<ListVersionsResult xmlns='http://s3.amazonaws.com/doc/2006-03-01/'><EncodingType>url" \
	"</EncodingType><IsTruncated>" truncated "</IsTruncated>" rest "</ListVersionsResult>"

static int parse(const char *xml, struct vrms_s3_marker *marker, struct vrms_s3_versions *versions)
{
	return vrms_s3_page_parse(xml, strlen(xml), marker, versions, NULL);
}

START_TEST(the_pages_of_a_listing_are_joined_and_sorted_from_old_to_new)
{
	struct vrms_s3_versions versions VRMS_CLEANUP(vrms_s3_versions_done) = {0};
	struct vrms_s3_marker marker = {"", ""};
	size_t count;

	ck_assert_int_eq(parse(PAGE("true", "<NextVersionIdMarker>3</NextVersionIdMarker>" ROW(
						"DeleteMarker", "a%2541+b", "3", "05:00:00.5")),
			       &marker, &versions),
			 1);
	ck_assert_str_eq(marker.key, "a%41 b");
	ck_assert_str_eq(marker.id, "3");
	ck_assert_int_eq(parse(PAGE("false", ROW("Version", "a%2541+b", "2", "05:00:00.123456")
						 ROW("Version", "c", "1", "04:00:00")),
			       &marker, &versions),
			 0);
	vrms_s3_versions_sort(&versions);
	const struct vrms_s3_version *rows = vrms_s3_versions_of(&versions, "a%41 b", &count);

	ck_assert_uint_eq(count, 2);
	ck_assert_int_eq(rows[0].time_ms, INT64_C(1797742800123));
	ck_assert(!rows[0].is_marker && rows[0].bytes == 7 && rows[0].md5[15] == 16);
	ck_assert(rows[1].is_marker);
	ck_assert_ptr_null(vrms_s3_versions_of(&versions, "b", &count));
}
END_TEST

START_TEST(a_listing_that_is_wrong_or_would_never_end_is_refused)
{
	static const char *const pages[] = {
	    "<html>Welcome</html>",
	    PAGE("", ""),
	    PAGE("true", ""),
	    PAGE("true", ROW("Version", "a", "1", "05:00:00")),
	    PAGE("false", ROW("Version", "n", "1", "noon")),
	    PAGE("false", ROW("Version", "n", "", "05:00:00")),
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(pages); i++) {
		struct vrms_s3_versions versions VRMS_CLEANUP(vrms_s3_versions_done) = {0};
		struct vrms_s3_marker marker = {"m", "1"};

		ck_assert_msg(parse(pages[i], &marker, &versions) == -EPROTO, "%s", pages[i]);
	}
}
END_TEST

START_TEST(a_state_counts_only_for_its_own_name_key_and_content)
{
	struct vrms_s3_state state VRMS_CLEANUP(vrms_s3_state_done) = {0};
	struct vrms_s3_state back VRMS_CLEANUP(vrms_s3_state_done) = {0};
	struct vrms_key key = {{1}}, other_key = {{2}};
	struct vrms_s3_state_owner owner = {{{1}}, &key}, other = {{{1}}, &other_key};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	vrms_s3_state_add(&state, "packs/a", 777)->id = strdup("v1");
	vrms_s3_state_add(&state, "packs/unsent", 5);
	ck_assert_int_eq(vrms_s3_state_encode(&state, "state-1", &owner, &text, NULL), 0);
	ck_assert_int_eq(vrms_s3_state_decode(text, strlen(text), &back, NULL), 0);
	ck_assert_uint_eq(back.count, 1);
	ck_assert_str_eq(vrms_s3_state_find(&back, "packs/a")->id, "v1");
	ck_assert(vrms_s3_state_is_signed(&back, "state-1", &owner));
	ck_assert(!vrms_s3_state_is_signed(&back, "state-2", &owner));
	ck_assert(!vrms_s3_state_is_signed(&back, "state-1", &other));

	vrms_s3_state_done(&back);
	*strstr(text, ":777,") = ' ';
	ck_assert_int_eq(vrms_s3_state_decode(text, strlen(text), &back, NULL), -EBADMSG);
	memcpy(strstr(text, " 777,"), ":778", 4);
	ck_assert_int_eq(vrms_s3_state_decode(text, strlen(text), &back, NULL), 0);
	ck_assert(!vrms_s3_state_is_signed(&back, "state-1", &owner));
}
END_TEST

START_TEST(a_date_is_local_unless_it_ends_in_z)
{
	int64_t time_s;

	setenv("TZ", "CET-1", 1);
	ck_assert_int_eq(vrms_offsite_date_parse("2026-12-20T05:00Z", &time_s, NULL), 0);
	ck_assert_int_eq(time_s, 1797742800);
	ck_assert_int_eq(vrms_offsite_date_parse("2026-12-20 06:00:07", &time_s, NULL), 0);
	ck_assert_int_eq(time_s, 1797742807);
	ck_assert_int_eq(vrms_offsite_date_parse("2026-12-20", &time_s, NULL), 0);
	ck_assert_int_eq(time_s, 1797742800 - 6 * 3600);
	ck_assert_int_eq(vrms_offsite_date_parse("2026-12-20 05:00+02", &time_s, NULL), -EINVAL);
	ck_assert_int_eq(vrms_offsite_date_parse("26-12-20", &time_s, NULL), -EINVAL);
}
END_TEST

#define REMOTE "[remote a]\ncredentials_file = /c\n"

START_TEST(a_wrong_remote_is_refused_with_its_line)
{
	static const char *const cases[][2] = {
	    {REMOTE, "f:1: [remote a] needs url"},
	    {REMOTE "url = https://host\n", "f:3: url: the form is"},
	    {REMOTE "url = s3://host/bucket\n", "f:3: url: the form is"},
	    {REMOTE "url = https://user:word@host/bucket\n", "f:3: url: the form is"},
	    {REMOTE "url = https://host/bucket/../other\n", "f:3: url: the form is"},
	    {REMOTE "url = https://host/bucket?x\n", "f:3: url: the form is"},
	    {REMOTE "lock = 4000d\n", "f:3: lock: "},
	    {REMOTE "lock = 30\n", "f:3: lock: "},
	    {REMOTE "full = daily\n", "f:3: [remote] has no setting 'full'"},
	    {REMOTE REMOTE, "f:3: [remote a] begins in line 1"},
	    {"[remote ../a]\n", "f:1: [remote] needs one name"},
	    {"[remote a b]\n", "f:1: [remote] needs one name"},
	    {"[remote]\n", "f:1: [remote] needs one name"},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(cases); i++) {
		struct vrms_policies *policies;
		struct vrms_error error = {0};

		ck_assert_msg(vrms_policies_parse(cases[i][0], "f", &policies, &error) < 0 &&
				  strstr(error.text, cases[i][1]) == error.text,
			      "%s: %s", cases[i][0], error.text);
	}
}
END_TEST

START_TEST(the_alarm_comes_when_half_of_the_lock_is_left)
{
	struct vrms_policy_remote remote = {.lock_ms = 30 * DAY * INT64_C(1000)};
	struct vrms_status_copy facts = {.now_s = 100 * DAY};

	ck_assert_uint_eq(vrms_status_judge_copy(&remote, &facts), 0);
	facts.until_s = 115 * DAY;
	ck_assert_uint_eq(vrms_status_judge_copy(&remote, &facts), 0);
	facts.due_since_s = 98 * DAY;
	ck_assert_uint_eq(vrms_status_judge_copy(&remote, &facts), 1U << VRMS_STATUS_COPY_LATE);
	ck_assert(!vrms_status_is_critical(vrms_status_judge_copy(&remote, &facts)));
	facts.now_s++;
	ck_assert(vrms_status_is_critical(vrms_status_judge_copy(&remote, &facts)));
}
END_TEST

struct server {
	uint8_t seed;
	int requests, rc;
	uint64_t sent_bytes;
};

static uint8_t byte_at(const struct server *server, uint64_t offset)
{
	return (uint8_t)(server->seed + offset / 4099);
}

static int fetch(void *context, void *buffer, size_t size, uint64_t offset)
{
	struct server *server = context;

	for (size_t done = 0, piece; done < size; done += piece) {
		piece = 4099 - (offset + done) % 4099;
		piece = piece < size - done ? piece : size - done;
		memset((uint8_t *)buffer + done, byte_at(server, offset + done), piece);
	}
	server->requests++;
	server->sent_bytes += size;
	return server->rc;
}

static void read_and_compare(struct vrms_cache *cache, const struct vrms_cache_file *file,
			     size_t size, uint64_t offset)
{
	uint8_t *data VRMS_CLEANUP(vrms_freep) = malloc(size);
	size_t wrong = 0;

	ck_assert_int_eq(vrms_cache_pread(cache, file, data, size, offset), 0);
	for (size_t i = 0; i < size; i += 1021) {
		wrong += data[i] != byte_at(file->context, offset + i);
	}
	ck_assert_uint_eq(wrong + (data[size - 1] != byte_at(file->context, offset + size - 1)), 0);
}

START_TEST(a_cache_that_is_too_small_gives_the_right_bytes)
{
	struct server servers[] = {{1}, {100}};
	struct vrms_cache_file files[] = {{0, 6 * MIB + 5, false, fetch, &servers[0]},
					  {1000, 5 * MIB - 5, true, fetch, &servers[1]}};
	struct vrms_random random;
	struct vrms_cache *cache;

	ck_assert_int_eq(vrms_cache_new(3, &cache, NULL), 0);
	vrms_random_init(&random, 1);
	for (int i = 0; i < 40; i++) {
		const struct vrms_cache_file *file = &files[vrms_random_below(&random, 2)];
		uint64_t offset = vrms_random_below(&random, file->bytes);

		read_and_compare(cache, file, 1 + vrms_random_below(&random, file->bytes - offset),
				 offset);
	}
	vrms_cache_free(cache);
}
END_TEST

START_TEST(a_cache_reads_ahead_and_keeps_no_failure)
{
	struct server server = {.rc = -ETIMEDOUT};
	struct vrms_cache_file file = {0, 16 * MIB, false, fetch, &server};
	struct vrms_cache *cache;
	uint8_t byte;

	ck_assert_int_eq(vrms_cache_new(64 * MIB / VRMS_CACHE_CHUNK_BYTES, &cache, NULL), 0);
	ck_assert_int_eq(vrms_cache_pread(cache, &file, &byte, 1, 0), -ETIMEDOUT);
	server = (struct server){.seed = 9};
	for (uint64_t offset = 0; offset < 2 * file.bytes; offset += MIB / 4) {
		read_and_compare(cache, &file, MIB / 4, offset % file.bytes);
	}
	ck_assert_int_le(server.requests, 24); /* The reads ahead grow with the credit. */
	ck_assert_uint_eq(server.sent_bytes, file.bytes);
	vrms_cache_free(cache);
}
END_TEST

/* Eight files are read by turns, as the packs of an old disk are, and some records are passed over.
 */
static void read_by_turns(uint64_t room_bytes, bool is_dense, uint64_t step)
{
	enum { FILES = 8, RECORD_BYTES = 30000, RECORDS = 40 };
	struct server server = {0};
	struct vrms_cache *cache;

	ck_assert_int_eq(vrms_cache_new(room_bytes / VRMS_CACHE_CHUNK_BYTES, &cache, NULL), 0);
	for (uint64_t i = 0; i < FILES * RECORDS; i++) {
		struct vrms_cache_file file = {i % FILES * 100003, 256 * MIB, is_dense, fetch,
					       &server};

		read_and_compare(cache, &file, RECORD_BYTES, i / FILES * step * RECORD_BYTES);
	}
	ck_assert_uint_le(server.sent_bytes, FILES * RECORDS * RECORD_BYTES * 13 / 10);
	vrms_cache_free(cache);
}

START_TEST(a_cache_wastes_little_whatever_its_room_and_the_layout)
{
	for (uint64_t step = 1; step <= 16; step *= 4) {
		read_by_turns(0, false, step);
		read_by_turns(MIB, false, step);
		read_by_turns(MIB, true, step);
		read_by_turns(64 * MIB, false, step);
	}
}
END_TEST

UNIT_MAIN("backup_remote", the_signature_is_that_of_amazons_example,
	  the_pages_of_a_listing_are_joined_and_sorted_from_old_to_new,
	  a_listing_that_is_wrong_or_would_never_end_is_refused,
	  a_state_counts_only_for_its_own_name_key_and_content, a_date_is_local_unless_it_ends_in_z,
	  a_wrong_remote_is_refused_with_its_line, the_alarm_comes_when_half_of_the_lock_is_left,
	  a_cache_that_is_too_small_gives_the_right_bytes, a_cache_reads_ahead_and_keeps_no_failure,
	  a_cache_wastes_little_whatever_its_room_and_the_layout)
