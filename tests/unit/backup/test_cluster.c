/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/vm/cluster.h"
#include "backup/vm/cluster_config.h"
#include "common/file.h"
#include "tests/unit/unit.h"

static char config_path[64];

#define RUNS(id, operation)                                                              \
	"<lrm_resource id='" id "'><lrm_rsc_op id='" id "_last_0' operation='" operation \
	"' call-id='5' rc-code='0' op-status='0' interval='0'/></lrm_resource>"
#define STATE(id, runs)                                                         \
	"<node_state id='" id "' uname='n" id "' in_ccm='true' crmd='online' "  \
	"join='member' expected='member'><lrm id='" id "'><lrm_resources>" runs \
	"</lrm_resources></lrm></node_state>"

static const char cib_format[] =
    "<cib dc-uuid='2' have-quorum='1'><configuration><crm_config/>"
    "<nodes><node id='1' uname='n1'/><node id='2' uname='n2'/></nodes><resources>"
    "<template id='big' class='ocf' provider='vrms' type='VirtualMachine'/>"
    "<primitive id='web1' class='ocf' provider='heartbeat' type='VirtualDomain'>"
    "<instance_attributes id='web1-p'><nvpair id='web1-c' name='config' value='%s'/>"
    "</instance_attributes></primitive>"
    "<primitive id='db' class='ocf' provider='vrms' type='VirtualMachine'>"
    "<meta_attributes id='db-m'><nvpair id='db-m-i' name='is-managed' value='true'/>"
    "</meta_attributes></primitive>"
    "<primitive id='made' template='big'/>"
    "<group id='g'><primitive id='inner' class='ocf' provider='vrms' type='VirtualMachine'>"
    "<utilization id='inner-u'><nvpair id='inner-u-m' name='hv_memory' value='64'/></utilization>"
    "</primitive><primitive id='ip' class='ocf' provider='heartbeat' type='IPaddr2'/></group>"
    "</resources>"
    "<constraints>"
    "<rsc_location id='l1' rsc='inner' node='n1' score='5'/>"
    "<rsc_location id='l2' rsc='db' node='n1' score='5'/>"
    "<rsc_colocation id='c1' rsc='ip' with-rsc='inner' score='-5'/>"
    "<rsc_order id='o1'><resource_set id='o1-s'><resource_ref id='inner'/></resource_set>"
    "</rsc_order>"
    "</constraints></configuration><status>" STATE("1", RUNS("web1", "start"))
	STATE("2",
	      RUNS("made", "start") RUNS("inner", "start") RUNS("db", "stop")) "</status></cib>";

static struct vrms_cluster *cluster(const char *node)
{
	struct vrms_cluster *made = NULL;
	char cib[4096];
	struct vrms_error error = {0};

	snprintf(cib, sizeof(cib), cib_format, config_path);
	ck_assert_msg(vrms_cluster_parse(cib, node, &made, &error) == 0, "%s", error.text);
	return made;
}

START_TEST(a_vm_is_found_by_its_configuration_file_then_by_its_name)
{
	static const char domain[] = "<domain type='kvm'><name>shop</name></domain>";
	int fd;

	strcpy(config_path, "/tmp/test-cluster.XXXXXX");
	fd = mkstemp(config_path);
	ck_assert_int_ge(fd, 0);
	close(fd);
	ck_assert_int_eq(vrms_file_write(config_path, domain, strlen(domain), 0600, NULL), 0);
	struct vrms_cluster *made VRMS_CLEANUP(vrms_cluster_closep) = cluster("n1");

	ck_assert_str_eq(vrms_cluster_resource(made, "shop"), "web1");
	ck_assert_str_eq(vrms_cluster_resource(made, "db"), "db");
	ck_assert_str_eq(vrms_cluster_resource(made, "made"), "made"); /* from a template */
	ck_assert_ptr_null(vrms_cluster_resource(made, "ip"));         /* is no VM */
	ck_assert_ptr_null(vrms_cluster_resource(made, "other"));
	unlink(config_path);
}
END_TEST

START_TEST(where_it_is_active_is_known_also_within_groups)
{
	struct vrms_cluster *made VRMS_CLEANUP(vrms_cluster_closep) = cluster("n1");

	ck_assert_str_eq(vrms_cluster_active_on(made, "web1"), "n1");
	ck_assert_str_eq(vrms_cluster_active_on(made, "inner"), "n2");
	ck_assert_str_eq(vrms_cluster_active_on(made, "made"), "n2");
	ck_assert_ptr_null(vrms_cluster_active_on(made, "db"));
}
END_TEST

START_TEST(one_node_is_the_coordinator)
{
	struct vrms_cluster *one VRMS_CLEANUP(vrms_cluster_closep) = cluster("n1");
	struct vrms_cluster *two VRMS_CLEANUP(vrms_cluster_closep) = cluster("n2");

	ck_assert(!vrms_cluster_is_coordinator(one));
	ck_assert(vrms_cluster_is_coordinator(two));
	ck_assert(vrms_cluster_has_quorum(one));
}
END_TEST

START_TEST(what_is_saved_is_the_resource_and_what_names_it)
{
	struct vrms_cluster *made VRMS_CLEANUP(vrms_cluster_closep) = cluster("n1");
	char *text VRMS_CLEANUP(vrms_freep) = vrms_cluster_config(made, "inner", "inner");

	ck_assert_ptr_nonnull(strstr(text, "<group id=\"g\">"));
	ck_assert_ptr_nonnull(strstr(text, "value=\"64\""));
	ck_assert_ptr_nonnull(strstr(text, "\"l1\""));
	ck_assert_ptr_nonnull(strstr(text, "\"c1\""));
	ck_assert_ptr_nonnull(strstr(text, "\"o1\""));
	ck_assert_ptr_null(strstr(text, "\"l2\""));
	ck_assert_ptr_null(strstr(text, "IPaddr2"));
}
END_TEST

/* Saved from one CIB, written into another. */
static char *merged(const char *vm, const char *into, int expected)
{
	struct vrms_cluster *made VRMS_CLEANUP(vrms_cluster_closep) = cluster("n1");
	char *saved VRMS_CLEANUP(vrms_freep) = NULL, *after = NULL;
	struct vrms_error error = {0};
	bool says_managed;

	saved = vrms_cluster_config(made, vm, vm);
	ck_assert_int_eq(vrms_cluster_config_merge(into, saved, &after, &says_managed, &error),
			 expected);
	return after;
}

#define EMPTY(resources)                                                           \
	"<cib epoch='1'><configuration><crm_config/><nodes/><resources>" resources \
	"</resources><constraints/></configuration><status/></cib>"

START_TEST(what_was_saved_finds_its_place_again)
{
	char *anew VRMS_CLEANUP(vrms_freep) = merged("inner", EMPTY(""), 0);
	char *alone VRMS_CLEANUP(vrms_freep) =
	    merged("inner",
		   EMPTY("<primitive id='inner' class='ocf' provider='vrms' "
			 "type='VirtualMachine'><meta_attributes id='new'/></primitive>"),
		   0);
	char *made VRMS_CLEANUP(vrms_freep) = merged("made", EMPTY(""), 0);

	ck_assert_ptr_nonnull(strstr(anew, "<group id=\"g\"><primitive id=\"inner\""));
	ck_assert_ptr_nonnull(strstr(anew, "\"l1\""));
	ck_assert_ptr_null(strstr(anew, "\"c1\"")); /* names the address, which is not there */
	ck_assert_ptr_null(strstr(alone, "<group"));
	ck_assert_ptr_nonnull(strstr(alone, "\"new\""));
	ck_assert_ptr_nonnull(strstr(alone, "value=\"64\""));
	ck_assert_ptr_nonnull(strstr(made, "<template id=\"big\""));
}
END_TEST

START_TEST(only_a_vm_gets_into_the_cluster)
{
	static const char stranger[] =
	    "<vrms-cluster-config version='1' vm='db' resource='db'><resources>"
	    "<group id='g'><primitive id='db' class='ocf' provider='vrms' type='VirtualMachine'/>"
	    "<primitive id='other' class='ocf' provider='pacemaker' type='Dummy'/></group>"
	    "<primitive id='third' class='ocf' provider='pacemaker' type='Dummy'/></resources>"
	    "<constraints><rsc_location id='l' rsc='ip' node='n1' score='1'/></constraints>"
	    "</vrms-cluster-config>";
	static const char dummy[] =
	    "<vrms-cluster-config version='1' vm='db' resource='db'><resources>"
	    "<primitive id='db' class='ocf' provider='pacemaker' type='Dummy'/></resources>"
	    "</vrms-cluster-config>";
	struct vrms_error error = {0};
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	bool says_managed;

	ck_assert_int_eq(vrms_cluster_config_merge(EMPTY(""), stranger, &after, &says_managed,
						   &error),
			 0);
	ck_assert_ptr_nonnull(strstr(after, "\"db\""));
	ck_assert_ptr_null(strstr(after, "Dummy"));
	ck_assert_ptr_null(strstr(after, "rsc_location"));
	ck_assert_int_eq(vrms_cluster_config_merge(EMPTY(""), dummy, &after, &says_managed, &error),
			 -EPERM);
	/* Nor is another resource of that name made a VM. */
	merged("db", EMPTY("<primitive id='db' class='ocf' provider='heartbeat' type='pgsql'/>"),
	       -EPERM);
}
END_TEST

/* libxml2 gives a CDATA section no name, so it must not be looked up like an element. */
START_TEST(a_cdata_section_in_a_saved_resource_is_skipped)
{
	static const char cib[] =
	    EMPTY("<primitive id='db' class='ocf' provider='vrms' type='VirtualMachine'>"
		  "<meta_attributes id='m'/></primitive>");
	static const char saved[] =
	    "<vrms-cluster-config version='1' vm='db' resource='db'><resources>"
	    "<primitive id='db' class='ocf' provider='vrms' type='VirtualMachine'>"
	    "<![CDATA[text]]></primitive></resources></vrms-cluster-config>";
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	bool sets_managed;

	ck_assert_int_eq(vrms_cluster_config_merge(cib, saved, &after, &sets_managed, NULL), 0);
	ck_assert_ptr_null(after);
}
END_TEST

START_TEST(other_texts_are_refused)
{
	struct vrms_cluster *made = NULL;
	struct vrms_error error = {0};
	char *after = NULL;
	bool says_managed;

	ck_assert_int_eq(vrms_cluster_parse("<cib", "n1", &made, &error), -EINVAL);
	ck_assert_int_eq(vrms_cluster_parse("<x/>", "n1", &made, &error), -EINVAL);
	ck_assert_ptr_null(made);
	ck_assert_int_eq(vrms_cluster_config_merge(EMPTY(""), "<x/>", &after, &says_managed,
						   &error),
			 -EBADMSG);
	ck_assert_ptr_null(after);
}
END_TEST

UNIT_MAIN("backup_cluster", a_vm_is_found_by_its_configuration_file_then_by_its_name,
	  where_it_is_active_is_known_also_within_groups, one_node_is_the_coordinator,
	  what_is_saved_is_the_resource_and_what_names_it, what_was_saved_finds_its_place_again,
	  only_a_vm_gets_into_the_cluster, a_cdata_section_in_a_saved_resource_is_skipped,
	  other_texts_are_refused)
