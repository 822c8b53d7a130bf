/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command table of "vrms notify", and the commands add, remove, mute and test. */
#include "cli/notify/commands.h"

#include <errno.h>
#include <xxhash.h>

#include "cli/notify/formats.h"
#include "cli/notify/records.h"
#include "cli/notify/send.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/parse.h"
#include "common/printable.h"
#include "common/text.h"
#include "common/utf8.h"
#include "quorum/api/gather.h"

enum { TARGETS_MAX = 8, SECRET_BYTES_MAX = 4096, MUTE_MS_MAX = 7 * 86400000 };

/* A full ledger leaves an eighth of a request for the targets. */
enum {
	TEMPLATE_BYTES_MAX = 4096,
	CA_BYTES_MAX = 8192,
	TARGETS_BYTES_MAX = VRMS_GATHER_BYTES_MAX / 8
};

struct settings {
	struct vrms_task_options common;
	const char *server, *from, *login_file, *ca_file, *tls_name, *template;
	uint64_t max_bytes;
	int format, level;
};

static const char *const formats[] = {"json", "text", "slack", "discord", NULL};
static const char *const levels[] = {"warning", "error", NULL};

/* Stores a record, and names the hosts that have not taken it. */
static int change(struct vrms_notify_records *records, const char *key, const json_t *record,
		  struct vrms_error *error)
{
	int rc = vrms_notify_records_set(records, key, record, error);

	if (rc < 0) {
		return rc;
	}
	VRMS_EACH_MEMBER (host, why, records->failed) {
		fprintf(stderr, "warning: the change has not reached %s yet: %s\n",
			vrms_printable(host).text,
			vrms_printable(json_string_value(why) ?: "").text);
	}
	return VRMS_EXIT_OK;
}

/* Reads a file that has one line in UTF-8, and returns that line without its end. */
static int read_line(const char *path, char **ret_line, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_text_read_some(path, SECRET_BYTES_MAX, &text, error);

	if (rc < 0) {
		return rc;
	}
	char *end = text + strcspn(text, "\n");

	if (end[strspn(end, " \t\n")] != '\0' || !vrms_utf8_is(text)) {
		return vrms_error_set(error, -EINVAL, "%s must have one line, in UTF-8", path);
	}
	*end = '\0';
	*ret_line = VRMS_TAKE(text);
	return 0;
}

/* The argument is overwritten at once, because other users can read a process's arguments. */
static int take_address(char *argument, char **ret_address, struct vrms_error *error)
{
	if (strcmp(argument, "-") == 0) {
		return read_line("/dev/stdin", ret_address, error);
	}
	*ret_address = vrms_xstrdup(argument);
	memset(argument, 'x', strlen(argument));
	return 0;
}

static int add_login(json_t *target, const char *path, struct vrms_error *error)
{
	char *line VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = read_line(path, &line, error);

	if (rc < 0) {
		return rc;
	}
	char *colon = strchr(line, ':');

	if (colon == NULL || colon == line) {
		return vrms_error_set(error, -EINVAL, "%s:1: the line must be USER:PASSWORD", path);
	}
	*colon = '\0';
	vrms_field_set_text(target, "login", line);
	vrms_field_set_text(target, "password", colon + 1);
	return 0;
}

static int add_ca(json_t *target, const char *path, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_text_read_some(path, CA_BYTES_MAX, &text, error);

	if (rc < 0) {
		return rc;
	}
	if (strstr(text, "-----END CERTIFICATE-----") == NULL ||
	    strstr(text, "PRIVATE KEY") != NULL) {
		return vrms_error_set(error, -EINVAL,
				      "%s must have certificates in PEM form, and no private key",
				      path);
	}
	vrms_utf8_mend(text);
	vrms_field_set_text(target, "ca", text);
	return 0;
}

static int add_template(json_t *target, const char *path, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	json_error_t why;
	int rc = vrms_text_read_some(path, TEMPLATE_BYTES_MAX, &text, error);

	if (rc < 0) {
		return rc;
	}
	if (json_object_set_new(target, "template",
				json_loads(text, JSON_REJECT_DUPLICATES, &why)) < 0) {
		vrms_error_set(
		    error, -EINVAL,
		    "%s:%d: a template must be JSON, with its placeholders inside strings: %s",
		    path, why.line, why.text);
		return vrms_utf8_explain(error, -EINVAL, vrms_utf8_line(text, why.line), true);
	}
	vrms_field_set_text(target, "format", "template");
	vrms_field_set_bool(target, "has_incidents", strstr(text, "{{incident}}") != NULL);
	rc = vrms_notify_format_check(target, error);
	return rc < 0 ? vrms_error_wrap(error, rc, "%s", path) : 0;
}

/* The target holds the contents of the files, so the other hosts do not need them. */
static int add_files(json_t *target, const struct settings *options, struct vrms_error *error)
{
	if (options->template != NULL && !vrms_field_is(target, "format", "json")) {
		return vrms_error_set(error, -EINVAL, "give either --format or --template");
	}
	int rc = options->login_file != NULL ? add_login(target, options->login_file, error) : 0;

	if (rc == 0 && options->ca_file != NULL) {
		rc = add_ca(target, options->ca_file, error);
	}
	if (rc == 0 && options->template != NULL) {
		rc = add_template(target, options->template, error);
	}
	return rc;
}

static int fill_target(json_t *target, const char *kind, const char *address,
		       const struct settings *options, struct vrms_error *error)
{
	bool is_mail = strcmp(kind, "mail") == 0;
	char *server VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(options->server ?: "");

	vrms_field_set_text(target, "kind", kind);
	vrms_field_set_text(target, "url", is_mail ? vrms_utf8_trim(server) : address);
	if (strcmp(kind, "heartbeat") != 0) {
		vrms_field_set_text(target, "level", levels[options->level]);
	}
	if (strcmp(kind, "webhook") == 0) {
		vrms_field_set_text(target, "format", formats[options->format]);
	}
	if (is_mail) {
		vrms_field_set_text(target, "to", address);
	}
	if (options->from != NULL) {
		vrms_field_set_text(target, "from", vrms_format("%s", options->from).text);
	}
	if (options->tls_name != NULL) {
		vrms_field_set_text(target, "tls_name", vrms_format("%s", options->tls_name).text);
	}
	if (options->max_bytes > 0) {
		vrms_field_set_int(target, "max_bytes", (int64_t)options->max_bytes);
	}
	int rc = add_files(target, options, error);

	return rc < 0 ? rc : vrms_notify_check_target(target, error);
}

/* The name follows from the address, so targets that are added on separated hosts never collide. */
static int store_target(json_t *target, const char *address, struct vrms_error *error)
{
	struct vrms_notify_records records VRMS_CLEANUP(vrms_notify_records_done) = {0};
	struct vrms_format name = vrms_format("%s-%06x", vrms_field_text(target, "kind"),
					      (unsigned)XXH3_64bits(address, strlen(address)) >> 8);
	int rc = vrms_notify_records_open(&records, error);

	if (rc < 0) {
		return rc;
	}
	json_auto_t *targets = vrms_notify_records_targets(&records);
	const json_t *old = json_object_get(targets, name.text);

	if (old == NULL && json_object_size(targets) >= TARGETS_MAX) {
		return vrms_error_set(error, -ENOSPC,
				      "there are %d targets already; remove one first",
				      TARGETS_MAX);
	}
	json_object_set(targets, name.text, target);
	if (json_dumpb(targets, NULL, 0, JSON_COMPACT) > TARGETS_BYTES_MAX) {
		return vrms_error_set(error, -ENOSPC,
				      "the targets with their templates and certificates would "
				      "exceed %d KiB; remove one first",
				      TARGETS_BYTES_MAX / 1024);
	}
	vrms_field_set_int(target, "added_s",
			   vrms_field_int(old, "added_s") ?: vrms_clock_date_s());
	rc = change(&records, name.text, target, error);
	if (rc == 0) {
		printf("%s the target %s.  Try it with \"vrms notify test %s\".\n",
		       old != NULL ? "Replaced" : "Added", name.text, name.text);
	}
	return rc;
}

static int run_add(struct vrms_task *task)
{
	char *typed VRMS_CLEANUP(vrms_freep) = NULL;
	json_auto_t *target = json_object();
	int rc = take_address(task->args[0], &typed, task->error);

	if (rc < 0) {
		return rc;
	}
	const char *address = vrms_utf8_trim(typed);

	rc = fill_target(target, task->call->command->name, address, task->settings, task->error);
	if (rc == 0 && vrms_notify_is_plain_http(target)) {
		fprintf(stderr, "warning: http:// is not encrypted; use https:// for a login, or "
				"if the URL or a template contains a token\n");
	}
	return rc < 0 ? rc : store_target(target, address, task->error);
}

/* Opens the records, and checks that the named target exists unless the name is NULL. */
static int open_with_target(struct vrms_notify_records *records, const char *name,
			    struct vrms_error *error)
{
	int rc = vrms_notify_records_open(records, error);

	if (rc == 0 && name != NULL &&
	    !vrms_field_has(json_object_get(records->all, name), "kind")) {
		return vrms_error_set(
		    error, -ENOENT, "there is no target '%s'; \"vrms notify list\" shows the names",
		    vrms_printable(name).text);
	}
	return rc;
}

static int run_remove(struct vrms_task *task)
{
	struct vrms_notify_records records VRMS_CLEANUP(vrms_notify_records_done) = {0};
	json_auto_t *nothing = json_object();
	int rc = open_with_target(&records, task->args[0], task->error);

	if (rc < 0) {
		return rc;
	}
	rc = change(&records, task->args[0], nothing, task->error);
	if (rc == 0) {
		printf("Removed the target %s.\n", task->args[0]);
	}
	return rc;
}

static int run_mute(struct vrms_task *task)
{
	struct vrms_notify_records records VRMS_CLEANUP(vrms_notify_records_done) = {0};
	int64_t ms = 0;

	if (strcmp(task->args[0], "off") != 0 &&
	    (vrms_duration_parse(task->args[0], &ms, NULL) < 0 || ms < 0 || ms > MUTE_MS_MAX)) {
		return vrms_error_set(task->error, -EINVAL,
				      "'%s' is neither \"off\" nor a time of at most 168h, such as "
				      "30min or 2h",
				      vrms_printable(task->args[0]).text);
	}
	json_int_t until_s = ms == 0 ? 0 : vrms_clock_date_s() + ms / 1000;
	json_auto_t *mute = json_pack("{s:I}", "until_s", until_s);
	int rc = vrms_notify_records_open(&records, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = change(&records, "mute", mute, task->error);
	if (rc == 0 && ms == 0) {
		puts("Messages are sent again.");
	} else if (rc == 0) {
		printf("Messages are muted until %s.\n", vrms_format_date(until_s).text);
	}
	return rc;
}

/* Has each host send to the target.  Returns an exit status or a negative errno. */
static int test_target(const char *name, json_t *target, struct vrms_error *error)
{
	json_auto_t *arguments = json_pack("{s:O}", "target", target);
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};
	int rc = vrms_gather(&(struct vrms_question){"notify-send", arguments,
						     VRMS_NOTIFY_SEND_ANSWER_MS},
			     &hosts, error);

	VRMS_EACH_REPLY (reply, &hosts) {
		bool is_sent = reply->answer != NULL;

		printf("%s from %s: %s%s\n", name, vrms_printable(reply->host).text,
		       is_sent ? "sent" : "failed: ", vrms_printable(reply->failure ?: "").text);
		if (hosts.alone != NULL) {
			printf("%s from the other hosts: not tried: %s\n", name,
			       vrms_printable(hosts.alone).text);
		}
		rc = is_sent ? rc : VRMS_EXIT_NOT_SO;
	}
	return rc;
}

static int run_test(struct vrms_task *task)
{
	struct vrms_notify_records records VRMS_CLEANUP(vrms_notify_records_done) = {0};
	int status = open_with_target(&records, task->args[0], task->error);

	if (status < 0) {
		return status;
	}
	json_auto_t *targets = vrms_notify_records_targets(&records);

	if (json_object_size(targets) == 0) {
		return vrms_error_set(task->error, -ENOENT,
				      "there is no target; see \"vrms notify add\"");
	}
	VRMS_EACH_MEMBER (name, target, targets) {
		bool is_wanted = task->arg_count == 0 || strcmp(name, task->args[0]) == 0;
		int rc = is_wanted ? test_target(name, target, task->error) : VRMS_EXIT_OK;

		if (rc < 0) {
			return rc;
		}
		status = rc != VRMS_EXIT_OK ? rc : status;
	}
	return status;
}

static const struct vrms_param options[] = {
    {.name = "server",
     VRMS_STRING_IN(struct settings, server),
     .value = "URL",
     .fallback = "smtp://localhost",
     .shortdesc = "the mail server, as smtp://HOST[:PORT] or smtps://HOST[:PORT]"},
    {.name = "from",
     VRMS_STRING_IN(struct settings, from),
     .value = "ADDRESS",
     .shortdesc = "the sender's address (default: vrms@ and the host's name)"},
    {.name = "login-file",
     VRMS_STRING_IN(struct settings, login_file),
     .value = "FILE",
     .shortdesc = "log in with the line USER:PASSWORD of this file"},
    {.name = "ca-file",
     VRMS_STRING_IN(struct settings, ca_file),
     .value = "FILE",
     .shortdesc = "trust only this certificate of the server or of its authority"},
    {.name = "tls-name",
     VRMS_STRING_IN(struct settings, tls_name),
     .value = "NAME",
     .shortdesc = "the name in the server's certificate, if the URL has another"},
    {.name = "template",
     VRMS_STRING_IN(struct settings, template),
     .value = "FILE",
     .shortdesc = "the request's body as JSON, with placeholders such as {{subject}}"},
    {.name = "max-bytes",
     VRMS_SIZE_IN(struct settings, max_bytes),
     .value = "SIZE",
     .minimum = 500,
     .maximum = 1000000,
     .shortdesc = "the largest body (default: 4095, and 2000 for discord)"},
    {.name = "format",
     VRMS_CHOICE_IN(struct settings, format, formats),
     .fallback = "json",
     .shortdesc = "the form of the request's body"},
    {.name = "level",
     VRMS_CHOICE_IN(struct settings, level, levels),
     .fallback = "warning",
     .shortdesc = "the lowest level of the messages that are sent"},
    VRMS_OPTION_JSON,
};

#define OPTIONS(names) VRMS_OPTIONS(options, struct settings), .takes = names

#define FROM_INPUT "With - as the URL, it is read from standard input, where no other user sees it."

static const struct vrms_command *add_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"mail", "ADDRESS", "send the messages to a mail address", VRMS_PLAIN_TASK(run_add),
	     OPTIONS("server from login-file ca-file tls-name level"),
	     .example = "vrms notify add mail ops@example.org --server smtps://mail.example.org"},
	    {"webhook", "URL", "post the messages to a URL", FROM_INPUT, VRMS_PLAIN_TASK(run_add),
	     OPTIONS("format template max-bytes login-file ca-file tls-name level"),
	     .example = "vrms notify add webhook --format slack - </root/webhook-url"},
	    {"heartbeat", "URL", "call a URL every minute while the cluster can report", FROM_INPUT,
	     VRMS_PLAIN_TASK(run_add), OPTIONS("login-file ca-file tls-name"),
	     .example = "vrms notify add heartbeat https://watch.example.org/ping"},
	    {NULL},
	};

	return rows;
}

static const struct vrms_command *notify_rows(void)
{
	static vrms_command_rows *const add_parts[] = {add_rows, NULL};
	static const struct vrms_command rows[] = {
	    {.name = "add",
	     .summary = "add a target: mail, webhook, heartbeat",
	     .parts = add_parts,
	     .example = "vrms notify add mail ops@example.org"},
	    {"test", "[TARGET]", "send a test message from every host", VRMS_PLAIN_TASK(run_test),
	     .example = "vrms notify test"},
	    {"list", "", "show the targets, the open problems and the last messages",
	     VRMS_PLAIN_TASK(vrms_command_notify_list), OPTIONS("json"),
	     .example = "vrms notify list"},
	    {"remove", "TARGET", "remove a target", VRMS_PLAIN_TASK(run_remove),
	     .example = "vrms notify remove mail-6b7f42"},
	    {"mute", "TIME", "hold all messages back for a time, such as 2h; \"off\" ends that",
	     VRMS_PLAIN_TASK(run_mute), .example = "vrms notify mute 2h"},
	    {"run", "", .run = vrms_command_notify_run},
	    {NULL},
	};

	return rows;
}

const struct vrms_command *vrms_notify_rows(void)
{
	static vrms_command_rows *const parts[] = {notify_rows, NULL};
	static const struct vrms_command rows[] = {
	    {.name = "notify",
	     .summary = "send failures and problems by mail or to a webhook",
	     .parts = parts,
	     .example = "vrms notify list"},
	    {NULL},
	};

	return rows;
}
