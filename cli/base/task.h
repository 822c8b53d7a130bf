/* task.h - one run of a `vrms vm` command: its options, the CIB as last read, what it tells
 * and asks the admin, and what is undone when it fails.
 *
 * Functions that take an errand return 0 or a negative errno, and leave the sentence in its
 * `error`. Texts and JSON values that they give live as long as the errand.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_BASE_TASK_H
#define VRMS_CLI_BASE_TASK_H

#include <errno.h>
#include <jansson.h>
#include <stdio.h>

#include "cli/base/command.h"
#include "common/field.h"
#include "pacemaker/cib.h"
#include "common/columns.h"

enum {
	VRMS_TASK_NOT_SO = -EDOM, /* it was done and does not hold: exit status 2 */
	VRMS_TASK_UNDOS_MAX = 128,
};

/* Of all commands; which one takes which is in table.c. */
struct vrms_task_options {
	const char *connect, *dry_run, *on, *only, *os, *iso, *prefer, *backup, *virt_type;
	const char *config_folder, *trash, *repository, *key_file;
	struct vrms_texts disks, nets, params, apart, together;
	uint64_t memory_bytes;
	int64_t cpu_count, priority, timeout_ms, for_ms,
	    stop_timeout_ms; /* priority -1: not given */
	bool json, yes, all, failed, force, cold, no_wait, serial, vnc, show_cmd, running;
	bool no_watchdog, no_agent, no_start, no_save, keep_disks, delete_disks, wipe, mappings;
};

struct vrms_task;
struct vrms_managed_vm;

typedef int vrms_task_undo_fn(struct vrms_task *task, const char *what, const char *old);

struct vrms_task_undo {
	vrms_task_undo_fn *run;
	const char *what, *old;
	const char *manual_command; /* the command that does the same */
};

struct vrms_task {
	struct vrms_task_options options;
	char **args; /* the arguments */
	int arg_count;
	FILE *out; /* where vrms_task_print() prints */
	struct vrms_error *error;
	char *cib_text; /* both NULL: no Pacemaker answers on this host */
	struct vrms_cib *cib;
	const char *here;            /* hosts.c */
	json_t *domains;             /* machine.c */
	struct vrms_managed_vm *vms; /* machine.c: all that are known so far */
	json_t *silent;              /* machine.c: {host: why its libvirt told nothing} */
	const char
	    *simulated_cib; /* commit.c: the CIB after the last change that was asked about */
	json_t *report;     /* what --json prints */
	json_t *owned;
	void **blocks;
	size_t block_count;
	int64_t began_ms;
	bool is_undoing; /* signals, --no-wait and --timeout count no more, and nobody is asked */
	bool has_progress;
	struct vrms_task_undo undos[VRMS_TASK_UNDOS_MAX];
	int undo_count;
};

typedef int vrms_task_work(struct vrms_task *task);

/* Does the work, undoes it when it fails, prints the JSON; returns as a vrms_command_run. */
int vrms_task_run(const struct vrms_call *call, vrms_task_work *work, struct vrms_error *error);

/* For a command outside `vrms vm` that takes some of its steps.  _done() accepts a zeroed one. */
void vrms_task_init(struct vrms_task *task, const struct vrms_task_options *options, FILE *out,
		    struct vrms_error *error);
void vrms_task_done(struct vrms_task *task);

/* Reads the CIB again: what was borrowed from the last one is gone. */
VRMS_MUST_CHECK int vrms_task_refresh(struct vrms_task *task);

/* Keeps a value (the reference is taken over) or a text until the end. */
json_t *vrms_task_own(struct vrms_task *task, json_t *value);
void *vrms_task_adopt(struct vrms_task *task, void *memory);
const char *vrms_task_text(struct vrms_task *task, const char *format, ...) VRMS_PRINTF(2, 3);
/* As a word for a shell; as a command's last argument, behind "--" where it needs that. */
const char *vrms_task_quote(struct vrms_task *task, const char *word);
const char *vrms_task_argument(struct vrms_task *task, const char *word);
/* From the root, for other hosts and programs; NULL stays NULL. */
const char *vrms_task_path(struct vrms_task *task, const char *path);
/* So many milliseconds from now, as Pacemaker's rules take it. */
const char *vrms_task_date(struct vrms_task *task, int64_t ms);
/* Seconds since the epoch as local time to the minute; "-" for 0. */
const char *vrms_task_time(struct vrms_task *task, int64_t time_s);
int64_t vrms_task_elapsed_ms(const struct vrms_task *task);

/* A line for the admin; with --json an entry of the report's array `key`. */
void vrms_task_print(struct vrms_task *task, const char *key, const char *format, ...)
    VRMS_PRINTF(3, 4);
void vrms_task_print_all(struct vrms_task *task, const char *key, const json_t *lines);
void vrms_task_print_lines(struct vrms_task *task, const char *key, const char *text);
void vrms_task_print_table(const struct vrms_task *task, const struct vrms_columns *table);
/* An entry, which is taken over, for --json alone. */
void vrms_task_report(struct vrms_task *task, const char *key, json_t *entry);

/* What goes on, in one line that is written over, where standard error is a terminal. */
void vrms_task_progress(struct vrms_task *task, const char *format, ...) VRMS_PRINTF(2, 3);

/* Asks whether to go on in spite of the matter.  -ECANCELED: no, or no terminal and no --yes. */
VRMS_MUST_CHECK int vrms_task_confirm(struct vrms_task *task, const char *format, ...)
    VRMS_PRINTF(2, 3);
/* A line from standard input; "" when there is none. */
const char *vrms_task_prompt(struct vrms_task *task, const char *question);

/* While nothing needs undoing, a signal may end the process at once. */
void vrms_task_exit_on_signal(bool may_end);

/* -EINTR: a signal has come; VRMS_TASK_NOT_SO: the time of --timeout is over. */
VRMS_MUST_CHECK int vrms_task_sleep(struct vrms_task *task, int64_t ms);

/* Runs a program at the admin's terminal for as long as it takes, and passes signals on.
 * With --dry-run its line is printed instead.  -EIO: it has failed, and has said why. */
VRMS_MUST_CHECK int vrms_task_spawn(struct vrms_task *task, const char *const *argv);
/* The same for a short one that has nothing to say. */
VRMS_MUST_CHECK int vrms_task_call(struct vrms_task *task, const char *const *argv);
void vrms_task_print_command(struct vrms_task *task, const char *const *argv);
#define VRMS_ARGV(...) ((const char *const[]){__VA_ARGS__, NULL})

/* To be done, the last first, when the work fails. */
void vrms_task_push_undo(struct vrms_task *task, vrms_task_undo_fn *run, const char *what,
			 const char *old, const char *format, ...) VRMS_PRINTF(5, 6);

/* A JSON string of a formatted text, whatever bytes that has. */
json_t *vrms_json_message(const char *format, ...) VRMS_PRINTF(1, 2);

#endif
