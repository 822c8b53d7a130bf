/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * The thread that watches the token runs here against a cmap that counts its connections.
 */
#include "quorum/corosync/ringwatch.h"

#include <corosync/cmap.h>
#include <stdatomic.h>
#include <string.h>

#include "common/clock.h"
#include "tests/unit/unit.h"

enum { HOLD_MS = 180 };

static uint64_t ages_ms[] = {HOLD_MS, 0, 0, 0};
static bool does_gather;
static int connection_of[VRMS_COUNT_OF(ages_ms)];
static atomic_uint sample_count;
static int connection_count;

bool __wrap_vrms_ipc_is_corosync_trusted(void);
bool __wrap_vrms_ipc_is_corosync_trusted(void)
{
	return true;
}

cs_error_t cmap_initialize(cmap_handle_t *handle)
{
	*handle = 0;
	return CS_OK;
}

cs_error_t cmap_initialize_map(cmap_handle_t *handle, cmap_map_t map)
{
	(void)map;
	*handle = (cmap_handle_t)++connection_count;
	return CS_OK;
}

cs_error_t cmap_finalize(cmap_handle_t handle)
{
	(void)handle;
	return CS_OK;
}

cs_error_t cmap_get_string(cmap_handle_t handle, const char *key, char **ret_folder)
{
	(void)handle;
	(void)key;
	*ret_folder = strdup("no such folder");
	return CS_OK;
}

cs_error_t cmap_get_uint32(cmap_handle_t handle, const char *key, uint32_t *ret_value)
{
	(void)handle;
	(void)key;
	*ret_value = HOLD_MS;
	return CS_OK;
}

cs_error_t cmap_get_uint64(cmap_handle_t handle, const char *key, uint64_t *ret_value)
{
	if (strcmp(key, "stats.srp.gather_entered") == 0) {
		*ret_value = does_gather && sample_count > 1;
		return CS_OK;
	}
	if (strstr(key, "time_since_token") == NULL || sample_count == VRMS_COUNT_OF(ages_ms)) {
		return CS_ERR_NOT_EXIST;
	}
	connection_of[sample_count] = (int)handle;
	*ret_value = ages_ms[sample_count++];
	return CS_OK;
}

static void expect_new_connections_after_second_sample(void)
{
	struct vrms_ringwatch *watch;

	ck_assert_int_eq(vrms_ringwatch_start(&watch, false, NULL), 0);
	while (sample_count < VRMS_COUNT_OF(ages_ms)) {
		vrms_sleep_ms(50);
	}
	vrms_ringwatch_free(watch);
	ck_assert_int_eq(connection_of[1], 1);
	ck_assert_int_eq(connection_of[2], 2);
	ck_assert_int_eq(connection_of[3], 3);
}

START_TEST(after_a_late_token_each_sample_has_a_new_connection)
{
	ages_ms[1] = 900;
	expect_new_connections_after_second_sample();
}
END_TEST

START_TEST(while_a_ring_forms_each_sample_has_a_new_connection)
{
	does_gather = true;
	expect_new_connections_after_second_sample();
}
END_TEST

UNIT_MAIN("quorum_ringwatch", while_a_ring_forms_each_sample_has_a_new_connection,
	  after_a_late_token_each_sample_has_a_new_connection)
