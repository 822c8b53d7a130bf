/* The real crm_simulate judges a table of changes to a cluster in which "web" runs on n1.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "pacemaker/effects.h"

#include <errno.h>
#include <unistd.h>

#include "common/alloc.h"
#include "pacemaker/cib_change.h"
#include "tests/unit/unit.h"

#define META(name, value) "<nvpair id='" name "' name='" name "' value='" value "'/>"
#define BAN(node)         "<rsc_location id='ban-" node "' rsc='web' node='" node "' score='-INFINITY'/>"
#define STATE(n)                            \
	"<node_state id='" n "' uname='n" n \
	"' in_ccm='true' crmd='online' join='member' expected='member'"
#define OFF  META("target-role", "Stopped")
#define HELD META("maintenance", "true")
#define LIVE META("allow-migrate", "true")

struct state {
	const char *meta, *constraints;
};

static char *make_cib(struct state state)
{
	return vrms_xasprintf(
	    "<cib validate-with='pacemaker-3.7' epoch='1' num_updates='0' admin_epoch='0' "
	    "have-quorum='1'><configuration><crm_config><cluster_property_set id='p'>"
	    "<nvpair id='s' name='stonith-enabled' value='false'/></cluster_property_set>"
	    "</crm_config><nodes><node id='1' uname='n1'/><node id='2' uname='n2'/>"
	    "<node id='3' uname='n3'/></nodes><resources>"
	    "<primitive id='web' class='ocf' provider='pacemaker' type='Dummy'>"
	    "<meta_attributes id='m'>%s</meta_attributes></primitive></resources>"
	    "<constraints>%s</constraints></configuration><status>%s><lrm id='1'><lrm_resources>"
	    "<lrm_resource id='web' class='ocf' provider='pacemaker' type='Dummy'>"
	    "<lrm_rsc_op id='web_last_0' operation='start' call-id='1' rc-code='0' op-status='0' "
	    "transition-key='1:1:0:00000000-0000-0000-0000-000000000000' "
	    "interval='0' op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'/></lrm_resource>"
	    "</lrm_resources></lrm></node_state>%s/>%s/></status></cib>",
	    state.meta ?: "", state.constraints ?: "", STATE("1"), STATE("2"), STATE("3"));
}

static bool allows_nothing(void *context, const struct vrms_action *action)
{
	(void)context;
	(void)action;
	return false;
}

static const struct {
	const char *name;
	struct state before, after;
	const char *effects;
	struct vrms_effect_policy policy;
} rows[] = {
    {"a harmless change", {0}, {LIVE}, ""},
    {"a stop", {0}, {OFF}, "stop n1>;"},
    {"a stop that is due anyway", {OFF}, {OFF LIVE}, ""},
    {"a pending stop that counts", {OFF}, {OFF}, "stop n1>;", {.counts_pending = true}},
    {"another action", {LIVE, BAN("n1")}, {"", BAN("n1")}, "move n1>n2;"},
    {"another host", {"", BAN("n1")}, {"", BAN("n1") BAN("n2")}, "move n1>n3;"},
    {"a hidden stop", {HELD}, {HELD OFF}, "stop n1> when the maintenance ends;"},
    {"a hidden stop that is due anyway", {HELD OFF}, {HELD OFF}, "", {.counts_pending = true}},
    {"a stop that comes earlier", {HELD OFF}, {OFF}, "stop n1>;"},
    {"a deliberate maintenance", {HELD}, {HELD OFF}, "", {.ignores_maintenance = true}},
    {"a move is no outage",
     {0},
     {"", BAN("n1")},
     "",
     {vrms_effect_is_no_outage, .depth = VRMS_SCHEDULER_SETTLE}},
    {"an outage",
     {0},
     {OFF},
     "stop n1>;",
     {vrms_effect_is_no_outage, .depth = VRMS_SCHEDULER_STEP}},
};

START_TEST(only_the_actions_that_a_change_causes_are_its_effects)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		char *before VRMS_CLEANUP(vrms_freep) = make_cib(rows[i].before);
		char *after VRMS_CLEANUP(vrms_freep) = make_cib(rows[i].after);
		char *text VRMS_CLEANUP(vrms_freep) = vrms_xstrdup("");
		struct vrms_effects effects VRMS_CLEANUP(vrms_effects_done) = {0};
		struct vrms_effect_policy policy = rows[i].policy;
		struct vrms_error error = {""};

		policy.allows = policy.allows ?: allows_nothing;
		ck_assert_msg(vrms_effects_find(before, after, &policy, &effects, &error) == 0,
			      "%s: %s", rows[i].name, error.text);
		for (size_t j = 0; j < effects.count; j++) {
			const struct vrms_action *at = &effects.rows[j];

			vrms_xappendf(&text, "%s %s>%s%s;", at->verb, at->host, at->target,
				      vrms_effect_when(at));
		}
		ck_assert_msg(strcmp(text, rows[i].effects) == 0, "%s: '%s'", rows[i].name, text);
	}
}
END_TEST

START_TEST(a_commit_refuses_an_effect_that_is_not_allowed)
{
	char *before VRMS_CLEANUP(vrms_freep) = make_cib((struct state){0});
	char *after VRMS_CLEANUP(vrms_freep) = make_cib((struct state){OFF});
	const struct vrms_effect_policy policy = {allows_nothing};
	const struct vrms_cib_commit commit = {.policy = &policy,
					       .is_dry_run = true,
					       .before = before,
					       .after = after};
	struct vrms_error error = {""};

	ck_assert_int_eq(vrms_cib_commit(&commit, &error), -EBUSY);
	ck_assert_str_eq(error.text, "Pacemaker would stop web on n1");
}
END_TEST

int main(void)
{
	const TTest *const tests[] = {only_the_actions_that_a_change_causes_are_its_effects,
				      a_commit_refuses_an_effect_that_is_not_allowed};

	if (access("/usr/sbin/crm_simulate", X_OK) != 0) {
		puts("SKIP: there is no crm_simulate (Debian package: pacemaker-cli-utils)");
		return 77;
	}
	setenv("PATH", "/usr/sbin:/usr/bin:/sbin:/bin", 1);
	return unit_run("pacemaker_effects", tests, VRMS_COUNT_OF(tests));
}
