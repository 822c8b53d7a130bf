/* jobs.h - the two jobs of vrmsd for sick hosts, and the request that connects them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SICKNESS_JOBS_H
#define VRMS_CLI_SICKNESS_JOBS_H

#include "cli/base/task.h"

/* "vrms watch-needs" stores these two (cluster/cache.h).  The first has the member "vms", from
 * vrms_needs_of_vms(), and the second has "views": {need: {"state": NUMBER, "for_ms": NUMBER}}. */
#define VRMS_SICK_CACHE_VMS   "needs"
#define VRMS_SICK_CACHE_VIEWS "need-states"

vrms_command_rows vrms_sickness_rows;

/* Probes the needs on this host until the cluster property is switched off. */
vrms_task_work vrms_command_watch_needs;

/* Makes one decision on the DC, and carries it out.  The exit status 0 says that no host is sick.
 */
vrms_task_work vrms_command_cure_hosts;

/* Answers the question "needs" with "vms", "views", and "guests" from vrms_needs_of_guests(). */
vrms_gather_answer_fn vrms_sick_answer;

/* Sets a transient node attribute, or deletes it if the value is empty. */
VRMS_MUST_CHECK int vrms_sick_set_attribute(const char *host, const char *name, const char *value,
					    struct vrms_error *error);

#endif
