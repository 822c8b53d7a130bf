/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_definition.h"

#include <stdlib.h>
#include <string.h>

#include "tests/unit/unit.h"

#define AGENT " class='ocf' provider='vrms' type='VirtualMachine'"
#define CONFIG(id)                                                  \
	"<instance_attributes id='" id "-a'><nvpair id='" id "-c' " \
	"name='config' value='/" id ".xml'/></instance_attributes>"

static const char original[] =
    "<cib epoch='1'><configuration><resources>"
    "<template id='t'" AGENT "><operations><op id='t-start' name='start' interval='0' "
    "timeout='7min'><meta_attributes id='t-meta'/></op></operations></template>"
    "<primitive id='own'" AGENT
    ">" CONFIG("own") "<operations id='shared'>"
		      "<op id='own-start' name='start' interval='0' "
		      "timeout='90s'/></operations></primitive>"
		      "<primitive id='guest'" AGENT ">" CONFIG(
			  "guest") "<operations id-ref='shared'/></primitive>"
				   "<primitive id='bare'" AGENT ">" CONFIG(
				       "bare") "</primitive>"
					       "<primitive id='derived' template='t'>" CONFIG(
						   "derived") "</primitive>"
							      "</resources></configuration></cib>";
static const char *const ids[] = {"own", "guest", "bare", "derived"};

static struct vrms_cib_edit edit;
static struct vrms_cib *cib;
static char *text;

static const char *version_of(const char *id)
{
	free(text);
	vrms_cib_free(cib);
	text = vrms_xml_print(edit.root, 0);
	ck_assert_int_eq(vrms_cib_read(text, strlen(text), "CIB", &cib, NULL), 0);
	return vrms_cib_definition_version(cib, vrms_cib_find_resource(cib, id));
}

/* Gives each resource its id as its version, after another version. */
static void record_all(void)
{
	ck_assert_int_eq(vrms_cib_edit_open(&edit, original, NULL), 0);
	for (size_t i = 0; i < VRMS_COUNT_OF(ids); i++) {
		ck_assert_ptr_null(version_of(ids[i]));
		const char *path =
		    vrms_cib_definition_path(cib, vrms_cib_find_resource(cib, ids[i]));

		vrms_cib_definition_record(&edit, ids[i], path, "earlier");
		vrms_cib_definition_record(&edit, ids[i], path, ids[i]);
	}
}

START_TEST(each_resource_has_its_own_version_wherever_its_operations_come_from)
{
	record_all();
	for (size_t i = 0; i < VRMS_COUNT_OF(ids); i++) {
		ck_assert_pstr_eq(version_of(ids[i]), ids[i]);
	}
	ck_assert_ptr_null(strstr(text, "earlier"));
	const char *derived = strstr(text, "id=\"derived\"");

	ck_assert(strstr(derived, "timeout=\"7min\"") && strstr(derived, "id-ref=\"t-meta\""));
}
END_TEST

START_TEST(a_version_does_not_apply_to_another_file)
{
	ck_assert_int_eq(vrms_cib_edit_open(&edit, original, NULL), 0);
	vrms_cib_definition_record(&edit, "own", "/former.xml", "1");
	ck_assert_ptr_null(version_of("own"));
}
END_TEST

static xmlNode *element(const char *id)
{
	xmlNode *at = edit.root;

	while (at != NULL && !vrms_xml_has(at, "id", id)) {
		at = vrms_xml_walk(edit.root, at);
	}
	return at;
}

static xmlNode *start_of(const char *id)
{
	return vrms_xml_find(vrms_xml_child(element(id), "operations"), "op", "name", "start");
}

static bool lags(const char *id)
{
	ck_assert_ptr_nonnull(version_of(id));
	return vrms_cib_definition_lags_template(cib, vrms_cib_find_resource(cib, id));
}

START_TEST(an_added_operation_follows_the_template_until_somebody_changes_it)
{
	record_all();
	ck_assert(!lags("derived") && !lags("bare") && !lags("own"));
	vrms_xml_set(element("t-start"), "timeout", NULL);
	vrms_xml_set(element("t-start"), "on-fail", "block");
	ck_assert(lags("derived"));
	vrms_cib_definition_record(&edit, "derived", "/derived.xml", "1");
	ck_assert(!lags("derived") && vrms_xml_has(start_of("derived"), "on-fail", "block"));
	ck_assert_ptr_null(vrms_xml_get(start_of("derived"), "timeout"));

	vrms_xml_set(start_of("derived"), "timeout", "1min");
	vrms_xml_set(element("t-start"), "timeout", "9min");
	ck_assert(!lags("derived"));
	vrms_cib_definition_record(&edit, "derived", "/derived.xml", "2");
	vrms_cib_definition_forget(edit.root);
	ck_assert(vrms_xml_has(start_of("derived"), "timeout", "1min"));
}
END_TEST

START_TEST(a_template_that_refers_to_other_operations_keeps_them_in_force)
{
	ck_assert_int_eq(vrms_cib_edit_open(&edit, original, NULL), 0);
	vrms_xml_remove(element("t-start"));
	vrms_xml_set(vrms_xml_child(element("t"), "operations"), "id-ref", "shared");
	vrms_cib_definition_record(&edit, "derived", "/derived.xml", "1");
	ck_assert_pstr_eq(version_of("derived"), "1");
	ck_assert_ptr_null(vrms_xml_child(element("derived"), "operations"));
}
END_TEST

START_TEST(no_operation_is_added_that_would_change_a_time_out)
{
	ck_assert_int_eq(vrms_cib_edit_open(&edit, original, NULL), 0);
	vrms_xml_set(element("own"), "template", "t");
	vrms_xml_set(element("own-start"), "name", "stop");
	vrms_xml_add(vrms_xml_ensure(element("derived"), "operations"), "op", "id", "off", "name",
		     "start", "interval", "0", "enabled", "false", NULL);
	vrms_cib_definition_record(&edit, "own", "/own.xml", "1");
	vrms_cib_definition_record(&edit, "guest", "/guest.xml", "1");
	vrms_cib_definition_record(&edit, "derived", "/derived.xml", "1");
	ck_assert(!edit.changed && start_of("own") == NULL);
}
END_TEST

START_TEST(the_ids_that_a_renamed_resource_has_kept_are_not_used_again)
{
	ck_assert_int_eq(vrms_cib_edit_open(&edit, original, NULL), 0);
	vrms_cib_definition_record(&edit, "bare", "/derived.xml", "1");
	vrms_xml_set(element("bare"), "id", "renamed");
	vrms_xml_set(element("derived"), "id", "bare");
	vrms_cib_definition_record(&edit, "bare", "/derived.xml", "2");
	ck_assert_pstr_eq(version_of("bare"), "2");
	for (xmlNode *at = edit.root; at != NULL; at = vrms_xml_walk(edit.root, at)) {
		ck_assert(vrms_xml_get(at, "id") == NULL || element(vrms_xml_get(at, "id")) == at);
	}
}
END_TEST

static bool disturbs_after(const char *operation, const char *call, const char *status)
{
	vrms_cib_edit_done(&edit);
	ck_assert_int_eq(vrms_cib_edit_open(&edit, original, NULL), 0);
	vrms_xml_add(vrms_xml_add(edit.configuration, "nodes", NULL), "node", "id", "1", "uname",
		     "a", NULL);
	xmlNode *at = vrms_xml_add(vrms_xml_add(edit.root, "status", NULL), "node_state", "id", "1",
				   "uname", "a", "in_ccm", "true", "crmd", "online", "join",
				   "member", "expected", "member", NULL);

	at = vrms_xml_add(vrms_xml_add(at, "lrm", "id", "1", NULL), "lrm_resources", NULL);
	vrms_xml_add(vrms_xml_add(at, "lrm_resource", "id", "own", NULL), "lrm_rsc_op", "id",
		     "own_last_0", "operation", operation, "call-id", call, "op-status", status,
		     "rc-code", "0", "interval", "0", NULL);
	ck_assert_ptr_null(version_of("own"));
	return vrms_cib_definition_disturbs_migration(cib);
}

START_TEST(recording_disturbs_a_migration_until_the_vm_has_arrived)
{
	ck_assert(!disturbs_after("start", "5", "0"));
	ck_assert(disturbs_after("migrate_to", "-1", "-1"));
	ck_assert(disturbs_after("migrate_to", "5", "0"));
	ck_assert(disturbs_after("migrate_from", "-1", "-1"));
	ck_assert(!disturbs_after("migrate_from", "5", "0"));
}
END_TEST

START_TEST(forgetting_leaves_only_the_operations_of_the_administrator)
{
	record_all();
	vrms_cib_definition_forget(edit.root);
	for (size_t i = 0; i < VRMS_COUNT_OF(ids); i++) {
		ck_assert_ptr_null(version_of(ids[i]));
	}
	ck_assert(strstr(text, "timeout=\"90s\"/>") && strstr(text, "id=\"t-meta\""));
	ck_assert(!strstr(text, "-derived-start") && !strstr(text, "-bare-start"));
}
END_TEST

UNIT_MAIN("pacemaker_cib_definition",
	  each_resource_has_its_own_version_wherever_its_operations_come_from,
	  a_version_does_not_apply_to_another_file,
	  an_added_operation_follows_the_template_until_somebody_changes_it,
	  a_template_that_refers_to_other_operations_keeps_them_in_force,
	  no_operation_is_added_that_would_change_a_time_out,
	  the_ids_that_a_renamed_resource_has_kept_are_not_used_again,
	  recording_disturbs_a_migration_until_the_vm_has_arrived,
	  forgetting_leaves_only_the_operations_of_the_administrator)
