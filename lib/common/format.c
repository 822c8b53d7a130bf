/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/format.h"

#include <stdarg.h>
#include <string.h>

#include "common/alloc.h"
#include "common/local_time.h"
#include "common/printable.h"
#include "common/utf8.h"

#define PLAIN_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

struct vrms_format vrms_format(const char *format, ...)
{
	struct vrms_format formatted;
	va_list values;

	va_start(values, format);
	vsnprintf(formatted.text, sizeof(formatted.text), format, values);
	va_end(values);
	vrms_utf8_mend(formatted.text);
	return formatted;
}

void vrms_format_append(struct vrms_format *formatted, const char *format, ...)
{
	size_t used = strlen(formatted->text);
	va_list values;

	va_start(values, format);
	vsnprintf(formatted->text + used, sizeof(formatted->text) - used, format, values);
	va_end(values);
	vrms_utf8_mend(formatted->text);
}

struct vrms_format vrms_format_date(int64_t time_s)
{
	return vrms_format("%s", vrms_local_time(time_s).text);
}

struct vrms_format vrms_format_vm_count(int64_t count)
{
	return vrms_format("%lld VM%s", (long long)count, count == 1 ? "" : "s");
}

struct vrms_format vrms_format_percent(const json_t *object, const char *key)
{
	const json_t *share = json_object_get(object, key);

	return json_is_number(share) ? vrms_format("%.0f %%", 100 * json_number_value(share))
				     : vrms_format("-");
}

struct vrms_format vrms_format_list(const json_t *names, size_t shown_max)
{
	struct vrms_format list = {""};
	size_t count = json_array_size(names);

	for (size_t i = 0; i < count && i < shown_max; i++) {
		const char *name = json_string_value(json_array_get(names, i));

		vrms_format_append(&list, "%s%s", i > 0 ? ", " : "", name != NULL ? name : "?");
	}
	return count > shown_max ? vrms_format("%s and %zu more", list.text, count - shown_max)
				 : list;
}

size_t vrms_shell_safe_bytes(const char *text)
{
	char character[5] = {text[0]};
	size_t bytes = 1;

	for (; (text[0] & 0x80) != 0 && bytes < 4 && (text[bytes] & 0xc0) == 0x80; bytes++) {
		character[bytes] = text[bytes];
	}
	return strcmp(vrms_printable(character).text, character) == 0 ? bytes : 0;
}

/* Prints the word in single quotes, unless it is made of PLAIN_CHARACTERS and `also_plain`.  A byte
 * that a terminal must not get is made by printf, which works in every shell.  A newline stays as
 * it is, because a command substitution would drop it. */
static void quote(const char *word, const char *also_plain, FILE *out)
{
	bool is_plain = word[0] != '\0';

	for (const char *at = word; *at != '\0'; at++) {
		is_plain =
		    is_plain && (strchr(PLAIN_CHARACTERS, *at) ?: strchr(also_plain, *at)) != NULL;
	}
	if (is_plain) {
		fputs(word, out);
		return;
	}
	fputc('\'', out);
	while (*word != '\0') {
		size_t bytes = *word == '\n' ? 1 : vrms_shell_safe_bytes(word);

		if (bytes == 0) {
			fprintf(out, "'\"$(printf '\\%03o')\"'", (unsigned char)*word++);
			continue;
		}
		fputs(*word == '\'' ? "'\\'" : "", out);
		fwrite(word, 1, bytes, out);
		word += bytes;
	}
	fputc('\'', out);
}

void vrms_shell_print(const char *word, FILE *out)
{
	quote(word, "/:=@%+,", out);
}

struct vrms_format vrms_format_argument(const char *name)
{
	struct vrms_format word = {""};
	FILE *out = VRMS_ALLOCATED(fmemopen(word.text, sizeof(word.text) - 1, "w"));

	quote(name, "", out);
	fclose(out);
	return vrms_format("%s%s", name[0] == '-' ? "-- " : "", word.text);
}
