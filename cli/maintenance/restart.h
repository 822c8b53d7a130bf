/* restart.h - a host goes away on purpose and comes back: vrms fence test and vrms drain --reboot.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_RESTART_H
#define VRMS_CLI_MAINTENANCE_RESTART_H

#include "cli/base/command.h"
#include "cli/doctor/facts.h"

/* The caller fills the first four. */
struct vrms_restart {
	const char *host;
	int64_t timeout_ms; /* for a batch of moves, and for the way back */
	int64_t parallel;   /* <= 0: the default */
	bool json;

	struct vrms_cib *cib; /* as it was before */
	int node;
	bool is_self, was_drained, is_drained;
	int64_t boot; /* which boot its vrmsd is of; 0: it cannot be asked */
	struct vrms_error no_boot;
	int64_t step_ms;
	json_t *steps;
};

/* Is the host online, and can the others do without it?  Changes nothing. */
VRMS_MUST_CHECK int vrms_restart_open(struct vrms_restart *restart, struct vrms_error *error);

/* Drains it, and makes sure that it runs nothing and can still be spared.
 * Returns 0, a negative errno, or the exit status of the drain. */
VRMS_MUST_CHECK int vrms_restart_drain(struct vrms_restart *restart, bool dry_run,
				       struct vrms_error *error);

/* Waits until it is online after another boot. */
VRMS_MUST_CHECK int vrms_restart_wait(struct vrms_restart *restart, struct vrms_error *error);

/* Ends the standby and moves VMs back, unless it was drained before.  Returns as _empty(). */
VRMS_MUST_CHECK int vrms_restart_undrain(struct vrms_restart *restart, struct vrms_error *error);

/* Says what is left to do, frees, and returns rc. */
int vrms_restart_close(struct vrms_restart *restart, int rc);

/* Tells that a step is done; returns how many milliseconds it took. */
int64_t vrms_restart_step(struct vrms_restart *restart, const char *what);

int64_t vrms_restart_boot_id(const char *host,
			     struct vrms_error *error); /* 0: it does not answer */
VRMS_MUST_CHECK int vrms_restart_sleep(int64_t ms, struct vrms_error *error); /* -EINTR: a signal */

/* -EBUSY when a host's facts have a running domain; of_cluster: a resource's counts, too. */
VRMS_MUST_CHECK int vrms_restart_check_domains(const json_t *facts, bool of_cluster,
					       struct vrms_error *error);

/* reboot.c: the command, with the settings of cli/planning/context.h, and the question "reboot". */
vrms_command_run vrms_command_reboot;
vrms_gather_answer_fn vrms_reboot_answer;

#endif
