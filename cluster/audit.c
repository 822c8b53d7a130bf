/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/audit.h"

#include <fnmatch.h>
#include <pwd.h>
#include <stdatomic.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

#include "common/alloc.h"
#include "common/field.h"
#include "common/format.h"
#include "common/json_output.h"
#include "common/parse.h"
#include "common/process.h"
#include "common/secret.h"
#include "common/utf8.h"
#include "quorum/api/ipc.h"

/* These commands are not recorded, because they change nothing without an option such as --apply.
 * "schedule run" is listed because a timer keeps running it.  A new command is recorded until it is
 * listed here. */
static const char *const unrecorded[] = {
    "vrms @(status|top|report|failovers|events|explain|metrics|doctor explain|tune status) *",
    "vrms @(node|vm|storage|notify|san) @(list|show|choices|console|export|snapshots|points|log) *",
    "vrms @(plan|doctor) @(|--*)",
    "vrms-backup @(list|show|diff|files|extract|export|verify|check|status|sheet|stats) *",
    "vrms-backup schedule @(run|next) *",
};

static bool matches(const char *pattern, const char *text)
{
	return fnmatch(pattern, text, FNM_EXTMATCH) == 0;
}

static bool has_option(const struct vrms_call *call, const char *pattern)
{
	const struct vrms_texts *given = vrms_command_given(call);

	for (size_t i = 0; i < given->count; i++) {
		if (matches(pattern, given->rows[i])) {
			return true;
		}
	}
	return false;
}

static bool can_change(const struct vrms_call *call, const char *line)
{
	if (call->command->summary == NULL ||
	    has_option(call, "@(state=*|facts-from=*|status|history*)")) {
		return false;
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(unrecorded); i++) {
		if (matches(unrecorded[i], vrms_format("%s ", line).text)) {
			return has_option(call, "@(apply|keep|clear|fix)");
		}
	}
	return true;
}

static bool is_recorded(const struct vrms_call *call, const char *line)
{
	return can_change(call, line) && getenv(VRMS_IPC_INTERNAL) == NULL &&
	       getenv("OCF_RESOURCE_INSTANCE") == NULL && !has_option(call, "dry-run*");
}

/* These commands succeed also if they find nothing to do, so they note their changes themselves.
 * The success of any other one counts as a change. */
static int run(const struct vrms_call *call, const char *line, struct vrms_error *error)
{
	static const char *const idempotent =
	    "@(vrms @(drain|undrain|rebalance|place|plan|setup|doctor)|"
	    "vrms vm @(start|stop|pause|resume|migrate|edit|apply|rename|sync|move-disk)|"
	    "vrms-backup @(prune|rename)) *";
	int rc = call->command->run(call, error);

	if (can_change(call, line) || matches("vrms-backup schedule run*", line)) {
		vrms_json_output_add_changed(rc == 0 &&
					     (has_option(call, "reboot") ||
					      !matches(idempotent, vrms_format("%s ", line).text)));
	}
	return rc;
}

static void add_word(struct vrms_format *line, const char *dashes, const char *word)
{
	char *masked VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(word);

	vrms_secret_mask(masked);
	vrms_utf8_mask_controls(masked);
	const char *quote = strchr(masked, ' ') != NULL ? "'" : "";

	vrms_format_append(line, " %s%s%s%s", dashes, quote, masked, quote);
}

/* Any part of a notification's address may be a secret, and so may any word of a roll's command. */
static struct vrms_format format_line(const struct vrms_call *call)
{
	char path[VRMS_COMMAND_PATH_BYTES];
	struct vrms_format line = vrms_format("%s", vrms_command_path(call, path));
	const struct vrms_texts *given = vrms_command_given(call);
	bool is_secret = matches("vrms notify add *", path);

	/* The record has one spelling, however the program was called. */
	if (matches("vrms backup *", path)) {
		line.text[strlen("vrms")] = '-';
	}
	for (int i = 0; i < call->argc; i++) {
		add_word(&line, "", is_secret ? "*" : call->argv[i]);
		is_secret = is_secret || strcmp(call->argv[i], "--") == 0;
	}
	for (size_t i = 0; i < given->count; i++) {
		add_word(&line, "--", given->rows[i]);
	}
	return line;
}

/* The login's user id survives sudo and su (pam_loginuid(8)).  Without one, sudo or pkexec says who
 * has called it. */
static struct vrms_format find_user(void)
{
	char *login VRMS_CLEANUP(vrms_freep) = vrms_process_read(getpid(), "loginuid", NULL);
	int64_t caller =
	    vrms_int_or(getenv("SUDO_UID") ?: getenv("PKEXEC_UID"), 0, UINT32_MAX, getuid());
	uid_t uid = (uid_t)vrms_int_or(login, 1, UINT32_MAX - 1, caller);
	const struct passwd *entry = getpwuid(uid);

	return entry != NULL ? vrms_format("%s", entry->pw_name) : vrms_format("#%u", uid);
}

/* sudo removes SSH_CLIENT from the environment, so the ancestors are searched too. */
static struct vrms_format find_origin(void)
{
	for (pid_t pid = getpid(); pid > 1;) {
		size_t size = 0;
		char *variables VRMS_CLEANUP(vrms_freep) = vrms_process_read(pid, "environ", &size);
		char *status VRMS_CLEANUP(vrms_freep) = vrms_process_read(pid, "status", NULL);
		const char *client =
		    memmem(variables ?: "", size, "SSH_CLIENT=", strlen("SSH_CLIENT="));
		char address[64];

		if (vrms_process_is_named(pid, "cockpit-bridge")) {
			return vrms_format("Cockpit");
		}
		if (sscanf(client ?: "", "SSH_CLIENT=%63[0-9a-f.:]", address) == 1) {
			return vrms_format("ssh from %s", address);
		}
		if (sscanf(strstr(status ?: "", "\nPPid:") ?: "", " PPid: %d", &pid) != 1) {
			break;
		}
	}
	return vrms_format("local");
}

/* The first record of the running command, until the second one is written. */
static json_t *_Atomic open_record;

/* The error's text is left out, because it may quote a secret. */
void vrms_audit_end(int status)
{
	json_t *request = atomic_exchange(&open_record, NULL);
	json_auto_t *reply = NULL;

	if (request == NULL) {
		return;
	}
	syslog(LOG_AUTHPRIV | LOG_NOTICE, "%s got exit status %d: %s",
	       vrms_field_text(request, "user"), status, vrms_field_text(request, "line"));
	vrms_field_set_int(request, "status", status);
	(void)!vrms_ipc_ask(request, &reply, NULL);
}

int vrms_audit_frame(const struct vrms_call *call, struct vrms_error *error)
{
	const struct vrms_format line = format_line(call);
	bool records = is_recorded(call, line.text);

	/* The children of "vrms top" are commands that the admin has chosen. */
	if (!matches("vrms top?( *)", line.text)) {
		setenv(VRMS_IPC_INTERNAL, "1", 1);
	}
	if (!records) {
		return run(call, line.text, error);
	}
	const struct vrms_format user = find_user(), origin = find_origin();
	json_auto_t *request = json_pack("{ss ss ss ss si}", "command", "record", "user", user.text,
					 "origin", origin.text, "line", line.text, "pid", getpid());
	json_auto_t *reply = NULL;

	syslog(LOG_AUTHPRIV | LOG_NOTICE, "%s (%s) runs: %s", user.text, origin.text, line.text);
	closelog();
	(void)!vrms_ipc_ask(json_incref(request), &reply, NULL);
	open_record = json_incref(request);
	int rc = run(call, line.text, error);

	vrms_audit_end(rc < 0 ? EXIT_FAILURE : rc);
	return rc;
}
