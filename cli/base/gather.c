/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/base/gather.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/doctor/checkup.h"
#include "cli/maintenance/restart.h"
#include "cli/setup/report.h"
#include "cli/status/answers.h"
#include "cli/volume/peers.h"
#include "cli/domain/requests.h"
#include "common/clock.h"
#include "common/utf8.h"
#include "quorum/api/gather.h"
#include "quorum/api/ipc.h"

enum { PAUSE_MS_MIN = 3, PAUSE_MS_MAX = 500 };

/* What this program answers; quorum/daemon/gather_questions.c says who may ask. */
static const struct {
	const char *name;
	vrms_gather_answer_fn *answer;
} questions[] = {
    {"definitions", vrms_answer_definitions},
    {"host", vrms_answer_host},
    {"links", vrms_answer_links},
    {"losses", vrms_answer_losses},
    {"storage", vrms_peers_answer},
    {"trial", vrms_setup_report_answer},
    {"vm", vrms_requests_answer},
    {"checkup", vrms_checkup_answer},
    {"facts", vrms_facts_answer},
    {"reboot", vrms_reboot_answer},
    {NULL, NULL},
};

/* {"answer": ...} or {"error": ...}; unknown: the error for a question that has no row. */
static json_t *answer_here(const char *question, const json_t *arguments, const char *unknown)
{
	struct vrms_error error;
	json_t *answer = NULL;

	vrms_error_set(&error, -ENOENT, "%s", unknown);
	for (size_t i = 0; questions[i].name != NULL; i++) {
		if (strcmp(questions[i].name, question) == 0 &&
		    questions[i].answer(arguments, &answer, &error) >= 0) {
			return json_pack("{s:o}", "answer", answer);
		}
	}
	vrms_utf8_mend(error.text);
	return json_pack("{s:s}", "error", error.text);
}

/* A node list may have the host's name without its domain: corosync.conf(5), "name". */
static bool is_this_host(const char *host, const char *own)
{
	size_t length = strlen(host);

	return strncasecmp(host, own, length) == 0 && (own[length] == '\0' || own[length] == '.');
}

static json_t *gather_alone(const char *question, const json_t *arguments, const char *host,
			    const char *why)
{
	struct utsname own = {0};

	(void)uname(&own);
	if (host != NULL && !is_this_host(host, own.nodename)) {
		return json_pack("{s:{s:s+}}", host, "error", "the host cannot be asked: ", why);
	}
	json_t *body = answer_here(question, arguments, why);

	json_object_set_new(body, "self", json_true());
	json_object_set_new(body, "alone", json_string(why));
	return json_pack("{s:o}", host != NULL ? host : own.nodename, body);
}

/* vrmsd keeps the time.  Looking again after a quarter of the wait so far costs little of either
 * time or processor. */
static int collect(json_t *id, json_t **ret_hosts, struct vrms_error *error)
{
	const struct vrms_clock *clock = vrms_clock_system();
	int64_t began_ms = vrms_clock_now_ms(clock);
	json_auto_t *hosts = json_object();

	for (;;) {
		json_auto_t *reply = NULL;
		int rc = vrms_ipc_ask(json_pack("{s:s, s:O}", "command", "gathered", "id", id),
				      &reply, error);
		int64_t pause_ms = PAUSE_MS_MIN + (vrms_clock_now_ms(clock) - began_ms) / 4;

		if (rc == -ECONNREFUSED) {
			return vrms_error_set(error, -ECONNRESET, "vrmsd ended before the answer");
		}
		if (rc < 0) {
			return rc;
		}
		json_object_update(hosts, json_object_get(reply, "hosts"));
		if (!json_is_false(json_object_get(reply, "done"))) {
			*ret_hosts = VRMS_TAKE(hosts);
			return 0;
		}
		if (json_object_size(json_object_get(reply, "hosts")) == 0) {
			vrms_clock_sleep_ms(clock,
					    pause_ms < PAUSE_MS_MAX ? pause_ms : PAUSE_MS_MAX);
		}
	}
}

int vrms_gather(const char *question, const json_t *arguments, const char *host, int64_t timeout_ms,
		json_t **ret_hosts, struct vrms_error *error)
{
	json_auto_t *given = arguments != NULL ? json_incref((json_t *)arguments) : json_object();
	json_auto_t *reply = NULL;
	struct vrms_error why = {""};

	if (json_dumpb(given, NULL, 0, JSON_COMPACT) > VRMS_GATHER_BYTES_MAX) {
		return vrms_error_set(error, -E2BIG, "vrmsd carries %d KiB at most",
				      VRMS_GATHER_BYTES_MAX / 1024);
	}
	if (host != NULL && !vrms_utf8_is(host)) {
		return vrms_error_set(error, -EINVAL, "the host's name is not UTF-8");
	}
	int rc = vrms_ipc_ask(json_pack("{s:s, s:s, s:O, s:s*, s:I}", "command", "gather",
					"question", question, "arguments", given, "host", host,
					"timeout_ms", (json_int_t)timeout_ms),
			      &reply, &why);
	const char *alone = json_string_value(json_object_get(reply, "alone"));

	if (rc == -ECONNREFUSED) {
		alone = why.text;
	} else if (rc == -EREMOTEIO && strcmp(why.text, "no such command") == 0) {
		alone = "this host's vrmsd is older than this command";
	} else if (rc < 0) {
		return vrms_error_set(error, rc, "%s", why.text);
	}
	if (alone == NULL) {
		return collect(json_object_get(reply, "id"), ret_hosts, error);
	}
	json_t *hosts = gather_alone(question, given, host, alone);

	if (hosts == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	*ret_hosts = hosts;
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

static int run_answer(const struct vrms_call *call, struct vrms_error *error)
{
	json_auto_t *arguments = json_loadf(stdin, JSON_REJECT_DUPLICATES, NULL);

	if (!json_is_object(arguments)) {
		return vrms_error_set(error, -EINVAL, "standard input is no JSON object");
	}
	/* Neither vrmsd's priority nor its descriptors; what others print is no part of the answer.
	 */
	(void)setpriority(PRIO_PROCESS, 0, 0);
	closefrom(STDERR_FILENO + 1);
	FILE *out = fdopen(fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1), "w");

	if (out == NULL) {
		return vrms_error_errno(error, -errno, "standard output");
	}
	(void)dup2(STDERR_FILENO, STDOUT_FILENO);
	json_auto_t *body = answer_here(call->argv[0], arguments, "vrms knows no such question");
	int rc = json_dumpf(body, out, JSON_COMPACT);

	return fclose(out) != 0 || rc < 0 ? vrms_error_set(error, -EIO, "the answer is not written")
					  : VRMS_EXIT_OK;
}

const struct vrms_command *vrms_answer_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"answer", "QUESTION", .run = run_answer},
	    {0},
	};

	return rows;
}
