/* task.h - one run of a command such as "vrms vm add" or "vrms storage create".
 *
 * A task holds the command's options, the CIB as it was last read, and the steps that are undone
 * when the command fails.  All output and all questions to the administrator go through it, so that
 * --json, --dry-run, --yes, --timeout and Ctrl-C work the same way in every command.
 *
 * A function that takes a task returns 0 or a negative errno, and leaves its message in
 * task->error.  The strings and JSON values that it returns belong to the task and are freed with
 * it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_BASE_TASK_H
#define VRMS_CLI_BASE_TASK_H

#include <errno.h>
#include <jansson.h>
#include <stdio.h>

#include "cli/base/command.h"
#include "cli/base/options.h"
#include "cluster/reply.h"
#include "common/child.h"
#include "common/columns.h"
#include "common/field.h"
#include "common/interrupt.h"
#include "pacemaker/cib.h"
#include "pacemaker/cib_follow.h"

enum {
	/* The command has done its work, but the requested state does not hold (exit status 2). */
	VRMS_TASK_NOT_SO = -EDOM,
	VRMS_TASK_UNDOS_MAX = 128,
};

struct vrms_task;
struct vrms_managed_vm;

/* Undoes one step.  `what` names the file or resource, and `old` is its former content, or NULL. */
typedef int vrms_task_undo_fn(struct vrms_task *task, const char *what, const char *old);

struct vrms_task_undo {
	vrms_task_undo_fn *run;
	const char *what, *old;
	const char *manual_command; /* does the same by hand */
};

struct vrms_task {
	struct vrms_task_options options;
	const struct vrms_call *call;       /* NULL in a task of vrms_task_init() */
	void *settings;                     /* the structure with the command's own options */
	struct vrms_vm_options *vm_options; /* is read through cli/domain/options.h */
	char **args;
	int arg_count;
	FILE *out; /* where vrms_task_print() prints */
	struct vrms_error *error;
	char *cib_text; /* Both are NULL when no Pacemaker answers on this host. */
	struct vrms_cib *cib;
	struct vrms_cib_follower follower;
	const char *here;                   /* this host's node name, once known */
	struct vrms_replies domains;        /* to the request "domains"; empty until it is sent */
	struct vrms_replies setting_params; /* likewise, to "setting-params" */
	struct vrms_managed_vm *vms;        /* all VMs known so far (cli/domain/lookup.h) */
	const char *why_outdated; /* why `vms` may lack resources of the cluster, or NULL */
	/* The CIB that the scheduler predicted for the last change (cli/vm/preview.h). */
	const char *simulated_cib;
	/* A changed CIB that would disturb only the selected VMs, and the scheduler's result. */
	struct {
		const char *changed, *simulated;
		int64_t until_ms;
	} harmless;
	json_t *report; /* what --json prints */
	json_t *result; /* what a plain task prints instead, or NULL; the task frees it */
	/* The JSON values and the memory that are freed with the task. */
	json_t *owned;
	void **blocks;
	size_t block_count;
	int64_t began_ms;
	/* While this is set, signals, --no-wait and --timeout are ignored, and no question is
	 * asked. */
	bool is_undoing;
	bool has_progress;
	struct vrms_task_undo undos[VRMS_TASK_UNDOS_MAX];
	int undo_count;
};

typedef int vrms_task_work(struct vrms_task *task);

/* Runs work() in a new task, undoes its steps if it fails, and prints the report for --json.  It
 * returns what a vrms_command_run returns. */
int vrms_task_run(const struct vrms_call *call, vrms_task_work *work, struct vrms_error *error);

/* A command's row names its work with this macro, to have it run by vrms_task_run(). */
#define VRMS_TASK(function) .run = vrms_task_command, .work = function
vrms_command_run vrms_task_command;

/* A plain task is for a command that registers no undo steps.  A signal ends its process, until
 * vrms_task_hold_signals() is called.  Its work may return an exit status, and --json prints
 * task->result if the work has set it. */
#define VRMS_PLAIN_TASK(function) .run = vrms_task_plain_command, .work = function
vrms_command_run vrms_task_plain_command;

/* These set up and free a task for a caller that only uses some steps of "vrms vm", as "vrms drain"
 * does.  vrms_task_done() accepts a zeroed task. */
void vrms_task_init(struct vrms_task *task, const struct vrms_task_options *options, FILE *out,
		    struct vrms_error *error);
void vrms_task_done(struct vrms_task *task);

/* Reads the CIB again.  Pointers into the previous CIB become invalid. */
VRMS_MUST_CHECK int vrms_task_refresh(struct vrms_task *task);

/* Does the same in a loop that waits, where only the first call asks Pacemaker (cib_follow.h).  The
 * loop pauses with vrms_task_await_change(). */
VRMS_MUST_CHECK int vrms_task_follow(struct vrms_task *task);

/* These hand a JSON reference, memory from malloc(), or a newly formatted string to the task, which
 * frees it at its end.  Each returns the value, and the first two accept NULL. */
json_t *vrms_task_own(struct vrms_task *task, json_t *value);
void *vrms_task_adopt(struct vrms_task *task, void *memory);
const char *vrms_task_text(struct vrms_task *task, const char *format, ...) VRMS_PRINTF(2, 3);
/* Returns a copy of the text up to `end`, which points into it. */
const char *vrms_task_slice(struct vrms_task *task, const char *text, const char *end);
/* These quote a word for the shell.  The second one is for a command's last argument, and puts "--"
 * before a word that begins with a dash. */
const char *vrms_task_quote(struct vrms_task *task, const char *word);
const char *vrms_task_argument(struct vrms_task *task, const char *word);
/* Makes a path absolute, so that other hosts and programs can use it.  NULL stays NULL. */
const char *vrms_task_path(struct vrms_task *task, const char *path);
/* Returns the time `ms` milliseconds from now, in the format of Pacemaker's rules. */
const char *vrms_task_date(struct vrms_task *task, int64_t ms);
int64_t vrms_task_elapsed_ms(const struct vrms_task *task);

/* Prints a line for the administrator, or with --json appends it to the report's array `key`.  The
 * next two do this for each string of an array and for each line of a text. */
void vrms_task_print(struct vrms_task *task, const char *key, const char *format, ...)
    VRMS_PRINTF(3, 4);
void vrms_task_print_all(struct vrms_task *task, const char *key, const json_t *lines);
void vrms_task_print_lines(struct vrms_task *task, const char *key, const char *text);

/* Prints a note, which a plain task leaves out with --json.  Its control characters are masked. */
#define VRMS_SAY(task, ...) vrms_task_print(task, "notes", __VA_ARGS__)

/* Returns whether details are wanted, which --verbose, --dry-run and --json ask for. */
bool vrms_task_is_verbose(const struct vrms_task *task);
/* Prints a note only if details are wanted.  Otherwise the arguments are not evaluated. */
#define VRMS_DETAIL(task, ...) (vrms_task_is_verbose(task) ? VRMS_SAY(task, __VA_ARGS__) : (void)0)

/* Prints the table, unless --json is given. */
void vrms_task_print_table(const struct vrms_task *task, const struct vrms_columns *table);
/* Appends an entry to the report's array `key`, which only --json prints.  It takes over the
 * reference. */
void vrms_task_report(struct vrms_task *task, const char *key, json_t *entry);

/* Shows what is going on in one line that is overwritten, if standard error is a terminal. */
void vrms_task_progress(struct vrms_task *task, const char *format, ...) VRMS_PRINTF(2, 3);

/* Shows the warning and asks whether to go on.  Returns 0, or -ECANCELED when the answer is no or
 * when there is neither a terminal nor --yes.  A dry run only adds it to the report's "questions".
 */
VRMS_MUST_CHECK int vrms_task_confirm(struct vrms_task *task, const char *format, ...)
    VRMS_PRINTF(2, 3);
/* Asks whether to carry out a plan that has been printed.  Returns the same, but asks in spite of
 * --json. */
VRMS_MUST_CHECK int vrms_task_ask(struct vrms_task *task, const char *question);
/* Returns whether optional questions are asked, which takes a terminal and none of --yes, --json
 * and --dry-run. */
bool vrms_task_is_interactive(const struct vrms_task *task);
/* Returns true if the task is interactive and the administrator answers yes. */
bool vrms_task_offer(const struct vrms_task *task, const char *question);
/* Shows the question and returns one line from standard input, or "" if there is none. */
const char *vrms_task_prompt(struct vrms_task *task, const char *question);

/* Until vrms_interrupt_defer(), a signal ends the process at once (common/interrupt.h), with the
 * message, the exit status and the JSON of any interrupted command. */
void vrms_task_end_at_once(const struct vrms_task *task);

/* Blocks SIGINT, SIGTERM and SIGHUP for the rest of the process, so that only a pause or a sleep
 * receives them. */
void vrms_task_hold_signals(void);
/* Sleeps, and returns -EINTR if a held signal is pending or arrives.  Each signal ends only one
 * pause, so the clean-up after it can wait until a second one comes. */
VRMS_MUST_CHECK int vrms_task_pause(int64_t ms, struct vrms_error *error);

/* Pauses, and returns -EINTR if a signal has arrived or VRMS_TASK_NOT_SO if --timeout is over.
 * With 0 ms it only checks for a signal. */
VRMS_MUST_CHECK int vrms_task_sleep(struct vrms_task *task, int64_t ms);

/* These do the same as the last two, but also end when the CIB has changed since it was read. */
VRMS_MUST_CHECK int vrms_task_pause_for_change(const struct vrms_cib_follower *follower, int64_t ms,
					       struct vrms_error *error);
VRMS_MUST_CHECK int vrms_task_await_change(struct vrms_task *task, int64_t ms);

/* Runs a program at the administrator's terminal without a time limit, and passes signals on to it.
 * With --dry-run it prints the command line instead.  Returns -EIO when the program has failed; the
 * program has then printed the reason itself.  check(), which may be NULL, is called each second,
 * and an error from it kills the program. */
VRMS_MUST_CHECK int vrms_task_spawn_while(struct vrms_task *task, const char *const *argv,
					  int (*check)(struct vrms_task *task, void *context),
					  void *context);
VRMS_MUST_CHECK static inline int vrms_task_spawn(struct vrms_task *task, const char *const *argv)
{
	return vrms_task_spawn_while(task, argv, NULL, NULL);
}
/* Runs a short program whose output is of no interest.  With --dry-run it prints the command line
 * instead. */
VRMS_MUST_CHECK int vrms_task_call(struct vrms_task *task, const char *const *argv);
void vrms_task_print_command(struct vrms_task *task, const char *const *argv);

/* Registers a step that is run if the command fails.  The steps run in reverse order.  The format
 * gives the command with which the administrator can do the same by hand.  `what` and `old` are
 * not copied.  They must live as long as the task, because the steps run after the work. */
void vrms_task_push_undo(struct vrms_task *task, vrms_task_undo_fn *run, const char *what,
			 const char *old, const char *format, ...) VRMS_PRINTF(5, 6);

/* Runs those steps, and puts the task's error into the report.  vrms_task_run() does this itself.
 */
void vrms_task_undo_all(struct vrms_task *task);

/* Returns a new JSON string with the formatted text.  Bytes that are not valid UTF-8 are replaced.
 */
json_t *vrms_json_message(const char *format, ...) VRMS_PRINTF(1, 2);

#endif
