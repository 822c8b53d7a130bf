/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <unistd.h>

#include "common/field.h"
#include "common/file.h"
#include "common/format.h"
#include "hypervisor/records/boot_log.h"
#include "tests/unit/unit.h"

START_TEST(the_newest_lines_outlast_damage_and_rotation)
{
	char path[] = "/tmp/vrms-boots-XXXXXX";

	close(mkstemp(path));
	ck_assert_int_eq(vrms_file_write_text(path, "4 boot old\n5 asked a\r\nx\n6 boot \xff\n7 bo",
					      0600, NULL),
			 0);
	ck_assert_int_eq(vrms_boot_log_append(path, "no-quorum", "b"), 0);
	json_auto_t *few = vrms_boot_log_read(path, 5);

	ck_assert_uint_eq(json_array_size(few), 2);
	ck_assert(vrms_field_is(json_array_get(few, 0), "resource", "a"));
	ck_assert(vrms_field_is(json_array_get(few, 1), "event", "no-quorum"));
	for (int i = 0; i < 3000; i++) {
		ck_assert_int_eq(vrms_boot_log_append(path, "boot", vrms_format("%d", i).text), 0);
	}
	json_auto_t *rows = vrms_boot_log_read(path, 0);
	size_t count = json_array_size(rows);

	unlink(path);
	unlink(vrms_format("%s.1", path).text);
	ck_assert(count > 600 && count < 1400);
	VRMS_EACH (row, rows) {
		ck_assert(
		    vrms_field_is(row, "resource", vrms_format("%zu", 3000 - count + row_at).text));
	}
}
END_TEST

UNIT_MAIN("boot_log", the_newest_lines_outlast_damage_and_rotation)
