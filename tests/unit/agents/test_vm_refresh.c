/* Tests when the actions make Pacemaker probe a VM.  Their XPaths are evaluated on a whole CIB.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <libxml/xpath.h>
#include <string.h>

#include "common/xml.h"
#include "common/xml_read.h"
#include "tests/fakes/vm_world.h"
#include "tests/unit/unit.h"

#define WORLD struct fake_world *world VRMS_CLEANUP(fake_world_freep) = make_world()

#define NODE(name)                                                                              \
	"<node_state id='" name "' uname='" name "' in_ccm='true' crmd='online' join='member' " \
	"expected='member'><transient_attributes><instance_attributes id='of-" name "'/>"       \
	"</transient_attributes><lrm><lrm_resources><lrm_resource id='web'/></lrm_resources>"   \
	"</lrm></node_state>"
#define HISTORY(node) "//node_state[@id='" node "']//lrm_resource"
#define OP(name, call, rc, more)                                                           \
	"<lrm_rsc_op id='web_" name "_0' interval='0' operation='" name "' call-id='" call \
	"' rc-code='" rc "' op-status='0' " more "/>"
#define MIGRATION(source, target)                                                    \
	"<lrm_resources id='vrms-migration-web' source='" source "' target='" target \
	"' key='none'/>"
#define RECORD   "//*[@id='vrms-migration-web']"
#define FAILURE  "//*[@id='vrms-failed-migration-web']"
#define STANDBY  "<nvpair id='s' name='standby' value='on'/>"
#define SHUTDOWN "<nvpair id='s' name='shutdown' value='1700000000'/>"

VRMS_DEFINE_CLEANUP(xmlXPathObject *, xmlXPathFreeObject);

struct change {
	const char *parent, *xml;
	int64_t at_ms;
};

static xmlDoc *cib;
static struct change later;
static const char *failing_option;
static int refreshes;

static xmlXPathObject *select_all(const char *xpath)
{
	xmlXPathContext *context = xmlXPathNewContext(cib);
	xmlXPathObject *found = xmlXPathEval((const xmlChar *)xpath, context);

	ck_assert_msg(found != NULL, "%s", xpath);
	xmlXPathFreeContext(context);
	return found;
}

static xmlNode *find(const char *xpath)
{
	xmlXPathObject *found VRMS_CLEANUP(xmlXPathFreeObjectp) = select_all(xpath);

	return xmlXPathNodeSetItem(found->nodesetval, 0);
}

/* Creates the element, or sets the attributes of the one with the same id. */
static void modify(const char *parent, const char *xml)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(xml);
	const xmlNode *element = xmlDocGetRootElement(document);
	xmlNode *old = vrms_xml_find(find(parent), NULL, "id", vrms_xml_get(element, "id"));

	old = old ?: vrms_xml_add_copy(find(parent), element);
	for (const xmlAttr *at = element->properties; at != NULL; at = at->next) {
		vrms_xml_set(old, (const char *)at->name,
			     vrms_xml_get(element, (const char *)at->name));
	}
}

static char *query(const char *xpath)
{
	xmlXPathObject *found VRMS_CLEANUP(xmlXPathFreeObjectp) = select_all(xpath);
	xmlDoc *answer VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("xpath-query");

	for (int i = 0; i < xmlXPathNodeSetGetLength(found->nodesetval); i++) {
		xmlAddChild(xmlDocGetRootElement(answer),
			    xmlDocCopyNode(found->nodesetval->nodeTab[i], answer, 2));
	}
	return vrms_xml_print(xmlDocGetRootElement(answer), 0);
}

static void delete_all(const char *xpath)
{
	xmlXPathObject *found VRMS_CLEANUP(xmlXPathFreeObjectp) = select_all(xpath);

	while (xmlXPathNodeSetGetLength(found->nodesetval) > 0) {
		vrms_xml_remove(found->nodesetval->nodeTab[--found->nodesetval->nodeNr]);
	}
}

static int run_program(void *context, const struct vrms_child_spec *spec,
		       struct vrms_child_result *result, struct vrms_error *error)
{
	const struct fake_world *world = context;
	const char *const *argv = spec->argv;

	if (later.xml != NULL && world->now_ms >= later.at_ms) {
		modify(later.parent, VRMS_TAKE(later.xml));
	}
	if (strcmp(argv[1], failing_option) == 0) {
		return vrms_error_set(error, -ETIMEDOUT, "no answer");
	}
	refreshes += strcmp(argv[1], "--refresh") == 0;
	if (strcmp(argv[1], "--modify") == 0 && argv[3] != NULL) {
		if (find(argv[3]) != NULL) {
			modify(HISTORY("node1"), argv[2]);
		}
	} else if (strcmp(argv[1], "--modify") == 0) {
		modify("/cib/status", argv[2]);
	} else if (strcmp(argv[1], "--delete") == 0) {
		delete_all(argv[2]);
	} else if (strcmp(argv[1], "--query") == 0) {
		while (*argv != NULL && **argv != '/') {
			argv++;
		}
		result->output = *argv == NULL ? vrms_xml_print_document(cib, 0) : query(*argv);
	}
	return 0;
}

static struct fake_world *make_world(void)
{
	struct fake_world *world = fake_world_new();

	xmlFreeDoc(cib);
	cib = vrms_xml_parse(
	    "<cib id='cib' epoch='1' have-quorum='1'><configuration><nodes><node id='node1' "
	    "uname='node1'/>"
	    "<node id='node2' uname='node2'/></nodes><resources><primitive id='web'/></resources>"
	    "<constraints/></configuration><status>" NODE("node1") NODE("node2") "</status></cib>");
	later.xml = NULL;
	failing_option = "";
	world->run_program = run_program;
	return world;
}

static enum vrms_ocf_exit run(struct fake_world *world, const char *action)
{
	bool is_probe = strcmp(action, "probe") == 0;

	refreshes = 0;
	world->local.calls[0] = '\0';
	world->call.interval_ms = is_probe ? 0 : 10000;
	return fake_world_run(world, is_probe ? "monitor" : action, 600000);
}

#define EXPECT(action, code, count)                                    \
	do {                                                           \
		ck_assert_int_eq(run(world, action), VRMS_OCF_##code); \
		ck_assert_int_eq(refreshes, count);                    \
	} while (0)

START_TEST(only_an_undisturbed_success_is_reported)
{
	static const struct {
		const char *parent, *xml;
		int refreshes;
	} rows[] = {
	    {"/", "<cib id='cib' num_updates='7'/>", 0},
	    {"//status", "<node_state id='node2' crm-debug-origin='x'/>", 0},
	    {"/", "<cib id='cib' epoch='2'/>", 1},
	    {"/", "<cib id='cib' dc-uuid='2'/>", 1},
	    {"//*[@id='of-node2']", STANDBY, 1},
	    {"//*[@id='of-node1']", SHUTDOWN, 1},
	    {"//status", NODE("node3"), 1},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		WORLD;

		EXPECT("start", SUCCESS, 0);
		later = (struct change){rows[i].parent, rows[i].xml, world->now_ms + 1000};
		EXPECT("migrate_to", SUCCESS, rows[i].refreshes);
		ck_assert_ptr_nonnull(find(RECORD "[@source='node1'][@target='node2']"));
	}
}
END_TEST

START_TEST(a_failure_is_recorded_and_ends_the_constraint_of_a_command)
{
	WORLD;

	EXPECT("start", SUCCESS, 0);
	modify("//constraints", "<rsc_location id='vrms-move-web'/>");
	modify("//constraints", "<rsc_location id='cli-prefer-web'/>");
	fake_world_fail(&world->local, "begin", -EIO, "\"a\" <b> \xc3\xa4\n");
	EXPECT("migrate_to", ERR_GENERIC, 1);
	ck_assert_str_eq(vrms_xml_get(find(FAILURE
					   "[@attempts=1][@target='node2'][@declined='false']"),
				      "reason"),
			 "'a' ?b? ???");
	ck_assert(find("//*[@id='vrms-move-web']") == NULL &&
		  find("//*[@id='cli-prefer-web']") != NULL);
	ck_assert_ptr_nonnull(find(RECORD "[@target='node1']"));
	EXPECT("probe", SUCCESS, 0);
	ck_assert(find(RECORD) == NULL && find(FAILURE) != NULL);
	EXPECT("stop", SUCCESS, 0);
	ck_assert(!world->has_process && find(FAILURE) == NULL);
}
END_TEST

START_TEST(the_pause_between_attempts_grows_and_ends_at_a_change)
{
	static const int64_t pauses_s[] = {0, 5, 10, 20, 40, 60, 60};
	WORLD;

	EXPECT("start", SUCCESS, 0);
	world->migration_rc = -EIO;
	for (size_t i = 0; i < VRMS_COUNT_OF(pauses_s); i++) {
		int64_t began_ms = world->now_ms;

		EXPECT("migrate_to", ERR_GENERIC, 1);
		ck_assert_int_eq((world->migration_started_ms - began_ms) / 1000, pauses_s[i]);
		/* With a date in the future, no part of the pause has passed. */
		modify("//status",
		       "<lrm_resources id='vrms-failed-migration-web' time='4000000000'/>");
	}
	later = (struct change){"//*[@id='of-node2']", STANDBY, world->now_ms + 1000};
	EXPECT("migrate_to", ERR_GENERIC, 1);
	ck_assert_int_lt(world->now_ms, later.at_ms + 1000);
	ck_assert(!fake_world_has_called(&world->local, "begin") &&
		  find(FAILURE "[@attempts=7]") != NULL);
}
END_TEST

START_TEST(a_migration_is_declined_once_after_the_loss_of_a_host)
{
	WORLD;

	EXPECT("start", SUCCESS, 0);
	modify("//configuration",
	       "<crm_config><cluster_property_set><nvpair value='balanced' "
	       "name='placement-strategy'/></cluster_property_set></crm_config>");
	modify("//resources", "<primitive id='db' type='VirtualMachine'/>");
	world->migration_rc = -EIO;
	for (int attempt = 0; attempt < 4; attempt++) { /* The third one follows the loss. */
		EXPECT("migrate_to", ERR_GENERIC, 1);
		ck_assert(fake_world_has_called(&world->local, "begin") == (attempt != 2));
		vrms_xml_set(find(FAILURE), "lost-host", attempt > 0 ? "node3" : "");
	}
}
END_TEST

START_TEST(no_copy_begins_without_a_record_or_libvirt_or_beside_another_migration)
{
	for (int cause = 0; cause < 4; cause++) {
		WORLD;

		EXPECT("start", SUCCESS, 0);
		failing_option = cause == 0 ? "--modify" : "";
		world->local.is_down = cause == 1;
		world->is_migrating = cause == 2;
		modify(HISTORY("node1") "/..",
		       cause == 3
			   ? "<lrm_resource id='node2' type='remote'>" OP("migrate_to", "5", "0",
									  "") "</lrm_resource>"
			   : "<lrm_resource id='node2'/>");
		world->migration_ms = FAKE_NEVER;
		EXPECT("migrate_to", ERR_GENERIC, 1);
		ck_assert(!fake_world_has_called(&world->local, "begin"));
	}
}
END_TEST

START_TEST(a_guest_that_has_failed_is_left_to_pacemaker)
{
	WORLD;

	EXPECT("start", SUCCESS, 0);
	modify("//status", MIGRATION("node1", "node2"));
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
		       VIR_DOMAIN_PAUSED_IOERROR);
	EXPECT("migrate_to", ERR_GENERIC, 0);
	EXPECT("stop", SUCCESS, 0);
	ck_assert(!world->has_process);
}
END_TEST

START_TEST(a_stop_spares_the_guest_of_an_unsettled_migration_once)
{
	WORLD;

	fake_world_boot(world);
	modify("//status", MIGRATION("node2", "node1"));
	EXPECT("stop", SUCCESS, 1);
	ck_assert(world->has_process);
	EXPECT("stop", SUCCESS, 0);
	ck_assert(!world->has_process);
}
END_TEST

START_TEST(a_stop_whose_result_would_count_ends_the_guest)
{
	static const char *const options[] = {"--query", "--modify", "--refresh", ""};

	for (size_t i = 0; i < VRMS_COUNT_OF(options); i++) {
		WORLD;

		fake_world_boot(world);
		modify("//status", MIGRATION("node2", "node1"));
		failing_option = options[i];
		modify("//*[@id='of-node1']", options[i][0] == '\0' ? SHUTDOWN : STANDBY);
		EXPECT("stop", SUCCESS, 0);
		ck_assert(!world->has_process);
	}
}
END_TEST

/* The agent of release 0.2.0 leaves the record in migrate_from. */
START_TEST(the_stop_on_the_source_refreshes_unless_pacemaker_has_seen_the_arrival)
{
	WORLD;

	EXPECT("start", SUCCESS, 0);
	EXPECT("migrate_to", SUCCESS, 0);
	modify(HISTORY("node2"), OP("migrate_from", "8", "0", ""));
	modify(HISTORY("node1"), OP("migrate_to", "5", "0", "migrate_target='node2'"));
	modify(HISTORY("node2"), OP("stop", "9", "0", ""));
	EXPECT("stop", SUCCESS, 1);
	ck_assert_ptr_nonnull(find("//*[@operation='migrate_to']"));
	modify(HISTORY("node2"), OP("migrate_from", "10", "0", ""));
	EXPECT("stop", SUCCESS, 0);
	ck_assert_ptr_null(find("//*[@operation='migrate_to']"));
	ck_assert_ptr_null(find(RECORD));
}
END_TEST

START_TEST(a_start_that_is_refused_leaves_no_failure)
{
	WORLD;

	modify("//status", MIGRATION("node3", "node2"));
	modify(HISTORY("node2"), "<lrm_rsc_op id='web_last_0' transition-key='later'/>");
	fake_world_add(&world->target, "web", FAKE_UUID, VIR_DOMAIN_RUNNING, 0);
	EXPECT("start", SUCCESS, 1);
	failing_option = "--refresh";
	EXPECT("start", ERR_GENERIC, 0);
	ck_assert(!world->has_process && find(RECORD) != NULL);
}
END_TEST

START_TEST(a_probe_deletes_only_a_migration_that_a_stop_has_superseded)
{
	WORLD;

	fake_world_boot(world);
	modify("//status", MIGRATION("node2", "node1"));
	modify(HISTORY("node2"), OP("migrate_to", "8", "0", "migrate_target='node1'"));
	EXPECT("probe", SUCCESS, 0);
	ck_assert(find(RECORD) != NULL && find("//*[@operation='migrate_to']") != NULL);
	modify(HISTORY("node2"), OP("stop", "9", "0", ""));
	EXPECT("probe", SUCCESS, 0);
	ck_assert(find(RECORD) == NULL && find("//*[@operation='migrate_to']") == NULL);
	ck_assert_ptr_nonnull(find("//*[@operation='stop']"));
}
END_TEST

START_TEST(a_probe_during_the_copy_finds_the_vm_only_on_the_source)
{
	WORLD;

	modify("//status", MIGRATION("node2", "node1"));
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
		       VIR_DOMAIN_PAUSED_MIGRATION);
	EXPECT("probe", NOT_RUNNING, 0);
	ck_assert_ptr_nonnull(find(RECORD));
	fake_world_boot(world);
	EXPECT("probe", SUCCESS, 0);
	fake_world_add(&world->local, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
		       VIR_DOMAIN_PAUSED_MIGRATION);
	EXPECT("probe", SUCCESS, 0);
}
END_TEST

static void migrate_with_virsh(struct fake_world *world)
{
	EXPECT("start", SUCCESS, 0);
	fake_domain_end(&world->local.domains[0]);
	world->has_process = false;
	world->has_migrated = true;
	fake_world_add(&world->target, "web", FAKE_UUID, VIR_DOMAIN_RUNNING, 0);
}

START_TEST(each_action_follows_a_migration_by_virsh)
{
	static const char *const actions[] = {"probe", "monitor", "stop", "migrate_to"};

	for (size_t i = 0; i < VRMS_COUNT_OF(actions); i++) {
		WORLD;

		migrate_with_virsh(world);
		ck_assert_int_eq(run(world, actions[i]),
				 i == 0 ? VRMS_OCF_NOT_RUNNING : VRMS_OCF_SUCCESS);
		ck_assert(refreshes == 1 && find(RECORD "[@target='node2']") != NULL);
		EXPECT("probe", NOT_RUNNING, 0);
	}
}
END_TEST

START_TEST(a_vm_that_has_left_is_not_called_stopped_before_all_hosts_are_refreshed)
{
	WORLD;

	migrate_with_virsh(world);
	world->target.is_down = true;
	failing_option = "--refresh";
	EXPECT("monitor", SUCCESS, 0);
	EXPECT("probe", SUCCESS, 0);
	failing_option = "";
	EXPECT("probe", NOT_RUNNING, 1);
	EXPECT("probe", NOT_RUNNING, 0);
}
END_TEST

#define COPYING(word) "<lrm_resources id='vrms-migration-db' copying='" word "'/>"

START_TEST(the_refresh_waits_for_other_copies_unless_a_host_is_lost)
{
	static const char *const ends[] = {COPYING("false"),
					   "<node_state id='node3' in_ccm='false'/>"};

	for (size_t i = 0; i < VRMS_COUNT_OF(ends); i++) {
		WORLD;

		EXPECT("start", SUCCESS, 0);
		modify("//status", NODE("node3"));
		modify("//status", COPYING("true"));
		modify(HISTORY("node1") "/..",
		       "<lrm_resource id='db'><lrm_rsc_op operation='migrate_to' "
		       "op-status='-1'/></lrm_resource>");
		later = (struct change){"//status", ends[i], world->now_ms + 60000};
		world->migration_rc = -EIO;
		EXPECT("migrate_to", ERR_GENERIC, 1);
		ck_assert(world->now_ms >= later.at_ms && world->now_ms < later.at_ms + 1000);
		ck_assert_ptr_nonnull(find(RECORD "[@copying='false']"));
	}
}
END_TEST

START_TEST(a_long_copy_gives_way_once_to_the_recovery_of_another_resource)
{
	for (int is_long = 0; is_long <= 1; is_long++) {
		WORLD;

		EXPECT("start", SUCCESS, 0);
		modify("//*[@id='of-node2']",
		       "<nvpair id='f' name='fail-count-db#monitor_1' value='1'/>");
		later = (struct change){"//*[@id='of-node2']", "<nvpair id='f' value='2'/>",
					world->now_ms + 40000};
		world->migration_ms = is_long ? 75000 : 65000;
		(void)run(world, "migrate_to");
		ck_assert(refreshes == 1 && world->is_aborted == is_long);
		world->is_aborted = false;
		later = (struct change){"//*[@id='of-node2']", "<nvpair id='f' value='3'/>",
					world->now_ms + 20000};
		EXPECT("migrate_to", SUCCESS, 1);
	}
}
END_TEST

static const char *lookup_attempts(void *context, const char *name)
{
	return strcmp(name, "CRM_meta_vrms_migrate_attempts") == 0 ? context : NULL;
}

START_TEST(attempts_end_only_on_a_red_host_or_at_the_limit)
{
	static struct {
		const char *red_host;
		char limit[4];
		int hidden;
	} rows[] = {{"//*[@id='of-node1']", "", 2},
		    {"//*[@id='of-node1']", "0", 5},
		    {"//*[@id='of-node2']", "-1", 5},
		    {"//*[@id='of-node2']", "2", 1}};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		WORLD;
		int hidden = 0;

		EXPECT("start", SUCCESS, 0);
		modify(rows[i].red_host, "<nvpair id='h' name='#health-vrms' value='red'/>");
		modify("//status", "<lrm_resources id='vrms-failed-migration-web' source='node1' "
				   "attempts='9' time='1'/>");
		world->call.lookup = lookup_attempts;
		world->call.lookup_context = rows[i].limit;
		world->migration_rc = -EIO;
		while (hidden < 5 && run(world, "migrate_to") == VRMS_OCF_ERR_GENERIC &&
		       refreshes == 1) {
			hidden++;
		}
		ck_assert_int_eq(hidden, rows[i].hidden);
		ck_assert((find(RECORD) == NULL) == (hidden < 5));
	}
}
END_TEST

START_TEST(a_cluster_property_limits_the_attempts)
{
	WORLD;

	EXPECT("start", SUCCESS, 0);
	modify("//configuration",
	       "<crm_config><cluster_property_set id='vrms-options'><nvpair id='a' "
	       "name='vrms-migrate-attempts' value='1'/></cluster_property_set></crm_config>");
	world->migration_rc = -EIO;
	EXPECT("migrate_to", ERR_GENERIC, 0);
}
END_TEST

START_TEST(a_start_finds_a_vm_that_has_moved_on_before_its_probe)
{
	WORLD;

	modify("//status", MIGRATION("node3", "node1"));
	fake_world_add(&world->target, "web", FAKE_UUID, VIR_DOMAIN_RUNNING, 0);
	EXPECT("start", SUCCESS, 1);
	ck_assert(!world->has_process && find(RECORD "[@target='node2']") != NULL);
}
END_TEST

START_TEST(a_failed_migrate_from_spares_a_guest_on_the_source)
{
	WORLD;

	world->call.migrate_source = "node2";
	EXPECT("migrate_from", ERR_GENERIC, 0);
	fake_world_add(&world->target, "web", FAKE_UUID, VIR_DOMAIN_RUNNING, 0);
	EXPECT("migrate_from", ERR_GENERIC, 1);
	modify("//status",
	       "<lrm_resources id='vrms-failed-migration-db' target='node1' time='1'/>");
	EXPECT("migrate_from", ERR_GENERIC, 1);
	modify("//status", "<lrm_resources id='vrms-failed-migration-db' time='4000000000'/>");
	EXPECT("migrate_from", ERR_GENERIC, 2);
	ck_assert_ptr_nonnull(find(RECORD "[@target='node2']"));
}
END_TEST

START_TEST(a_moving_connection_goes_first_only_if_no_other_agent_could_migrate)
{
	WORLD;

	EXPECT("start", SUCCESS, 0);
	modify("//resources", "<primitive id='old'><meta_attributes><nvpair name='allow-migrate' "
			      "value='true'/></meta_attributes></primitive>");
	modify(HISTORY("node1") "/..",
	       "<lrm_resource id='node2' type='remote'>" OP("migrate_to", "5", "0",
							    "") "</lrm_resource>");
	modify(HISTORY("node1") "/..",
	       "<lrm_resource id='old' provider='x' type='y'>" OP("stop", "6", "0",
								  "") "</lrm_resource>");
	EXPECT("migrate_to", ERR_GENERIC, 1);
	modify("//lrm_resource[@id='old']", OP("migrate_from", "7", "0", ""));
	EXPECT("migrate_to", SUCCESS, 0);
}
END_TEST

START_TEST(a_monitor_that_follows_migrate_to_finds_no_failure)
{
	WORLD;

	EXPECT("start", SUCCESS, 0);
	EXPECT("migrate_to", SUCCESS, 0);
	EXPECT("monitor", NOT_RUNNING, 0);
	modify(HISTORY("node1"), OP("migrate_to", "5", "0", ""));
	EXPECT("monitor", SUCCESS, 0);
	EXPECT("probe", NOT_RUNNING, 0);
}
END_TEST

UNIT_MAIN("agents_vm_refresh", a_monitor_that_follows_migrate_to_finds_no_failure,
	  a_moving_connection_goes_first_only_if_no_other_agent_could_migrate,
	  a_failed_migrate_from_spares_a_guest_on_the_source,
	  the_refresh_waits_for_other_copies_unless_a_host_is_lost,
	  a_long_copy_gives_way_once_to_the_recovery_of_another_resource,
	  attempts_end_only_on_a_red_host_or_at_the_limit, a_cluster_property_limits_the_attempts,
	  a_start_finds_a_vm_that_has_moved_on_before_its_probe,
	  only_an_undisturbed_success_is_reported,
	  a_failure_is_recorded_and_ends_the_constraint_of_a_command,
	  the_pause_between_attempts_grows_and_ends_at_a_change,
	  a_migration_is_declined_once_after_the_loss_of_a_host,
	  no_copy_begins_without_a_record_or_libvirt_or_beside_another_migration,
	  a_guest_that_has_failed_is_left_to_pacemaker,
	  a_stop_spares_the_guest_of_an_unsettled_migration_once,
	  a_stop_whose_result_would_count_ends_the_guest,
	  the_stop_on_the_source_refreshes_unless_pacemaker_has_seen_the_arrival,
	  a_start_that_is_refused_leaves_no_failure,
	  a_probe_deletes_only_a_migration_that_a_stop_has_superseded,
	  a_probe_during_the_copy_finds_the_vm_only_on_the_source,
	  each_action_follows_a_migration_by_virsh,
	  a_vm_that_has_left_is_not_called_stopped_before_all_hosts_are_refreshed)
