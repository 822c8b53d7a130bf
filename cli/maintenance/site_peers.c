/* The part of site_host.h that finds out what the hosts are doing, and gives up on lost ones.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <signal.h>

#include "cli/maintenance/site_host.h"
#include "cluster/cib_query.h"
#include "cluster/site_state.h"
#include "common/field.h"
#include "common/log.h"
#include "common/process.h"
#include "pacemaker/cib_site.h"

/* Linux keeps 15 bytes of a program's name. */
#define CONTROLLER "pacemaker-contr"

enum {
	POLL_MS = 1000,
	FENCE_MS = 15000, /* the time that a fence still gets when Pacemaker is asked to stop */
};

int vrms_site_ask(const char *action, int64_t timeout_ms, struct vrms_replies *replies,
		  struct vrms_error *error)
{
	json_auto_t *arguments = json_pack("{s:s}", "action", action);

	return vrms_gather(&(struct vrms_question){"site", arguments, timeout_ms}, replies, error);
}

int vrms_site_answered_state(const struct vrms_reply *reply)
{
	return (int)vrms_field_int(reply->answer, "state");
}

bool vrms_site_runs(const char *program)
{
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};

	while (vrms_process_next(&walk) > 0) {
		if (vrms_process_is_named(walk.pid, program)) {
			return true;
		}
	}
	return false;
}

/* A host that has not taken the request yet counts too, because it may only be slower. */
bool vrms_site_may_others_run_vms(void)
{
	json_auto_t *arguments = json_pack("{s:s}", "action", "state");
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};

	if (vrms_gather(&(struct vrms_question){"site", arguments, VRMS_SITE_STATE_MS,
						.route = VRMS_VIA_RING},
			&hosts, NULL) < 0) {
		return false;
	}
	VRMS_EACH_REPLY (reply, &hosts) {
		if (!reply->is_self && vrms_field_true(reply->answer, "runs_pacemaker") &&
		    vrms_site_answered_state(reply) != VRMS_SITE_POWERING_OFF) {
			return true;
		}
	}
	return false;
}

/* Returns whether a process of this name has got the signal. */
static bool send_signal(const char *program, int number)
{
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};
	bool is_sent = false;

	while (vrms_process_next(&walk) > 0) {
		is_sent |= vrms_process_is_named(walk.pid, program) && kill(walk.pid, number) == 0;
	}
	return is_sent;
}

static int count_hosts_held_by_fence(void)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	return vrms_cib_query_for_display(&cib, NULL) < 0 ? 0 : vrms_cib_site_held_by_fence(cib);
}

/* The DC shuts down only after all fences (schedule_fencing_and_shutdowns() in Pacemaker's
 * pcmk_sched_allocate.c), or after shutdown-escalation, which setup makes a day.  The loss of
 * quorum does not help a host that keeps it alone, as with two_node.  A second SIGTERM ends the
 * controller at once (crm_shutdown() in controld_control.c), and pacemakerd then stops the other
 * daemons. Only the last host sends it, so nobody is left who could take that for a failure. */
void vrms_site_abandon_fence(void)
{
	if (count_hosts_held_by_fence() == 0 || !send_signal("pacemakerd", SIGTERM)) {
		return;
	}
	struct vrms_deadline for_fence = vrms_deadline_in(NULL, FENCE_MS);
	struct vrms_deadline for_hosts = vrms_deadline_in(NULL, VRMS_SITE_HOSTS_MS);

	while (vrms_deadline_pause(&for_hosts, POLL_MS) && vrms_site_runs(CONTROLLER)) {
		if (vrms_deadline_has_passed(&for_fence) && count_hosts_held_by_fence() == 1) {
			vrms_log(LOG_WARNING, "Pacemaker stops without having fenced a lost host");
			(void)send_signal(CONTROLLER, SIGTERM);
			return;
		}
	}
}
