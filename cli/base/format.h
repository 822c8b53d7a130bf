/* format.h - times, sizes and lists as people read them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_BASE_FORMAT_H
#define VRMS_CLI_BASE_FORMAT_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

#include "common/cleanup.h"

struct vrms_format {
	char text[1024];
};

/* As printf(), cut at the end of the room, and always UTF-8. */
struct vrms_format vrms_format(const char *format, ...) VRMS_PRINTF(1, 2);
void vrms_format_append(struct vrms_format *formatted, const char *format, ...) VRMS_PRINTF(2, 3);

struct vrms_format vrms_format_date(int64_t time_s);    /* "3 Dec 02:14:07", in local time */
struct vrms_format vrms_format_vm_count(int64_t count); /* "1 VM", "2 VMs" */
struct vrms_format vrms_format_percent(const json_t *object,
				       const char *key); /* "61 %" of 0.61; "-" of no number */

/* Of an array of texts: "a, b, c and 4 more". */
struct vrms_format vrms_format_list(const json_t *names, size_t shown_max);

/* Prints one word for a shell, in quotes where it needs them. */
void vrms_shell_print(const char *word, FILE *out);

/* A name as the last argument of a command for the shell: quoted, and behind "--", if need be. */
struct vrms_format vrms_format_argument(const char *name);

#endif
