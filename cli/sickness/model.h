/* model.h - presents the CIB and the hosts' answers to the rule in quorum/core/sickness.h.
 *
 * The rule's hosts and VMs have the numbers of the CIB's nodes and resources.  Pacemaker's
 * scheduler makes its forecasts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SICKNESS_MODEL_H
#define VRMS_CLI_SICKNESS_MODEL_H

#include "cli/base/task.h"
#include "quorum/core/sickness.h"

struct vrms_sick_model {
	struct vrms_task *task; /* It owns the model's memory. */
	const char *text;       /* the CIB */
	const struct vrms_cib *cib;
	const struct vrms_replies *replies; /* to the question "needs" */
	struct vrms_sick_cluster cluster;
};

/* Fills model->cluster from the other members. */
void vrms_sick_model_build(struct vrms_sick_model *model);

/* Makes a CIB that has exactly the model's bans and moves, as a vrms_cib_editor does. */
VRMS_MUST_CHECK int vrms_sick_model_write(const struct vrms_sick_model *model, char **ret_text,
					  struct vrms_error *error);

#endif
