/* Three daemons on a wire that delivers at once.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "quorum/api/gather.h"

#include <errno.h>
#include <string.h>

#include "quorum/daemon/daemon_gather.h"
#include "tests/unit/unit.h"

enum { NODES = 3, ID = 100, USER = 1000 };

static struct node {
	struct vrms_gather *gather;
	struct vrms_gather_ticket ticket;
	int asked;
	bool by_root;
} nodes[NODES];
static const struct vrms_gather_host hosts[] = {{1, "a"}, {2, "b"}, {3, "c"}};

static int deliver(void *context, const char *message, struct vrms_error *error)
{
	(void)error;
	for (int i = 0; i < NODES; i++) {
		vrms_gather_take_message(nodes[i].gather,
					 hosts[(struct node *)context - nodes].node, message,
					 strlen(message));
	}
	return 0;
}

static void asked(void *context, const struct vrms_gather_request *question,
		  struct vrms_gather_ticket ticket)
{
	struct node *node = context;

	node->asked++;
	node->ticket = ticket;
	node->by_root = question->is_from_root;
}

static void form(const uint32_t *group, size_t count)
{
	for (int i = 0; i < NODES; i++) {
		if (nodes[i].gather == NULL) {
			nodes[i].gather =
			    vrms_gather_new(&(struct vrms_gather_port){&nodes[i], deliver, asked},
					    ID);
		}
		vrms_gather_take_group(nodes[i].gather, hosts[i].node, group, count);
	}
}

static int ask(int64_t uid, size_t first, size_t count)
{
	json_auto_t *arguments = json_object();
	int64_t id;

	if (nodes[0].gather == NULL) {
		form((uint32_t[]){1, 2, 3}, 3);
	}
	return vrms_gather_begin(nodes[0].gather,
				 &(struct vrms_gather_request){"q", arguments, uid == 0, 1000}, uid,
				 hosts + first, count, &id, NULL);
}

static void reply(int node, int bytes)
{
	vrms_gather_reply(nodes[node].gather, nodes[node].ticket,
			  json_pack("{s:o}", "v", json_sprintf("%*s", bytes, "")), NULL);
}

static void expect(const char *part)
{
	json_auto_t *got = vrms_gather_collect(nodes[0].gather, ID, 0);
	char *text VRMS_CLEANUP(vrms_freep) = json_dumps(got, JSON_COMPACT);

	ck_assert_ptr_nonnull(text);
	for (char *at = text; (at = strchr(at, '"')) != NULL;) {
		*at = '\'';
	}
	ck_assert_msg(strstr(text, part) != NULL, "%.300s", text);
}

START_TEST(each_host_answers_leaves_or_is_late)
{
	ck_assert_int_eq(ask(0, 0, 3), 0);
	ck_assert(nodes[2].by_root);
	reply(0, 0);
	expect("{'hosts':{'a':{'answer':{'v':''},'self':true}},'done':false}");
	form((uint32_t[]){1, 3}, 2);
	expect("{'hosts':{'b':{'error':'its vrmsd left before it answered'}},'done':false}");
	vrms_gather_tick(nodes[0].gather, 1000);
	reply(2, 0);
	expect("{'hosts':{'c':{'error':'the host has not answered in time'}},'done':true}");
	ck_assert_ptr_null(vrms_gather_collect(nodes[0].gather, ID, 0));
}
END_TEST

START_TEST(only_the_named_host_is_asked_and_heard)
{
	ck_assert_int_eq(ask(0, 1, 1), 0);
	ck_assert_int_eq(nodes[0].asked + nodes[2].asked, 0);
	nodes[2].ticket = nodes[1].ticket;
	reply(2, 0);
	expect("{'hosts':{},'done':false}");
	reply(1, 1);
	reply(1, 2);
	ck_assert_ptr_null(vrms_gather_collect(nodes[0].gather, ID, USER));
	expect("{'b':{'answer':{'v':' '}}}");
}
END_TEST

START_TEST(a_node_with_two_processes_is_not_believed)
{
	const char *question = "{\"ask\":\"q\",\"id\":1,\"to\":0,\"timeout_ms\":5}\n{}";

	form((uint32_t[]){1, 2, 2, 3}, 4);
	deliver(&nodes[1], question, NULL);
	ck_assert_int_eq(nodes[0].asked, 0);
	ck_assert_int_eq(ask(0, 1, 1), 0);
	ck_assert_int_eq(nodes[1].asked, 0);
	expect("a second process");
	deliver(&nodes[2], question, NULL);
	ck_assert_int_eq(nodes[0].asked, 1);
}
END_TEST

START_TEST(damaged_messages_ask_and_answer_nothing)
{
	static const char *const messages[] = {
	    "",
	    "[]\n{}",
	    "{\"ask\":1,\"id\":1,\"to\":0,\"timeout_ms\":5}\n{}",
	    "{\"ask\":\"q\",\"id\":1,\"to\":0,\"timeout_ms\":5}\n[]",
	    "{\"ask\":\"q\",\"id\":1,\"to\":0,\"timeout_ms\":9223372036854775807}\n{}",
	    "{\"id\":100,\"to\":0}\n{\"answer\":{}}",
	    "{\"id\":100,\"to\":1}\n{\"answer\":{},\"self\":true}",
	};

	ck_assert_int_eq(ask(0, 1, 1), 0);
	for (size_t i = 0; i < VRMS_COUNT_OF(messages); i++) {
		deliver(&nodes[1], messages[i], NULL);
	}
	ck_assert_int_eq(nodes[0].asked, 0);
	expect("the answer cannot be read");
}
END_TEST

START_TEST(large_answers_come_one_by_one_and_larger_ones_as_errors)
{
	ck_assert_int_eq(ask(0, 0, 3), 0);
	reply(0, VRMS_GATHER_BYTES_MAX - 8);
	reply(1, VRMS_GATHER_BYTES_MAX - 8);
	expect("'self':true}},'done':false");
	expect("{'b':{'answer'");
	reply(2, VRMS_GATHER_BYTES_MAX);
	expect("more than vrmsd carries");
}
END_TEST

START_TEST(other_users_leave_room_for_root_and_are_forgotten)
{
	for (int i = 0; i < VRMS_GATHER_REQUESTS_MAX / 2; i++) {
		ck_assert_int_eq(ask(USER, 0, 3), 0);
	}
	ck_assert(!nodes[1].by_root);
	ck_assert_int_eq(ask(USER, 0, 3), -EBUSY);
	ck_assert_int_eq(ask(0, 0, 3), 0);
	vrms_gather_tick(nodes[0].gather, VRMS_GATHER_LEASE_MS + 1);
	ck_assert_int_eq(ask(USER, 0, 3), 0);
}
END_TEST

START_TEST(a_request_is_checked_before_it_travels)
{
	struct vrms_daemon vrmsd = {0};
	json_auto_t *request = json_pack("{s:s, s:{}, s:i, s:i}", "question", "facts", "arguments",
					 "timeout_ms", 1, "uid", 0);
	json_auto_t *alone = vrms_daemon_gather_begin(&vrmsd, request);
	const char *key;
	json_t *value;

	ck_assert_ptr_nonnull(json_object_get(alone, "alone"));
	json_object_foreach(request, key, value)
	{
		json_auto_t *wrong = json_copy(request);

		json_object_set_new(wrong, key, json_string("--help"));
		json_auto_t *refusal = vrms_daemon_gather_begin(&vrmsd, wrong);

		ck_assert_msg(json_is_false(json_object_get(refusal, "ok")), "%s", key);
	}
}
END_TEST

UNIT_MAIN("quorum_gather", each_host_answers_leaves_or_is_late,
	  only_the_named_host_is_asked_and_heard, a_node_with_two_processes_is_not_believed,
	  damaged_messages_ask_and_answer_nothing,
	  large_answers_come_one_by_one_and_larger_ones_as_errors,
	  other_users_leave_room_for_root_and_are_forgotten, a_request_is_checked_before_it_travels)
