/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/base/text_page.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/printable.h"
#include "common/field.h"
#include "common/file.h"

enum { LABEL_COLUMNS = 9, ENTRY_COLUMNS_MAX = 120, TEXT_COLUMNS_MIN = 20 };

struct vrms_page vrms_page_open(void)
{
	struct vrms_page page = {.lines = json_array(), .columns = 80, .rows = INT_MAX / 2};
	struct winsize size;

	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 && size.ws_row > 0) {
		page.columns = size.ws_col;
		/* One row is left for the shell's prompt. */
		page.rows = size.ws_row - 1;
		page.is_terminal = true;
	}
	return page;
}

void vrms_page_done(struct vrms_page *page)
{
	json_decref(VRMS_TAKE(page->lines));
}

void vrms_page_add(struct vrms_page *page, enum vrms_style style, const char *format, ...)
{
	struct vrms_format formatted;
	va_list values;

	va_start(values, format);
	vsnprintf(formatted.text, sizeof(formatted.text), format, values);
	va_end(values);
	struct vrms_printable printable = vrms_printable(formatted.text);
	size_t length = strlen(printable.text);

	while (length > 0 && printable.text[length - 1] == ' ') {
		length--;
	}
	json_array_append_new(page->lines, json_pack("{s:i, s:s%}", "style", (int)style, "text",
						     printable.text, length));
}

void vrms_page_gap(struct vrms_page *page)
{
	if (!vrms_field_is(json_array_get(page->lines, json_array_size(page->lines) - 1), "text",
			   "")) {
		vrms_page_add(page, VRMS_STYLE_PLAIN, " ");
	}
}

struct vrms_format vrms_page_cell(const char *text, int columns)
{
	struct vrms_printable printable = vrms_printable_cut(text, columns);

	return vrms_format("%s%*s", printable.text,
			   columns > printable.columns ? columns - printable.columns : 0, "");
}

void vrms_page_entry(struct vrms_page *page, enum vrms_style style, const char *label,
		     const char *text, const char *command)
{
	int indent =
	    (int)strlen(label) + 2 > LABEL_COLUMNS ? (int)strlen(label) + 2 : LABEL_COLUMNS;
	int room = (page->columns < ENTRY_COLUMNS_MAX ? page->columns : ENTRY_COLUMNS_MAX) - indent;

	while (page->is_terminal && room >= TEXT_COLUMNS_MIN &&
	       vrms_printable(text).columns > room) {
		int bytes = vrms_printable_fitting_bytes(text, room);
		const char *blank = memrchr(text, ' ', (size_t)bytes + 1);

		bytes = blank != NULL && blank > text ? (int)(blank - text) : bytes;
		vrms_page_add(page, style, "%-*s%.*s", indent, label, bytes, text);
		text += bytes + (text[bytes] == ' ');
		label = "";
	}
	int between = room - vrms_printable(text).columns - vrms_printable(command).columns;

	if (between >= 2) {
		vrms_page_add(page, style, "%-*s%s%*s%s", indent, label, text, between, "",
			      command);
		return;
	}
	vrms_page_add(page, style, "%-*s%s", indent, label, text);
	if (command[0] != '\0') {
		vrms_page_add(page, VRMS_STYLE_PLAIN, "%*s%s", indent + 2, "", command);
	}
}

void vrms_page_fact(struct vrms_page *page, const char *label, const char *format, ...)
{
	struct vrms_format formatted;
	va_list values;

	va_start(values, format);
	vsnprintf(formatted.text, sizeof(formatted.text), format, values);
	va_end(values);
	vrms_page_entry(page, VRMS_STYLE_PLAIN, label, vrms_format("%s", formatted.text).text, "");
}

int vrms_page_rows_left(const struct vrms_page *page)
{
	return page->rows - (int)json_array_size(page->lines);
}

void vrms_page_print(const struct vrms_page *page)
{
	VRMS_EACH (line, page->lines) {
		enum vrms_style style = (enum vrms_style)vrms_field_int(line, "style");

		vrms_style_begin(style, stdout);
		fputs(vrms_field_text(line, "text"), stdout);
		vrms_style_end(style, stdout);
		putchar('\n');
	}
}

int vrms_page_widest(const json_t *rows, const char *key, int least, int most)
{
	int widest = 0;

	VRMS_EACH (row, rows) {
		int columns = vrms_printable(vrms_field_text(row, key)).columns;

		widest = columns > widest ? columns : widest;
	}
	widest = widest < most ? widest : most;
	return widest > least ? widest : least;
}

void vrms_page_print_json(const json_t *value, bool in_one_line)
{
	json_dumpf(value, stdout,
		   JSON_REAL_PRECISION(10) | (in_one_line ? JSON_COMPACT : JSON_INDENT(2)));
	putchar('\n');
}

int vrms_page_write_file(const char *path, const char *text, mode_t mode, struct vrms_error *error)
{
	return vrms_file_write_text(strcmp(path, "-") == 0 ? "/dev/stdout" : path, text, mode,
				    error);
}
