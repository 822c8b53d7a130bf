/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/setup/conf.h"

#include <limits.h>

#include "common/ini.h"

#define NEW " # by vrms setup"
#define OLD "# before vrms setup: "

/* Returns the names of the settings in a text, each preceded by a space. */
static const char *names_in(const char *text)
{
	const char *names = "", *name;
	struct vrms_ini ini;
	char *value;

	if (vrms_ini_begin(&ini, "", text, NULL) < 0) {
		return names;
	}
	while (vrms_ini_next(&ini)) {
		if (vrms_ini_setting(&ini, &name, &value, NULL) == 0) {
			names = VRMS_SETUP_TEXT("%s %s", names, name);
		}
	}
	vrms_ini_done(&ini);
	return names;
}

static const char *next_line(const char **rest)
{
	const char *line = *rest, *end = strchrnul(line, '\n');

	*rest = end + (*end == '\n');
	return *line == '\0' ? NULL : VRMS_SETUP_TEXT("%.*s", (int)(end - line), line);
}

const char *vrms_setup_conf_set(const char *text, const char *name, const char *value)
{
	const char *after = "";
	char quoted[2 * PATH_MAX];

	for (const char *line; (line = next_line(&text)) != NULL;) {
		bool matches = vrms_setup_has_word(names_in(line), name);

		if (!matches || strstr(line, NEW) == NULL) {
			after = VRMS_SETUP_TEXT("%s%s%s\n", after, matches ? OLD : "", line);
		}
	}
	return value == NULL ? after
			     : VRMS_SETUP_TEXT("%s%s = %s" NEW "\n", after, name,
					       vrms_ini_quote(value, quoted, sizeof(quoted)));
}

const char *vrms_setup_conf_undo(const char *text)
{
	const char *theirs = "", *after = "";

	for (const char *line; (line = next_line(&text)) != NULL;) {
		if (strstr(line, NEW) == NULL) {
			theirs = VRMS_SETUP_TEXT("%s%s\n", theirs, line);
		}
	}
	const char *names = names_in(theirs); /* vrmsd refuses a name that comes twice */

	for (const char *line; (line = next_line(&theirs)) != NULL;) {
		const char *name = strstr(line, OLD) == line ? names_in(line + strlen(OLD)) : "";

		if (name[0] != '\0' && !vrms_setup_has_word(names, name + 1)) {
			names = VRMS_SETUP_TEXT("%s%s", names, name);
			line += strlen(OLD);
		}
		after = VRMS_SETUP_TEXT("%s%s\n", after, line);
	}
	return after;
}
