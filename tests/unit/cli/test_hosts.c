/* The changes to corosync.conf and to the CIB for a host that joins or leaves.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>

#include "cli/hosts/cib_levels.h"
#include "cli/hosts/cib_remote.h"
#include "cli/hosts/ring_conf.h"
#include "cluster/devices.h"
#include "common/alloc.h"
#include "tests/unit/unit.h"

#define NODE(name, id) "  node {\n    name: " name "\n    nodeid: " id "\n  }\n"
#define CONF(version, quorum, nodes)                                                          \
	"# ours\ntotem {\n  config_version: " version "\n}\nquorum {\n  provider: v\n" quorum \
	"}\nnodelist {\n" nodes "}\n"
#define TWO   NODE("a", "1") NODE("b", "2")
#define THREE TWO NODE("c", "3")

static json_t *parse(const char *text)
{
	json_t *conf = NULL;

	ck_assert_int_eq(vrms_ring_conf_parse(text, &conf, NULL), 0);
	return conf;
}

START_TEST(votes_two_node_and_the_version_follow_the_node_list)
{
	json_auto_t *three = parse(CONF("7", "  expected_votes: 3\n", THREE));
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_ring_conf_remove(three, vrms_ring_conf_find(three, "C"), true);
	char *unfenced VRMS_CLEANUP(vrms_freep) =
	    vrms_ring_conf_remove(three, vrms_ring_conf_find(three, "C"), false);

	ck_assert_str_eq(unfenced, CONF("8", "  expected_votes: 2\n", TWO));
	ck_assert_str_eq(text, CONF("8", "  two_node: 1\n  expected_votes: 2\n", TWO));
	json_auto_t *two = parse(text), *node = json_pack("{ssss}", "name", "c", "nodeid", "3");
	char *again VRMS_CLEANUP(vrms_freep) = vrms_ring_conf_add(two, node);

	ck_assert_str_eq(again, CONF("9", "  expected_votes: 3\n", THREE));
	ck_assert(vrms_ring_conf_has_quorum(two, 1) && vrms_ring_conf_has_quorum(three, 2));
	ck_assert(!vrms_ring_conf_has_quorum(three, 1));
}
END_TEST

START_TEST(a_quorum_device_excludes_two_node_and_a_broken_file_is_refused)
{
	json_auto_t *three = parse(CONF("1", "device {\nmodel: net\n}\n", THREE));
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_ring_conf_remove(three, vrms_ring_conf_find(three, "a"), true);
	json_t *conf = NULL;

	ck_assert_ptr_null(strstr(text, "two_node"));
	ck_assert_int_eq(vrms_ring_conf_parse("totem {\n", &conf, NULL), -EINVAL);
	ck_assert_int_eq(vrms_ring_conf_parse("}\n", &conf, NULL), -EINVAL);
	ck_assert_int_eq(vrms_ring_conf_parse("nodelist { node {\n}\n}\n", &conf, NULL), -EINVAL);
	ck_assert_int_eq(vrms_ring_conf_parse("totem {\n{\n}\n}\n", &conf, NULL), -EINVAL);
}
END_TEST

START_TEST(no_name_in_the_file_misleads_an_edit)
{
	json_auto_t *conf = parse("totem {\nconfig_version {\n}\n}\n"
				  "nodelist {\nnode {\nname: a\nfirst: 1\n}\n}\n");
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_ring_conf_remove(conf, vrms_ring_conf_find(conf, "a"), true);
	json_t *dotted = NULL;

	ck_assert_str_eq(text, "totem {\nconfig_version {\n}\n}\nnodelist {\n}\n");
	ck_assert_int_eq(vrms_ring_conf_parse("nodelist.node {\n}\n}\n", &dotted, NULL), -EINVAL);
}
END_TEST

START_TEST(a_new_file_has_two_node_only_for_two_hosts_and_can_be_extended)
{
	json_auto_t *nodes = json_pack("[{ss}{ss}]", "name", "a", "name", "b");
	char *pair VRMS_CLEANUP(vrms_freep) = vrms_ring_conf_new("vms", 0, nodes, NULL);
	json_auto_t *two = parse(pair), *foreign = parse(CONF("1", "", TWO)), *empty = parse("");

	ck_assert_str_eq(vrms_field_text(two, "quorum.two_node"), "1");
	ck_assert_str_eq(vrms_field_text(two, "totem.crypto_cipher"), "aes256");
	ck_assert(!vrms_field_has(two, "totem.token") && vrms_ring_conf_is_generated(two));
	ck_assert(!vrms_ring_conf_is_generated(foreign) && !vrms_ring_conf_is_generated(empty));

	json_array_append_new(nodes, json_pack("{ss}", "name", "c"));
	char *three VRMS_CLEANUP(vrms_freep) = vrms_ring_conf_new("vms", 0, nodes, NULL);
	char *extended VRMS_CLEANUP(vrms_freep) = vrms_ring_conf_add(two, json_array_get(nodes, 2));

	ck_assert_ptr_null(strstr(three, "two_node"));
	ck_assert_str_eq(extended, three);
}
END_TEST

#define TIE           "auto_tie_breaker: 1\nlast_man_standing: 1\n"
#define WAIT          "wait_for_all: 1\n"
#define QDEVICE(keys) "device {\nmodel: net\n" keys "}\n"

START_TEST(votes_with_which_corosync_does_not_start_are_refused)
{
	static const struct {
		const char *text;
		int rc;
	} rows[] = {
	    {CONF("1", TIE, THREE), -EINVAL},
	    {CONF("1", TIE, TWO), 0},
	    {CONF("1", TIE WAIT, THREE), 0},
	    {CONF("1", "auto_tie_breaker: 1\n", THREE), 0},
	    {CONF("1", "expected_votes: 2\n" QDEVICE("votes: 1\n"), NODE("a", "1")), -EINVAL},
	    {CONF("1", "expected_votes: 3\n" QDEVICE("votes: 1\n"), TWO), 0},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		ck_assert_msg(vrms_ring_conf_check(rows[i].text, NULL) == rows[i].rc, "row %zu", i);
	}
}
END_TEST

static bool starts_alone(const char *text)
{
	json_auto_t *conf = parse(text);

	return vrms_ring_conf_starts_alone(conf, vrms_ring_conf_find(conf, "a"));
}

START_TEST(a_quorum_device_can_give_quorum_to_a_host_that_boots_alone)
{
	ck_assert(starts_alone(CONF("1", QDEVICE("votes: 1\n"), TWO)));
	ck_assert(starts_alone(CONF("1", QDEVICE("net {\nalgorithm: lms\n}\n"), THREE)));
	ck_assert(!starts_alone(CONF("1", QDEVICE("votes: 1\n"), THREE)));
	ck_assert(starts_alone(CONF("1", WAIT QDEVICE("votes: 1\n"), TWO)));
	ck_assert(!starts_alone(CONF("1", WAIT "expected_votes: 3\n" QDEVICE("votes: 1\n"), TWO)));
	ck_assert(!starts_alone(CONF("1", WAIT QDEVICE("net {\nalgorithm: lms\n}\n"), TWO)));
	ck_assert(!starts_alone(CONF("1", "two_node: 1\n", TWO)));
	ck_assert(starts_alone(CONF("1", "two_node: 1\nwait_for_all: 0\n", TWO)));
}
END_TEST

START_TEST(only_two_hosts_with_a_quorum_device_wait_for_all)
{
	static const char *const steps[][3] = {{"c", "4", ""},
					       {"c", "3", "1"},
					       {"b", "", ""},
					       {"b", "3", "1"}};
	json_auto_t *nodes = json_pack("[{ss}{ss}]", "name", "a", "name", "b");
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_ring_conf_new("vms", 0, nodes, &(struct vrms_ring_device){"192.0.2.9", true});

	ck_assert(!starts_alone(text));
	for (size_t i = 0; i < VRMS_COUNT_OF(steps); i++) {
		json_auto_t *before = parse(text), *node = json_pack("{ss}", "name", steps[i][0]);
		const json_t *known = vrms_ring_conf_find(before, steps[i][0]);

		ck_assert(!vrms_field_has(before, "quorum.two_node"));
		free(text);
		text = known != NULL ? vrms_ring_conf_remove(before, known, true)
				     : vrms_ring_conf_add(before, node);
		json_auto_t *after = parse(text);

		ck_assert_int_eq(vrms_ring_conf_check(text, NULL), 0);
		ck_assert_str_eq(vrms_field_text(after, "quorum.expected_votes"), steps[i][1]);
		ck_assert_str_eq(vrms_field_text(after, "quorum.wait_for_all"), steps[i][2]);
	}
}
END_TEST

START_TEST(each_link_has_its_own_port)
{
	json_auto_t *conf = parse("totem {\ninterface {\nmcastport: 7000\nlinknumber: 1\n}\n"
				  "interface {\nlinknumber: 2\n}\n}\n");

	ck_assert_int_eq(vrms_ring_conf_port(conf, 0), 5405);
	ck_assert_int_eq(vrms_ring_conf_port(conf, 1), 7000);
	ck_assert_int_eq(vrms_ring_conf_port(conf, 2), 5407);
}
END_TEST

#define DEVICE(id, name, value)                                                              \
	"<primitive id='" id "' class='stonith' type='fence_x'><instance_attributes id='" id \
	"-p'><nvpair id='" id "-n' name='" name "' value='" value                            \
	"'/></instance_attributes></primitive>"
#define LEVEL(id, host, index, devices) \
	"<fencing-level id='" id "' target='" host "' index='" index "' devices='" devices "'/>"
#define NOT(id, host) "<expression id='" id "' attribute='#uname' operation='ne' value='" host "'/>"
#define ONLY(tests)                                                              \
	"<rsc_location id='only' rsc='vm'><rule id='r' score='-INFINITY'>" tests \
	"</rule></rsc_location>"
#define CIB(resources, constraints, rest)                                                   \
	"<cib epoch='1'><configuration><nodes><node id='1' uname='n1'/><node id='2' "       \
	"uname='n2'/></nodes><resources>" resources "</resources><constraints>" constraints \
	"</constraints>" rest "</configuration><status/></cib>"

/* Returns the editor's result.  The caller frees the text, which is NULL without a change. */
static int edit(vrms_host_editor *editor, const char *name, const char *before, char **ret_after)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	json_auto_t *changes = json_array();

	ck_assert_int_eq(vrms_cib_read(before, strlen(before), "CIB", &cib, NULL), 0);
	struct vrms_host_edit host = {.cib = cib, .host = name, .id = name + 1, .changes = changes};

	if (name[0] == 'r') {
		host.is_remote = true;
		host.id = host.address = name;
	}
	ck_assert_int_eq(vrms_cib_edit_open(&host.edit, before, NULL), 0);
	int rc = editor(&host, NULL);

	ck_assert_int_eq(vrms_cib_edit_text(&host.edit, ret_after, NULL), 0);
	vrms_cib_edit_done(&host.edit);
	return rc;
}

#define HAS(text, part) ck_assert_msg(strstr(text, part) != NULL, "no %s in %s", part, text)

START_TEST(a_removed_host_takes_its_own_device_and_all_references_with_it)
{
	static const char before[] =
	    CIB(DEVICE("own", "pcmk_host_list", "N3")
		    DEVICE("pdu", "pcmk_host_map", "n1:a\\ n3:x;n3:3 n33:4"),
		"<rsc_order id='gone1' first='own' then='pdu'/>"
		"<rsc_location id='gone2' rsc='vm' node='n3' score='1'/>" ONLY(
		    NOT("e1", "n1") NOT("gone3", "n3")),
		"<fencing-topology>" LEVEL(
		    "gone4", "n3", "1",
		    "own") "</fencing-topology>"
			   "<tags><tag id='gone5'><obj_ref id='gone2'/></tag></tags>");
	char *after VRMS_CLEANUP(vrms_freep) = NULL, *again = NULL;

	ck_assert_int_eq(edit(vrms_cib_hosts_remove, "n3", before, &after), 0);
	ck_assert_msg(strstr(after, "gone") == NULL && strstr(after, "own") == NULL, "%s", after);
	HAS(after, "value=\"n1:a\\ n3:x;n33:4\"");
	HAS(after, "id=\"e1\"");
	ck_assert_int_eq(edit(vrms_cib_hosts_remove, "n3", after, &again), 0);
	ck_assert_ptr_null(again);
	ck_assert_int_eq(edit(vrms_cib_hosts_remove, "n2", CIB("", ONLY(NOT("e", "n2")), ""),
			      &again),
			 -EBUSY);
}
END_TEST

#define EXCLUSIVE(host)                                                               \
	"<rsc_location id='on-" host "' rsc='vm' node='" host "' score='0' resource-" \
	"discovery='exclusive'/>"

START_TEST(the_last_exclusive_constraint_of_a_resource_is_not_deleted)
{
	char *after VRMS_CLEANUP(vrms_freep) = NULL, *again = NULL;

	ck_assert_int_eq(edit(vrms_cib_hosts_remove, "n2",
			      CIB("", EXCLUSIVE("n1") EXCLUSIVE("n2"), ""), &after),
			 0);
	ck_assert_int_eq(edit(vrms_cib_hosts_remove, "n1", after, &again), -EBUSY);
}
END_TEST

START_TEST(a_new_host_gets_the_shared_devices_and_its_own_in_the_same_levels)
{
	static const char before[] =
	    CIB(DEVICE("own", "pcmk_host_list", "n1") DEVICE("all", "pcmk_host_list", "n1,n2")
		    DEVICE("fence-ipmi-n3", "pcmk_host_list", "n3"),
		"",
		"<fencing-topology>" LEVEL("l1", "n1", "1", "own")
		    LEVEL("l2", "n1", "2", "all") "</fencing-topology>");
	char *after VRMS_CLEANUP(vrms_freep) = NULL, *ready VRMS_CLEANUP(vrms_freep) = NULL,
		    *again = NULL;

	ck_assert_int_eq(edit(vrms_cib_hosts_add, "n3", before, &after), 0);
	HAS(after, "value=\"n1\"");
	HAS(after, "value=\"n1,n2 n3\"");
	HAS(after, "target=\"n3\" index=\"2\" devices=\"all\"");
	HAS(after, "target=\"n3\" index=\"1\" devices=\"fence-ipmi-n3\"");
	HAS(after, "name=\"standby\" value=\"on\"");
	ck_assert_ptr_null(strstr(after, "target=\"n3\" index=\"3\""));
	ck_assert_int_eq(edit(vrms_cib_hosts_add, "n3", after, &again), 0);
	ck_assert_ptr_null(again);
	ck_assert_int_eq(edit(vrms_cib_hosts_admit, "n3", after, &ready), 0);
	ck_assert_ptr_null(strstr(ready, "standby"));
}
END_TEST

#define OWN(id, host) DEVICE(id, "pcmk_host_list", host)
#define LEVEL_OF_N1(devices) \
	"<fencing-topology>" LEVEL("l1", "n1", "1", devices) "</fencing-topology>"

START_TEST(the_controller_of_a_new_host_is_limited_where_a_last_level_follows)
{
	static const char *const texts[] = {CIB(OWN("fence-ipmi-n3", "n3") OWN("pdu", "n1,n2"), "",
						LEVEL_OF_N1("pdu")),
					    CIB(OWN("fence-ipmi-n3", "n3")
						    OWN("fence-sbd", "n1,n2"),
						"", LEVEL_OF_N1("fence-sbd"))};

	for (size_t i = 0; i < VRMS_COUNT_OF(texts); i++) {
		char *after VRMS_CLEANUP(vrms_freep) = NULL;

		ck_assert_int_eq(edit(vrms_cib_hosts_add, "n3", texts[i], &after), 0);
		ck_assert_int_eq(strstr(after, "\"pcmk_off_timeout\" value=\"20s\"") != NULL,
				 i == 1);
	}
}
END_TEST

START_TEST(one_device_never_stands_for_two_power_supplies)
{
	static const char *const texts[] = {
	    CIB(OWN("a1", "n1") OWN("b1", "n1") OWN("a3", "n3"), "", LEVEL_OF_N1("a1,b1")),
	    CIB(OWN("a1", "n1") OWN("a3", "n3") OWN("b3", "n3"), "", LEVEL_OF_N1("a1")),
	    CIB(OWN("a1", "n1") OWN("a3", "n3"), "", LEVEL_OF_N1("a1"))};

	for (size_t i = 0; i < VRMS_COUNT_OF(texts); i++) {
		char *after VRMS_CLEANUP(vrms_freep) = NULL;

		ck_assert_int_eq(edit(vrms_cib_hosts_add, "n3", texts[i], &after), 0);
		ck_assert_int_eq(strstr(after, "target=\"n3\"") != NULL, i == 2);
	}
}
END_TEST

#define LAST_LEVEL(index) \
	CIB("", "", "<fencing-topology>" LEVEL("l1", "n1", index, "pdu") "</fencing-topology>")

static int append_san(struct vrms_host_edit *host, struct vrms_error *error)
{
	return vrms_cib_levels_append(host, "san", NULL, error);
}

START_TEST(a_new_device_gets_no_level_that_pacemaker_ignores)
{
	char *after VRMS_CLEANUP(vrms_freep) = NULL, *refused = NULL;

	ck_assert_int_eq(edit(append_san, "n1", LAST_LEVEL("8"), &after), 0);
	HAS(after, "target=\"n1\" index=\"9\" devices=\"san\"");
	ck_assert_int_eq(edit(append_san, "n1", LAST_LEVEL("9"), &refused), -ERANGE);
}
END_TEST

START_TEST(only_a_host_that_is_expected_to_be_down_counts_as_down)
{
	static const char text[] =
	    "<cib><configuration><nodes><node id='1' uname='fenced'/><node id='2' uname='lost'/>"
	    "<node id='3' uname='unseen'/></nodes></configuration><status>"
	    "<node_state id='1' uname='fenced' in_ccm='false' expected='down'/>"
	    "<node_state id='2' uname='lost' in_ccm='false' expected='member'/></status></cib>";
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	ck_assert_int_eq(vrms_cib_read(text, strlen(text), "CIB", &cib, NULL), 0);
	ck_assert_int_eq(vrms_cib_hosts_check_down(cib, 0, NULL), 0);
	ck_assert_int_eq(vrms_cib_hosts_check_down(cib, 1, NULL), -EBUSY);
	ck_assert_int_eq(vrms_cib_hosts_check_down(cib, 2, NULL), -EBUSY);
}
END_TEST

#define PROPERTY(name, value)                                                                    \
	"<crm_config><cluster_property_set id='o'><nvpair id='o1' name='" name "' value='" value \
	"'/></cluster_property_set></crm_config>"
#define SBD "<primitive id='sbd' class='stonith' type='fence_sbd'/>"

START_TEST(a_pair_needs_fence_devices_and_a_watchdog_is_none)
{
	static const struct {
		const char *text;
		bool may_pair, is_diskless;
	} rows[] = {
	    {CIB(DEVICE("d", "pcmk_host_list", "n1 n2"), "", ""), true, false},
	    {CIB(DEVICE("d", "pcmk_host_list", "n2"), "", ""), false, false},
	    {CIB(SBD, "", PROPERTY("stonith-enabled", "false")), false, false},
	    {CIB(SBD, "", PROPERTY("have-watchdog", "true")), true, false},
	    {CIB("", "", PROPERTY("have-watchdog", "true")), false, true},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
		const char *text = rows[i].text;

		ck_assert_int_eq(vrms_cib_read(text, strlen(text), "CIB", &cib, NULL), 0);
		ck_assert_msg(vrms_cib_hosts_may_pair(cib, -1) == rows[i].may_pair, "row %zu", i);
		ck_assert_msg(vrms_devices_has_diskless_sbd(cib) == rows[i].is_diskless, "row %zu",
			      i);
	}
}
END_TEST

START_TEST(a_host_name_selects_the_entry_that_corosync_would_take)
{
	static const char *const rows[][2] = {
	    {"kvm.west", "kvm.west"}, {"kvm.west.example", "kvm.west"}, {"kvm", "kvm.east"},
	    {"a.example", "a"},       {"a.b.example", "a.b"},           {"ab", ""}};
	json_auto_t *conf = parse(CONF("1", "",
				       NODE("kvm.east", "1") NODE("kvm.west", "2") NODE("a.b", "3")
					   NODE("a", "4")));

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		const json_t *node =
		    vrms_ring_conf_find_local(json_object_get(conf, "nodes"), rows[i][0]);

		ck_assert_str_eq(vrms_field_text(node, "name"), rows[i][1]);
	}
}
END_TEST

START_TEST(a_remote_host_is_added_stopped_and_removed_without_a_trace)
{
	static const char before[] = CIB(DEVICE("rack", "pcmk_host_list", "n1 n2 n3"), "",
					 PROPERTY("symmetric-cluster", "false"));
	char *added VRMS_CLEANUP(vrms_freep) = NULL, *started VRMS_CLEANUP(vrms_freep) = NULL;
	char *removed VRMS_CLEANUP(vrms_freep) = NULL, *again = NULL;

	ck_assert_int_eq(edit(vrms_cib_remote_add, "rack", before, &again), -EEXIST);
	ck_assert_int_eq(edit(vrms_cib_remote_add, "r4", before, &added), 0);
	HAS(added, "name=\"target-role\" value=\"Stopped\"");
	HAS(added, "name=\"reconnect_interval\" value=\"10min\"");
	HAS(added, "name=\"requires\" value=\"fencing\"");
	HAS(added, "name=\"allow-unhealthy-nodes\" value=\"true\"");
	HAS(added, "name=\"load-threshold\" value=\"10000%\"");
	HAS(added, "name=\"concurrent-fencing\" value=\"true\"");
	HAS(added, "name=\"standby\" value=\"on\"");
	HAS(added, "<node_state id=\"r4\"");
	HAS(added, "value=\"n1 n2 n3 r4\"");
	HAS(added, "rsc=\"r4\"");
	ck_assert_int_eq(edit(vrms_cib_remote_add, "r4", added, &again), 0);
	ck_assert_ptr_null(again);
	ck_assert_int_eq(edit(vrms_cib_remote_connect, "r4", added, &started), 0);
	ck_assert_ptr_null(strstr(started, "Stopped"));
	ck_assert_int_eq(edit(vrms_cib_hosts_remove, "r4", started, &removed), 0);
	ck_assert_msg(strstr(removed, "r4") > strstr(removed, "<status"), "%s", removed);
}
END_TEST

START_TEST(an_unseen_remote_host_is_not_down_and_leaves_no_history_on_an_offline_host)
{
	static const char text[] =
	    "<cib epoch='1'><configuration><nodes><node id='1' uname='n1'/></nodes><resources>"
	    "<primitive id='r4' class='ocf' provider='pacemaker' type='remote'/></resources>"
	    "</configuration><status><node_state id='1' uname='n1' in_ccm='false' crmd='offline'>"
	    "<lrm><lrm_resources><lrm_resource id='r4'/></lrm_resources></lrm></node_state>"
	    "</status></cib>";
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *after VRMS_CLEANUP(vrms_freep) = NULL;

	ck_assert_int_eq(vrms_cib_read(text, strlen(text), "CIB", &cib, NULL), 0);
	ck_assert_int_eq(vrms_cib_hosts_check_down(cib, vrms_cib_find_node(cib, "r4"), NULL),
			 -EBUSY);
	ck_assert_int_eq(edit(vrms_cib_hosts_remove, "r4", text, &after), 0);
	ck_assert_ptr_null(strstr(after, "r4"));
}
END_TEST

START_TEST(only_a_pacemaker_that_needs_and_knows_the_quorum_option_gets_it)
{
	static const char *const texts[] = {CIB("", "", PROPERTY("dc-version", "2.1.10-a")),
					    CIB("", "", PROPERTY("dc-version", "2.1.5-a")),
					    CIB("", "", PROPERTY("dc-version", "3.0.0-a")),
					    CIB("", "", PROPERTY("dc-version", "3.0.1-a"))};

	for (size_t i = 0; i < VRMS_COUNT_OF(texts); i++) {
		char *after VRMS_CLEANUP(vrms_freep) = NULL;

		ck_assert_int_eq(edit(vrms_cib_remote_add, "r4", texts[i], &after), 0);
		ck_assert_int_eq(strstr(after, "fence-remote-without-quorum") != NULL, i == 0);
	}
}
END_TEST

UNIT_MAIN("cli_hosts", a_host_name_selects_the_entry_that_corosync_would_take,
	  a_remote_host_is_added_stopped_and_removed_without_a_trace,
	  an_unseen_remote_host_is_not_down_and_leaves_no_history_on_an_offline_host,
	  only_a_pacemaker_that_needs_and_knows_the_quorum_option_gets_it,
	  a_new_device_gets_no_level_that_pacemaker_ignores,
	  only_a_host_that_is_expected_to_be_down_counts_as_down,
	  votes_two_node_and_the_version_follow_the_node_list,
	  a_quorum_device_excludes_two_node_and_a_broken_file_is_refused,
	  no_name_in_the_file_misleads_an_edit, one_device_never_stands_for_two_power_supplies,
	  only_two_hosts_with_a_quorum_device_wait_for_all, each_link_has_its_own_port,
	  a_new_file_has_two_node_only_for_two_hosts_and_can_be_extended,
	  votes_with_which_corosync_does_not_start_are_refused,
	  a_quorum_device_can_give_quorum_to_a_host_that_boots_alone,
	  a_pair_needs_fence_devices_and_a_watchdog_is_none,
	  a_removed_host_takes_its_own_device_and_all_references_with_it,
	  the_last_exclusive_constraint_of_a_resource_is_not_deleted,
	  the_controller_of_a_new_host_is_limited_where_a_last_level_follows,
	  a_new_host_gets_the_shared_devices_and_its_own_in_the_same_levels)
