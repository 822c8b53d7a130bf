/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/utf8.h"

#include <stdio.h>
#include <string.h>

/* Characters that look like a blank, like nothing or like another one, and stop a parser. */
static const struct {
	const char *bytes, *name;
	bool is_blank;
} odd[] = {
    {"\xc2\xa0", "a no-break space, U+00A0", true},
    {"\xe2\x80\xaf", "a narrow no-break space, U+202F", true},
    {"\xe2\x80\x87", "a figure space, U+2007", true},
    {"\xe2\x80\x89", "a thin space, U+2009", true},
    {"\xe2\x80\x82", "an en space, U+2002", true},
    {"\xe2\x80\x83", "an em space, U+2003", true},
    {"\xe3\x80\x80", "an ideographic space, U+3000", true},
    {"\xe2\x80\x8b", "a zero-width space, U+200B", true},
    {"\xef\xbb\xbf", "a byte-order mark, U+FEFF", true},
    {"\xe2\x80\xa8", "a line separator, U+2028", true},
    {"\xc2\xad", "a soft hyphen, U+00AD", false},
    {"\xe2\x80\x9c", "a curly quotation mark, U+201C", false},
    {"\xe2\x80\x9d", "a curly quotation mark, U+201D", false},
    {"\xe2\x80\x9e", "a low quotation mark, U+201E", false},
    {"\xe2\x80\x98", "a curly quotation mark, U+2018", false},
    {"\xe2\x80\x99", "a curly quotation mark, U+2019", false},
    {"\xe2\x80\x93", "a dash instead of a minus, U+2013", false},
    {"\xe2\x88\x92", "a minus sign, U+2212", false},
};

/* Bytes of the character there; 0: it is none.  Source: RFC 3629, section 4. */
static size_t character_bytes(const unsigned char *at)
{
	size_t bytes = at[0] < 0x80   ? 1
		       : at[0] < 0xc2 ? 0
		       : at[0] < 0xe0 ? 2
		       : at[0] < 0xf0 ? 3
				      : 4;
	bool is_overlong = (at[0] == 0xe0 && at[1] < 0xa0) || (at[0] == 0xf0 && at[1] < 0x90);
	bool is_surrogate = at[0] == 0xed && at[1] >= 0xa0;
	bool is_beyond = at[0] > 0xf4 || (at[0] == 0xf4 && at[1] >= 0x90);

	if (is_overlong || is_surrogate || is_beyond) {
		return 0;
	}
	for (size_t i = 1; i < bytes; i++) { /* the NUL at the end is no continuation */
		if ((at[i] & 0xc0) != 0x80) {
			return 0;
		}
	}
	return bytes;
}

void vrms_utf8_mend(char *text)
{
	for (char *at = text; *at != '\0';) {
		size_t bytes = character_bytes((const unsigned char *)at);

		if (bytes == 0) {
			*at = '?';
			bytes = 1;
		}
		at += bytes;
	}
}

/* The length of the control character at this place, or 0. */
static size_t control_bytes(const char *text)
{
	const unsigned char *at = (const unsigned char *)text;

	if (at[0] == 0xc2 && at[1] >= 0x80 && at[1] < 0xa0) {
		return 2;
	}
	return (at[0] < ' ' && at[0] != '\t') || at[0] == 0x7f;
}

bool vrms_utf8_has_control(const char *text)
{
	while (*text != '\0' && control_bytes(text) == 0) {
		text++;
	}
	return *text != '\0';
}

void vrms_utf8_mask_controls(char *text)
{
	for (; *text != '\0'; text++) {
		memset(text, '?', control_bytes(text));
	}
}

void vrms_utf8_format(char *ret_text, size_t size, const char *format, va_list arguments)
{
	vsnprintf(ret_text, size, format, arguments);
	vrms_utf8_mend(ret_text);
	vrms_utf8_mask_controls(ret_text);
}

bool vrms_utf8_is(const char *text)
{
	while (*text != '\0') {
		size_t bytes = character_bytes((const unsigned char *)text);

		if (bytes == 0) {
			return false;
		}
		text += bytes;
	}
	return true;
}

/* The row of the character there, or -1. */
static int find_odd(const char *at)
{
	if ((unsigned char)at[0] < 0x80) {
		return -1;
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(odd); i++) {
		if (strncmp(at, odd[i].bytes, strlen(odd[i].bytes)) == 0) {
			return (int)i;
		}
	}
	return -1;
}

size_t vrms_utf8_blank_bytes(const char *at)
{
	if (*at == ' ' || *at == '\t' || *at == '\r') {
		return 1;
	}
	int row = find_odd(at);

	return row >= 0 && odd[row].is_blank ? strlen(odd[row].bytes) : 0;
}

char *vrms_utf8_trim(char *text)
{
	char *end;
	size_t bytes;

	while ((bytes = vrms_utf8_blank_bytes(text)) > 0) {
		text += bytes;
	}
	end = text;
	for (char *at = text; *at != '\0'; at += bytes > 0 ? bytes : 1) {
		bytes = vrms_utf8_blank_bytes(at);
		end = bytes > 0 ? end : at + 1;
	}
	*end = '\0';
	return text;
}

const char *vrms_utf8_line(const char *text, int line)
{
	for (; line > 1 && *text != '\0'; line--) {
		text += strcspn(text, "\n");
		text += *text == '\n';
	}
	return text;
}

int vrms_utf8_explain(struct vrms_error *error, int rc, const char *line, bool blanks)
{
	size_t length = strcspn(line, "\n");

	for (size_t i = 0; i < length && error != NULL; i++) {
		int row = find_odd(line + i);

		if (row >= 0 && (blanks || !odd[row].is_blank)) {
			struct vrms_error before = *error;

			return vrms_error_set(error, rc, "%s (the line has %s)", before.text,
					      odd[row].name);
		}
	}
	return rc;
}
