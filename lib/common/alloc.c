/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/alloc.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void vrms_out_of_memory(void)
{
	fprintf(stderr, "%s: out of memory\n", program_invocation_short_name);
	exit(EXIT_FAILURE);
}

void *vrms_xcalloc(size_t count, size_t size)
{
	return VRMS_ALLOCATED(calloc(count > 0 ? count : 1, size));
}

char *vrms_xstrdup(const char *text)
{
	return text == NULL ? NULL : VRMS_ALLOCATED(strdup(text));
}

char *vrms_xasprintf(const char *format, ...)
{
	va_list values;
	char *text;

	va_start(values, format);
	int length = vasprintf(&text, format, values);

	va_end(values);
	return VRMS_ALLOCATED(length < 0 ? NULL : text);
}

void vrms_xappendf(char **text, const char *format, ...)
{
	va_list values;
	char *more;

	va_start(values, format);
	int length = vasprintf(&more, format, values);

	va_end(values);
	if (length < 0) {
		vrms_out_of_memory();
	}
	char *longer = vrms_xasprintf("%s%s", *text != NULL ? *text : "", more);

	free(more);
	free(*text);
	*text = longer;
}
