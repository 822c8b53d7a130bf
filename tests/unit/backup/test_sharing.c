/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backup/policy/sharing.h"
#include "common/cleanup.h"
#include "tests/unit/unit.h"

static uint64_t digest_of(const char *text)
{
	uint64_t digest = 1;

	ck_assert_int_eq(vrms_sharing_digest(text, &digest, NULL), 0);
	return digest;
}

START_TEST(own_settings_and_comments_are_no_part_of_the_policy)
{
	uint64_t digest = digest_of("prune = daily\n[vm a]\nfull = 01:00\n");

	ck_assert_uint_eq(digest_of(
			      "Scratch=/x\r\n# why\nprune=daily\n\n[vm a]\n full =  01:00 # so"),
			  digest);
	ck_assert_uint_ne(digest_of("prune = daily\n[vm a]\nfull = 02:00\n"), digest);
	ck_assert_uint_ne(digest_of("prune = daily\n[vm b]\nfull = 01:00\n"), digest);
	ck_assert_uint_eq(digest_of("repository = /srv\nkey_command = echo secret\n"), 0);
}
END_TEST

START_TEST(own_settings_neither_travel_nor_change)
{
	const char *edited = "# ours\nrepository = /a\nkey_command = echo secret\nprune = "
			     "daily\n[vm a]\nfull = daily\n";
	char *sent VRMS_CLEANUP(vrms_freep) = vrms_sharing_merge(edited, NULL);
	char *same VRMS_CLEANUP(vrms_freep) = vrms_sharing_merge(sent, edited);
	char *other VRMS_CLEANUP(vrms_freep) =
	    vrms_sharing_merge(sent, "verify = daily\nrepository = /b\nscratch = /s");

	ck_assert_ptr_null(strstr(sent, "secret"));
	ck_assert_str_eq(same, edited);
	ck_assert_str_eq(
	    other, "scratch = /s\n# ours\nrepository = /b\nprune = daily\n[vm a]\nfull = daily\n");
}
END_TEST

START_TEST(only_one_edit_of_the_newest_version_is_passed_on)
{
	static const struct {
		struct vrms_sharing_copy copies[3];
		struct vrms_sharing_version version; /* It is zeroed for a conflict. */
	} rows[] = {
	    {{{{0}, 5}, {{0}, 5}, {{0}, 0}}, {1, 5}},          /* the same files at the upgrade */
	    {{{{0}, 5}, {{0}, 5}, {{0}, 6}}, {0}},             /* different ones */
	    {{{{1, 5}, 5}, {{1, 5}, 5}, {{0}, 6}}, {0}},       /* and one of them returns late */
	    {{{{1, 5}, 5}, {{1, 5}, 6}, {{0}, 6}}, {2, 6}},    /* until it is copied */
	    {{{{1, 5}, 5}, {{1, 5}, 6}, {{1, 5}, 5}}, {2, 6}}, /* an edit */
	    {{{{1, 5}, 7}, {{1, 5}, 6}, {{1, 5}, 5}}, {0}},    /* two edits */
	    {{{{1, 5}, 5}, {{1, 5}, 0}, {{1, 5}, 5}}, {0}},    /* a file that was made anew */
	    {{{{1, 5}, 0}, {{1, 5}, 0}, {{1, 5}, 0}}, {2, 0}}, /* on all hosts */
	    {{{{2, 6}, 6}, {{2, 6}, 6}, {{1, 5}, 5}}, {2, 6}}, /* a host that was off */
	    {{{{2, 6}, 6}, {{2, 6}, 6}, {{1, 5}, 7}}, {0}},    /* and was edited meanwhile */
	    {{{{2, 6}, 5}, {{2, 6}, 6}, {{1, 5}, 5}}, {3, 5}}, /* an edit that is taken back */
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		struct vrms_sharing_version version = {0};
		int source = vrms_sharing_choose(rows[i].copies, 3, &version);

		ck_assert_msg(vrms_sharing_compare(version, rows[i].version) == 0, "row %zu", i);
		ck_assert_msg(version.number == 0 ? source == -EEXIST
						  : rows[i].copies[source].digest == version.digest,
			      "row %zu", i);
	}
	/* The file was made anew while the other host is off. */
	ck_assert_int_eq(vrms_sharing_choose(&(struct vrms_sharing_copy){{1, 5}, 0}, 1,
					     &(struct vrms_sharing_version){0}),
			 -EEXIST);
}
END_TEST

UNIT_MAIN("backup_sharing", own_settings_and_comments_are_no_part_of_the_policy,
	  own_settings_neither_travel_nor_change, only_one_edit_of_the_newest_version_is_passed_on)
