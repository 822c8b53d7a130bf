/* columns.h - prints rows of texts as a table whose columns are as wide as their widest cell.
 *
 * Names of VMs and hosts have any length and may hold wide characters or control characters, so
 * printf()'s field widths cannot align them.  Every cell goes through common/printable.h.
 *
 *	struct vrms_columns table VRMS_CLEANUP(vrms_columns_done) = {0};
 *
 *	vrms_columns_add(&table, "vm", "state", "host");
 *	vrms_columns_add(&table, vm->name, vm->state, vm->host);
 *	vrms_columns_print(&table, stdout);
 *
 * The functions end the program when memory runs out, so they are not for daemons.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_COLUMNS_H
#define VRMS_COMMON_COLUMNS_H

#include <stdbool.h>
#include <stdio.h>

#include "common/cleanup.h"
#include "common/style.h"

enum { VRMS_COLUMNS_MAX = 10 };

/* The layout of one column.  With all zeros it is measured, aligned left, and two blanks away
 * from the column before it. */
struct vrms_column {
	int least, most; /* limits of the width; `least` wins, and a `most` of 0 is no limit */
	bool is_right;   /* The cells are aligned right. */
	bool is_close;   /* One blank stands before the column instead of two. */
	/* A cell that is wider than the column is cut and ends in a tilde.  Otherwise such a cell
	 * pushes the rest of its row to the right. */
	bool is_cut;
};

struct vrms_columns {
	struct vrms_column layout[VRMS_COLUMNS_MAX];
	/* The rest is private and starts as zeros. */
	int widest[VRMS_COLUMNS_MAX];
	struct vrms_columns_row *rows;
	size_t row_count;
};

/* Appends a row with copies of the texts.  NULL is an empty cell.  A row may have fewer cells than
 * the others. */
#define vrms_columns_add(table, ...)                                    \
	vrms_columns_add_row(table, (const char *const[]){__VA_ARGS__}, \
			     VRMS_COUNT_OF(((const char *const[]){__VA_ARGS__})))
void vrms_columns_add_row(struct vrms_columns *table, const char *const *cells, size_t count);

/* Gives the row that was added last a style. */
void vrms_columns_style(struct vrms_columns *table, enum vrms_style style);

/* Prints all rows.  The last cell of a row gets no blanks behind it. */
void vrms_columns_print(const struct vrms_columns *table, FILE *out);

/* Returns one row as it would be printed, without the line end.  The caller frees it. */
char *vrms_columns_line(const struct vrms_columns *table, size_t row);

void vrms_columns_done(struct vrms_columns *table);

#endif
