/* Both ends of a relay's connection, on a pair of sockets.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "quorum/api/relay.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/field.h"
#include "common/file.h"
#include "common/fork.h"
#include "common/remote_hosts.h"
#include "quorum/api/ipc.h"
#include "tests/unit/unit.h"

enum { WAIT_MS = 120000, KEY_BYTES = 4096, NOT_ASKED = 0, ASKED = 1 };

static int asked;

static json_t *echo(const json_t *request, struct vrms_error *error)
{
	asked = ASKED;
	if (vrms_field_is(request, "text", "die")) {
		_exit(ASKED);
	}
	if (vrms_field_is(request, "text", "refuse")) {
		vrms_error_set(error, -EPERM, "not today");
		return NULL;
	}
	return json_deep_copy(request);
}

/* The keys are binary, and differ only in their last byte. */
static void write_key(char path[64], char last)
{
	char key[KEY_BYTES] = {[KEY_BYTES - 1] = last};

	snprintf(path, 64, "test_relay.%d.%c", (int)getpid(), last);
	ck_assert_int_eq(vrms_file_write(path, key, sizeof(key), 0600, NULL), 0);
}

struct outcome {
	int rc, asked;
	json_t *reply;
	struct vrms_error error;
};

/* Asks a server that is node4 and has the key 'a' for root and 'o' for others.  The request always
 * claims to be root's. */
static struct outcome ask_as(bool is_root, char key, const char *to, const char *text)
{
	json_auto_t *request = json_pack("{s:s, s:s, s:b}", "to", to, "text", text, "root", 1);
	struct outcome outcome = {0};
	char server_key[64], other_key[64], client_key[64];
	const struct vrms_relay_keys server = {server_key, other_key},
				     client = {client_key, client_key};
	int fds[2];

	write_key(server_key, 'a');
	write_key(other_key, 'o');
	write_key(client_key, key);
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	pid_t pid = vrms_fork(0, NULL, NULL);

	if (pid == 0) {
		close(fds[0]);
		(void)!vrms_relay_answer(fds[1], &server, "node4", echo, NULL);
		_exit(asked);
	}
	close(fds[1]);
	outcome.rc = vrms_relay_ask(fds[0], &client, is_root, request, WAIT_MS, &outcome.reply,
				    &outcome.error);
	close(fds[0]);
	outcome.asked = vrms_fork_wait(pid, VRMS_FORK_NO_LIMIT);
	unlink(server_key);
	unlink(other_key);
	unlink(client_key);
	return outcome;
}

static struct outcome ask(char key, const char *to, const char *text)
{
	return ask_as(true, key, to, text);
}

static char *long_text(size_t bytes)
{
	return memset(calloc(bytes + 1, 1), 'x', bytes);
}

START_TEST(a_long_request_and_its_reply_arrive_whole)
{
	char *text VRMS_CLEANUP(vrms_freep) = long_text(400000);
	struct outcome outcome = ask('a', "NODE4", text);

	ck_assert_msg(outcome.rc == 0, "%s", outcome.error.text);
	ck_assert(vrms_field_is(outcome.reply, "text", text));
	json_decref(outcome.reply);
}
END_TEST

START_TEST(a_host_with_another_key_is_not_heard)
{
	struct outcome outcome = ask('b', "node4", "hello");

	ck_assert_int_eq(outcome.rc, -ENOTCONN);
	ck_assert_int_eq(outcome.asked, NOT_ASKED);
	ck_assert_ptr_nonnull(strstr(outcome.error.text, "the same on both hosts"));
}
END_TEST

START_TEST(only_roots_key_makes_a_request_roots)
{
	struct outcome root = ask_as(true, 'a', "node4", "hello");
	struct outcome other = ask_as(false, 'o', "node4", "hello");
	struct outcome posing = ask_as(true, 'o', "node4", "hello");

	ck_assert(json_is_true(json_object_get(root.reply, "root")));
	ck_assert(json_is_false(json_object_get(other.reply, "root")));
	ck_assert_int_eq(posing.rc, -ENOTCONN);
	ck_assert_int_eq(posing.asked, NOT_ASKED);
	json_decref(root.reply);
	json_decref(other.reply);
}
END_TEST

START_TEST(a_request_for_another_host_is_not_carried_out)
{
	static const char *const others[] = {"node5", ""};

	for (size_t i = 0; i < VRMS_COUNT_OF(others); i++) {
		struct outcome outcome = ask('a', others[i], "hello");

		ck_assert_int_eq(outcome.rc, -EREMOTEIO);
		ck_assert_int_eq(outcome.asked, NOT_ASKED);
		ck_assert_str_eq(outcome.error.text, "its address leads to node4");
	}
}
END_TEST

START_TEST(a_request_that_is_too_long_is_not_carried_out)
{
	char *text VRMS_CLEANUP(vrms_freep) = long_text(VRMS_IPC_BYTES_MAX);
	struct outcome outcome = ask('a', "node4", text);

	ck_assert_int_eq(outcome.rc, -ECONNRESET);
	ck_assert_int_eq(outcome.asked, NOT_ASKED);
}
END_TEST

/* Only after a refusal may the caller send the request to another host. */
START_TEST(a_refusal_differs_from_a_server_that_dies)
{
	struct outcome refused = ask('a', "node4", "refuse"), died = ask('a', "node4", "die");

	ck_assert_int_eq(refused.rc, -EREMOTEIO);
	ck_assert_str_eq(refused.error.text, "not today");
	ck_assert_int_eq(died.rc, -ECONNRESET);
}
END_TEST

START_TEST(a_frozen_host_is_given_up_at_the_time_limit)
{
	json_auto_t *request = json_object(), *reply = NULL;
	struct vrms_error error;
	char key[64];
	int fds[2];

	write_key(key, 'a');
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	ck_assert_int_eq(vrms_relay_ask(fds[0], &(struct vrms_relay_keys){key, key}, true, request,
					100, &reply, &error),
			 -ENOTCONN);
	ck_assert_str_eq(error.text, "the host has not answered in time");
	unlink(key);
}
END_TEST

/* The hashes of "a" and "fo" are among the published test vectors of FNV-1a. */
START_TEST(the_id_of_a_remote_host_never_changes)
{
	ck_assert_uint_eq(vrms_remote_id("A"), 0xe40c292c);
	ck_assert_uint_eq(vrms_remote_id("fo"), 0x6222e842 | 1U << 31);
}
END_TEST

UNIT_MAIN("quorum_relay", a_long_request_and_its_reply_arrive_whole,
	  a_host_with_another_key_is_not_heard, only_roots_key_makes_a_request_roots,
	  a_request_for_another_host_is_not_carried_out,
	  a_request_that_is_too_long_is_not_carried_out, a_refusal_differs_from_a_server_that_dies,
	  a_frozen_host_is_given_up_at_the_time_limit, the_id_of_a_remote_host_never_changes)
