/* options.h - the options that the commands of `vrms` have in common.
 *
 * A command lists those that it takes in its table, beside its own.  The structure that the table
 * fills begins with the member `common`, which the command reads as task->options.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_BASE_OPTIONS_H
#define VRMS_CLI_BASE_OPTIONS_H

#include "common/param.h"

struct vrms_task_options {
	/* If the dry run prints a shell script, this is its tool: "crm", "pcs", or "" for the
	 * default.  Otherwise it is NULL. */
	const char *script_tool;
	int64_t timeout_ms; /* 0 if it is not given and has no default */
	bool json, yes, dry_run, no_wait, verbose;
};

static const char *const vrms_script_tools[] = {"crm", "pcs", NULL};

/* clang-format off */
#define VRMS_COMMON_FLAG(field) VRMS_FLAG_IN(struct vrms_task_options, field)

/* These rows take the text for --help.  More members, such as a default, may follow that of
 * --timeout. */
#define VRMS_OPTION_JSON_AS(text) {"json", VRMS_COMMON_FLAG(json), .shortdesc = text}
#define VRMS_OPTION_YES_AS(text) {"yes", VRMS_COMMON_FLAG(yes), .option = 'y', .shortdesc = text}
#define VRMS_OPTION_DRY_RUN_AS(text) {"dry-run", VRMS_COMMON_FLAG(dry_run), .shortdesc = text}
#define VRMS_OPTION_TIMEOUT(least_ms, ...) \
	{"timeout", VRMS_DURATION_IN(struct vrms_task_options, timeout_ms), .value = "TIME", \
	 .minimum = least_ms, .maximum = 86400000, .shortdesc = __VA_ARGS__}

/* These rows have the usual texts. */
#define VRMS_OPTION_JSON VRMS_OPTION_JSON_AS("print JSON")
#define VRMS_OPTION_YES VRMS_OPTION_YES_AS("answer yes to every question")
/* It is `later`, so that an abbreviation such as --v keeps its meaning. */
#define VRMS_OPTION_VERBOSE \
	{"verbose", VRMS_COMMON_FLAG(verbose), .later = true, .shortdesc = "also print the details"}
#define VRMS_OPTION_DRY_RUN VRMS_OPTION_DRY_RUN_AS("show what would be done, and change nothing")
#define VRMS_OPTION_DRY_RUN_SCRIPT \
	{"dry-run", VRMS_STRING_IN(struct vrms_task_options, script_tool), .value = "TOOL", \
	 .value_optional = true, .choices = vrms_script_tools, \
	 .shortdesc = "change nothing, and print the commands that would do the same"}
/* clang-format on */

/* These give a command's row its table.  The first does not compile unless the structure begins
 * with `common`, and the second is for a table that has only common options. */
#define VRMS_OPTIONS(table, structure)                          \
	.options = table, .option_count = VRMS_COUNT_OF(table), \
	.settings_bytes = sizeof(structure[offsetof(structure, common) == 0 ? 1 : -1])
#define VRMS_COMMON_OPTIONS(table)                              \
	.options = table, .option_count = VRMS_COUNT_OF(table), \
	.settings_bytes = sizeof(struct vrms_task_options)

#endif
