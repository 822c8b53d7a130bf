/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Three hosts are three folders; the ring is a loop over those that are there. */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster/definitions_change.h"
#include "cluster/definitions_store.h"
#include "common/field.h"
#include "common/file.h"
#include "quorum/api/gather.h"
#include "tests/unit/unit.h"

#define XML(title) "<domain><name>web</name><title>" title "</title></domain>"

static char top[] = "/dev/shm/vrms-spread.XXXXXX";
static const char *members;        /* a letter each; the first asks */
static const char *deaf = "";      /* these members do not answer */
static struct vrms_stamp recorded; /* in the CIB */
static struct vrms_error error;

/* Another command's change, which comes just before the answer with this number. */
static void (*interfere)(void);
static int answers_until_interference;

static int ask(const json_t *arguments, const char *host, struct vrms_replies *replies,
	       struct vrms_error *why)
{
	ck_assert_uint_le(json_dumpb(arguments, NULL, 0, JSON_COMPACT), VRMS_GATHER_BYTES_MAX);
	for (const char *at = members; *at != '\0'; at++) {
		const char name[] = {*at, '\0'};
		json_t *answer = NULL;

		if (host == NULL || host[0] == *at) {
			if (--answers_until_interference == 0) {
				interfere();
			}
			int rc = strchr(deaf, *at) != NULL
				     ? vrms_error_set(why, -EIO, "no vrmsd")
				     : vrms_sync_answer(&(struct vrms_sync){name, name}, arguments,
							&answer, why);

			ck_assert_uint_le(json_dumpb(answer, NULL, 0, JSON_COMPACT),
					  VRMS_GATHER_BYTES_MAX);
			json_auto_t *body =
			    json_pack("{s:o*, s:s*, s:b}", "answer", answer, "error",
				      rc < 0 ? why->text : NULL, "self", at == members);

			vrms_replies_unpack(replies, name, "definitions", body);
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
	return (struct vrms_sync){folder, folder, ask};
}

#define DEFINITION(variable, ...)                                                            \
	struct vrms_shared_definition variable VRMS_CLEANUP(vrms_shared_definition_done) = { \
	    __VA_ARGS__}

static int settle(const char *ring, struct vrms_shared_definition *definition)
{
	struct vrms_sync spread = among(ring);

	definition->recorded = recorded;
	return vrms_shared_definition_settle(&spread, definition, &error);
}

static int change(const char *ring, struct vrms_shared_definition *definition, const char *xml)
{
	struct vrms_sync spread = among(ring);

	return vrms_shared_definition_send(&spread, definition, xml, &error);
}

static int put(const char *ring, const char *name, const char *xml)
{
	DEFINITION(definition, name);
	int rc = settle(ring, &definition);

	return rc < 0 ? rc : change(ring, &definition, xml);
}

/* Does what "vrms compare-definitions" does. */
static void compare(const char *ring)
{
	struct vrms_sync spread = among(ring);
	json_auto_t *edited = json_object();

	ck_assert_int_eq(vrms_sync_compare(&spread, true, edited, &error), (int)strlen(ring) - 1);
	VRMS_EACH_MEMBER (name, unused, edited) {
		DEFINITION(definition, name);

		ck_assert_int_eq(settle(ring, &definition), 0);
	}
}

static bool has(const char *path, const char *xml)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	return vrms_file_read(path, 1 << 20, &text, NULL, &error) == 0 && strcmp(text, xml) == 0;
}

static bool all_have(const char *xml)
{
	return has("a/web.xml", xml) && has("b/web.xml", xml) && has("c/web.xml", xml);
}

/* Tells whether the host has set exactly this XML aside, or with NULL nothing. */
static bool has_conflict(const char *host, const char *xml)
{
	json_auto_t *paths = vrms_store_conflicts(host, "web");

	return json_array_size(paths) == (xml != NULL) &&
	       (xml == NULL || has(json_string_value(json_array_get(paths, 0)), xml));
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

/* The store's next flush takes so long that an editor writes this file meanwhile. */
static const char *written_meanwhile;

int fsync(int fd)
{
	const char *path = VRMS_TAKE(written_meanwhile);

	if (path != NULL) {
		edit(path, XML("2"));
	}
	return fdatasync(fd);
}

START_TEST(a_missing_file_is_not_restored_over_the_one_that_an_editor_writes)
{
	ck_assert(put("abc", "web", XML("1")) == 0 && unlink("b/web.xml") == 0);
	written_meanwhile = "b/web.xml";
	compare("abc");
	ck_assert(written_meanwhile == NULL && all_have(XML("2")));
}
END_TEST

START_TEST(a_file_that_was_copied_to_a_new_host_replaces_nothing)
{
	ck_assert(put("ab", "web", XML("new")) == 0 && mkdir("c", 0700) == 0);
	edit("c/web.xml", XML("stale"));
	compare("cab");
	ck_assert(has("a/web.xml", XML("new")) && has("c/web.xml", XML("new")));
	ck_assert(has_conflict("c", XML("stale")));
}
END_TEST

/* Host c hears of the first change in one round, and misses it in the other. */
START_TEST(of_two_changes_at_once_the_second_is_refused_and_undoes_nothing)
{
	for (const char *const *ring = (const char *[]){"abc", "ab", NULL}; *ring != NULL; ring++) {
		DEFINITION(first, "web");
		DEFINITION(second, "web");

		ck_assert(settle("abc", &first) == 0 && settle("bac", &second) == 0);
		ck_assert_int_eq(change(*ring, &first, XML("first")), 0);
		usleep(2000); /* The second change gets the greater number. */
		ck_assert_int_eq(change("bac", &second, XML("second")), -EAGAIN);
		ck_assert(all_have(XML("first")));
		compare("cab");
		ck_assert(all_have(XML("first")) && has_conflict("a", NULL));
		ck_assert_int_eq(put("abc", "web", XML("next round")), 0);
	}
}
END_TEST

/* The host c is remote, and gets its changes after the ring of a and b has taken them. */
static void pass_on_to_c(const json_t *change)
{
	json_auto_t *answer = NULL;

	ck_assert_int_eq(vrms_sync_answer(&(struct vrms_sync){"c", "c"}, change, &answer, &error),
			 0);
}

START_TEST(a_remote_host_gets_only_the_change_that_the_ring_has_taken)
{
	DEFINITION(first, "web");
	DEFINITION(second, "web");
	struct vrms_sync ring = among("ab");

	ring.pass_on = pass_on_to_c;
	ck_assert(settle("abc", &first) == 0 && settle("abc", &second) == 0);
	ck_assert_int_eq(change("ab", &first, XML("not passed on")), 0);
	usleep(2000); /* The second change gets the greater number. */
	ck_assert_int_eq(vrms_shared_definition_send(&ring, &second, XML("refused"), &error),
			 -EAGAIN);
	ck_assert_int_lt(access("c/web.xml", F_OK), 0);
	ck_assert_int_eq(vrms_shared_definition_send(&ring, &first, XML("taken"), &error), 0);
	ck_assert(all_have(XML("taken")));
}
END_TEST

START_TEST(an_edit_of_an_outdated_copy_is_a_conflict_until_it_becomes_the_current_version)
{
	ck_assert(put("abc", "web", XML("1")) == 0 && put("ab", "web", XML("2")) == 0);
	edit("c/web.xml", XML("1 by hand"));
	compare("cab");
	ck_assert(all_have(XML("2")) && has_conflict("c", XML("1 by hand")));
	ck_assert_int_eq(put("abc", "web", XML("1 by hand")), 0);
	ck_assert(has_conflict("c", NULL));
}
END_TEST

START_TEST(an_edit_is_taken_up_before_a_change_and_of_two_edits_none_is_lost)
{
	DEFINITION(web, "web");

	ck_assert_int_eq(put("abc", "web", XML("1")), 0);
	edit("b/web.xml", XML("on b"));
	ck_assert_int_eq(utimensat(AT_FDCWD, "b/web.xml", (struct timespec[]){{1}, {1}}, 0), 0);
	edit("c/web.xml", XML("on c"));
	ck_assert_int_eq(settle("abc", &web), 0);
	ck_assert_str_eq(vrms_field_text(web.record, "xml"), XML("on c"));
	ck_assert(all_have(XML("on c")) && has_conflict("b", XML("on b")));
	ck_assert_int_eq(json_array_size(json_object_get(web.conflicts, "b")), 1);
}
END_TEST

static int ask_and_edit_again(const json_t *arguments, const char *host,
			      struct vrms_replies *replies, struct vrms_error *why)
{
	if (vrms_field_true(arguments, "change")) {
		edit("c/web.xml", XML("second edit"));
	}
	return ask(arguments, host, replies, why);
}

START_TEST(a_file_may_be_edited_again_while_its_first_edit_is_taken_up)
{
	DEFINITION(web, "web");

	ck_assert_int_eq(put("abc", "web", XML("1")), 0);
	edit("c/web.xml", XML("first edit"));
	ck_assert_int_eq(vrms_shared_definition_settle(&(struct vrms_sync){"a", "a",
									   ask_and_edit_again},
						       &web, &error),
			 0);
	ck_assert(all_have(XML("second edit")) && has_conflict("c", NULL));
}
END_TEST

START_TEST(no_change_is_based_on_a_copy_that_may_be_outdated_unless_the_admin_says_so)
{
	DEFINITION(web, "web", .is_cib_unknown = true);

	ck_assert(put("abc", "web", XML("1")) == 0 && put("a", "web", XML("2")) == 0);
	edit("b/web.xml", XML("1 by hand"));
	deaf = "a";
	ck_assert_int_eq(settle("bac", &web), -ESTALE);
	recorded = vrms_record_read_copy("a/web.xml").taken;
	web.is_cib_unknown = false;
	ck_assert_int_eq(settle("bac", &web), -ESTALE);
	ck_assert(has("c/web.xml", XML("1")));
	web.gives_up_recorded = true;
	ck_assert_int_eq(settle("bac", &web), 0);
	deaf = "";
	compare("abc");
	ck_assert(all_have(XML("1 by hand")) && has_conflict("a", XML("2")));
}
END_TEST

/* The hosts number the file as version 1, and then get a CIB that records it as version 1000. */
static struct vrms_stamp restore_cib_on_new_hosts(void)
{
	ck_assert_int_eq(put("abc", "other", XML("")), 0);
	edit("a/web.xml", XML("1"));
	compare("abc");
	recorded = vrms_record_stamp_of(1000, XML("1"));
	return recorded;
}

static void check_edit_is_taken_up(struct vrms_stamp restored)
{
	edit("b/web.xml", XML("2"));
	compare("abc");
	ck_assert(all_have(XML("2")) && has_conflict("b", NULL));
	ck_assert_int_eq(vrms_definition_state_of(vrms_record_read_copy("c/web.xml"), restored),
			 VRMS_DEFINITION_CURRENT);
}

START_TEST(new_hosts_with_a_restored_cib_take_up_an_edit)
{
	check_edit_is_taken_up(restore_cib_on_new_hosts());
}
END_TEST

START_TEST(new_hosts_with_a_restored_cib_take_up_a_later_edit_before_pacemaker_runs)
{
	const struct vrms_stamp restored = restore_cib_on_new_hosts();
	DEFINITION(web, "web");

	ck_assert_int_eq(settle("abc", &web), 0);
	recorded = vrms_stamp_parse(NULL);
	check_edit_is_taken_up(restored);
}
END_TEST

START_TEST(records_of_the_first_releases_are_read_and_replaced_in_both_directions)
{
	ck_assert(put("a", "other", XML("")) == 0 && put("b", "other", XML("")) == 0);
	edit("a/.state/web.json", "{\"name\":\"web\",\"version\":7,\"xml\":\"" XML("7") "\"}");
	edit("b/.state/web.json", "{\"name\":\"web\",\"version\":5,\"xml\":\"" XML("5") "\"}");
	ck_assert_int_eq(put("ac", "web", XML("new")), 0);
	compare("bac");
	ck_assert(all_have(XML("new")) && has_conflict("b", NULL));
	edit("b/.state/web.new",
	     "{\"name\":\"web\",\"version\":99999999999999,\"xml\":\"" XML("old host") "\"}");
	compare("abc");
	ck_assert(all_have(XML("old host")) && has_conflict("a", NULL));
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

START_TEST(a_file_that_is_ahead_of_its_record_is_no_edit)
{
	ck_assert_int_eq(put("a", "web", XML("1")), 0);
	const struct vrms_stamp first = vrms_record_read_copy("a/web.xml").taken;

	edit("a/.state/web.new",
	     "{\"name\":\"web\",\"version\":99999999999999,\"xml\":\"" XML("2") "\"}");
	ck_assert_int_eq(vrms_stamp_compare(vrms_record_read_copy("a/web.xml").taken, first), 0);
	edit("a/web.xml", XML("by hand"));
	ck_assert_int_eq(vrms_stamp_compare(vrms_record_read_copy("a/web.xml").taken, first), 0);
	edit("a/web.xml", XML("2"));
	ck_assert_int_eq(vrms_definition_state_of(vrms_record_read_copy("a/web.xml"), first),
			 VRMS_DEFINITION_CURRENT);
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
	ck_assert_int_eq(put("ab", "web", XML("1")), 0);
	ck_assert_int_eq(put("ba", "web", XML("2")), -EIO);
	ck_assert(has("a/web.xml", XML("1")));
}
END_TEST

static void change_web(void)
{
	ck_assert_int_eq(put(members, "web", all_have(XML("1")) ? XML("2") : XML("1")), 0);
}

START_TEST(a_change_at_any_moment_of_a_comparison_does_not_fail_it)
{
	const struct timespec long_ago[2] = {{1}, {1}};

	ck_assert_int_eq(put("abc", "web", XML("1")), 0);
	interfere = change_web;
	for (int answer = 1; answer <= 6; answer++) { /* Three hosts answer two requests. */
		ck_assert_int_eq(utimensat(AT_FDCWD, "c/.state/lock", long_ago, 0), 0);
		answers_until_interference = answer;
		compare("abc");
		ck_assert(all_have(answer % 2 == 1 ? XML("2") : XML("1")));
		ck_assert_int_gt(vrms_store_confirmed_s("c"), 1);
	}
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
	  of_two_changes_at_once_the_second_is_refused_and_undoes_nothing,
	  a_missing_file_is_not_restored_over_the_one_that_an_editor_writes,
	  a_remote_host_gets_only_the_change_that_the_ring_has_taken,
	  an_edit_of_an_outdated_copy_is_a_conflict_until_it_becomes_the_current_version,
	  an_edit_is_taken_up_before_a_change_and_of_two_edits_none_is_lost,
	  a_file_may_be_edited_again_while_its_first_edit_is_taken_up,
	  no_change_is_based_on_a_copy_that_may_be_outdated_unless_the_admin_says_so,
	  new_hosts_with_a_restored_cib_take_up_an_edit,
	  new_hosts_with_a_restored_cib_take_up_a_later_edit_before_pacemaker_runs,
	  records_of_the_first_releases_are_read_and_replaced_in_both_directions,
	  a_change_outlives_a_power_cut_and_a_clock_that_is_ahead_bars_none,
	  a_change_at_any_moment_of_a_comparison_does_not_fail_it,
	  a_file_that_is_ahead_of_its_record_is_no_edit, what_cannot_be_stored_is_not_confirmed,
	  more_than_a_message_holds_goes_in_several)
