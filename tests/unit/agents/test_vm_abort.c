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
#define SITE_OFF       "<instance_attributes/><nvpair name='standby' value='on'/>"
#define MOVE           "<rsc_location id='vrms-move-web'/>"

/* Whole CIBs, in which web runs on node1 beside the clones "stores" and "locks". */
#define PAIR(name, value) "<nvpair name='" name "' value='" value "'/>"
#define META(name, value) "<meta_attributes>" PAIR(name, value) "</meta_attributes>"
#define ATTRIBUTE(name, value)                              \
	"<transient_attributes><instance_attributes>" PAIR( \
	    name, value) "</instance_attributes></transient_attributes>"
#define STARTED(name)                                                                   \
	"<lrm_resource id='" name "'><lrm_rsc_op id='o' operation='start' call-id='1' " \
	"rc-code='0' op-status='0' interval='0'/></lrm_resource>"
#define CIB(options, resources, constraints, attributes)                                      \
	"<cib><configuration><crm_config><cluster_property_set>" options                      \
	"</cluster_property_set></crm_config>"                                                \
	"<nodes><node id='1' uname='node1'/><node id='2' uname='node2'/></nodes>"             \
	"<resources>" resources                                                               \
	"<primitive id='db'/><clone id='locks'><primitive id='lock'/></clone></resources>"    \
	"<constraints>" constraints                                                           \
	"</constraints><tags><tag id='vms'><obj_ref id='web'/></tag></tags></configuration>"  \
	"<status><node_state id='1' uname='node1' in_ccm='true' crmd='online' join='member' " \
	"expected='member'>" attributes "<lrm><lrm_resources>" STARTED("store")               \
	    STARTED("lock") "</lrm_resources></lrm></node_state></status></cib>"
/* The same VM on node1 as a remote or guest node, which that primitive provides on node2. */
#define BEYOND_RING(id, primitive)                                                             \
	"<cib><configuration><nodes><node id='2' uname='node2'/></nodes><resources>" WEB       \
	"<primitive id='" id "' " primitive "</primitive></resources></configuration><status>" \
	"<node_state id='node1' uname='node1' remote_node='true' in_ccm='true'/>"              \
	"<node_state id='2' uname='node2' in_ccm='true' crmd='online' join='member'><lrm>"     \
	"<lrm_resources>" STARTED(id) "</lrm_resources></lrm></node_state></status></cib>"
#define CONNECTION   "class='ocf' provider='pacemaker' type='remote'>"
#define WEB          "<primitive id='web'/>"
#define STORES(meta) "<clone id='stores'>" meta "<primitive id='store'/></clone>"
#define ON(attributes, constraints) \
	CIB("", WEB STORES(META("interleave", "true")), constraints, attributes)
#define RULED(constraints) ON("", constraints)
#define STANDBY            ATTRIBUTE("standby", "on")
#define ORDER(first, then) "<rsc_order first='" first "' then='" then "'/>"
#define BESIDE(rsc, with, score) \
	"<rsc_colocation rsc='" rsc "' with-rsc='" with "' score='" score "'/>"
#define DISCOVER(rsc, node, mode) \
	"<rsc_location rsc='" rsc "' node='" node "' score='1' resource-discovery='" mode "'/>"
#define BY_RULE(node, mode)                                                            \
	"<rsc_location rsc='web' resource-discovery='" mode                            \
	"'><rule score='1'><expression attribute='#uname' operation='eq' value='" node \
	"'/></rule></rsc_location>"
#define LIST(node)                                                                \
	"<rsc_location node='" node                                               \
	"' score='0' resource-discovery='exclusive'><resource_set><resource_ref " \
	"id='web'/></resource_set></rsc_location>"
#define ON_STORES ORDER("stores", "web") BESIDE("web", "stores", "INFINITY")

/* A migration of a minute, in which the CIB changes after ten seconds. */
static enum vrms_ocf_exit migrate_while(struct fake_world *world, const char *cib,
					const char *later)
{
	world->migration_ms = 60000;
	world->whole_cib = world->whole_cib ?: RULED("");
	world->cib = cib;
	world->later_cib = later;
	world->later_cib_at_ms = world->now_ms + 10000;
	return fake_world_run(world, "migrate_to", 120000);
}

static bool was_refreshed(const struct fake_world *world)
{
	return strstr(world->programs, "vm-cib-status --refresh web node1|") != NULL;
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
	    {WITH(UP("node3")), "no XML", false},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		WORLD;

		fake_world_boot(world);
		enum vrms_ocf_exit code = migrate_while(world, rows[i].cib, rows[i].later);

		ck_assert_msg((code != VRMS_OCF_SUCCESS) == rows[i].aborts, "row %zu", i);
		ck_assert_msg(was_refreshed(world) == rows[i].aborts, "row %zu: %s", i,
			      world->programs);
		if (rows[i].aborts) {
			fake_world_says(world,
					"aborted, because host node3 is lost; it still runs here");
			ck_assert_ptr_nonnull(strstr(world->programs, "lost-host=\"node3\""));
			ck_assert_ptr_nonnull(strstr(world->programs, FAKE_RECORDED("node1")));
			ck_assert_int_lt(world->now_ms - world->later_cib_at_ms, 1000);
		}
	}
}
END_TEST

static const struct {
	const char *cib;
	bool is_safe;
} setups[] = {
    {"no XML", false},
    {CIB("", "", "", ""), false},
    {ON(STANDBY, ""), true},
    {ON(ATTRIBUTE("shutdown", "1700000000"), ""), false},
    {BEYOND_RING("node1", CONNECTION), true},
    {BEYOND_RING("node1", CONNECTION META("target-role", "Stopped")), false},
    {BEYOND_RING("guest", ">" META("remote-node", "node1")), false},
    /* A probe has to follow. */
    {CIB(PAIR("enable-startup-probes", "false"), WEB, "", ""), false},
    {RULED(DISCOVER("web", "node2", "exclusive")), false},
    {RULED(DISCOVER("vms", "node2", "exclusive")), false},
    {RULED(DISCOVER("db", "node2", "exclusive")), true},
    {RULED(DISCOVER("web", "node2", "exclusive") DISCOVER("web", "node1", "exclusive")), true},
    {RULED(DISCOVER("web", "node1", "never")), false},
    {RULED(DISCOVER("web", "node2", "never")), true},
    {RULED(LIST("node2") LIST("node1")), true},
    {RULED(LIST("node2")), false},
    {RULED(BY_RULE("node1", "exclusive")), true},
    {RULED(BY_RULE("node2", "exclusive")), false},
    {RULED(BY_RULE("node1", "never")), false},
    {RULED("<rsc_location rsc-pattern='w' node='node1' score='0' resource-discovery='never'/>"),
     false},
    {CIB("", "<clone id='c'>" WEB "</clone>", "", ""), false},
    {CIB("", "<primitive id='web'>" META("remote-node", "guest") "</primitive>", "", ""), false},
    /* Its relations to other resources make no difference. */
    {ON(STANDBY, ON_STORES), true},
    {CIB("", WEB STORES(META("promotable", "true")), ON_STORES, ""), true},
    {RULED(ORDER("db", "web")), true},
    {RULED(ORDER("vms", "db") BESIDE("db", "web", "INFINITY")), true},
    {CIB("", "<group id='g'>" WEB "</group>", "", ""), true},
    {RULED(BESIDE("db", "web", "-INFINITY")), true},
};

START_TEST(migration_is_aborted_only_where_a_probe_is_certain)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(setups); i++) {
		WORLD;

		fake_world_boot(world);
		world->whole_cib = setups[i].cib;
		enum vrms_ocf_exit code =
		    migrate_while(world, WITH(UP("node3")), WITH(UNCLEAN("node3")));

		ck_assert_msg((code != VRMS_OCF_SUCCESS) == setups[i].is_safe, "row %zu", i);
		ck_assert_msg(!setups[i].is_safe || was_refreshed(world), "row %zu", i);
	}
}
END_TEST

START_TEST(failure_is_hidden_only_where_a_probe_is_certain)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(setups); i++) {
		WORLD;

		fake_world_boot(world);
		world->whole_cib = setups[i].cib;
		world->migration_rc = -EIO;
		ck_assert_int_eq(migrate_while(world, WITH(MOVE), NULL), VRMS_OCF_ERR_GENERIC);
		ck_assert_msg(was_refreshed(world) == setups[i].is_safe, "row %zu", i);
	}
}
END_TEST

START_TEST(lost_node_aborts_nothing_in_post_copy)
{
	WORLD;

	fake_world_boot(world);
	world->config.migrate_options = "--postcopy --timeout 1 --timeout-postcopy";
	world->whole_cib = RULED("");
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
		ck_assert_int_eq(was_refreshed(world), i == 0);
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
	ck_assert_ptr_nonnull(strstr(world->programs, FAKE_RECORDED("node2")));
	ck_assert_ptr_null(strstr(world->programs, FAKE_RECORDED("node1")));
}
END_TEST

START_TEST(migration_is_given_up_while_the_site_goes_off)
{
	WORLD;

	fake_world_boot(world);
	ck_assert_int_eq(migrate_while(world, WITH(MOVE),
				       ANSWER("1", UP("node1") SITE_OFF UP("node2") SITE_OFF MOVE)),
			 VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "all hosts are shutting down");
}
END_TEST

START_TEST(guest_stays_when_its_target_shuts_down)
{
	WORLD;

	fake_world_boot(world);
	ck_assert_int_eq(migrate_while(world, WITH(""), ANSWER("1", UP("node1") LEAVING("node2"))),
			 VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "the target is shutting down; it still runs here");
	ck_assert(was_refreshed(world));
}
END_TEST

START_TEST(only_a_move_of_the_balancer_spares_a_backup)
{
	static const struct {
		const char *cib, *whole_cib;
		bool spares;
	} rows[] = {
	    {WITH(MOVE "<expression value='node2'/>"), NULL, true},
	    {WITH(MOVE), NULL, false},
	    {WITH(MOVE "<expression value='node1'/>"), NULL, false}, /* left by an earlier move */
	    {WITH(MOVE "<expression value='node2'/>"), RULED(LIST("node2")), false},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		WORLD;

		fake_world_boot(world);
		world->whole_cib = rows[i].whole_cib;
		ck_assert_int_eq(migrate_while(world, rows[i].cib, NULL), VRMS_OCF_SUCCESS);
		ck_assert_int_eq(world->migration_spares_backup, rows[i].spares);
	}
}
END_TEST

START_TEST(move_of_the_balancer_stays_abortable)
{
	static const char *const options[] = {"--postcopy --postcopy-after-precopy",
					      "--postcopy --timeout 2 --timeout-postcopy",
					      "--timeout 2"};

	for (size_t i = 0; i < VRMS_COUNT_OF(options); i++) {
		WORLD;

		fake_world_boot(world);
		world->config.migrate_options = options[i];
		ck_assert_int_eq(migrate_while(world,
					       WITH(UP("node3") MOVE "<expression value='node2'/>"),
					       WITH(UNCLEAN("node3") MOVE)),
				 VRMS_OCF_ERR_GENERIC);
		ck_assert(world->is_aborted && was_refreshed(world));
		ck_assert_uint_eq(world->migration_flags & VIR_MIGRATE_POSTCOPY, 0);
		ck_assert(!fake_world_has_called(&world->local, "post_copy"));
		ck_assert(!fake_world_has_called(&world->local, "suspend"));
	}
}
END_TEST

START_TEST(both_hosts_are_probed_while_the_target_runs_too)
{
	WORLD;

	fake_world_boot(world);
	fake_world_add(&world->target, "web", FAKE_UUID, VIR_DOMAIN_RUNNING, 0);
	world->migration_rc = -EIO;
	ck_assert_int_eq(migrate_while(world, WITH(MOVE), NULL), VRMS_OCF_ERR_GENERIC);
	ck_assert_ptr_nonnull(strstr(world->programs, FAKE_RECORDED("node2")));
	ck_assert_ptr_null(strstr(world->programs, FAKE_RECORDED("node1")));
}
END_TEST

UNIT_MAIN("agents_vm_abort", guest_stays_when_its_target_shuts_down,
	  only_a_node_that_is_lost_meanwhile_aborts_a_migration,
	  migration_is_aborted_only_where_a_probe_is_certain,
	  failure_is_hidden_only_where_a_probe_is_certain, lost_node_aborts_nothing_in_post_copy,
	  lost_node_aborts_a_paused_guest_only_before_the_switch_over,
	  migration_that_wins_against_the_abort_is_a_success,
	  migration_is_given_up_while_the_site_goes_off,
	  only_a_move_of_the_balancer_spares_a_backup, move_of_the_balancer_stays_abortable,
	  both_hosts_are_probed_while_the_target_runs_too)
