/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/base/script.h"

#include "common/alloc.h"
#include "common/format.h"
#include "common/word_list.h"

#define END "END OF TEXT"

/* Returns the text as the argument of printf's %b.  Its line ends stay, but those at its end are
 * escaped, because a command substitution would remove them.  No line equals END. */
static const char *escape(struct vrms_task *task, const char *text, const char *end)
{
	char *escaped = NULL;
	size_t size;
	FILE *out = VRMS_ALLOCATED(open_memstream(&escaped, &size));

	for (const char *at = text; at < end;) {
		bool begins_end = (at == text || at[-1] == '\n') && vrms_starts_with(at, END);
		size_t bytes =
		    *at == '\n' ? at + strspn(at, "\n") < end : vrms_shell_safe_bytes(at);

		if (*at == '\\' || *at == '\t') {
			fputs(*at++ == '\t' ? "\\t" : "\\\\", out);
		} else if (bytes == 0 || begins_end) {
			fprintf(out, "\\0%03o", (unsigned char)*at++);
		} else {
			fwrite(at, 1, bytes, out);
			at += bytes;
		}
	}
	if (fclose(out) != 0) {
		vrms_out_of_memory();
	}
	return vrms_task_adopt(task, escaped);
}

/* The text stands in a here-document, so that it is readable.  printf is built into the shell, so
 * the text shows in no process's arguments. */
static void print_text(struct vrms_task *task, const char *before, const char *after,
		       const char *text)
{
	size_t length = strlen(text);
	bool ends_line = length > 0 && text[length - 1] == '\n';
	const char *line = escape(task, text, text + length - ends_line);

	vrms_task_print(task, "commands", "(%sprintf '%%b%s' \"$(cat)\" %s) <<'" END "'", before,
			ends_line ? "\\n" : "", after);
	for (const char *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
		vrms_task_print(task, "commands", "%.*s", (int)(end - line), line);
	}
	vrms_task_print(task, "commands", "%s", line);
	vrms_task_print(task, "commands", END);
}

void vrms_script_write(struct vrms_task *task, const char *path, const char *text, bool is_new)
{
	print_text(task, is_new ? "umask 077; set -C; " : "umask 077; ",
		   vrms_task_text(task, ">%s", vrms_task_quote(task, path)), text);
}

void vrms_script_pipe(struct vrms_task *task, const char *const *argv, const char *text)
{
	const char *after = "|";

	for (; *argv != NULL; argv++) {
		after = vrms_task_text(task, "%s %s", after, vrms_task_quote(task, *argv));
	}
	print_text(task, "", after, text);
}
