/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/roll_rule.h"

#include <stdio.h>

static struct vrms_roll_step step_of(enum vrms_roll_action action, const char *subject,
				     const char *rest)
{
	struct vrms_roll_step step = {.action = action};

	snprintf(step.reason, sizeof(step.reason), "%s%s", subject, rest);
	return step;
}

static struct vrms_roll_step take(enum vrms_roll_action action)
{
	return step_of(action, "", "");
}

static struct vrms_roll_step give_up(const struct vrms_roll_view *view)
{
	static const char *const missed[] = {
	    [VRMS_ROLL_WAIT] = "has not begun its turn",
	    [VRMS_ROLL_DRAIN] = "has made no progress with its drain",
	    [VRMS_ROLL_COMMAND] = "has not got from the command to the reboot",
	    [VRMS_ROLL_REBOOT] = "has not come back from its reboot",
	};
	struct vrms_roll_step step = {.action = VRMS_ROLL_DO_FAIL};

	snprintf(step.reason, sizeof(step.reason), "%s %s within %lld s%s%s", view->host,
		 missed[view->phase], (long long)view->timeout_s,
		 view->last_obstacle[0] != '\0' ? ", because " : "", view->last_obstacle);
	return step;
}

static struct vrms_roll_step decide_own(const struct vrms_roll_view *view)
{
	if (!view->is_ordered) {
		return step_of(VRMS_ROLL_DO_FAIL, view->host, " was not told to take part");
	}
	if (view->phase == VRMS_ROLL_REBOOT) {
		return take(!view->has_rebooted                        ? VRMS_ROLL_DO_NOTHING
			    : view->is_drained && !view->stays_drained ? VRMS_ROLL_DO_UNDRAIN
								       : VRMS_ROLL_DO_NEXT_HOST);
	}
	if (view->phase != VRMS_ROLL_WAIT && view->has_rebooted) {
		return step_of(VRMS_ROLL_DO_FAIL, view->host, " has rebooted unexpectedly");
	}
	if (view->phase != VRMS_ROLL_COMMAND) {
		return take(VRMS_ROLL_DO_DRAIN);
	}
	if (!view->is_drained) {
		return step_of(VRMS_ROLL_DO_FAIL, "somebody has ended the standby of ", view->host);
	}
	switch (view->command) {
	case VRMS_ROLL_COMMAND_DUE:
		return take(VRMS_ROLL_DO_COMMAND);
	case VRMS_ROLL_COMMAND_FAILED:
		return step_of(VRMS_ROLL_DO_FAIL, view->failure, "");
	case VRMS_ROLL_COMMAND_DONE:
		return take(VRMS_ROLL_DO_REBOOT);
	case VRMS_ROLL_COMMAND_RUNNING:
		break;
	}
	return take(VRMS_ROLL_DO_NOTHING);
}

bool vrms_roll_needs_health(enum vrms_roll_action action)
{
	return action >= VRMS_ROLL_DO_DRAIN;
}

struct vrms_roll_step vrms_roll_decide(const struct vrms_roll_view *view)
{
	if (view->is_site_going_off) {
		return step_of(VRMS_ROLL_DO_FAIL, "\"vrms site off\" has interrupted it", "");
	}
	/* The command may restart Pacemaker or Corosync, so the host may be away from then on. */
	if (view->absent != NULL || (!view->is_online && view->phase < VRMS_ROLL_COMMAND)) {
		return step_of(VRMS_ROLL_DO_FAIL, view->absent ?: view->host,
			       " has left the cluster");
	}
	if (view->idle_s > view->timeout_s) {
		return give_up(view);
	}
	if (!view->is_own_turn || !view->is_online) {
		return take(VRMS_ROLL_DO_NOTHING);
	}
	struct vrms_roll_step step = decide_own(view);

	return view->obstacle != NULL && vrms_roll_needs_health(step.action)
		   ? step_of(VRMS_ROLL_DO_WAIT, view->obstacle, "")
		   : step;
}
