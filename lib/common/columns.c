/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/columns.h"

#include <assert.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/printable.h"

struct vrms_columns_row {
	char *cells[VRMS_COLUMNS_MAX];
	size_t count;
	enum vrms_style style;
};

void vrms_columns_add_row(struct vrms_columns *table, const char *const *cells, size_t count)
{
	assert(count <= VRMS_COLUMNS_MAX);
	struct vrms_columns_row *row = VRMS_APPEND(table->rows, table->row_count);

	row->count = count;
	row->style = VRMS_STYLE_PLAIN;
	for (size_t i = 0; i < count; i++) {
		struct vrms_printable cell = vrms_printable(cells[i] ?: "");

		row->cells[i] = vrms_xstrdup(cell.text);
		table->widest[i] = MAX(table->widest[i], cell.columns);
	}
}

void vrms_columns_style(struct vrms_columns *table, enum vrms_style style)
{
	assert(table->row_count > 0);
	table->rows[table->row_count - 1].style = style;
}

static void print_row(const struct vrms_columns *table, const struct vrms_columns_row *row,
		      FILE *out)
{
	for (size_t i = 0; i < row->count; i++) {
		const struct vrms_column *column = &table->layout[i];
		int width = MAX(column->least, MIN(table->widest[i], column->most ?: INT_MAX));
		struct vrms_printable cell = column->is_cut
						 ? vrms_printable_cut(row->cells[i], width)
						 : vrms_printable(row->cells[i]);
		int gap = i == 0 ? 0 : column->is_close ? 1 : 2;
		int blanks = MAX(0, width - cell.columns);

		fprintf(out, "%*s%s%*s", gap + (column->is_right ? blanks : 0), "", cell.text,
			column->is_right || i + 1 == row->count ? 0 : blanks, "");
	}
}

void vrms_columns_print(const struct vrms_columns *table, FILE *out)
{
	for (size_t i = 0; i < table->row_count; i++) {
		vrms_style_begin(table->rows[i].style, out);
		print_row(table, &table->rows[i], out);
		vrms_style_end(table->rows[i].style, out);
		fputc('\n', out);
	}
}

char *vrms_columns_line(const struct vrms_columns *table, size_t row)
{
	char *line = NULL;
	size_t bytes;
	FILE *out = VRMS_ALLOCATED(open_memstream(&line, &bytes));

	assert(row < table->row_count);
	print_row(table, &table->rows[row], out);
	fclose(out);
	return VRMS_ALLOCATED(line);
}

void vrms_columns_done(struct vrms_columns *table)
{
	for (size_t i = 0; i < table->row_count; i++) {
		for (size_t k = 0; k < table->rows[i].count; k++) {
			free(table->rows[i].cells[k]);
		}
	}
	free(table->rows);
	*table = (struct vrms_columns){0};
}
