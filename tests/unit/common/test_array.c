/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdint.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/array.h"
#include "tests/unit/unit.h"

struct row {
	int number;
	char text[20];
};

START_TEST(appended_elements_are_zeroed_and_earlier_ones_are_kept)
{
	struct row *rows = NULL;
	int count = 0;

	for (int round = 0; round < 2; round++) {
		count = 0; /* The second round meets what the first one wrote. */
		for (int i = 0; i < 10000; i++) {
			struct row *row = VRMS_APPEND(rows, count);

			ck_assert_ptr_eq(row, &rows[i]);
			ck_assert_int_eq(row->number, 0);
			row->number = i + 1;
		}
	}
	ck_assert_int_eq(count, 10000);
	for (int i = 0; i < count; i++) {
		ck_assert_int_eq(rows[i].number, i + 1);
	}
	free(rows);
}
END_TEST

START_TEST(an_array_that_was_allocated_with_its_exact_size_can_grow)
{
	struct row *rows = vrms_xcalloc(5, sizeof(*rows));
	char *neighbour = vrms_xasprintf("%s %d", "node", 1);
	size_t count = 5;

	rows[4].number = 7;
	for (int i = 0; i < 3; i++) {
		VRMS_APPEND(rows, count)->number = -1;
	}
	ck_assert_int_eq(rows[4].number, 7);
	ck_assert_str_eq(neighbour, "node 1");
	free(neighbour);
	free(rows);
}
END_TEST

START_TEST(a_size_that_overflows_is_refused_and_changes_nothing)
{
	struct row *rows = NULL;
	size_t count = SIZE_MAX / sizeof(*rows);

	ck_assert_ptr_null(VRMS_TRY_APPEND(rows, count));
	ck_assert_uint_eq(count, SIZE_MAX / sizeof(*rows));
	ck_assert_int_eq(VRMS_TRY_RESERVE(rows, SIZE_MAX), -ENOMEM);
	ck_assert_ptr_null(rows);
}
END_TEST

START_TEST(lack_of_memory_ends_the_program_with_status_1)
{
	int status = 0;
	pid_t child = fork();

	if (child == 0) {
		struct row *rows = NULL;

		VRMS_RESERVE(rows, SIZE_MAX);
		_exit(0);
	}
	ck_assert_int_eq(waitpid(child, &status, 0), child);
	ck_assert(WIFEXITED(status));
	ck_assert_int_eq(WEXITSTATUS(status), 1);
}
END_TEST

START_TEST(text_is_appended_to_a_string_that_began_as_null)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	vrms_xappendf(&text, "node%d", 1);
	vrms_xappendf(&text, " %s", text);
	ck_assert_str_eq(text, "node1 node1");
}
END_TEST

UNIT_MAIN("array", text_is_appended_to_a_string_that_began_as_null,
	  appended_elements_are_zeroed_and_earlier_ones_are_kept,
	  an_array_that_was_allocated_with_its_exact_size_can_grow,
	  a_size_that_overflows_is_refused_and_changes_nothing,
	  lack_of_memory_ends_the_program_with_status_1)
