/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/multipath_conf.h"

#include <string.h>

#include "common/file.h"

#define BLANKS " \t\r\""

enum { FILE_BYTES_MAX = 1 << 20 };

/* A keyword is the first word of its line, and a comment begins with # or ! (alloc_strvec() of
 * libmpathutil). */
static void read_line(char *line, json_t *keys)
{
	char *rest;

	line[strcspn(line, "#!")] = '\0';
	const char *keyword = strtok_r(line, BLANKS, &rest);

	if (keyword != NULL && strcmp(keyword, "reservation_key") == 0) {
		json_array_append_new(keys, json_string(strtok_r(NULL, BLANKS, &rest)));
	}
}

json_t *vrms_multipath_reservation_keys(const char *pattern)
{
	glob_t files VRMS_CLEANUP(globfree) = vrms_glob(GLOB_BRACE, "%s", pattern);
	json_t *keys = json_array();

	for (size_t i = 0; i < files.gl_pathc; i++) {
		char *text VRMS_CLEANUP(vrms_freep) =
		    vrms_file_load(FILE_BYTES_MAX, "%s", files.gl_pathv[i]);

		for (char *rest = text; rest != NULL;) {
			read_line(strsep(&rest, "\n"), keys);
		}
	}
	return keys;
}
