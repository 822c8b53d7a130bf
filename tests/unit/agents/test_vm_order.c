/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agents/vm/ready.h"
#include "agents/vm/guest/wait.h"
#include "common/file.h"
#include "tests/fakes/vm_world.h"
#include "tests/unit/unit.h"

#define WORLD struct fake_world *world VRMS_CLEANUP(fake_world_freep) = fake_world_new()

#define PAIR(name, value) "<nvpair name='" name "' value='" value "'/>"
#define VM(id, params, meta)                                                         \
	"<primitive id='" id "' class='ocf' provider='vrms' type='VirtualMachine'>"  \
	"<instance_attributes>" PAIR("config", "/x") params "</instance_attributes>" \
							    "<meta_attributes>" meta \
							    "</meta_attributes></primitive>"
#define CIB(others, is_online, history)                                                  \
	"<cib><configuration><nodes><node id='2' uname='node2'/></nodes><resources>" VM( \
	    "web", PAIR("after", "db"), "") others                                       \
	    "</resources></configuration><status><node_state id='2' uname='node2' "      \
	    "in_ccm='" is_online "' crmd='online' join='member'>"                        \
	    "<lrm><lrm_resources><lrm_resource id='db'>" history                         \
	    "</lrm_resource></lrm_resources></lrm></node_state></status></cib>"
#define STARTED                                                                               \
	"<lrm_rsc_op id='db_last_0' operation='start' call-id='1' rc-code='0' op-status='0' " \
	"interval='0'/>"
#define MIGRATING STARTED "<lrm_rsc_op id='m' operation='migrate_to' op-status='-1'/>"
#define DB        VM("db", PAIR("ready", "agent") PAIR("ready_timeout", "60s"), "")

static const char BOOTING[] = "name=\"vrms-booting-db\" host=\"node2\" value=\"yes\"";

enum { DAY_MS = 86400000 };

static struct fake_domain *start(struct fake_world *world, const char *cib, const char *attribute)
{
	world->config.after = "db";
	world->whole_cib = cib;
	world->program_output = attribute;
	int64_t began_ms = world->now_ms;

	ck_assert_int_eq(fake_world_run(world, "start", 90000), VRMS_OCF_SUCCESS);
	ck_assert_int_eq(world->now_ms, began_ms);
	return &world->local.domains[0];
}

static struct fake_domain *start_waiting(struct fake_world *world)
{
	struct fake_domain *domain = start(world, CIB(DB, "true", STARTED), BOOTING);

	ck_assert_int_eq(domain->view.state, VIR_DOMAIN_PAUSED);
	return domain;
}

/* Runs a new waiter until it ends or for most_ms, and returns the time in whole seconds. */
static int64_t run_waiter(struct fake_world *world, int64_t most_ms)
{
	struct vrms_vm_wait wait = {.domain = "web"};
	struct vrms_start_mark *mark = &world->local.domains[0].start_mark;
	int64_t began_ms = world->now_ms, pause_ms;

	/* The wall clock has been set back, so the real time that the test takes does not count. */
	mark->since_ms += mark->since_ms != 0 ? DAY_MS : 0;
	do {
		world->programs[0] = world->local.calls[0] = '\0';
		world->call.deadline_ms = world->now_ms + VRMS_VM_WAIT_STEP_MS;
		pause_ms = vrms_vm_wait_step(&world->vm, &wait);
		fake_world_pass(world, pause_ms);
	} while (pause_ms > 0 && world->now_ms - began_ms < most_ms);
	return (world->now_ms - began_ms) / 1000;
}

START_TEST(guest_waits_only_for_a_vm_that_is_meant_to_run_and_is_not_ready)
{
	static const struct {
		const char *cib, *attribute, *awaited;
	} rows[] = {
	    {CIB(DB, "true", STARTED), BOOTING, "db"},
	    {CIB(DB, "true", STARTED), "value=\"no\"", ""},
	    {CIB(DB, "true", MIGRATING), "value=\"no\"", ""},
	    {CIB(DB, "true", ""), "", "db"},
	    {CIB(DB, "false", STARTED), "", "db"},
	    {"Pacemaker does not answer", "", "db"},
	    {CIB(VM("db", "", ""), "true", STARTED), BOOTING, ""},
	    {CIB(VM("db", "", PAIR("target-role", "Stopped")), "true", ""), "", ""},
	    {CIB(VM("db", PAIR("after", "web"), ""), "true", ""), "", ""},
	    {CIB("", "true", ""), "", ""},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		WORLD;
		const struct fake_domain *domain = start(world, rows[i].cib, rows[i].attribute);
		bool waits = rows[i].awaited[0] != '\0';

		ck_assert_msg(strcmp(domain->start_mark.awaited, rows[i].awaited) == 0, "row %zu",
			      i);
		ck_assert_int_eq(domain->view.state,
				 waits ? VIR_DOMAIN_PAUSED : VIR_DOMAIN_RUNNING);
		ck_assert_int_eq(strstr(world->programs, "vm-wait web") != NULL, waits);
		ck_assert_ptr_nonnull(strstr(world->programs, waits ? "--private --update yes"
								    : "--private --update no"));
	}
}
END_TEST

START_TEST(constraint_alone_makes_a_guest_wait)
{
	WORLD;

	world->cib = "<xpath-query><primitive id='web'/></xpath-query>";
	world->whole_cib = "<cib><configuration><resources>" DB VM(
	    "web", "", "") "</resources><constraints><rsc_order id='vrms-after-x--y' first='db' "
			   "then='web'/></constraints></configuration></cib>";
	ck_assert_int_eq(fake_world_run(world, "start", 90000), VRMS_OCF_SUCCESS);
	ck_assert_str_eq(world->local.domains[0].start_mark.awaited, "db");
	for (const char *const *action = VRMS_ARGV("migrate_from", "monitor"); *action != NULL;
	     action++) {
		world->programs[0] = '\0';
		world->call.interval_ms = 0;
		ck_assert_int_eq(fake_world_run(world, *action, 30000), VRMS_OCF_SUCCESS);
		ck_assert_ptr_nonnull(strstr(world->programs, "--update yes"));
	}
}
END_TEST

START_TEST(meta_attribute_overrides_the_test_of_readiness)
{
	WORLD;

	world->config.ready = "5s";
	world->cib = "<xpath-query>" PAIR("vrms-ready", "45s") "</xpath-query>";
	ck_assert_int_eq(fake_world_run(world, "start", 90000), VRMS_OCF_SUCCESS);
	memset(&world->vm.order, 0, sizeof(world->vm.order)); /* The waiter is another process. */
	ck_assert_int_eq(run_waiter(world, DAY_MS), 45);
}
END_TEST

START_TEST(start_outside_an_order_asks_nobody)
{
	WORLD;

	ck_assert_int_eq(fake_world_run(world, "start", 90000), VRMS_OCF_SUCCESS);
	ck_assert_str_eq(world->programs, "");
	ck_assert(!fake_world_has_called(&world->local, "get_start_mark"));
}
END_TEST

START_TEST(guest_boots_when_the_other_is_ready)
{
	WORLD;
	const struct fake_domain *domain = start_waiting(world);

	ck_assert_int_eq(run_waiter(world, 50000), 50);
	ck_assert_int_eq(domain->view.state, VIR_DOMAIN_PAUSED);
	world->program_output = "value=\"no\"";
	ck_assert_int_eq(run_waiter(world, DAY_MS), 0);
	ck_assert_int_eq(domain->view.state, VIR_DOMAIN_RUNNING);
	ck_assert_int_eq(domain->start_mark.since_ms, 0);
	ck_assert_ptr_nonnull(strstr(world->programs, "vrms-booting-web --private --update no"));
}
END_TEST

START_TEST(every_wait_ends)
{
	static const struct {
		const char *cib;
		int64_t limit_s;
	} rows[] = {
	    {CIB(DB, "true", STARTED), 60},
	    {CIB(DB, "true", ""), 60},
	    {CIB(VM("db", PAIR("after", "dns"), "") VM("dns", PAIR("ready", "45s"), ""), "true",
		 ""),
	     300 + 345},
	    {"Pacemaker does not answer", 300},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		WORLD;
		const struct fake_domain *domain = start(world, rows[i].cib, BOOTING);

		ck_assert_int_eq(run_waiter(world, DAY_MS), rows[i].limit_s);
		ck_assert_int_eq(domain->view.state, VIR_DOMAIN_RUNNING);
	}
}
END_TEST

START_TEST(guest_runs_at_once_without_a_waiter_or_a_mark)
{
	for (int lacks_mark = 0; lacks_mark <= 1; lacks_mark++) {
		WORLD;

		if (lacks_mark) {
			fake_world_fail(&world->local, "set_start_mark", -EIO, "no");
		} else {
			world->program_rc = -ENOENT;
		}
		ck_assert_int_eq(start(world, CIB(DB, "true", ""), "")->view.state,
				 VIR_DOMAIN_RUNNING);
	}
}
END_TEST

START_TEST(monitor_and_arrival_start_a_waiter_and_leave_out_the_scripts)
{
	for (const char *const *action = VRMS_ARGV("monitor", "migrate_from", "reload-agent");
	     *action != NULL; action++) {
		WORLD;

		world->config.monitor_scripts = "/bin/true";
		start_waiting(world);
		ck_assert_ptr_null(strstr(world->programs, "/bin/true"));
		world->programs[0] = '\0';
		ck_assert_int_eq(fake_world_run(world, *action, 30000), VRMS_OCF_SUCCESS);
		ck_assert_ptr_nonnull(strstr(world->programs, "vm-wait web"));
		ck_assert_ptr_null(strstr(world->programs, "/bin/true"));
	}
}
END_TEST

START_TEST(monitor_ends_the_overdue_wait_of_a_hung_waiter)
{
	static const struct {
		int64_t silent_ms, waited_ms;
		const char *awaited;
		int reason;
		bool is_replaced, runs;
	} rows[] = {
	    {200000, 200000, "db", VIR_DOMAIN_PAUSED_USER, true, true},
	    /* The wall clock has jumped forward, and then back. */
	    {1000, DAY_MS, "db", VIR_DOMAIN_PAUSED_USER, false, false},
	    {200000, -DAY_MS, "db", VIR_DOMAIN_PAUSED_USER, true, false},
	    /* The administrator, and then an I/O error, has paused the guest. */
	    {200000, DAY_MS, "", VIR_DOMAIN_PAUSED_USER, true, false},
	    {200000, DAY_MS, "db", VIR_DOMAIN_PAUSED_IOERROR, true, false},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		WORLD;
		struct fake_domain *domain = start_waiting(world);
		char path[PATH_MAX];

		ck_assert_int_eq(vrms_vm_cache_path("web", VRMS_VM_WAITER_FILE, path, sizeof(path)),
				 0);
		int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

		fake_world_pass(world, 1);
		vrms_vm_wait_stamp(fd, world->now_ms);
		fake_world_pass(world, rows[i].silent_ms);
		domain->start_mark.since_ms -= rows[i].waited_ms;
		strcpy(domain->start_mark.awaited, rows[i].awaited);
		domain->view.reason = rows[i].reason;
		world->config.on_io_error = VRMS_ON_IO_ERROR_IGNORE;
		world->config.monitor_scripts = "/bin/true";
		world->programs[0] = '\0';
		ck_assert_int_eq(fake_world_run(world, "monitor", 30000), VRMS_OCF_SUCCESS);
		ck_assert_msg((domain->view.state == VIR_DOMAIN_RUNNING) == rows[i].runs, "row %zu",
			      i);
		ck_assert_msg((unlink(path) < 0) == rows[i].is_replaced, "row %zu", i);
		ck_assert_ptr_nonnull(strstr(world->programs, "vm-wait web"));
		ck_assert_ptr_null(strstr(world->programs, "/bin/true"));
	}
}
END_TEST

START_TEST(waiter_slows_down_while_pacemaker_is_stopped)
{
	WORLD;
	struct vrms_vm_wait wait = {.domain = "web"};

	start_waiting(world)->start_mark.awaited[0] = '\0';
	world->local.domains[0].view.state = VIR_DOMAIN_RUNNING;
	world->program_rc = -ENOENT;
	ck_assert_int_eq(vrms_vm_wait_step(&world->vm, &wait), 10000);
	ck_assert(wait.has_warned);
	ck_assert_int_eq(wait.seen_ms, world->now_ms);
	world->program_rc = 0;
	ck_assert_int_eq(vrms_vm_wait_step(&world->vm, &wait), 0);
}
END_TEST

START_TEST(stop_does_not_let_a_waiting_guest_run)
{
	WORLD;

	start_waiting(world);
	ck_assert_int_eq(fake_world_run(world, "stop", 90000), VRMS_OCF_SUCCESS);
	ck_assert(fake_world_has_called(&world->local, "destroy"));
	ck_assert(!fake_world_has_called(&world->local, "resume"));
	ck_assert_int_eq(run_waiter(world, DAY_MS), 0);
}
END_TEST

START_TEST(other_pauses_are_left_alone)
{
	WORLD;
	struct fake_domain *domain = start_waiting(world);

	domain->view.reason = VIR_DOMAIN_PAUSED_MIGRATION;
	run_waiter(world, 100000);
	ck_assert_int_eq(domain->view.state, VIR_DOMAIN_PAUSED);

	domain->view.reason = VIR_DOMAIN_PAUSED_USER;
	domain->start_mark.awaited[0] = '\0'; /* The administrator has paused a guest that boots. */
	ck_assert_int_eq(run_waiter(world, 400000), 400);
	ck_assert_int_eq(domain->view.state, VIR_DOMAIN_PAUSED);
	ck_assert_int_ne(domain->start_mark.since_ms, 0);
}
END_TEST

static struct fake_domain changed_domain;

/* Answers that db is ready, and meanwhile the domain changes. */
static int answer_slowly(void *context, const struct vrms_child_spec *spec,
			 struct vrms_child_result *result, struct vrms_error *error)
{
	struct fake_world *world = context;

	(void)spec;
	(void)error;
	world->local.domains[0] = changed_domain;
	*result = (struct vrms_child_result){.output = strdup(CIB("", "true", ""))};
	return 0;
}

START_TEST(pause_during_a_question_to_pacemaker_is_left_alone)
{
	for (int is_io_error = 0; is_io_error <= 1; is_io_error++) {
		WORLD;
		struct fake_domain *domain = start_waiting(world);

		changed_domain = *domain;
		if (is_io_error) {
			changed_domain.view.reason = VIR_DOMAIN_PAUSED_IOERROR;
		} else {
			changed_domain.start_mark = (struct vrms_start_mark){.since_ms = 1};
		}
		world->host.run_program = answer_slowly;
		ck_assert_int_gt(vrms_vm_wait_step(&world->vm,
						   &(struct vrms_vm_wait){.domain = "web"}),
				 0);
		ck_assert_int_eq(domain->view.state, VIR_DOMAIN_PAUSED);
		ck_assert_str_eq(domain->start_mark.awaited, "");
	}
}
END_TEST

START_TEST(short_time_out_does_not_hand_a_booting_guest_to_the_monitor_scripts)
{
	WORLD;

	world->config.ready = "5s";
	world->config.ready_timeout_ms = 10000;
	world->config.monitor_scripts = "/bin/true";
	ck_assert_int_eq(fake_world_run(world, "start", 90000), VRMS_OCF_SUCCESS);
	world->exit_codes[0] = 1;
	world->exit_count = 1;
	ck_assert_int_eq(run_waiter(world, 200000), 200);
	ck_assert_ptr_null(strstr(world->programs, "--update no"));
	world->exit_count = 0;
	ck_assert_int_eq(run_waiter(world, DAY_MS), 5);
	ck_assert_int_eq(world->local.domains[0].start_mark.since_ms, 0);
}
END_TEST

static int64_t seconds_until_ready(struct fake_world *world, const char *ready)
{
	world->config.ready = ready;
	world->config.ready_timeout_ms = 60000;
	ck_assert_int_eq(fake_world_run(world, "start", 90000), VRMS_OCF_SUCCESS);
	ck_assert_ptr_nonnull(strstr(world->programs, "--update yes"));
	int64_t took_s = run_waiter(world, DAY_MS);

	ck_assert_ptr_nonnull(strstr(world->programs, "--update no"));
	ck_assert_int_eq(fake_world_run(world, "stop", 90000), VRMS_OCF_SUCCESS);
	world->local.domain_count = 0;
	return took_s;
}

START_TEST(guest_is_ready_by_its_test_or_at_its_time_out)
{
	WORLD;
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
	int fd VRMS_CLEANUP(vrms_closep) = socket(AF_INET, SOCK_STREAM, 0);
	char tcp[32];

	ck_assert_int_eq(seconds_until_ready(world, "45s"), 45);
	ck_assert_int_eq(seconds_until_ready(world, "agent"), 0);
	fake_world_fail(&world->local, "ping_agent", -EAGAIN, "not connected");
	ck_assert_int_eq(seconds_until_ready(world, "agent"), 60);

	ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, sizeof(address)), 0);
	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&address,
				     &(socklen_t){sizeof(address)}),
			 0);
	snprintf(tcp, sizeof(tcp), "tcp:127.0.0.1:%d", ntohs(address.sin_port));
	ck_assert_int_eq(seconds_until_ready(world, tcp), 60);
	ck_assert_int_eq(listen(fd, 1), 0);
	ck_assert_int_eq(seconds_until_ready(world, tcp), 0);
}
END_TEST

START_TEST(ready_is_read_strictly)
{
	struct vrms_ready ready;

	ck_assert_int_eq(vrms_ready_parse("tcp:[fd00::5]:5432", &ready, NULL), 0);
	ck_assert_str_eq(ready.address, "fd00::5");
	ck_assert_str_eq(ready.port, "5432");
	for (const char *const *text = VRMS_ARGV("tcp:", "tcp:5432", "tcp::1", "tcp:db:0",
						 "tcp:db:65536", "tcp:fd00::5:5432", "tcp:[::1:5",
						 "tcp:a b:1", "udp:db:53", "agents", "-5s", "25h");
	     *text != NULL; text++) {
		ck_assert_msg(vrms_ready_parse(*text, &ready, NULL) == -EINVAL, "%s", *text);
	}
}
END_TEST

UNIT_MAIN("vm_order", guest_waits_only_for_a_vm_that_is_meant_to_run_and_is_not_ready,
	  constraint_alone_makes_a_guest_wait, meta_attribute_overrides_the_test_of_readiness,
	  start_outside_an_order_asks_nobody, guest_boots_when_the_other_is_ready, every_wait_ends,
	  guest_runs_at_once_without_a_waiter_or_a_mark,
	  monitor_and_arrival_start_a_waiter_and_leave_out_the_scripts,
	  monitor_ends_the_overdue_wait_of_a_hung_waiter,
	  waiter_slows_down_while_pacemaker_is_stopped, stop_does_not_let_a_waiting_guest_run,
	  other_pauses_are_left_alone, pause_during_a_question_to_pacemaker_is_left_alone,
	  short_time_out_does_not_hand_a_booting_guest_to_the_monitor_scripts,
	  guest_is_ready_by_its_test_or_at_its_time_out, ready_is_read_strictly)
