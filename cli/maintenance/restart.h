/* restart.h - a host goes away on purpose and comes back: vrms fence test and vrms drain --reboot.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_RESTART_H
#define VRMS_CLI_MAINTENANCE_RESTART_H

#include "cli/base/command.h"
#include "cli/doctor/facts.h"

/* The caller sets the members above the empty line. */
struct vrms_restart {
	const struct vrms_call *call; /* the command that is running */
	const char *host;
	int64_t timeout_ms; /* for a batch of moves, and for the way back */
	int64_t parallel;   /* <= 0: the default */
	bool json, dry_run;

	struct vrms_cib *cib; /* as it was before */
	int node;
	bool is_self, was_drained, is_drained;
	int64_t boot; /* which boot its vrmsd is of; 0: it cannot be asked */
	struct vrms_error no_boot;
	int64_t step_ms;
	json_t *steps;
};

/* A step that differs between the commands.  It returns 0, a negative errno or an exit status. */
typedef int vrms_restart_fn(struct vrms_restart *restart, struct vrms_error *error);

/* Runs these steps and stops at the first one that fails:
 *
 * 1. Check that the host is online and that the others can do without it.
 * 2. Call prepare(), which may still refuse.
 * 3. Drain the host, and check that it runs nothing and is still dispensable.  A dry run ends here.
 * 4. Call act(), which restarts the host and waits for it, unless it is this host.
 * 5. End the standby and move VMs back, unless it is this host or it was drained before.
 *
 * Returns 0, a negative errno or an exit status.  Call vrms_restart_close() in every case.
 */
VRMS_MUST_CHECK int vrms_restart_run(struct vrms_restart *restart, vrms_restart_fn *prepare,
				     vrms_restart_fn *act, struct vrms_error *error);

/* Waits until it is online after another boot. */
VRMS_MUST_CHECK int vrms_restart_wait(struct vrms_restart *restart, struct vrms_error *error);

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
