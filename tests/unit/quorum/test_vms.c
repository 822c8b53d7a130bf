/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <libxml/parser.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/file.h"
#include "hypervisor/vm_state.h"
#include "quorum/watch/cib_vms.h"
#include "quorum/watch/vm_fail_count.h"
#include "quorum/api/vm_socket.h"
#include "quorum/watch/libvirt_events.h"
#include "quorum/watch/resources.h"
#include "tests/unit/own_run.h"
#include "tests/unit/unit.h"

/* %s: properties, meta attributes of vm1, history of vm1 on node1. */
static const char CIB[] =
    "<cib><configuration><crm_config><cluster_property_set id='o'>%s</cluster_property_set>"
    "</crm_config><nodes><node id='1' uname='node1'/></nodes><resources>"
    "<primitive id='ip' class='ocf' provider='heartbeat' type='IPaddr2'/>"
    "<template id='big' class='ocf' provider='vrms' type='VirtualMachine'>"
    "<instance_attributes id='t'><nvpair id='t1' name='on_io_error' value='fail'/>"
    "</instance_attributes></template>"
    "<group id='g'><primitive id='vm1' class='ocf' provider='vrms' type='VirtualMachine'>"
    "<instance_attributes id='a'><nvpair id='a1' name='config' value='/srv/vm1.xml'/>"
    "</instance_attributes>%s</primitive></group>"
    "<primitive id='vm2' template='big'/>"
    "</resources></configuration><status>"
    "<node_state id='2' uname='node2'><lrm id='2'><lrm_resources><lrm_resource id='vm1'>"
    "<lrm_rsc_op id='vm1_last_0' operation='stop' op-status='-1' call-id='-1'/>"
    "</lrm_resource></lrm_resources></lrm></node_state>"
    "<node_state id='1' uname='node1'><lrm id='1'><lrm_resources><lrm_resource id='vm1'>"
    "%s</lrm_resource></lrm_resources></lrm></node_state></status></cib>";

#define OP(id, name, status, rc, call)                                                         \
	"<lrm_rsc_op id='vm1_" id "' operation='" name "' op-status='" status "' rc-code='" rc \
	"' call-id='" call "'/>"
#define RUNS OP("last_0", "start", "0", "0", "12") OP("monitor_10000", "monitor", "0", "0", "13")
#define META(n, v) \
	"<meta_attributes id='m'><nvpair id='m1' name='" n "' value='" v "'/></meta_attributes>"

struct found {
	struct vrms_cib_vm vms[4];
	unsigned count;
};

static void take(void *context, const struct vrms_cib_vm *vm)
{
	struct found *found = context;

	ck_assert_uint_lt(found->count, 4);
	found->vms[found->count++] = *vm;
}

static void find_vms(xmlDoc *doc, struct found *found)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	ck_assert_int_eq(vrms_cib_from_tree(xmlDocGetRootElement(doc), "CIB", &cib, NULL), 0);
	vrms_cib_vms_each(cib, "node1", take, found);
}

static struct found look(const char *properties, const char *meta, const char *history)
{
	struct found found = {.count = 0};
	char text[8192];

	snprintf(text, sizeof(text), CIB, properties, meta, history);
	xmlDoc *doc = xmlReadMemory(text, (int)strlen(text), "cib", NULL, 0);

	ck_assert_ptr_nonnull(doc);
	find_vms(doc, &found);
	xmlFreeDoc(doc);
	return found;
}

START_TEST(resources_that_run_domains_are_found_with_what_they_inherit)
{
	struct found found = look("", "", RUNS);

	ck_assert_uint_eq(found.count, 2);
	ck_assert_str_eq(found.vms[0].resource.id, "vm1");
	ck_assert_str_eq(found.vms[0].config, "/srv/vm1.xml");
	ck_assert_int_eq(found.vms[0].resource.io_policy, VRMS_VM_IO_AGENT);
	ck_assert_str_eq(found.vms[1].resource.id, "vm2");
	ck_assert_str_eq(found.vms[1].resource.provider, "vrms");
	ck_assert_int_eq(found.vms[1].resource.io_policy, VRMS_VM_IO_FAIL);
	ck_assert(!found.vms[1].resource.is_meant); /* no history here */
}
END_TEST

START_TEST(the_last_finished_operation_says_whether_it_is_meant_to_run)
{
	static const struct {
		const char *history;
		bool is_meant, is_busy, is_moving;
	} rows[] = {
	    {RUNS, true, false, false},
	    {OP("last_0", "monitor", "0", "0", "5"), true, false, false}, /* a probe found it */
	    {OP("last_0", "monitor", "0", "7", "5"), false, false, false},
	    {OP("last_0", "stop", "0", "0", "20") OP("monitor_10000", "monitor", "0", "0", "13"),
	     false, false, false},
	    {OP("last_0", "start", "0", "1", "12"), false, false, false},
	    {OP("migrate_to_0", "migrate_to", "0", "0", "9")
		 OP("last_0", "migrate_from", "0", "0", "21"),
	     true, false, false},
	    {OP("last_0", "migrate_to", "0", "0", "21")
		 OP("monitor_10000", "monitor", "0", "0", "13"),
	     false, false, false},
	    {OP("last_0", "asyncmon", "0", "1", "22"), true, false, false}, /* reported, no more */
	    {RUNS OP("last_failure_0", "monitor", "0", "7", "99"), true, false, false},
	    {OP("last_0", "stop", "-1", "193", "-1") OP("monitor_10000", "monitor", "0", "0", "13"),
	     true, true, false},
	    {OP("last_0", "start", "-1", "193", "-1"), false, true, false},
	    {OP("last_0", "migrate_to", "-1", "193", "-1")
		 OP("monitor_10000", "monitor", "0", "0", "13"),
	     true, true, true},
	    {RUNS OP("monitor_20000", "monitor", "-1", "193", "-1"), true, false, false},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct found found = look("", "", rows[i].history);
		const struct vrms_vm_resource *vm = &found.vms[0].resource;

		ck_assert_msg(vm->is_meant == rows[i].is_meant, "meant: %s", rows[i].history);
		ck_assert_msg(vm->is_busy == rows[i].is_busy, "busy: %s", rows[i].history);
		ck_assert_msg(vm->is_moving == rows[i].is_moving, "moving: %s", rows[i].history);
	}
}
END_TEST

START_TEST(histories_are_found_in_any_order)
{
	static const char *const orders[] = {"123", "321", "213", "13", "31", "2", ""};
	char text[4096];

	for (size_t i = 0; i < sizeof(orders) / sizeof(orders[0]); i++) {
		struct found found = {.count = 0};
		size_t used =
		    (size_t)snprintf(text, sizeof(text),
				     "<cib><configuration><nodes><node id='1' uname='node1'/>"
				     "</nodes><resources>");

		for (int vm = 1; vm <= 3; vm++) {
			used += (size_t)snprintf(text + used, sizeof(text) - used,
						 "<primitive id='vm%d' class='ocf' provider='vrms' "
						 "type='VirtualMachine'/>",
						 vm);
		}
		used += (size_t)snprintf(text + used, sizeof(text) - used,
					 "</resources></configuration><status><node_state id='1' "
					 "uname='node1'><lrm id='1'><lrm_resources>\n");
		for (const char *vm = orders[i]; *vm != '\0'; vm++) {
			used += (size_t)snprintf(text + used, sizeof(text) - used,
						 "<lrm_resource id='vm%c'>" RUNS "</lrm_resource>",
						 *vm);
		}
		snprintf(text + used, sizeof(text) - used,
			 "</lrm_resources></lrm></node_state></status></cib>");
		xmlDoc *doc = xmlReadMemory(text, (int)strlen(text), "cib", NULL, 0);

		ck_assert_ptr_nonnull(doc);
		find_vms(doc, &found);
		xmlFreeDoc(doc);
		ck_assert_uint_eq(found.count, 3);
		for (int vm = 0; vm < 3; vm++) {
			ck_assert_msg(found.vms[vm].resource.is_meant ==
					  (strchr(orders[i], '1' + vm) != NULL),
				      "vm%d in \"%s\"", vm + 1, orders[i]);
		}
	}
}
END_TEST

START_TEST(what_the_cluster_does_not_manage_is_not_meant_to_run)
{
	static const char maintenance[] = "<nvpair id='x' name='maintenance-mode' value='true'/>";

	ck_assert(!look(maintenance, "", RUNS).vms[0].resource.is_meant);
	ck_assert(!look("", META("is-managed", "false"), RUNS).vms[0].resource.is_meant);
	ck_assert(!look("", META("maintenance", "yes"), RUNS).vms[0].resource.is_meant);
	ck_assert(!look("", META("target-role", "stopped"), RUNS).vms[0].resource.is_meant);
	ck_assert(look("", META("target-role", "Started"), RUNS).vms[0].resource.is_meant);
}
END_TEST

static void expect(struct vrms_vm_sign sign, enum vrms_vm_message_kind kind,
		   enum vrms_reason reason)
{
	ck_assert_int_eq(sign.kind, kind);
	ck_assert_str_eq(vrms_reason_name(sign.reason), vrms_reason_name(reason));
	ck_assert_uint_gt(strlen(sign.text), 0);
}

START_TEST(events_mean_what_the_table_says)
{
	expect(vrms_vm_sign_lifecycle(VIR_DOMAIN_EVENT_STOPPED, VIR_DOMAIN_EVENT_STOPPED_FAILED),
	       VRMS_VM_MESSAGE_EVIDENCE, VRMS_REASON_VM_STOPPED_FAILED);
	expect(vrms_vm_sign_lifecycle(VIR_DOMAIN_EVENT_STOPPED, VIR_DOMAIN_EVENT_STOPPED_MIGRATED),
	       VRMS_VM_MESSAGE_MOVED, VRMS_REASON_NONE);
	expect(vrms_vm_sign_lifecycle(VIR_DOMAIN_EVENT_SUSPENDED,
				      VIR_DOMAIN_EVENT_SUSPENDED_PAUSED),
	       VRMS_VM_MESSAGE_NOTE, VRMS_REASON_NONE);
	expect(vrms_vm_sign_lifecycle(VIR_DOMAIN_EVENT_CRASHED, VIR_DOMAIN_EVENT_CRASHED_PANICKED),
	       VRMS_VM_MESSAGE_NOTE, VRMS_REASON_NONE); /* libvirt may boot it again */
	expect(vrms_vm_sign_state(VIR_DOMAIN_CRASHED, VIR_DOMAIN_CRASHED_PANICKED),
	       VRMS_VM_MESSAGE_EVIDENCE, VRMS_REASON_VM_PANICKED);
	expect(vrms_vm_sign_lifecycle(VIR_DOMAIN_EVENT_STOPPED,
				      VIR_DOMAIN_EVENT_STOPPED_FROM_SNAPSHOT),
	       VRMS_VM_MESSAGE_MOVING, VRMS_REASON_NONE);
	expect(vrms_vm_sign_lifecycle(4711, 1), VRMS_VM_MESSAGE_NOTE, VRMS_REASON_NONE);
	expect(vrms_vm_sign_io_error(VIR_DOMAIN_EVENT_IO_ERROR_PAUSE, "enospc"),
	       VRMS_VM_MESSAGE_EVIDENCE, VRMS_REASON_VM_IO_NO_SPACE);
	expect(vrms_vm_sign_io_error(VIR_DOMAIN_EVENT_IO_ERROR_REPORT, ""), VRMS_VM_MESSAGE_NOTE,
	       VRMS_REASON_NONE);
	expect(vrms_vm_sign_watchdog(VIR_DOMAIN_EVENT_WATCHDOG_RESET), VRMS_VM_MESSAGE_NOTE,
	       VRMS_REASON_VM_REBOOTED);
	expect(vrms_vm_sign_memory_failure(VIR_DOMAIN_EVENT_MEMORY_FAILURE_ACTION_FATAL),
	       VRMS_VM_MESSAGE_EVIDENCE, VRMS_REASON_VM_MEMORY_FAILURE);
	expect(vrms_vm_sign_state(VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_IOERROR),
	       VRMS_VM_MESSAGE_EVIDENCE, VRMS_REASON_VM_IO_ERROR);
	expect(vrms_vm_sign_state(VIR_DOMAIN_RUNNING, 1), VRMS_VM_MESSAGE_LISTED, VRMS_REASON_NONE);
	ck_assert(vrms_vm_is_paused_by_migration(VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_MIGRATION));
	ck_assert(!vrms_vm_is_paused_by_migration(VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_IOERROR));
	ck_assert(!vrms_vm_is_paused_by_migration(VIR_DOMAIN_RUNNING, VIR_DOMAIN_RUNNING_MIGRATED));
}
END_TEST

START_TEST(words_and_descriptors_cross_the_line_whole)
{
	struct vrms_vm_message word = {.kind = VRMS_VM_MESSAGE_LISTED, .domain = "vm1"}, got;
	int fds[2];

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, fds), 0);
	word.process = (struct vrms_qemu_process){.pid = 17, .pidfd = fds[0]};
	ck_assert_int_eq(vrms_vm_socket_send(fds[0], &word), 0);
	ck_assert_int_eq(vrms_vm_socket_receive(fds[1], &got), 0);
	ck_assert_str_eq(got.domain, "vm1");
	ck_assert_int_eq(got.process.pid, 17);
	ck_assert_int_ne(got.process.pidfd, fds[0]);
	ck_assert_int_ge(fcntl(got.process.pidfd, F_GETFD), 0);
	close(got.process.pidfd);

	ck_assert_int_eq(vrms_vm_socket_receive(fds[1], &got), -EAGAIN);
	ck_assert_int_eq(send(fds[0], "short", 5, 0), 5);
	ck_assert_int_eq(vrms_vm_socket_receive(fds[1], &got), -EBADMSG);
	close(fds[0]);
	ck_assert_int_eq(vrms_vm_socket_receive(fds[1], &got), -EPIPE);
	close(fds[1]);
}
END_TEST

/* libvirt's paths are UTF-8, and cut to length; JSON takes whole characters only. */
START_TEST(a_text_that_is_cut_in_a_character_still_goes_into_the_journal)
{
	static const struct {
		const char *sent, *got;
	} rows[] = {
	    {"B\xc3\xa4r \xe2\x82\xac \xf0\x9f\x98\x80",
	     "B\xc3\xa4r \xe2\x82\xac \xf0\x9f\x98\x80"},
	    {"paused (vda, /B\xc3)", "paused (vda, /B?)"},
	    {"/\xe2\x82", "/??"},
	    {"\xa4\xff\xc0\xaf\xed\xa0\x80", "???????"},
	};
	int fds[2];

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, fds), 0);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct vrms_vm_message word = {.kind = VRMS_VM_MESSAGE_NOTE, .domain = "vm1"}, got;

		snprintf(word.text, sizeof(word.text), "%s", rows[i].sent);
		ck_assert_int_eq(vrms_vm_socket_send(fds[0], &word), 0);
		ck_assert_int_eq(vrms_vm_socket_receive(fds[1], &got), 0);
		ck_assert_str_eq(got.text, rows[i].got);
	}
	close(fds[0]);
	close(fds[1]);
}
END_TEST

START_TEST(without_libvirtd_and_pacemaker_the_helper_says_so_and_stays)
{
	struct vrms_error error = {""};
	int attempts = 0, pid, fd;
	bool is_pacemaker_missed = false;

	/* As root, the helper would replace the sockets of the one that runs on this host. */
	if (geteuid() == 0 && !unit_own_run(0)) {
		unit_skip("no mount namespace can be made");
		return;
	}
	ck_assert_msg(vrms_vm_socket_start("quorum/vm-watch", "qemu+unix:///system?socket=/none",
					   &pid, &fd, &error) == 0,
		      "%s", error.text);
	while (attempts < 2 || !is_pacemaker_missed) {
		struct pollfd line = {.fd = fd, .events = POLLIN};
		struct vrms_vm_message word;

		ck_assert_int_eq(poll(&line, 1, 20000), 1);
		ck_assert_int_eq(vrms_vm_socket_receive(fd, &word), 0);
		if (word.kind == VRMS_VM_MESSAGE_CLUSTER && word.yes) {
			unit_skip("Pacemaker runs on this host");
			break;
		}
		attempts += word.kind == VRMS_VM_MESSAGE_LIBVIRT;
		is_pacemaker_missed |= word.kind == VRMS_VM_MESSAGE_CLUSTER;
		ck_assert(!word.yes);
		ck_assert_str_ne(word.text, "");
	}
	ck_assert_int_eq(waitpid(pid, NULL, WNOHANG), 0);
	close(fd);
	ck_assert_int_eq(waitpid(pid, NULL, 0), pid); /* it ends with the daemon */
}
END_TEST

START_TEST(the_helper_does_not_inherit_the_urgency_of_the_daemon)
{
	char script[64], out[64], *text VRMS_CLEANUP(vrms_freep) = NULL;
	int pid, fd, status;

	if (setpriority(PRIO_PROCESS, 0, -20) < 0) {
		unit_skip("a negative nice value is refused here");
		return;
	}
	snprintf(script, sizeof(script), "test_quorum_vms.%d.sh", (int)getpid());
	snprintf(out, sizeof(out), "test_quorum_vms.%d.out", (int)getpid());
	FILE *file = fopen(script, "w");

	ck_assert_ptr_nonnull(file);
	fprintf(file, "nice >%s\n", out);
	ck_assert_int_eq(fclose(file), 0);
	ck_assert_int_eq(vrms_vm_socket_start("/bin/sh", script, &pid, &fd, NULL), 0);
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	close(fd);
	ck_assert_int_eq(vrms_file_read(out, 64, &text, NULL, NULL), 0);
	unlink(script);
	unlink(out);
	ck_assert_str_eq(text, "0\n");
}
END_TEST

START_TEST(one_failure_counts_once)
{
	static const char text[] =
	    "<cib><configuration><nodes><node id='1' uname='node1'/></nodes></configuration>"
	    "<status><node_state id='1' uname='node1'><transient_attributes><instance_attributes>"
	    "<nvpair name='fail-count-vm1#asyncmon_0' value='3'/>"
	    "<nvpair name='fail-count-vm1#monitor_10000' value='1'/>"
	    "<nvpair name='fail-count-vm1#start_0' value='1'/>"
	    "<nvpair name='fail-count-vm10#monitor_10000' value='5'/>"
	    "</instance_attributes></transient_attributes></node_state></status></cib>";
	static const struct {
		struct vrms_fail_counts before;
		long excess;
	} rows[] = {{{1, 0}, 2}, {{1, 1}, 1}, {{2, 0}, 1}, {{2, 1}, 0}, {{7, 4}, 0}};
	xmlDoc *doc = xmlReadMemory(text, (int)strlen(text), "cib", NULL, 0);
	struct vrms_fail_counts now =
	    vrms_fail_counts_read(xmlDocGetRootElement(doc), "node1", "vm1");

	xmlFreeDoc(doc);
	ck_assert_int_eq(now.reports, 3);
	ck_assert_int_eq(now.monitors, 1);
	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		ck_assert_int_eq(vrms_fail_counts_excess(rows[i].before, now), rows[i].excess);
	}
}
END_TEST

#define MONITORED        OP("monitor_10000", "monitor", "0", "0", "13")
#define STOPPING         OP("last_0", "stop", "-1", "193", "-1")
#define FAILED(rc, call) OP("last_failure_0", "monitor", "0", rc, call)
#define LEFT(rc, call)   OP("migrate_to_0", "migrate_to", "0", rc, call)

START_TEST(only_a_stop_that_follows_a_failure_is_a_recovery)
{
	static const struct {
		const char *meta, *history;
		enum vrms_reason recovery;
	} rows[] = {
	    {"", STOPPING MONITORED FAILED("1", "13"), VRMS_REASON_VM_MONITOR_FAILED},
	    {"", STOPPING MONITORED LEFT("1", "14"), VRMS_REASON_VM_MIGRATION_FAILED},
	    {"", STOPPING MONITORED LEFT("0", "14"), VRMS_REASON_NONE},
	    {META("target-role", "Stopped"), STOPPING LEFT("1", "14"), VRMS_REASON_NONE},
	    {"", STOPPING MONITORED FAILED("1", "5") LEFT("1", "6"), VRMS_REASON_NONE},
	    {"", OP("migrate_to_0", "stop", "0", "0", "6") STOPPING MONITORED FAILED("1", "13"),
	     VRMS_REASON_VM_MONITOR_FAILED},
	    {"", STOPPING FAILED("0", "5"), VRMS_REASON_NONE},
	    {"", RUNS LEFT("1", "14"), VRMS_REASON_NONE},
	    {"", STOPPING LEFT("1", "6"), VRMS_REASON_VM_MIGRATION_FAILED},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		struct found found = look("", rows[i].meta, rows[i].history);

		ck_assert_msg(found.vms[0].resource.recovery == rows[i].recovery, "row %zu", i);
	}
}
END_TEST

START_TEST(a_stop_that_uncovers_an_old_migration_is_no_recovery)
{
	static struct vrms_resources resources = {.fd = -1};
	static const char *const histories[] = {RUNS LEFT("1", "6"), STOPPING LEFT("1", "6"),
						STOPPING LEFT("1", "6")};

	for (size_t i = 0; i < VRMS_COUNT_OF(histories); i++) {
		struct found found = look("", "", histories[i]);

		vrms_resources_begin(&resources);
		vrms_resources_take(&resources, &found.vms[0]);
		const struct vrms_resource_row *row =
		    &g_array_index(resources.rows, struct vrms_resource_row, 0);

		ck_assert_int_eq(row->vm.resource.recovery, VRMS_REASON_NONE);
	}
}
END_TEST

UNIT_MAIN("quorum_vms", only_a_stop_that_follows_a_failure_is_a_recovery,
	  a_stop_that_uncovers_an_old_migration_is_no_recovery, one_failure_counts_once,
	  resources_that_run_domains_are_found_with_what_they_inherit,
	  the_last_finished_operation_says_whether_it_is_meant_to_run,
	  histories_are_found_in_any_order, what_the_cluster_does_not_manage_is_not_meant_to_run,
	  events_mean_what_the_table_says, words_and_descriptors_cross_the_line_whole,
	  a_text_that_is_cut_in_a_character_still_goes_into_the_journal,
	  without_libvirtd_and_pacemaker_the_helper_says_so_and_stays,
	  the_helper_does_not_inherit_the_urgency_of_the_daemon)
