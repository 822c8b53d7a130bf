/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/log_reader.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

const char *vrms_log_reader_next(struct vrms_log_reader *reader)
{
	if (reader->in == NULL) {
		return NULL;
	}
	clearerr(reader->in);
	ssize_t length = getline(&reader->text, &reader->room, reader->in);

	if (length <= 0) {
		reader->error = ferror(reader->in) ? -errno : 0;
		return NULL;
	}
	if (reader->follows && reader->text[length - 1] != '\n') {
		(void)fseek(reader->in, -length, SEEK_CUR);
		return NULL;
	}
	const char *nul = memrchr(reader->text, '\0', (size_t)length);

	reader->number++;
	reader->has_gap = nul != NULL;
	return nul != NULL ? nul + 1 : reader->text;
}

void vrms_log_reader_done(struct vrms_log_reader *reader)
{
	if (reader->in != NULL) {
		fclose(reader->in);
	}
	free(reader->text);
	*reader = (struct vrms_log_reader){0};
}
