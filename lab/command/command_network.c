/* The commands about the lab's two networks: partition, heal.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lab/node/command_rows.h"
#include "lab/node/requirements.h"

struct partition_settings {
	int64_t network; /* -1: both */
};

static const struct vrms_param partition_options[] = {
    {.name = "network",
     VRMS_INTEGER_IN(struct partition_settings, network),
     .value = "N",
     .minimum = 0,
     .maximum = VRMS_LAB_NETWORKS - 1,
     .absent = -1,
     .shortdesc = "only this one of the two networks"},
};

/* The arguments joined with blanks. */
static char *join(char **argv)
{
	char *text = NULL;
	size_t size = 0;
	FILE *out = open_memstream(&text, &size);

	if (out == NULL) {
		return NULL;
	}
	for (; *argv != NULL; argv++) {
		fprintf(out, "%s ", *argv);
	}
	if (fclose(out) != 0) {
		free(text);
		return NULL;
	}
	return text;
}

static int open_lab(const struct vrms_lab_context *context, struct vrms_lab **ret_lab,
		    struct vrms_error *error)
{
	int rc = vrms_lab_requirements_root(error);

	return rc < 0 ? rc : vrms_lab_open(&context->place, ret_lab, error);
}

static int run_partition(const struct vrms_call *call, struct vrms_error *error)
{
	const struct vrms_lab_context *context = vrms_lab_context_of(call);
	const struct partition_settings *partition = call->settings;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	char *spec VRMS_CLEANUP(vrms_freep) = join(call->argv);

	if (spec == NULL) {
		vrms_error_errno(error, -ENOMEM, "partition");
		return VRMS_LAB_EXIT_FAILED;
	}
	int rc = open_lab(context, &lab, error);
	rc = rc < 0 ? rc : vrms_lab_partition(lab, spec, (int)partition->network, error);
	return rc < 0 ? VRMS_LAB_EXIT_FAILED : VRMS_LAB_EXIT_OK;
}

static int run_heal(const struct vrms_call *call, struct vrms_error *error)
{
	const struct vrms_lab_context *context = vrms_lab_context_of(call);
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;

	int rc = open_lab(context, &lab, error);
	rc = rc < 0 ? rc : vrms_lab_heal(lab, error);
	return rc < 0 ? VRMS_LAB_EXIT_FAILED : VRMS_LAB_EXIT_OK;
}

const struct vrms_command *vrms_lab_network_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "partition",
		.arguments = "NODE[,NODE...] [/ NODE[,NODE...]]...",
		.summary = "Split the networks into groups that do not hear each other",
		.details =
		    "Nodes that are not named form one more group.  The shared folder stays\n"
		    "reachable from everywhere.  A new partition replaces the one before.",
		.options = partition_options,
		.option_count = VRMS_COUNT_OF(partition_options),
		.run = run_partition,
		.settings_bytes = sizeof(struct partition_settings),
	    },
	    {
		.name = "heal",
		.summary = "Undo the partition",
		.run = run_heal,
	    },
	    {NULL},
	};

	return rows;
}
