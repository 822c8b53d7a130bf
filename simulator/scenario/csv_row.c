/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "simulator/scenario/csv_row.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "common/array.h"
#include "common/utf8.h"

/* A quoted cell with this many lines is taken for one whose closing quotation mark was forgotten.
 */
enum { QUOTED_LINES_MAX = 50 };

void vrms_csv_row_done(struct vrms_csv_row *row)
{
	free(row->text);
	free(row->cell);
	*row = (struct vrms_csv_row){0};
}

static size_t line_length(const char *text)
{
	return strcspn(text, "\n");
}

/* Copies a quoted text, which may span lines and in which two quotation marks stand for one.
 * Returns 0, or -EINVAL if it does not end. */
static int take_quoted(struct vrms_csv_row *row, const char **cursor)
{
	const char *at = *cursor + 1;

	for (int lines = 0; *at != '"' || at[1] == '"'; at++) {
		if (*at == '\0' || (*at == '\n' && ++lines == QUOTED_LINES_MAX)) {
			return -EINVAL;
		}
		if (*at == '\n') {
			VRMS_RESERVE(row->text, row->used + line_length(at + 1) + 2);
		}
		at += *at == '"';
		row->next_line += *at == '\n';
		row->text[row->used++] = *at == '\n' ? ' ' : *at;
	}
	*cursor = at + 1;
	return 0;
}

static bool is_visible_ascii(char sign)
{
	return (unsigned char)sign > ' ' && (unsigned char)sign < 0x80;
}

/* Ends the cell that began at `first`.  Few cells have blanks around them, so the others skip the
 * trimming. */
static void end_cell(struct vrms_csv_row *row, size_t first)
{
	char *cell = row->text + first;
	bool is_plain = row->used == first ||
			(is_visible_ascii(cell[0]) && is_visible_ascii(row->text[row->used - 1]));

	row->text[row->used++] = '\0';
	*VRMS_APPEND(row->cell, row->cell_count) =
	    is_plain ? first : (size_t)(vrms_utf8_trim(cell) - row->text);
}

/* Copies one cell, and leaves the cursor at the separator or the end of the line. */
static int take_cell(struct vrms_csv_row *row, const char **cursor)
{
	const char *at = *cursor;
	size_t first = row->used, blank;

	while (*at != row->separator && (blank = vrms_utf8_blank_bytes(at)) > 0) {
		at += blank;
	}
	if (*at == '"' && take_quoted(row, &at) < 0) {
		return -EINVAL;
	}
	while (*at != row->separator && *at != '\n' && *at != '\0') {
		row->text[row->used++] = *at++;
	}
	end_cell(row, first);
	*cursor = at;
	return 0;
}

int vrms_csv_row_next(struct vrms_csv_row *row)
{
	const char *at = row->next;
	int rc;

	row->begin = at;
	row->line = row->next_line;
	row->used = 0;
	row->cell_count = 0;
	if (*at == '\0') {
		return 0;
	}
	do {
		at += row->cell_count > 0 ? 1 : 0; /* the separator */
		VRMS_RESERVE(row->text, row->used + line_length(at) + 2);
		rc = take_cell(row, &at);
	} while (rc == 0 && *at == row->separator && *at != '\0');
	if (rc == -EINVAL) {
		at = row->begin + line_length(row->begin);
		row->next_line = row->line;
	}
	row->next = at + (*at == '\n');
	row->next_line++;
	return rc < 0 ? rc : 1;
}

const char *vrms_csv_row_cell(const struct vrms_csv_row *row, int cell)
{
	return cell < row->cell_count ? row->text + row->cell[cell] : "";
}

int vrms_csv_row_count_filled(const struct vrms_csv_row *row)
{
	int count = row->cell_count;

	while (count > 0 && *vrms_csv_row_cell(row, count - 1) == '\0') {
		count--;
	}
	return count;
}
