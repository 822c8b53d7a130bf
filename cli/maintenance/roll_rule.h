/* roll_rule.h - decides the next step of a running roll for one host.
 *
 * Pure.  A roll has no leader.  The host whose turn it is takes its own steps, and every host may
 * stop the roll, so the others notice a host that does not come back.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_ROLL_RULE_H
#define VRMS_CLI_MAINTENANCE_ROLL_RULE_H

#include <stdbool.h>
#include <stdint.h>

enum vrms_roll_phase { VRMS_ROLL_WAIT, VRMS_ROLL_DRAIN, VRMS_ROLL_COMMAND, VRMS_ROLL_REBOOT };

enum vrms_roll_command {
	VRMS_ROLL_COMMAND_DUE,
	VRMS_ROLL_COMMAND_RUNNING,
	VRMS_ROLL_COMMAND_FAILED,
	VRMS_ROLL_COMMAND_DONE, /* it has succeeded, or the roll has none */
};

struct vrms_roll_view {
	const char *host; /* the one whose turn it is */
	enum vrms_roll_phase phase;
	int64_t idle_s,
	    timeout_s; /* for how long the roll has made no progress, and may make none */
	bool is_online, is_drained;
	bool is_site_going_off;    /* "vrms site off" has reached this host */
	const char *absent;        /* another host that is offline or shutting down, or NULL */
	const char *last_obstacle; /* the recorded reason for which the roll waits, or "" */

	/* The rest is known only to the host whose turn it is. */
	bool is_own_turn;
	bool is_ordered;   /* root has told this host to take part */
	bool has_rebooted; /* since it has begun its turn */
	bool stays_drained;
	enum vrms_roll_command command;
	const char *failure;  /* of the command */
	const char *obstacle; /* why the cluster cannot do without the host now, or NULL */
};

enum vrms_roll_action {
	VRMS_ROLL_DO_NOTHING,
	VRMS_ROLL_DO_WAIT, /* record the reason */
	VRMS_ROLL_DO_FAIL, /* stop the roll for the reason */
	VRMS_ROLL_DO_DRAIN,
	VRMS_ROLL_DO_COMMAND,
	VRMS_ROLL_DO_REBOOT,
	VRMS_ROLL_DO_UNDRAIN,
	VRMS_ROLL_DO_NEXT_HOST,
};

struct vrms_roll_step {
	enum vrms_roll_action action;
	char reason[512];
};

struct vrms_roll_step vrms_roll_decide(const struct vrms_roll_view *view);

/* Returns whether an obstacle would hold the action back.  Looking for obstacles is slow, so the
 * caller first decides without one, and looks only if this says so. */
bool vrms_roll_needs_health(enum vrms_roll_action action);

#endif
