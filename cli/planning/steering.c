/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/steering.h"

#include <errno.h>
#include <string.h>

#include "common/clock.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/controller.h"

enum { POLL_MS = 1000, FAILURES_MAX = 10 };

static bool has_migration(const struct vrms_cib *cib)
{
	for (int resource = 0; resource < vrms_cib_resource_count(cib); resource++) {
		for (int node = 0; node < vrms_cib_node_count(cib); node++) {
			struct vrms_cib_run run = vrms_cib_run(cib, resource, node);

			if (vrms_cib_node(cib, node)->is_online &&
			    (run.is_moving || run.is_leaving)) {
				return true;
			}
		}
	}
	return false;
}

/* A migration that Pacemaker has just begun is not in the CIB yet.  So unless Pacemaker is idle,
 * two looks in a row have to find none.  Returns -EAGAIN while the constraints have to stay. */
static int remove_moves(void *context, const char *before, char **ret_after,
			struct vrms_error *error)
{
	bool *was_quiet = context, is_idle = false;
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_cib_write_moves(before, &(struct vrms_cib_moves){0}, &after, error);

	if (rc < 0 || after == NULL) {
		return rc;
	}
	rc = vrms_cib_read(before, strlen(before), "live CIB", &cib, error);
	if (rc < 0) {
		return rc;
	}
	bool is_quiet = !has_migration(cib), stays_quiet = is_quiet && *was_quiet;
	int dc = vrms_cib_controller(cib);

	*was_quiet = is_quiet;
	if (!stays_quiet && (vrms_controller_is_idle(dc < 0 ? "" : vrms_cib_node(cib, dc)->name,
						     VRMS_CONTROLLER_ASK_MS, &is_idle, error) < 0 ||
			     !is_idle)) {
		return vrms_error_set(error, -EAGAIN, "a migration is still under way");
	}
	*ret_after = VRMS_TAKE(after);
	return 0;
}

int vrms_steering_withdraw(int64_t timeout_ms, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, timeout_ms);
	bool was_quiet = false;
	const struct vrms_cib_commit commit = {remove_moves, &was_quiet,
					       .tries = 2 * VRMS_PLANNING_TRIES,
					       .pause_ms = VRMS_PLANNING_STALE_MS};

	for (int failures = 0;;) {
		int rc = vrms_cib_commit(&commit, error);

		failures = rc == -EAGAIN ? 0 : failures + 1;
		if (rc == 0 || failures == FAILURES_MAX) {
			return rc;
		}
		if (rc == -EAGAIN && !was_quiet && vrms_deadline_has_passed(&deadline)) {
			return -ETIMEDOUT;
		}
		if (vrms_task_pause(POLL_MS, error) < 0) {
			return -EINTR;
		}
	}
}
