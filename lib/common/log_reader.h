/* log_reader.h - reads the lines of a file to which a program appends.
 *
 * After a power cut, ext4 and XFS show NUL bytes in place of the last lines.  The program's next
 * line follows them, and this reader goes on with that one.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_LOG_READER_H
#define VRMS_COMMON_LOG_READER_H

#include <stdbool.h>
#include <stdio.h>

struct vrms_log_reader {
	FILE *in;      /* The caller opens it.  With NULL there are no lines. */
	bool follows;  /* A last line without its newline is left for a later call. */
	bool has_gap;  /* NUL bytes have preceded the current line. */
	int error;     /* the negative errno of a failed read, or 0 */
	size_t number; /* of the current line, from 1 */
	char *text;
	size_t room;
};

/* Returns the next line with its newline, or NULL at the end.  It is valid until the next call,
 * which may follow the end too. */
const char *vrms_log_reader_next(struct vrms_log_reader *reader);

/* Also closes the file. */
void vrms_log_reader_done(struct vrms_log_reader *reader);

#endif
