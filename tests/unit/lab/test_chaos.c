/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdio.h>

#include "common/format.h"
#include "lab/chaos/chaos_round.h"
#include "lab/chaos/chaos_rules.h"
#include "lab/chaos/history.h"
#include "lab/chaos/restarts.h"
#include "lab/node/view.h"
#include "tests/unit/unit.h"

START_TEST(only_a_migration_or_a_fence_at_the_storage_excuses_two_processes)
{
	struct vrms_lab_copy old = {.node = 0, .start_ticks = 1, .is_frozen = true};
	struct vrms_lab_copy young = {.node = 1, .start_ticks = 2, .is_paused = true};

	ck_assert_int_eq(vrms_lab_copies_allowed_ms(&young, &old, false), 0);
	ck_assert_int_eq(vrms_lab_copies_allowed_ms(&old, &young, true), VRMS_LAB_FOR_EVER);
	old.is_frozen = false;
	ck_assert_int_lt(vrms_lab_copies_allowed_ms(&old, &young, true), 10000);
	young.is_incoming = true;
	ck_assert_int_eq(vrms_lab_copies_allowed_ms(&old, &young, false), VRMS_LAB_FOR_EVER);
	young.is_paused = false;
	ck_assert_int_lt(vrms_lab_copies_allowed_ms(&old, &young, false), 10000);
}
END_TEST

START_TEST(a_record_that_goes_back_has_two_writers)
{
	const struct vrms_guest_record early = {1, 5}, late = {1, 6}, anew = {2, 0};

	ck_assert(!vrms_lab_has_two_writers(&early, &late));
	ck_assert(!vrms_lab_has_two_writers(&late, &anew));
	ck_assert(vrms_lab_has_two_writers(&late, &early));
	ck_assert(vrms_lab_has_two_writers(&anew, &late));
}
END_TEST

START_TEST(every_kind_that_the_lab_allows_has_its_turn)
{
	const struct vrms_chaos_kind *kinds = vrms_chaos_kinds();
	struct vrms_chaos_generator generator = {.has = ~(unsigned)VRMS_CHAOS_LUNS,
						 .node_count = 2,
						 .vm_count = 1};
	struct vrms_chaos_action actions[VRMS_CHAOS_ACTIONS_MAX];

	vrms_random_init(&generator.random, 1);
	for (int round = 0; round < 50; round++) {
		ck_assert_int_gt(vrms_chaos_draw(&generator, actions), 0);
		ck_assert_int_eq(actions[0].node + actions[0].other, 1);
		ck_assert_int_eq(kinds[actions[0].kind].role, VRMS_CHAOS_WORK);
	}
	for (int i = 0; kinds[i].name != NULL; i++) {
		ck_assert_int_eq(generator.counts[i] > 0, kinds[i].needs != VRMS_CHAOS_LUNS);
	}
}
END_TEST

START_TEST(chosen_kinds_fill_every_round)
{
	const struct vrms_chaos_kind *kinds = vrms_chaos_kinds();
	struct vrms_chaos_generator generator = {.has = VRMS_CHAOS_VRMSD,
						 .node_count = 2,
						 .vm_count = 1};
	struct vrms_chaos_action actions[VRMS_CHAOS_ACTIONS_MAX];

	vrms_random_init(&generator.random, 1);
	ck_assert_int_eq(vrms_chaos_choose(&generator, "flood"), -ENOENT);
	ck_assert_int_eq(vrms_chaos_choose(&generator, "power_holder"), -ENOTSUP);
	ck_assert_int_eq(vrms_chaos_choose(&generator, "blip"), 0);
	ck_assert_int_eq(vrms_chaos_choose(&generator, "roll"), 0);
	for (int round = 0; round < 10; round++) {
		ck_assert_int_eq(vrms_chaos_draw(&generator, actions), 2);
		ck_assert_str_eq(kinds[actions[0].kind].name, "roll");
		ck_assert_str_eq(kinds[actions[1].kind].name, "blip");
	}
}
END_TEST

/* ---- the history of three hosts in the ring and the remote node4, with a token of a second */

static const int64_t START_MS = 1800000000000;
static const char CUT[] = "chaos has cut both networks",
		  WHOLE[] = "chaos has repaired both networks";
static struct vrms_lab_history history;

static void note(int64_t at_ms, const char *text)
{
	char line[128];

	snprintf(line, sizeof(line), "2027-01-15 08:00:00.000 %s", text);
	vrms_lab_history_take_power(&history, line, START_MS + at_ms);
}

static void begin(void)
{
	history = (struct vrms_lab_history){.host_count = 4, .ring_count = 3, .token_ms = 1000};
	note(0, "chaos begins a round");
}

static bool is_broken(void)
{
	return history.violation.text[0] != '\0';
}

/* The switch takes 700 ms, which must not count. */
static bool may_fence(int number, int64_t at_ms)
{
	char text[64];

	snprintf(text, sizeof(text), "node%d off, asked by node1: done (700 ms)", number);
	note(at_ms + 700, text);
	return !is_broken();
}

static void report(int number, int64_t lost_ms, int64_t at_ms)
{
	vrms_lab_history_take_report(&history, number - 1, START_MS + lost_ms, START_MS + at_ms);
}

static int unreported(void)
{
	return vrms_lab_history_find_unreported(&history) + 1;
}

static void form_ring(int witness, const char *change, int64_t at_ms)
{
	char line[128];

	snprintf(line, sizeof(line), "[TOTEM ] A new membership (1.d) was formed. Members %s",
		 change);
	vrms_lab_history_take_corosync(&history, witness - 1, line, START_MS + at_ms);
}

static void leave(int witness, const char *change, int64_t at_ms)
{
	form_ring(witness, change, at_ms);
	vrms_lab_history_take_corosync(&history, witness - 1,
				       "[MAIN  ] Completed service synchronization",
				       START_MS + at_ms);
}

START_TEST(a_host_without_its_network_has_the_patience_of_the_configured_token)
{
	static const struct {
		const char *cut;
		int64_t repair_ms, fence_ms;
		int host;
		bool is_allowed;
	} rows[] = {
	    {CUT, 0, 2199, 2, false},
	    {CUT, 0, 2200, 2, true},
	    {CUT, 1199, 9000, 2, false},
	    {CUT, 1200, 9000, 2, true},
	    {CUT, 0, 12999, 4, false},
	    {CUT, 0, 13000, 4, true},
	    {"chaos has cut the first network", 0, 20000, 2, false},
	    {"chaos has cut the first network", 0, 20000, 4, true},
	    {"nothing", 0, 20000, 2, false},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		begin();
		note(0, rows[i].cut);
		if (rows[i].repair_ms > 0) {
			note(rows[i].repair_ms, WHOLE);
		}
		ck_assert_msg(may_fence(rows[i].host, rows[i].fence_ms) == rows[i].is_allowed,
			      "row %zu", i);
	}
}
END_TEST

START_TEST(harm_excuses_the_fence_of_that_host_until_the_next_round)
{
	begin();
	note(10, "node2 is harmed");
	ck_assert(may_fence(2, 20));
	ck_assert(may_fence(4, 30)); /* node2 may have held its connection. */
	ck_assert(!may_fence(3, 40));
	begin();
	note(10, "node4 off, by hand: done (5 ms)");
	ck_assert(may_fence(4, 20));
	ck_assert(!may_fence(3, 40));
	begin();
	note(10, "node2 is harmed");
	note(20, "chaos begins a round");
	note(30, "node2 off, asked by node1: its power controller is dead (20 ms)");
	note(40, "node2 restart, asked by node2: done (5000 ms)");
	ck_assert(!is_broken());
	ck_assert(!may_fence(2, 50));
}
END_TEST

START_TEST(only_a_silence_before_the_fence_excuses_it)
{
	begin();
	vrms_lab_history_take_beat(&history, 1, START_MS, START_MS + 600);
	ck_assert(may_fence(2, 600));
	vrms_lab_history_take_beat(&history, 2, START_MS + 1000, START_MS + 1400);
	vrms_lab_history_take_beat(&history, 2, START_MS + 1950, START_MS + 2600);
	ck_assert(!may_fence(3, 2000));
}
END_TEST

START_TEST(a_loss_with_a_witness_has_to_be_reported)
{
	begin();
	note(100, "node2 off, by hand: done (5 ms)");
	report(2, -20000, 200);
	report(3, 0, 200);
	ck_assert_int_eq(vrms_lab_history_find_unreported(&history), 1);
	report(2, 0, 9000);
	ck_assert_int_eq(vrms_lab_history_find_unreported(&history), -1);
	note(10000, "node4 off, asked by node1: done (5 ms)");
	ck_assert_int_eq(vrms_lab_history_find_unreported(&history), 3);
	note(10000, "node3 is blinded");
	ck_assert_int_eq(vrms_lab_history_find_unreported(&history), -1);

	begin();
	note(100, "node1 is shut down");
	note(100, "node1 off, by hand: done (5 ms)");
	ck_assert_int_eq(vrms_lab_history_find_unreported(&history), -1);
	note(100, "node2 off, by hand: done (5 ms)");
	ck_assert_int_eq(vrms_lab_history_find_unreported(&history), 1);
	note(100, "node3 off, by hand: done (5 ms)");
	ck_assert_int_eq(vrms_lab_history_find_unreported(&history), -1);
}
END_TEST

START_TEST(a_loss_is_reported_as_often_as_one_corosync_has_seen_it)
{
	begin();
	leave(1, "left: 2 3", 400);
	leave(3, "left: 1 2", 400);
	leave(1, "joined: 2 left: 3", 2000);
	report(3, 0, 9000);
	report(3, 2000, 9000);
	report(2, 0, 9000);
	ck_assert(!is_broken());
	report(2, 1000, 40000);
	ck_assert_str_eq(history.violation.text, "node2 was lost 1 time, but reported 2 times");
}
END_TEST

START_TEST(a_remote_host_is_reported_as_often_as_its_power_was_cut)
{
	begin();
	note(100, "node4 off, by hand: done (5 ms)");
	ck_assert_int_eq(unreported(), 4);
	note(200, "node4 on, by hand: done (5 ms)");
	ck_assert_int_eq(unreported(), 0);
	note(4000, "node4 off, asked by node1: done (5 ms)");
	ck_assert_int_eq(unreported(), 4);
	note(4500, "node4 off, asked by node1: done (5 ms)");
	report(4, 0, 9000);
	report(4, 4000, 9000);
	ck_assert(!is_broken());
	report(4, 4500, 9000);
	ck_assert(is_broken());
}
END_TEST

START_TEST(an_unfenced_remote_host_is_lost_only_after_the_silence_that_the_manual_names)
{
	begin();
	note(100, "node4 off, by hand: done (5 ms)");
	note(200, "node4 on, by hand: done (5 ms)");
	vrms_lab_history_take_beat(&history, 3, START_MS, START_MS + 799);
	ck_assert_int_eq(unreported(), 0);
	vrms_lab_history_take_beat(&history, 3, START_MS, START_MS + 800);
	ck_assert_int_eq(unreported(), 4);
}
END_TEST

START_TEST(a_long_fail_over_has_two_messages_and_no_third)
{
	begin();
	note(100, "node4 off, by hand: done (5 ms)");
	report(4, 0, 65000);
	report(4, 0, 90000);
	ck_assert(!is_broken());
	report(4, 0, 150000);
	ck_assert(is_broken());
}
END_TEST

static void lose_node3(int64_t at_ms)
{
	note(at_ms, "node3 off, by hand: done (5 ms)");
	leave(1, "left: 3", at_ms + 2200);
	note(at_ms + 5000, "node3 on, by hand: done (5 ms)");
}

START_TEST(each_loss_in_a_round_needs_its_own_message)
{
	begin();
	lose_node3(100);
	report(3, 0, 9000);
	note(9000, "node3 off, asked by node1: done (5 ms)"); /* It has not joined yet. */
	note(9500, "node3 on, by hand: done (5 ms)");
	ck_assert_int_eq(unreported(), 0);
	lose_node3(30000);
	ck_assert_int_eq(unreported(), 3);
	note(36000, "chaos begins a round");
	ck_assert_int_eq(unreported(), 3);
	report(3, 30000, 39000);
	ck_assert_int_eq(unreported(), 0);
	ck_assert(!is_broken());
}
END_TEST

START_TEST(a_host_that_a_majority_has_lost_is_reported_even_without_a_fence)
{
	begin();
	for (int witness = 1; witness <= 2; witness++) {
		form_ring(witness, "left: 3", 50);
		leave(witness, "joined: 3", 80);
		leave(witness, "joined: 3 left: 3", 100);
	}
	leave(3, "left: 1 2", 2200);
	leave(1, "left: 3", 2200);
	ck_assert_int_eq(unreported(), 0);
	leave(2, "left: 3", 2200);
	ck_assert_int_eq(unreported(), 3);
	report(3, 0, 9000);
	ck_assert_int_eq(unreported(), 0);
}
END_TEST

START_TEST(a_host_that_is_fenced_during_its_shutdown_is_reported)
{
	begin();
	note(1, "node3 is shut down");
	leave(1, "left: 3", 9000);
	leave(2, "left: 3", 9000);
	ck_assert_int_eq(unreported(), 0);
	note(10000, "node3 off, asked by node2: done (5 ms)");
	ck_assert_int_eq(unreported(), 3);
}
END_TEST

START_TEST(neither_a_later_loss_nor_another_date_hides_a_second_message)
{
	static const int64_t dates_ms[] = {0, -6000, 7000, 25000};

	for (size_t i = 0; i < sizeof(dates_ms) / sizeof(*dates_ms); i++) {
		begin();
		lose_node3(100);
		report(3, 0, 9000);
		note(20000, "chaos begins a round");
		lose_node3(25000);
		report(3, 25000, 32000);
		ck_assert(!is_broken());
		report(3, dates_ms[i], 33000);
		ck_assert_msg(is_broken(), "row %zu", i);
	}
}
END_TEST

START_TEST(a_message_needs_a_sign_of_its_loss)
{
	begin();
	vrms_lab_history_take_beat(&history, 3, START_MS, START_MS + 600);
	vrms_lab_history_take_beat(&history, 3, START_MS, START_MS + 20000);
	report(4, 19000, 29000); /* Its fence has failed. */
	note(30000, "node1 is blinded");
	leave(1, "left: 3", 32000);
	report(3, 48000, 59000); /* The witness was stopped. */
	ck_assert(!is_broken());
	vrms_lab_history_take_beat(&history, 1, START_MS + 50000, START_MS + 50600);
	report(2, 50000, 59000);
	ck_assert_str_eq(history.violation.text, "node2 was lost 0 times, but reported 1 time");
}
END_TEST

START_TEST(the_reasons_for_a_fence_expire)
{
	for (int late = 0; late <= 1; late++) {
		begin();
		note(0, CUT);
		note(3000, WHOLE);
		ck_assert_int_eq(may_fence(2, 93000 + late), !late);
		begin();
		vrms_lab_history_take_beat(&history, 1, START_MS, START_MS + 600);
		ck_assert_int_eq(may_fence(2, 30600 + late), !late);
		begin();
		vrms_lab_history_take_beat(&history, 1, START_MS, START_MS + 3000);
		ck_assert_int_eq(may_fence(2, 93000 + late), !late);
		begin();
		note(0, "node3 is harmed");
		lose_node3(200000);
		ck_assert_int_eq(may_fence(3, 295000 + late), !late);
	}
	begin();
	note(0, CUT);
	note(500, WHOLE);
	note(100000, CUT);
	ck_assert(!may_fence(2, 101000));
}
END_TEST

static bool owes(struct vrms_lab_restarts *restarts, uint32_t boot_count, const char *message)
{
	vrms_lab_restarts_take_boots(restarts, "web", boot_count);
	vrms_lab_restarts_take_message(restarts, message);
	return vrms_lab_restarts_find_unreported(restarts) != NULL;
}

START_TEST(each_boot_that_nobody_has_asked_for_needs_its_own_report)
{
	json_auto_t *vms = json_object(), *told = json_object();
	struct vrms_lab_restarts restarts = {vms, told};
	const char *loss = "After the loss of node1 at 12:00:00:\n  web: runs on node2, was down";

	ck_assert(!owes(&restarts, 5, "  web: restarted on node1"));
	vrms_lab_restarts_take_power(&restarts, "0 0 chaos begins a round");
	ck_assert(owes(&restarts, 6, "Still down: web\n  web2: restarted on node1"));
	ck_assert(!owes(&restarts, 6, loss));
	ck_assert(owes(&restarts, 7, loss));
	ck_assert(owes(&restarts, 7, "0  web failed on node1 and was not seen to start again"));
	ck_assert(!owes(&restarts, 8, "0  web failed on node1 and ran, the last of 2 failures"));
	vrms_lab_restarts_take_power(&restarts, "0 0 chaos asks for the stop of all VMs");
	ck_assert(!owes(&restarts, 9, ""));
	vrms_lab_restarts_take_power(&restarts, "0 0 chaos asks web to restart");
	ck_assert(!owes(&restarts, 10, ""));
	vrms_lab_restarts_take_power(&restarts, "0 0 chaos asks web2 to restart");
	ck_assert(owes(&restarts, 11, ""));
	ck_assert(!owes(&restarts, 13, "0  web failed on node1\n  you get one message an hour\n"));
	ck_assert(owes(&restarts, 13, "0  web failed on node1\n"));
}
END_TEST

START_TEST(a_status_may_lack_an_error_for_one_minute_of_an_outage)
{
	ck_assert(!vrms_lab_is_outage_hidden(100000, 0, 0));
	ck_assert(!vrms_lab_is_outage_hidden(100000, 0, 159999));
	ck_assert(vrms_lab_is_outage_hidden(100000, 0, 160000));
	ck_assert(vrms_lab_is_outage_hidden(100000, 90000, 160000));
	ck_assert(!vrms_lab_is_outage_hidden(100000, 300000, 359999));
	ck_assert(vrms_lab_is_outage_hidden(100000, 300000, 360000));
}
END_TEST

static bool awaits_guest_agent(const char *state, const char *channel, const char *connection)
{
	struct vrms_format status = vrms_format(
	    "<domstatus state='%s' reason='booted' pid='7'><target type='virtio' name='%s' "
	    "state='%s'/></domstatus>",
	    state, channel, connection);

	return vrms_lab_awaits_guest_agent(status.text);
}

START_TEST(only_a_running_guest_with_a_silent_agent_may_be_booting)
{
	ck_assert(awaits_guest_agent("running", "org.qemu.guest_agent.0", "disconnected"));
	ck_assert(!awaits_guest_agent("running", "org.qemu.guest_agent.0", "connected"));
	ck_assert(!awaits_guest_agent("paused", "org.qemu.guest_agent.0", "disconnected"));
	ck_assert(!awaits_guest_agent("running", "com.redhat.spice.0", "disconnected"));
	ck_assert(!vrms_lab_awaits_guest_agent(NULL));
}
END_TEST

static bool should_run(const char *host, const char *vm)
{
	struct vrms_lab_view view VRMS_CLEANUP(vrms_lab_view_done) = {0};
	struct vrms_format text =
	    vrms_format("<pacemaker-result><summary/><nodes><node name='node1' online='true' "
			"%s/></nodes><resources><resource %s/></resources></pacemaker-result>",
			host, vm);

	ck_assert_int_eq(vrms_lab_view_parse(text.text, "node", &view, NULL), 0);
	return vrms_lab_view_should_run(&view, "web");
}

START_TEST(only_an_admin_excuses_a_vm_from_running)
{
	ck_assert(should_run("", "id='web' role='Stopped'"));
	ck_assert(should_run("", "id='web' managed='false' failed='true'"));
	ck_assert(!should_run("", "id='web' managed='false'"));
	ck_assert(!should_run("", "id='web' target_role='stopped'"));
	ck_assert(!should_run("", "id='db'"));
	ck_assert(!should_run("standby='true'", "id='web'"));
}
END_TEST

UNIT_MAIN("lab_chaos", a_status_may_lack_an_error_for_one_minute_of_an_outage,
	  only_a_running_guest_with_a_silent_agent_may_be_booting,
	  only_an_admin_excuses_a_vm_from_running, each_loss_in_a_round_needs_its_own_message,
	  a_host_that_a_majority_has_lost_is_reported_even_without_a_fence,
	  a_host_that_is_fenced_during_its_shutdown_is_reported,
	  neither_a_later_loss_nor_another_date_hides_a_second_message,
	  a_message_needs_a_sign_of_its_loss, the_reasons_for_a_fence_expire,
	  a_remote_host_is_reported_as_often_as_its_power_was_cut,
	  an_unfenced_remote_host_is_lost_only_after_the_silence_that_the_manual_names,
	  only_a_migration_or_a_fence_at_the_storage_excuses_two_processes,
	  a_record_that_goes_back_has_two_writers, every_kind_that_the_lab_allows_has_its_turn,
	  chosen_kinds_fill_every_round,
	  a_host_without_its_network_has_the_patience_of_the_configured_token,
	  harm_excuses_the_fence_of_that_host_until_the_next_round,
	  only_a_silence_before_the_fence_excuses_it, a_loss_with_a_witness_has_to_be_reported,
	  a_loss_is_reported_as_often_as_one_corosync_has_seen_it,
	  a_long_fail_over_has_two_messages_and_no_third,
	  each_boot_that_nobody_has_asked_for_needs_its_own_report)
