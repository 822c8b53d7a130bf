/* csv_table.h - tables as spreadsheets, databases and scripts save them, row by row.
 *
 * The table is found by its headings, in any order and any letter case, below a title if need be.
 * They also show the separator: a comma, a semicolon or a tab.  Cells may be quoted (RFC 4180) and
 * have blanks around them.  Rows without content and those that begin with "#" say nothing.
 * Numbers may have a decimal comma and groups of thousands where it is clear which is which.
 * Pure.  For files see common/text.h.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_SCENARIO_CSV_TABLE_H
#define VRMS_SIMULATOR_SCENARIO_CSV_TABLE_H

#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"

enum { VRMS_CSV_TABLE_COLUMNS = 8 };

struct vrms_csv_table_form {
	/* Headings of the columns that must be there, NULL-terminated; the functions below know a
	 * column by its place here. */
	const char *column[VRMS_CSV_TABLE_COLUMNS];
	bool is_open; /* rows may have more cells than there are headings */
};

struct vrms_csv_table; /* opaque */

/* Finds the first of the forms whose headings stand in one of the first lines.
 *
 * text: is not copied, and must stay.
 * Returns the index of the form; -ENOENT: none is there; -EINVAL: there are rows above the
 * headings, or a heading stands there twice.
 */
VRMS_MUST_CHECK int vrms_csv_table_open(const char *text, const struct vrms_csv_table_form *forms,
					size_t form_count, struct vrms_csv_table **ret_table,
					struct vrms_error *error);

/* A table without headings: columns are known by their number, and a point is the decimal one.
 * least: cells that a row must have. */
struct vrms_csv_table *vrms_csv_table_open_bare(const char *text, char separator, int least);
void vrms_csv_table_close(struct vrms_csv_table *table); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_csv_table *, vrms_csv_table_close);

/* Goes to the next row.  Returns 1, 0 at the end, or -EINVAL for a row that is broken,
 * behind which one may go on. */
VRMS_MUST_CHECK int vrms_csv_table_next(struct vrms_csv_table *table, struct vrms_error *error);

/* Line in which the row at hand begins, from 1; and what is wrong with it, by "path:line: ". */
int vrms_csv_table_fail(const struct vrms_csv_table *table, const char *path, int rc,
			struct vrms_error *error);

/* Further columns: how many headings there are, and which; their cells by vrms_table_cell_...(). */
int vrms_csv_table_heading_count(const struct vrms_csv_table *table);
const char *vrms_csv_table_heading(const struct vrms_csv_table *table, int cell);

/* The text of a cell, borrowed until the next row; may be empty.  -EINVAL: it is the error of a
 * spreadsheet, such as #REF!. */
VRMS_MUST_CHECK int vrms_csv_table_text(const struct vrms_csv_table *table, int column,
					const char **ret_text, struct vrms_error *error);

/* A number within limits.  -EINVAL: it is none, or could be two ("1,234"). */
VRMS_MUST_CHECK int vrms_csv_table_number(struct vrms_csv_table *table, int column, double minimum,
					  double maximum, double *ret_number,
					  struct vrms_error *error);
VRMS_MUST_CHECK int vrms_csv_table_cell_number(struct vrms_csv_table *table, int cell,
					       double minimum, double maximum, double *ret_number,
					       struct vrms_error *error);

#endif
