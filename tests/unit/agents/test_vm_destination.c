/* Tests the record of a migration, and when a start is refused.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <string.h>

#include "tests/fakes/vm_world.h"
#include "tests/unit/unit.h"

#define WORLD struct fake_world *world VRMS_CLEANUP(fake_world_freep) = fake_world_new()

static enum vrms_ocf_exit migrate_to(struct fake_world *world)
{
	return fake_world_run(world, "migrate_to", 120000);
}

START_TEST(a_migration_is_on_record_until_it_has_arrived)
{
	WORLD;

	world->cib = "<xpath-query><node_state/><lrm_rsc_op transition-key='old'/></xpath-query>";
	fake_world_boot(world);
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert_ptr_nonnull(strstr(world->programs, FAKE_RECORDED("node2") " key=\"old\""));
	ck_assert_ptr_null(strstr(world->programs, "--delete"));
	fake_world_boot(world);
	ck_assert_int_eq(fake_world_run(world, "migrate_from", 30000), VRMS_OCF_SUCCESS);
	ck_assert_ptr_nonnull(strstr(world->programs, "[@id='vrms-migration-web']"));
}
END_TEST

#define RECORD(target) "<lrm_resources target='" target "' key='old'/>"
#define LATE           "<lrm_resources target='node2' key='after-fence'/>"
#define REMOTE         "<node_state remote_node='true' in_ccm='false' node_fenced='0'/>"

START_TEST(a_start_waits_until_the_target_of_a_migration_is_probed_or_fenced)
{
	static const struct {
		const char *answer;
		bool starts;
	} rows[] = {
	    {RECORD("node2") REMOTE "<lrm_rsc_op transition-key='old'/>", false},
	    {RECORD("node2") REMOTE, false},
	    {RECORD("node2") REMOTE "<lrm_rsc_op transition-key='new'/>", true},
	    {RECORD("node2") "<node_state remote_node='true' node_fenced='1700000000'/>", true},
	    {RECORD("node2") "<node_state in_ccm='false' expected='member'/>", false},
	    {RECORD("node2") "<node_state in_ccm='false' expected='down'/>", true},
	    {LATE "<node_state in_ccm='false' expected='down'/>", false},
	    {LATE "<node_state remote_node='true' node_fenced='1700000000'/>", false},
	    {LATE REMOTE "<lrm_rsc_op transition-key='new'/>", true},
	    {RECORD("node2") "<node_state remote_node='true' node_fenced='17'/><lrm_rsc_op "
			     "transition-key='old'/>",
	     false},
	    {LATE, true}, /* The host has been removed from the cluster. */
	    {RECORD("node2"), true},
	    {RECORD("node1") REMOTE, true},
	};
	char answer[1000];

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		WORLD;

		snprintf(answer, sizeof(answer), "<xpath-query>%s</xpath-query>", rows[i].answer);
		world->cib = answer;
		world->target.is_stuck = true;
		ck_assert_msg(fake_world_run(world, "start", 30000) ==
				  (rows[i].starts ? VRMS_OCF_SUCCESS : VRMS_OCF_ERR_GENERIC),
			      "row %zu", i);
		ck_assert((strstr(world->programs, "[@id='vrms-migration-web']") != NULL) ==
			  rows[i].starts);
	}
}
END_TEST

START_TEST(a_start_goes_on_when_the_target_says_that_the_vm_is_not_there)
{
	WORLD;

	world->cib = "<xpath-query>" RECORD("node2") REMOTE "</xpath-query>";
	fake_world_add(&world->target, "web", FAKE_UUID, VIR_DOMAIN_RUNNING, 0);
	ck_assert_int_eq(fake_world_run(world, "start", 30000), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "may run on host \"node2\"");
	fake_world_add(&world->target, "web", FAKE_UUID, VIR_DOMAIN_SHUTOFF, 0);
	ck_assert_int_eq(fake_world_run(world, "start", 30000), VRMS_OCF_SUCCESS);
}
END_TEST

#define TARGET(state) "<node_state id='2' uname='node2' " state "/>"
#define ANSWER(state) \
	"<xpath-query><cib have-quorum='1'/>" RECORD("node2") TARGET(state) "</xpath-query>"

static const char *const target_is_down[] = {
    ANSWER("in_ccm='true' crmd='offline' expected='down'"),
    ANSWER("in_ccm='false' crmd='offline' expected='down'"),
    ANSWER("remote_node='true' in_ccm='true' node_fenced='1700000000'"),
};

START_TEST(a_target_that_is_down_can_still_run_the_vm)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(target_is_down); i++) {
		WORLD;

		world->cib = target_is_down[i];
		fake_world_add(&world->target, "web", FAKE_UUID, VIR_DOMAIN_RUNNING, 0);
		ck_assert_int_eq(fake_world_run(world, "start", 30000), VRMS_OCF_ERR_GENERIC);
		fake_world_says(world, "may run on host \"node2\"");
	}
}
END_TEST

#define ONLINE    ANSWER("in_ccm='true' crmd='online' expected='member'")
#define CONNECTED ANSWER("remote_node='true' in_ccm='true' node_fenced='0'")
#define FENCED_AWAY                                                  \
	ANSWER("remote_node='true' in_ccm='true' node_fenced='17'/>" \
	       "<lrm_rsc_op id='2_last_failure_0' transition-magic='1'")

START_TEST(no_migration_begins_to_a_target_that_has_been_fenced_meanwhile)
{
	const struct {
		const char *first, *later;
		bool begins;
	} rows[] = {
	    {target_is_down[1], NULL, false},
	    {CONNECTED, FENCED_AWAY, false},
	    {target_is_down[2], NULL, true}, /* The mark is stale, or the host is coming back. */
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		WORLD;

		fake_world_boot(world);
		world->cib = rows[i].first;
		world->later_cib = rows[i].later;
		world->later_cib_at_ms = world->now_ms + 1000;
		world->local.is_down = true;
		world->local.back_at_ms = world->now_ms + 2000;
		ck_assert_msg((migrate_to(world) == VRMS_OCF_SUCCESS) == rows[i].begins, "row %zu",
			      i);
		ck_assert(fake_world_has_called(&world->local, "begin") == rows[i].begins);
	}
}
END_TEST

START_TEST(the_fence_of_the_target_aborts_a_migration_even_if_no_probe_is_certain)
{
	WORLD;

	fake_world_boot(world);
	world->cib = ONLINE;
	world->later_cib = target_is_down[1];
	world->later_cib_at_ms = world->now_ms + 1000;
	world->migration_ms = 5000;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "aborted, because host node2 is lost");
	ck_assert_ptr_nonnull(strstr(world->programs, FAKE_RECORDED("node1")));
}
END_TEST

START_TEST(the_record_outlasts_a_migration_that_could_not_be_aborted)
{
	WORLD;

	fake_world_boot(world);
	world->cib = ONLINE;
	world->migration_ms = FAKE_NEVER;
	world->local.faults[0] =
	    (struct fake_fault){.operation = "abort", .rc = -ETIMEDOUT, .text = "no answer"};
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	ck_assert_ptr_null(strstr(world->programs, FAKE_RECORDED("node1")));
}
END_TEST

START_TEST(an_arrival_on_a_target_that_is_down_is_recorded)
{
	for (size_t i = 0; i <= VRMS_COUNT_OF(target_is_down); i++) {
		WORLD;

		world->cib = ONLINE;
		world->later_cib = i == 0 ? NULL : target_is_down[i - 1];
		world->later_cib_at_ms = world->now_ms + 1000;
		world->migration_ms = 2000;
		world->abort_fails = true;
		fake_world_boot(world);
		ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
		ck_assert_msg((strstr(world->programs, "key=\"after-fence\"") != NULL) == (i > 0),
			      "row %zu", i);
	}
}
END_TEST

START_TEST(a_probe_or_a_start_that_finds_the_vm_on_the_target_ends_the_record)
{
	static const char *const actions[] = {"monitor", "start"};

	for (size_t i = 0; i < VRMS_COUNT_OF(actions); i++) {
		WORLD;

		fake_world_boot(world);
		world->call.interval_ms = 0;
		ck_assert_int_eq(fake_world_run(world, actions[i], 30000), VRMS_OCF_SUCCESS);
		ck_assert_ptr_nonnull(
		    strstr(world->programs, "[@id='vrms-migration-web'][@target='node1'"));
	}
}
END_TEST

UNIT_MAIN("agents_vm_destination", a_migration_is_on_record_until_it_has_arrived,
	  a_start_waits_until_the_target_of_a_migration_is_probed_or_fenced,
	  a_start_goes_on_when_the_target_says_that_the_vm_is_not_there,
	  a_target_that_is_down_can_still_run_the_vm,
	  no_migration_begins_to_a_target_that_has_been_fenced_meanwhile,
	  the_fence_of_the_target_aborts_a_migration_even_if_no_probe_is_certain,
	  the_record_outlasts_a_migration_that_could_not_be_aborted,
	  an_arrival_on_a_target_that_is_down_is_recorded,
	  a_probe_or_a_start_that_finds_the_vm_on_the_target_ends_the_record)
