/* No start on the image below an external snapshot.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <fcntl.h>
#include <libvirt/libvirt.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "tests/fakes/vm_world.h"
#include "tests/unit/unit.h"

#define WORLD struct fake_world *world VRMS_CLEANUP(fake_world_freep) = fake_world_new()

static enum vrms_ocf_exit start(struct fake_world *world)
{
	return fake_world_run(world, "start", 90000);
}

static void put_image(const char *path, const char *below, int64_t written_s)
{
	const struct timespec times[2] = {{.tv_sec = written_s}, {.tv_sec = written_s}};
	unsigned char header[128] = "QFI\xfb";

	header[7] = 2;   /* the version */
	header[23] = 16; /* cluster_bits */
	header[15] = 80;
	header[19] = (unsigned char)strlen(below);
	memcpy(header + 80, below, strlen(below));
	FILE *file = fopen(path, "w");
	ck_assert_int_eq(fwrite(header, sizeof(header), 1, file), 1);
	ck_assert_int_eq(fclose(file), 0);
	ck_assert_int_eq(utimensat(AT_FDCWD, path, times, 0), 0);
}

START_TEST(the_image_below_a_snapshot_is_not_started)
{
	WORLD;
	char base[128], overlay[128], text[1024];

	(void)snprintf(base, sizeof(base), "%s/web.qcow2", world->folder);
	(void)snprintf(overlay, sizeof(overlay), "%s/web.state", world->folder);
	(void)snprintf(text, sizeof(text),
		       "<domain><name>web</name><devices><disk><source file='%s'/></disk></devices>"
		       "</domain>",
		       base);
	fake_world_write_config(world, text);
	put_image(base, "", 1000);
	put_image(overlay, "web.qcow2", 2000);
	ck_assert_int_eq(start(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, overlay);
	ck_assert(!fake_world_has_called(&world->local, "create"));

	/* A guest can write such bytes into its raw disk. */
	(void)snprintf(text, sizeof(text),
		       "<domain><name>web</name><devices><disk><driver type='qcow2'/><source "
		       "file='%s'/></disk><disk><driver type='raw'/><source file='%s'/></disk>"
		       "</devices></domain>",
		       base, overlay);
	fake_world_write_config(world, text);
	ck_assert_int_eq(start(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(neither_a_merged_snapshot_nor_the_scratch_file_of_a_backup_stops_a_start)
{
	WORLD;
	char base[128], overlay[128], text[1024];

	(void)snprintf(base, sizeof(base), "%s/web.qcow2", world->folder);
	(void)snprintf(overlay, sizeof(overlay), "%s/web.state", world->folder);
	(void)snprintf(text, sizeof(text),
		       "<domain><name>web</name><devices><disk><source file='%s'/></disk></devices>"
		       "</domain>",
		       base);
	fake_world_write_config(world, text);
	put_image(base, "", 3000);
	put_image(overlay, base, 2000);
	(void)snprintf(overlay, sizeof(overlay), "%s/.vrms-a257.web.vda.scratch", world->folder);
	put_image(overlay, base, 4000);
	ck_assert_int_eq(start(world), VRMS_OCF_SUCCESS);
}
END_TEST

/* Config names the volume web.qcow2; libvirt has two snapshots above it, in another folder. */
static void take_snapshots(struct fake_world *world)
{
	static char running[1024];
	char monday[128], tuesday[128];

	ck_assert_int_eq(chdir(world->folder), 0);
	ck_assert_int_eq(mkdir("far", 0700), 0);
	(void)snprintf(monday, sizeof(monday), "%s/far/monday", world->folder);
	(void)snprintf(tuesday, sizeof(tuesday), "%s/far/tuesday", world->folder);
	put_image("web.qcow2", "", 1000);
	put_image(monday, "../web.qcow2", 2000);
	put_image(tuesday, monday, 3000);
	fake_world_write_config(world, "<domain><name>web</name><devices><disk type='volume'>"
				       "<source pool='p' volume='web.qcow2'/><target dev='vda'/>"
				       "</disk></devices></domain>");
	(void)snprintf(running, sizeof(running),
		       "<domain><name>web</name><devices><disk><driver type='qcow2'/>"
		       "<source file='%s'/><backingStore><source file='%s'/></backingStore>"
		       "<target dev='vda'/></disk></devices></domain>",
		       tuesday, monday);
	world->local.xml = running;
}

START_TEST(a_snapshot_in_another_folder_is_known_after_a_monitor_or_a_stop)
{
	static const char *const actions[] = {"monitor", "stop"};

	for (size_t i = 0; i < VRMS_COUNT_OF(actions); i++) {
		WORLD;
		struct fake_domain *domain = fake_world_boot(world);

		take_snapshots(world);
		ck_assert_int_eq(fake_world_run(world, actions[i], 90000), VRMS_OCF_SUCCESS);
		fake_domain_end(domain);
		world->has_process = false;
		ck_assert_int_eq(start(world), VRMS_OCF_ERR_GENERIC);
		fake_world_says(world, "far/tuesday");

		/* Another snapshot was merged before the VM was seen running on this one. */
		put_image("web.qcow2", "", 4000);
		ck_assert_int_eq(start(world), VRMS_OCF_ERR_GENERIC);

		/* A block commit had begun to write to the image. */
		put_image("web.qcow2", "", time(NULL) + 2);
		ck_assert_int_eq(start(world), VRMS_OCF_ERR_GENERIC);

		ck_assert_int_eq(rename("far/monday", "far/merged"), 0);
		ck_assert_int_eq(start(world), VRMS_OCF_SUCCESS);
		ck_assert_int_ne(access("web.qcow2.vrms-overlay", F_OK), 0);
	}
}
END_TEST

START_TEST(the_snapshot_of_a_guest_that_is_not_ready_yet_is_known_after_a_monitor)
{
	WORLD;
	struct fake_domain *domain = fake_world_boot(world);

	world->config.ready = "1h";
	domain->start_mark.since_ms = 1;
	take_snapshots(world);
	ck_assert_int_eq(fake_world_run(world, "monitor", 90000), VRMS_OCF_SUCCESS);
	ck_assert_ptr_nonnull(strstr(world->programs, "vm-wait web"));
	fake_domain_end(domain);
	world->has_process = false;
	ck_assert_int_eq(start(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "far/tuesday");
}
END_TEST

/* An earlier release left the link behind after a merge. */
static void put_old_link(const struct fake_world *world)
{
	const struct timespec times[2] = {{.tv_sec = 2000}, {.tv_sec = 2000}};
	char monday[128];

	(void)snprintf(monday, sizeof(monday), "%s/far/monday", world->folder);
	ck_assert_int_eq(symlink(monday, "web.qcow2.vrms-overlay"), 0);
	ck_assert_int_eq(utimensat(AT_FDCWD, "web.qcow2.vrms-overlay", times, AT_SYMLINK_NOFOLLOW),
			 0);
	put_image("web.qcow2", "", 4000);
}

START_TEST(an_old_link_counts_only_if_a_snapshot_has_its_name_again)
{
	for (int is_again = 0; is_again < 2; is_again++) {
		WORLD;
		struct fake_domain *domain = fake_world_boot(world);

		take_snapshots(world);
		put_old_link(world);
		if (is_again) {
			ck_assert_int_eq(fake_world_run(world, "monitor", 90000), VRMS_OCF_SUCCESS);
		}
		fake_domain_end(domain);
		world->has_process = false;
		ck_assert_int_eq(rename("far", "elsewhere"), 0);
		ck_assert_int_eq(start(world), is_again ? VRMS_OCF_ERR_GENERIC : VRMS_OCF_SUCCESS);
	}
}
END_TEST

START_TEST(a_snapshot_that_only_libvirts_definition_knows_is_not_forgotten)
{
	WORLD;

	take_snapshots(world);
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_SHUTOFF, 0)->view.persistent =
	    true;
	ck_assert_int_eq(start(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "far/tuesday");
	ck_assert(!fake_world_has_called(&world->local, "undefine"));
}
END_TEST

START_TEST(a_merged_snapshot_in_a_left_over_definition_stops_no_start)
{
	WORLD;

	take_snapshots(world);
	put_image("web.qcow2", "", 4000);
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_SHUTOFF, 0)->view.persistent =
	    true;
	ck_assert_int_eq(start(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(a_snapshot_that_this_host_does_not_see_counts_and_a_deleted_one_does_not)
{
	WORLD;
	struct fake_domain *domain = fake_world_boot(world);

	take_snapshots(world);
	ck_assert_int_eq(fake_world_run(world, "monitor", 90000), VRMS_OCF_SUCCESS);
	fake_domain_end(domain);
	world->has_process = false;
	ck_assert_int_eq(rename("far", "elsewhere"), 0);
	ck_assert_int_eq(start(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "far/monday, which this host cannot read");

	ck_assert_int_eq(rename("elsewhere", "far"), 0);
	ck_assert_int_eq(unlink("far/monday"), 0);
	ck_assert_int_eq(start(world), VRMS_OCF_SUCCESS);
	ck_assert_int_ne(unlink("far/monday.vrms-base"), 0);
}
END_TEST

START_TEST(a_snapshot_in_the_middle_of_the_chain_is_not_started)
{
	WORLD;
	struct fake_domain *domain = fake_world_boot(world);
	char text[1024];

	take_snapshots(world);
	ck_assert_int_eq(rename("far/tuesday", "tuesday"), 0);
	ck_assert_int_eq(symlink("../tuesday", "far/tuesday"), 0); /* it lies in a third folder */
	ck_assert_int_eq(fake_world_run(world, "monitor", 90000), VRMS_OCF_SUCCESS);
	fake_domain_end(domain);
	world->has_process = false;
	(void)
	    snprintf(text, sizeof(text),
		     "<domain><name>web</name><devices><disk><driver type='qcow2'/>"
		     "<source file='%s/far/monday'/><target dev='vda'/></disk></devices></domain>",
		     world->folder);
	fake_world_write_config(world, text);
	ck_assert_int_eq(start(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "far/tuesday");
}
END_TEST

#define RECORD                                                      \
	"<primitive><meta_attributes><nvpair name='vrms-overlays' " \
	"value='vdb=/other vda=/not%20here vda.1=/top'/></meta_attributes></primitive>"

START_TEST(a_snapshot_that_only_the_cib_knows_stops_a_start)
{
	WORLD;

	take_snapshots(world);
	world->cib = RECORD;
	ck_assert_int_eq(start(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "/not here, which this host cannot read");
	ck_assert_str_eq(world->programs, "");
}
END_TEST

START_TEST(a_network_disk_that_was_left_is_refused_until_the_vm_runs_on_it_again)
{
	WORLD;

	world->local.xml =
	    "<domain><name>web</name><devices><disk type='network'><source protocol='rbd' "
	    "name='p/old'/><target dev='vda'/></disk></devices></domain>";
	fake_world_write_config(world, world->local.xml);
	world->cib = "<primitive><meta_attributes><nvpair name='vrms-overlays' "
		     "value='vda.moved=p/old vda.moved.1=p/new'/></meta_attributes></primitive>";
	ck_assert_int_eq(start(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "has moved to p/new");

	fake_world_boot(world);
	ck_assert_int_eq(fake_world_run(world, "monitor", 90000), VRMS_OCF_SUCCESS);
	ck_assert_ptr_nonnull(strstr(world->programs, "--delete-parameter vrms-overlays"));
}
END_TEST

START_TEST(the_return_from_a_file_to_a_device_ends_the_record)
{
	WORLD;

	world->local.xml =
	    "<domain><name>web</name><devices><disk type='block'>"
	    "<source dev='/nowhere/lun'/><target dev='vda'/></disk></devices></domain>";
	fake_world_write_config(
	    world, "<domain><name>web</name><devices><disk type='file'>"
		   "<source file='/nowhere/file'/><target dev='vda'/></disk></devices></domain>");
	world->cib = "<primitive><meta_attributes><nvpair name='vrms-overlays' "
		     "value='vda.moved=/nowhere/lun "
		     "vda.moved.1=/nowhere/file'/></meta_attributes></primitive>";
	fake_world_boot(world);
	ck_assert_int_eq(fake_world_run(world, "monitor", 90000), VRMS_OCF_SUCCESS);
	ck_assert_ptr_nonnull(strstr(world->programs, "--delete-parameter vrms-overlays"));
}
END_TEST

START_TEST(the_move_to_an_unmapped_volume_is_told_with_its_way_out)
{
	WORLD;

	take_snapshots(world);
	ck_assert_int_eq(symlink("/dev/nowhere/web", "web.qcow2.vrms-overlay"), 0);
	ck_assert_int_eq(start(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "has moved to /dev/nowhere/web: name that with \"vrms vm edit\"");
}
END_TEST

START_TEST(a_merged_snapshot_leaves_the_cib)
{
	WORLD;

	fake_world_boot(world);
	take_snapshots(world);
	world->local.xml = "<domain><name>web</name><devices><disk type='volume'><source pool='p' "
			   "volume='web.qcow2'/><target dev='vda'/></disk></devices></domain>";
	world->cib = RECORD;
	ck_assert_int_eq(fake_world_run(world, "monitor", 90000), VRMS_OCF_SUCCESS);
	ck_assert_ptr_nonnull(
	    strstr(world->programs, "vrms-overlays --parameter-value=vdb=/other|"));
}
END_TEST

/* A pool that is being refreshed would use up the guest's time to shut down. */
START_TEST(the_stop_of_a_vm_without_snapshots_asks_no_pool)
{
	WORLD;

	fake_world_boot(world);
	world->local.xml = "<domain><name>web</name><devices><disk type='volume'><source pool='p' "
			   "volume='web.qcow2'/><target dev='vda'/></disk></devices></domain>";
	fake_world_write_config(world, world->local.xml);
	ck_assert_int_eq(fake_world_run(world, "stop", 90000), VRMS_OCF_SUCCESS);
	ck_assert(!fake_world_has_called(&world->local, "find_volume"));
}
END_TEST

/* Another host may still have a `config` that names the image below. */
START_TEST(a_snapshot_stays_in_the_cib_when_config_names_it)
{
	WORLD;
	struct fake_domain *domain = fake_world_boot(world);
	char record[1024], config[1024];

	take_snapshots(world);
	(void)snprintf(record, sizeof(record),
		       "<primitive><meta_attributes><nvpair name='vrms-overlays' value='vda=%s/far/"
		       "monday vda.1=%s/far/tuesday'/></meta_attributes></primitive>",
		       world->folder, world->folder);
	world->cib = record;
	/* The agent asks the CIB only for a VM that may have a block device. */
	(void)
	    snprintf(config, sizeof(config),
		     "<domain><name>web</name><devices><disk type='block'><driver type='qcow2'/>"
		     "<source dev='%s/far/tuesday'/><target dev='vda'/></disk></devices></domain>",
		     world->folder);
	fake_world_write_config(world, config);
	ck_assert_int_eq(fake_world_run(world, "monitor", 90000), VRMS_OCF_SUCCESS);
	ck_assert_ptr_null(strstr(world->programs, "vrms-overlays"));

	fake_domain_end(domain);
	world->has_process = false;
	ck_assert_int_eq(start(world), VRMS_OCF_SUCCESS);
	ck_assert_ptr_null(strstr(world->programs, "vrms-overlays"));
}
END_TEST

START_TEST(the_cache_is_older_than_the_search_for_snapshots)
{
	WORLD;

	fake_world_boot(world);
	take_snapshots(world);
	ck_assert_int_eq(fake_world_run(world, "monitor", 90000), VRMS_OCF_SUCCESS);
	ck_assert(world->had_cache_at_query);
}
END_TEST

#define FORM                                                                   \
	"<domain><name>%s</name><devices><disk><driver type='qcow2'/><source " \
	"file='%s/%s'/>%s</disk>"                                              \
	"</devices></domain>"

/* The clone lies in another folder and is older than its base, so only its definition tells. */
START_TEST(the_base_of_another_vm_is_started_only_for_reading)
{
	WORLD;
	char text[1024];

	ck_assert_int_eq(chdir(world->folder), 0);
	ck_assert_int_eq(mkdir("far", 0700), 0);
	put_image("web.qcow2", "", 1000);
	put_image("far/clone", "../web.qcow2", 2000);
	FILE *file = fopen("clone.xml", "w");

	fprintf(file, FORM, "clone", world->folder, "far/clone", "");
	ck_assert_int_eq(fclose(file), 0);
	(void)snprintf(text, sizeof(text), FORM, "web", world->folder, "web.qcow2", "");
	fake_world_write_config(world, text);
	ck_assert_int_eq(start(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "clone.xml");
	ck_assert(!fake_world_has_called(&world->local, "create"));

	(void)snprintf(text, sizeof(text), FORM, "web", world->folder, "web.qcow2", "<readonly/>");
	fake_world_write_config(world, text);
	ck_assert_int_eq(start(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(a_clone_that_is_deleted_or_already_ruined_stops_no_start)
{
	for (int is_deleted = 0; is_deleted < 2; is_deleted++) {
		WORLD;
		char text[1024];

		ck_assert_int_eq(chdir(world->folder), 0);
		ck_assert_int_eq(mkdir("far", 0700), 0);
		put_image("web.qcow2", "", 3000);
		put_image(is_deleted ? "far/another" : "far/clone", "../web.qcow2", 2000);
		FILE *file = fopen("clone.xml", "w");

		(void)snprintf(text, sizeof(text),
			       "<backingStore><source file='%s/web.qcow2'/></backingStore>",
			       world->folder);
		fprintf(file, FORM, "clone", world->folder, "far/clone", text);
		ck_assert_int_eq(fclose(file), 0);
		(void)snprintf(text, sizeof(text), FORM, "web", world->folder, "web.qcow2", "");
		fake_world_write_config(world, text);
		ck_assert_int_eq(start(world), VRMS_OCF_SUCCESS);
	}
}
END_TEST

UNIT_MAIN("vm_overlay", a_network_disk_that_was_left_is_refused_until_the_vm_runs_on_it_again,
	  the_return_from_a_file_to_a_device_ends_the_record,
	  the_move_to_an_unmapped_volume_is_told_with_its_way_out,
	  the_stop_of_a_vm_without_snapshots_asks_no_pool,
	  an_old_link_counts_only_if_a_snapshot_has_its_name_again,
	  the_cache_is_older_than_the_search_for_snapshots,
	  a_snapshot_in_the_middle_of_the_chain_is_not_started,
	  the_base_of_another_vm_is_started_only_for_reading,
	  a_clone_that_is_deleted_or_already_ruined_stops_no_start,
	  the_image_below_a_snapshot_is_not_started,
	  a_merged_snapshot_in_a_left_over_definition_stops_no_start,
	  neither_a_merged_snapshot_nor_the_scratch_file_of_a_backup_stops_a_start,
	  a_snapshot_in_another_folder_is_known_after_a_monitor_or_a_stop,
	  the_snapshot_of_a_guest_that_is_not_ready_yet_is_known_after_a_monitor,
	  a_snapshot_that_only_libvirts_definition_knows_is_not_forgotten,
	  a_snapshot_that_this_host_does_not_see_counts_and_a_deleted_one_does_not,
	  a_snapshot_that_only_the_cib_knows_stops_a_start, a_merged_snapshot_leaves_the_cib,
	  a_snapshot_stays_in_the_cib_when_config_names_it)
