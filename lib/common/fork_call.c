/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/fork_call.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/fork.h"

static int call_in_child(void (*work)(void *data), void *shared, int64_t timeout_ms,
			 struct vrms_error *error)
{
	pid_t child = vrms_fork(VRMS_FORK_CLOSE_FDS | VRMS_FORK_NULL_STDIO, NULL, error);

	if (child < 0) {
		return child;
	}
	if (child == 0) {
		work(shared);
		_exit(EXIT_SUCCESS);
	}
	int code = vrms_fork_wait(child, timeout_ms);

	if (code == -ETIMEDOUT) {
		vrms_fork_end(child, 0, 0);
		return vrms_error_set(error, -ETIMEDOUT, "no answer");
	}
	if (code != 0) {
		return vrms_error_set(error, -ECHILD, "a child process has died");
	}
	return 0;
}

int vrms_fork_call(void (*work)(void *data), void *data, size_t bytes, int64_t timeout_ms,
		   struct vrms_error *error)
{
	void *shared = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (shared == MAP_FAILED) {
		return vrms_error_errno(error, -errno, "mmap");
	}
	int rc = call_in_child(work, memcpy(shared, data, bytes), timeout_ms, error);

	if (rc == 0) {
		memcpy(data, shared, bytes);
	}
	munmap(shared, bytes);
	return rc;
}

void vrms_fork_call_reap(void)
{
	while (waitpid(-1, NULL, WNOHANG) > 0) {
	}
}
