/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/doctor/print.h"

#include "common/format.h"
#include "common/local_time.h"
#include "common/printable.h"
#include "common/style.h"

enum { PRINTED_MAX = 3, INDENT = 29, PIECE_BYTES = 512, COLUMNS = 78 };

/* Prints a text of any length through vrms_printable(), and returns true if nothing in it was
 * replaced.  If `out` is NULL, the text is only tested. */
static bool show(const char *text, FILE *out)
{
	bool is_same = true;

	while (*text != '\0') {
		char piece[PIECE_BYTES + 1];
		size_t size = strnlen(text, PIECE_BYTES);

		while (size > 1 && (text[size] & 0xc0) == 0x80) {
			size--;
		}
		*(char *)mempcpy(piece, text, size) = '\0';
		struct vrms_printable shown = vrms_printable(piece);

		is_same = is_same && strcmp(shown.text, piece) == 0;
		if (out != NULL) {
			fputs(shown.text, out);
		}
		text += size;
	}
	return is_same;
}

static void print_member(const char *before, const json_t *object, const char *key,
			 const char *after)
{
	fputs(before, stdout);
	(void)show(vrms_field_text(object, key), stdout);
	fputs(after, stdout);
}

bool vrms_doctor_can_fix(const json_t *finding)
{
	return vrms_field_true(finding, "fix") && show(vrms_field_text(finding, "mend"), NULL) &&
	       show(vrms_field_text(finding, "host"), NULL);
}

static void print_head(const char *word, const char *id)
{
	enum vrms_style style = strcmp(word, "error") == 0     ? VRMS_STYLE_ERROR
				: strcmp(word, "warning") == 0 ? VRMS_STYLE_WARNING
							       : VRMS_STYLE_PLAIN;

	vrms_style_begin(style, stdout);
	printf("%-8s", word);
	vrms_style_end(style, stdout);
	printf(" %-19s ", id);
}

void vrms_doctor_print_finding(const json_t *finding, bool is_whole)
{
	print_head(vrms_field_text(finding, "level"), vrms_field_text(finding, "id"));
	print_member("", finding, "text", "\n");
	printf("%*s", INDENT, "");
	if (vrms_field_has(finding, "host")) {
		print_member("on ", finding, "host", ": ");
	}
	if (!is_whole && vrms_doctor_can_fix(finding) &&
	    strlen(vrms_field_text(finding, "mend")) > COLUMNS) {
		print_member("vrms doctor --fix ", finding, "id", "\n");
	} else {
		print_member("", finding, "mend", "\n");
	}
}

static void print_muted_and_fine(const json_t *report)
{
	static const char *const lists[] = {"fine", "unjudged"};

	VRMS_EACH (finding, json_object_get(report, "muted")) {
		const json_t *mute = json_object_get(finding, "muted");

		print_head("muted", vrms_field_text(finding, "id"));
		print_member("", finding, "text", "\n");
		printf("%*suntil %s", INDENT, "",
		       vrms_local_time(vrms_field_int(mute, "until_s")).text);
		print_member(": ", mute, "why", "\n");
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(lists); i++) {
		VRMS_EACH (id, json_object_get(report, lists[i])) {
			printf("%-8s %s\n", lists[i], json_string_value(id));
		}
	}
}

static void print_summary(const json_t *report, bool all)
{
	const json_t *muted = json_object_get(report, "muted");
	size_t unjudged = vrms_field_count(report, "unjudged");
	int64_t first_s = INT64_MAX;

	printf("%zu %schecks are fine", vrms_field_count(report, "fine"),
	       vrms_field_count(report, "findings") > 0 ? "other " : "");
	if (unjudged > 0) {
		printf(", %zu without facts", unjudged);
	}
	fputs(all ? "" : " (--all shows them)", stdout);
	VRMS_EACH (finding, muted) {
		int64_t until_s = vrms_field_int(json_object_get(finding, "muted"), "until_s");

		first_s = until_s < first_s ? until_s : first_s;
	}
	if (json_array_size(muted) > 0) {
		printf("; %zu %s until %s", json_array_size(muted),
		       json_array_size(muted) == 1 ? "is muted" : "are muted, the first",
		       vrms_local_time(first_s).text);
	}
	putchar('\n');
}

void vrms_doctor_print(const json_t *report, bool all)
{
	const json_t *findings = json_object_get(report, "findings");
	int alike = 0;

	if (vrms_field_has(report, "alone")) {
		print_member("Only this host and the CIB are checked: ", report, "alone", "\n");
	}
	VRMS_EACH (finding, findings) {
		if (++alike <= PRINTED_MAX || all) {
			vrms_doctor_print_finding(finding, all);
		}
		if (!vrms_field_is(json_array_get(findings, finding_at + 1), "id",
				   vrms_field_text(finding, "id"))) {
			if (alike > PRINTED_MAX && !all) {
				printf("%*sand %d more of this kind\n", INDENT, "",
				       alike - PRINTED_MAX);
			}
			alike = 0;
		}
	}
	if (all) {
		print_muted_and_fine(report);
	}
	print_summary(report, all);
}

void vrms_doctor_print_script(const json_t *report)
{
	puts("#!/bin/sh\n# What vrms doctor would fix. Read it before you run it.\nset -eu");
	VRMS_EACH (finding, json_object_get(report, "findings")) {
		printf("\n# %s %s", vrms_field_text(finding, "level"),
		       vrms_field_text(finding, "id"));
		print_member(": ", finding, "text", "\n");
		if (!vrms_doctor_can_fix(finding)) {
			print_member("# by hand: ", finding, "mend", "\n");
			continue;
		}
		print_member("# undo: ", finding, "undo", "\n");
		if (vrms_field_has(finding, "host")) {
			fputs("if [ \"$(crm_node --name 2>/dev/null || uname -n)\" = ", stdout);
			vrms_shell_print(vrms_field_text(finding, "host"), stdout);
			print_member(" ]; then\n\t", finding, "mend", " || exit\nfi\n");
		} else {
			print_member("", finding, "mend", " || exit\n");
		}
	}
}

void vrms_doctor_print_plugin(const json_t *report)
{
	static const char *const words[] = {"OK", "WARNING", "CRITICAL"};
	const json_t *findings = json_object_get(report, "findings");
	const json_t *worst = json_array_get(findings, 0);
	struct vrms_printable shown = vrms_printable(vrms_field_text(worst, "text"));
	size_t counts[VRMS_ERROR + 1] = {0};

	VRMS_EACH (finding, findings) {
		counts[vrms_level_of(finding)]++;
	}
	for (char *at = shown.text; (at = strchr(at, '|')) != NULL;) {
		*at = '?'; /* a bar would start the performance data */
	}
	printf("VRMS %s - ", words[vrms_level_of(worst)]);
	if (vrms_level_of(worst) == VRMS_NOTE) {
		printf("%zu checks are fine", vrms_field_count(report, "fine"));
	} else {
		printf("%s: %s", vrms_field_text(worst, "id"), shown.text);
	}
	printf(" | errors=%zu warnings=%zu notes=%zu muted=%zu\n", counts[VRMS_ERROR],
	       counts[VRMS_WARNING], counts[VRMS_NOTE], vrms_field_count(report, "muted"));
}

static void print_wrapped(const char *text)
{
	while (strlen(text) > COLUMNS) {
		const char *blank = memrchr(text, ' ', COLUMNS);

		printf("%.*s\n", (int)(blank - text), text);
		text = blank + 1;
	}
	puts(text);
}

void vrms_doctor_print_check(const struct vrms_check *check)
{
	printf("%s (%s)\n\n", check->id, vrms_level_name(check->level));
	print_wrapped(check->about);
}

void vrms_doctor_print_manual(void)
{
	const struct vrms_check *check;

	puts(".TH VRMS-DOCTOR 7 2026-12-25 VRMS\n.SH NAME\nvrms-doctor \\- the checks of vrms "
	     "doctor\n"
	     ".SH DESCRIPTION\nEach check has an id that never changes, a level, and the facts "
	     "that it needs.\n"
	     "Those that need only cib, ring and losses also work on two files.\n"
	     "A finding comes with the command that fixes it.\n.SH CHECKS");
	for (size_t i = 0; (check = vrms_check_at(i)) != NULL; i++) {
		printf(".TP\n\\fB%s\\fR (%s; %s)\n", check->id, vrms_level_name(check->level),
		       check->needs);
		print_wrapped(check->about);
	}
	puts(".SH SEE ALSO\n.BR vrms-doctor (8)");
}
