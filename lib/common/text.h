/* text.h - reads text files in any common encoding, and converts them to UTF-8 with LF line ends.
 *
 * Editors and spreadsheets save text in many forms.  The readers of CSV tables, settings, JSON and
 * XML all use this module, so that each of them accepts all those forms.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_TEXT_H
#define VRMS_COMMON_TEXT_H

#include <stddef.h>

#include "common/error.h"

/* Reads a whole file as vrms_file_read() does.  It removes a byte-order mark, converts UTF-16 and
 * UTF-32, and turns CR LF and CR into LF.
 *
 * Returns 0, an error of open(2) or read(2), -EFBIG, or -EILSEQ for damaged UTF-16 or a NUL byte.
 * The error text names the file, and the line where that is known.
 */
VRMS_MUST_CHECK int vrms_text_read(const char *path, size_t size_max, char **ret_text,
				   size_t *ret_size, struct vrms_error *error);

/* Does the same, but returns -ENODATA for a file that is empty or blank, because a failed export
 * leaves such a file.  /dev/null is accepted, since a user who names it wants empty input. */
VRMS_MUST_CHECK int vrms_text_read_some(const char *path, size_t size_max, char **ret_text,
					struct vrms_error *error);

/* Does the same for a log, in which a power cut may have left NUL bytes (log_reader.h).  Each run
 * of them ends a line. */
VRMS_MUST_CHECK int vrms_text_read_log(const char *path, size_t size_max, char **ret_text,
				       struct vrms_error *error);

/* Converts bytes that the caller has already read.  *text is a heap buffer with a NUL after *size
 * bytes, and may be replaced by another buffer.  Error messages call the input `name`. */
VRMS_MUST_CHECK int vrms_text_clean(char **text, size_t *size, const char *name,
				    struct vrms_error *error);

#endif
