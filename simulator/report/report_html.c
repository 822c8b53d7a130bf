/* report_html.c - one page with everything in it: the bad news, timelines, what was simulated.
 *
 * Drawn as SVG here, so that the page needs no script, no network, and prints.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "common/field.h"
#include "common/format.h"
#include "simulator/report/report_page.h"
#include "simulator/scenario/settings.h"
#include "web/page.h"

static void put_paths(const struct vrms_sim_page *page)
{
	for (int i = 0; i < page->inputs->count; i++) {
		fputs(i > 0 ? ", " : "", page->out);
		vrms_sim_format_escape(page->out, page->inputs->paths[i]);
	}
}

static void put_head(const struct vrms_sim_page *page)
{
	const struct vrms_sim_result *result = page->result;

	fputs("<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\n"
	      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
	      "<title>vrms-sim: ",
	      page->out);
	put_paths(page);
	fprintf(page->out,
		"</title>\n<style>\n%s</style>\n"
		"<script>\n%s</script></head><body>\n",
		vrms_page_css(), vrms_page_js());
	fprintf(page->out, "<h1>%d host%s, %d VM%s, %s</h1><p class=\"dim\">Simulated from <code>",
		result->node_count, result->node_count == 1 ? "" : "s", result->vm_count,
		result->vm_count == 1 ? "" : "s",
		vrms_units_span_precise((double)result->simulated_us).text);
	put_paths(page);
	fprintf(page->out, "</code> with seed %" PRId64 ". <a href=\"#input\">Settings</a></p>\n",
		page->scenario->settings.seed);
}

static void put_count(FILE *out, const char *what, int64_t count)
{
	if (count > 0) {
		fprintf(out, "<p class=\"news\">%s: <b>%" PRId64 "</b></p>\n", what, count);
	}
}

static void put_news(const struct vrms_sim_page *page)
{
	const struct vrms_sim_record *record = &page->result->record;
	int64_t without_quorum = 0, without_room = 0;

	for (int vm = 0; vm < page->result->vm_count; vm++) {
		without_quorum += record->downtime[vm].cause_us[VRMS_SIM_CAUSE_NO_QUORUM] > 0;
		without_room += record->downtime[vm].cause_us[VRMS_SIM_CAUSE_NO_ROOM] > 0;
	}
	put_count(page->out, "VMs that are still down at the end", record->unfinished);
	put_count(page->out, "VMs that were down for lack of quorum", without_quorum);
	put_count(page->out, "VMs that were down for lack of room", without_room);
	put_count(page->out, "Refused requests to migrate or relocate", record->refused_moves);
	put_count(page->out, "Broken lines of the input that were skipped",
		  page->scenario->skipped_lines);
}

static void put_text(FILE *out, const char *before, const char *text, const char *behind)
{
	fputs(before, out);
	vrms_sim_format_escape(out, text);
	fputs(behind, out);
}

static void put_tests(const struct vrms_sim_page *page)
{
	const json_t *tests = json_object_get(page->figures, "tests");
	FILE *out = page->out;

	fprintf(out, "<section><h2>%zu of %zu tests passed</h2>\n",
		json_array_size(tests) - vrms_sim_tests_failed(page->figures),
		json_array_size(tests));
	VRMS_EACH (test, tests) {
		if (!vrms_field_true(test, "holds")) {
			put_text(out,
				 "<p class=\"news\">Failed: ", vrms_field_text(test, "message"),
				 "</p>\n");
		}
	}
	fputs("<details class=\"printed\"><summary>Tests that passed</summary><ul "
	      "class=\"columns\">\n",
	      out);
	VRMS_EACH (test, tests) {
		if (vrms_field_true(test, "holds")) {
			put_text(out, "<li><code>", vrms_field_text(test, "name"),
				 "</code></li>\n");
		}
	}
	fputs("</ul></details></section>\n", out);
}

static void put_notes(const struct vrms_sim_page *page)
{
	if (page->scenario->note_count == 0) {
		return;
	}
	fputs("<section><h2>What was assumed or left out</h2><ul>\n", page->out);
	for (int i = 0; i < page->scenario->note_count; i++) {
		put_text(page->out, "<li>", page->scenario->note[i], "</li>\n");
	}
	fputs("</ul></section>\n", page->out);
}

static const struct vrms_quantity none = {"none seen"};

static struct vrms_quantity quantile(const json_t *row, const char *key)
{
	return vrms_field_int(row, "count") == 0
		   ? none
		   : vrms_units_span_precise(vrms_field_real(row, key) * 1000);
}

static void put_tile(FILE *out, const char *value, const char *label)
{
	fprintf(out, "<div class=\"tile\"><b>%s</b>%s</div>\n", value, label);
}

static void put_tiles(const struct vrms_sim_page *page)
{
	const struct vrms_sim_record *record = &page->result->record;
	struct vrms_sim_downtime sum = vrms_sim_downtime_sum(page->result);
	const struct {
		const char *label;
		int64_t count;
	} counts[] = {{"failures of hosts and VMs", (int64_t)record->failure_count},
		      {"fences", record->fences},
		      {"needless fences", record->needless_fences},
		      {"rules broken", record->broken_count}};
	int64_t longest_us = vrms_sim_page_longest_us(page);
	FILE *out = page->out;
	char text[32];

	fputs("<div class=\"tiles\">\n", out);
	/* Rounded down: an outage never reads as 100 %. */
	snprintf(text, sizeof(text), "%.4f %%", floor(page->result->availability * 1e6) / 1e4);
	put_tile(out, page->result->vm_count > 0 ? text : "no VMs", "availability");
	put_tile(out,
		 sum.outages > 0 ? vrms_units_span_precise((double)sum.longest_us).text : none.text,
		 "longest outage of a VM");
	put_tile(out, quantile(json_object_get(page->figures, "detect"), "max_ms").text,
		 "longest time to notice a lost host");
	put_tile(out,
		 longest_us >= 0 ? vrms_units_span_precise((double)longest_us).text : none.text,
		 "longest fail-over, with the guests' boot");
	for (size_t i = 0; i < VRMS_COUNT_OF(counts); i++) {
		snprintf(text, sizeof(text), "%" PRId64, counts[i].count);
		put_tile(out, text, counts[i].label);
	}
	fputs("</div>\n", out);
}

static void put_row(FILE *out, const char *label, const json_t *row)
{
	static const char *const keys[] = {"p50_ms", "p90_ms", "p99_ms", "max_ms"};
	static const int percents[] = {50, 90, 99, 100};
	int64_t count = vrms_field_int(row, "count");

	fprintf(out, "<tr><td>%s</td>", label);
	if (count == 0) {
		fprintf(out, "<td colspan=\"5\" class=\"dim\">%s</td></tr>\n", none.text);
		return;
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(keys); i++) {
		fprintf(out, "<td>%s</td>",
			vrms_sim_has_quantile(count, percents[i]) ? quantile(row, keys[i]).text
								  : "&ndash;");
	}
	fprintf(out, "<td>%" PRId64 "</td></tr>\n", count);
}

static void put_times(const struct vrms_sim_page *page)
{
	const json_t *split = json_object_get(page->figures, "split");
	FILE *out = page->out;

	fputs("<section><h2>Where the time of an outage goes</h2>\n", out);
	vrms_sim_page_split(page);
	fputs("<div class=\"wide\"><table class=\"numbers\"><tr><th></th><th>median</th>"
	      "<th>90 %</th><th>99 %</th><th>longest</th><th>count</th></tr>\n",
	      out);
	put_row(out, "host lost: noticed", json_object_get(page->figures, "detect"));
	put_row(out, "then fence asked for", json_object_get(split, "decide"));
	put_row(out, "then fenced", json_object_get(split, "fence"));
	put_row(out, "then all VMs running", json_object_get(split, "start"));
	put_row(out, "host sick: noticed", json_object_get(page->figures, "sick_detect"));
	put_row(out, "VM failed: noticed", json_object_get(page->figures, "vm_detect"));
	put_row(out, "any failure: VM running", json_object_get(page->figures, "recover"));
	fputs("</table></div><p class=\"dim\">The last row counts each VM that was started again, "
	      "also after a crash or an I/O error, and leaves out the guest's boot. A dash means "
	      "that "
	      "there are too few values.</p></section>\n",
	      out);
}

/* Those that differ from their defaults, or the others. */
static void put_settings(const struct vrms_sim_page *page, bool changed)
{
	struct vrms_sim_settings defaults = {0};
	const struct vrms_param *table = vrms_sim_settings_table.rows;

	vrms_params_default(table, vrms_sim_settings_table.count, &defaults);
	fputs("<ul class=\"columns\">\n", page->out);
	for (size_t i = 0; i < vrms_sim_settings_table.count; i++) {
		char value[64], fallback[64];

		vrms_param_print(&table[i], &page->scenario->settings, value, sizeof(value));
		vrms_param_print(&table[i], &defaults, fallback, sizeof(fallback));
		if ((strcmp(value, fallback) != 0) == changed) {
			fprintf(page->out, "<li><code>%s.%s = %s</code></li>\n", table[i].section,
				table[i].name, changed ? value : table[i].fallback);
		}
	}
	fputs("</ul>\n", page->out);
}

static void put_device(FILE *out, const struct vrms_sim_device *device)
{
	const struct vrms_param *table = vrms_sim_device_table.rows;

	fputs("<p>Fence device <code>", out);
	vrms_sim_format_escape(out, device->name);
	for (size_t i = 0; i < vrms_sim_device_table.count; i++) {
		char value[64];

		vrms_param_print(&table[i], device, value, sizeof(value));
		fprintf(out, "%s %s=%s", i == 0 ? ":" : ",", table[i].name, value);
	}
	fputs("</code></p>\n", out);
}

static void put_input(const struct vrms_sim_page *page)
{
	const struct vrms_sim_scenario *scenario = page->scenario;
	int64_t token_us =
	    vrms_sim_token_us(&scenario->settings, vrms_sim_scenario_ring_count(scenario));
	FILE *out = page->out;

	fputs("<section id=\"input\"><h2>Input and settings</h2><p><code>", out);
	put_paths(page);
	fprintf(out,
		"</code>: %zu faults and repairs, %s with rules. The configured token, with "
		"its coefficient, is %s.</p>\n",
		scenario->fault_count, vrms_format_vm_count(scenario->ruled_count).text,
		vrms_units_span_precise((double)token_us).text);
	put_settings(page, true);
	for (int i = 0; i < scenario->device_count; i++) {
		put_device(out, &scenario->device[i]);
	}
	fputs("<details class=\"printed\"><summary>Settings at their defaults</summary>\n", out);
	put_settings(page, false);
	fputs("</details></section>\n", out);
}

static void put_page(FILE *out, void *context)
{
	struct vrms_sim_page *page = context;

	page->out = out;
	put_head(page);
	put_news(page);
	put_tests(page);
	vrms_sim_page_change(page);
	put_tiles(page);
	put_notes(page);
	vrms_sim_page_hosts(page);
	vrms_sim_page_vms(page);
	put_times(page);
	vrms_sim_page_detection(page);
	vrms_sim_page_levels(page);
	put_input(page);
	vrms_sim_page_steps(page);
	fputs("</body></html>\n", out);
}

int vrms_sim_report_html(const char *path, const struct vrms_sim_inputs *inputs,
			 const struct vrms_sim_scenario *scenario,
			 const struct vrms_sim_result *result, const json_t *figures,
			 struct vrms_error *error)
{
	struct vrms_sim_page page = {.inputs = inputs,
				     .scenario = scenario,
				     .result = result,
				     .figures = figures};

	return vrms_sim_save_output(path, put_page, &page, error);
}
