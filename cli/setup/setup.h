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

#include "cli/base/task.h"
#include "cli/doctor/check.h"
#include "cli/setup/ids.h"

/* Setup builds many short texts, and runs once in a process.  The macros are vrms_check_text(),
 * _shell() and _xml() on a context that hands its texts to the task of vrms_setup_begin(). */
struct vrms_check_ctx *vrms_setup_pool(void);
#define VRMS_SETUP_TEXT(...)    vrms_check_text(vrms_setup_pool(), __VA_ARGS__)
#define VRMS_SETUP_SHELL(...)   vrms_check_shell(vrms_setup_pool(), __VA_ARGS__)
#define VRMS_SETUP_XML(element) vrms_check_xml(vrms_setup_pool(), element)

struct vrms_setup {
	struct vrms_task *task;
	struct vrms_doctor_facts facts;
	const json_t *ring; /* corosync.conf as most hosts have it, or NULL */
	struct vrms_error *error;
	json_t *findings;  /* the doctor's; "mended" is true if a step fixes one */
	const char *host;  /* the name of this host */
	const char *beats; /* the beat area; NULL: none */
	bool makes_beat_area;
	const char *repository;  /* of scheduled backups; NULL: none */
	const char *prune_hosts; /* the new value of VRMS_SETUP_PRUNE, or NULL */
	const char *plan;        /* the setting "plan" for vrmsd.conf; NULL leaves it alone */
	int64_t overcommit;      /* virtual processors for each real one */
	bool leaves_sick_hosts;  /* This run switches the property vrms-sick-hosts on. */
	bool observe_only;       /* --observe: vrmsd only watches, and the CIB is not changed */

	/* The steps are [{why, crm, pcs}], with a shell command for each of the two tools.  A step
	 * on this host may also have "run": true and "undo". */
	json_t *steps;
	size_t host_step_count; /* so many steps stand before those of the cluster */
	json_t *notes;          /* texts that say what is left out, and why */
	json_t *effects;        /* {action: text} for the migrations and starts that will follow */
	json_t *left;           /* names of the hosts that are not set up after this run */
	bool is_incomplete;     /* a note names something that was asked for and is not done */
	const char *lacked;     /* the planned value of VRMS_SETUP_LACKED */
	/* The CIB, with the same pointer while nothing changes.  Only its configuration goes to the
	 * cluster, so it may lack the empty probes. */
	const char *before, *after;

	/* This host's {undo: [lines], started, made_conf, lacked, pending}, or NULL. */
	json_t *record;
	json_t *pending; /* {property: value} for the answers that the CIB still lacks, or NULL */
	const char *conf_path, *conf_before, *conf_after; /* vrmsd.conf; "" for no file */
	const char *backup_conf;                          /* the new text of backup.conf, or NULL */
	int daemon;                                       /* the pid of vrmsd; 0: none runs */
	bool tuning_observes;                             /* tuning = observe, after the run */
};

/* ---- setup.c */

/* Returns the empty state of a run.  The task owns all texts that setup makes from now on. */
struct vrms_setup vrms_setup_begin(struct vrms_task *task);

/* Collects the facts and runs the doctor's checks.  If `folder` is not NULL, the facts come from
 * that folder of "vrms doctor --facts-to" and not from the cluster.
 * Call vrms_setup_done() even after a failure. */
VRMS_MUST_CHECK int vrms_setup_open(struct vrms_setup *setup, const char *folder);
void vrms_setup_done(struct vrms_setup *setup);

/* Begins a further phase of the run, without steps or notes.  It starts from that CIB, or from
 * the running cluster's if `cib` is NULL. */
VRMS_MUST_CHECK int vrms_setup_restart(struct vrms_setup *setup, const char *cib);

/* Adds a step and returns a borrowed reference to it.  `pcs` is NULL if the command is the same for
 * both tools. */
json_t *vrms_setup_step(struct vrms_setup *setup, const char *why, const char *crm,
			const char *pcs);

/* Prints the steps, the notes and the effects: in words, or as a script if details are wanted. */
void vrms_setup_print(const struct vrms_setup *setup, bool is_undo);

/* Adds a note, unless it is there already. */
void vrms_setup_note(struct vrms_setup *setup, const char *text);

/* These add a note with a formatted text, and a step that has such a text and no command. */
#define VRMS_SETUP_NOTE(setup, ...) vrms_setup_note(setup, VRMS_SETUP_TEXT(__VA_ARGS__))
#define VRMS_SETUP_DESCRIBE(setup, ...) \
	vrms_setup_step(setup, VRMS_SETUP_TEXT(__VA_ARGS__), "", NULL)

/* Returns the value that the last run on this host has failed to record in the CIB, or NULL. */
const char *vrms_setup_pending(const struct vrms_setup *setup, const char *property);

/* Returns true if a list that is separated by spaces contains the word, in any case.  `words` may
 * be NULL. */
bool vrms_setup_has_word(const char *words, const char *word);

/* Returns true if the path can stand as it is in the CIB and in a settings file. */
bool vrms_setup_is_plain_path(const char *path);
#define VRMS_SETUP_NO_PLAIN_PATH "is no absolute path of at most 255 ASCII characters"

/* ---- safety.c */

/* What the hosts' libvirt says about a VM. */
struct vrms_setup_vm {
	const char *host;     /* where Pacemaker has it, or NULL */
	bool is_known;        /* its definition was read, and that host's libvirt has answered */
	const char *conflict; /* how libvirt contradicts Pacemaker, or NULL */
};
struct vrms_setup_vm vrms_setup_locate(const struct vrms_setup *setup, const char *id);

/* Asks Pacemaker's scheduler about the change from setup->before to setup->after, now and after all
 * maintenance has ended.  Returns -EBUSY if the change would stop or restart a resource, or could
 * start a second copy of a VM.  Otherwise it replaces setup->effects. */
VRMS_MUST_CHECK int vrms_setup_simulate(struct vrms_setup *setup);

/* Returns -ENOTSUP if the schema that setup->after names does not allow it. */
VRMS_MUST_CHECK int vrms_setup_validate(struct vrms_setup *setup);

/* Writes setup->after to the cluster in one patch.  Returns -ESTALE if the configuration has
 * changed since setup->before was read. */
VRMS_MUST_CHECK int vrms_setup_commit(struct vrms_setup *setup);

/* ---- replan.c */

/* Calls vrms_setup_commit().  If the configuration has changed, it plans the cluster's part again,
 * and returns -ESTALE only if that gives other steps or the configuration keeps changing. */
VRMS_MUST_CHECK int vrms_setup_commit_or_replan(struct vrms_setup *setup, bool is_undo);

/* ---- beats.c */

/* Returns the beat area that the CIB names, or NULL. */
const char *vrms_setup_beats_in(const struct vrms_cib *cib);

/* Takes the path that the administrator has typed, if there is one, and checks setup->beats. */
VRMS_MUST_CHECK int vrms_setup_choose_beats(struct vrms_setup *setup, const char *typed);

/* The beat area is initialized only if the administrator has typed its path in this run and the
 * cluster does not use it yet.  Otherwise this host must see it. */
VRMS_MUST_CHECK int vrms_setup_plan_beats(struct vrms_setup *setup, bool is_typed);
VRMS_MUST_CHECK int vrms_setup_apply_beats(struct vrms_setup *setup);

/* ---- plan_*.c: these compute setup->after and its steps, and write nothing. */

VRMS_MUST_CHECK int vrms_setup_plan_cluster(struct vrms_setup *setup);
VRMS_MUST_CHECK int vrms_setup_plan_cluster_undo(struct vrms_setup *setup);

/* ---- offers.c: `typed` is the option's value or NULL.  Without it the answer that the CIB records
 * counts.  Without that, the administrator is asked or gets a note. */

void vrms_setup_choose_plan(struct vrms_setup *setup, const char *typed);
VRMS_MUST_CHECK int vrms_setup_plan_backups(struct vrms_setup *setup, const char *typed);

/* A cluster without VMs is new, and is not asked. */
void vrms_setup_choose_sick_hosts(struct vrms_setup *setup);

/* ---- change_over.c: with `is_back`, the VMs that were changed over get VirtualDomain again. */

/* Returns true if a resource or a template has the agent ocf:heartbeat:VirtualDomain. */
bool vrms_setup_can_change_over(const struct vrms_cib *cib);

/* Adds the steps, and sets setup->after to the CIB as it will be after Pacemaker's probes.  Returns
 * -EBUSY if a VM would be disturbed or would get other defaults. */
VRMS_MUST_CHECK int vrms_setup_plan_change_over(struct vrms_setup *setup, bool is_back);

/* Changes the running cluster, or continues an interrupted change.  If the new agent fails, the
 * change is reverted. */
VRMS_MUST_CHECK int vrms_setup_apply_change_over(struct vrms_setup *setup, bool is_back);

/* ---- host.c */

#define VRMS_SETUP_BACKUP_CONF VRMS_CONFDIR "/backup.conf"
#define VRMS_SETUP_MARK        " # by vrms setup" /* ends each line that setup writes into a file */

/* Writes setup->record to its file. */
VRMS_MUST_CHECK int vrms_setup_save_record(struct vrms_setup *setup);

/* Runs a line of the shell.  A non-zero exit status is -EIO. */
VRMS_MUST_CHECK int vrms_setup_shell(const char *line, struct vrms_error *error);

/* Adds a step that runs a line on this host.  `undo` is the line that reverts it, or NULL. */
void vrms_setup_add_command(struct vrms_setup *setup, const char *why, const char *line,
			    const char *undo);

/* Returns true if vrmsd.conf has a line for that setting. */
bool vrms_setup_conf_has(const struct vrms_setup *setup, const char *name);

/* Finds the running vrmsd, and reads its settings and this host's record of earlier runs.  If
 * setup->beats is NULL, it is set from the settings. */
VRMS_MUST_CHECK int vrms_setup_open_host(struct vrms_setup *setup);

/* These plan the steps on this host.  `tuning` is the new value of that setting, or NULL. */
VRMS_MUST_CHECK int vrms_setup_plan_host(struct vrms_setup *setup, const char *tuning);
void vrms_setup_plan_host_undo(struct vrms_setup *setup);

/* These carry out the planned steps on this host. */
VRMS_MUST_CHECK int vrms_setup_apply_host(struct vrms_setup *setup);
VRMS_MUST_CHECK int vrms_setup_undo_host(struct vrms_setup *setup);

/* Writes the setting "tuning" into vrmsd.conf, and lets a running vrmsd read the file again.
 * Returns 1 if a vrmsd runs, 0 if none does, or a negative errno. */
VRMS_MUST_CHECK int vrms_setup_save_tuning(struct vrms_task *task, const char *word);

/* Writes the heartbeat areas into vrmsd.conf in place of the present ones, which an undo must not
 * bring back, and lets vrmsd read the file again.  `second` may be NULL.  The result is as above.
 */
VRMS_MUST_CHECK int vrms_setup_save_areas(struct vrms_setup *setup, const char *first,
					  const char *second);

/* Removes setup's lines from vrmsd.conf and deletes this host's record.  vrmsd must not be running.
 */
VRMS_MUST_CHECK int vrms_setup_forget_host(struct vrms_task *task);

/* queue.c */
void vrms_setup_await_turn(void);

#endif
