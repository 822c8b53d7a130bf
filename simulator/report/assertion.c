/* assertion.c - "detect.p99_ms < 1000": figures held against limits, for CI.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <fnmatch.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/field.h"
#include "common/format.h"
#include "common/word_list.h"
#include "simulator/report/report.h"

static const struct {
	const char *sign;
	bool less, equal, greater;
} operators[] = {
    {"<=", true, true, false}, {">=", false, true, true}, {"==", false, true, false},
    {"!=", true, false, true}, {"<", true, false, false}, {">", false, false, true},
};

int vrms_sim_assertion_parse(const char *text, struct vrms_sim_assertion *assertion,
			     struct vrms_error *error)
{
	size_t length = strcspn(text, " <>=!");
	const char *sign = text + length + strspn(text + length, " ");
	size_t sign_length = strspn(sign, "<>=!");
	char *end;

	memset(assertion, 0, sizeof(*assertion));
	if (length == 0 || length >= sizeof(assertion->path) || sign_length == 0 ||
	    sign_length >= sizeof(assertion->operator)) {
		return vrms_error_set(error, -EINVAL, "\"%s\" is not FIGURE OPERATOR NUMBER", text);
	}
	memcpy(assertion->path, text, length);
	memcpy(assertion->operator, sign, sign_length);
	assertion->limit = strtod(sign + sign_length, &end);
	if (end == sign + sign_length || *end != '\0' || isnan(assertion->limit)) {
		return vrms_error_set(error, -EINVAL, "\"%s\": a number has to follow %s", text,
				      assertion->operator);
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(operators); i++) {
		if (strcmp(operators[i].sign, assertion->operator) == 0) {
			return 0;
		}
	}
	return vrms_error_set(error, -EINVAL, "\"%s\": %s is no comparison", text,
			      assertion->operator);
}

/* Keys may have dots themselves: names of VMs do. */
static const json_t *find(const json_t *object, const char *path)
{
	const json_t *value = json_object_get(object, path);

	for (const char *dot = strchr(path, '.'); value == NULL && object != NULL && dot != NULL;
	     dot = strchr(dot + 1, '.')) {
		value = find(json_object_getn(object, path, (size_t)(dot - path)), dot + 1);
	}
	return value;
}

/* VMs that never came back are the slowest of all: a quantile that falls among them is as long as
 * their wait.  Returns that wait, or NAN for other figures. */
static double unfinished_ms(const json_t *figures, const char *path)
{
	static const struct {
		const char *path;
		double share;
	} quantiles[] = {{"recover.p50_ms", 0.5},
			 {"recover.p90_ms", 0.9},
			 {"recover.p99_ms", 0.99},
			 {"recover.max_ms", 1}};
	double done = json_number_value(find(figures, "recover.count"));
	double open = json_number_value(find(figures, "unrecovered.count"));
	double wait_ms = json_number_value(find(figures, "unrecovered.max_ms"));

	for (size_t i = 0; i < VRMS_COUNT_OF(quantiles); i++) {
		if (strcmp(quantiles[i].path, path) == 0 &&
		    quantiles[i].share * (done + open) > done) {
			return wait_ms;
		}
	}
	return NAN;
}

/* The JSON has 0 for the times and the balance of failures that never happened. */
static bool is_unmeasured(const json_t *figures, const char *path)
{
	if (fnmatch("@(?(vm_|sick_)detect|recover|split|balance).!(*count)", path, FNM_EXTMATCH) !=
	    0) {
		return false;
	}
	int length = (int)(strrchr(path, '.') - path);

	return json_number_value(find(figures, vrms_format("%.*s.count", length, path).text)) == 0;
}

double vrms_sim_figure(const json_t *figures, const char *path)
{
	if (vrms_starts_with(path, "before.")) {
		return vrms_sim_figure(json_object_get(figures, "before"),
				       path + strlen("before."));
	}
	const json_t *value = find(figures, path);
	bool is_known = json_is_number(value) && !is_unmeasured(figures, path);

	return fmax(is_known ? json_number_value(value) : (double)NAN,
		    unfinished_ms(figures, path));
}

static bool holds(const struct vrms_sim_assertion *assertion, double value)
{
	size_t i = 0;

	while (strcmp(operators[i].sign, assertion->operator) != 0) {
		i++;
	}
	return (value < assertion->limit && operators[i].less) ||
	       (value == assertion->limit && operators[i].equal) ||
	       (value > assertion->limit && operators[i].greater);
}

/* `meaning` explains a failure, and may be NULL.  Only a failed test has a message with the value,
 * so that a limit for wall_s does not make the outputs differ from run to run. */
static void add_test(json_t *figures, const struct vrms_sim_assertion *assertion, double value,
		     const char *meaning)
{
	struct vrms_format name =
	    vrms_format("%s %s %.10g", assertion->path, assertion->operator, assertion->limit);
	struct vrms_format message = vrms_format("%s, it is %.10g", name.text, value);
	bool is_met = holds(assertion, value);

	if (isnan(value)) {
		message =
		    vrms_format("%s, but nothing happened that this figure measures", name.text);
	} else if (value == unfinished_ms(figures, assertion->path)) {
		vrms_format_append(&message, " or more: VMs are still down at the end");
	} else if (meaning != NULL) {
		vrms_format_append(&message, ": %s", meaning);
	}
	vrms_field_push(figures, "tests",
			json_pack("{s:s, s:b, s:s*}", "name", name.text, "holds", is_met, "message",
				  is_met ? NULL : message.text));
}

/* `asserted` has the paths of the user's assertions, which decide alone about their rules. */
static void add_own_tests(json_t *figures, const json_t *asserted, bool tests_input)
{
	static const struct vrms_sim_assertion fails = {"input.traced_faults", ">", 0};
	static const struct vrms_sim_assertion runs = {"input.running_vms", ">", 0};

	for (enum vrms_sim_rule rule = 0; rule < VRMS_SIM_RULE_COUNT; rule++) {
		struct vrms_sim_assertion kept = {"", "==", 0};

		snprintf(kept.path, sizeof(kept.path), "rules.%s", vrms_sim_rule_word(rule));
		if (!vrms_field_has(asserted, kept.path) &&
		    !vrms_field_has(asserted, "violations")) {
			add_test(figures, &kept, vrms_sim_figure(figures, kept.path),
				 vrms_sim_rule_text(rule));
		}
	}
	if (tests_input) {
		add_test(figures, &fails, vrms_sim_figure(figures, fails.path),
			 "a trace without a fault tests nothing");
		add_test(figures, &runs, vrms_sim_figure(figures, runs.path),
			 "a cluster without a running VM tests nothing");
	}
}

int vrms_sim_tests_add(json_t *figures, const struct vrms_texts *assertions, bool tests_input,
		       double wall_s, struct vrms_error *error)
{
	json_auto_t *asserted = json_object();

	for (size_t i = 0; i < assertions->count; i++) {
		struct vrms_sim_assertion assertion;
		int rc = vrms_sim_assertion_parse(assertions->rows[i], &assertion, error);

		if (rc < 0) {
			return rc;
		}
		const char *path = assertion.path;
		const json_t *value = find(figures, path);

		if (!json_is_number(value) && !json_is_null(value)) {
			return vrms_error_set(error, -ENOENT, "there is no figure \"%s\"", path);
		}
		double figure =
		    strcmp(path, "wall_s") == 0 ? wall_s : vrms_sim_figure(figures, path);

		/* A scenario may be meant to show that nothing happens, as when a freeze is
		 * survived. */
		if (isnan(figure) && !tests_input && json_is_number(value)) {
			figure = json_number_value(value);
		}
		add_test(figures, &assertion, figure, NULL);
		vrms_field_set_bool(asserted, path, true);
	}
	add_own_tests(figures, asserted, tests_input);
	return 0;
}

size_t vrms_sim_tests_failed(const json_t *figures)
{
	size_t count = 0;

	VRMS_EACH (test, json_object_get(figures, "tests")) {
		count += !vrms_field_true(test, "holds");
	}
	return count;
}
