/* Checks the simulator's remote hosts, with and without vrmsd's requests.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/unit/simulator/sim_help.h"
#include "tests/unit/unit.h"

#define VRMSD   "vrmsd.enabled=yes vrmsd.beat_interval=150ms vrmsd.silent_count=4 "
#define CLUSTER VRMSD "cluster.nodes=15 cluster.ring=3 vm.count=15 run.duration=1200s run.vary=no "

enum { AT_MS = 20000, FIRST = 3 /* remote host */ };

static struct vrms_sim_result result;

/* Runs a fault of `count` hosts, from the one with the index `first` on. */
static void run(const char *settings, enum vrms_sim_fault_kind kind, int first, int count,
		int64_t for_ms)
{
	struct vrms_sim_scenario scenario;

	vrms_sim_result_done(&result);
	sim_make(&scenario, settings);
	for (int i = first; i < first + count; i++) {
		sim_fault(&scenario, AT_MS, kind, i, for_ms);
	}
	sim_run(&scenario, false, &result);
	ck_assert_int_eq(result.record.broken_count, 0);
}

static int64_t after_ms(enum vrms_sim_step_kind kind, int node)
{
	return sim_when(&result, kind, node, -1) - AT_MS;
}

static void assert_between(int64_t ms, int64_t least_ms, int64_t most_ms)
{
	ck_assert_int_ge(ms, least_ms);
	ck_assert_int_le(ms, most_ms);
}

START_TEST(vrmsd_asks_within_a_second_and_reconnects_after_the_boot)
{
	run(CLUSTER, VRMS_SIM_FAULT_CRASH, FIRST, 1, 0);
	assert_between(after_ms(VRMS_SIM_STEP_FENCE_ASKED, FIRST), 450, 800);
	assert_between(after_ms(VRMS_SIM_STEP_ONLINE, FIRST) -
			   after_ms(VRMS_SIM_STEP_BOOTED, FIRST),
		       2000, 3000);
	ck_assert_int_eq(sim_count(&result, VRMS_SIM_STEP_MEMBERSHIP, -1), 0);
	ck_assert_int_eq(result.record.fences, 1);
}
END_TEST

START_TEST(pacemaker_alone_waits_for_its_monitor_and_its_reconnect_interval)
{
	run(CLUSTER "vrmsd.enabled=no", VRMS_SIM_FAULT_CRASH, FIRST, 1, 0);
	assert_between(after_ms(VRMS_SIM_STEP_CONNECTION_FAILED, FIRST), 20000, 30000);
	ck_assert_int_eq(after_ms(VRMS_SIM_STEP_ONLINE, FIRST) -
			     after_ms(VRMS_SIM_STEP_FENCED, FIRST),
			 600000);
}
END_TEST

START_TEST(four_hosts_are_asked_for_and_five_are_left_to_pacemaker)
{
	run(CLUSTER, VRMS_SIM_FAULT_DOWN, FIRST, 4, 0);
	ck_assert_int_eq(sim_count(&result, VRMS_SIM_STEP_VRMSD_ASKED, -1), 4);
	ck_assert_int_eq(sim_count(&result, VRMS_SIM_STEP_CONNECTION_FAILED, -1), 0);
	run(CLUSTER, VRMS_SIM_FAULT_DOWN, FIRST, 5, 0);
	ck_assert_int_eq(sim_count(&result, VRMS_SIM_STEP_TOO_MANY, -1), 5);
	ck_assert_int_ge(after_ms(VRMS_SIM_STEP_FENCE_ASKED, -1), 20000);
	ck_assert_int_eq(result.record.fences, 5);
}
END_TEST

START_TEST(one_sign_or_a_short_freeze_costs_no_host)
{
	run(CLUSTER, VRMS_SIM_FAULT_FREEZE, FIRST, 4, 400);
	ck_assert_int_eq(result.record.fences, 0);
	run(CLUSTER, VRMS_SIM_FAULT_SLOW_IO, FIRST, 1, 20000);
	ck_assert_int_eq(result.record.fences, 0);
	run(CLUSTER, VRMS_SIM_FAULT_ISOLATE, FIRST, 1, 2000);
	ck_assert_int_eq(result.record.fences, 0);
	run(CLUSTER, VRMS_SIM_FAULT_FREEZE, FIRST, 4, 800);
	ck_assert_int_eq(result.record.fences, 4);
}
END_TEST

START_TEST(the_loss_of_the_dc_and_its_connections_costs_no_remote_host)
{
	run(CLUSTER, VRMS_SIM_FAULT_DOWN, 0, 1, 0);
	ck_assert_int_eq(result.record.fences, 1);
	ck_assert_int_eq(sim_count(&result, VRMS_SIM_STEP_START, -1), 1);
	/* The token is that of a ring of three, 3.65 s, and not that of fifteen hosts. */
	assert_between(after_ms(VRMS_SIM_STEP_MEMBERSHIP, -1), 7000, 8100);
}
END_TEST

START_TEST(a_year_of_250_hosts_breaks_no_rule)
{
	run(VRMSD "cluster.nodes=250 cluster.ring=3 vm.count=1000 run.duration=8760h host.racks=25 "
		  "pacemaker.scheduler_per_vm_node_ns=20000 generate.preset=lanl20",
	    VRMS_SIM_FAULT_DOWN, 0, 0, 0);
	ck_assert_int_gt(result.record.fences, 300);
	ck_assert_int_eq(result.record.needless_fences, 0);
}
END_TEST

UNIT_MAIN("simulator_remote", vrmsd_asks_within_a_second_and_reconnects_after_the_boot,
	  pacemaker_alone_waits_for_its_monitor_and_its_reconnect_interval,
	  four_hosts_are_asked_for_and_five_are_left_to_pacemaker,
	  one_sign_or_a_short_freeze_costs_no_host,
	  the_loss_of_the_dc_and_its_connections_costs_no_remote_host,
	  a_year_of_250_hosts_breaks_no_rule)
