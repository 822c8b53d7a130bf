/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/command_hook.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

#include "common/child.h"

enum { TIMEOUT_DEFAULT_MS = 3600 * 1000 };

/* Names and messages reach the command as variables, so the shell never parses them. */
static int run(const struct vrms_hooked *backup, const char *setting, const char *command,
	       struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char vm[VRMS_POLICY_NAME_BYTES + 32], repository[PATH_MAX + 32];
	char point[VRMS_POLICY_NAME_BYTES + 64] = "VRMS_POINT=", failure[sizeof(error->text) + 32];
	const struct vrms_child_spec spec = {
	    .argv = VRMS_ARGV("env", vm, repository, point, failure, "/bin/sh", "-c", command),
	    .timeout_ms = backup->policy->command_timeout_ms ?: TIMEOUT_DEFAULT_MS,
	    .passthrough = true,
	    .closes_other_fds = true,
	};

	if (command[0] == '\0') {
		return 0;
	}
	snprintf(vm, sizeof(vm), "VRMS_VM=%s", backup->vm);
	snprintf(repository, sizeof(repository), "VRMS_REPOSITORY=%s", backup->repository);
	snprintf(failure, sizeof(failure), "VRMS_ERROR=%s", backup->failure ?: "");
	if (backup->sequence > 0) {
		snprintf(point, sizeof(point), "VRMS_POINT=%s@%" PRIu64, backup->vm,
			 backup->sequence);
	}
	fflush(stdout);
	int rc = vrms_child_run(&spec, &result, error);

	if (rc == -ETIMEDOUT) {
		return vrms_error_set(error, -EIO, "%s was ended after command_timeout", setting);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, -EIO, "%s", setting);
	}
	if (result.exit_code != 0) {
		return vrms_error_set(error, -EIO, "%s ended with status %d", setting,
				      result.exit_code);
	}
	return 0;
}

int vrms_hook_before(const struct vrms_hooked *backup, struct vrms_error *error)
{
	return run(backup, "before_command", backup->policy->before_command, error);
}

int vrms_hook_after(const struct vrms_hooked *backup, struct vrms_error *error)
{
	return run(backup, "after_command", backup->policy->after_command, error);
}
