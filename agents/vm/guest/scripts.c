/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <string.h>

#include "agents/vm/vm.h"
#include "common/parse.h"

/* The agent keeps this time for itself, in case a script has to be ended at its deadline. */
enum { SCRIPT_RESERVE_MS = 1500 };

/* Turns a script's output into one line, as an exit reason requires. */
static void one_line(char *text)
{
	size_t size = strlen(text);

	while (size > 0 && (text[size - 1] == '\n' || text[size - 1] == ' ')) {
		text[--size] = '\0';
	}
	for (char *c = text; *c != '\0'; c++) {
		if ((unsigned char)*c < ' ') {
			*c = ' ';
		}
	}
}

static int run_script(struct vrms_vm *vm, const char *script, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int64_t timeout_ms = vrms_ocf_call_left_ms(vm->call, SCRIPT_RESERVE_MS) + 1;

	if (vrms_vm_run_program(vm, VRMS_ARGV(script), timeout_ms, &result, error) < 0) {
		return vrms_error_wrap(error, -EIO, "monitor script \"%s\"", script);
	}
	if (result.exit_code == 0) {
		return 0;
	}
	char *message =
	    result.output != NULL && result.output[0] != '\0' ? result.output : result.errors;

	if (message != NULL) {
		one_line(message);
	}
	return vrms_error_set(error, -EIO, "monitor script \"%s\" exited with %d: %.300s", script,
			      result.exit_code, message ?: "");
}

int vrms_vm_run_scripts(struct vrms_vm *vm, struct vrms_error *error)
{
	const char *rest = vm->config->monitor_scripts;
	char script[PATH_MAX];
	int rc = 0;

	while (rc == 0 && vrms_next_word(&rest, script, sizeof(script))) {
		rc = run_script(vm, script, error);
	}
	return rc;
}

enum { SCRIPT_RETRY_MS = 1000 };

int vrms_vm_await_scripts(struct vrms_vm *vm, struct vrms_error *error)
{
	int rc;

	while ((rc = vrms_vm_run_scripts(vm, error)) < 0) {
		if (!vrms_ocf_call_pause(vm->call, SCRIPT_RESERVE_MS + SCRIPT_RETRY_MS,
					 SCRIPT_RETRY_MS)) {
			return vrms_error_wrap(error, rc, "until the deadline");
		}
	}
	vrms_error_clear(error);
	return 0;
}
