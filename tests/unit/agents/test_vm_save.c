/* What a stop saves: the memory and the definition.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <fcntl.h>
#include <libvirt/libvirt.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "agents/vm/vm_record.h"
#include "tests/fakes/vm_world.h"
#include "tests/unit/unit.h"

#define WORLD struct fake_world *world VRMS_CLEANUP(fake_world_freep) = fake_world_new()

static enum vrms_ocf_exit stop(struct fake_world *world)
{
	return fake_world_run(world, "stop", 90000);
}

START_TEST(snapshot_saves_instead_of_asking)
{
	WORLD;
	char path[128];

	world->config.snapshot = world->folder;
	(void)snprintf(path, sizeof(path), "%s/web.state", world->folder);
	fake_world_boot(world);
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
	ck_assert(!fake_world_has_called(&world->local, "shutdown"));
	ck_assert_int_eq(access(path, F_OK), 0);
}
END_TEST

static void write_disk(const struct fake_world *world, time_t seconds_ahead)
{
	const struct timespec date = {.tv_sec = time(NULL) + seconds_ahead};
	char path[128];

	(void)snprintf(path, sizeof(path), "%s/disk", world->folder);
	int fd = open(path, O_WRONLY | O_CREAT, 0600);
	ck_assert_int_eq(futimens(fd, (struct timespec[]){date, date}), 0);
	close(fd);
}

/* True: from its memory. */
static bool start_again(struct fake_world *world)
{
	world->local.calls[0] = '\0';
	ck_assert_int_eq(fake_world_run(world, "start", 90000), VRMS_OCF_SUCCESS);
	return fake_world_has_called(&world->local, "restore");
}

START_TEST(memory_is_restored_until_a_disk_goes_on_whatever_the_servers_clock)
{
	WORLD;

	world->config.snapshot = world->folder;
	fake_world_write_config(world,
				"<domain><name>web</name><devices><disk type='volume'>"
				"<source pool='p' volume='disk'/></disk></devices></domain>");
	write_disk(world, 100);
	fake_world_boot(world);
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
	ck_assert(start_again(world));

	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
	write_disk(world, 200);
	ck_assert(!start_again(world));
}
END_TEST

START_TEST(a_restore_is_prepared_as_a_boot_is)
{
	WORLD;

	world->config.snapshot = world->folder;
	world->config.start_resources = true;
	fake_world_write_config(world, "<domain><name>web</name><devices><interface>"
				       "<source network='lan'/></interface></devices></domain>");
	fake_world_boot(world);
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
	fake_world_add(&world->local, "web", FAKE_OTHER_UUID, VIR_DOMAIN_SHUTOFF, 0)
	    ->view.persistent = true;
	ck_assert(start_again(world));
	ck_assert_ptr_nonnull(strstr(world->local.calls, "start_network undefine restore"));
}
END_TEST

START_TEST(a_stop_leaves_libvirt_no_memory_to_resume_and_no_autostart)
{
	WORLD;
	struct fake_domain *domain =
	    fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_SHUTOFF, 0);

	domain->view.persistent = domain->starts_with_host = true;
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
	ck_assert(domain->view.present && !domain->starts_with_host);
	domain->view.reason = VIR_DOMAIN_SHUTOFF_SAVED;
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
	ck_assert(!domain->view.present);
}
END_TEST

START_TEST(snapshot_that_fails_leads_to_a_shutdown)
{
	WORLD;
	static char long_folder[5000];

	fake_world_boot(world);
	world->config.snapshot = world->folder;
	fake_world_fail(&world->local, "save", -EIO, "no space");
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
	ck_assert(fake_world_has_called(&world->local, "shutdown"));

	memset(long_folder, '/', sizeof(long_folder) - 1);
	world->config.snapshot = long_folder;
	fake_world_boot(world);
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(running_definition_is_written_back)
{
	WORLD;
	char text[512] = "";

	world->config.sync_config_on_stop = true;
	world->local.xml = "<domain><name>web</name><uuid>" FAKE_UUID "</uuid><x/></domain>";
	fake_world_boot(world);
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
	FILE *file = fopen(world->config_path, "r");
	ck_assert_ptr_nonnull(fgets(text, sizeof(text), file));
	fclose(file);
	ck_assert_str_eq(text, world->local.xml);
	ck_assert_ptr_nonnull(strstr(world->programs, "csync2 -x "));
}
END_TEST

START_TEST(foreign_or_missing_definition_is_not_written)
{
	WORLD;
	char text[512] = "";

	world->config.save_config_on_stop = true;
	world->local.xml = "<domain><name>db</name><uuid>" FAKE_UUID "</uuid></domain>";
	fake_world_boot(world);
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
	world->local.xml = "<domain>";
	fake_world_boot(world);
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
	fake_world_fail(&world->local, "get_xml", -EIO, "no");
	fake_world_boot(world);
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
	FILE *file = fopen(world->config_path, "r");
	ck_assert_ptr_nonnull(fgets(text, sizeof(text), file));
	fclose(file);
	ck_assert_str_eq(text, FAKE_CONFIG);
	ck_assert_str_eq(world->programs, "");
}
END_TEST

START_TEST(sync_that_fails_does_not_fail_the_stop)
{
	WORLD;

	world->config.sync_config_on_stop = true;
	world->local.xml = "<domain><name>web</name><uuid>" FAKE_UUID "</uuid><x/></domain>";
	world->exit_codes[0] = 1;
	world->exit_count = 1;
	fake_world_boot(world);
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
}
END_TEST

UNIT_MAIN("vm_save", a_stop_leaves_libvirt_no_memory_to_resume_and_no_autostart,
	  memory_is_restored_until_a_disk_goes_on_whatever_the_servers_clock,
	  a_restore_is_prepared_as_a_boot_is, snapshot_saves_instead_of_asking,
	  snapshot_that_fails_leads_to_a_shutdown, running_definition_is_written_back,
	  foreign_or_missing_definition_is_not_written, sync_that_fails_does_not_fail_the_stop)
