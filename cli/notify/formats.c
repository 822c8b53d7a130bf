/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/notify/formats.h"

#include <time.h>

#include "common/alloc.h"
#include "common/field.h"
#include "common/utf8.h"

enum {
	/* With "Subject: ", its frame and one more character, a word stays within 76 columns. */
	WORD_COLUMNS = 42,
	BODY_COLUMNS = 72,
	DISCORD_BYTES_MAX = 2000, /* Discord refuses a "content" of more characters */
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

	for (const char *c = text; *c != '\0' && strlen(escaped) + 2 <= DISCORD_BYTES_MAX; c++) {
		vrms_xappendf(&escaped, "%s%c", strchr("\\*_~`|<[#", *c) != NULL ? "\\" : "", *c);
	}
	vrms_utf8_mend(escaped);
	return json_pack("{s:s, s:{s:[]}}", "content", escaped, "allowed_mentions", "parse");
}

char *vrms_notify_format_webhook(const json_t *message, const char *format)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_xasprintf("%s\n\n%s", vrms_field_text(message, "subject"),
			   vrms_field_text(message, "text"));

	if (strcmp(format, "text") == 0) {
		return VRMS_TAKE(text);
	}
	json_auto_t *body = strcmp(format, "slack") == 0     ? for_slack(text)
			    : strcmp(format, "discord") == 0 ? for_discord(text)
							     : json_copy((json_t *)message);

	json_object_del(body, "to");
	return VRMS_ALLOCATED(json_dumps(body, JSON_COMPACT));
}
