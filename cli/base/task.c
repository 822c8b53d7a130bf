/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/base/task.h"

#include <assert.h>
#include <ctype.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "cli/base/text_page.h"
#include "common/array.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/confirm.h"
#include "common/file.h"
#include "common/format.h"
#include "common/json_output.h"
#include "common/local_time.h"
#include "common/printable.h"
#include "common/utf8.h"
#include "pacemaker/cib_change.h"

enum { CALL_MS = 120000 };

/* ---- texts */

VRMS_PRINTF(1, 0) static char *format_text(const char *format, va_list values)
{
	char *text;

	if (vasprintf(&text, format, values) < 0) {
		vrms_out_of_memory();
	}
	return text;
}

VRMS_PRINTF(1, 0) static json_t *format_message(const char *format, va_list values)
{
	char *text VRMS_CLEANUP(vrms_freep) = format_text(format, values);

	vrms_utf8_mend(text);
	return VRMS_ALLOCATED(json_string_nocheck(text));
}

json_t *vrms_json_message(const char *format, ...)
{
	va_list values;

	va_start(values, format);
	json_t *string = format_message(format, values);

	va_end(values);
	return string;
}

json_t *vrms_task_own(struct vrms_task *task, json_t *value)
{
	if (value != NULL && json_array_append_new(task->owned, value) < 0) {
		vrms_out_of_memory();
	}
	return value;
}

void *vrms_task_adopt(struct vrms_task *task, void *memory)
{
	*VRMS_APPEND(task->blocks, task->block_count) = memory;
	return memory;
}

const char *vrms_task_text(struct vrms_task *task, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	char *text = format_text(format, values);

	va_end(values);
	return vrms_task_adopt(task, text);
}

const char *vrms_task_slice(struct vrms_task *task, const char *text, const char *end)
{
	return vrms_task_adopt(task, VRMS_ALLOCATED(strndup(text, (size_t)(end - text))));
}

static const char *join(struct vrms_task *task, const char *const *args)
{
	char *text = NULL;
	size_t size;
	FILE *out = VRMS_ALLOCATED(open_memstream(&text, &size));

	for (size_t i = 0; args[i] != NULL; i++) {
		fputs(i > 0 ? " " : "", out);
		vrms_shell_print(args[i], out);
	}
	if (fclose(out) != 0) {
		vrms_out_of_memory();
	}
	return vrms_task_adopt(task, text);
}

const char *vrms_task_quote(struct vrms_task *task, const char *word)
{
	return join(task, VRMS_ARGV(word));
}

const char *vrms_task_argument(struct vrms_task *task, const char *word)
{
	return join(task, word[0] == '-' ? VRMS_ARGV("--", word) : VRMS_ARGV(word));
}

const char *vrms_task_path(struct vrms_task *task, const char *path)
{
	char *folder VRMS_CLEANUP(vrms_freep) =
	    path == NULL || path[0] == '/' ? NULL : getcwd(NULL, 0);

	return folder == NULL ? path : vrms_task_text(task, "%s/%s", folder, path);
}

const char *vrms_task_date(struct vrms_task *task, int64_t ms)
{
	return vrms_task_text(task, "%s", vrms_utc_date_in((ms + 999) / 1000).text);
}

/* ---- output and questions */

static void clear_progress(struct vrms_task *task)
{
	fputs(task->has_progress ? "\r\033[K" : "", stderr);
	task->has_progress = false;
}

void vrms_task_progress(struct vrms_task *task, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	char *text VRMS_CLEANUP(vrms_freep) = format_text(format, values);

	va_end(values);
	/* Wrapping (DECAWM) is switched off, because a wrapped line could not be overwritten. */
	if (isatty(STDERR_FILENO)) {
		fprintf(stderr, "\r\033[?7l%3lld s  %s\033[K\033[?7h",
			(long long)vrms_task_elapsed_ms(task) / 1000, vrms_printable(text).text);
		task->has_progress = true;
	}
}

void vrms_task_report(struct vrms_task *task, const char *key, json_t *entry)
{
	vrms_field_push(task->report, key, entry);
}

void vrms_task_print(struct vrms_task *task, const char *key, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	json_t *line = format_message(format, values);

	va_end(values);
	if (!task->options.json) {
		clear_progress(task);
		/* The output of --dry-run is a shell script, so all lines but its commands are
		 * comments. */
		fputs(task->options.script_tool != NULL && strcmp(key, "commands") != 0 ? "# " : "",
		      task->out);
		vrms_printable_line(json_string_value(line), task->out);
		fflush(task->out);
	}
	vrms_task_report(task, key, line);
}

void vrms_task_print_all(struct vrms_task *task, const char *key, const json_t *lines)
{
	VRMS_EACH (line, lines) {
		vrms_task_print(task, key, "%s", json_string_value(line));
	}
}

void vrms_task_print_lines(struct vrms_task *task, const char *key, const char *text)
{
	for (; *(text += strspn(text, "\n")) != '\0'; text = strchrnul(text, '\n')) {
		vrms_task_print(task, key, "%.*s", (int)strcspn(text, "\n"), text);
	}
}

bool vrms_task_is_verbose(const struct vrms_task *task)
{
	return task->options.verbose || task->options.dry_run || task->options.json;
}

void vrms_task_print_table(const struct vrms_task *task, const struct vrms_columns *table)
{
	if (!task->options.json) {
		vrms_columns_print(table, task->out);
	}
}

const char *vrms_task_prompt(struct vrms_task *task, const char *question)
{
	char line[1024];

	clear_progress(task);
	fprintf(stderr, "%s ", vrms_printable(question).text);
	bool has_line = !*vrms_interrupt_flag() && fgets(line, sizeof(line), stdin) != NULL;

	fputs(has_line && isatty(STDIN_FILENO) ? "" : "\n", stderr);
	/* The time that the administrator takes to answer does not count towards --timeout. */
	task->began_ms = vrms_now_ms();
	return has_line ? vrms_task_text(task, "%.*s", (int)strcspn(line, "\r\n"), line) : "";
}

int vrms_task_confirm(struct vrms_task *task, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	const char *warning = vrms_task_adopt(task, format_text(format, values));

	va_end(values);
	if (task->options.dry_run) {
		vrms_task_report(task, "questions", vrms_json_message("%s", warning));
	}
	if (task->options.yes || task->options.dry_run || task->is_undoing) {
		return 0;
	}
	if (!isatty(STDIN_FILENO) || task->options.json) {
		return vrms_error_set(task->error, -ECANCELED, "%s; --yes goes on all the same",
				      warning);
	}
	/* A name at the beginning keeps its case. */
	int first = format[0] == '%' ? warning[0] : toupper((unsigned char)warning[0]);
	const char *answer =
	    vrms_task_prompt(task, vrms_task_text(task, "%c%s. Go on? [y/N]", first, warning + 1));

	if (strcasecmp(answer, "y") != 0 && strcasecmp(answer, "yes") != 0) {
		return vrms_error_set(task->error, -ECANCELED, "not done");
	}
	return 0;
}

int vrms_task_ask(struct vrms_task *task, const char *question)
{
	return vrms_confirm(question, task->options.yes || task->options.dry_run, task->error);
}

bool vrms_task_is_interactive(const struct vrms_task *task)
{
	return !task->options.yes && !task->options.json && !task->options.dry_run &&
	       isatty(STDIN_FILENO);
}

bool vrms_task_offer(const struct vrms_task *task, const char *question)
{
	return vrms_task_is_interactive(task) && vrms_confirm(question, false, NULL) == 0;
}

/* ---- programs */

void vrms_task_print_command(struct vrms_task *task, const char *const *argv)
{
	vrms_task_print_lines(task, "commands", join(task, argv));
}

int vrms_task_call(struct vrms_task *task, const char *const *argv)
{
	if (task->options.dry_run) {
		vrms_task_print_command(task, argv);
		return 0;
	}
	vrms_interrupt_defer();
	return vrms_child_check(&(struct vrms_child_spec){.argv = argv, .timeout_ms = CALL_MS},
				task->error);
}

/* The loop calls waitpid() itself, because it has to pass each signal on to the program. */
enum { SPAWN_POLL_MS = 20, POLLS_PER_CHECK = 50 };

int vrms_task_spawn_while(struct vrms_task *task, const char *const *argv,
			  int (*check)(struct vrms_task *task, void *context), void *context)
{
	const struct vrms_child_spec spec = {.argv = argv,
					     .group = VRMS_CHILD_FOREGROUND,
					     .output_fd = task->options.json ? STDERR_FILENO : 0};
	pid_t pid;
	int status = -1, rc = vrms_task_sleep(task, 0);

	if (rc < 0) {
		return rc;
	}
	if (task->options.dry_run) {
		return vrms_task_call(task, argv);
	}
	clear_progress(task);
	vrms_interrupt_defer();
	rc = vrms_child_start(&spec, &pid);
	if (rc < 0) {
		return vrms_error_errno(task->error, rc, "%s", argv[0]);
	}
	for (int polls = 1; check != NULL && rc == 0 && waitpid(pid, &status, WNOHANG) == 0;
	     polls++) {
		vrms_sleep_ms(SPAWN_POLL_MS);
		rc = vrms_task_sleep(task, 0);
		if (rc == 0 && polls % POLLS_PER_CHECK == 0) {
			rc = check(task, context);
		}
	}
	if (rc < 0) {
		kill(pid, SIGKILL);
	}
	while (status == -1 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
		kill(pid, SIGINT);
	}
	if (rc < 0 || status == 0) {
		return rc;
	}
	rc = vrms_task_sleep(task, 0);
	if (rc < 0) {
		return rc;
	}
	return vrms_error_set(task->error, -EIO, "%s has failed", argv[0]);
}

/* ---- the run */

static int on_join_wait(void *task)
{
	vrms_task_progress(task, "this host is joining the cluster");
	return vrms_task_sleep(task, 1);
}

/* It takes over the text in every case. */
static int replace_cib(struct vrms_task *task, char *text)
{
	struct vrms_cib *cib = NULL;
	int rc = vrms_cib_read(text, strlen(text), "CIB", &cib, task->error);

	if (rc < 0) {
		vrms_cib_follower_done(&task->follower);
		free(text);
		return rc;
	}
	vrms_cib_free(task->cib);
	free(task->cib_text);
	task->cib = cib;
	task->cib_text = text;
	return 0;
}

int vrms_task_refresh(struct vrms_task *task)
{
	char *text;

	vrms_cib_follower_done(&task->follower);
	int rc = vrms_cib_fetch_joined(on_join_wait, task, &text, task->error);

	return rc < 0 ? rc : replace_cib(task, text);
}

int vrms_task_follow(struct vrms_task *task)
{
	int rc = vrms_cib_follower_read(&task->follower, on_join_wait, task, task->error);

	return rc <= 0 ? rc : replace_cib(task, vrms_xstrdup(task->follower.text));
}

void vrms_task_push_undo(struct vrms_task *task, vrms_task_undo_fn *run, const char *what,
			 const char *old, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	const char *command = vrms_task_adopt(task, format_text(format, values));

	va_end(values);
	assert(task->undo_count < VRMS_TASK_UNDOS_MAX);
	if (!task->options.dry_run && !task->is_undoing) {
		vrms_interrupt_defer();
		task->undos[task->undo_count++] = (struct vrms_task_undo){run, what, old, command};
	}
}

/* After one undo step has failed, the remaining ones are only printed.  Otherwise disks could be
 * deleted while their VM still runs. */
void vrms_task_undo_all(struct vrms_task *task)
{
	const struct vrms_error first = *task->error;
	bool is_stuck = false;

	task->is_undoing = true;
	task->options.no_wait = false;
	while (task->undo_count > 0) {
		const struct vrms_task_undo *undo = &task->undos[--task->undo_count];

		if (!is_stuck && undo->run(task, undo->what, undo->old) < 0) {
			VRMS_SAY(task,
				 "not everything was undone (%s); left to do:", task->error->text);
			is_stuck = true;
		}
		if (is_stuck) {
			vrms_task_print(task, "left", "%s", undo->manual_command);
		}
	}
	*task->error = first;
	json_object_set_new(task->report, "error", vrms_json_message("%s", first.text));
}

static int check_and_work(struct vrms_task *task, vrms_task_work *work)
{
	for (int i = 0; i < task->arg_count; i++) {
		if (task->args[i][0] == '\0' || !vrms_utf8_is(task->args[i])) {
			return vrms_error_set(task->error, -EINVAL, "'%s' is empty, or not UTF-8",
					      task->args[i]);
		}
	}
	return work(task);
}

void vrms_task_init(struct vrms_task *task, const struct vrms_task_options *options, FILE *out,
		    struct vrms_error *error)
{
	*task = (struct vrms_task){
	    .options = *options,
	    .out = out,
	    .error = error,
	    .report = json_object(),
	    .owned = json_array(),
	    .began_ms = vrms_now_ms(),
	};
}

void vrms_task_done(struct vrms_task *task)
{
	clear_progress(task);
	while (task->block_count > 0) {
		free(task->blocks[--task->block_count]);
	}
	free(task->blocks);
	vrms_cib_free(task->cib);
	free(task->cib_text);
	vrms_cib_follower_done(&task->follower);
	json_decref(task->report);
	json_decref(task->result);
	json_decref(task->owned);
}

static void init_for_call(struct vrms_task *task, const struct vrms_call *call,
			  struct vrms_error *error)
{
	static const struct vrms_task_options none;

	vrms_task_init(task, call->command->settings_bytes > 0 ? call->settings : &none, stdout,
		       error);
	task->options.dry_run |= task->options.script_tool != NULL;
	task->call = call;
	task->settings = call->settings;
	task->args = call->argv;
	task->arg_count = call->argc;
}

int vrms_task_run(const struct vrms_call *call, vrms_task_work *work, struct vrms_error *error)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};

	init_for_call(&task, call, error);
	vrms_interrupt_catch(true);
	int rc = check_and_work(&task, work);

	vrms_interrupt_defer();
	if (rc < 0) {
		vrms_task_undo_all(&task);
		snprintf(error->text, sizeof(error->text), "%.511s",
			 vrms_printable(error->text).text);
	}
	clear_progress(&task);
	if (task.options.json) {
		vrms_field_set_bool(task.report, "holds", rc == 0);
		vrms_field_set_int(task.report, "took_ms", vrms_task_elapsed_ms(&task));
		json_dumpf(task.report, stdout, JSON_INDENT(1));
		putchar('\n');
	}
	return rc == VRMS_TASK_NOT_SO ? VRMS_EXIT_NOT_SO : rc;
}

int vrms_task_command(const struct vrms_call *call, struct vrms_error *error)
{
	return vrms_task_run(call, call->command->work, error);
}

int vrms_task_plain_command(const struct vrms_call *call, struct vrms_error *error)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};

	init_for_call(&task, call, error);
	int rc = call->command->work(&task);

	if (task.options.json && task.result != NULL) {
		vrms_page_print_json(task.result, false);
	}
	return rc;
}
