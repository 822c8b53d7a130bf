/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/gather.h"

#include <errno.h>

#include "cluster/gather_relay.h"
#include "common/alloc.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/host.h"
#include "common/nodelist.h"
#include "common/remote_hosts.h"
#include "common/utf8.h"
#include "quorum/api/gather.h"
#include "quorum/api/ipc.h"

enum { NAME_BYTES = 256, PAUSE_MS_MIN = 3, PAUSE_MS_MAX = 500, OUTPUT_BYTES_MAX = 1 << 30 };

const char *vrms_gather_own_name(void)
{
	static char own[NAME_BYTES];
	char *name VRMS_CLEANUP(vrms_freep) = NULL;
	cmap_handle_t map;
	uint32_t position;

	if (vrms_remote_is_this_host()) {
		return vrms_remote_own_name();
	}
	if (cmap_initialize(&map) == CS_OK) {
		if (cmap_get_uint32(map, "nodelist.local_node_pos", &position) == CS_OK) {
			name = vrms_nodelist_name(map, position);
		}
		cmap_finalize(map);
	}
	snprintf(own, sizeof(own), "%s", name != NULL ? name : vrms_host_name());
	return own;
}

/* Corosync's node list may have the host's name without its domain: corosync.conf(5), "name". */
static bool is_this_host(const char *host, const char *own)
{
	size_t length = strlen(host);

	return strncasecmp(host, own, length) == 0 && (own[length] == '\0' || own[length] == '.');
}

int vrms_gather_run_answer(const char *question, const json_t *arguments, int64_t timeout_ms,
			   bool is_attached, json_t **ret_body, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char *input VRMS_CLEANUP(vrms_freep) = json_dumps(arguments, JSON_COMPACT);
	/* The program need not be installed or in PATH, and an upgrade may have replaced its file.
	 */
	const char *const argv[] = {"vrms", "answer", question, NULL};
	const struct vrms_child_spec spec = {.argv = argv,
					     .program = "/proc/self/exe",
					     .input = input,
					     .timeout_ms = timeout_ms,
					     .output_max = OUTPUT_BYTES_MAX,
					     .dies_with_parent = is_attached};
	int rc = vrms_child_run(&spec, &result, error);

	if (is_attached && result.errors != NULL) {
		fputs(result.errors, stderr);
	}
	if (rc < 0) {
		return rc;
	}
	json_auto_t *body = json_loads(result.output, 0, NULL);

	if (!json_is_object(body)) {
		return vrms_error_set(error, -EPROTO,
				      "\"vrms answer %s\" has ended without an answer", question);
	}
	*ret_body = VRMS_TAKE(body);
	return 0;
}

/* Answers for this host alone.  `why` is the reason why vrmsd does not carry the request. */
static json_t *gather_alone(const char *question, const json_t *arguments, const char *host,
			    int64_t timeout_ms, const char *why)
{
	struct vrms_error error;
	json_t *body = NULL;
	const char *own = vrms_gather_own_name();

	if (host != NULL && !is_this_host(host, own) && !is_this_host(host, vrms_host_name())) {
		return json_pack("{s:{s:s+}}", host, "error", "the host cannot be asked: ", why);
	}
	if (vrms_gather_run_answer(question, arguments, timeout_ms, true, &body, &error) < 0) {
		body = json_pack("{s:s}", "error", error.text);
	}
	/* Only vrmsd can answer such a question, so its absence is the error. */
	if (vrms_field_is(body, "error", VRMS_GATHER_UNKNOWN_QUESTION)) {
		vrms_field_set_text(body, "error", why);
	}
	json_object_set_new(body, "self", json_true());
	vrms_field_set_text(body, "alone", why);
	return json_pack("{s:o}", host ?: own, body);
}

/* Polls vrmsd for the answers to a request; vrmsd enforces the time limit.  Each pause is a quarter
 * of the wait so far, which costs little time and little processor. */
static int collect(json_t *id, json_t *hosts, struct vrms_error *error)
{
	int64_t began_ms = vrms_now_ms();

	for (;;) {
		json_auto_t *reply = NULL;
		int rc = vrms_ipc_ask(json_pack("{s:s, s:O}", "command", "gathered", "id", id),
				      &reply, error);
		int64_t pause_ms = PAUSE_MS_MIN + (vrms_now_ms() - began_ms) / 4;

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

static int gather(const char *question, const json_t *arguments, const char *host,
		  bool asks_remotes, int64_t timeout_ms, json_t **ret_hosts,
		  struct vrms_error *error)
{
	json_auto_t *given = arguments != NULL ? json_incref((json_t *)arguments) : json_object();
	json_auto_t *hosts = vrms_remote_hosts(), *id = NULL;
	json_auto_t *answers = json_object();
	struct vrms_error why = {""};

	if (json_dumpb(given, NULL, 0, JSON_COMPACT) > VRMS_GATHER_BYTES_MAX) {
		return vrms_error_set(error, -E2BIG, "vrmsd carries %d KiB at most",
				      VRMS_GATHER_BYTES_MAX / 1024);
	}
	if (host != NULL && !vrms_utf8_is(host)) {
		return vrms_error_set(error, -EINVAL, "the host's name is not UTF-8");
	}
	json_auto_t *request =
	    json_pack("{s:s, s:s, s:O, s:s*, s:I}", "command", "gather", "question", question,
		      "arguments", given, "host", host, "timeout_ms", (json_int_t)timeout_ms);
	int rc = asks_own_group(hosts, host, asks_remotes) ? begin(request, &id, &why) : 0;

	if (rc < 0) {
		return vrms_error_set(error, rc, "%s", why.text);
	}
	if (rc == 1) {
		*ret_hosts =
		    VRMS_ALLOCATED(gather_alone(question, given, host, timeout_ms, why.text));
		return 0;
	}
	struct vrms_gather_calls *calls =
	    host != NULL && id != NULL ? NULL
				       : vrms_gather_calls_begin(hosts, request, asks_remotes);

	rc = id == NULL ? 0 : collect(id, answers, error);
	vrms_gather_calls_end(calls, answers);
	if (rc == 0) {
		*ret_hosts = VRMS_TAKE(answers);
	}
	return rc;
}

int vrms_gather(const char *question, const json_t *arguments, const char *host, int64_t timeout_ms,
		json_t **ret_hosts, struct vrms_error *error)
{
	return gather(question, arguments, host, true, timeout_ms, ret_hosts, error);
}

int vrms_gather_ring(const char *question, const json_t *arguments, int64_t timeout_ms,
		     json_t **ret_hosts, struct vrms_error *error)
{
	return gather(question, arguments, NULL, false, timeout_ms, ret_hosts, error);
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
		json_object_set_new(answers, vrms_gather_own_name(),
				    json_pack("{s:s}", "error", error->text));
	}
	*ret_hosts = VRMS_TAKE(answers);
	return 0;
}

int vrms_gather_one(const char *question, const json_t *arguments, const char *host,
		    int64_t timeout_ms, json_t **ret_answer, struct vrms_error *error)
{
	json_auto_t *hosts = NULL;
	int rc = vrms_gather(question, arguments, host, timeout_ms, &hosts, error);

	if (rc < 0) {
		return rc;
	}
	const json_t *body = json_object_get(hosts, host);
	const char *why = json_string_value(json_object_get(body, "error"));

	if (json_object_get(body, "answer") == NULL) {
		return vrms_error_set(error, -EREMOTEIO, "%s: %s", host,
				      why != NULL ? why : "no answer");
	}
	*ret_answer = json_incref(json_object_get(body, "answer"));
	return 0;
}
