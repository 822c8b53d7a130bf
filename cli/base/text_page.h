/* text_page.h - lines for a terminal: made once, then printed, or drawn by cli/status/terminal.h.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_BASE_TEXT_PAGE_H
#define VRMS_CLI_BASE_TEXT_PAGE_H

#include <jansson.h>
#include <stdbool.h>
#include <sys/types.h>

#include "cli/base/format.h"
#include "common/error.h"

enum vrms_style {
	VRMS_STYLE_PLAIN,
	VRMS_STYLE_ERROR,
	VRMS_STYLE_GOOD,
	VRMS_STYLE_WARNING,
	VRMS_STYLE_HEAD,
	VRMS_STYLE_CHOSEN,
};

struct vrms_page {
	json_t *lines; /* [{style, text}], with nothing in them that a terminal obeys */
	int columns, rows;
	bool is_terminal; /* else no line is ever broken */
	bool is_live;     /* what does not fit is left out */
};

/* A page for standard output; 80 columns without end when that is no terminal. */
struct vrms_page vrms_page_open(void);
void vrms_page_done(struct vrms_page *page);

void vrms_page_add(struct vrms_page *page, enum vrms_style style, const char *format, ...)
    VRMS_PRINTF(3, 4);

/* An empty line, unless the last one is. */
void vrms_page_gap(struct vrms_page *page);

/* A label, a text that is broken between words, and a command (or "") at the right or below. */
void vrms_page_entry(struct vrms_page *page, enum vrms_style style, const char *label,
		     const char *text, const char *command);

/* Appends a plain entry without a command. */
void vrms_page_fact(struct vrms_page *page, const char *label, const char *format, ...)
    VRMS_PRINTF(3, 4);

int vrms_page_rows_left(const struct vrms_page *page);

/* With colours on a terminal, unless NO_COLOR is set. */
void vrms_page_print(const struct vrms_page *page);
bool vrms_page_has_colours(void);

/* The text in exactly so many columns: filled with blanks, or cut with a tilde. */
struct vrms_format vrms_page_cell(const char *text, int columns);

/* Columns of the widest of that member in an array of objects, within limits. */
int vrms_page_widest(const json_t *rows, const char *key, int least, int most);

/* Prints a value as "--json" does; in one line for a stream of them. */
void vrms_page_print_json(const json_t *value, bool in_one_line);

/* Replaces a file with the text, as vrms_file_write() does; path "-" is standard output. */
VRMS_MUST_CHECK int vrms_page_write_file(const char *path, const char *text, mode_t mode,
					 struct vrms_error *error);

#endif
