/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agent meets full storage, a hung guest, a crash loop and a missing CD. */
#include <errno.h>
#include <string.h>

#include "agents/vm/guest/crash_loop.h"
#include "common/format.h"
#include "tests/fakes/vm_world.h"
#include "tests/unit/unit.h"

#define WORLD struct fake_world *world VRMS_CLEANUP(fake_world_freep) = fake_world_new()
#define DOMAIN(devices)                                                                  \
	"<domain type='kvm'><name>web</name><uuid>" FAKE_UUID "</uuid><devices>" devices \
	"</devices></domain>"
#define CIB(meta, constraints)                                                                     \
	"<cib><configuration><nodes/><resources>"                                                  \
	"<primitive id='web' class='ocf' provider='vrms' type='VirtualMachine'>"                   \
	"<meta_attributes id='m'>" meta "</meta_attributes></primitive>"                           \
	"<primitive id='db' class='ocf' provider='vrms' type='VirtualMachine'/>"                   \
	"<clone id='disks'><primitive id='disk' class='ocf' provider='vrms' type='Drbd'/></clone>" \
	"</resources><tags><tag id='front'><obj_ref id='web'/></tag></tags>"                       \
	"<constraints>" constraints "</constraints></configuration><status/></cib>"

static bool succeeds(struct fake_world *world, const char *action)
{
	return fake_world_run(world, action, 90000) == VRMS_OCF_SUCCESS;
}

START_TEST(a_full_file_system_is_no_failure)
{
	WORLD;

	fake_world_boot(world);
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
		       VIR_DOMAIN_PAUSED_IOERROR);
	strcpy(world->local.disk_errors, "vda: no space, vdb: no space");
	world->local.resume_fails_again = true;
	ck_assert(succeeds(world, "monitor"));
	ck_assert(succeeds(world, "start"));
	ck_assert(!succeeds(world, "migrate_to"));
	fake_world_says(world, "it still runs here");
	world->local.resume_fails_again = false;
	ck_assert(succeeds(world, "monitor"));
	ck_assert_int_eq(world->local.domains[0].view.state, VIR_DOMAIN_RUNNING);
}
END_TEST

START_TEST(a_guest_that_waits_for_room_outlasts_a_busy_libvirt)
{
	WORLD;

	world->config.on_io_error = VRMS_ON_IO_ERROR_FAIL;
	fake_world_boot(world);
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
		       VIR_DOMAIN_PAUSED_IOERROR);
	strcpy(world->local.disk_errors, "vda: no space");
	world->local.resume_fails_again = true;
	ck_assert(succeeds(world, "monitor"));
	fake_world_fail(&world->local, "get_disk_errors", -ETIMEDOUT, "held by another job");
	ck_assert(succeeds(world, "monitor"));
	fake_world_pass(world, 300000);
	ck_assert(!succeeds(world, "monitor"));
}
END_TEST

static void watch_for_hangs(struct fake_world *world)
{
	fake_world_boot(world);
	fake_world_write_config(world,
				DOMAIN(
				    "<channel><target name='org.qemu.guest_agent.0'/></channel>"));
	world->config.hang_timeout_ms = 60000;
}

/* Runs a monitor after so many seconds, whose ping has that result. */
static bool survives(struct fake_world *world, int after_s, int ping_rc)
{
	world->local.faults[0].operation = NULL;
	if (ping_rc < 0) {
		fake_world_fail(&world->local, "ping_agent", ping_rc, "no answer");
	}
	fake_world_pass(world, after_s * 1000);
	return succeeds(world, "monitor");
}

START_TEST(a_hung_guest_fails_after_its_time_and_gets_no_shutdown)
{
	WORLD;

	watch_for_hangs(world);
	ck_assert(survives(world, 10, 0));
	ck_assert(survives(world, 600, -EIO));
	ck_assert(survives(world, 59, -EIO));
	ck_assert(!survives(world, 1, -EIO));
	ck_assert(succeeds(world, "stop"));
	ck_assert(!fake_world_has_called(&world->local, "shutdown"));
	ck_assert(succeeds(world, "start"));
	ck_assert(survives(world, 10, -EIO));
}
END_TEST

START_TEST(a_guest_that_cannot_answer_is_spared)
{
	static const int pings[][4] = {
	    {-EIO, -EIO, -EIO, -EIO},          /* The agent has never answered. */
	    {0, -EAGAIN, -EAGAIN, -EAGAIN},    /* The guest reboots slowly. */
	    {0, -ETIMEDOUT, -ETIMEDOUT, -EIO}, /* A freeze occupies the agent. */
	    {0, -EIO, 0, -EIO},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(pings); i++) {
		WORLD;

		watch_for_hangs(world);
		for (size_t k = 0; k < VRMS_COUNT_OF(pings[i]); k++) {
			ck_assert(survives(world, 200, pings[i][k]));
		}
	}
}
END_TEST

START_TEST(a_pause_does_not_count_as_silence)
{
	WORLD;

	watch_for_hangs(world);
	ck_assert(survives(world, 10, 0));
	ck_assert(survives(world, 10, -EIO));
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
		       VIR_DOMAIN_PAUSED_MIGRATION);
	ck_assert(survives(world, 100, -EIO));
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_RUNNING, 0);
	ck_assert(survives(world, 100, -EIO));
	ck_assert(!survives(world, 100, -EIO));
}
END_TEST

START_TEST(writes_excuse_a_silence_for_an_hour)
{
	WORLD;

	watch_for_hangs(world);
	world->local.bytes_per_question = 512;
	ck_assert(survives(world, 10, 0));
	for (int minute = 0; minute < 60; minute++) {
		ck_assert(survives(world, 60, -EIO));
	}
	ck_assert(!survives(world, 60, -EIO));
}
END_TEST

START_TEST(the_time_of_a_hang_counts_from_the_last_write_or_the_return_of_the_storage)
{
	for (int writes = 0; writes <= 1; writes++) {
		WORLD;

		watch_for_hangs(world);
		ck_assert(survives(world, 10, 0));
		world->local.bytes_per_question = writes;
		world->storage.state = writes ? VRMS_STORAGE_WORKS : VRMS_STORAGE_HANGS;
		for (int i = 0; i < 3; i++) {
			ck_assert(survives(world, 100, -EIO));
		}
		world->local.bytes_per_question = 0;
		world->storage.state = VRMS_STORAGE_WORKS;
		ck_assert(survives(world, 30, -EIO));
		ck_assert(!survives(world, 30, -EIO));
	}
}
END_TEST

/* Returns how many monitors succeed, of ten, after QEMU has fallen silent. */
static int count_silent_monitors(struct fake_world *world, int64_t bytes_per_monitor)
{
	int count = 0;

	fake_world_boot(world);
	world->local.silent_since_ms = world->now_ms;
	for (; count < 10 && survives(world, 10, 0); count++) {
		world->storage.io_bytes += bytes_per_monitor;
	}
	return count;
}

START_TEST(a_domain_that_is_starting_up_is_destroyed_at_once)
{
	WORLD;
	int64_t began_ms = world->now_ms;

	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
		       VIR_DOMAIN_PAUSED_STARTING_UP);
	ck_assert(succeeds(world, "stop"));
	ck_assert_int_lt(world->now_ms - began_ms, 5000);
}
END_TEST

START_TEST(a_stopped_qemu_fails_after_25_s)
{
	WORLD;

	world->has_process = true;
	world->process_state = VRMS_QEMU_STOPPED;
	ck_assert_int_eq(count_silent_monitors(world, 0), 3);
}
END_TEST

START_TEST(a_stranded_guest_fails_and_is_not_resumed)
{
	static const int reasons[] = {VIR_DOMAIN_PAUSED_MIGRATION, VIR_DOMAIN_PAUSED_POSTCOPY,
				      VIR_DOMAIN_PAUSED_SAVE, VIR_DOMAIN_PAUSED_DUMP};

	for (size_t i = 0; i < VRMS_COUNT_OF(reasons); i++) {
		WORLD;

		fake_world_boot(world);
		fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED, reasons[i]);
		world->local.is_stranded = true;
		ck_assert(succeeds(world, "monitor")); /* The CIB does not answer. */
		world->cib = "<xpath-query/>";
		world->local.is_stranded = false;
		ck_assert(succeeds(world, "monitor"));
		world->local.is_stranded = true;
		ck_assert(!succeeds(world, "monitor"));
		fake_world_says(world, "a migration or a save that has ended");
		ck_assert_ptr_nonnull(strstr(world->programs, "vrms-migration-web"));
		int64_t began_ms = world->now_ms;

		ck_assert(succeeds(world, "stop"));
		ck_assert_int_lt(world->now_ms - began_ms, 15000);
		ck_assert(!fake_world_has_called(&world->local, "resume"));
	}
}
END_TEST

/* vm-watch has not asked the open question. */
START_TEST(a_frozen_qemu_fails_and_gets_no_shutdown)
{
	WORLD;

	ck_assert_int_eq(count_silent_monitors(world, 0), 10);
	ck_assert(!survives(world, 510, 0));
	fake_world_says(world, "although its storage works");
	ck_assert(succeeds(world, "stop"));
	ck_assert(!fake_world_has_called(&world->local, "shutdown"));
}
END_TEST

START_TEST(a_qemu_that_waits_for_its_storage_is_not_frozen)
{
	static const struct vrms_qemu_storage rows[] = {
	    {VRMS_STORAGE_HANGS},
	    {VRMS_STORAGE_FAILS},
	    {VRMS_STORAGE_UNSEEN},
	    {VRMS_STORAGE_WORKS, .is_blocked = true},
	    {VRMS_STORAGE_WORKS, .io_bytes = 4096},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		WORLD;

		world->storage = rows[i];
		ck_assert_int_eq(count_silent_monitors(world, rows[i].io_bytes), 10);
		ck_assert(survives(world, 3600, 0));
	}
}
END_TEST

/* Stops the VM when Pacemaker's last failure has that number, and returns the pause in seconds. */
static int pause_after(struct fake_world *world, int call)
{
	struct vrms_format answer =
	    vrms_format("<xpath-query><lrm_rsc_op call-id='%d'/></xpath-query>", call);
	int seconds = 0;

	world->programs[0] = '\0';
	world->cib = answer.text;
	ck_assert(succeeds(world, "stop"));
	world->cib = NULL;
	for (; vrms_vm_crash_loop_is_pausing(&world->vm); seconds++) {
		fake_world_pass(world, 1000);
	}
	return seconds;
}

static bool has_banned(const struct fake_world *world)
{
	return strstr(world->programs, "vrms-crash-web") != NULL;
}

START_TEST(a_crash_loop_gets_another_host_and_then_growing_pauses)
{
	static const int pauses_s[] = {0, 0, 0, 15, 30, 60, 120, 240, 240};
	WORLD;
	int call = 0;

	world->whole_cib = CIB("", "");
	for (int round = 0; round < 3; round++) {
		for (size_t i = 0; i < VRMS_COUNT_OF(pauses_s); i++) {
			ck_assert_int_eq(pause_after(world, ++call), pauses_s[i]);
			ck_assert_int_eq(has_banned(world), i == 2);
		}
		/* A long run ends the loop, and so does a stop without a new failure. */
		if (round == 0) {
			fake_world_pass(world, 600000);
		} else {
			ck_assert_int_eq(pause_after(world, call), 0);
		}
	}
}
END_TEST

START_TEST(a_threshold_or_a_follower_prevents_the_ban)
{
	for (int has_follower = 0; has_follower <= 1; has_follower++) {
		WORLD;

		world->whole_cib =
		    has_follower
			? CIB("", "<rsc_colocation rsc='db' with-rsc='web' score='INFINITY'/>")
			: CIB("<nvpair id='t' name='migration-threshold' value='9'/>", "");
		for (int call = 1; call <= 3; call++) {
			ck_assert_int_eq(pause_after(world, call), 0);
			ck_assert(!has_banned(world));
		}
		ck_assert_int_eq(pause_after(world, 4), has_follower ? 15 : 0);
	}
}
END_TEST

#define TIE(attributes) CIB("", "<rsc_colocation " attributes "/>")

START_TEST(no_ban_displaces_a_healthy_resource)
{
	static const struct {
		const char *cib;
		bool bans;
	} rows[] = {
	    {TIE("rsc='web' with-rsc='db' score='INFINITY'"), false},
	    {TIE("rsc='db' with-rsc='web' score='-INFINITY'"), false},
	    {TIE("rsc='db' with-rsc='front' score='INFINITY'"), false},
	    {TIE("rsc='web' with-rsc='disks' with-rsc-role='Promoted' score='INFINITY'"), false},
	    {CIB("", "<rsc_colocation score='INFINITY'><resource_set><resource_ref id='web'/>"
		     "</resource_set></rsc_colocation>"),
	     false},
	    {TIE("rsc='web' with-rsc='disks' score='INFINITY'"), true},
	    {TIE("rsc='web' with-rsc='db' score='-INFINITY'"), true},
	    {TIE("rsc='db' with-rsc='web' score='50'"), true},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		WORLD;

		world->whole_cib = rows[i].cib;
		for (int call = 1; call <= 3; call++) {
			ck_assert_int_eq(pause_after(world, call), 0);
		}
		ck_assert_msg(has_banned(world) == rows[i].bans, "%s", rows[i].cib);
	}
}
END_TEST

#define DISK       "<disk type='file'><source file='/nowhere/web.raw'/></disk>"
#define CD(source) "<disk type='file' device='cdrom'><source " source "/></disk>"

START_TEST(only_a_missing_cd_that_the_vm_can_spare_is_ejected)
{
	static const char *const configs[] = {
	    DOMAIN(DISK CD("file='/nowhere/a.iso'")),
	    DOMAIN(DISK CD("file='/dev/null'")),
	    DOMAIN(DISK CD("file='/nowhere/a.iso' startupPolicy='mandatory'")),
	    DOMAIN(DISK "<disk type='file' device='cdrom'/>"),
	    DOMAIN(CD("file='/nowhere/a.iso'")),
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(configs); i++) {
		WORLD;

		fake_world_write_config(world, configs[i]);
		ck_assert(succeeds(world, "start"));
		ck_assert_int_eq(strcmp(world->local.created, configs[i]) != 0, i == 0);
		ck_assert(i > 0 || strstr(world->local.created, "a.iso") == NULL);
	}
}
END_TEST

UNIT_MAIN("vm_health", a_full_file_system_is_no_failure,
	  a_guest_that_waits_for_room_outlasts_a_busy_libvirt,
	  a_hung_guest_fails_after_its_time_and_gets_no_shutdown,
	  a_guest_that_cannot_answer_is_spared, a_pause_does_not_count_as_silence,
	  writes_excuse_a_silence_for_an_hour,
	  the_time_of_a_hang_counts_from_the_last_write_or_the_return_of_the_storage,
	  a_domain_that_is_starting_up_is_destroyed_at_once, a_stopped_qemu_fails_after_25_s,
	  a_stranded_guest_fails_and_is_not_resumed, a_frozen_qemu_fails_and_gets_no_shutdown,
	  a_qemu_that_waits_for_its_storage_is_not_frozen,
	  a_crash_loop_gets_another_host_and_then_growing_pauses,
	  a_threshold_or_a_follower_prevents_the_ban, no_ban_displaces_a_healthy_resource,
	  only_a_missing_cd_that_the_vm_can_spare_is_ejected)
