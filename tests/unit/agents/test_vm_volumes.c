/* The agent's handling of volumes that lack space, and of those on the target of a migration.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <libvirt/libvirt.h>
#include <string.h>

#include "tests/fakes/vm_world.h"
#include "tests/unit/unit.h"

#define WORLD struct fake_world *world VRMS_CLEANUP(fake_world_freep) = fake_world_new()

/* The host knows the group "san". */
bool __wrap_vrms_vg_is_any(void);
bool __wrap_vrms_vg_is_any(void)
{
	return true;
}

bool __wrap_vrms_lv_is(const char *path);
bool __wrap_vrms_lv_is(const char *path)
{
	return strncmp(path, "/dev/san/", strlen("/dev/san/")) == 0;
}

static struct fake_domain *boot(struct fake_world *world)
{
	world->local.xml =
	    "<domain><name>web</name><devices><disk type='block'><driver type='qcow2'/>"
	    "<source dev='/dev/san/top'/><backingStore type='block'><format type='qcow2'/>"
	    "<source dev='/dev/mapper/san-base'/></backingStore><target dev='vda'/></disk>"
	    "</devices></domain>";
	return fake_world_boot(world);
}

START_TEST(only_a_volume_whose_image_has_reached_its_end_is_extended)
{
	static const struct {
		int64_t room_bytes;
		int exit_code;
		const char *programs;
	} rows[] = {
	    {60 << 20, 0, ""},
	    {-65536, 0, "vrms storage extend --timeout=5s /dev/san/top|"},
	    {-65536, 1, "vrms storage extend --timeout=5s /dev/san/top|"},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		WORLD;
		struct fake_domain *domain = boot(world);

		domain->view.state = VIR_DOMAIN_PAUSED;
		domain->view.reason = VIR_DOMAIN_PAUSED_IOERROR;
		(void)strcpy(world->local.disk_errors, "vda: no space");
		world->local.disk_room_bytes = rows[i].room_bytes;
		world->exit_codes[world->exit_count++] = rows[i].exit_code;
		ck_assert_int_eq(fake_world_run(world, "monitor", 60000), VRMS_OCF_SUCCESS);
		ck_assert_str_eq(world->programs, rows[i].programs);
		ck_assert(fake_world_has_called(&world->local, "resume"));
	}
}
END_TEST

#define ON_TARGET(verb) "vrms storage " verb " --on node2 /dev/san/top /dev/san/base|"

START_TEST(the_target_maps_the_whole_chain)
{
	WORLD;

	boot(world);
	ck_assert_int_eq(fake_world_run(world, "migrate_to", 120000), VRMS_OCF_SUCCESS);
	ck_assert_str_eq(world->programs, ON_TARGET("activate"));
}
END_TEST

START_TEST(the_target_unmaps_it_after_an_aborted_migration)
{
	WORLD;

	boot(world);
	world->migration_ms = FAKE_NEVER;
	ck_assert_int_eq(fake_world_run(world, "migrate_to", 120000), VRMS_OCF_ERR_GENERIC);
	ck_assert_ptr_eq(strstr(world->programs, ON_TARGET("activate") ON_TARGET("deactivate")),
			 world->programs);
}
END_TEST

UNIT_MAIN("vm_volumes", only_a_volume_whose_image_has_reached_its_end_is_extended,
	  the_target_maps_the_whole_chain, the_target_unmaps_it_after_an_aborted_migration)
