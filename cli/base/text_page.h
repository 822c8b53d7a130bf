/* text_page.h - collects the lines of a screen, with their styles, before they are shown.
 *
 * The same page can be printed, drawn with curses or put into HTML.  The module breaks long entries
 * at the terminal's width and makes every line safe to print (common/printable.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_BASE_TEXT_PAGE_H
#define VRMS_CLI_BASE_TEXT_PAGE_H

#include <jansson.h>
#include <stdbool.h>
#include <sys/types.h>

#include "common/error.h"
#include "common/format.h"
#include "common/style.h"

struct vrms_page {
	json_t *lines; /* [{style, text}], free of control characters */
	int columns, rows;
	/* Lines are broken only on a terminal. */
	bool is_terminal;
	/* The page is redrawn in place, so rows that do not fit are left out. */
	bool is_live;
};

/* Opens a page of the size of standard output.  If that is no terminal, the page has 80 columns and
 * any number of rows. */
struct vrms_page vrms_page_open(void);
void vrms_page_done(struct vrms_page *page);

void vrms_page_add(struct vrms_page *page, enum vrms_style style, const char *format, ...)
    VRMS_PRINTF(3, 4);

/* Appends an empty line, unless the last line is empty. */
void vrms_page_gap(struct vrms_page *page);

/* Appends a label and a text, which is broken between words.  The command, which may be "", stands
 * at the right margin, or below the text if it does not fit there. */
void vrms_page_entry(struct vrms_page *page, enum vrms_style style, const char *label,
		     const char *text, const char *command);

/* Appends a plain entry without a command. */
void vrms_page_fact(struct vrms_page *page, const char *label, const char *format, ...)
    VRMS_PRINTF(3, 4);

int vrms_page_rows_left(const struct vrms_page *page);

/* Prints the page.  It has colours on a terminal, unless NO_COLOR is set. */
void vrms_page_print(const struct vrms_page *page);

/* Returns the text in exactly so many columns, filled with blanks or cut with a tilde. */
struct vrms_format vrms_page_cell(const char *text, int columns);

/* Returns the greatest width of the member `key` in an array of objects, within the two limits. */
int vrms_page_widest(const json_t *rows, const char *key, int least, int most);

/* Prints a value for the option --json.  in_one_line is for a stream of values. */
void vrms_page_print_json(const json_t *value, bool in_one_line);

/* Replaces a file with the text, as vrms_file_write() does.  The path "-" means standard output. */
VRMS_MUST_CHECK int vrms_page_write_file(const char *path, const char *text, mode_t mode,
					 struct vrms_error *error);

#endif
