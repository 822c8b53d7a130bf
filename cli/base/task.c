/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/base/task.h"

#include <assert.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "common/printable.h"
#include "cli/base/format.h"
#include "cli/domain/delta.h"
#include "cli/domain/lookup.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/utf8.h"
#include "pacemaker/cib_change.h"

enum { CALL_MS = 120000, PIECE_BYTES = 400 };

static volatile sig_atomic_t is_interrupted, ends_at_signal;

void vrms_errand_let_end(bool may_end)
{
	ends_at_signal = may_end;
}

static void note_signal(int number)
{
	if (ends_at_signal) {
		signal(number, SIG_DFL);
		raise(number);
	}
	is_interrupted = true;
}

/* Without SA_RESTART: a question at the terminal ends, too. */
static void catch_signals(void)
{
	static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};
	const struct sigaction action = {.sa_handler = note_signal};

	for (size_t i = 0; i < VRMS_COUNT_OF(numbers); i++) {
		struct sigaction old;

		sigaction(numbers[i], &action, &old);
		if (numbers[i] == SIGHUP && old.sa_handler == SIG_IGN) { /* under nohup */
			sigaction(SIGHUP, &old, NULL);
		}
	}
}

/* ---- texts */

/* Without memory for a line of text, no undo could run either. */
static void need_memory(bool has_it)
{
	if (!has_it) {
		fputs("vrms vm: out of memory\n", stderr);
		exit(VRMS_EXIT_ERROR);
	}
}

VRMS_PRINTF(2, 0) static json_t *print_string(bool mends, const char *format, va_list values)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	need_memory(vasprintf(&text, format, values) >= 0);
	if (mends) {
		vrms_utf8_mend(text);
	}
	json_t *string = json_string_nocheck(text);

	need_memory(string != NULL);
	return string;
}

json_t *vrms_sentence(const char *format, ...)
{
	va_list values;

	va_start(values, format);
	json_t *string = print_string(true, format, values);

	va_end(values);
	return string;
}

json_t *vrms_errand_keep(struct vrms_errand *errand, json_t *value)
{
	need_memory(value == NULL || json_array_append_new(errand->kept, value) == 0);
	return value;
}

const char *vrms_errand_text(struct vrms_errand *errand, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	json_t *string = print_string(false, format, values);

	va_end(values);
	return json_string_value(vrms_errand_keep(errand, string));
}

static const char *join(struct vrms_errand *errand, const char *const *words)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	need_memory(out != NULL);
	for (size_t i = 0; words[i] != NULL; i++) {
		fputs(i > 0 ? " " : "", out);
		vrms_shell_print(words[i], out);
	}
	need_memory(fclose(out) == 0);
	return vrms_errand_text(errand, "%s", text);
}

const char *vrms_errand_quote(struct vrms_errand *errand, const char *word)
{
	return join(errand, VRMS_ARGV(word));
}

const char *vrms_errand_argument(struct vrms_errand *errand, const char *word)
{
	return join(errand, word[0] == '-' ? VRMS_ARGV("--", word) : VRMS_ARGV(word));
}

const char *vrms_errand_path(struct vrms_errand *errand, const char *path)
{
	char *folder VRMS_CLEANUP(vrms_freep) =
	    path == NULL || path[0] == '/' ? NULL : getcwd(NULL, 0);

	return folder == NULL ? path : vrms_errand_text(errand, "%s/%s", folder, path);
}

const char *vrms_errand_date(struct vrms_errand *errand, int64_t ms)
{
	time_t at = time(NULL) + (time_t)((ms + 999) / 1000);
	struct tm parts;
	char text[32];

	strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&at, &parts));
	return vrms_errand_text(errand, "%s", text);
}

const char *vrms_errand_time(struct vrms_errand *errand, int64_t time_s)
{
	time_t at = (time_t)time_s;
	struct tm parts;
	char text[32];

	if (time_s <= 0 || localtime_r(&at, &parts) == NULL) {
		return "-";
	}
	strftime(text, sizeof(text), "%Y-%m-%d %H:%M", &parts);
	return vrms_errand_text(errand, "%s", text);
}

int64_t vrms_errand_elapsed_ms(const struct vrms_errand *errand)
{
	return vrms_clock_now_ms(vrms_clock_system()) - errand->began_ms;
}

/* ---- the admin */

static void clear_progress(struct vrms_errand *errand)
{
	fputs(errand->has_progress ? "\r\033[K" : "", stderr);
	errand->has_progress = false;
}

void vrms_errand_progress(struct vrms_errand *errand, const char *text)
{
	if (isatty(STDERR_FILENO)) { /* not wrapped (DECAWM), or it could not be written over */
		fprintf(stderr, "\r\033[?7l%3lld s  %s\033[K\033[?7h",
			(long long)vrms_errand_elapsed_ms(errand) / 1000, vrms_show(text).text);
		errand->has_progress = true;
	}
}

/* In pieces of whole characters: vrms_show() cuts what is long. */
static void print_line(const char *text, FILE *out)
{
	while (*text != '\0') {
		char piece[PIECE_BYTES + 1];
		size_t length = strnlen(text, PIECE_BYTES);

		while ((text[length] & 0xc0) == 0x80) {
			length--;
		}
		snprintf(piece, sizeof(piece), "%.*s", (int)length, text);
		fputs(vrms_show(piece).text, out);
		text += length;
	}
	fputc('\n', out);
	fflush(out);
}

void vrms_errand_report(struct vrms_errand *errand, const char *key, json_t *entry)
{
	if (json_object_get(errand->report, key) == NULL) {
		json_object_set_new(errand->report, key, json_array());
	}
	json_array_append_new(json_object_get(errand->report, key), entry);
}

void vrms_errand_say(struct vrms_errand *errand, const char *key, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	json_t *line = print_string(true, format, values);

	va_end(values);
	if (!errand->options.json) {
		clear_progress(errand);
		/* What --dry-run prints is a script. */
		fputs(errand->options.dry_run != NULL && strcmp(key, "commands") != 0 ? "# " : "",
		      errand->out);
		print_line(json_string_value(line), errand->out);
	}
	vrms_errand_report(errand, key, line);
}

void vrms_errand_say_all(struct vrms_errand *errand, const char *key, const json_t *lines)
{
	for (size_t i = 0; i < json_array_size(lines); i++) {
		vrms_errand_say(errand, key, "%s", json_string_value(json_array_get(lines, i)));
	}
}

void vrms_errand_say_lines(struct vrms_errand *errand, const char *key, const char *text)
{
	for (; *(text += strspn(text, "\n")) != '\0'; text = strchrnul(text, '\n')) {
		vrms_errand_say(errand, key, "%.*s", (int)strcspn(text, "\n"), text);
	}
}

const char *vrms_errand_prompt(struct vrms_errand *errand, const char *question)
{
	char line[1024];

	clear_progress(errand);
	fprintf(stderr, "%s ", vrms_show(question).text);
	bool has_line = !is_interrupted && fgets(line, sizeof(line), stdin) != NULL;

	fputs(has_line && isatty(STDIN_FILENO) ? "" : "\n", stderr);
	errand->began_ms = vrms_clock_now_ms(vrms_clock_system()); /* thinking is not timed */
	return has_line ? vrms_errand_text(errand, "%.*s", (int)strcspn(line, "\r\n"), line) : "";
}

int vrms_errand_confirm(struct vrms_errand *errand, const char *matter)
{
	if (errand->options.yes || errand->options.dry_run != NULL || errand->is_undoing) {
		return 0;
	}
	if (!isatty(STDIN_FILENO) || errand->options.json) {
		return vrms_error_set(errand->error, -ECANCELED, "%s; --yes goes on all the same",
				      matter);
	}
	const char *answer =
	    vrms_errand_prompt(errand, vrms_errand_text(errand, "%s. Go on? [y/N]", matter));

	return strcasecmp(answer, "y") == 0 || strcasecmp(answer, "yes") == 0
		   ? 0
		   : vrms_error_set(errand->error, -ECANCELED, "not done");
}

/* A caller that blocks these signals, as cli/planning/relocate.c does, receives them here. */
static void sleep_or_take_signal(int64_t ms)
{
	static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
	const struct timespec time = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};
	sigset_t blocked, awaited;

	sigprocmask(SIG_BLOCK, NULL, &blocked);
	sigemptyset(&awaited);
	for (size_t i = 0; i < VRMS_COUNT_OF(numbers); i++) {
		if (sigismember(&blocked, numbers[i]) == 1) {
			sigaddset(&awaited, numbers[i]);
		}
	}
	if (sigtimedwait(&awaited, NULL, &time) > 0) {
		is_interrupted = true;
	}
}

int vrms_errand_sleep(struct vrms_errand *errand, int64_t ms)
{
	int64_t limit_ms = errand->options.timeout_ms;

	sleep_or_take_signal(is_interrupted && !errand->is_undoing ? 0 : ms);
	if (errand->is_undoing) {
		return 0;
	}
	if (is_interrupted) {
		return vrms_error_set(errand->error, -EINTR, "interrupted");
	}
	return ms > 0 && limit_ms > 0 && vrms_errand_elapsed_ms(errand) > limit_ms
		   ? vrms_error_set(errand->error, VRMS_ERRAND_NOT_SO, "not done within %g s",
				    (double)limit_ms / 1000)
		   : 0;
}

/* ---- programs */

void vrms_errand_print_command(struct vrms_errand *errand, const char *const *argv)
{
	vrms_errand_say(errand, "commands", "%s", join(errand, argv));
}

int vrms_errand_call(struct vrms_errand *errand, const char *const *argv)
{
	if (errand->options.dry_run != NULL) {
		vrms_errand_print_command(errand, argv);
		return 0;
	}
	return vrms_child_check(&(struct vrms_child_spec){.argv = argv, .timeout_ms = CALL_MS},
				errand->error);
}

/* Not by common/child.h, whose children have a process group of their own, and so no terminal. */
int vrms_errand_spawn(struct vrms_errand *errand, const char *const *argv)
{
	posix_spawn_file_actions_t actions;
	pid_t pid;
	int status = -1, rc = vrms_errand_sleep(errand, 0);

	if (rc < 0 || errand->options.dry_run != NULL) {
		return rc < 0 ? rc : vrms_errand_call(errand, argv);
	}
	clear_progress(errand);
	posix_spawn_file_actions_init(&actions);
	if (errand->options.json) {
		posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
	}
	rc = -posix_spawnp(&pid, argv[0], &actions, NULL, (char *const *)argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	if (rc < 0) {
		return vrms_error_errno(errand->error, rc, "%s", argv[0]);
	}
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
		kill(pid, SIGINT);
	}
	if (status == 0) {
		return 0;
	}
	return vrms_errand_sleep(errand, 0)
		   ?: vrms_error_set(errand->error, -EIO, "%s has failed", argv[0]);
}

/* ---- the run */

int vrms_errand_refresh(struct vrms_errand *errand)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_cib *cib = NULL;
	int rc = vrms_cib_fetch(&text, errand->error);

	rc = rc < 0 ? rc : vrms_cib_read(text, strlen(text), "CIB", &cib, errand->error);
	if (rc == 0) {
		vrms_cib_free(errand->cib);
		free(errand->cib_text);
		errand->cib = cib;
		errand->cib_text = VRMS_TAKE(text);
	}
	return rc;
}

void vrms_errand_push_undo(struct vrms_errand *errand, struct vrms_errand_undo undo)
{
	assert(errand->undo_count < VRMS_ERRAND_UNDOS_MAX);
	if (errand->options.dry_run == NULL && !errand->is_undoing) {
		errand->undos[errand->undo_count++] = undo;
	}
}

/* After one has failed no other is tried: disks must not go while their VM may run. */
static void undo_all(struct vrms_errand *errand)
{
	const struct vrms_error first = *errand->error;
	bool is_stuck = false;

	errand->is_undoing = true;
	errand->options.no_wait = false;
	while (errand->undo_count > 0) {
		const struct vrms_errand_undo *undo = &errand->undos[--errand->undo_count];

		if (!is_stuck && undo->run(errand, undo->what, undo->old) < 0) {
			vrms_errand_say(errand, "notes",
					"not everything was undone (%s); left to do:",
					errand->error->text);
			is_stuck = true;
		}
		if (is_stuck) {
			vrms_errand_say(errand, "left", "%s", undo->by_hand);
		}
	}
	*errand->error = first;
}

static int check_words(const struct vrms_errand *errand)
{
	for (int i = 0; i < errand->word_count; i++) {
		if (errand->words[i][0] == '\0' || !vrms_utf8_is(errand->words[i])) {
			return vrms_error_set(errand->error, -EINVAL, "'%s' is empty, or not UTF-8",
					      errand->words[i]);
		}
	}
	return 0;
}

void vrms_errand_init(struct vrms_errand *errand, const struct vrms_errand_options *options,
		      FILE *out, struct vrms_error *error)
{
	*errand = (struct vrms_errand){
	    .options = *options,
	    .out = out,
	    .error = error,
	    .report = json_object(),
	    .kept = json_array(),
	    .began_ms = vrms_clock_now_ms(vrms_clock_system()),
	};
}

void vrms_errand_done(struct vrms_errand *errand)
{
	clear_progress(errand);
	vrms_machines_free(errand->machines);
	vrms_cib_free(errand->cib);
	free(errand->cib_text);
	json_decref(errand->report);
	json_decref(errand->kept);
}

int vrms_errand_run(const struct vrms_call *call, vrms_errand_work *work, struct vrms_error *error)
{
	struct vrms_errand errand;

	vrms_errand_init(&errand, call->settings, stdout, error);
	errand.words = call->argv;
	errand.word_count = call->argc;
	catch_signals();
	int rc = check_words(&errand) ?: work(&errand);

	if (rc < 0) {
		undo_all(&errand);
		json_object_set_new(errand.report, "error", vrms_sentence("%s", error->text));
		snprintf(error->text, sizeof(error->text), "%.511s", vrms_show(error->text).text);
	}
	clear_progress(&errand);
	if (errand.options.json) {
		json_object_set_new(errand.report, "holds", json_boolean(rc == 0));
		json_object_set_new(errand.report, "took_ms",
				    json_integer(vrms_errand_elapsed_ms(&errand)));
		json_dumpf(errand.report, stdout, JSON_INDENT(1));
		putchar('\n');
	}
	vrms_errand_done(&errand);
	return rc == VRMS_ERRAND_NOT_SO ? VRMS_EXIT_NOT_SO : rc;
}
