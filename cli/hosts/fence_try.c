/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/hosts/fence_try.h"

#include "cli/domain/hosts.h"
#include "cli/hosts/member.h"
#include "cluster/value.h"
#include "san/pr.h"

enum { STATUS_OFF = 2 };

/* A wrong password must not replace one that works, so it is tried from a file of its own. */
static json_t *make_request(struct vrms_task *task, const struct vrms_fence_device *device)
{
	const char *path = vrms_task_text(task, "%s.new", device->script_path ?: "");
	const char *input = device->host == NULL ? "action=monitor\n" : "action=status\n";

	if (device->plug != NULL) {
		input = vrms_task_text(task, "%splug=%s\n", input, device->plug);
	}
	VRMS_EACH_MEMBER (name, value, device->params) {
		if (strstr(name, "pcmk_") != name) {
			input = vrms_task_text(task, "%s%s=%s\n", input, name,
					       vrms_value_is(device->script_param, name)
						   ? path
						   : json_string_value(value));
		}
	}
	json_t *script = device->script == NULL
			     ? NULL
			     : vrms_member_file(path, device->script, strlen(device->script), 0700);

	return json_pack("{ssssssso*}", "verb", "try-fence", "agent", device->agent, "input", input,
			 "script", script);
}

/* Prints the agent's messages without the password, and returns the one that names the cause.  The
 * agents of fence-agents log that first, and end with a hint at their usage (fail_usage() in
 * fencing.py). */
static const char *pass_on(struct vrms_task *task, const char *password, const json_t *errors)
{
	size_t size;
	char *text = vrms_task_adopt(task, vrms_member_content(errors, &size));
	const char *cause = NULL, *last = "it has failed without a message";

	for (char *at = text; password != NULL && (at = strstr(at, password)) != NULL; at++) {
		*at = '*';
		memmove(at + 1, at + strlen(password), strlen(at + strlen(password)) + 1);
	}
	for (const char *line; (line = strsep(&text, "\n")) != NULL;) {
		const char *mark = strstr(line, "ERROR: ");

		if (line[0] != '\0' && strstr(line, "Please use '-h'") == NULL) {
			VRMS_SAY(task, "%s", line);
			last = line;
		}
		if (cause == NULL && mark != NULL) {
			cause = mark + strlen("ERROR: ");
		}
	}
	if (strstr(cause ?: last, "CERTIFICATE_VERIFY_FAILED") != NULL) {
		return "it does not trust the controller's certificate: install one that all hosts "
		       "trust, or add \"--param ssl_insecure=1\"";
	}
	return cause ?: last;
}

static int check_warnings(struct vrms_task *task, const char *user, const json_t *errors)
{
	size_t size;
	const char *text = vrms_task_adopt(task, vrms_member_content(errors, &size));
	const char *warning = strstr(text ?: "", VRMS_PR_KEYLESS_VM_TEXT);

	if (warning == NULL) {
		return 0;
	}
	return vrms_error_set(task->error, -EBUSY,
			      "on %s, %.*s: stop that VM until the device is added", user,
			      (int)strcspn(warning, "\n"), warning);
}

static int try_from(struct vrms_change *change, const struct vrms_fence_device *device,
		    const char *user)
{
	struct vrms_task *task = change->task;
	json_t *answer;

	vrms_task_progress(task, "trying %s from %s", device->id, user);
	int rc = vrms_member_ask(task, user, make_request(task, device), &answer);

	if (rc < 0 || vrms_field_int(answer, "status") == 0) {
		return rc < 0 ? rc : check_warnings(task, user, json_object_get(answer, "errors"));
	}
	if (device->host == NULL || vrms_field_int(answer, "status") != STATUS_OFF) {
		return vrms_error_set(task->error, -EIO, "%s: %s on %s: %s", device->id,
				      device->agent, user,
				      pass_on(task, device->password,
					      json_object_get(answer, "errors")));
	}
	if (vrms_change_is_in_ring(change, device->host)) {
		return vrms_error_set(
		    task->error, -EIO,
		    "the device reports \"off\" while %s runs, so it controls another machine",
		    device->host);
	}
	return 0;
}

int vrms_fence_try(struct vrms_change *change, const struct vrms_fence_device *device)
{
	struct vrms_task *task = change->task;
	bool has_answered = false;

	VRMS_EACH (user, device->users) {
		int rc = vrms_task_sleep(task, 0);

		if (rc == 0) {
			rc = try_from(change, device, json_string_value(user));
		}
		if (rc == -EHOSTUNREACH || rc == -ENOSYS) {
			VRMS_SAY(task, "%s was not tried from %s (%s).", device->id,
				 json_string_value(user), task->error->text);
		} else if (rc < 0) {
			return rc;
		}
		has_answered = has_answered || rc == 0;
	}
	return has_answered ? 0 : try_from(change, device, vrms_hosts_here(task));
}
