/* utf8.h - characters of UTF-8 in texts that others have written.
 *
 * Pure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_UTF8_H
#define VRMS_COMMON_UTF8_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"

/* Puts a question mark for each byte that is part of no character, such as what is left of one
 * where a text was cut to length.  JSON takes whole characters only.
 * Source: RFC 3629, section 4. */
void vrms_utf8_mend(char *text);

/* Is the text whole characters only? */
bool vrms_utf8_is(const char *text);

/* Control characters are those that a terminal obeys: C0 except the tab, DEL, and C1 (ECMA-48).
 * The first function finds one; the second replaces each of their bytes by a question mark. */
bool vrms_utf8_has_control(const char *text);
void vrms_utf8_mask_controls(char *text);

/* Formats a message that quotes such texts, as vsnprintf() does.  The result has only whole
 * characters and no control characters, so it is fit for terminals and JSON. */
void vrms_utf8_format(char *ret_text, size_t size, const char *format, va_list arguments)
    VRMS_PRINTF(3, 0);

/* Bytes of the blank at this place: a space, a tab, a CR, a no-break space and the other spaces of
 * Unicode, or a character that takes no room; 0: there is none. */
size_t vrms_utf8_blank_bytes(const char *at);

/* Takes blanks of all kinds off both ends: writes the new end, returns the new beginning. */
char *vrms_utf8_trim(char *text);

/* Where a line of a text begins; lines count from 1. */
const char *vrms_utf8_line(const char *text, int line);

/* Adds to an error what cannot be seen in the line that it is about: "(the line has a no-break
 * space, U+00A0)".
 *
 * line:   up to its end or NUL.
 * blanks: false where blanks of all kinds are read as such, and cannot be the cause.
 * Returns rc.
 */
int vrms_utf8_explain(struct vrms_error *error, int rc, const char *line, bool blanks);

#endif
