/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/columns.h"
#include "tests/unit/unit.h"

static void expect(struct vrms_columns *table, const char *expected)
{
	char text[400] = "";
	FILE *out = fmemopen(text, sizeof(text), "w");

	vrms_columns_print(table, out);
	fclose(out);
	vrms_columns_done(table);
	ck_assert_str_eq(text, expected);
}

START_TEST(a_column_is_as_wide_as_its_widest_cell)
{
	struct vrms_columns table = {0};

	vrms_columns_add_row(&table, NULL, 0);
	vrms_columns_add(&table, "vm", "state", "host");
	vrms_columns_add(&table, "database", NULL, "n1");
	vrms_columns_add(&table, "web", "up");
	expect(&table, "\nvm        state  host\ndatabase         n1\nweb       up\n");
}
END_TEST

START_TEST(widths_are_those_of_a_terminal)
{
	struct vrms_columns table = {0};

	vrms_columns_add(&table, "日本", "a");
	vrms_columns_add(&table, "é", "b");
	vrms_columns_add(&table, "\033[m", "c");
	expect(&table, "日本  a\né     b\n?[m   c\n");
}
END_TEST

START_TEST(a_cell_beyond_the_limit_is_cut_or_pushes_its_row)
{
	struct vrms_columns table = {.layout = {{.most = 4, .is_cut = true},
						{.most = 2, .is_close = true},
						{.least = 3, .most = 1, .is_right = true}}};

	vrms_columns_add(&table, "日本語", "x", "1");
	vrms_columns_add(&table, "four", "long", "22");
	char *line VRMS_CLEANUP(vrms_freep) = vrms_columns_line(&table, 1);

	ck_assert_str_eq(line, "four long   22");
	expect(&table, "日~  x     1\nfour long   22\n");
}
END_TEST

UNIT_MAIN("columns", a_column_is_as_wide_as_its_widest_cell, widths_are_those_of_a_terminal,
	  a_cell_beyond_the_limit_is_cut_or_pushes_its_row)
