/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/corosync/totem.h"

#include <errno.h>

#include "common/field.h"
#include "tests/unit/unit.h"

/* These functions replace libcmap.  The read with the number `busy_read` finds corosync busy. */
static json_t *keys;
static int reads, busy_read;

cs_error_t cmap_get_uint64(cmap_handle_t handle, const char *key_name, uint64_t *u64)
{
	(void)handle;
	if (++reads == busy_read) {
		return CS_ERR_TRY_AGAIN;
	}
	if (!vrms_field_has(keys, key_name)) {
		return CS_ERR_NOT_EXIST;
	}
	*u64 = (uint64_t)vrms_field_int(keys, key_name);
	return CS_OK;
}

cs_error_t cmap_get_uint32(cmap_handle_t handle, const char *key_name, uint32_t *u32)
{
	uint64_t value;
	cs_error_t code = cmap_get_uint64(handle, key_name, &value);

	if (code == CS_OK) {
		*u32 = (uint32_t)value;
	}
	return code;
}

cs_error_t cmap_set_uint64(cmap_handle_t handle, const char *key_name, uint64_t value)
{
	(void)handle;
	vrms_field_set_int(keys, key_name, (json_int_t)value);
	if (strcmp(key_name, "totem.token") == 0) {
		vrms_field_set_int(keys, "runtime.config.totem.token", (json_int_t)value);
	}
	return CS_OK;
}

cs_error_t cmap_set_uint32(cmap_handle_t handle, const char *key_name, uint32_t value)
{
	return cmap_set_uint64(handle, key_name, value);
}

cs_error_t cmap_delete(cmap_handle_t handle, const char *key_name)
{
	(void)handle;
	return json_object_del(keys, key_name) == 0 ? CS_OK : CS_ERR_NOT_EXIST;
}

START_TEST(a_busy_corosync_keeps_its_life)
{
	json_auto_t *all = keys = json_object();
	uint64_t first, again = 0;

	ck_assert_int_eq(vrms_totem_life(0, &first, NULL), 0);
	busy_read = reads + 1;
	ck_assert_int_eq(vrms_totem_life(0, &again, NULL), -EAGAIN);
	ck_assert_int_eq(vrms_totem_life(0, &again, NULL), 0);
	ck_assert_uint_eq(again, first);
	json_object_clear(all);
	ck_assert_int_eq(vrms_totem_life(0, &again, NULL), 0);
	ck_assert_uint_ne(again, first);
}
END_TEST

static void apply(int64_t token_ms)
{
	if (vrms_totem_apply(0, token_ms, NULL) == -EAGAIN) {
		ck_assert_int_eq(vrms_totem_apply(0, token_ms, NULL), 0);
	}
	ck_assert_int_eq(vrms_field_int(keys, "totem.token"), token_ms);
}

START_TEST(the_settings_of_the_admin_return_whichever_read_finds_corosync_busy)
{
	json_auto_t *admins =
	    json_pack("{s:i, s:i, s:i, s:i}", "totem.token", 5000, "runtime.config.totem.token",
		      5000, "totem.token_coefficient", 100, "totem.consensus", 7000);

	for (busy_read = 1; busy_read == 1 || busy_read <= reads; busy_read++) {
		json_auto_t *all = keys = json_deep_copy(admins);

		reads = 0;
		apply(2000);
		apply(1000);
		apply(5000);
		ck_assert_msg(json_equal(all, admins), "read %d: %s", busy_read,
			      json_dumps(all, 0));
	}
}
END_TEST

UNIT_MAIN("quorum_totem", a_busy_corosync_keeps_its_life,
	  the_settings_of_the_admin_return_whichever_read_finds_corosync_busy)
