/* format.h - what the text, the page and the JSON output say alike.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_REPORT_FORMAT_H
#define VRMS_SIMULATOR_REPORT_FORMAT_H

#include <stdio.h>

#include "common/units.h"
#include "simulator/world/sim.h"

struct vrms_sim_text {
	char text[256];
};

/* "running vm1 on node2"; before_node: what stands between a VM and its node. */
struct vrms_sim_text vrms_sim_format_step(const struct vrms_sim_scenario *scenario,
					  const struct vrms_sim_step *step,
					  const char *before_node);

/* "host lost 8 s, no quorum 60 min" */
struct vrms_sim_text vrms_sim_format_causes(const struct vrms_sim_downtime *account);

/* The accounts of all VMs as one. */
struct vrms_sim_downtime vrms_sim_downtime_sum(const struct vrms_sim_result *result);

/* The `most` VMs that have lost most time, the worst first.  Returns how many there are. */
int vrms_sim_downtime_worst(const struct vrms_sim_result *result, int *ret_vms, int most);

/* Names come from users: what HTML and XML would take for their own is written otherwise. */
void vrms_sim_format_escape(FILE *out, const char *text);

/* Writes a file of what put() prints, whole or not at all.  -errno. */
VRMS_MUST_CHECK int vrms_sim_save_output(const char *path, void (*put)(FILE *out, void *context),
					 void *context, struct vrms_error *error);

#endif
