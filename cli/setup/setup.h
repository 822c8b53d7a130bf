/* setup.h - the state of one run of "vrms setup".
 *
 * Setup changes production clusters, so it works in two phases.  First it plans its changes to the
 * CIB and to this host as a list of steps, and writes nothing.  It applies them only after the
 * administrator has seen and confirmed them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SETUP_SETUP_H
#define VRMS_CLI_SETUP_SETUP_H

#include "cli/doctor/check.h"

/* Setup builds many short texts, and runs once in a process.  They are therefore kept in one pool
 * that is never freed.  The macros are vrms_check_text(), _shell() and _xml() on that pool. */
struct vrms_check_ctx *vrms_setup_pool(void);
#define VRMS_SETUP_TEXT(...)    vrms_check_text(vrms_setup_pool(), __VA_ARGS__)
#define VRMS_SETUP_SHELL(...)   vrms_check_shell(vrms_setup_pool(), __VA_ARGS__)
#define VRMS_SETUP_XML(element) vrms_check_xml(vrms_setup_pool(), element)

struct vrms_setup {
	struct vrms_doctor_facts facts;
	const json_t *ring; /* corosync.conf as most hosts have it, or NULL */
	struct vrms_error *error;
	json_t *findings;   /* the doctor's; "mended" is true if a step fixes one */
	const char *host;   /* the name of this host */
	const char *beats;  /* the beat area; NULL: none */
	int64_t overcommit; /* virtual processors for each real one */
	bool observe_only;  /* --observe: vrmsd only watches, and the CIB is not changed */

	/* The steps are [{why, crm, pcs}], with a shell command for each of the two tools.  A step
	 * on this host may also have "run": true and "undo". */
	json_t *steps;
	json_t *notes;              /* texts that say what is left out, and why */
	json_t *left;               /* names of the hosts that are not set up after this run */
	const char *before, *after; /* the CIB; the same pointer while nothing changes */

	json_t *record; /* this host's {undo: [lines], started, made_conf}, or NULL */
	const char *conf_path, *conf_before, *conf_after; /* vrmsd.conf; "" for no file */
	int daemon;                                       /* the pid of vrmsd; 0: none runs */
	bool tuning_observes;                             /* tuning = observe, after the run */
};

/* ---- setup.c */

/* Collects the facts and runs the doctor's checks.  If `folder` is not NULL, the facts come from
 * that folder of "vrms doctor --facts-to" and not from the cluster.  setup->error must be set.
 * Call vrms_setup_done() even after a failure. */
VRMS_MUST_CHECK int vrms_setup_open(struct vrms_setup *setup, const char *folder);
void vrms_setup_done(struct vrms_setup *setup);

/* Adds a step and returns a borrowed reference to it.  `pcs` is NULL if the command is the same for
 * both tools. */
json_t *vrms_setup_step(struct vrms_setup *setup, const char *why, const char *crm,
			const char *pcs);
void vrms_setup_note(struct vrms_setup *setup, const char *text);

/* Returns true if a list that is separated by spaces contains the word, in any case.  `words` may
 * be NULL. */
bool vrms_setup_has_word(const char *words, const char *word);

/* Asks Pacemaker's scheduler about a change.  Returns -EBUSY if the change would stop or restart a
 * resource.  Live migrations and starts are added to the notes. */
VRMS_MUST_CHECK int vrms_setup_simulate(struct vrms_setup *setup, const char *before,
					const char *after);

/* Writes setup->after to the cluster in one patch.  Returns -ESTALE if the configuration has
 * changed since setup->before was read. */
VRMS_MUST_CHECK int vrms_setup_commit(struct vrms_setup *setup);

/* ---- plan_*.c: these compute setup->after and its steps, and write nothing. */

VRMS_MUST_CHECK int vrms_setup_plan_cluster(struct vrms_setup *setup);
VRMS_MUST_CHECK int vrms_setup_plan_cluster_undo(struct vrms_setup *setup);

/* ---- host.c */

/* Finds the running vrmsd, and reads its settings and this host's record of earlier runs.  If
 * setup->beats is NULL, it is set from the settings. */
VRMS_MUST_CHECK int vrms_setup_open_host(struct vrms_setup *setup);

/* These plan the steps on this host.  `tuning` is the new value of that setting, or NULL. */
VRMS_MUST_CHECK int vrms_setup_plan_host(struct vrms_setup *setup, const char *tuning);
void vrms_setup_plan_host_undo(struct vrms_setup *setup);

/* These carry out the planned steps on this host. */
VRMS_MUST_CHECK int vrms_setup_apply_host(struct vrms_setup *setup);
VRMS_MUST_CHECK int vrms_setup_undo_host(struct vrms_setup *setup);

/* Removes setup's lines from vrmsd.conf and deletes this host's record.  vrmsd must not be running.
 */
VRMS_MUST_CHECK int vrms_setup_forget_host(struct vrms_error *error);

#endif
