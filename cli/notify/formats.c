/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/notify/formats.h"

#include <errno.h>
#include <sys/param.h>
#include <time.h>

#include "cli/notify/draft.h"
#include "cli/notify/incidents.h"
#include "cli/notify/template.h"
#include "common/alloc.h"
#include "common/field.h"
#include "common/format.h"
#include "common/local_time.h"

enum {
	/* With "Subject: ", its frame and one more character, a word stays within 76 columns. */
	WORD_COLUMNS = 42,
	BODY_COLUMNS = 72,
	/* ntfy takes 4095 bytes, Telegram 4096 characters and Discord 2000.  No way of counting a
	 * text gives more than the bytes of the whole body, so those are limited. */
	BODY_BYTES = 4095,
	DISCORD_BYTES = 2000,
	SUBJECT_BYTES_MIN = 40,
	EVENT_EXPIRES_S = 3600,
	PROBLEM_EXPIRES_S = 30 * 86400,
};

static bool is_literal(char c)
{
	return c >= ' ' && c <= '~' && c != '=';
}

/* Appends a header's text.  Unless it is plain ASCII, it becomes encoded words, each of which has
 * whole characters: RFC 2047, 4.2 and 5. */
static void append_header_text(char **mail, const char *text)
{
	size_t plain = 0;
	int columns = 0;

	while (is_literal(text[plain])) {
		plain++;
	}
	if (text[plain] == '\0') {
		vrms_xappendf(mail, "%s\r\n", text);
		return;
	}
	vrms_xappendf(mail, "=?utf-8?q?");
	for (const char *c = text; *c != '\0'; c++) {
		bool stays = is_literal(*c) && strchr(" ?_", *c) == NULL;

		if (columns >= WORD_COLUMNS && (*c & 0xc0) != 0x80) {
			vrms_xappendf(mail, "?=\r\n =?utf-8?q?");
			columns = 0;
		}
		vrms_xappendf(mail, stays ? "%c" : "=%02X", (unsigned char)*c);
		columns += stays ? 1 : 3;
	}
	vrms_xappendf(mail, "?=\r\n");
}

/* Source: RFC 2045, 6.7.  libcurl doubles a dot at the start of a line. */
static void append_quoted_printable(char **mail, const char *text)
{
	int columns = 0;

	for (const char *c = text; *c != '\0'; c++) {
		bool stays = is_literal(*c) && !(*c == ' ' && c[1] == '\n');

		if (*c == '\n' || columns >= BODY_COLUMNS) {
			vrms_xappendf(mail, "%s\r\n", *c == '\n' ? "" : "=");
			columns = 0;
		}
		if (*c != '\n') {
			vrms_xappendf(mail, stays ? "%c" : "=%02X", (unsigned char)*c);
			columns += stays ? 1 : 3;
		}
	}
}

char *vrms_notify_format_mail(const json_t *message, const char *from, const char *to)
{
	static const char days[] = "SunMonTueWedThuFriSat",
			  months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	time_t at = vrms_field_amount(message, "at_s");
	struct tm utc = {0};

	/* strftime() would take the names from the locale. */
	gmtime_r(&at, &utc);
	char *mail = vrms_xasprintf("Date: %.3s, %d %.3s %d %02d:%02d:%02d +0000\r\n"
				    "From: VRMS <%s>\r\n"
				    "To: %s\r\n"
				    "Message-ID: <%s@vrms.invalid>\r\n"
				    "Auto-Submitted: auto-generated\r\n"
				    "MIME-Version: 1.0\r\n"
				    "Content-Type: text/plain; charset=utf-8\r\n"
				    "Content-Transfer-Encoding: quoted-printable\r\n"
				    "Subject: ",
				    &days[3 * utc.tm_wday], utc.tm_mday, &months[3 * utc.tm_mon],
				    1900 + utc.tm_year, utc.tm_hour, utc.tm_min, utc.tm_sec, from,
				    to, vrms_field_text(message, "id"));

	append_header_text(&mail, vrms_field_text(message, "subject"));
	vrms_xappendf(&mail, "\r\n");
	append_quoted_printable(&mail, vrms_field_text(message, "text"));
	return mail;
}

/* Slack reads <...> as a link or a mention: "Escaping text" in its guide to formatting. */
static json_t *for_slack(const char *text)
{
	char *escaped VRMS_CLEANUP(vrms_freep) = NULL;

	for (const char *c = text; *c != '\0'; c++) {
		const char *entity = *c == '&'   ? "&amp;"
				     : *c == '<' ? "&lt;"
				     : *c == '>' ? "&gt;"
						 : NULL;

		vrms_xappendf(&escaped, "%s", entity ?: (char[]){*c, '\0'});
	}
	return json_pack("{s:s, s:b}", "text", escaped, "mrkdwn", false);
}

/* Discord reads Markdown, in which a backslash makes the next sign text. */
static json_t *for_discord(const char *text)
{
	char *escaped VRMS_CLEANUP(vrms_freep) = vrms_xstrdup("");

	for (const char *c = text; *c != '\0'; c++) {
		vrms_xappendf(&escaped, "%s%c", strchr("\\*_~`|<[#", *c) != NULL ? "\\" : "", *c);
	}
	return json_pack("{s:s, s:{s:[]}}", "content", escaped, "allowed_mentions", "parse");
}

/* `values` has the members of the message and the other placeholders.  Returns NULL on an error. */
static char *make_body(const json_t *values, const json_t *target, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_xasprintf("%s\n\n%s", vrms_field_text(values, "subject"),
			   vrms_field_text(values, "text"));
	json_auto_t *body = NULL;

	if (vrms_field_is(target, "format", "text")) {
		return VRMS_TAKE(text);
	}
	if (vrms_field_has(target, "template")) {
		body =
		    vrms_notify_template_fill(json_object_get(target, "template"), values, error);
	} else if (vrms_field_is(target, "format", "slack")) {
		body = for_slack(text);
	} else if (vrms_field_is(target, "format", "discord")) {
		body = for_discord(text);
	} else {
		body = json_object();
		VRMS_FIELD_COPY(body, values, "id", "cluster", "at_s", "level", "resolved",
				"subject", "text");
	}
	return body == NULL ? NULL
			    : VRMS_ALLOCATED(json_dumps(body, JSON_COMPACT | JSON_ENCODE_ANY));
}

/* Takes a line off the text, or else a character off the subject.  Returns false if it cannot. */
static bool shorten(json_t *values)
{
	const char *text = vrms_field_text(values, "text"),
		   *subject = vrms_field_text(values, "subject");
	size_t bytes = strlen(subject);

	if (strlen(text) > strlen(VRMS_NOTIFY_CUT)) {
		json_object_set_new(values, "text", vrms_notify_draft_cut(text, strlen(text) - 1));
		return true;
	}
	if (bytes <= SUBJECT_BYTES_MIN) {
		return false;
	}
	do {
		bytes--;
	} while ((subject[bytes] & 0xc0) == 0x80);
	json_object_set_new(values, "subject", json_stringn(subject, bytes));
	return true;
}

static int add_fitting_body(json_t *bodies, json_t *values, const json_t *target,
			    struct vrms_error *error)
{
	size_t usual = vrms_field_is(target, "format", "discord") ? DISCORD_BYTES : BODY_BYTES;
	size_t bytes_max = (size_t)vrms_field_int(target, "max_bytes") ?: usual;

	do {
		char *body VRMS_CLEANUP(vrms_freep) = make_body(values, target, error);

		if (body == NULL) {
			return -EINVAL;
		}
		if (strlen(body) <= bytes_max) {
			vrms_field_append(bodies, body);
			return 0;
		}
	} while (shorten(values));
	return vrms_error_set(error, -EINVAL,
			      "a body of %zu bytes has no room for a message; raise --max-bytes",
			      bytes_max);
}

int vrms_notify_format_webhook(const json_t *message, const json_t *target, json_int_t now_s,
			       json_t **ret_bodies, struct vrms_error *error)
{
	json_auto_t *requests = vrms_notify_incidents_requests(message, target),
		    *bodies = json_array();
	json_int_t at_s = vrms_field_amount(message, "at_s");
	json_int_t expires_s =
	    MAX(now_s, at_s) +
	    (vrms_field_true(message, "lasts") ? PROBLEM_EXPIRES_S : EVENT_EXPIRES_S);

	VRMS_EACH (values, requests) {
		VRMS_FIELD_COPY(values, message, "id", "subject", "text");
		if (vrms_field_has(target, "template")) {
			json_int_t end_s =
			    vrms_field_is(values, "state", "resolved") ? at_s : expires_s;

			vrms_field_set_text(values, "cluster", "test");
			vrms_field_set_text(values, "time", vrms_utc_date(at_s).text);
			vrms_field_set_text(values, "ends", vrms_utc_date(end_s).text);
		} else {
			VRMS_FIELD_COPY(values, message, "at_s", "resolved");
		}
		vrms_field_copy(values, message, "cluster");
		int rc = add_fitting_body(bodies, values, target, error);

		if (rc < 0) {
			return rc;
		}
	}
	*ret_bodies = json_incref(bodies);
	return 0;
}

int vrms_notify_format_check(const json_t *target, struct vrms_error *error)
{
	static const char *const levels[] = {"error", "warning", "note"};
	/* The sample is as large as a message can be when nothing more can be cut. */
	struct vrms_format id = vrms_format("%28s", ""), cluster = vrms_format("%64s", "");
	char subject[SUBJECT_BYTES_MIN + 1] = "";
	int rc = 0;

	memset(subject, '\\', SUBJECT_BYTES_MIN);
	for (size_t i = 0; rc == 0 && i < 2 * VRMS_COUNT_OF(levels); i++) {
		json_auto_t *bodies = NULL;
		json_auto_t *sample =
		    json_pack("{s:s, s:s, s:s, s:b, s:s, s:s, s:{s:s}}", "id", id.text, "cluster",
			      cluster.text, "level", levels[i / 2], "resolved", i % 2 == 1,
			      "subject", subject, "text", VRMS_NOTIFY_CUT, "closes", id.text,
			      levels[i / 2]);

		rc = vrms_notify_format_webhook(sample, target, 0, &bodies, error);
	}
	return rc;
}
