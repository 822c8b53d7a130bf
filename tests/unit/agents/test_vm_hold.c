/* Tests when migrate_to aborts a migration for a lost node, and when it hides the failure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <string.h>

#include "tests/fakes/vm_world.h"
#include "tests/unit/unit.h"

#define WORLD struct fake_world *world VRMS_CLEANUP(fake_world_freep) = fake_world_new()

/* Answers of cibadmin about node1 (the source), node2 (the target) and node3. */
#define STATE(name, more) "<node_state id='" name "' uname='" name "' " more "/>"
#define UP(name)          STATE(name, "in_ccm='true' crmd='online' expected='member'")
#define UNCLEAN(name)     STATE(name, "in_ccm='false' crmd='offline' expected='member'")
#define DOWN(name)        STATE(name, "in_ccm='false' crmd='offline' expected='down'")
#define LEAVING(name)     UP(name) "<nvpair name='shutdown' value='1700000000'/>"
#define REMOTE(in_ccm)    STATE("node3", "remote_node='true' in_ccm='" in_ccm "'")
#define BROKEN(call)      "<lrm_rsc_op id='node3_last_failure_0' transition-magic='" call "'/>"
#define ANSWER(quorum, elements) \
	"<xpath-query><cib have-quorum='" quorum "'/>" elements "</xpath-query>"
#define WITH(elements) ANSWER("1", UP("node1") UP("node2") elements)
#define MOVE           "<rsc_location id='vrms-move-web'/>"
#define HOLD(end)      "<date_expression end='" end "'/>"

/* A migration of a minute, in which the CIB changes after ten seconds. */
static enum vrms_ocf_exit migrate_while(struct fake_world *world, const char *cib,
					const char *later)
{
	world->migration_ms = 60000;
	world->cib = cib;
	world->later_cib = later;
	world->later_cib_at_ms = world->now_ms + 10000;
	return fake_world_run(world, "migrate_to", 120000);
}

static bool was_held(const struct fake_world *world)
{
	return strstr(world->programs, "name=\"maintenance\" value=\"true\"") != NULL &&
	       strstr(world->programs, "vm-release web node1|") != NULL;
}

START_TEST(only_a_node_that_is_lost_meanwhile_aborts_a_migration)
{
	static const struct {
		const char *cib, *later;
		bool aborts;
	} rows[] = {
	    {WITH(UP("node3")), WITH(UNCLEAN("node3")), true},
	    {WITH(UP("node3")), WITH(DOWN("node3")), true}, /* fenced already */
	    {WITH(UP("node3")), WITH(STATE("node3", "in_ccm='true' crmd='offline'")), true},
	    {WITH(STATE("node3", "in_ccm='17' crmd='17'")),
	     WITH(STATE("node3", "in_ccm='0' crmd='0'")), true},
	    {WITH(LEAVING("node3")), WITH(UNCLEAN("node3")), true},
	    {WITH(REMOTE("true")), WITH(REMOTE("true") BROKEN("1")), true},
	    {WITH(REMOTE("true") BROKEN("1")), WITH(REMOTE("true") BROKEN("2")), true},
	    {WITH(REMOTE("true") BROKEN("1")), WITH(REMOTE("true") BROKEN("1")), false},
	    {WITH(REMOTE("true")), WITH(REMOTE("false")), false}, /* its connection was stopped */
	    {WITH(UP("node3")), WITH(LEAVING("node3")), false},
	    {WITH(LEAVING("node3")), WITH(DOWN("node3")), false},
	    {WITH(UNCLEAN("node3")), WITH(UNCLEAN("node3")), false},
	    {WITH(UP("node3")), ANSWER("0", UP("node1") UP("node2") UNCLEAN("node3")), false},
	    {WITH(UP("node3")), ANSWER("1", LEAVING("node1") UP("node2") UNCLEAN("node3")), false},
	    {WITH(UP("node3")), "no XML", false},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		WORLD;

		fake_world_boot(world);
		enum vrms_ocf_exit code = migrate_while(world, rows[i].cib, rows[i].later);

		ck_assert_msg((code != VRMS_OCF_SUCCESS) == rows[i].aborts, "row %zu", i);
		ck_assert_msg(was_held(world) == rows[i].aborts, "row %zu: %s", i, world->programs);
		if (rows[i].aborts) {
			fake_world_says(world,
					"aborted, because node node3 is lost; it still runs here");
			ck_assert_ptr_nonnull(strstr(world->programs, "host\" value=\"node3\""));
			ck_assert_int_lt(world->now_ms - world->later_cib_at_ms, 1000);
		}
	}
}
END_TEST

START_TEST(lost_node_aborts_nothing_in_post_copy)
{
	WORLD;

	fake_world_boot(world);
	world->config.migrate_options = "--postcopy --timeout 1 --timeout-postcopy";
	world->cib = WITH(UP("node3"));
	world->later_cib = WITH(UNCLEAN("node3"));
	world->migration_ms = 60000;
	world->later_cib_at_ms = world->now_ms + 1300;
	ck_assert_int_eq(fake_world_run(world, "migrate_to", 120000), VRMS_OCF_SUCCESS);
	ck_assert(world->is_post_copy);
	ck_assert_int_gt(world->now_ms, world->later_cib_at_ms + 500);
	ck_assert(!fake_world_has_called(&world->local, "abort"));
}
END_TEST

START_TEST(lost_node_aborts_a_paused_guest_only_before_the_switch_over)
{
	static const int reasons[] = {VIR_DOMAIN_PAUSED_USER, VIR_DOMAIN_PAUSED_MIGRATION};

	for (size_t i = 0; i < VRMS_COUNT_OF(reasons); i++) {
		WORLD;
		struct vrms_domain_view *view = &fake_world_boot(world)->view;

		view->state = VIR_DOMAIN_PAUSED;
		view->reason = reasons[i];
		(void)migrate_while(world, WITH(UP("node3")), WITH(UNCLEAN("node3")));
		ck_assert_int_eq(fake_world_has_called(&world->local, "abort"), i == 0);
		ck_assert_int_eq(was_held(world), i == 0);
	}
}
END_TEST

START_TEST(migration_that_wins_against_the_abort_is_a_success)
{
	WORLD;

	fake_world_boot(world);
	world->abort_fails = true;
	ck_assert_int_eq(migrate_while(world, WITH(UP("node3")), WITH(UNCLEAN("node3"))),
			 VRMS_OCF_SUCCESS);
	ck_assert_str_eq(world->programs, "");
}
END_TEST

START_TEST(failure_is_hidden_only_with_the_move_constraint_deleted)
{
	for (int has_move = 0; has_move <= 1; has_move++) {
		WORLD;

		fake_world_boot(world);
		world->migration_rc = -EIO;
		ck_assert_int_eq(migrate_while(world, has_move ? WITH(MOVE) : WITH(""), NULL),
				 VRMS_OCF_ERR_GENERIC);
		ck_assert_int_eq(was_held(world), has_move);
		ck_assert_int_eq(strstr(world->programs, "[@id='vrms-move-web']") != NULL,
				 has_move);
	}
}
END_TEST

START_TEST(failure_is_not_hidden_while_the_target_runs_too)
{
	WORLD;

	fake_world_boot(world);
	fake_world_add(&world->target, "web", FAKE_UUID, VIR_DOMAIN_RUNNING, 0);
	world->migration_rc = -EIO;
	ck_assert_int_eq(migrate_while(world, WITH(MOVE), NULL), VRMS_OCF_ERR_GENERIC);
	ck_assert_str_eq(world->programs, "");
}
END_TEST

START_TEST(hold_in_force_refuses_a_second_migration)
{
	WORLD;

	fake_world_boot(world);
	ck_assert_int_eq(migrate_while(world, WITH(HOLD("2999-01-01 00:00:00Z")), NULL),
			 VRMS_OCF_ERR_GENERIC);
	ck_assert(!fake_world_has_called(&world->local, "begin"));
	ck_assert_ptr_nonnull(strstr(world->programs, "vm-release"));
}
END_TEST

START_TEST(expired_hold_is_deleted)
{
	WORLD;

	fake_world_boot(world);
	ck_assert_int_eq(migrate_while(world, WITH(HOLD("2001-01-01 00:00:00Z")), NULL),
			 VRMS_OCF_SUCCESS);
	ck_assert_ptr_nonnull(strstr(world->programs, "[@id='vrms-abort-web']"));
}
END_TEST

UNIT_MAIN("vm_hold", only_a_node_that_is_lost_meanwhile_aborts_a_migration,
	  lost_node_aborts_nothing_in_post_copy,
	  lost_node_aborts_a_paused_guest_only_before_the_switch_over,
	  migration_that_wins_against_the_abort_is_a_success,
	  failure_is_hidden_only_with_the_move_constraint_deleted,
	  failure_is_not_hidden_while_the_target_runs_too, hold_in_force_refuses_a_second_migration,
	  expired_hold_is_deleted)
