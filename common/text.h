/* text.h - text files as people save them, brought to one form: UTF-8, lines that end in LF.
 *
 * Every reader of text that people write, save or export stands on this: tables
 * (simulator/scenario/csv_table.h), settings (common/ini.h), JSON and XML.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_TEXT_H
#define VRMS_COMMON_TEXT_H

#include <stddef.h>

#include "common/error.h"

/* Reads a whole file like vrms_file_read(); a byte-order mark is taken off, UTF-16 and UTF-32 are
 * converted, and CR LF and CR become LF.
 *
 * Errors: -errno of open(2) and read(2), -EFBIG, -EILSEQ (damaged UTF-16, a NUL byte); the text
 * names the file, and the line where there is one.
 */
VRMS_MUST_CHECK int vrms_text_read(const char *path, size_t size_max, char **ret_text,
				   size_t *ret_size, struct vrms_error *error);

/* The same, for what makes no sense without content: -ENODATA for a file of blanks or nothing, as
 * an export that failed leaves it.  /dev/null is no such file: who names it means nothing.
 */
VRMS_MUST_CHECK int vrms_text_read_some(const char *path, size_t size_max, char **ret_text,
					struct vrms_error *error);

/* The same for bytes that somebody has read; *text is a heap buffer with a NUL behind *size bytes,
 * and may be replaced.  name: for messages.
 */
VRMS_MUST_CHECK int vrms_text_clean(char **text, size_t *size, const char *name,
				    struct vrms_error *error);

#endif
