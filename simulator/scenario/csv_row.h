/* csv_row.h - splits CSV text into rows and cells.  It knows only the syntax; csv_table.h finds the
 * headings and reads the values.
 *
 * The module is pure.  It follows RFC 4180, except that it removes the blanks around cells.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_SCENARIO_CSV_ROW_H
#define VRMS_SIMULATOR_SCENARIO_CSV_ROW_H

#include <stddef.h>

#include "common/cleanup.h"

/* Begin with {.next = text, .next_line = 1, .separator = ','}. */
struct vrms_csv_row {
	const char *begin, *next; /* the current row, and the text that follows it */
	int line, next_line;
	char separator;
	char *text; /* the cells, each ending in NUL */
	size_t used;
	size_t *cell; /* where each begins in text[] */
	int cell_count;
};

/* Splits the next row.  Returns 1, 0 at the end, or -EINVAL if a quotation mark is not closed.
 * After that error the next row begins on the following line. */
VRMS_MUST_CHECK int vrms_csv_row_next(struct vrms_csv_row *row);
void vrms_csv_row_done(struct vrms_csv_row *row);

/* Returns a cell, or "" if the row has fewer cells.  The text is valid until the next row is read.
 */
const char *vrms_csv_row_cell(const struct vrms_csv_row *row, int cell);

/* Returns the number of cells up to the last one that is not empty. */
int vrms_csv_row_count_filled(const struct vrms_csv_row *row);

#endif
