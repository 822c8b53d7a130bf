/* What the CIB and the host say about fencing: settings against it, times, rank, the watchdog.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "quorum/fencing/fence_advice.h"

#include <errno.h>
#include <linux/ethtool.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

#include "common/child.h"
#include "quorum/fencing/guest_nets.h"
#include "quorum/fencing/host_policy.h"
#include "quorum/fencing/topology.h"
#include "quorum/core/totem_lines.h"
#include "quorum/core/watchdog.h"
#include "tests/unit/unit.h"

#define PAIR(name, value) "<nvpair id='" name "' name='" name "' value='" value "'/>"
#define DEVICE(id, type, params)                                                       \
	"<primitive id='" id "' class='stonith' type='" type "'><instance_attributes " \
	"id='" id "-p'>" params "</instance_attributes></primitive>"
#define VERDICT(timeout)      DEVICE("v", "fence_vrms_verdict", PAIR("pcmk_off_timeout", timeout))
#define POWER(params)         DEVICE("p", "fence_ipmilan", PAIR("pcmk_off_timeout", "20s") params)
#define LEVEL(index, devices) "<fencing-level target='a' index='" index "' devices='" devices "'/>"
#define TIE                   "<rsc_colocation id='c' rsc='v' with-rsc='p' score='INFINITY'/>"

struct cluster {
	const char *properties, *resources, *constraints, *levels;
	struct vrms_fence_ring ring;
};

static const struct cluster good = {
    "", VERDICT("112s") POWER(""), TIE, LEVEL("1", "v,p"), {true, true}};

static const struct vrms_cib *cib_of(const struct cluster *cluster)
{
	static struct vrms_cib *cib;
	char text[4096];

	snprintf(text, sizeof(text),
		 "<cib><configuration><crm_config><cluster_property_set id='o'>%s"
		 "</cluster_property_set></crm_config><nodes><node id='1' uname='a'/>"
		 "<node id='2' uname='b'/></nodes><resources>%s</resources><constraints>%s"
		 "</constraints><fencing-topology>%s</fencing-topology></configuration></cib>",
		 cluster->properties, cluster->resources, cluster->constraints, cluster->levels);
	vrms_cib_free(cib);
	ck_assert_int_eq(vrms_cib_read(text, strlen(text), "cib", &cib, NULL), 0);
	return cib;
}

static void take(void *ids, const struct vrms_fence_advice *advice)
{
	ck_assert_str_ne(advice->fix, "");
	strcat(strcat(ids, advice->id + strlen("fence.")), " ");
}

static void finds(const struct cluster *cluster, const char *expected)
{
	char ids[512] = "";

	vrms_fence_advise(cib_of(cluster), &cluster->ring, take, ids);
	ck_assert_str_eq(ids, expected);
}

START_TEST(clones_and_loose_devices_are_named)
{
	struct cluster cluster = good;

	cluster.ring.is_pair = false;
	finds(&cluster, "");
	cluster.constraints = "";
	finds(&cluster, "untied ");
	cluster.resources =
	    "<clone id='vs'>" VERDICT("60s") "</clone><clone id='ps'>" POWER("") "</clone>";
	finds(&cluster, "cloned cloned ");
}
END_TEST

START_TEST(what_runs_against_the_claim_is_named)
{
	struct cluster cluster = good;

	finds(&cluster, "");
	cluster.properties = PAIR("priority-fencing-delay", "15");
	cluster.resources = VERDICT("112s") POWER(PAIR("pcmk_delay_base", "a:0s;b:5s"));
	cluster.levels = LEVEL("1", "v,p") LEVEL("2", "p") LEVEL("3", "v,p");
	cluster.ring.waits_for_all = false;
	finds(&cluster, "pair.delay pair.level shared pair.priority pair.timeout pair.wait ");
}
END_TEST

START_TEST(waits_fit_into_the_time_out_that_is_set)
{
	struct cluster cluster = good;

	cluster.resources = VERDICT("60s") POWER("");
	struct vrms_topology_times times = vrms_topology_times(cib_of(&cluster));

	ck_assert_int_eq(times.order_ms, 25000);
	ck_assert_int_eq(times.wait_ms, 12000);
	ck_assert_int_eq(times.timeout_ms, 112000);
}
END_TEST

START_TEST(a_watchdog_needs_room_for_the_longest_token)
{
	struct cluster cluster = good;
	struct vrms_watchdog three = {.sbd_ms = 5000, .detection_ms = 8030, .floor_ms = 200};
	static const char *const waits[] = {PAIR("stonith-watchdog-timeout", "10s"),
					    PAIR("stonith-watchdog-timeout", "-1"),
					    PAIR("stonith-watchdog-timeout", "19"),
					    PAIR("stonith-watchdog-timeout", "0"), ""};

	ck_assert_int_eq(vrms_watchdog_needed_ms(&three), 18630);
	for (size_t i = 0; i < VRMS_COUNT_OF(waits); i++) {
		cluster.properties = waits[i];
		three.wait_ms = vrms_host_policy_read(cib_of(&cluster), "").watchdog_ms;
		ck_assert_int_eq(vrms_watchdog_leaves_room(&three), i >= 2);
	}
	three.wait_ms = 18630;
	ck_assert(vrms_watchdog_leaves_room(&three));
	three.wait_ms = -1;
	three.sbd_ms = 13630;
	ck_assert(vrms_watchdog_leaves_room(&three));
}
END_TEST

START_TEST(the_advice_on_a_watchdog_has_a_token_of_a_second_at_least)
{
	const struct vrms_watchdog three = {.sbd_ms = 5000, .detection_ms = 8030, .floor_ms = 200};
	char text[300];

	vrms_watchdog_advise(&three, 200, text, sizeof(text));
	ck_assert_ptr_nonnull(strstr(text, "token: 1000 "));
	ck_assert_ptr_nonnull(strstr(text, "suicide and stonith-watchdog-timeout=8s"));
	ck_assert_ptr_nonnull(strstr(text, "from stonith-watchdog-timeout=19s"));
	vrms_watchdog_advise(&three, 6000, text, sizeof(text));
	ck_assert_ptr_nonnull(strstr(text, "token: 6000 "));
	ck_assert_ptr_nonnull(strstr(text, "suicide and stonith-watchdog-timeout=9s"));
}
END_TEST

static void shell(const char *script, const char *folder)
{
	const struct vrms_child_spec spec = {.argv = (const char *const[]){"sh", "-ec", script,
									   folder, NULL},
					     .timeout_ms = 20000};

	ck_assert_int_eq(vrms_child_check(&spec, NULL), 0);
}

START_TEST(a_guests_tap_is_no_uplink)
{
	char folder[] = "nets.XXXXXX";

	ck_assert_ptr_nonnull(mkdtemp(folder));
	shell("cd $0; mkdir -p cut/brif/eth0 cut/brif/tap well/brif/eth1 inner/brif/tap eth0 eth1 "
	      "tap;"
	      "for i in *; do echo 1 >$i/carrier; done; echo 0 >eth0/carrier; : >tap/tun_flags",
	      folder);
	uint32_t of_all = vrms_guest_nets_count_down(folder, NULL);
	uint32_t of_named = vrms_guest_nets_count_down(folder, "well, eth1 cut absent");

	shell("rm -r $0", folder);
	ck_assert_uint_eq(of_all, 1);
	ck_assert_uint_eq(of_named, 2);
	ck_assert_int_eq(vrms_guest_nets_check("127.0.0.1, ::1", NULL), 0);
	ck_assert_int_eq(vrms_guest_nets_check("router", NULL), -EINVAL);
}
END_TEST

/* This replaces the call of the C library.  Each interface has the name of its driver. */
int ioctl(int fd, unsigned long code, ...)
{
	va_list arguments;

	va_start(arguments, code);
	const struct ifreq *request = va_arg(arguments, struct ifreq *);
	struct ethtool_drvinfo *info = (void *)request->ifr_data;

	va_end(arguments);
	ck_assert_int_ge(fd, 0);
	ck_assert_uint_eq(info->cmd, ETHTOOL_GDRVINFO);
	strcpy(info->driver, request->ifr_name);
	return 0;
}

START_TEST(a_bridge_of_open_vswitch_works_while_its_interface_is_down)
{
	ck_assert(vrms_guest_nets_read("/nonexistent", "openvswitch").is_up);
	ck_assert(!vrms_guest_nets_read("/nonexistent", "e1000").is_up);
}
END_TEST

START_TEST(the_times_of_the_slowest_host_count)
{
	struct cluster cluster = good;

	cluster.resources = VERDICT(
	    "112s") "<primitive id='p' class='stonith' type='fence_apc'>"
		    "<instance_attributes id='on-b' score='9'><rule id='r' score='1'>"
		    "<expression id='e' attribute='#uname' operation='eq' value='b'/></rule>" PAIR(
			"pcmk_off_timeout", "90s")
			PAIR("pcmk_delay_base",
			     "a:3s") "</instance_attributes>"
				     "<instance_attributes id='usual'>" PAIR(
					 "pcmk_off_timeout",
					 "20s") "</instance_attributes></primitive>";
	ck_assert_int_eq(vrms_topology_times(cib_of(&cluster)).order_ms, 90000 + 3000 + 5000);
}
END_TEST

START_TEST(only_the_line_that_limits_the_token_is_remarked_on)
{
	struct vrms_totem_lines lines = {.retransmits = 4, .hold_ms = 80};
	char remarks[VRMS_TOTEM_REMARKS_MAX][VRMS_TOTEM_REMARK_BYTES];

	ck_assert_uint_eq(vrms_totem_lines_remark(&lines, remarks), 1);
	ck_assert_ptr_nonnull(
	    strstr(remarks[0], "totem.hold in corosync.conf allows no token below 400 ms"));
	lines.reload_pongs = 5;
	lines.hold_ms = 0;
	ck_assert_uint_eq(vrms_totem_lines_remark(&lines, remarks), 1);
	ck_assert_ptr_nonnull(strstr(remarks[0], "refuses a reload"));
	ck_assert_ptr_nonnull(strstr(remarks[0], "below 1000 ms"));
}
END_TEST

UNIT_MAIN("quorum_fence_advice", the_times_of_the_slowest_host_count,
	  clones_and_loose_devices_are_named, what_runs_against_the_claim_is_named,
	  waits_fit_into_the_time_out_that_is_set, a_watchdog_needs_room_for_the_longest_token,
	  the_advice_on_a_watchdog_has_a_token_of_a_second_at_least, a_guests_tap_is_no_uplink,
	  a_bridge_of_open_vswitch_works_while_its_interface_is_down,
	  only_the_line_that_limits_the_token_is_remarked_on)
