/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/sickness/jobs.h"

const struct vrms_command *vrms_sickness_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"watch-needs", "", VRMS_PLAIN_TASK(vrms_command_watch_needs)},
	    {"cure-hosts", "", VRMS_PLAIN_TASK(vrms_command_cure_hosts)},
	    {NULL},
	};

	return rows;
}
