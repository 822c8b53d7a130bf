/* The comparison of a running domain with its definition.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "common/field.h"
#include "hypervisor/drift.h"
#include "tests/unit/unit.h"

#define DEVICES(text) "<devices>" text "</devices>"
#define DISK(path, more) \
	DEVICES("<disk><source file='" path "'/><target dev='vda'/>" more "</disk>")
#define CD(source)       DEVICES("<disk device='cdrom'>" source "<target dev='sda'/></disk>")
#define CARD(type, more) DEVICES("<interface type='" type "'>" more "</interface>")
#define A                DISK("/a", "")
#define B                DISK("/b", "")
#define C                DISK("/c", "")

enum { STEPS_MAX = 4 };

/* Each step has the running domain and the definition, and the first step is the boot.  The outcome
 * is the level after the last step, with "left" if the definition's disk must not be started. */
static const struct {
	const char *outcome, *steps[STEPS_MAX][2];
} histories[] = {
    {"",
     {{"<memory>1048576</memory><currentMemory>9</currentMemory><vcpu>1</vcpu>",
       "<memory unit='GiB'> 1 </memory>"}}},
    {"", {{DEVICES("<controller/><memballoon/><watchdog/>"), ""}}},
    {"", {{DISK("/a", "<mirror file='/b'/><backingStore><source file='/c'/></backingStore>"), A}}},
    {"", {{DISK("/a.TRANSIENT", "<transient/>"), DISK("/a", "<transient/>")}}},
    {"",
     {{CARD("bridge", "<mac address='0a'/><source network='n' bridge='virbr0'/>"),
       CARD("network", "<source network='n'/>")}}},
    {"",
     {{CARD("hostdev", "<mac address='0a'/>"),
       CARD("network", "<mac address='0A'/><source network='n'/>")}}},
    {"note", {{CD(""), CD("<source file='/gone'/>")}}},
    {"note",
     {{CD("<source file='/i'/>"), CD("<source file='/i'/>")}, {CD(""), CD("<source file='/i'/>")}}},
    {"note", {{A, A}, {A, B}, {A, B}}},
    {"note", {{A, A}, {A, ""}}},
    {"note", {{A, A}, {"", ""}, {"", A}}},
    {"warning", {{CD(""), CD("")}, {CD("<source file='/i'/>"), CD("")}}},
    {"warning", {{A, A}, {"", A}, {"", A}}},
    {"warning", {{"", ""}, {DISK("/a", "<readonly/>"), ""}}},
    {"warning", {{"", ""}, {DEVICES("<hostdev/>"), ""}}},
    {"error", {{"", ""}, {A, ""}}},
    {"error", {{A, A}, {A, C}, {B, C}}},
    {"error left", {{A, A}, {B, A}, {C, A}}},
    {"error left", {{A, A}, {B, A}, {A, B}}},
    {"", {{A, A}, {B, A}, {A, A}}},
};

static struct vrms_format take_step(const char *const sides[2], bool has_booted,
				    struct vrms_format *mark)
{
	const struct vrms_format live =
	    vrms_format("<domain><metadata>%s</metadata>%s</domain>", mark->text, sides[0]);
	const struct vrms_format defined = vrms_format("<domain>%s</domain>", sides[1]);
	struct vrms_drift drift VRMS_CLEANUP(vrms_drift_done) = {
	    .texts = {live.text, defined.text}};

	ck_assert_int_eq(vrms_drift_compare(&drift, NULL), 0);
	char *next VRMS_CLEANUP(vrms_freep) = vrms_drift_next_mark(&drift, has_booted);
	json_auto_t *rows = vrms_drift_report(&drift);
	const struct vrms_drift_part *disk = vrms_drift_find_disk(&drift, "vda");

	if (next != NULL) {
		*mark = vrms_format("%s", next);
	}
	return vrms_format("%s%s", vrms_field_text(json_array_get(rows, 0), "level"),
			   disk != NULL && vrms_drift_has_left(&drift, disk) ? " left" : "");
}

START_TEST(only_a_change_of_the_running_domain_raises_an_alarm)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(histories); i++) {
		struct vrms_format mark = {""}, outcome = {""};

		for (int step = 0; histories[i].steps[step][0] != NULL; step++) {
			outcome = take_step(histories[i].steps[step], step == 0, &mark);
		}
		ck_assert_msg(strcmp(outcome.text, histories[i].outcome) == 0,
			      "history %zu: \"%s\"", i, outcome.text);
	}
}
END_TEST

START_TEST(a_domain_that_was_always_persistent_is_reported_only_after_an_edit)
{
	for (int is_edited = 0; is_edited < 2; is_edited++) {
		struct vrms_drift drift VRMS_CLEANUP(
		    vrms_drift_done) = {.texts = {"<domain/>", "<domain/>",
						  is_edited ? "<domain><vcpu>2</vcpu></domain>"
							    : "<domain/>"},
					.host = "a",
					.is_persistent = true};

		ck_assert_int_eq(vrms_drift_compare(&drift, NULL), 0);
		json_auto_t *rows = vrms_drift_report(&drift);

		ck_assert_int_eq(json_array_size(rows), is_edited);
	}
}
END_TEST

START_TEST(libvirts_definition_may_stay_behind_a_change_of_both_sides)
{
	static const struct {
		const char *both, *own;
		size_t alarms;
	} steps[] = {{A, A, 0}, {B, A, 0}, {C, A, 0}, {"", A, 0}, {C, B, 1}, {A, "", 1}};
	struct vrms_format mark = {""};

	for (size_t i = 0; i < VRMS_COUNT_OF(steps); i++) {
		const struct vrms_format both =
		    vrms_format("<domain><metadata>%s</metadata>%s</domain>", mark.text,
				steps[i].both);
		const struct vrms_format own = vrms_format("<domain>%s</domain>", steps[i].own);
		struct vrms_drift drift VRMS_CLEANUP(
		    vrms_drift_done) = {.texts = {both.text, both.text, own.text},
					.is_persistent = true};

		ck_assert_int_eq(vrms_drift_compare(&drift, NULL), 0);
		char *next VRMS_CLEANUP(vrms_freep) = vrms_drift_next_mark(&drift, false);
		json_auto_t *rows = vrms_drift_report(&drift);

		ck_assert_msg(json_array_size(rows) == steps[i].alarms, "step %zu", i);
		mark = vrms_format("%s", next ?: mark.text);
	}
}
END_TEST

UNIT_MAIN("drift", libvirts_definition_may_stay_behind_a_change_of_both_sides,
	  only_a_change_of_the_running_domain_raises_an_alarm,
	  a_domain_that_was_always_persistent_is_reported_only_after_an_edit)
