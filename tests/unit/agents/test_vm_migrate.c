/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <string.h>
#include <unistd.h>

#include "agents/vm/vm_record.h"
#include "agents/vm/vm_peers.h"
#include "tests/fakes/vm_world.h"
#include "tests/unit/unit.h"

#define WORLD struct fake_world *world VRMS_CLEANUP(fake_world_freep) = fake_world_new()

static enum vrms_ocf_exit migrate_to(struct fake_world *world)
{
	return fake_world_run(world, "migrate_to", 120000);
}

START_TEST(machine_leaves_for_the_target)
{
	WORLD;

	fake_world_boot(world);
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert_str_eq(world->peer_uri, "qemu://node2/system ");
	ck_assert_str_eq(world->migration_uri, "");
	ck_assert_uint_eq(world->migration_flags, VIR_MIGRATE_LIVE | VIR_MIGRATE_AUTO_CONVERGE);
	ck_assert(!world->local.domains[0].view.present);
	ck_assert(fake_world_has_called(&world->target, "close_peer"));
	ck_assert(!fake_world_has_called(&world->local, "set_downtime"));
}
END_TEST

static void is_given_up_early(struct fake_world *world, const char *why)
{
	int64_t begin_ms = world->now_ms;

	fake_world_boot(world);
	world->migration_ms = FAKE_NEVER;
	ck_assert_int_eq(fake_world_run(world, "migrate_to", 3600000), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, why);
	ck_assert(fake_world_has_called(&world->local, "abort"));
	ck_assert_int_lt(world->now_ms - begin_ms, 60000);
}

START_TEST(dead_target_is_not_waited_for)
{
	WORLD;

	world->target.is_stuck = true;
	is_given_up_early(world, "the target does not answer");
}
END_TEST

START_TEST(target_that_is_back_without_the_machine_is_not_waited_for)
{
	WORLD;

	world->target.is_down = true;
	world->target.back_at_ms = world->now_ms + 8000;
	is_given_up_early(world, "the target does not answer");
}
END_TEST

START_TEST(target_that_holds_the_lock_of_the_domain_is_waited_for)
{
	WORLD;

	fake_world_boot(world);
	world->migration_ms = 60000;
	world->target.faults[0] =
	    (struct fake_fault){.operation = "find", .rc = -ETIMEDOUT, .text = "it waits"};
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert(!fake_world_has_called(&world->local, "abort"));
}
END_TEST

START_TEST(site_that_shuts_down_is_not_held_up)
{
	WORLD;

	world->cib = "<xpath-query><cib have-quorum='1'/>"
		     "<node_state id='node1' uname='node1' in_ccm='true' crmd='online'/>"
		     "<nvpair name='shutdown' value='1700000000'/>"
		     "<node_state id='node2' uname='node2' in_ccm='true' crmd='online'/>"
		     "<nvpair name='shutdown' value='1700000000'/>"
		     "<node_state id='node3' uname='node3' in_ccm='false' crmd='offline'/>"
		     "</xpath-query>";
	is_given_up_early(world, "all hosts are shutting down");
}
END_TEST

START_TEST(parameters_reach_the_migration)
{
	WORLD;

	fake_world_boot(world);
	world->config.migration_transport = "tls";
	world->config.migration_user = "mover";
	world->config.migration_network_suffix = "-mig";
	world->config.migrateport = 50000;
	world->config.migration_downtime_ms = 77;
	world->config.migration_speed_mibs = 100;
	world->config.migration_p2p = true;
	world->config.migration_tls = true;
	world->config.migration_auto_converge = true;
	world->config.migrate_options = "--unsafe";
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert_str_eq(world->peer_uri, "qemu+tls://mover@node2-mig/system ");
	ck_assert_str_eq(world->migration_uri, "tcp://node2-mig:50000");
	ck_assert_uint_eq(world->migration_flags, VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER |
						      VIR_MIGRATE_TLS | VIR_MIGRATE_PARALLEL |
						      VIR_MIGRATE_AUTO_CONVERGE |
						      VIR_MIGRATE_UNSAFE);
	ck_assert_int_eq(world->downtime_ms, 77);
	ck_assert_int_eq(world->migration_speed_mibs, 100);
	/* Before the switch-over means: before it begins. */
	ck_assert_ptr_nonnull(strstr(world->local.calls, "set_downtime begin"));
}
END_TEST

START_TEST(libvirt_is_not_left_to_undefine_what_may_be_config)
{
	WORLD;

	fake_world_boot(world)->view.persistent = true;
	world->local.undefine_removes_config = true;
	world->config.migrate_options = "--undefinesource";
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert_uint_eq(world->migration_flags, VIR_MIGRATE_LIVE | VIR_MIGRATE_AUTO_CONVERGE);
	ck_assert(!world->local.domains[0].view.present);
	ck_assert_int_eq(access(world->config_path, F_OK), 0);
}
END_TEST

START_TEST(a_machine_that_was_taken_over_arrives_with_a_tpm_that_outlives_it)
{
	WORLD;

	world->local.xml = "<domain><name>web</name><devices><tpm><backend type='emulator'/></tpm>"
			   "</devices></domain>";
	fake_world_write_config(world, world->local.xml);
	fake_world_boot(world)->view.persistent = true;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert_ptr_nonnull(strstr(world->migration_xml, "persistent_state=\"yes\""));
}
END_TEST

START_TEST(tunnelled_has_no_uri_of_its_own)
{
	WORLD;

	fake_world_boot(world);
	world->config.migration_tunnelled = true;
	world->config.migrateuri = "tcp://%n";
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert_str_eq(world->migration_uri, "");
	ck_assert_uint_eq(world->migration_flags, VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER |
						      VIR_MIGRATE_TUNNELLED |
						      VIR_MIGRATE_AUTO_CONVERGE);
}
END_TEST

START_TEST(slow_migration_is_aborted_and_stays_on_the_source)
{
	WORLD;
	int64_t start_ms = world->now_ms;

	fake_world_boot(world);
	world->migration_ms = FAKE_NEVER;
	world->leaves_rest_on_target = true;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "not done after 105 s, aborted; it still runs here");
	ck_assert_int_le(world->now_ms - start_ms, 110000);
	ck_assert(world->local.domains[0].view.present);
	ck_assert(fake_world_has_called(&world->target, "destroy"));
}
END_TEST

START_TEST(stalled_migration_does_not_wait_for_its_timeout)
{
	WORLD;
	int64_t start_ms = world->now_ms;

	fake_world_boot(world);
	world->migration_ms = FAKE_NEVER;
	ck_assert_int_eq(fake_world_run(world, "migrate_to", 86400000), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "the copy has stalled; it still runs here");
	ck_assert(world->is_aborted);
	ck_assert_int_le(world->now_ms - start_ms, 130000);
}
END_TEST

START_TEST(no_step_gets_a_share_of_a_day)
{
	WORLD;
	const struct vrms_vm vm = {.call = &world->call};

	world->call.action = "migrate_to";
	world->call.deadline_ms = world->now_ms + 86400000;
	ck_assert_int_eq(vrms_vm_share_ms(&vm, 25) - world->now_ms, 75000);
}
END_TEST

START_TEST(short_timeout_still_aborts_in_time)
{
	WORLD;
	int64_t start_ms = world->now_ms;

	fake_world_boot(world);
	world->migration_ms = FAKE_NEVER;
	ck_assert_int_eq(fake_world_run(world, "migrate_to", 9000), VRMS_OCF_ERR_GENERIC);
	ck_assert(world->is_aborted);
	ck_assert_int_le(world->now_ms - start_ms, 9000);
}
END_TEST

START_TEST(migration_that_cannot_be_aborted_is_said_to_be_so)
{
	WORLD;
	int64_t start_ms = world->now_ms;

	fake_world_boot(world);
	world->migration_ms = FAKE_NEVER;
	world->abort_fails = true;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "aborted, but it has not ended; it still runs here");
	ck_assert_int_le(world->now_ms - start_ms, 120000);

	/* What waits on the target may yet become the machine. */
	fake_world_add(&world->target, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
		       VIR_DOMAIN_PAUSED_MIGRATION);
	fake_world_fail(&world->local, "abort", -EIO, "no job");
	world->is_migrating = false;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "neither ended nor could be aborted");
	ck_assert(!fake_world_has_called(&world->target, "destroy"));
}
END_TEST

START_TEST(rest_on_the_target_stays_unless_the_source_runs)
{
	WORLD;

	fake_world_boot(world);
	world->migration_rc = -EIO;
	world->leaves_rest_on_target = true;
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_USER);
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "the wire broke; it still runs here");
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
		       VIR_DOMAIN_PAUSED_MIGRATION);
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "the wire broke; its state on this host is not known");
	ck_assert(!fake_world_has_called(&world->target, "destroy"));
}
END_TEST

START_TEST(running_target_is_never_destroyed)
{
	WORLD;

	fake_world_boot(world);
	world->migration_rc = -EIO;
	fake_world_add(&world->target, "web", FAKE_UUID, VIR_DOMAIN_RUNNING, 0);
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "it still runs here");
	ck_assert(!fake_world_has_called(&world->target, "destroy"));
}
END_TEST

START_TEST(unreachable_target_changes_nothing_here)
{
	WORLD;

	fake_world_boot(world);
	fake_world_fail(&world->local, "open_peer", -ENOMEM, "no memory");
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "no memory; it still runs here");

	world->local.faults[0].operation = NULL;
	world->migration_rc = -EIO;
	world->target.is_down = true;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "it still runs here");
	fake_world_fail(&world->local, "begin", -EIO, "no thread");
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "no thread");
}
END_TEST

START_TEST(error_after_the_switch_over_is_a_success)
{
	WORLD;

	fake_world_boot(world);
	world->migration_rc = -EIO;
	world->arrives_though_failed = true;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(source_must_be_proved_gone)
{
	WORLD;

	fake_world_boot(world);
	world->stays_after_migration = true;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "is still active here");
}
END_TEST

START_TEST(definition_does_not_stay_behind)
{
	WORLD;

	fake_world_boot(world)->view.persistent = true;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert(fake_world_has_called(&world->local, "undefine"));

	fake_world_boot(world)->view.persistent = true;
	fake_world_fail(&world->local, "undefine", -EBUSY, "has snapshots");
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(lost_looks_do_not_end_a_migration)
{
	WORLD;

	fake_world_boot(world);
	world->migration_ms = 30000;
	fake_world_fail(&world->local, "poll", -ENOTCONN, "reset");
	world->local.faults[0].count = 10;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(post_copy_begins_after_the_first_pass)
{
	WORLD;

	fake_world_boot(world);
	world->migration_ms = FAKE_NEVER;
	world->config.migration_post_copy = true;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert(world->is_post_copy);
	ck_assert_uint_ne(world->migration_flags & VIR_MIGRATE_POSTCOPY, 0);
}
END_TEST

START_TEST(post_copy_that_is_refused_ends_as_pre_copy)
{
	WORLD;

	fake_world_boot(world);
	world->migration_ms = 8000;
	world->config.migration_post_copy = true;
	fake_world_fail(&world->local, "post_copy", -EIO, "not supported");
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert(!world->is_post_copy);
}
END_TEST

START_TEST(post_copy_cannot_be_aborted)
{
	WORLD;

	fake_world_boot(world);
	world->migration_ms = FAKE_NEVER;
	world->config.migration_post_copy = true;
	/* It ends after the moment at which pre-copy would have been aborted. */
	ck_assert_int_eq(fake_world_run(world, "migrate_to", 3000), VRMS_OCF_SUCCESS);
	ck_assert(world->is_post_copy);
	ck_assert(!fake_world_has_called(&world->local, "abort"));
}
END_TEST

START_TEST(timeout_of_the_options_suspends_or_switches)
{
	WORLD;

	fake_world_boot(world);
	world->migration_ms = FAKE_NEVER;
	world->config.migrate_options = "--timeout 20";
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert(fake_world_has_called(&world->local, "suspend"));

	fake_world_boot(world);
	world->local.calls[0] = '\0';
	world->migration_ms = FAKE_NEVER;
	world->config.migrate_options = "--postcopy --timeout 20 --timeout-postcopy";
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert(fake_world_has_called(&world->local, "post_copy"));

	fake_world_boot(world);
	world->migration_ms = 40000;
	world->config.migrate_options = "--timeout 20";
	fake_world_fail(&world->local, "suspend", -EIO, "no");
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(only_what_runs_well_here_can_leave)
{
	WORLD;

	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "\"web\" does not run here");
	fake_world_boot(world);
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
		       VIR_DOMAIN_PAUSED_IOERROR);
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "I/O error");
	world->local.is_down = true;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "connection refused");
	ck_assert(!fake_world_has_called(&world->local, "begin"));
}
END_TEST

START_TEST(a_repeated_migration_succeeds_only_if_the_target_has_the_vm)
{
	WORLD;

	fake_world_boot(world);
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	world->target.is_down = true;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "\"web\" does not run here");
}
END_TEST

START_TEST(an_old_definition_on_the_target_goes_first)
{
	WORLD;

	fake_world_boot(world);
	fake_world_add(&world->target, "web", FAKE_OTHER_UUID, VIR_DOMAIN_SHUTOFF, 0)
	    ->view.persistent = true;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert(fake_world_has_called(&world->target, "undefine_all"));
	ck_assert(!fake_world_has_called(&world->target, "define"));
}
END_TEST

START_TEST(the_mark_stays_only_on_the_way)
{
	WORLD;

	fake_world_boot(world);
	world->migration_rc = -EIO;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	ck_assert(fake_world_has_called(&world->local, "mark"));
	ck_assert_str_eq(world->local.domains[0].mark, "");
}
END_TEST

START_TEST(plans_that_cannot_be_made_are_errors)
{
	WORLD;

	fake_world_boot(world);
	world->config.migrate_options = "--nonsense";
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "--nonsense");
	world->config.migrate_options = NULL;
	world->call.migrate_target = "";
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "migrate_target");
	world->call.migrate_target = "node2";
	world->config.migration_downtime_ms = 5;
	fake_world_fail(&world->local, "set_downtime", -EIO, "no");
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "migration_downtime=5: no");
}
END_TEST

START_TEST(resources_are_started_on_the_target)
{
	WORLD;

	fake_world_write_config(world, "<domain><name>web</name><uuid>" FAKE_UUID
				       "</uuid><devices><interface><source network='n'/>"
				       "</interface></devices></domain>");
	fake_world_boot(world);
	world->config.start_resources = true;
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_SUCCESS);
	ck_assert(fake_world_has_called(&world->target, "start_network"));

	fake_world_boot(world);
	fake_world_fail(&world->target, "start_network", -EIO, "no bridge");
	ck_assert_int_eq(migrate_to(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "qemu://node2/system: no bridge");
}
END_TEST

UNIT_MAIN("vm_migrate", machine_leaves_for_the_target, dead_target_is_not_waited_for,
	  target_that_is_back_without_the_machine_is_not_waited_for,
	  target_that_holds_the_lock_of_the_domain_is_waited_for,
	  site_that_shuts_down_is_not_held_up, parameters_reach_the_migration,
	  libvirt_is_not_left_to_undefine_what_may_be_config,
	  a_machine_that_was_taken_over_arrives_with_a_tpm_that_outlives_it,
	  tunnelled_has_no_uri_of_its_own, slow_migration_is_aborted_and_stays_on_the_source,
	  stalled_migration_does_not_wait_for_its_timeout, no_step_gets_a_share_of_a_day,
	  short_timeout_still_aborts_in_time, migration_that_cannot_be_aborted_is_said_to_be_so,
	  rest_on_the_target_stays_unless_the_source_runs, running_target_is_never_destroyed,
	  unreachable_target_changes_nothing_here, error_after_the_switch_over_is_a_success,
	  source_must_be_proved_gone, definition_does_not_stay_behind,
	  lost_looks_do_not_end_a_migration, post_copy_begins_after_the_first_pass,
	  post_copy_that_is_refused_ends_as_pre_copy, post_copy_cannot_be_aborted,
	  timeout_of_the_options_suspends_or_switches, only_what_runs_well_here_can_leave,
	  a_repeated_migration_succeeds_only_if_the_target_has_the_vm,
	  an_old_definition_on_the_target_goes_first, the_mark_stays_only_on_the_way,
	  plans_that_cannot_be_made_are_errors, resources_are_started_on_the_target)
