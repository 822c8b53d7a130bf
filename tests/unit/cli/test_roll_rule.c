/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rule of a roll: the steps of one turn, and what no view may lead to. */
#include "cli/maintenance/roll_rule.h"
#include "tests/unit/unit.h"

enum { VIEWS = 1 << 14 };

static struct vrms_roll_view own_turn(void)
{
	return (struct vrms_roll_view){.host = "kvm1",
				       .timeout_s = 60,
				       .is_online = true,
				       .last_obstacle = "",
				       .is_own_turn = true,
				       .is_ordered = true,
				       .failure = "the command has failed"};
}

/* Each number below VIEWS stands for one combination of the view's members. */
static struct vrms_roll_view view_number(int n)
{
	struct vrms_roll_view view = own_turn();

	view.phase = n & 3;
	view.command = n >> 2 & 3;
	view.idle_s = n >> 4 & 1 ? 61 : 60;
	view.is_online = n >> 5 & 1;
	view.is_drained = n >> 6 & 1;
	view.absent = n >> 7 & 1 ? "kvm2" : NULL;
	view.is_own_turn = n >> 8 & 1;
	view.is_ordered = n >> 9 & 1;
	view.has_rebooted = n >> 10 & 1;
	view.stays_drained = n >> 11 & 1;
	view.obstacle = n >> 12 & 1 ? "a VM is down" : NULL;
	view.is_site_going_off = n >> 13 & 1;
	return view;
}

#define assert_does(view, what) \
	ck_assert_int_eq(vrms_roll_decide(&(view)).action, VRMS_ROLL_DO_##what)

static void assert_fails(const struct vrms_roll_view *view, const char *reason)
{
	struct vrms_roll_step step = vrms_roll_decide(view);

	ck_assert_int_eq(step.action, VRMS_ROLL_DO_FAIL);
	ck_assert_str_eq(step.reason, reason);
}

START_TEST(a_turn_is_drain_command_reboot_and_undrain)
{
	struct vrms_roll_view view = own_turn();

	assert_does(view, DRAIN);
	view.phase = VRMS_ROLL_DRAIN; /* The job was killed in the middle. */
	assert_does(view, DRAIN);
	view.phase = VRMS_ROLL_COMMAND;
	view.is_drained = true;
	assert_does(view, COMMAND);
	view.command = VRMS_ROLL_COMMAND_RUNNING;
	assert_does(view, NOTHING);
	view.is_online = false; /* The command restarts Pacemaker. */
	view.command = VRMS_ROLL_COMMAND_DONE;
	assert_does(view, NOTHING);
	view.is_online = true;
	assert_does(view, REBOOT);
	view.phase = VRMS_ROLL_REBOOT;
	assert_does(view, NOTHING);
	view.has_rebooted = true;
	assert_does(view, UNDRAIN);
	view.stays_drained = true;
	assert_does(view, NEXT_HOST);
	view.stays_drained = view.is_drained = false;
	assert_does(view, NEXT_HOST);
}
END_TEST

START_TEST(each_trouble_stops_the_roll_with_its_reason)
{
	struct vrms_roll_view view = own_turn();

	view.phase = VRMS_ROLL_COMMAND;
	assert_fails(&view, "somebody has ended the standby of kvm1");
	view.is_drained = true;
	view.command = VRMS_ROLL_COMMAND_FAILED;
	assert_fails(&view, "the command has failed");
	view.has_rebooted = true;
	assert_fails(&view, "kvm1 has rebooted unexpectedly");
	view.is_ordered = false;
	assert_fails(&view, "kvm1 was not told to take part");
	view.is_own_turn = view.is_online = false;
	view.phase = VRMS_ROLL_DRAIN;
	assert_fails(&view, "kvm1 has left the cluster");
	view.phase = VRMS_ROLL_REBOOT;
	view.idle_s = 61;
	assert_fails(&view, "kvm1 has not come back from its reboot within 60 s");
	view.last_obstacle = "a VM is down";
	assert_fails(&view,
		     "kvm1 has not come back from its reboot within 60 s, because a VM is down");
	view.absent = "kvm2";
	assert_fails(&view, "kvm2 has left the cluster");
	view.is_site_going_off = true;
	assert_fails(&view, "\"vrms site off\" has interrupted it");
}
END_TEST

START_TEST(no_view_leads_to_an_unsafe_step)
{
	for (int n = 0; n < VIEWS; n++) {
		struct vrms_roll_view view = view_number(n);
		enum vrms_roll_action action = vrms_roll_decide(&view).action;

		if (view.is_site_going_off || view.absent != NULL || view.idle_s > view.timeout_s) {
			ck_assert_int_eq(action, VRMS_ROLL_DO_FAIL);
		}
		if (vrms_roll_needs_health(action)) {
			ck_assert(view.is_own_turn && view.is_ordered && view.is_online);
			ck_assert_ptr_null(view.obstacle);
		}
		if (action == VRMS_ROLL_DO_COMMAND || action == VRMS_ROLL_DO_REBOOT) {
			ck_assert(view.is_drained && !view.has_rebooted);
			ck_assert_int_eq(view.command, action == VRMS_ROLL_DO_REBOOT
							   ? VRMS_ROLL_COMMAND_DONE
							   : VRMS_ROLL_COMMAND_DUE);
		}
		if (action == VRMS_ROLL_DO_UNDRAIN || action == VRMS_ROLL_DO_NEXT_HOST) {
			ck_assert(view.phase == VRMS_ROLL_REBOOT && view.has_rebooted);
		}
	}
}
END_TEST

UNIT_MAIN("cli_roll_rule", a_turn_is_drain_command_reboot_and_undrain,
	  each_trouble_stops_the_roll_with_its_reason, no_view_leads_to_an_unsafe_step)
