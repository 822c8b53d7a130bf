/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/command_parts.h"

#include <string.h>

const struct vrms_command *vrms_command_part(const struct vrms_command *command, size_t n)
{
	for (vrms_command_rows *const *rows = command->parts; rows != NULL && *rows != NULL;
	     rows++) {
		for (const struct vrms_command *row = (*rows)(); row->name != NULL; row++) {
			if (n-- == 0) {
				return row;
			}
		}
	}
	return NULL;
}

const struct vrms_command *vrms_command_find(const struct vrms_command *command, const char *name)
{
	const struct vrms_command *part;

	for (size_t n = 0; (part = vrms_command_part(command, n)) != NULL; n++) {
		if (strcasecmp(part->name, name) == 0) {
			return part;
		}
	}
	return NULL;
}

const char *vrms_command_path(const struct vrms_call *call, char *buffer)
{
	size_t used = 0;

	if (call->above != NULL) {
		vrms_command_path(call->above, buffer);
		used = strlen(buffer);
	}
	snprintf(buffer + used, VRMS_COMMAND_PATH_BYTES - used, "%s%s", used > 0 ? " " : "",
		 call->command->name);
	return buffer;
}
