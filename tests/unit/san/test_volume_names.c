/* Names of volumes, of their mappings, and of the kernel's LUNs.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>

#include "lvm/group.h"
#include "san/lun.h"
#include "tests/unit/unit.h"

START_TEST(a_mapping_leads_back_to_its_volume)
{
	static const char *const rows[][2] = {{"/dev/san/web", "san-web"},
					      {"/dev/a-b/vm-x--1", "a--b-vm--x----1"},
					      {"/dev/a-/b-", "a---b--"}};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		json_auto_t *path = vrms_lv_path_of(rows[i][1]);
		struct vrms_lv lv;

		ck_assert(vrms_lv_parse(rows[i][0], &lv));
		ck_assert_str_eq(lv.mapping, rows[i][1]);
		ck_assert_str_eq(json_string_value(path), rows[i][0]);
	}
	ck_assert_ptr_null(vrms_lv_path_of("mpatha"));
	ck_assert_ptr_null(vrms_lv_path_of("san-web-real"));
}
END_TEST

START_TEST(no_name_is_an_option_a_selection_or_another_folder)
{
	static const char *const paths[] = {"",
					    "/dev/sda",
					    "/dev//x",
					    "/dev/san/",
					    "/dev/../x",
					    "/dev/san/-f",
					    "/dev/san/a||b",
					    "/dev/san/a b",
					    "/dev/san/a/b",
					    "/dev/twenty-one-characters/x"};
	struct vrms_lv lv;

	for (size_t i = 0; i < VRMS_COUNT_OF(paths); i++) {
		ck_assert_msg(!vrms_lv_parse(paths[i], &lv), "%s", paths[i]);
	}
}
END_TEST

START_TEST(a_lun_is_urls_or_lasting_devices)
{
	static const char *const wrong[] = {"/dev/sdb", "/srv/x/y", "/dev/mapper/a|iscsi://h/t/1",
					    "iscsi://h/t/1|/dev/mapper/a"};
	struct vrms_san_luns luns VRMS_CLEANUP(vrms_san_luns_done) = {0};

	for (size_t i = 0; i < VRMS_COUNT_OF(wrong); i++) {
		ck_assert_int_eq(vrms_san_luns_parse(wrong[i], &luns, NULL), -EINVAL);
	}
	ck_assert_int_eq(vrms_san_luns_parse("iscsi://h/t/1 /dev/mapper/a#naa.6", &luns, NULL), 0);
	ck_assert(!vrms_san_is_kernels(&luns.luns[0]) && vrms_san_is_kernels(&luns.luns[1]));
	ck_assert_str_eq(vrms_san_lun_unit(&luns.luns[1]), "/dev/mapper/a");
}
END_TEST

UNIT_MAIN("san_volume_names", a_mapping_leads_back_to_its_volume,
	  no_name_is_an_option_a_selection_or_another_folder, a_lun_is_urls_or_lasting_devices)
