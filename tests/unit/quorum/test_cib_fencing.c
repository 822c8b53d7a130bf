/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/fencing/cib_fencing.h"

#include <libxml/parser.h>
#include <stdio.h>
#include <string.h>

#include "tests/unit/unit.h"

#define VERDICT(id, params)                                                 \
	"<primitive id='" id "' class='stonith' type='fence_vrms_verdict'>" \
	"<instance_attributes id='" id "-p'>" params "</instance_attributes></primitive>"
#define PAIR(name, value) "<nvpair id='" name "' name='" name "' value='" value "'/>"
#define POWER             "<primitive id='power' class='stonith' type='fence_ipmilan'/>"

static xmlDoc *document;

static const xmlNode *cib_of(const char *properties, const char *resources, const char *levels)
{
	char text[4096];

	snprintf(text, sizeof(text),
		 "<cib><configuration><crm_config><cluster_property_set id='o'>%s"
		 "</cluster_property_set></crm_config><nodes><node id='1' uname='kvm1'>"
		 "<instance_attributes id='n'>" PAIR(
		     "rack",
		     "a") "</instance_attributes></node>"
			  "</nodes><resources>%s</resources><fencing-topology>%s</fencing-topology>"
			  "</configuration><status/></cib>",
		 properties, resources, levels);
	xmlFreeDoc(document);
	document = xmlReadMemory(text, (int)strlen(text), "cib", NULL, XML_PARSE_NONET);
	ck_assert_ptr_nonnull(document);
	return xmlDocGetRootElement(document);
}

static struct vrms_preconditions_cluster read_root(const xmlNode *root)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	ck_assert_int_eq(vrms_cib_from_tree(root, "CIB", &cib, NULL), 0);
	return vrms_cib_fencing_read(cib, "kvm1");
}

static struct vrms_preconditions_cluster read_levels(const char *resources, const char *levels)
{
	return read_root(cib_of("", resources, levels));
}

START_TEST(patience_is_what_each_level_begins_with)
{
	struct vrms_preconditions_cluster got;

	got = read_levels(VERDICT("v", PAIR("grace", "9s")) POWER,
			  "<fencing-level target='KVM1' index='1' devices='v, power'/>");
	ck_assert(got.is_known && got.asks_first && !got.freezes);
	ck_assert_int_eq(got.grace_ms, 9000);
	ck_assert_int_eq(got.timeout_ms, 60000);
	/* The second level would shoot without asking. */
	got = read_levels(VERDICT("v", "") POWER,
			  "<fencing-level target='kvm1' index='1' devices='v,power'/>"
			  "<fencing-level target='kvm1' index='2' devices='power'/>");
	ck_assert(!got.asks_first);
	ck_assert_int_eq(got.grace_ms, 2000);
	/* Asked too late, for others, or not at all. */
	ck_assert(!read_levels(VERDICT("v", "") POWER,
			       "<fencing-level target='kvm1' index='1' devices='power,v'/>")
		       .asks_first);
	ck_assert(!read_levels(VERDICT("v", "") POWER,
			       "<fencing-level target='kvm2' index='1' devices='v,power'/>")
		       .asks_first);
	ck_assert(!read_levels(POWER, "").asks_first);
}
END_TEST

START_TEST(levels_are_found_by_pattern_and_attribute)
{
	ck_assert(read_levels(VERDICT("v", "") POWER,
			      "<fencing-level target-pattern='kvm[0-9]+' index='1' "
			      "devices='v,power'/>")
		      .asks_first);
	ck_assert(read_levels(VERDICT("v", "") POWER,
			      "<fencing-level target-attribute='rack' target-value='a' index='1' "
			      "devices='v,power'/>")
		      .asks_first);
	ck_assert(!read_levels(VERDICT("v", "") POWER,
			       "<fencing-level target-attribute='rack' target-value='b' index='1' "
			       "devices='v,power'/>")
		       .asks_first);
}
END_TEST

START_TEST(a_first_device_that_is_no_resource_would_fence_without_asking)
{
	ck_assert(
	    !read_levels(VERDICT("v", "") POWER,
			 "<fencing-level target='kvm1' index='1' devices='watchdog,v,power'/>")
		 .asks_first);
	ck_assert(read_levels(VERDICT("v", ""),
			      "<fencing-level target='kvm1' index='1' devices='v,watchdog'/>")
		      .asks_first);
}
END_TEST

START_TEST(a_level_with_an_odd_index_counts_only_against_the_short_token)
{
	ck_assert(!read_levels(VERDICT("v", "") POWER,
			       "<fencing-level target='kvm1' index=' 1' devices='power'/>"
			       "<fencing-level target='kvm1' index='2' devices='v,power'/>")
		       .asks_first);
	ck_assert(!read_levels(VERDICT("v", "") POWER,
			       "<fencing-level target='kvm1' index='10' devices='v,power'/>")
		       .asks_first);
}
END_TEST

#define BY_PATTERN(index) \
	"<fencing-level target-pattern='kvm.*' index='" #index "' devices='v,power'/>"

START_TEST(a_level_behind_nine_others_counts)
{
	static const char nine[] = BY_PATTERN(1) BY_PATTERN(2) BY_PATTERN(3) BY_PATTERN(4)
	    BY_PATTERN(5) BY_PATTERN(6) BY_PATTERN(7) BY_PATTERN(8) BY_PATTERN(9);
	char ten[1024];

	snprintf(ten, sizeof(ten), "%s<fencing-level target='kvm1' index='1' devices='power'/>",
		 nine);
	ck_assert(read_levels(VERDICT("v", "") POWER, nine).asks_first);
	ck_assert(!read_levels(VERDICT("v", "") POWER, ten).asks_first);
}
END_TEST

START_TEST(policy_and_time_out_count)
{
	static const char level[] = "<fencing-level target='kvm1' index='1' devices='v,power'/>";
	struct vrms_preconditions_cluster got;

	got = read_root(cib_of(PAIR("no-quorum-policy", "freeze") PAIR("stonith-timeout", "120s"),
			       VERDICT("v", PAIR("pcmk_off_timeout", "30s")) POWER, level));
	ck_assert(got.freezes);
	ck_assert_int_eq(got.timeout_ms, 30000);
	got = read_root(cib_of(PAIR("stonith-enabled", "false"), VERDICT("v", "") POWER, level));
	ck_assert(!got.asks_first);
}
END_TEST

#define ON_KVM2 \
	"<rule id='r'><expression id='e' attribute='#uname' operation='eq' value='kvm2'/></rule>"
#define SET(id, content) \
	"<instance_attributes id='" id "' score='1'>" content "</instance_attributes>"
#define DEVICE(sets) \
	"<primitive id='v' class='stonith' type='fence_vrms_verdict'>" sets "</primitive>" POWER
#define OTHER(sets) \
	"<primitive id='other' class='stonith' type='fence_ipmilan'>" sets "</primitive>"
#define USUAL "<instance_attributes id='usual'>" PAIR("grace", "9s") "</instance_attributes>"
#define TEMPLATE(sets)                                                     \
	"<template id='t' class='stonith' type='fence_vrms_verdict'>" sets \
	"</template><primitive id='v' template='t'>" USUAL "</primitive>" POWER

static const char one_level[] = "<fencing-level target='kvm1' index='1' devices='v,power'/>";

START_TEST(a_parameter_for_another_host_counts)
{
	static const char shorter[] =
	    DEVICE(SET("s", ON_KVM2 PAIR("grace", "1s") PAIR("pcmk_reboot_timeout", "5s")) USUAL);
	static const char longer[] = DEVICE(SET("s", ON_KVM2 PAIR("grace", "20s")) USUAL);
	static const char referred[] = DEVICE(USUAL "<instance_attributes id-ref='s'/>")
	    OTHER(SET("s", ON_KVM2 PAIR("grace", "1s")));
	static const char inherited[] = TEMPLATE(SET("s", ON_KVM2 PAIR("grace", "1s")));
	static const char overridden[] =
	    TEMPLATE("<instance_attributes id='s'>" PAIR("grace", "1s") "</instance_attributes>");

	ck_assert_int_eq(read_levels(shorter, one_level).grace_ms, 1000);
	ck_assert_int_eq(read_levels(shorter, one_level).timeout_ms, 5000);
	ck_assert_int_eq(read_levels(longer, one_level).grace_ms, 9000);
	ck_assert_int_eq(read_levels(referred, one_level).grace_ms, 1000);
	ck_assert_int_eq(read_levels(inherited, one_level).grace_ms, 1000);
	ck_assert_int_eq(read_levels(overridden, one_level).grace_ms, 9000);
}
END_TEST

#define LATER_SET                                                            \
	"</cluster_property_set><cluster_property_set id='later' score='1'>" \
	"<rule id='r'><date_expression id='d' operation='gt' start='2999-01-01'/></rule>"

START_TEST(a_property_for_a_later_date_counts)
{
	static const char properties[] =
	    PAIR("no-quorum-policy", "freeze") LATER_SET PAIR("no-quorum-policy", "stop")
		PAIR("stonith-enabled", "false") PAIR("stonith-timeout", "5s");
	struct vrms_preconditions_cluster got =
	    read_root(cib_of(properties, DEVICE(USUAL), one_level));

	ck_assert(!got.freezes && !got.asks_first);
	ck_assert_int_eq(got.timeout_ms, 5000);
}
END_TEST

#define UNTIL_LATER          "<rule id='r'><date_expression id='d' operation='lt' end='2999-01-01'/></rule>"
#define NEXT_SET(attributes) "</cluster_property_set><cluster_property_set " attributes ">"

static struct vrms_preconditions_cluster read_properties(const char *properties)
{
	return read_root(cib_of(properties, DEVICE(USUAL), one_level));
}

START_TEST(what_applies_after_a_rule_has_ended_counts)
{
	static const char hidden[] = PAIR("no-quorum-policy", "stop")
	    PAIR("stonith-enabled", "false") PAIR("stonith-timeout", "5s")
		NEXT_SET("id='now' score='1'") UNTIL_LATER PAIR("no-quorum-policy", "freeze")
		    PAIR("stonith-enabled", "true") PAIR("stonith-timeout", "90s");
	static const char for_now[] = DEVICE(SET("s", UNTIL_LATER PAIR("grace", "9s")));
	struct vrms_preconditions_cluster got = read_properties(hidden);

	ck_assert(!got.freezes && !got.asks_first);
	ck_assert_int_eq(got.timeout_ms, 5000);
	ck_assert(!read_properties(UNTIL_LATER PAIR("no-quorum-policy", "freeze")).freezes);
	ck_assert_int_eq(read_levels(for_now, one_level).grace_ms, 2000);
}
END_TEST

#define FREEZE_FIRST                           \
	NEXT_SET("id='cib-bootstrap-options'") \
	PAIR("no-quorum-policy", "freeze") NEXT_SET("id='low' score='9'")

START_TEST(a_property_that_is_always_overridden_does_not_count)
{
	ck_assert(read_properties(FREEZE_FIRST PAIR("no-quorum-policy", "stop")).freezes);
	ck_assert(!read_properties(FREEZE_FIRST PAIR("no-quorum-policy", "#default")).freezes);
}
END_TEST

START_TEST(a_device_inherits_from_its_group)
{
	static const char group[] =
	    "<group id='g'>" SET("s", PAIR("grace", "1s") PAIR("pcmk_off_timeout", "5s"))
		DEVICE(USUAL) "</group>";

	ck_assert_int_eq(read_levels(group, one_level).grace_ms, 9000);
	ck_assert_int_eq(read_levels(group, one_level).timeout_ms, 5000);
}
END_TEST

#define VM(operation)                                      \
	"<primitive id='vm1' class='ocf' provider='vrms' " \
	"type='VirtualMachine'><operations>" operation "</operations></primitive>"

static const char *on_fail(const char *resources)
{
	return vrms_cib_fencing_on_fail(cib_of("", resources, ""), "vm1");
}

START_TEST(the_monitor_says_what_a_failure_means)
{
	ck_assert_str_eq(on_fail(VM("<op id='m' name='monitor' interval='10s'/>")), "restart");
	ck_assert_str_eq(on_fail(VM("<op id='m' name='monitor' interval='10s' on-fail='block'/>")),
			 "block");
	ck_assert_str_eq(on_fail(VM("<op id='s' name='stop' interval='0' on-fail='fence'/>")),
			 "restart");
	ck_assert_str_eq(on_fail(VM(
			     "<op id='m' name='monitor' interval='10s'>"
			     "<meta_attributes id='a'>" PAIR("on-fail",
							     "standby") "</meta_attributes></op>")),
			 "standby");
}
END_TEST

static struct vrms_preconditions_cluster read_with(const char *properties, const char *verdict)
{
	char resources[1024];

	snprintf(resources, sizeof(resources), VERDICT("v", "%s") POWER, verdict);
	return read_root(cib_of(properties, resources,
				"<fencing-level target='kvm1' index='1' devices='v,power'/>"));
}

START_TEST(new_names_of_properties_count_where_pacemaker_knows_them)
{
#define BOTH PAIR("stonith-enabled", "true") PAIR("fencing-enabled", "false")
	ck_assert(!read_with(PAIR("dc-version", "3.0.2-1a") BOTH, "").asks_first);
	ck_assert(read_with(PAIR("dc-version", "3.0.1-1a") BOTH, "").asks_first);
	ck_assert(
	    !read_with(PAIR("dc-version", "3.0.2") PAIR("stonith-enabled", "no"), "").asks_first);
	ck_assert_int_eq(
	    read_with(PAIR("fencing-timeout", "90s") PAIR("stonith-timeout", "5s"), "").timeout_ms,
	    90000);
}
END_TEST

START_TEST(an_old_fencer_ignores_the_unit_of_a_time_out)
{
	static const char minutes[] = PAIR("pcmk_off_timeout", "2min");

	ck_assert_int_eq(read_with(PAIR("dc-version", "2.1.5-a3f"), minutes).timeout_ms, 2000);
	ck_assert_int_eq(read_with(PAIR("dc-version", "2.1.10"), minutes).timeout_ms, 60000);
}
END_TEST

#define CONNECTION(meta)                                                                     \
	"<primitive id='r' class='ocf' provider='pacemaker' type='remote'><meta_attributes " \
	"id='m'>" meta "</meta_attributes></primitive>"

static enum vrms_reason hold_with(const char *connection)
{
	const struct vrms_preconditions_facts facts = {
	    .host_count = 3,
	    .beats = true,
	    .cluster = {.is_known = true,
			.freezes = true,
			.asks_first = true,
			.timeout_ms = 60000,
			.moves_connections = read_levels(connection, "").moves_connections}};

	return vrms_preconditions_evaluate(&facts);
}

START_TEST(the_token_stays_while_a_connection_does_not_wait_for_the_fence)
{
	ck_assert_int_eq(hold_with(""), VRMS_REASON_NONE);
	ck_assert_int_eq(hold_with(CONNECTION(PAIR("requires", "fencing"))), VRMS_REASON_NONE);
	ck_assert_int_eq(hold_with(CONNECTION("")), VRMS_REASON_PATIENCE_CONNECTIONS);
}
END_TEST

START_TEST(the_grace_must_cover_the_detection_and_the_time_out_ten_seconds_more)
{
	for (int i = 0; i < 4; i++) {
		const struct vrms_preconditions_facts facts = {.beats = true,
							       .detection_ms = 6600,
							       .cluster = {.is_known = true,
									   .freezes = true,
									   .asks_first = true,
									   .grace_ms = 6600 - i % 2,
									   .timeout_ms =
									       16600 - i / 2}};

		ck_assert_uint_eq(vrms_preconditions_missing(&facts),
				  (i % 2) << VRMS_PRECONDITION_GRACE |
				      (i / 2) << VRMS_PRECONDITION_TIMEOUT);
	}
}
END_TEST

UNIT_MAIN("quorum_cib_fencing", the_token_stays_while_a_connection_does_not_wait_for_the_fence,
	  new_names_of_properties_count_where_pacemaker_knows_them,
	  an_old_fencer_ignores_the_unit_of_a_time_out,
	  a_first_device_that_is_no_resource_would_fence_without_asking,
	  a_level_with_an_odd_index_counts_only_against_the_short_token,
	  a_level_behind_nine_others_counts, patience_is_what_each_level_begins_with,
	  levels_are_found_by_pattern_and_attribute, policy_and_time_out_count,
	  a_parameter_for_another_host_counts, a_property_for_a_later_date_counts,
	  what_applies_after_a_rule_has_ended_counts,
	  a_property_that_is_always_overridden_does_not_count, a_device_inherits_from_its_group,
	  the_monitor_says_what_a_failure_means,
	  the_grace_must_cover_the_detection_and_the_time_out_ten_seconds_more)
