/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdio.h>
#include <string.h>

#include "pacemaker/cib_site.h"
#include "tests/unit/unit.h"

#define VM(id, after, stop, meta)                                                         \
	"<primitive id='" id "' class='ocf' provider='vrms' type='VirtualMachine'>"       \
	"<instance_attributes><nvpair name='config' value='/x'/><nvpair name='after' "    \
	"value='" after "'/></instance_attributes><meta_attributes>" meta                 \
	"</meta_attributes><operations><op name='stop' interval='0' timeout='" stop "'/>" \
	"</operations></primitive>"
#define RUNS(id)                                                                      \
	"<lrm_resource id='" id "'><lrm_rsc_op id='" id "_last_0' operation='start' " \
	"call-id='1' rc-code='0' op-status='0' interval='0'/></lrm_resource>"
#define HOST(id, crmd, sets, runs)                                                             \
	"<node_state id='" id "' uname='h" id "' in_ccm='true' crmd='" crmd "' join='member'>" \
	"<transient_attributes>" sets "</transient_attributes><lrm><lrm_resources>" runs       \
	"</lrm_resources></lrm></node_state>"
#define STANDBY(id, value)                                                      \
	"<instance_attributes id='" id "'><nvpair name='standby' value='" value \
	"'/></instance_attributes>"
#define OURS     STANDBY("vrms-site-off-1", "on")
#define SEPARATE VM("a", "", "10s", "") VM("b", "", "20s", "") VM("c", "", "40s", "")
#define CHAIN    VM("a", "", "10s", "") VM("b", "a", "20s", "") VM("c", "b", "40s", "")
#define SPREAD   HOST("1", "online", "", RUNS("a") RUNS("b")) HOST("2", "online", "", RUNS("c"))

static struct vrms_cib *read_cib(const char *properties, const char *resources, const char *status)
{
	struct vrms_cib *cib = NULL;
	char text[8192];

	snprintf(text, sizeof(text),
		 "<cib "
		 "have-quorum='1'><configuration><crm_config><cluster_property_set>%s</"
		 "cluster_property_set>"
		 "</crm_config><nodes><node id='1' uname='h1'/><node id='2' uname='h2'/></nodes>"
		 "<resources>%s</resources></configuration><status>%s</status></cib>",
		 properties, resources, status);
	ck_assert_int_eq(vrms_cib_read(text, strlen(text), "CIB", &cib, NULL), 0);
	return cib;
}

START_TEST(the_time_follows_the_start_order_and_the_limit_of_actions)
{
	static const struct {
		const char *properties, *resources, *status;
		int64_t ms;
	} rows[] = {
	    {"", "", HOST("1", "online", "", ""), 0},
	    {"", SEPARATE, SPREAD, 40000},
	    {"", CHAIN, SPREAD, 70000},
	    {"", CHAIN, HOST("1", "online", "", RUNS("a") RUNS("b")), 30000},
	    {"", CHAIN, HOST("1", "online", "", RUNS("a")) HOST("2", "offline", "", RUNS("b")),
	     10000},
	    {"", VM("a", "", "10s", "") VM("b", "a", "20s", "") VM("c", "a", "40s", ""), SPREAD,
	     50000},
	    {"",
	     VM("a", "", "10s", "") VM("c", "", "40s", "<nvpair name='is-managed' value='false'/>"),
	     SPREAD, 10000},
	    {"", VM("a", "", "10s", "") VM("b", "", "10s", "") VM("c", "", "10s", ""),
	     HOST("1", "online", "", RUNS("a") RUNS("b") RUNS("c")), 20000},
	    {"<nvpair name='node-action-limit' value='1'/>", SEPARATE,
	     HOST("1", "online", "", RUNS("a") RUNS("b") RUNS("c")), 70000},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) =
		    read_cib(rows[i].properties, rows[i].resources, rows[i].status);

		ck_assert_msg(vrms_cib_site_stop_ms(cib, 1) == rows[i].ms, "row %zu", i);
	}
}
END_TEST

START_TEST(the_site_goes_off_only_when_every_online_host_has_this_standby)
{
	static const struct {
		const char *status;
		bool is_going_off;
		int override;
	} rows[] = {
	    {"", false, VRMS_CIB_NONE},
	    {HOST("1", "online", OURS, "") HOST("2", "online", OURS, ""), true, VRMS_CIB_NONE},
	    {HOST("1", "online", OURS, "") HOST("2", "offline", STANDBY("status-2", "off"), ""),
	     true, VRMS_CIB_NONE},
	    {HOST("1", "online", OURS, "") HOST("2", "online", STANDBY("status-2", "on"), ""),
	     false, VRMS_CIB_NONE},
	    {HOST("1", "online", "", "") HOST("2", "online", STANDBY("status-2", "off"), ""), false,
	     1},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) =
		    read_cib("", "", rows[i].status);

		ck_assert_msg(vrms_cib_site_is_going_off(cib) == rows[i].is_going_off, "row %zu",
			      i);
		ck_assert_int_eq(vrms_cib_site_find_override(cib), rows[i].override);
	}
}
END_TEST

#define HELD(end, pairs)                                                                 \
	"<primitive id='a'><meta_attributes id='vrms-hold-a'><rule><date_expression "    \
	"operation='lt' end='" end "'/></rule><nvpair name='maintenance' value='true'/>" \
	"</meta_attributes><meta_attributes>" pairs "</meta_attributes></primitive>"
#define UNMANAGED "<nvpair name='is-managed' value='false'/>"

START_TEST(a_vm_in_a_hold_is_waited_for_and_an_unmanaged_one_is_not)
{
	static const struct {
		const char *resources;
		int host;
	} rows[] = {
	    {HELD("2999-01-01 00:00:00Z", ""), 0},
	    {HELD("2001-01-01 00:00:00Z", ""), 0},
	    {HELD("2001-01-01 00:00:00Z", UNMANAGED), VRMS_CIB_NONE},
	    {VM("a", "", "10s", UNMANAGED), VRMS_CIB_NONE},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) =
		    read_cib("", rows[i].resources, HOST("1", "online", "", RUNS("a")));

		ck_assert_msg(vrms_cib_site_pending_host(cib, 0) == rows[i].host, "row %zu", i);
	}
}
END_TEST

START_TEST(an_offline_host_gets_no_standby)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) =
	    read_cib("", "", HOST("1", "offline", "", "") HOST("2", "online", "", ""));
	char *xml VRMS_CLEANUP(vrms_freep) = vrms_cib_site_standby_xml(cib, false);

	ck_assert_str_eq(xml,
			 "<status><node_state id=\"2\"><transient_attributes id=\"2\">"
			 "<instance_attributes id=\"vrms-site-off-2\">"
			 "<nvpair id=\"vrms-site-off-2-standby\" name=\"standby\" value=\"on\"/>"
			 "</instance_attributes></transient_attributes></node_state></status>");
}
END_TEST

#define LOST_WITH(sets, runs)                                                      \
	"<node_state id='1' uname='h1' in_ccm='false' crmd='offline' join='down' " \
	"expected='member'><transient_attributes>" sets                            \
	"</transient_attributes><lrm><lrm_resources>" runs "</lrm_resources></lrm></node_state>"
#define LOST(sets) LOST_WITH(sets, "")
#define MAINTENANCE                                                                         \
	"<instance_attributes id='vrms-site-off-1'><nvpair name='maintenance' value='on'/>" \
	"</instance_attributes>"

START_TEST(a_lost_host_is_in_maintenance_until_it_returns)
{
	static const struct {
		const char *status, *attribute;
		bool is_written;
	} rows[] = {
	    {LOST("") HOST("2", "online", OURS, ""), "maintenance", false},
	    {LOST(OURS) HOST("2", "online", OURS, ""), "maintenance", false},
	    {LOST(MAINTENANCE) HOST("2", "online", OURS, ""), "maintenance", true},
	    {HOST("1", "online", MAINTENANCE, "") HOST("2", "online", OURS, ""), "standby", false},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) =
		    read_cib("", "", rows[i].status);
		char *xml VRMS_CLEANUP(vrms_freep) = vrms_cib_site_standby_xml(cib, false);
		char pair[128];

		snprintf(pair, sizeof(pair), "id=\"vrms-site-off-1-standby\" name=\"%s\"",
			 rows[i].attribute);
		ck_assert_msg(strstr(xml, pair) != NULL, "row %zu: %s", i, xml);
		ck_assert_msg(vrms_cib_site_is_written(cib) == rows[i].is_written, "row %zu", i);
	}
}
END_TEST

#define DEVICE "<primitive id='f' class='stonith' type='fence_ipmilan'/>"

START_TEST(a_resource_that_has_left_a_lost_host_is_not_waited_for)
{
	static const struct {
		const char *properties, *resources, *lost;
		int host;
	} rows[] = {
	    {"", DEVICE, LOST_WITH(MAINTENANCE, RUNS("f")), VRMS_CIB_NONE},
	    {"", DEVICE, LOST(MAINTENANCE), 1},
	    {"", DEVICE, LOST_WITH("", RUNS("f")), 1},
	    {"", "<clone id='c'>" DEVICE "</clone>", LOST_WITH(MAINTENANCE, RUNS("f")), 1},
	    {"<nvpair name='stonith-enabled' value='false'/>", DEVICE,
	     LOST_WITH(MAINTENANCE, RUNS("f")), 1},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		char status[2048];

		snprintf(status, sizeof(status), "%s" HOST("2", "online", OURS, RUNS("f")),
			 rows[i].lost);
		struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) =
		    read_cib(rows[i].properties, rows[i].resources, status);

		ck_assert_msg(vrms_cib_site_pending_host(cib, vrms_cib_find_resource(cib, "f")) ==
				  rows[i].host,
			      "row %zu", i);
	}
}
END_TEST

START_TEST(a_fence_holds_the_hosts_only_when_all_resources_have_stopped)
{
	static const struct {
		const char *status;
		int hosts;
	} rows[] = {
	    {LOST_WITH(MAINTENANCE, RUNS("a")) HOST("2", "online", OURS, ""), 1},
	    {LOST(MAINTENANCE) HOST("2", "online", OURS, RUNS("a")), 0},
	    {HOST("1", "offline", "", "") HOST("2", "online", OURS, ""), 0},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) =
		    read_cib("", SEPARATE, rows[i].status);

		ck_assert_msg(vrms_cib_site_held_by_fence(cib) == rows[i].hosts, "row %zu", i);
	}
}
END_TEST

#define CONNECTION "<primitive id='r' class='ocf' provider='pacemaker' type='remote'/>"
#define REMOTE(runs)                                                                              \
	"<node_state id='r' uname='r' remote_node='true' in_ccm='true'><lrm><lrm_resources>" runs \
	"</lrm_resources></lrm></node_state>"

START_TEST(a_remote_host_shares_the_limit_of_actions_with_its_holder)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) =
	    read_cib("<nvpair name='node-action-limit' value='1'/>", SEPARATE CONNECTION,
		     HOST("1", "online", "", RUNS("a") RUNS("r")) HOST("2", "online", "", RUNS("b"))
			 REMOTE(RUNS("c")));

	ck_assert_int_eq(vrms_cib_site_stop_ms(cib, 1), 50000);
}
END_TEST

START_TEST(a_remote_host_does_not_count_among_the_hosts_that_a_fence_holds)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) =
	    read_cib("", CONNECTION,
		     LOST_WITH(MAINTENANCE, RUNS("r")) HOST("2", "online", OURS, "") REMOTE(""));

	ck_assert_int_eq(vrms_cib_site_held_by_fence(cib), 1);
}
END_TEST

UNIT_MAIN("cib_site", the_time_follows_the_start_order_and_the_limit_of_actions,
	  the_site_goes_off_only_when_every_online_host_has_this_standby,
	  a_vm_in_a_hold_is_waited_for_and_an_unmanaged_one_is_not, an_offline_host_gets_no_standby,
	  a_lost_host_is_in_maintenance_until_it_returns,
	  a_resource_that_has_left_a_lost_host_is_not_waited_for,
	  a_fence_holds_the_hosts_only_when_all_resources_have_stopped,
	  a_remote_host_shares_the_limit_of_actions_with_its_holder,
	  a_remote_host_does_not_count_among_the_hosts_that_a_fence_holds)
