/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>

#include "cli/domain/delta.h"
#include "cli/domain/explain.h"
#include "common/xml.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_edit.h"
#include "tests/unit/unit.h"

static const char cluster[] =
    "<cib epoch='1'><configuration><crm_config/>"
    "<nodes><node id='1' uname='n1'/><node id='2' uname='n2'/></nodes><resources>"
    "<primitive id='fence' class='stonith'/><group id='g'><primitive id='web'/></group>"
    "<primitive id='db'><meta_attributes id='m'>"
    "<nvpair id='m-target-role' name='maintenance' value='false'/></meta_attributes></primitive>"
    "<template id='plain'><operations id='ops'>"
    "<op id='ops-stop' name='stop' interval='0' timeout='300s' on-fail='block'>"
    "<meta_attributes id='ops-stop-meta'/></op>"
    "<op id='ops-monitor' name='monitor' interval='10s'/></operations></template>"
    "<template id='borrowing'><operations id-ref='ops'/></template>"
    "<primitive id='heir' template='plain'/><primitive id='indirect' template='borrowing'/>"
    "<primitive id='direct'><operations id-ref='ops'/></primitive>"
    "</resources><constraints><rsc_order id='order' first='db' then='g'/>"
    "<rsc_location id='alone' node='n1' score='1'><resource_set id='s1'>"
    "<resource_ref id='web'/></resource_set></rsc_location>"
    "<rsc_location id='both' node='n2' score='1'><resource_set id='s2'>"
    "<resource_ref id='web'/><resource_ref id='db'/></resource_set></rsc_location>"
    "<rsc_location id='vrms-plan-n1-host0' node='n1' score='0' resource-discovery='exclusive'>"
    "<resource_set id='s3'><resource_ref id='heir'/></resource_set></rsc_location></constraints>"
    "<tags><tag id='t'><obj_ref id='alone'/><obj_ref id='both'/></tag></tags>"
    "</configuration></cib>";

static char *text;
static struct vrms_cib *cib;

/* Returns the number of "db" afterwards. */
static int apply(struct vrms_delta delta)
{
	free(text);
	vrms_cib_free(cib);
	ck_assert_int_eq(vrms_deltas_apply(&(struct vrms_deltas){&delta, 1}, cluster, &text, NULL),
			 0);
	ck_assert_int_eq(vrms_cib_read(text, strlen(text), "CIB", &cib, NULL), 0);
	return vrms_cib_find_resource(cib, "db");
}

START_TEST(nothing_names_a_deleted_resource_and_the_rest_stays)
{
	ck_assert_int_ge(apply((struct vrms_delta){VRMS_DELTA_DELETE, "web"}), 0);
	ck_assert_ptr_null(strstr(text, "\"web\""));
	ck_assert_ptr_null(strstr(text, "\"g\""));
	ck_assert_ptr_null(strstr(text, "\"alone\""));
	ck_assert_ptr_nonnull(strstr(text, "<resource_ref id=\"db\"/>"));
	ck_assert_ptr_nonnull(strstr(text, "<obj_ref id=\"both\"/>"));
}
END_TEST

START_TEST(an_exclusive_list_keeps_no_vm_from_the_host_that_it_is_given)
{
	apply((struct vrms_delta){VRMS_DELTA_ONLY, "heir", "n2"});
	ck_assert(vrms_cib_is_discovered(cib, vrms_cib_find_resource(cib, "heir"), 1));
	ck_assert(!vrms_cib_is_confined(cib, vrms_cib_find_resource(cib, "heir")));
	apply((struct vrms_delta){VRMS_DELTA_MOVE, "heir", "n2", .until = "2001-01-01T00:00:00Z"});
	ck_assert(vrms_cib_is_discovered(cib, vrms_cib_find_resource(cib, "heir"), 1));
	ck_assert(vrms_cib_is_confined(cib, vrms_cib_find_resource(cib, "heir")));
}
END_TEST

START_TEST(a_member_of_a_group_gets_beyond_the_exclusive_list_of_that_group)
{
	static const char grouped[] =
	    "<cib><configuration><nodes><node id='1' uname='n1'/><node id='2' uname='n2'/></nodes>"
	    "<resources><group id='g'><primitive id='vm'/></group></resources><constraints>"
	    "<rsc_location id='vrms-plan-n1-host0' node='n1' score='0' "
	    "resource-discovery='exclusive'><resource_set id='s'><resource_ref id='g'/>"
	    "</resource_set></rsc_location></constraints></configuration></cib>";
	struct vrms_delta rows[] = {{VRMS_DELTA_ONLY, "vm", "n2"},
				    {VRMS_DELTA_MOVE, "vm", "n2", .until = "2001-01-01T00:00:00Z"}};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		char *after VRMS_CLEANUP(vrms_freep) = NULL;
		struct vrms_cib *read VRMS_CLEANUP(vrms_cib_freep) = NULL;

		ck_assert_int_eq(vrms_deltas_apply(&(struct vrms_deltas){&rows[i], 1}, grouped,
						   &after, NULL),
				 0);
		ck_assert_int_eq(vrms_cib_read(after, strlen(after), "CIB", &read, NULL), 0);
		ck_assert(vrms_cib_is_discovered(read, vrms_cib_find_resource(read, "vm"), 1));
	}
}
END_TEST

START_TEST(no_id_is_given_twice)
{
	struct vrms_delta create = {VRMS_DELTA_CREATE, "order"};
	int db = apply((struct vrms_delta){VRMS_DELTA_META, "db", "target-role", "Stopped"});

	ck_assert(vrms_cib_is_stopped(cib, db));
	ck_assert_ptr_nonnull(strstr(text, "m-target-role-2"));
	ck_assert_int_eq(vrms_deltas_apply(&(struct vrms_deltas){&create, 1}, cluster, &text, NULL),
			 -EEXIST);
}
END_TEST

START_TEST(a_new_timeout_keeps_the_other_settings_of_the_template)
{
	apply((struct vrms_delta){VRMS_DELTA_TIMEOUT, "heir", "stop", "600s"});
	struct vrms_cib_op stop = vrms_cib_op(cib, vrms_cib_find_resource(cib, "heir"), "stop");

	ck_assert_int_eq(stop.timeout_ms, 600000);
	ck_assert_pstr_eq(vrms_xml_get(stop.element, "on-fail"), "block");
	ck_assert_pstr_eq(vrms_xml_get(vrms_xml_child(stop.element, NULL), "id-ref"),
			  "ops-stop-meta");
	ck_assert_ptr_nonnull(strstr(text, "timeout=\"300s\""));
}
END_TEST

START_TEST(no_timeout_is_set_where_the_operations_are_a_reference)
{
	struct vrms_delta rows[] = {{VRMS_DELTA_TIMEOUT, "direct", "migrate_to", "600s"},
				    {VRMS_DELTA_TIMEOUT, "indirect", "migrate_to", "600s"}};
	struct vrms_error error;

	for (int i = 0; i < 2; i++) {
		const struct vrms_deltas deltas = {&rows[i], 1};

		ck_assert_int_eq(vrms_deltas_apply(&deltas, cluster, &text, &error), -EINVAL);
		ck_assert_ptr_nonnull(strstr(error.text, "shared list 'ops'"));
	}
	apply((struct vrms_delta){VRMS_DELTA_META, "indirect", "priority", "1"});
}
END_TEST

START_TEST(a_hold_outweighs_the_admins_attribute_until_its_end)
{
	int db = apply((struct vrms_delta){VRMS_DELTA_HOLD, "db", .until = "2999-01-01T00:00:00Z"});

	ck_assert(!vrms_cib_is_managed(cib, db, VRMS_CIB_NONE));
	db = apply((struct vrms_delta){VRMS_DELTA_HOLD, "db", .until = "2001-01-01T00:00:00Z"});
	ck_assert(vrms_cib_is_managed(cib, db, VRMS_CIB_NONE));
}
END_TEST

START_TEST(a_property_is_changed_and_deleted_in_all_sets)
{
	static const char twice[] =
	    "<cib><configuration><crm_config>"
	    "<cluster_property_set id='a'><nvpair name='x' value='old'/></cluster_property_set>"
	    "<cluster_property_set id='b'><nvpair name='x' value='old'/></cluster_property_set>"
	    "</crm_config></configuration></cib>";
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};

	ck_assert_int_eq(vrms_cib_edit_open(&edit, twice, NULL), 0);
	vrms_cib_edit_property(&edit, "a", NULL, "x", "new");
	ck_assert_ptr_null(vrms_xml_search(edit.root, "nvpair", "value", "old"));
	vrms_cib_edit_property(&edit, "a", NULL, "x", NULL);
	ck_assert_ptr_null(vrms_xml_search(edit.root, "nvpair", "name", "x"));
}
END_TEST

START_TEST(bans_are_reasons_while_they_hold)
{
	int db = apply((struct vrms_delta){VRMS_DELTA_ONLY, "db", "n1"});
	json_auto_t *only = vrms_explain_not_running(cib, db);

	ck_assert_str_eq(json_string_value(json_array_get(only, 0)),
			 "n2: the constraint vrms-only-db bans it from n2; to change that: "
			 "cibadmin --delete --xml-text '<rsc_location id=\"vrms-only-db\"/>'");
	db = apply((struct vrms_delta){VRMS_DELTA_OFF, "db", .until = "2999-01-01T00:00:00Z"});
	json_auto_t *off = vrms_explain_not_running(cib, db);

	ck_assert_str_eq(
	    json_string_value(json_array_get(off, 0)),
	    "the VM was stopped until 2999-01-01T00:00:00Z; to change that: vrms vm start db");
	db = apply((struct vrms_delta){VRMS_DELTA_OFF, "db", .until = "2001-01-01T00:00:00Z"});
	json_auto_t *over = vrms_explain_not_running(cib, db);

	ck_assert_uint_eq(json_array_size(over), 0);
}
END_TEST

START_TEST(any_name_gets_a_plain_id_of_its_own)
{
	char first[VRMS_DELTA_ID_BYTES], second[VRMS_DELTA_ID_BYTES];

	vrms_delta_id_of("web-1.example", first);
	ck_assert_str_eq(first, "web-1.example");
	vrms_delta_id_of("-web 一", first);
	vrms_delta_id_of("-web 二", second);
	ck_assert_str_ne(first, second);
	ck_assert_mem_eq(first, "vm-web-", 7);
	ck_assert_uint_eq(strspn(first + 7, "0123456789abcdef"), strlen(first + 7));
}
END_TEST

START_TEST(printed_values_stay_text_in_a_shell)
{
	struct vrms_delta rows[] = {{VRMS_DELTA_CREATE, "a"},
				    {VRMS_DELTA_PARAM, "a", "config", "/it's $x"}};
	char line[128];
	FILE *out = fmemopen(line, sizeof(line), "w");

	vrms_deltas_print(&(struct vrms_deltas){rows, 2}, false, out);
	fclose(out);
	ck_assert_str_eq(
	    line,
	    "crm configure primitive a ocf:vrms:VirtualMachine params config='/it'\\''s $x'\n");
}
END_TEST

UNIT_MAIN("cli_delta", nothing_names_a_deleted_resource_and_the_rest_stays, no_id_is_given_twice,
	  an_exclusive_list_keeps_no_vm_from_the_host_that_it_is_given,
	  a_member_of_a_group_gets_beyond_the_exclusive_list_of_that_group,
	  a_new_timeout_keeps_the_other_settings_of_the_template,
	  no_timeout_is_set_where_the_operations_are_a_reference,
	  a_hold_outweighs_the_admins_attribute_until_its_end, bans_are_reasons_while_they_hold,
	  a_property_is_changed_and_deleted_in_all_sets, any_name_gets_a_plain_id_of_its_own,
	  printed_values_stay_text_in_a_shell)
