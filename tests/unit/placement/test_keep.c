/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists and moves in a CIB: read back, judged, taken out. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "placement/io/cib_moves.h"
#include "placement/io/cib_write.h"
#include "placement/io/import.h"
#include "placement/core/keep.h"
#include "tests/unit/unit.h"

enum { NODES = 4, VMS = 8, CELLS = VMS * VRMS_LIST_MAX };

static struct vrms_error error;

/* VM v runs on host[v] (a digit; 'x': nowhere) and needs demand[v]; nodes have 100 each. */
static char *cib_of(const char *host, const int demand[VMS])
{
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	fputs("<cib epoch=\"1\" num_updates=\"5\" have-quorum=\"1\" dc-uuid=\"2\"><configuration>"
	      "<crm_config/><nodes>",
	      out);
	for (int n = 0; n < NODES; n++) {
		fprintf(out,
			"<node id=\"%d\" uname=\"n%d\"><utilization id=\"u%d\"><nvpair "
			"id=\"m%d\" name=\"memory\" value=\"100\"/></utilization></node>",
			n, n, n, n);
	}
	fputs("</nodes><resources>", out);
	for (int v = 0; v < (int)strlen(host); v++) {
		fprintf(out,
			"<primitive id=\"v%d\" class=\"ocf\" provider=\"vrms\" "
			"type=\"VirtualMachine\"><meta_attributes id=\"a%d\"><nvpair id=\"l%d\" "
			"name=\"allow-migrate\" value=\"true\"/></meta_attributes><utilization "
			"id=\"vu%d\"><nvpair id=\"vm%d\" name=\"memory\" value=\"%d\"/>"
			"</utilization></primitive>",
			v, v, v, v, v, demand[v]);
	}
	fputs("</resources><constraints/></configuration><status>", out);
	for (int n = 0; n < NODES; n++) {
		fprintf(out,
			"<node_state id=\"%d\" uname=\"n%d\" crmd=\"online\" in_ccm=\"true\"><lrm "
			"id=\"%d\"><lrm_resources>",
			n, n, n);
		for (int v = 0; v < (int)strlen(host); v++) {
			fprintf(out,
				"<lrm_resource id=\"v%d\"><lrm_rsc_op id=\"v%d_last_0\" "
				"operation=\"monitor\" call-id=\"%d\" rc-code=\"%d\"/>"
				"</lrm_resource>",
				v, v, v + 1, host[v] == '0' + n ? 0 : 7);
		}
		fputs("</lrm_resources></lrm></node_state>", out);
	}
	fputs("</status></cib>", out);
	ck_assert_int_eq(fclose(out), 0);
	return text;
}

static struct vrms_model *model_of(const char *cib)
{
	struct vrms_model *model = NULL;

	ck_assert_msg(vrms_import_text(cib, "cib", NULL, &model, &error) == 0, "%s", error.text);
	return model;
}

static struct vrms_failover *lists_of(const struct vrms_model *model)
{
	struct vrms_failover_config config;

	vrms_failover_config_default(&config, model);
	return vrms_failover_new(model, NULL, &config);
}

static const int even[VMS] = {10, 10, 10, 10, 10, 10, 10, 10};

/* What is written for `host` is read back into lists[]. */
static void write_and_read(const char *host, const int *demand, int lists[CELLS])
{
	char *cib VRMS_CLEANUP(vrms_freep) = cib_of(host, demand);
	char *planned VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = model_of(cib);
	struct vrms_failover *fresh VRMS_CLEANUP(vrms_failover_freep) = lists_of(model);

	ck_assert_int_eq(vrms_cib_write(cib, model, fresh, &(struct vrms_cib_write_config){0},
					&planned, &error),
			 0);
	struct vrms_cib *parsed VRMS_CLEANUP(vrms_cib_freep) = NULL;

	ck_assert_int_eq(vrms_cib_read_lean(planned, "CIB", &parsed, &error), 0);
	vrms_cib_look_at_lists(vrms_cib_section(parsed, "constraints"), model, lists);
	for (int v = 0; v < vrms_model_vm_count(model); v++) {
		int count;
		const int *list = vrms_failover_list(fresh, v, &count);

		ck_assert_int_eq(count, 3);
		for (int i = 0; i < VRMS_LIST_MAX; i++) {
			ck_assert_int_eq(lists[v * VRMS_LIST_MAX + i],
					 i < count ? list[i] : VRMS_NODE_NONE);
		}
	}
}

/* The verdict about lists[] when things are as told here. */
static struct vrms_keep_verdict judge(const int *lists, const char *host, const int *demand)
{
	char *cib VRMS_CLEANUP(vrms_freep) = cib_of(host, demand);
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = model_of(cib);
	struct vrms_failover *fresh VRMS_CLEANUP(vrms_failover_freep) = lists_of(model);
	struct vrms_keep_verdict verdict;

	verdict = vrms_keep_judge(model, lists, fresh, 0.05);
	verdict.name = NULL; /* the model is gone in a moment */
	return verdict;
}

START_TEST(lists_just_written_are_good)
{
	int lists[CELLS];

	write_and_read("00112233", even, lists);
	ck_assert_int_eq(judge(lists, "00112233", even).reason, VRMS_KEEP_GOOD);
}
END_TEST

START_TEST(a_little_more_load_is_not_worth_new_lists_and_much_is)
{
	static const int little[VMS] = {10, 10, 10, 10, 10, 10, 10, 11};
	static const int much[VMS] = {60, 10, 10, 10, 10, 10, 10, 10};
	int lists[CELLS];

	write_and_read("00112233", even, lists);
	ck_assert_int_eq(judge(lists, "00112233", little).reason, VRMS_KEEP_GOOD);
	/* Both VMs of n0 to one host. */
	lists[1 * VRMS_LIST_MAX] = lists[0];
	lists[1 * VRMS_LIST_MAX + 1] = lists[1];
	lists[1 * VRMS_LIST_MAX + 2] = lists[2];
	ck_assert_int_eq(judge(lists, "00112233", much).reason, VRMS_KEEP_LOAD);
}
END_TEST

START_TEST(a_vm_that_moved_onto_its_list_or_came_new_needs_new_lists)
{
	char host[] = "00112233";
	int lists[CELLS];

	write_and_read(host, even, lists);
	host[0] = (char)('0' + lists[0]);
	ck_assert_int_eq(judge(lists, host, even).reason, VRMS_KEEP_VM_SHORT);
	for (int i = 0; i < VRMS_LIST_MAX; i++) {
		lists[3 * VRMS_LIST_MAX + i] = VRMS_NODE_NONE;
	}
	ck_assert_int_eq(judge(lists, "00112233", even).reason, VRMS_KEEP_VM_NEW);
	for (int i = 0; i < CELLS; i++) {
		lists[i] = VRMS_NODE_NONE;
	}
	ck_assert_int_eq(judge(lists, "00112233", even).reason, VRMS_KEEP_NONE);
}
END_TEST

START_TEST(a_vm_that_would_stay_down_needs_new_lists)
{
	static const int big[VMS] = {50, 1, 40, 1, 60, 1, 50, 1};
	int lists[CELLS];

	write_and_read("00112233", big, lists);
	ck_assert_int_eq(judge(lists, "00112233", big).reason, VRMS_KEEP_GOOD);
	/* n0 -> n2 only, where 60 + 50 do not fit. */
	lists[0] = lists[1] = lists[2] = 2;
	ck_assert_int_eq(judge(lists, "00112233", big).reason, VRMS_KEEP_DOWN);
}
END_TEST

static int count_of(const char *text, const char *part)
{
	int count = 0;

	for (const char *at = text; (at = strstr(at, part)) != NULL; at++) {
		count++;
	}
	return count;
}

START_TEST(moves_are_written_once_expire_and_are_no_rules)
{
	const struct vrms_cib_move moves[] = {{"v0", "n3"}, {"v1", "n2"}};
	const struct vrms_cib_moves steering = {.moves = moves,
						.move_count = 2,
						.until = "2030-01-01T00:00:00Z",
						.close = "n0"};
	char *cib VRMS_CLEANUP(vrms_freep) = cib_of("00112233", even);
	char *moved VRMS_CLEANUP(vrms_freep) = NULL, *again = NULL;
	struct vrms_cib *parsed VRMS_CLEANUP(vrms_cib_freep) = NULL;

	ck_assert_int_eq(vrms_cib_write_moves(cib, &steering, &moved, &error), 0);
	ck_assert_ptr_nonnull(strstr(moved, "epoch=\"2\""));
	ck_assert_int_eq(vrms_cib_write_moves(moved, &steering, &again, &error), 0);
	ck_assert_ptr_null(again);
	ck_assert_int_eq(vrms_cib_read_lean(moved, "CIB", &parsed, &error), 0);
	const struct vrms_cib_facts facts = vrms_cib_facts_read(parsed);

	ck_assert_int_eq(facts.moves, 2);
	ck_assert_str_eq(facts.until, "2030-01-01T00:00:00Z");
	ck_assert_str_eq(facts.controller, "n2");
	ck_assert(facts.has_quorum && !facts.has_lists);

	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = model_of(moved);

	ck_assert_int_eq(vrms_model_node_state(model, 0), VRMS_NODE_STANDBY);

	const struct vrms_cib_moves none = {.reopen = "n0"};

	ck_assert_int_eq(vrms_cib_write_moves(moved, &none, &again, &error), 0);
	ck_assert_int_eq(count_of(again, VRMS_CIB_MOVE_PREFIX), 0);
	ck_assert_int_eq(count_of(again, "standby"), 0);
	free(again);
}
END_TEST

START_TEST(the_order_of_attributes_and_blanks_between_elements_mean_nothing)
{
	const struct vrms_cib_move move = {"v0", "n3"};
	const struct vrms_cib_moves steering = {.moves = &move,
						.move_count = 1,
						.until = "2030-01-01T00:00:00Z"};
	static const char there[] =
	    "<cib epoch=\"1\"><configuration><constraints>\n  <rsc_location rsc=\"v0\" "
	    "id=\"vrms-move-v0\">\n <rule boolean-op=\"and\" score=\"INFINITY\" "
	    "id=\"vrms-move-v0-rule\">\n <expression id=\"vrms-move-v0-node\" value=\"n3\" "
	    "operation=\"eq\" attribute=\"#uname\"/>\n<date_expression id=\"vrms-move-v0-end\" "
	    "end=\"2030-01-01T00:00:00Z\" operation=\"lt\"/> </rule></rsc_location>\n"
	    "</constraints></configuration></cib>";
	char *after = NULL;

	ck_assert_int_eq(vrms_cib_write_moves(there, &steering, &after, &error), 0);
	ck_assert_ptr_null(after);
}
END_TEST

START_TEST(what_is_no_cib_or_names_no_node_is_refused)
{
	char *cib VRMS_CLEANUP(vrms_freep) = cib_of("0", even), *after = NULL;
	struct vrms_cib *parsed VRMS_CLEANUP(vrms_cib_freep) = NULL;

	ck_assert_int_eq(vrms_cib_write_moves(cib, &(struct vrms_cib_moves){.close = "oak"}, &after,
					      &error),
			 -ENOENT);
	ck_assert_str_eq(error.text, "unknown node 'oak'");
	ck_assert_int_eq(vrms_cib_write_moves("<cib/>", &(struct vrms_cib_moves){0}, &after,
					      &error),
			 -EINVAL);
	ck_assert_int_eq(vrms_cib_read_lean("<cib", "CIB", &parsed, &error), -EINVAL);
	ck_assert_ptr_null(after);
}
END_TEST

START_TEST(each_verdict_has_a_sentence_with_its_name_and_figures)
{
	static const struct {
		int demand[3], lists[3][2];
		const char *text;
	} rows[] = {
	    {{10, 10, 10}, {{3, 1}, {3, 0}, {3, 0}}, "n2 is in no list"},
	    {{30, 20, 10}, {{1, 3}, {3, 0}, {3, 0}}, "n2 is in no list"},
	    {{10, 10, 10}, {{3, 1}, {3, 2}, {3, 1}}, "n0 is in no list"},
	    {{10, 10, 10}, {{3, 2}, {-1, -1}, {3, 0}}, "v1 has no list"},
	    {{10, 10, 10}, {{0, 2}, {0, 2}, {0, 1}}, "v0 has moved, or a host of its list is gone"},
	    {{10, 10, 10}, {{-1, -1}, {-1, -1}, {-1, -1}}, "there are no lists yet"},
	    {{30, 20, 10},
	     {{1, 2}, {3, 0}, {3, 0}},
	     "memory would be at 50 % after the worst single failure instead of 30 %"},
	    {{101, 60, 60},
	     {{1, 2}, {2, 0}, {3, 0}},
	     "after single failures 2 VMs would stay down instead of 1"},
	    {{30, 20, 10}, {{3, 2}, {3, 0}, {3, 1}}, "the lists are good"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		int demand[VMS] = {0}, lists[CELLS];
		struct vrms_failover_config config;
		char text[128];

		memcpy(demand, rows[i].demand, sizeof(rows[i].demand));
		memset(lists, 0xff, sizeof(lists));
		for (int v = 0; v < 3; v++) {
			memcpy(&lists[v * VRMS_LIST_MAX], rows[i].lists[v],
			       sizeof(rows[i].lists[v]));
		}
		char *cib VRMS_CLEANUP(vrms_freep) = cib_of("012", demand);
		struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = model_of(cib);

		vrms_failover_config_default(&config, model);
		config.list_length = 2;
		struct vrms_failover *fresh VRMS_CLEANUP(vrms_failover_freep) =
		    vrms_failover_new(model, NULL, &config);
		struct vrms_keep_verdict verdict = vrms_keep_judge(model, lists, fresh, 0);

		vrms_keep_text(&verdict, text, sizeof(text));
		ck_assert_str_eq(text, rows[i].text);
	}
}
END_TEST

UNIT_MAIN("placement_keep", lists_just_written_are_good,
	  a_little_more_load_is_not_worth_new_lists_and_much_is,
	  a_vm_that_moved_onto_its_list_or_came_new_needs_new_lists,
	  a_vm_that_would_stay_down_needs_new_lists, moves_are_written_once_expire_and_are_no_rules,
	  the_order_of_attributes_and_blanks_between_elements_mean_nothing,
	  what_is_no_cib_or_names_no_node_is_refused,
	  each_verdict_has_a_sentence_with_its_name_and_figures)
