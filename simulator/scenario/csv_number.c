/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "simulator/scenario/csv_number.h"

#include <ctype.h>
#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "common/utf8.h"

enum { DIGITS_MAX = 64 };

/* The properties of a number's text that decide how it is read.  A group is a run of digits between
 * separators: "-1.234,5" has the groups 1 and 234. */
struct shape {
	int points, commas; /* how many there are */
	int groups;         /* how many blanks and apostrophes separate thousands */
	char last;          /* the last point or comma */
	int behind;         /* digits behind it */
	bool is_grouped;    /* every earlier separator has three digits behind it */
	bool is_plain_head; /* "0.", ".5" or "1234." cannot begin a grouped number */
};

/* Returns the length of a thousands separator other than point and comma, or 0.  Source: CLDR,
 * "group". */
static size_t group_bytes(const char *at)
{
	static const char curly[] = "\xe2\x80\x99";

	return *at == '\'' ? 1 : strncmp(at, curly, 3) == 0 ? 3 : vrms_utf8_blank_bytes(at);
}

static bool measure(const char *text, struct shape *shape)
{
	const char *at = text + (*text == '-' || *text == '+');
	int digits = 0, total = 0;

	*shape = (struct shape){.is_grouped = true};
	shape->is_plain_head = *at == '0';
	while (*at != '\0') {
		size_t group = group_bytes(at);

		if (isdigit((unsigned char)*at)) {
			digits++;
			total++;
			at++;
			continue;
		}
		if (group == 0 && *at != '.' && *at != ',') {
			return false;
		}
		bool is_first = shape->points + shape->commas + shape->groups == 0;

		shape->is_plain_head |= is_first && (digits == 0 || digits > 3);
		shape->is_grouped &= is_first || digits == 3;
		shape->points += *at == '.';
		shape->commas += *at == ',';
		shape->groups += group > 0;
		shape->last = group > 0 ? ' ' : *at;
		at += group > 0 ? group : 1;
		digits = 0;
	}
	shape->behind = digits;
	return total > 0 && total < DIGITS_MAX;
}

static char decimal_of(const struct shape *shape)
{
	bool is_single = shape->points + shape->commas == 1;
	char other = shape->last == ',' ? '.' : ',';

	if (shape->last != '.' && shape->last != ',') {
		return 0;
	}
	if (shape->points > 0 && shape->commas > 0) {
		return shape->last; /* 1,234.5 */
	}
	if (!is_single) {
		return other; /* 1,234,567 */
	}
	return shape->behind != 3 || shape->is_plain_head || shape->groups > 0 ? shape->last : 0;
}

char vrms_csv_number_decimal(const char *text)
{
	struct shape shape;

	return measure(text, &shape) ? decimal_of(&shape) : 0;
}

/* Removes the thousands separators, makes the decimal separator a point, and converts the result.
 */
static int read_plain(const char *text, char decimal, double *ret_number)
{
	char plain[DIGITS_MAX + 4], *to = plain, *end;

	for (const char *at = text; *at != '\0'; at++) {
		if (*at == decimal) {
			*to++ = '.';
		} else if (isdigit((unsigned char)*at) || *at == '-' || *at == '+') {
			*to++ = *at;
		}
	}
	*to = '\0';
	*ret_number = strtod(plain, &end);
	return *end == '\0' && end != plain ? 0 : -EINVAL;
}

int vrms_csv_number_parse(const char *text, char decimal, double *ret_number)
{
	struct shape shape;
	char *end;
	double number = strtod(text, &end);
	bool is_whole = end != text && *end == '\0';

	/* Nearly all numbers are plain ones, and a number with an exponent is never grouped. */
	if (is_whole && (decimal == '.' || strchr(text, '.') == NULL || !measure(text, &shape))) {
		*ret_number = number;
		return 0;
	}
	if (!measure(text, &shape)) {
		return -EINVAL;
	}
	char own = decimal_of(&shape);

	if (own != 0 && decimal != 0 && own != decimal) {
		return -EINVAL; /* 12,5 among 1.25 */
	}
	own = own != 0 ? own : decimal;
	if (own == 0 && shape.points + shape.commas > 0) {
		return -EDOM;
	}
	bool has_fraction = own != 0 && shape.last == own;

	/* 12 34 and 1,2345,678 are typing errors, not grouped numbers. */
	if (!shape.is_grouped || (!has_fraction && shape.behind != 3) ||
	    (shape.is_plain_head &&
	     shape.points + shape.commas + shape.groups > (int)has_fraction) ||
	    (own == ','   ? shape.commas
	     : own == '.' ? shape.points
			  : 0) > 1) {
		return -EINVAL;
	}
	return read_plain(text, own, ret_number);
}
