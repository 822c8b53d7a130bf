/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Three hosts are three folders; the ring is a loop over those that are there. */
#include <errno.h>
#include <ftw.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/status/definitions_sync.h"
#include "cli/status/definitions_store.h"
#include "common/field.h"
#include "common/file.h"
#include "quorum/api/gather.h"
#include "tests/unit/unit.h"

#define XML(title) "<domain><name>web</name><title>" title "</title></domain>"

static char top[] = "/dev/shm/vrms-spread.XXXXXX";
static const char *members; /* a letter each; the first asks */
static struct vrms_error error;

static int ask(const json_t *arguments, const char *host, json_t **ret_hosts,
	       struct vrms_error *why)
{
	ck_assert_uint_le(json_dumpb(arguments, NULL, 0, JSON_COMPACT), VRMS_GATHER_BYTES_MAX);
	*ret_hosts = json_object();
	for (const char *at = members; *at != '\0'; at++) {
		const char name[] = {*at, '\0'};
		json_t *answer = NULL;

		if (host == NULL || host[0] == *at) {
			int rc = vrms_sync_answer(name, arguments, &answer, why);

			ck_assert_uint_le(json_dumpb(answer, NULL, 0, JSON_COMPACT),
					  VRMS_GATHER_BYTES_MAX);
			json_object_set_new(*ret_hosts, name,
					    json_pack("{s:o*, s:s*, s:b}", "answer", answer,
						      "error", rc < 0 ? why->text : NULL, "self",
						      at == members));
		}
	}
	return 0;
}

static int remove_one(const char *path, const struct stat *status, int kind, struct FTW *where)
{
	(void)status;
	(void)kind;
	(void)where;
	return remove(path);
}

static void clean_up(void)
{
	nftw(top, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

static struct vrms_sync among(const char *ring)
{
	static char folder[2];

	if (members == NULL) {
		ck_assert(mkdtemp(top) != NULL && chdir(top) == 0 && atexit(clean_up) == 0);
	}
	members = ring;
	folder[0] = ring[0];
	return (struct vrms_sync){folder, ask};
}

/* Returns how many hosts have missed it. */
static int put(const char *ring, const char *name, const char *xml)
{
	struct vrms_sync spread = among(ring);
	json_auto_t *missed = NULL;
	int rc = vrms_sync_change(&spread, name, xml, &missed, &error);

	return rc < 0 ? rc : (int)json_object_size(missed);
}

static void compare(const char *ring)
{
	struct vrms_sync spread = among(ring);

	ck_assert_int_eq(vrms_sync_compare(&spread, true, &error), (int)strlen(ring) - 1);
}

static bool has(const char *path, const char *xml)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	return vrms_file_read(path, 1 << 20, &text, NULL, &error) == 0 && strcmp(text, xml) == 0;
}

static void edit(const char *path, const char *text)
{
	ck_assert_int_eq(vrms_file_write(path, text, strlen(text), 0600, &error), 0);
}

START_TEST(a_host_that_was_away_gets_changes_and_removals)
{
	ck_assert(put("abc", "-数据 库", XML("1")) == 0 && put("abc", "old", XML("1")) == 0);
	ck_assert(put("ab", "-数据 库", XML("2")) == 0 && put("ba", "old", NULL) == 0);
	ck_assert(has("c/old.xml", XML("1")));
	compare("cab");
	ck_assert(has("c/-数据 库.xml", XML("2")));
	ck_assert(access("c/old.xml", F_OK) < 0 && access("a/old.xml", F_OK) < 0);
}
END_TEST

START_TEST(an_edit_by_hand_spreads_unless_it_is_broken)
{
	ck_assert_int_eq(put("abc", "web", XML("1")), 0);
	edit("c/web.xml", "<domain><na");
	unlink("b/web.xml");
	compare("abc");
	ck_assert(has("b/web.xml", XML("1")));
	edit("c/web.xml", XML("2"));
	compare("abc");
	ck_assert(has("b/web.xml", XML("2")) && has("b/.state/web.old", XML("1")));
}
END_TEST

START_TEST(a_file_that_was_copied_to_a_new_host_replaces_nothing)
{
	ck_assert(put("ab", "web", XML("new")) == 0 && mkdir("c", 0700) == 0);
	edit("c/web.xml", XML("stale"));
	compare("cab");
	ck_assert(has("a/web.xml", XML("new")) && has("c/web.xml", XML("new")));
}
END_TEST

START_TEST(a_change_outlives_a_power_cut_and_a_clock_that_is_ahead_bars_none)
{
	ck_assert_int_eq(put("ab", "web", XML("1")), 0);
	edit("b/.state/web.new",
	     "{\"name\":\"web\",\"version\":99999999999999,\"xml\":\"" XML("2") "\"}");
	compare("b");
	ck_assert(has("b/web.xml", XML("2")));
	ck_assert_int_eq(put("ab", "web", XML("3")), 0);
	ck_assert(has("b/web.xml", XML("3")));
}
END_TEST

START_TEST(what_cannot_be_stored_is_not_confirmed)
{
	ck_assert_int_eq(put("ab", "../web", XML("1")), -EINVAL);
	ck_assert_int_eq(put("ab", "web", ""), -EINVAL);
	ck_assert_int_eq(put("ab", "web", XML("\xff")), -EINVAL);
	compare("ab");
	ck_assert_int_lt(access("a", F_OK), 0);
	edit("b", "no folder");
	ck_assert_int_eq(put("ab", "web", XML("1")), 1);
	ck_assert_int_eq(put("ba", "web", XML("2")), -EIO);
	ck_assert(has("a/web.xml", XML("1")));
}
END_TEST

START_TEST(more_than_a_message_holds_goes_in_several)
{
	static char xml[VRMS_STORE_XML_BYTES];
	char name[16];

	snprintf(xml, sizeof(xml), XML("%200000s"), "x");
	for (int i = 0, count = 0; count < 2; i++) {
		snprintf(name, sizeof(name), "%d", i);
		if (vrms_store_part_of(name) == 0) {
			ck_assert_int_eq(put("a", name, xml), 0);
			count++;
		}
	}
	compare("ba");
}
END_TEST

UNIT_MAIN("cli_definitions_sync", a_host_that_was_away_gets_changes_and_removals,
	  an_edit_by_hand_spreads_unless_it_is_broken,
	  a_file_that_was_copied_to_a_new_host_replaces_nothing,
	  a_change_outlives_a_power_cut_and_a_clock_that_is_ahead_bars_none,
	  what_cannot_be_stored_is_not_confirmed, more_than_a_message_holds_goes_in_several)
