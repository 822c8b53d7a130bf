/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/gather.h"

#include <errno.h>

#include "cluster/gather_relay.h"
#include "common/alloc.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/host.h"
#include "common/remote_hosts.h"
#include "common/utf8.h"
#include "quorum/api/gather.h"
#include "quorum/api/ipc.h"

enum { PAUSE_MS_MIN = 2, PAUSE_MS_MAX = 500, OUTPUT_BYTES_MAX = 1 << 30, SSH_FAILED = 255 };

/* ---- without vrmsd */

static const char *own_program;

/* vrms need not be installed or in PATH, and an upgrade may have replaced its file. */
void vrms_gather_use_own_program(void)
{
	own_program = "/proc/self/exe";
}

/* Corosync's node list may have the host's name without its domain: corosync.conf(5), "name". */
static bool is_this_host(const char *host, const char *own)
{
	size_t length = strlen(host);

	return strncasecmp(host, own, length) == 0 && (own[length] == '\0' || own[length] == '.');
}

static int explain_no_answer(const struct vrms_question *question,
			     const struct vrms_child_result *result, struct vrms_error *why)
{
	if (question->route == VRMS_VIA_SSH) {
		return vrms_error_set(why, result->exit_code == SSH_FAILED ? -EHOSTUNREACH : -EIO,
				      "\"ssh root@%s vrms\" has to work without a password: %s",
				      question->host, vrms_child_last_line(result->errors));
	}
	if (question->route == VRMS_VIA_SYSTEMD) {
		return vrms_error_set(why, -EIO, "%s", result->errors);
	}
	return vrms_error_set(why, -EPROTO, "\"vrms answer %s\" has ended without an answer",
			      question->name);
}

/* Runs a command that leads to "vrms answer", and takes its output as the host's reply. */
static struct vrms_reply *ask_program(const struct vrms_question *question, const char *host,
				      struct vrms_child_spec spec, struct vrms_replies *replies)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char *input VRMS_CLEANUP(vrms_freep) = json_dumps(question->arguments, JSON_COMPACT);
	struct vrms_error why;

	spec.input = question->arguments != NULL ? input : "{}";
	spec.timeout_ms = question->timeout_ms;
	int rc = vrms_child_run(&spec, &result, &why);

	if (spec.dies_with_parent && result.errors != NULL) {
		fputs(result.errors, stderr);
	}
	if (rc < 0) {
		return vrms_replies_fail(replies, host, rc, why.text);
	}
	/* Over ssh, the login scripts of root may print lines before the answer. */
	json_auto_t *body = json_loads(vrms_child_last_line(result.output), 0, NULL);

	if (!json_is_object(body)) {
		rc = explain_no_answer(question, &result, &why);
		return vrms_replies_fail(replies, host, rc, why.text);
	}
	return vrms_replies_unpack(replies, host, question->name, body);
}

struct vrms_format vrms_gather_ssh_line(void)
{
	return vrms_format("exec %s \"$@\"", vrms_getenv("VRMS_SSH", VRMS_GATHER_SSH));
}

static void ask_over_ssh(const struct vrms_question *question, struct vrms_replies *replies)
{
	const struct vrms_format line = vrms_gather_ssh_line();
	char *command VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("vrms answer %s", question->name);
	const struct vrms_child_spec spec = {
	    .argv = VRMS_ARGV("sh", "-c", line.text, "sh", question->host, command)};
	struct vrms_reply *reply = ask_program(question, question->host, spec, replies);

	reply->is_self = false;
	if (reply->is_too_old) {
		reply->failure = VRMS_GATHER_TOO_OLD;
	}
}

static struct vrms_reply *ask_child(const struct vrms_question *question,
				    struct vrms_replies *replies)
{
	const struct vrms_child_spec unconfined = {
	    .argv = VRMS_ARGV(VRMS_UNCONFINED_VRMS, "answer", question->name)};
	const struct vrms_child_spec plain = {.argv = VRMS_ARGV("vrms", "answer", question->name),
					      .program = own_program,
					      .output_max = OUTPUT_BYTES_MAX,
					      .dies_with_parent =
						  question->route != VRMS_VIA_CHILD};
	struct vrms_reply *reply =
	    ask_program(question, question->host ?: vrms_own_name(question->cib),
			question->route == VRMS_VIA_SYSTEMD ? unconfined : plain, replies);

	reply->is_self = reply->is_direct = true;
	return reply;
}

static void call_here(const struct vrms_question *question, bool has_vrmsd_failed,
		      struct vrms_replies *replies)
{
	json_auto_t *arguments = json_copy((json_t *)question->arguments) ?: json_object();

	if (has_vrmsd_failed) {
		vrms_field_set_bool(arguments, "no_daemon", true);
	}
	json_auto_t *body = vrms_reply_make(question->name, question->answer_here, arguments);
	const char *host = question->host ?: vrms_replies_find(replies, NULL)->host;
	struct vrms_reply *reply =
	    vrms_replies_unpack(replies, host ?: vrms_own_name(question->cib), question->name,
				body);

	reply->is_self = reply->is_direct = true;
}

static void set_alone(struct vrms_replies *replies, int rc, const char *why)
{
	replies->alone = vrms_replies_text(replies, why);
	replies->is_late = rc == -ETIMEDOUT;
	replies->is_busy = rc == -EBUSY || strstr(why, VRMS_GATHER_BUSY) != NULL;
}

/* Answers for this host alone.  `why` is the reason why vrmsd has not taken the request. */
static void gather_alone(const struct vrms_question *question, struct vrms_error *why,
			 struct vrms_replies *replies)
{
	const char *host = question->host;

	if (host != NULL && !is_this_host(host, vrms_own_name(NULL)) &&
	    !is_this_host(host, vrms_host_name())) {
		vrms_error_wrap(why, -EREMOTEIO, "the host cannot be asked");
		vrms_replies_fail(replies, host, -EREMOTEIO, why->text);
		return;
	}
	struct vrms_reply *reply = ask_child(question, replies);

	set_alone(replies, 0, why->text);
	/* Only vrmsd can answer such a question, so its absence is the error. */
	if (reply->answer == NULL && reply->is_too_old) {
		reply->failure = replies->alone;
	}
}

/* ---- through vrmsd */

/* Polls vrmsd for the answers to a request; vrmsd enforces the time limit.  Each pause is a
 * sixteenth of the wait so far, which costs little time and little processor. */
static int collect(json_t *id, json_t *hosts, struct vrms_error *error)
{
	int64_t began_ms = vrms_now_ms();

	for (;;) {
		json_auto_t *reply = NULL;
		int rc = vrms_ipc_ask(json_pack("{s:s, s:O}", "command", "gathered", "id", id),
				      &reply, error);
		int64_t pause_ms = PAUSE_MS_MIN + (vrms_now_ms() - began_ms) / 16;

		if (rc == -ECONNREFUSED) {
			return vrms_error_set(error, -ECONNRESET, "vrmsd ended before the answer");
		}
		if (rc < 0) {
			return rc;
		}
		json_object_update(hosts, json_object_get(reply, "hosts"));
		if (!json_is_false(json_object_get(reply, "done"))) {
			return 0;
		}
		if (json_object_size(json_object_get(reply, "hosts")) == 0) {
			vrms_sleep_ms(pause_ms < PAUSE_MS_MAX ? pause_ms : PAUSE_MS_MAX);
		}
	}
}

/* Has vrmsd send the request to its group, which is the ring, or on a remote host that host alone.
 * Returns 0 with the id, 1 with the reason why vrmsd does not carry it, or a negative errno. */
static int begin(json_t *request, json_t **ret_id, struct vrms_error *why)
{
	json_auto_t *reply = NULL;
	int rc = vrms_ipc_ask(json_incref(request), &reply, why);

	if (rc == -EREMOTEIO && strcmp(why->text, "no such command") == 0) {
		vrms_error_set(why, rc, "this host's vrmsd is older than this command");
		return 1;
	}
	if (rc < 0) {
		return rc == -ECONNREFUSED ? 1 : rc;
	}
	if (vrms_field_has(reply, "alone")) {
		vrms_error_set(why, -ENOTCONN, "%s", vrms_field_text(reply, "alone"));
		return 1;
	}
	*ret_id = json_incref(json_object_get(reply, "id"));
	return 0;
}

static bool asks_own_group(const json_t *hosts, const char *host, bool asks_remotes)
{
	if (vrms_remote_is_this_host()) {
		return host == NULL ? asks_remotes : strcasecmp(host, vrms_remote_own_name()) == 0;
	}
	return host == NULL || !vrms_field_true(vrms_remote_find(hosts, host), "remote");
}

static int ask_vrmsd(const struct vrms_question *question, struct vrms_replies *replies,
		     struct vrms_error *error)
{
	const char *host = question->host;
	bool asks_remotes = question->route != VRMS_VIA_RING;
	json_auto_t *given = json_incref((json_t *)question->arguments) ?: json_object();
	json_auto_t *hosts = vrms_remote_hosts(), *id = NULL;
	json_auto_t *answers = json_object();
	struct vrms_error why = {""};

	if (json_dumpb(given, NULL, 0, JSON_COMPACT) > VRMS_GATHER_BYTES_MAX) {
		return vrms_error_set(error, -E2BIG,
				      "a request through vrmsd may have %d KiB at most",
				      VRMS_GATHER_BYTES_MAX / 1024);
	}
	if (host != NULL && !vrms_utf8_is(host)) {
		return vrms_error_set(error, -EINVAL, "the host's name is not UTF-8");
	}
	json_auto_t *request = json_pack("{s:s, s:s, s:O, s:s*, s:I}", "command", "gather",
					 "question", question->name, "arguments", given, "host",
					 host, "timeout_ms", (json_int_t)question->timeout_ms);
	int rc = asks_own_group(hosts, host, asks_remotes) ? begin(request, &id, &why) : 0;

	if (rc < 0) {
		return vrms_error_set(error, rc, "%s", why.text);
	}
	if (rc == 1) {
		gather_alone(question, &why, replies);
		return 0;
	}
	struct vrms_gather_calls *calls =
	    host != NULL && id != NULL ? NULL
				       : vrms_gather_calls_begin(hosts, request, asks_remotes);

	rc = id == NULL ? 0 : collect(id, answers, error);
	vrms_gather_calls_end(calls, answers);
	if (rc < 0) {
		return rc;
	}
	if (host != NULL) {
		vrms_replies_fail(replies, host, -EREMOTEIO, "no answer");
	}
	VRMS_EACH_MEMBER (name, body, answers) {
		vrms_replies_unpack(replies, vrms_node_name(question->cib, name), question->name,
				    body);
	}
	return 0;
}

static void ask_vrmsd_or_here(const struct vrms_question *question, struct vrms_replies *replies)
{
	struct vrms_error why;
	int rc = ask_vrmsd(question, replies, &why);
	const struct vrms_reply *own = vrms_replies_find(replies, NULL);

	if (rc < 0) {
		set_alone(replies, rc, why.text);
	}
	/* While the ring is broken, vrmsd does not deliver even this host's answer. */
	if (replies->count == 0 ||
	    (own->is_self && own->answer == NULL && !question->keeps_own_failure)) {
		call_here(question, rc < 0, replies);
	}
}

int vrms_gather(const struct vrms_question *question, struct vrms_replies *replies,
		struct vrms_error *error)
{
	if (question->route == VRMS_VIA_SSH) {
		ask_over_ssh(question, replies);
	} else if (question->route == VRMS_VIA_CHILD || question->route == VRMS_VIA_SYSTEMD) {
		ask_child(question, replies);
	} else if (question->route == VRMS_VIA_CALL) {
		call_here(question, false, replies);
	} else if (question->answer_here != NULL) {
		ask_vrmsd_or_here(question, replies);
	} else {
		return ask_vrmsd(question, replies, error);
	}
	return 0;
}

int vrms_gather_for_relay(const json_t *request, json_t **ret_hosts, struct vrms_error *error)
{
	json_auto_t *id = NULL, *answers = json_object();
	int rc = begin((json_t *)request, &id, error);

	if (rc != 0) {
		return rc < 0 ? rc : -ENOTCONN;
	}
	/* A refusal would make the client send the request again, to another host of the ring. */
	if (collect(id, answers, error) < 0) {
		json_object_set_new(answers, vrms_own_name(NULL),
				    json_pack("{s:s}", "error", error->text));
	}
	*ret_hosts = VRMS_TAKE(answers);
	return 0;
}

int vrms_gather_one(const struct vrms_question *question, json_t **ret_answer,
		    struct vrms_error *error)
{
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};
	int rc = vrms_gather(question, &replies, error);
	const struct vrms_reply *reply = vrms_replies_find(&replies, question->host);

	if (ret_answer != NULL) {
		*ret_answer = json_incref(reply->answer);
	}
	if (rc < 0) {
		return rc;
	}
	return vrms_reply_check(reply, error);
}
