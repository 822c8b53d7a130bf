/* report_steps.c - prints the section of the HTML page that lists each failure step by step.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>

#include "simulator/report/report_page.h"

/* A group of steps ends at the next fault, or where nothing happened for CALM_US. */
enum {
	GROUPS_SHOWN = 40,
	GROUPS_PRINTED = 5,
	STEPS_SHOWN = 5000,
	STEPS_OPEN = 60,
	CALM_US = 300000000
};

static size_t end_of_group(const struct vrms_sim_record *record, size_t first)
{
	size_t end = first + 1;

	while (end < record->step_count && end < STEPS_SHOWN &&
	       record->step[end].kind != VRMS_SIM_STEP_FAULT &&
	       record->step[end].at_us - record->step[end - 1].at_us < CALM_US) {
		end++;
	}
	return end;
}

/* Prints the steps that follow from one fault of a host, or a group of steps of VMs while no host
 * has failed. */
static void put_group(const struct vrms_sim_page *page, size_t first, size_t end)
{
	const struct vrms_sim_step *step = page->result->record.step, *head = &step[first];
	FILE *out = page->out;

	fprintf(out, "<summary>%.3f s: ", (double)head->at_us / 1e6);
	if (head->kind == VRMS_SIM_STEP_FAULT) {
		fprintf(out, "%s of ", vrms_sim_fault_word((enum vrms_sim_fault_kind)head->fault));
		vrms_sim_format_escape(out, page->scenario->node[head->node].name);
	} else {
		vrms_sim_format_escape(out,
				       vrms_sim_format_step(page->scenario, head, " on ").text);
	}
	fputs("</summary><table class=\"keyed\">\n", out);
	for (size_t i = first + 1; i < end; i++) {
		fprintf(out, "<tr><td>+%.3f s</td><td>",
			(double)(step[i].at_us - head->at_us) / 1e6);
		vrms_sim_format_escape(out,
				       vrms_sim_format_step(page->scenario, &step[i], " on ").text);
		fputs("</td></tr>\n", out);
	}
	if (end == first + 1) {
		fputs("<tr><td></td><td>No step before the next entry.</td></tr>\n", out);
	}
	fputs("</table></details>\n", out);
}

void vrms_sim_page_steps(const struct vrms_sim_page *page)
{
	const struct vrms_sim_record *record = &page->result->record;
	bool has_opened = false;
	size_t at = 0;

	fputs("<section><h2>Failures, step by step</h2>\n", page->out);
	for (int shown = 0; shown < GROUPS_SHOWN && at < record->step_count && at < STEPS_SHOWN;
	     shown++) {
		size_t end = end_of_group(record, at);
		bool is_short = end > at + 1 && end - at <= STEPS_OPEN;

		fprintf(page->out, "<details%s%s>",
			is_short && shown < GROUPS_PRINTED ? " class=\"printed\"" : "",
			is_short && !has_opened ? " open" : "");
		put_group(page, at, end);
		has_opened |= is_short;
		at = end;
	}
	int64_t left_out = (int64_t)(record->step_count - at) + record->steps_left_out;

	if (at == 0) {
		fputs("<p>None seen.</p>\n", page->out);
	} else if (left_out > 0) {
		fprintf(page->out,
			"<p class=\"news\">The %" PRId64
			" steps after %s are left out here. --json with --rows lists them.</p>\n",
			left_out, vrms_units_span_precise((double)record->step[at - 1].at_us).text);
	}
	fputs("</section>\n", page->out);
}
