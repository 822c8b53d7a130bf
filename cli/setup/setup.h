/* setup.h - one run of "vrms setup": what it knows, and the steps that it shows and then takes.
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
	json_t *findings;   /* the doctor's; "mended": true where a step does that */
	const char *host;   /* this one */
	const char *beats;  /* the beat area; NULL: none */
	int64_t overcommit; /* virtual processors for each real one */
	bool observe_only;

	/* [{why, crm, pcs}]: lines for a shell.  One of this host may have "run": true and "undo".
	 */
	json_t *steps;
	json_t *notes;              /* texts: what is left out, and why */
	json_t *left;               /* names of the hosts that are not set up after this run */
	const char *before, *after; /* the CIB; the same pointer while nothing changes */

	json_t *record; /* of this host: {undo: [lines], started, made_conf}; NULL: none */
	const char *conf_path, *conf_before, *conf_after; /* vrmsd.conf; "" for no file */
	int daemon;                                       /* the pid of vrmsd; 0: none runs */
	bool tuning_observes;                             /* tuning = observe, after the run */
};

/* ---- setup.c */

/* Looks at the cluster; folder: of "vrms doctor --facts-to" instead, or NULL.  setup->error must be
 * set.  Call _done in every case. */
VRMS_MUST_CHECK int vrms_setup_open(struct vrms_setup *setup, const char *folder);
void vrms_setup_done(struct vrms_setup *setup);

/* Adds a step and returns it, borrowed.  pcs: NULL where the line is the same. */
json_t *vrms_setup_step(struct vrms_setup *setup, const char *why, const char *crm,
			const char *pcs);
void vrms_setup_note(struct vrms_setup *setup, const char *text);

/* Is the word one of those between blanks?  words: may be NULL. */
bool vrms_setup_has_word(const char *words, const char *word);

/* Asks Pacemaker's scheduler about a change.  -EBUSY: a resource would stop or restart because of
 * it. Live migrations and starts become notes. */
VRMS_MUST_CHECK int vrms_setup_simulate(struct vrms_setup *setup, const char *before,
					const char *after);

/* Writes setup->after in one patch.  -ESTALE: the configuration is no longer setup->before's. */
VRMS_MUST_CHECK int vrms_setup_commit(struct vrms_setup *setup);

/* ---- draft_*.c: make setup->after and its steps; nothing is written. */

VRMS_MUST_CHECK int vrms_setup_plan_cluster(struct vrms_setup *setup);
VRMS_MUST_CHECK int vrms_setup_plan_cluster_undo(struct vrms_setup *setup);

/* ---- host.c */

/* Finds vrmsd, its settings and this host's record; sets setup->beats where that is NULL. */
VRMS_MUST_CHECK int vrms_setup_open_host(struct vrms_setup *setup);

/* Add steps.  tuning: the setting's new value, or NULL. */
VRMS_MUST_CHECK int vrms_setup_plan_host(struct vrms_setup *setup, const char *tuning);
void vrms_setup_plan_host_undo(struct vrms_setup *setup);

/* Take these steps. */
VRMS_MUST_CHECK int vrms_setup_apply_host(struct vrms_setup *setup);
VRMS_MUST_CHECK int vrms_setup_undo_host(struct vrms_setup *setup);

/* On a host without a running vrmsd: removes setup's lines of vrmsd.conf, and the record. */
VRMS_MUST_CHECK int vrms_setup_forget_host(struct vrms_error *error);

#endif
