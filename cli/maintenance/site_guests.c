/* The first step of "vrms site off", in which the guests shut down for as long as they need.
 *
 * Pacemaker's stop has a fixed time-out.  So the host on which the command was typed, the leader,
 * puts all hosts into maintenance and asks the guests itself (cli/vm/shutdown.h).  The other hosts
 * wait for it.  Whatever goes wrong here, the standby follows and stops what is left.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <sys/param.h>
#include <unistd.h>

#include "cli/maintenance/site_host.h"
#include "cli/vm/shutdown.h"
#include "cluster/site_state.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/fork.h"
#include "common/log.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_send.h"
#include "pacemaker/cib_site.h"

enum {
	POLL_MS = 250,
	ASK_PAUSE_MS = 2000,
	ASK_MS = 10000,
	SILENT_MS = 30000, /* The leader may get the request later, or its vrmsd may restart. */
	MIGRATION_MS = 120000,
};

static int begin_maintenance(struct vrms_task *task)
{
	char *xml VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_cib_site_standby_xml(task->cib, true));

	return vrms_cib_send_merge("/cib/status", xml, VRMS_SITE_CALL_MS, task->error);
}

static bool has_migration(const struct vrms_cib *cib)
{
	VRMS_EACH_VM (vm, cib) {
		if (vrms_cib_is_migrating(cib, vm)) {
			return true;
		}
	}
	return false;
}

/* Pacemaker cancels no monitor while a migration or a fence holds up its transition.  The standby
 * deals with both. */
static bool can_lead(const struct vrms_cib *cib)
{
	if (cib == NULL || !vrms_cib_has_quorum(cib, false) || has_migration(cib)) {
		return false;
	}
	VRMS_EACH_NODE (node, cib) {
		if (node->is_unclean || vrms_cib_site_has_standby(cib, node_at)) {
			return false;
		}
	}
	return true;
}

static int shut_guests_down(struct vrms_task *task)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, MIGRATION_MS);
	int rc = vrms_managed_vms_open(task);

	while (rc == 0 && task->cib != NULL && has_migration(task->cib) &&
	       vrms_deadline_pause(&deadline, ASK_PAUSE_MS)) {
		rc = vrms_task_refresh(task);
	}
	return rc < 0 || !can_lead(task->cib) ? rc : vrms_shutdown_site(task, begin_maintenance);
}

static _Noreturn void lead(void)
{
	FILE *out = fopen(VRMS_SITE_GUESTS_LOG, "we") ?: stdout;
	struct vrms_error error = {""};
	struct vrms_task task;

	setlinebuf(out);
	vrms_task_init(&task, &(struct vrms_task_options){.yes = true}, out, &error);
	if (shut_guests_down(&task) < 0) {
		vrms_log(LOG_WARNING, "the guests are left to Pacemaker: %s", error.text);
	}
	_exit(0);
}

static bool goes_on(void)
{
	json_auto_t *mark = json_load_file(VRMS_SITE_GUESTS_MARK, 0, NULL);

	return vrms_site_state() == VRMS_SITE_STOPPING &&
	       vrms_now_ms() < vrms_field_int(mark, "ends_ms");
}

static void tell_of_end(void)
{
	FILE *out =
	    vrms_site_state() == VRMS_SITE_STOPPING ? fopen(VRMS_SITE_GUESTS_LOG, "ae") : NULL;

	if (out != NULL) {
		fputs(VRMS_SITE_WAIT_IS_OVER "\n", out);
		fclose(out);
	}
}

/* A child does the work, so that a host that does not answer cannot delay the end of the wait. */
static void await_child(void)
{
	pid_t pid = vrms_fork(VRMS_FORK_DIE_WITH_PARENT | VRMS_FORK_CLOSE_FDS | VRMS_FORK_NEW_GROUP,
			      NULL, NULL);

	if (pid == 0) {
		lead();
	}
	while (pid > 0 && vrms_fork_wait(pid, POLL_MS) == -ETIMEDOUT) {
		if (!goes_on()) {
			vrms_fork_end(-pid, 0, ASK_PAUSE_MS);
			tell_of_end();
			return;
		}
	}
}

static void await_leader(const char *leader)
{
	json_auto_t *arguments = json_pack("{s:s}", "action", "state");
	struct vrms_deadline silence = vrms_deadline_in(NULL, SILENT_MS);

	while (goes_on() && !vrms_deadline_has_passed(&silence)) {
		json_auto_t *answer = NULL;

		(void)!vrms_gather_one(&(struct vrms_question){"site", arguments, ASK_MS, leader},
				       &answer, NULL);
		if (vrms_field_true(answer, "awaits_guests")) {
			silence = vrms_deadline_in(NULL, SILENT_MS);
		} else if (vrms_field_int(answer, "state") > VRMS_SITE_ON) {
			return;
		}
		const struct vrms_deadline pause = vrms_deadline_in(NULL, ASK_PAUSE_MS);

		while (goes_on() && vrms_deadline_pause(&pause, POLL_MS)) {
		}
	}
}

void vrms_site_await_guests(void)
{
	json_auto_t *mark = json_load_file(VRMS_SITE_GUESTS_MARK, 0, NULL);

	if (mark != NULL && strcasecmp(vrms_field_text(mark, "leader"), vrms_own_name(NULL)) == 0) {
		await_child();
	} else if (mark != NULL) {
		await_leader(vrms_field_text(mark, "leader"));
	}
	(void)unlink(VRMS_SITE_GUESTS_MARK);
}
