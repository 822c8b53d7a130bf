/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * vm-watch's side that speaks to Pacemaker, with a CIB and a controller of pacemaker_world.h.
 */
#include "quorum/watch/pacemaker.h"

#include <crm/cib.h>
#include <crm/common/ipc_controld.h>
#include <crm/common/xml.h>
#include <errno.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/file.h"
#include "quorum/watch/cib_events.h"
#include "quorum/watch/cib_repairs.h"
#include "quorum/api/vm_socket.h"
#include "tests/unit/quorum/pacemaker_world.h"
#include "tests/unit/unit.h"

/* Lets the main loop run until nothing is left to do, and gives the last word of that kind. */
static bool hear(int line, enum vrms_vm_message_kind kind, struct vrms_vm_message *ret_word)
{
	struct vrms_vm_message word;
	bool is_heard = false;

	while (g_main_context_iteration(NULL, FALSE)) {
	}
	while (vrms_vm_socket_receive(line, &word) == 0) {
		if (word.kind == kind) {
			*ret_word = word;
			is_heard = true;
		}
	}
	return is_heard;
}

static struct vrms_pacemaker *start(int *ret_line)
{
	static const char domain[] = "<domain type='qemu'><name>vm1</name></domain>";
	struct vrms_pacemaker *pacemaker;
	struct vrms_vm_message word = {.domain = ""};
	int fds[2];

	snprintf(config, sizeof(config), "test_quorum_pacemaker.%d.xml", (int)getpid());
	ck_assert_int_eq(vrms_file_write(config, domain, strlen(domain), 0600, NULL), 0);
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, fds), 0);
	ck_assert_int_eq(vrms_pacemaker_start(fds[0], &pacemaker, NULL), 0);
	*ret_line = fds[1];
	ck_assert(hear(fds[1], VRMS_VM_MESSAGE_RESOURCE, &word));
	unlink(config);
	ck_assert_str_eq(word.domain, "vm1");
	ck_assert(word.resource.is_meant);
	return pacemaker;
}

static void report_vm1(struct vrms_pacemaker *to, unsigned incident)
{
	const struct vrms_vm_message message = {.kind = VRMS_VM_MESSAGE_FAIL,
						.domain = "vm1",
						.incident = incident};

	vrms_pacemaker_fail(to, &message);
}

START_TEST(an_incident_that_is_told_twice_is_one_failure)
{
	struct vrms_vm_message word;
	int line;
	struct vrms_pacemaker *pacemaker = start(&line);

	report_vm1(pacemaker, 1);
	report_vm1(pacemaker, 1); /* vrmsd had no answer for a second */
	ck_assert(hear(line, VRMS_VM_MESSAGE_REPORTED, &word));
	ck_assert(word.yes);
	ck_assert_msg(fail_count == 1, "the fail count would be %u", fail_count);
	report_vm1(pacemaker, 2);
	ck_assert(hear(line, VRMS_VM_MESSAGE_REPORTED, &word));
	ck_assert_uint_eq(fail_count, 2);
}
END_TEST

START_TEST(a_report_that_the_controller_did_not_take_is_made_again)
{
	struct vrms_vm_message word;
	int line;
	struct vrms_pacemaker *pacemaker = start(&line);

	fail_rc = ENOTCONN;
	report_vm1(pacemaker, 1);
	ck_assert(hear(line, VRMS_VM_MESSAGE_REPORTED, &word));
	ck_assert(!word.yes);
	ck_assert_str_ne(word.text, "");
	fail_rc = 0;
	report_vm1(pacemaker, 1);
	ck_assert(hear(line, VRMS_VM_MESSAGE_REPORTED, &word));
	ck_assert(word.yes);
	ck_assert_uint_eq(fail_count, 2);
}
END_TEST

/* A change that does not fit makes it ask for all of the CIB, and nobody answers. */
START_TEST(a_cib_that_cannot_be_read_is_asked_for_again)
{
	struct vrms_vm_message word;
	int line;
	xmlNode *message;

	(void)start(&line);
	message = read_xml("<notify/>");
	query_rc = -ETIME;
	query_count = 0;
	on_change("cib_diff_notify", message);
	on_change("cib_diff_notify", message);
	free_xml(message);
	ck_assert_msg(query_count == 1, "each queued change would wait for a query of its own");
	ck_assert_msg(hear(line, VRMS_VM_MESSAGE_CLUSTER, &word) && !word.yes,
		      "what it knew of the CIB would be old until the next change");
	query_rc = 0;
	do { /* after half a second */
		g_main_context_iteration(NULL, TRUE);
	} while (!hear(line, VRMS_VM_MESSAGE_CLUSTER, &word));
	ck_assert(word.yes);
}
END_TEST

static void notify(int from, int to)
{
	char text[512];

	snprintf(text, sizeof(text),
		 "<notify><cib_update_result><diff format='2'><version>"
		 "<source admin_epoch='0' epoch='1' num_updates='%d'/>"
		 "<target admin_epoch='0' epoch='1' num_updates='%d'/></version>"
		 "<change operation='modify' path='/cib'><change-list/><change-result>"
		 "<cib admin_epoch='0' epoch='1' num_updates='%d'/></change-result></change>"
		 "</diff></cib_update_result></notify>",
		 from, to, to);
	xmlNode *message = read_xml(text);

	on_change("cib_diff_notify", message);
	free_xml(message);
}

START_TEST(the_changes_that_a_query_has_overtaken_cause_no_further_query)
{
	int line;

	(void)start(&line);
	whole_cib =
	    "<cib admin_epoch='0' epoch='1' num_updates='9'><configuration/><status/></cib>";
	query_count = 0;
	for (int version = 3; version < 12; version++) {
		notify(version, version + 1);
	}
	ck_assert_uint_eq(query_count, 1);
	notify(12, 12); /* The CIB was replaced by another one with the same version. */
	ck_assert_uint_eq(query_count, 2);
	notify(9, 9);
	ck_assert_uint_eq(query_count, 3);
}
END_TEST

/* When Pacemaker starts, its CIB answers before its controller does. */
START_TEST(waiting_for_pacemaker_costs_no_memory)
{
	struct vrms_pacemaker *pacemaker;
	struct vrms_vm_message word;
	int fds[2];

	connect_rc = ECONNREFUSED;
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, fds), 0);
	ck_assert_int_eq(vrms_pacemaker_start(fds[0], &pacemaker, NULL), 0);
	ck_assert(hear(fds[1], VRMS_VM_MESSAGE_CLUSTER, &word));
	ck_assert(!word.yes);
	ck_assert_int_eq(controller_count, 0);
	sign_on_rc = -ENOTCONN;
	while (sign_on_count < 2) {
		g_main_context_iteration(NULL, TRUE);
	}
	sign_on_rc = connect_rc = 0;
	do { /* after half a second */
		g_main_context_iteration(NULL, TRUE);
	} while (!hear(fds[1], VRMS_VM_MESSAGE_CLUSTER, &word));
	ck_assert(word.yes);
	ck_assert_int_eq(controller_count, 1);
}
END_TEST

/* The CIB becomes one in which the start of "ip" on node1 has this op-status. */
static void change_cib(bool is_node2_online, int op_status)
{
	static char text[2048];
	xmlNode *message = read_xml("<notify/>");

	snprintf(text, sizeof(text),
		 "<cib><configuration><nodes><node id='1' uname='node1'/>"
		 "<node id='2' uname='node2'/></nodes><resources>"
		 "<primitive id='ip' class='ocf' provider='heartbeat' type='IPaddr2'/>"
		 "</resources></configuration><status>"
		 "<node_state id='1' uname='node1' in_ccm='true' crmd='online' join='member'>"
		 "<lrm id='1'><lrm_resources><lrm_resource id='ip'><lrm_rsc_op id='ip_last_0' "
		 "operation='start' transition-key='1:2:0:a' op-status='%d'/></lrm_resource>"
		 "</lrm_resources></lrm></node_state>"
		 "<node_state id='2' uname='node2' in_ccm='%s' crmd='online' join='member'/>"
		 "</status></cib>",
		 op_status, is_node2_online ? "true" : "false");
	whole_cib = text;
	on_change("cib_diff_notify", message);
	free_xml(message);
}

START_TEST(vrmsd_learns_the_name_of_each_member_once)
{
	struct vrms_vm_message word;
	int line;

	(void)start(&line);
	change_cib(true, 0);
	ck_assert(hear(line, VRMS_VM_MESSAGE_NODE_NAME, &word));
	ck_assert_str_eq(word.text, "node2");
	ck_assert_str_eq(word.resource.id, "2");
	change_cib(false, 0);
	ck_assert(!hear(line, VRMS_VM_MESSAGE_NODE_NAME, &word));
}
END_TEST

START_TEST(only_an_action_that_is_pending_at_a_loss_is_reported_when_it_ends)
{
	struct vrms_vm_message word;
	int line;

	(void)start(&line);
	change_cib(true, -1);
	ck_assert(!hear(line, VRMS_VM_MESSAGE_ACTION_ENDED, &word));
	change_cib(true, 0);
	ck_assert(!hear(line, VRMS_VM_MESSAGE_ACTION_ENDED, &word));
	change_cib(false, -1);
	ck_assert(hear(line, VRMS_VM_MESSAGE_DISPLACED, &word));
	change_cib(false, -1);
	ck_assert(!hear(line, VRMS_VM_MESSAGE_ACTION_ENDED, &word));
	change_cib(false, 0);
	ck_assert(hear(line, VRMS_VM_MESSAGE_ACTION_ENDED, &word));
	ck_assert_str_eq(word.domain, "node2");
	ck_assert_str_eq(word.resource.id, "ip");
	ck_assert_str_eq(word.text, "start node1");
	change_cib(false, 0);
	ck_assert(!hear(line, VRMS_VM_MESSAGE_ACTION_ENDED, &word));
}
END_TEST

/* These are the states of a DC that "crm node fence" hits, as Pacemaker 2.1.5 writes them. */
START_TEST(the_vms_of_a_fenced_member_are_reported_before_its_history_is_erased)
{
	static const char *const states[] = {"crmd='online' join='member' expected='member'",
					     "crmd='online' join='down' expected='down'",
					     "crmd='offline' join='down' expected='down'"};
	static const char history[] =
	    "<lrm id='2'><lrm_resources><lrm_resource id='web'><lrm_rsc_op id='web_last_0' "
	    "operation='start' call-id='1' rc-code='0' op-status='0' interval='0'/>"
	    "</lrm_resource></lrm_resources></lrm>";
	static char text[2048];
	struct vrms_vm_message word;
	int line;

	(void)start(&line);
	xmlNode *message = read_xml("<notify/>");

	for (int i = 0; i < 3; i++) {
		snprintf(text, sizeof(text),
			 "<cib><configuration><nodes><node id='1' uname='node1'/>"
			 "<node id='2' uname='node2'/></nodes><resources>"
			 "<primitive id='web' class='ocf' provider='vrms' type='VirtualMachine'/>"
			 "</resources></configuration><status><node_state id='2' uname='node2' "
			 "in_ccm='true' %s>%s</node_state></status></cib>",
			 states[i], i < 2 ? history : "");
		whole_cib = text;
		on_change("cib_diff_notify", message);
		ck_assert(hear(line, VRMS_VM_MESSAGE_DISPLACED, &word) == (i == 1));
	}
	ck_assert_str_eq(word.resource.id, "web");
	free_xml(message);
}
END_TEST

START_TEST(the_facts_about_fencing_are_withdrawn_while_the_cib_cannot_be_indexed)
{
	struct vrms_vm_message word;
	int line;

	(void)start(&line);
	xmlNode *message = read_xml("<notify/>");

	whole_cib = "<cib><configuration><nodes><node id='1'/></nodes></configuration></cib>";
	on_change("cib_diff_notify", message);
	free_xml(message);
	ck_assert(hear(line, VRMS_VM_MESSAGE_FENCING, &word) && !word.fencing.is_known);
	change_cib(true, 0);
	ck_assert(hear(line, VRMS_VM_MESSAGE_FENCING, &word) && word.fencing.is_known);
}
END_TEST

/* The CIB becomes one with this DC, in which r1 has a hold that ends in two seconds. */
static void hold_briefly(int dc)
{
	static char text[2048];
	xmlNode *message = read_xml("<notify/>");
	g_autoptr(GDateTime) end = g_date_time_new_from_unix_utc(time(NULL) + 2);
	g_autofree char *date = g_date_time_format(end, "%F %TZ");

	snprintf(text, sizeof(text),
		 "<cib have-quorum='1' dc-uuid='%d'><configuration><nodes>"
		 "<node id='1' uname='node1'/><node id='2' uname='node2'/></nodes><resources>"
		 "<primitive id='r1' class='ocf' provider='vrms' type='VirtualMachine'>"
		 "<meta_attributes id='vrms-abort-r1'><rule id='r' score='0'>"
		 "<date_expression id='e' operation='lt' end='%s'/></rule></meta_attributes>"
		 "</primitive></resources></configuration><status/></cib>",
		 dc, date);
	whole_cib = text;
	on_change("cib_diff_notify", message);
	free_xml(message);
}

static bool deletes_probe_copy(const char *provider, int rc, const char *more)
{
	g_autofree char *text = g_strdup_printf(
	    "<cib dc-uuid='1'><configuration><nodes><node id='1' uname='node1'/></nodes><resources>"
	    "<primitive id='r1'/></resources></configuration><status>"
	    "<node_state uname='node1' crmd='online'><lrm><lrm_resources>"
	    "<lrm_resource id='r1' provider='%s'>"
	    "<lrm_rsc_op id='r1_last_0' operation='monitor' interval='0' call-id='1' rc-code='0'/>"
	    "<lrm_rsc_op id='r1_last_failure_0' operation='monitor' interval='0' rc-code='%d'/>%s"
	    "</lrm_resource></lrm_resources></lrm></node_state></status></cib>",
	    provider, rc, more);
	xmlNode *root = read_xml(text);

	spawned[0] = '\0';
	vrms_cib_repairs_sweep(root, "node1");
	free_xml(root);
	return strstr(spawned, "vm-cib-status --delete /cib") != NULL;
}

START_TEST(the_dc_deletes_the_copy_of_a_probe_while_no_action_runs)
{
	ck_assert(deletes_probe_copy("vrms", 0, ""));
	ck_assert(!deletes_probe_copy("vrms", 1, ""));
	ck_assert(!deletes_probe_copy("heartbeat", 0, ""));
	ck_assert(
	    !deletes_probe_copy("vrms", 0,
				"<lrm_rsc_op id='m' operation='migrate_to' op-status='-1'/>"));
}
END_TEST

START_TEST(the_dc_deletes_a_hold_that_expires_in_a_quiet_cluster)
{
	int line;
	const struct vrms_pacemaker *started = start(&line);

	hold_briefly(2);
	ck_assert(!vrms_cib_repairs_sweep(vrms_pacemaker_cib(started), "node1"));
	hold_briefly(1);
	for (int i = 0; i < 100 && spawned[0] == '\0'; i++) {
		g_usleep(G_USEC_PER_SEC / 10);
		g_main_context_iteration(NULL, FALSE);
	}
	ck_assert_ptr_nonnull(strstr(spawned, "cibadmin --delete-all"));
	ck_assert_ptr_nonnull(strstr(spawned, "[@id='vrms-abort-r1']"));
}
END_TEST

/* Returns what the DC runs after a migration from the member "a" to the remote host "b". */
static const char *sweep_migration(const char *source_history, const char *target_key)
{
	g_autofree char *text = g_strdup_printf(
	    "<cib dc-uuid='1'><configuration><nodes><node id='1' uname='dc'/><node id='2' "
	    "uname='a'/></nodes><resources>"
	    "<primitive id='b' class='ocf' provider='pacemaker' type='remote'/>"
	    "<primitive id='web'/></resources></configuration><status>"
	    "<node_state id='1' uname='dc' in_ccm='true' crmd='online' "
	    "join='member'><lrm><lrm_resources>"
	    "<lrm_resource id='b'><lrm_rsc_op id='o' operation='start' call-id='3' rc-code='0'/>"
	    "</lrm_resource></lrm_resources></lrm></node_state>"
	    "<node_state id='2' uname='a' in_ccm='false'>%s</node_state>"
	    "<node_state id='b' uname='b' remote_node='true' in_ccm='true'><lrm><lrm_resources>"
	    "<lrm_resource id='web'><lrm_rsc_op "
	    "transition-key='%s'/></lrm_resource></lrm_resources></lrm></node_state>"
	    "<lrm_resources id='vrms-migration-web' source='a' target='b' "
	    "key='old'/></status></cib>",
	    source_history, target_key);
	xmlNode *root = read_xml(text);

	spawned[0] = '\0';
	ck_assert(!vrms_cib_repairs_sweep(root, "dc"));
	free_xml(root);
	return spawned;
}

START_TEST(the_target_of_a_pending_migration_is_probed_after_the_fence_of_the_source)
{
	ck_assert_str_eq(sweep_migration("<lrm/>", "old"), "");
	ck_assert_ptr_nonnull(
	    strstr(sweep_migration("", "old"), "/vm-cib-status --refresh web dc"));
	ck_assert_str_eq(sweep_migration("", "probed"), "");
}
END_TEST

START_TEST(a_probe_that_does_not_begin_is_asked_for_again)
{
	xmlNode *root = read_xml(
	    "<cib dc-uuid='1'><configuration><nodes><node id='1' uname='dc'/></nodes><resources>"
	    "<primitive id='web' class='ocf' provider='vrms' type='VirtualMachine'/></resources>"
	    "</configuration><status><node_state id='1' uname='dc' in_ccm='true' crmd='online' "
	    "join='member'/><lrm_resources id='vrms-migration-web' target='dc'/></status></cib>");

	for (int second = 1; second <= 40; second++) {
		spawned[0] = '\0';
		ck_assert(vrms_cib_repairs_sweep(root, "dc"));
		ck_assert((strstr(spawned, "--refresh web dc") != NULL) ==
			  (second == 3 || second == 33));
	}
	free_xml(root);
}
END_TEST

/* Returns how often the DC checks an action of web within a minute. */
static int count_checks(int has_quorum, const char *provider, int status, const char *discovery)
{
	g_autofree char *text = g_strdup_printf(
	    "<cib dc-uuid='1' have-quorum='%d'><configuration><nodes><node id='1' uname='dc'/>"
	    "<node id='2' uname='b'/></nodes><resources>"
	    "<primitive id='web' class='ocf' provider='vrms' type='VirtualMachine'/></resources>"
	    "<constraints><rsc_location rsc='web' node='b' score='1' resource-discovery='%s'/>"
	    "</constraints></configuration><status><node_state id='2' uname='b' crmd='online'/>"
	    "<lrm_resources id='vrms-migration-web' target='b'/>"
	    "<node_state id='1' uname='dc' crmd='online'><lrm>"
	    "<lrm_resources><lrm_resource id='web' provider='%s'>"
	    "<lrm_rsc_op id='m' operation='migrate_to' op-status='%d'/>"
	    "</lrm_resource></lrm_resources></lrm></node_state></status></cib>",
	    has_quorum, discovery, provider, status);
	xmlNode *root = read_xml(text);
	int count = 0;

	for (int second = 1; second <= 60 && vrms_cib_repairs_sweep(root, "dc"); second++) {
		count += strstr(spawned, "--refresh-stale web") != NULL;
		spawned[0] = '\0';
	}
	free_xml(root);
	return count;
}

START_TEST(an_action_that_stays_pending_is_checked)
{
	ck_assert_int_eq(count_checks(1, "vrms", -1, "always"), 3);
	ck_assert_int_eq(count_checks(1, "vrms", -1, "never"), 0);
	ck_assert_int_eq(count_checks(1, "vrms", 0, "always"), 0);
	ck_assert_int_eq(count_checks(0, "vrms", -1, "always"), 0);
	ck_assert_int_eq(count_checks(1, "heartbeat", -1, "always"), 0);
}
END_TEST

UNIT_MAIN("quorum_pacemaker", an_action_that_stays_pending_is_checked,
	  a_probe_that_does_not_begin_is_asked_for_again,
	  the_changes_that_a_query_has_overtaken_cause_no_further_query,
	  the_target_of_a_pending_migration_is_probed_after_the_fence_of_the_source,
	  vrmsd_learns_the_name_of_each_member_once,
	  the_vms_of_a_fenced_member_are_reported_before_its_history_is_erased,
	  the_facts_about_fencing_are_withdrawn_while_the_cib_cannot_be_indexed,
	  the_dc_deletes_the_copy_of_a_probe_while_no_action_runs,
	  the_dc_deletes_a_hold_that_expires_in_a_quiet_cluster,
	  only_an_action_that_is_pending_at_a_loss_is_reported_when_it_ends,
	  an_incident_that_is_told_twice_is_one_failure,
	  a_report_that_the_controller_did_not_take_is_made_again,
	  a_cib_that_cannot_be_read_is_asked_for_again, waiting_for_pacemaker_costs_no_memory)
