/* csv_row.h - cuts text into rows of cells; what they mean is simulator/scenario/csv_table.h's.
 *
 * Pure.  Source: RFC 4180, and blanks around cells do not count.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_SCENARIO_CSV_ROW_H
#define VRMS_SIMULATOR_SCENARIO_CSV_ROW_H

#include <stddef.h>

#include "common/cleanup.h"

/* Begin with {.next = text, .next_line = 1, .separator = ','}. */
struct vrms_csv_row {
	const char *begin, *next; /* the row at hand, and what follows it */
	int line, next_line;
	char separator;
	char *text; /* the cells, each ending in NUL */
	size_t used;
	size_t *cell; /* where each begins in text[] */
	int cell_count;
};

/* Cuts the next row.  Returns 1, 0 at the end, or -EINVAL: a quotation mark has no second
 * one; the row after it begins at the next line. */
VRMS_MUST_CHECK int vrms_csv_row_next(struct vrms_csv_row *row);
void vrms_csv_row_done(struct vrms_csv_row *row);

/* Borrowed until the next row; "" when there are fewer. */
const char *vrms_csv_row_cell(const struct vrms_csv_row *row, int cell);

/* How many cells there are up to the last that is not empty. */
int vrms_csv_row_count_filled(const struct vrms_csv_row *row);

#endif
