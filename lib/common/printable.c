/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/printable.h"

#include <locale.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <wchar.h>

/* wcwidth() knows only the characters of the current locale, and the user's may not be UTF-8. */
static locale_t all_characters(void)
{
	static locale_t known;

	if (known == (locale_t)0) {
		known = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	}
	return known;
}

static bool changes_direction(wchar_t character)
{
	return character == 0x61c || character == 0x200e || character == 0x200f ||
	       (character >= 0x2028 && character <= 0x202e) ||
	       (character >= 0x2066 && character <= 0x2069);
}

enum { CHARACTER_BYTES = 4 };

/* Returns the rest of the name that has not fitted. */
static const char *take(struct vrms_printable *printable, const char *name)
{
	size_t used = 0, left = strlen(name);
	mbstate_t state = {0};
	/* Without the locale this changes nothing (uselocale(3)), and only ASCII is printed. */
	locale_t before = uselocale(all_characters());

	while (left > 0 && used + CHARACTER_BYTES < sizeof(printable->text)) {
		wchar_t character;
		size_t size = mbrtowc(&character, name, left, &state);
		int width = size == 0 || size > left ? -1 : wcwidth(character);

		/* The byte is part of no character. */
		if (size == 0 || size > left) {
			size = 1;
			state = (mbstate_t){0};
		}
		if (width < 0 || changes_direction(character)) {
			printable->text[used++] = '?';
			printable->columns++;
		} else {
			memcpy(printable->text + used, name, size);
			used += size;
			printable->columns += width;
		}
		name += size;
		left -= size;
	}
	printable->text[used] = '\0';
	uselocale(before);
	return name;
}

struct vrms_printable vrms_printable(const char *name)
{
	struct vrms_printable printable = {.columns = 0};

	take(&printable, name);
	return printable;
}

void vrms_printable_line(const char *text, FILE *out)
{
	while (*text != '\0') {
		struct vrms_printable piece = {.columns = 0};

		text = take(&piece, text);
		fputs(piece.text, out);
	}
	fputc('\n', out);
}

void vrms_printable_pad(const char *name, int columns)
{
	struct vrms_printable printable = vrms_printable(name);

	printf("%s%*s", printable.text,
	       printable.columns < columns ? columns - printable.columns : 0, "");
}

int vrms_printable_fitting_bytes(const char *text, int columns)
{
	int bytes = 0;

	while (text[bytes] != '\0') {
		char one[5] = {text[bytes]};
		int size = 1;

		for (; size < 4 && ((unsigned char)text[bytes + size] & 0xc0) == 0x80; size++) {
			one[size] = text[bytes + size];
		}
		columns -= size == 1 ? 1 : vrms_printable(one).columns;
		if (columns < 0) {
			break;
		}
		bytes += size;
	}
	return bytes;
}

struct vrms_printable vrms_printable_cut(const char *name, int columns)
{
	struct vrms_printable whole = vrms_printable(name);
	char cut[sizeof(whole.text) + 1];

	if (whole.columns <= columns) {
		return whole;
	}
	snprintf(cut, sizeof(cut), "%.*s~", vrms_printable_fitting_bytes(whole.text, columns - 1),
		 whole.text);
	return vrms_printable(cut);
}
