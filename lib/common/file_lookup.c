/* file_lookup.c - reads and lists files whose paths are given as formats.
 *
 * This is not a part of file.c, because the fuzzers replace vrms_file_read() through the linker,
 * which does not redirect calls within one file.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "common/file.h"

#include <limits.h>
#include <stdarg.h>
#include <stdio.h>

char *vrms_file_load(size_t size_max, const char *format, ...)
{
	char path[PATH_MAX + 1]; /* The kernel refuses a path that was cut at this length. */
	char *text = NULL;
	va_list values;

	va_start(values, format);
	vsnprintf(path, sizeof(path), format, values);
	va_end(values);
	return vrms_file_read(path, size_max, &text, NULL, NULL) < 0 ? NULL : text;
}

glob_t vrms_glob(int flags, const char *format, ...)
{
	char pattern[2 * PATH_MAX];
	glob_t found = {0};
	va_list values;

	va_start(values, format);
	vsnprintf(pattern, sizeof(pattern), format, values);
	va_end(values);
	(void)glob(pattern, flags, NULL, &found);
	return found;
}
