/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/setup/conf_edit.h"

#include <limits.h>

#include "cli/setup/setup.h"
#include "common/ini.h"
#include "common/text.h"

/* Each new line ends in a comment that identifies it, and the line that it replaces stays in the
 * file as a comment. */
#define NEW VRMS_SETUP_MARK
#define OLD "# before vrms setup: "

const char *vrms_setup_conf_names(const char *text)
{
	const char *names = "", *name;
	struct vrms_ini ini VRMS_CLEANUP(vrms_ini_done) = {0};
	char *value;

	if (vrms_ini_begin(&ini, "", text, NULL) < 0) {
		return names;
	}
	while (vrms_ini_next(&ini)) {
		if (vrms_ini_setting(&ini, &name, &value, NULL) == 0) {
			names = VRMS_SETUP_TEXT("%s %s", names, name);
		}
	}
	return names;
}

bool vrms_setup_conf_has(const struct vrms_setup *setup, const char *name)
{
	return vrms_setup_has_word(vrms_setup_conf_names(setup->conf_before ?: ""), name);
}

const char *vrms_setup_conf_next_line(const char **rest)
{
	const char *line = *rest, *end = strchrnul(line, '\n');

	*rest = end + (*end == '\n');
	return *line == '\0' ? NULL : VRMS_SETUP_TEXT("%.*s", (int)(end - line), line);
}

const char *vrms_setup_conf_line(const char *name, const char *value, const char *mark)
{
	char quoted[2 * PATH_MAX];

	return value == NULL ? ""
			     : VRMS_SETUP_TEXT("%s = %s%s\n", name,
					       vrms_ini_quote(value, quoted, sizeof(quoted)), mark);
}

const char *vrms_setup_conf_set(const char *text, const char *name, const char *value)
{
	const char *after = "";

	for (const char *line; (line = vrms_setup_conf_next_line(&text)) != NULL;) {
		bool matches = vrms_setup_has_word(vrms_setup_conf_names(line), name);

		if (!matches || strstr(line, NEW) == NULL) {
			after = VRMS_SETUP_TEXT("%s%s%s\n", after, matches ? OLD : "", line);
		}
	}
	return VRMS_SETUP_TEXT("%s%s", after, vrms_setup_conf_line(name, value, NEW));
}

const char *vrms_setup_conf_undo(const char *text)
{
	const char *theirs = "", *after = "";

	for (const char *line; (line = vrms_setup_conf_next_line(&text)) != NULL;) {
		if (strstr(line, NEW) == NULL) {
			theirs = VRMS_SETUP_TEXT("%s%s\n", theirs, line);
		}
	}
	const char *names =
	    vrms_setup_conf_names(theirs); /* vrmsd refuses a name that comes twice */

	for (const char *line; (line = vrms_setup_conf_next_line(&theirs)) != NULL;) {
		const char *name =
		    vrms_starts_with(line, OLD) ? vrms_setup_conf_names(line + strlen(OLD)) : "";

		if (name[0] != '\0' && !vrms_setup_has_word(names, name + 1)) {
			names = VRMS_SETUP_TEXT("%s%s", names, name);
			line += strlen(OLD);
		}
		after = VRMS_SETUP_TEXT("%s%s\n", after, line);
	}
	return after;
}
