/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <string.h>

#include "agents/vm/vm_record.h"
#include "tests/fakes/vm_world.h"
#include "tests/unit/unit.h"

#define WORLD struct fake_world *world VRMS_CLEANUP(fake_world_freep) = fake_world_new()

static enum vrms_ocf_exit migrate_from(struct fake_world *world)
{
	return fake_world_run(world, "migrate_from", 60000);
}

START_TEST(arrival_is_proved_and_remembered)
{
	WORLD;
	struct vrms_vm_memory memory;

	fake_world_boot(world);
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
		       VIR_DOMAIN_PAUSED_MIGRATION)
	    ->run_at_ms = world->now_ms + 4000;
	ck_assert_int_eq(migrate_from(world), VRMS_OCF_SUCCESS);
	ck_assert_str_eq(world->error.text, "");
	ck_assert_int_eq(vrms_vm_memory_read("web", &memory, NULL), 0);
	ck_assert(memory.is_running);
}
END_TEST

START_TEST(arrival_that_does_not_come_is_an_error)
{
	WORLD;
	int64_t start_ms = world->now_ms;

	ck_assert_int_eq(migrate_from(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "\"web\" is not here");
	ck_assert_int_le(world->now_ms - start_ms, 7000);

	fake_world_boot(world);
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
		       VIR_DOMAIN_PAUSED_MIGRATION);
	start_ms = world->now_ms;
	ck_assert_int_eq(migrate_from(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "is here but does not run");
	ck_assert_int_le(world->now_ms - start_ms, 60000);

	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
		       VIR_DOMAIN_PAUSED_IOERROR);
	ck_assert_int_eq(migrate_from(world), VRMS_OCF_SUCCESS);
	world->config.on_io_error = VRMS_ON_IO_ERROR_FAIL;
	ck_assert_int_eq(migrate_from(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "I/O error");
}
END_TEST

START_TEST(paused_by_an_admin_arrives_paused)
{
	WORLD;

	fake_world_boot(world);
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_USER);
	ck_assert_int_eq(migrate_from(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(process_alone_is_no_arrival)
{
	WORLD;

	world->has_process = true;
	world->local.is_down = true;
	ck_assert_int_eq(migrate_from(world), VRMS_OCF_ERR_GENERIC);
	world->find_process_rc = -EIO;
	ck_assert_int_eq(migrate_from(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "/proc");
}
END_TEST

START_TEST(arrival_awaits_the_scripts)
{
	WORLD;

	fake_world_boot(world);
	world->config.monitor_scripts = "/opt/check";
	world->exit_codes[0] = 1;
	world->exit_count = 1;
	ck_assert_int_eq(migrate_from(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "/opt/check");
}
END_TEST

UNIT_MAIN("vm_arrive", arrival_is_proved_and_remembered, arrival_that_does_not_come_is_an_error,
	  paused_by_an_admin_arrives_paused, process_alone_is_no_arrival,
	  arrival_awaits_the_scripts)
