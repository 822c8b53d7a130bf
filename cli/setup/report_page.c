/* Lays the report out as sections {title, figure, bad, lead, rows: [{label, text, bad}]}, and
 * prints them as text or as HTML.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <libxml/entities.h>
#include <time.h>

#include "cli/doctor/check.h"
#include "cli/setup/report.h"
#include "cli/base/text_page.h"
#include "common/units.h"
#include "web/page.h"

enum { ROWS_MAX = 40, TILES = 4, HEAD_LINES = 3 };

static struct vrms_quantity span(const json_t *object, const char *key)
{
	return vrms_units_span(vrms_value_int(object, key));
}

static struct vrms_format date(const json_t *object, const char *key)
{
	return vrms_format_date(vrms_value_int(object, key) / 1000);
}

static json_t *add_section(json_t *sections, const char *title, size_t figure, const char *lead)
{
	json_t *section = json_pack("{s:s, s:I, s:s, s:[]}", "title", title, "figure",
				    (json_int_t)figure, "lead", lead, "rows");

	return json_array_append_new(sections, section) == 0 ? section : NULL;
}

static void add_row(json_t *section, const char *label, const char *text, bool is_bad)
{
	if (vrms_field_count(section, "rows") >= ROWS_MAX && !is_bad) {
		vrms_field_add(section, "more", 1);
		return;
	}
	vrms_field_push(section, "rows",
			json_pack("{s:s, s:s, s:b}", "label", label, "text", text, "bad", is_bad));
	vrms_field_add(section, "bad", is_bad);
}

/* Adds a row with a formatted text. */
#define ADD_ROW(section, label, is_bad, ...) \
	add_row(section, label, vrms_format(__VA_ARGS__).text, is_bad)

static void add_losses(json_t *sections, const json_t *report)
{
	const json_t *losses = json_object_get(report, "losses");
	json_t *section = add_section(sections, "Losses of hosts", json_array_size(losses), "");

	VRMS_EACH (loss, losses) {
		struct vrms_format detection =
		    vrms_format(": noticed after about %s, with tuning after %s (token %s)",
				span(loss, "noticed_ms").text, span(loss, "tuned_ms").text,
				span(loss, "token_ms").text);

		ADD_ROW(section, date(loss, "at_ms").text, false, "%s %s%s",
			vrms_field_text(loss, "host"), vrms_field_text(loss, "why"),
			vrms_field_true(loss, "on_request") ? "" : detection.text);
	}
}

static const char *outcome_of(const json_t *stall)
{
	return vrms_field_is(stall, "outcome", "fenced")      ? "a false alarm, and a fence"
	       : vrms_field_is(stall, "outcome", "spared")    ? "a false alarm, but no fence"
	       : vrms_field_is(stall, "outcome", "disturbed") ? "a new ring with the same hosts"
							      : "no effect";
}

static void add_stalls(json_t *sections, const json_t *report)
{
	struct vrms_format lead = vrms_format("Harmless delays below a second, not listed: %lld.",
					      vrms_field_int(report, "harmless"));
	json_t *section = add_section(sections, "False alarms with tuning",
				      (size_t)vrms_field_int(report, "false_alarms"), lead.text);
	int64_t fatal_ms = 0;

	VRMS_EACH (stall, json_object_get(report, "stalls")) {
		bool is_host = vrms_field_is(stall, "what", "host"),
		     is_fenced = vrms_field_is(stall, "outcome", "fenced");

		ADD_ROW(section, date(stall, "at_ms").text, is_fenced, "%s %s %s: %s (token %s)",
			vrms_field_text(stall, "host"),
			is_host ? "froze for" : "missed the token for at least",
			span(stall, "for_ms").text, outcome_of(stall),
			span(stall, "token_ms").text);
		if (is_host && is_fenced && vrms_value_int(stall, "for_ms") > fatal_ms) {
			fatal_ms = vrms_value_int(stall, "for_ms");
		}
	}
	if (fatal_ms > 0) {
		ADD_ROW(section, "before tuning", true,
			"find the cause, or write longest_pause = %llds into vrmsd.conf",
			(long long)fatal_ms / 1000 + 1);
	}
}

static void add_dangers(json_t *sections, const json_t *report)
{
	const json_t *dangers = json_object_get(report, "not_survived"),
		     *vms = json_object_get(report, "no_backup");
	json_t *section =
	    add_section(sections, "Failures not survived today", json_array_size(dangers), "");

	if (!vrms_field_true(report, "judged")) {
		add_row(section, "unknown", "Pacemaker or the plan gave no answer", true);
	}
	VRMS_EACH (danger, dangers) {
		add_row(section, vrms_field_text(danger, "failure"),
			vrms_field_text(danger, "text"), true);
	}
	section = add_section(
	    sections, "VMs without a backup", json_array_size(vms),
	    vrms_field_true(report, "has_repository")
		? ""
		: "No repository of vrms-backup was read; backups by other software are not seen.");
	if (json_array_size(vms) > 0) {
		add_row(section, "no backup", vrms_format_list(vms, ROWS_MAX).text, true);
	}
}

static json_t *make_sections(const json_t *report)
{
	const json_t *findings = json_object_get(report, "findings"),
		     *failures = json_object_get(report, "vm_failures");
	json_t *sections = json_array();

	add_losses(sections, report);
	add_stalls(sections, report);
	add_dangers(sections, report);
	json_t *section = add_section(sections, "Failures of VMs", json_array_size(failures),
				      json_array_size(failures) > 0
					  ? "Outside a trial vrmsd tells Pacemaker at once."
					  : "");

	VRMS_EACH (failure, failures) {
		ADD_ROW(section, date(failure, "at_ms").text, false, "%s: %s",
			vrms_field_text(failure, "vm"), vrms_field_text(failure, "text"));
	}
	section = add_section(sections, "Findings of vrms doctor", json_array_size(findings), "");
	VRMS_EACH (finding, findings) {
		ADD_ROW(section, vrms_field_text(finding, "level"),
			vrms_level_of(finding) == VRMS_ERROR, "%s (%s)",
			vrms_field_text(finding, "text"), vrms_field_text(finding, "id"));
	}
	VRMS_EACH (each, sections) {
		if (vrms_field_has(each, "more")) {
			vrms_field_set_text(each, "lead",
					    vrms_format("%lld more rows are in --json. %s",
							vrms_field_int(each, "more"),
							vrms_field_text(each, "lead"))
						.text);
		}
	}
	return sections;
}

/* Returns the title, two lines about the observed period, and a warning for each host whose journal
 * is incomplete. */
static json_t *make_head(const json_t *report)
{
	time_t end_s = vrms_value_int(report, "to_ms") / 1000;
	int64_t span_ms = vrms_value_int(report, "to_ms") - vrms_value_int(report, "from_ms");
	const char *cluster = vrms_field_text(report, "cluster");
	struct tm parts = {.tm_zone = ""};

	localtime_r(&end_s, &parts);
	json_t *head = json_pack(
	    "[o, o, o]",
	    json_sprintf("Trial of %s: %s", cluster[0] == '\0' ? "the cluster" : cluster,
			 vrms_units_span(span_ms).text),
	    json_sprintf("%s to %s %s, on %s", date(report, "from_ms").text,
			 date(report, "to_ms").text, parts.tm_zone,
			 vrms_format_list(json_object_get(report, "hosts"), ROWS_MAX).text),
	    json_sprintf(
		"Token: %s; the tuner's last choice: %s. Results with tuning are simulated.",
		span(report, "configured_ms").text, span(report, "token_ms").text));

	VRMS_EACH_MEMBER (host, why, json_object_get(report, "unread")) {
		json_array_append_new(head, json_sprintf("Incomplete for %s: %s", host,
							 json_string_value(why) ?: "?"));
	}
	return head;
}

void vrms_setup_report_print(const json_t *report)
{
	struct vrms_page page VRMS_CLEANUP(vrms_page_done) = vrms_page_open();
	json_auto_t *head = make_head(report), *sections = make_sections(report);

	VRMS_EACH (line, head) {
		vrms_page_add(&page,
			      line_at == 0           ? VRMS_STYLE_HEAD
			      : line_at < HEAD_LINES ? VRMS_STYLE_PLAIN
						     : VRMS_STYLE_WARNING,
			      "%s", json_string_value(line));
	}
	VRMS_EACH (section, sections) {
		const json_t *rows = json_object_get(section, "rows");
		int width = vrms_page_widest(rows, "label", 7, 30);

		vrms_page_gap(&page);
		vrms_page_add(&page, VRMS_STYLE_HEAD, "%s: %lld", vrms_field_text(section, "title"),
			      vrms_field_int(section, "figure"));
		VRMS_EACH (row, rows) {
			vrms_page_entry(
			    &page,
			    vrms_field_true(row, "bad") ? VRMS_STYLE_ERROR : VRMS_STYLE_PLAIN,
			    vrms_format("  %-*s", width, vrms_field_text(row, "label")).text,
			    vrms_field_text(row, "text"), "");
		}
		if (!vrms_field_is(section, "lead", "")) {
			vrms_page_add(&page, VRMS_STYLE_PLAIN, "  %s",
				      vrms_field_text(section, "lead"));
		}
	}
	vrms_page_print(&page);
}

static void put(FILE *out, const char *tag, const char *class, const char *text)
{
	xmlChar *escaped = xmlEncodeSpecialChars(NULL, BAD_CAST text);

	fprintf(out, "<%s class=\"%s\">%s</%s>\n", tag, class,
		escaped != NULL ? (char *)escaped : "", tag);
	xmlFree(escaped);
}

static void put_section(FILE *out, const json_t *section)
{
	fputs("<section>", out);
	put(out, "h2", "",
	    vrms_format("%s: %lld", vrms_field_text(section, "title"),
			vrms_field_int(section, "figure"))
		.text);
	fputs("<table class=\"keyed\">", out);
	VRMS_EACH (row, json_object_get(section, "rows")) {
		fputs("<tr>", out);
		put(out, "th", "", vrms_field_text(row, "label"));
		put(out, "td", vrms_field_true(row, "bad") ? "bad" : "",
		    vrms_field_text(row, "text"));
		fputs("</tr>", out);
	}
	fputs("</table>", out);
	put(out, "p", "dim", vrms_field_text(section, "lead"));
	fputs("</section>\n", out);
}

void vrms_setup_report_html(const json_t *report, FILE *out)
{
	json_auto_t *head = make_head(report), *sections = make_sections(report);

	fputs("<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\n"
	      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n",
	      out);
	put(out, "title", "", json_string_value(json_array_get(head, 0)));
	fprintf(out,
		"<style>\n%s.keyed tr > :first-child { width: min(10rem, 30vw); "
		"}\n</style>\n<script>\n%s</script></head><body>\n",
		vrms_page_css(), vrms_page_js());
	VRMS_EACH (line, head) {
		put(out, line_at == 0 ? "h1" : "p",
		    line_at == 0           ? ""
		    : line_at < HEAD_LINES ? "dim"
					   : "news",
		    json_string_value(line));
	}
	fputs("<div class=\"tiles\">", out);
	for (size_t i = 0; i < TILES; i++) {
		const json_t *section = json_array_get(sections, i);

		fprintf(out, "<div class=\"tile\"><b class=\"%s\">%lld</b>%s</div>\n",
			vrms_field_int(section, "bad") > 0 ? "bad" : "",
			vrms_field_int(section, "figure"), vrms_field_text(section, "title"));
	}
	fputs("</div>\n", out);
	VRMS_EACH (section, sections) {
		put_section(out, section);
	}
	fputs("</body></html>\n", out);
}
