/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "common/file.h"
#include "hypervisor/records/definition_record.h"
#include "pacemaker/cib_definition.h"
#include "tests/fakes/vm_world.h"
#include "tests/unit/unit.h"

#define WORLD struct fake_world *world VRMS_CLEANUP(fake_world_freep) = fake_world_new()

static enum vrms_ocf_exit start(struct fake_world *world)
{
	return fake_world_run(world, "start", 90000);
}

#define DEFINITION(title) "<domain type='qemu'><name>web</name><title>" title "</title></domain>"

static struct vrms_stamp recorded;

static const char *lookup_recorded(void *path, const char *name)
{
	return strncmp(name, "CRM_meta_", 9) == 0 &&
		       strcmp(name + 9, vrms_cib_definition_key(path).text) == 0
		   ? recorded.text
		   : NULL;
}

/* The host has taken version 5 of the definition, and the CIB records the given one. */
static void keep_by_vrmsd(struct fake_world *world, int64_t number, const char *xml)
{
	static const char record[] = "{\"version\":5,\"xml\":\"" DEFINITION("5") "\"}";
	const char *file = basename(world->config_path);
	char path[256];

	snprintf(path, sizeof(path), "%s/.state", world->folder);
	ck_assert_int_eq(mkdir(path, 0700), 0);
	snprintf(path, sizeof(path), "%s/.state/%.*s.json", world->folder, (int)strcspn(file, "."),
		 file);
	ck_assert_int_eq(vrms_file_write(path, record, strlen(record), 0600, NULL), 0);
	fake_world_write_config(world, DEFINITION("5"));
	recorded = vrms_record_stamp_of(number, xml);
	world->call.lookup = lookup_recorded;
	world->call.lookup_context = world->config_path;
}

START_TEST(a_current_copy_is_started_without_running_a_program)
{
	WORLD;

	keep_by_vrmsd(world, 5, DEFINITION("5"));
	ck_assert_int_eq(start(world), VRMS_OCF_SUCCESS);
	ck_assert_str_eq(world->programs, "");
}
END_TEST

START_TEST(an_outdated_copy_is_started_only_if_that_very_version_is_overruled)
{
	WORLD;
	const struct vrms_cib_definition_key key = vrms_cib_definition_key(world->config_path);

	keep_by_vrmsd(world, 7, DEFINITION("7"));
	ck_assert_int_eq(vrms_record_overrule(key.text, vrms_stamp_make(6, 6), NULL), 0);
	ck_assert_int_eq(start(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "is outdated on this host");
	ck_assert(!fake_world_has_called(&world->local, "create"));
	ck_assert_ptr_nonnull(strstr(world->programs, "vrms vm sync /"));
	ck_assert_int_eq(vrms_record_overrule(key.text, recorded, NULL), 0);
	ck_assert_int_eq(start(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(an_outdated_copy_does_not_fail_the_start_of_a_vm_that_runs)
{
	WORLD;

	fake_world_boot(world);
	keep_by_vrmsd(world, 7, DEFINITION("7"));
	ck_assert_int_eq(start(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(an_edit_of_a_current_copy_is_started_even_if_it_cannot_be_taken_up)
{
	WORLD;

	keep_by_vrmsd(world, 5, DEFINITION("5"));
	fake_world_write_config(world, DEFINITION("by hand"));
	world->program_rc = -ENOENT;
	ck_assert_int_eq(start(world), VRMS_OCF_SUCCESS);
	ck_assert_ptr_nonnull(strstr(world->programs, "vrms vm sync /"));
}
END_TEST

START_TEST(a_definition_that_a_stop_has_saved_is_taken_up_before_the_stop_ends)
{
	WORLD;

	fake_world_boot(world);
	keep_by_vrmsd(world, 5, DEFINITION("5"));
	world->config.save_config_on_stop = world->config.force_stop = true;
	ck_assert_int_eq(fake_world_run(world, "stop", 90000), VRMS_OCF_SUCCESS);
	ck_assert_ptr_nonnull(strstr(world->programs, "vrms vm sync /"));
}
END_TEST

UNIT_MAIN("agents_vm_current", a_definition_that_a_stop_has_saved_is_taken_up_before_the_stop_ends,
	  a_current_copy_is_started_without_running_a_program,
	  an_outdated_copy_is_started_only_if_that_very_version_is_overruled,
	  an_outdated_copy_does_not_fail_the_start_of_a_vm_that_runs,
	  an_edit_of_a_current_copy_is_started_even_if_it_cannot_be_taken_up)
