/* ini.h - reads settings files with [sections], "name = value" lines and comments.
 *
 * All settings files of VRMS use this reader, so that they follow the same rules:
 *   - "#" begins a comment at the beginning of a line or after a blank, and ";" only at the
 *     beginning of a line.  Neither does so within quotation marks or a section's brackets.
 *   - A value or a name may stand in double or single quotation marks.  Within double ones, a
 *     backslash escapes a quotation mark or a backslash.  In a name it also escapes a blank.
 *   - No-break spaces and similar characters count as blanks, except within quotation marks.
 *
 * The reader is pure.  common/text.h reads the file.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_INI_H
#define VRMS_COMMON_INI_H

#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"

/* The state of the reader. */
struct vrms_ini {
	const char *path; /* Error messages name this path. */
	char *copy, *next;
	/* The current line without its comment and outer blanks.  The caller may change it. */
	char *text;
	const char *source; /* This is the current line as it was written. */
	int line;           /* The first line has the number 1. */
};

/* Begins to read a copy of the text.  The strings that the reader returns stay valid until
 * vrms_ini_done().  Returns 0 or -ENOMEM. */
VRMS_MUST_CHECK int vrms_ini_begin(struct vrms_ini *ini, const char *path, const char *text,
				   struct vrms_error *error);
void vrms_ini_done(struct vrms_ini *ini);

/* Advances to the next line that is neither empty nor a comment.  Returns false at the end. */
bool vrms_ini_next(struct vrms_ini *ini);

/* If the current line is a section header, sets ret_names to the text between its brackets, which
 * vrms_ini_word() can split.  Otherwise it sets ret_names to NULL.  Returns -EINVAL when the
 * closing bracket is missing. */
VRMS_MUST_CHECK int vrms_ini_section(const struct vrms_ini *ini, char **ret_names,
				     struct vrms_error *error);

/* Splits the current line into a name and a value.  The value keeps its quotation marks.  Returns
 * -EINVAL when the line has no "=". */
VRMS_MUST_CHECK int vrms_ini_setting(const struct vrms_ini *ini, const char **ret_name,
				     char **ret_value, struct vrms_error *error);

/* Removes the quotation marks from a value, in place, if they enclose the whole value. */
char *vrms_ini_unquote(char *value);

/* Returns the next name of a list, or NULL at its end.  Any character of `separators` separates two
 * names.  Before the first call, *rest points to the list. */
char *vrms_ini_word(char **rest, const char *separators);

/* Quotes a name so that vrms_ini_word() reads it back.  A name that does not fit is truncated. */
const char *vrms_ini_quote(const char *name, char *buffer, size_t buffer_bytes);

/* Puts "path:line: " before an error text, and appends the names of any invisible characters in the
 * current line.  Returns rc. */
int vrms_ini_fail(const struct vrms_ini *ini, int rc, struct vrms_error *error);

#endif
