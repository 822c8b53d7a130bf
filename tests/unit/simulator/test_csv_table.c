/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "simulator/scenario/csv_table.h"

#include <errno.h>

#include "simulator/scenario/csv_number.h"
#include "tests/unit/unit.h"

static const struct vrms_csv_table_form forms[] = {{.column = {"node", "down_s", "up_s"},
						    .is_open = true},
						   {.column = {"time_s", "node", "event"}}};

/* All rows as "node=number;", or the first error. */
static const char *read_all(const char *text)
{
	static char buffer[512];
	struct vrms_csv_table *table VRMS_CLEANUP(vrms_csv_table_closep) = NULL;
	struct vrms_error error = {""};
	int form = vrms_csv_table_open(text, forms, VRMS_COUNT_OF(forms), &table, &error);
	size_t used = 0;
	int rc;

	buffer[0] = '\0';
	if (form < 0) {
		snprintf(buffer, sizeof(buffer), "%d %.400s", form, error.text);
		return buffer;
	}
	while ((rc = vrms_csv_table_next(table, &error)) != 0) {
		const char *node = "";
		double number = 0;

		rc = rc < 0 ? rc : vrms_csv_table_text(table, form == 0 ? 0 : 1, &node, &error);
		rc = rc < 0
			 ? rc
			 : vrms_csv_table_number(table, form == 0 ? 1 : 0, 0, 1e9, &number, &error);
		if (rc < 0) {
			vrms_csv_table_fail(table, "f", rc, &error);
			snprintf(buffer, sizeof(buffer), "%s", error.text);
			return buffer;
		}
		used +=
		    (size_t)snprintf(buffer + used, sizeof(buffer) - used, "%s=%g;", node, number);
	}
	return buffer;
}

START_TEST(a_table_is_the_same_however_it_was_saved)
{
	static const char *const ways[] = {
	    "time_s,node,event\n600.5,a,down\n1200,b,up\n",
	    "time_s;node;event\n600,5;a;down\n1200;b;up\n",
	    "time_s\tnode\tevent\n600,5\ta\tdown\n1200\tb\tup",
	    "sep=;\ntime_s;node;event\n600,5;a;down\n1.200,0;b;up\n",
	    "\"time_s\",\"node\",\"event\"\n\"600.5\",\"a\",\"down\"\n\"1,200\",\"b\",\"up\"\n",
	    "TIME_S , Node, event\n600.5, a , down\n1200 ,b ,up\n",
	    "event,remarks,node,Time s\ndown,\"x\ny\",a,600.5\nup,,b,1200\n",
	    "Outages of 2025,,\n,,\ntime_s,node,event\n600.5,a,down\n,,\n1200,b,up\n,,\n",
	    "# by "
	    "hand\ntime_s,node,event\n#600,c,down\n600.5,a,down\ntime_s,node,event\n1200,b,up\n",
	    "time_s,node,event,\n600.5,a,down,\n1200,b,up,\n",
	    "time_s;node;event\n600,5;a;down\n1\xc2\xa0"
	    "200;b;up\n",
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(ways); i++) {
		ck_assert_str_eq(read_all(ways[i]), "a=600.5;b=1200;");
	}
}
END_TEST

START_TEST(what_could_be_misread_is_named)
{
	static const char *const rows[][2] = {
	    {"node,down_s,up_s\n#REF!,1,2\n", "f:2: #REF! is an error of the spreadsheet"},
	    {"node,down_s,up_s\na,#DIV/0!,2\n",
	     "f:2: \"#DIV/0!\" is not a number within 0 and 1e+09"},
	    {"node,down_s,up_s\n\na,1\n", "f:3: 2 columns, at least 3 are needed"},
	    {"node,down_s,up_s\ntotal,1,2\nb,3,5\nTotal,4,7\n,,\n",
	     "f:4: a row of totals, which is no data"},
	    {"time_s,node,event\n1,5,a,up\n", "f:2: 4 columns instead of 3"},
	    {"node;down_s;up_s\na;1.200;2\n",
	     "f:2: \"1.200\" may have a fraction or thousands: write it without a sign between "
	     "thousands"},
	    {"node,down_s,up_s\n\"a,1,2\nb,3,4\n", "f:2: a quotation mark without its second one"},
	    {"1,a,up\n2,b,up\ntime_s,node,event\n",
	     "-22 data above the headings, as sorting leaves them"},
	    {"node,down_s,node,up_s\n", "-22 the heading \"node\" stands there twice"},
	    {"[cluster]\nnodes = 4\n", "-2 "},
	    {"", "-2 "},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		ck_assert_str_eq(read_all(rows[i][0]), rows[i][1]);
	}
}
END_TEST

START_TEST(what_was_read_before_keeps_its_meaning)
{
	/* More cells than headings, points of three digits, an inch. */
	ck_assert_str_eq(read_all("node,down_s,up_s\na,1.200,2,disk,12\"\nb 1,3,4\n"),
			 "a=1.2;b 1=3;");
}
END_TEST

START_TEST(numbers_of_all_regions_are_read_or_refused)
{
	static const struct {
		const char *text;
		char decimal;
		int rc;
		double number;
	} rows[] = {
	    {"12", 0, 0, 12},
	    {"-1.5e3", 0, 0, -1500},
	    {"1.234", '.', 0, 1.234},
	    {"1.234", ',', 0, 1234},
	    {"1.234", 0, -EDOM, 0},
	    {"0.234", 0, 0, 0.234},
	    {"1234.567", 0, 0, 1234.567},
	    {"1,234", '.', 0, 1234},
	    {"1,234.5", 0, 0, 1234.5},
	    {"1.234,5", 0, 0, 1234.5},
	    {"1 234,5", 0, 0, 1234.5},
	    {"1\xe2\x80\xaf"
	     "234",
	     0, 0, 1234},
	    {"1'234.50", 0, 0, 1234.5},
	    {"1,234,567", 0, 0, 1234567},
	    {",5", 0, 0, 0.5},
	    {"12,5", '.', -EINVAL, 0},
	    {"12 34", 0, -EINVAL, 0},
	    {"1.5.2023", 0, -EINVAL, 0},
	    {"1,23,456", 0, -EINVAL, 0},
	    {"", 0, -EINVAL, 0},
	    {"a", 0, -EINVAL, 0},
	    {"5 s", 0, -EINVAL, 0},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		double number = 0;

		ck_assert_msg(vrms_csv_number_parse(rows[i].text, rows[i].decimal, &number) ==
				  rows[i].rc,
			      "\"%s\" with '%c'", rows[i].text, rows[i].decimal);
		ck_assert_double_eq_tol(number, rows[i].number, 1e-9);
	}
}
END_TEST

UNIT_MAIN("simulator_csv_table", a_table_is_the_same_however_it_was_saved,
	  what_could_be_misread_is_named, what_was_read_before_keeps_its_meaning,
	  numbers_of_all_regions_are_read_or_refused)
