/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of vrms status, failovers, node and top. */
#include "cli/status/commands.h"

const struct vrms_command *vrms_status_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"compare-definitions", "", .run = vrms_command_compare_definitions},
	    {NULL},
	};

	return rows;
}
