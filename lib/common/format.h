/* format.h - formats short texts for people: dates, counts, lists and words for a shell.
 *
 * The texts are returned by value, so that a caller can nest them without buffers or free().  The
 * member .text of a result lives until the end of the full expression.  Sizes and time spans are in
 * common/units.h.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_FORMAT_H
#define VRMS_COMMON_FORMAT_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

#include "common/cleanup.h"

struct vrms_format {
	char text[1024];
};

/* These work as printf() does.  The text is cut at the end of the buffer and is always valid UTF-8.
 */
struct vrms_format vrms_format(const char *format, ...) VRMS_PRINTF(1, 2);
void vrms_format_append(struct vrms_format *formatted, const char *format, ...) VRMS_PRINTF(2, 3);

struct vrms_format vrms_format_date(int64_t time_s);    /* as vrms_local_time() does it */
struct vrms_format vrms_format_vm_count(int64_t count); /* "1 VM", "2 VMs" */
/* Formats a member of the object: "61 %" for 0.61, and "-" for anything but a number. */
struct vrms_format vrms_format_percent(const json_t *object, const char *key);

/* Joins an array of strings as "a, b, c and 4 more". */
struct vrms_format vrms_format_list(const json_t *names, size_t shown_max);

/* Returns the bytes of the text's first character, or 0 if vrms_printable() would replace it. */
size_t vrms_shell_safe_bytes(const char *text);

/* Prints one word for a shell, in quotes where it needs them. */
void vrms_shell_print(const char *word, FILE *out);

/* Formats a name as the last argument of a shell command.  It is quoted if necessary, and "--"
 * precedes a name that looks like an option. */
struct vrms_format vrms_format_argument(const char *name);

#endif
