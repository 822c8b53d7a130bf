/* trace.h - begins the trace that "crm resource trace" or "pcs resource debug-start --full" asks
 * for.
 *
 * The variables and the file's name are those of ocf_start_trace() in ocf-shellfuncs of
 * resource-agents 4.12.  pcs also documents the parameter trace_file.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_OCF_TRACE_H
#define VRMS_OCF_TRACE_H

#include "common/host.h"
#include "common/parse.h"
#include "ocf/agent.h"

/* Every agent has these parameters, because crm and pcs refuse those that the meta-data lack. */
static const struct vrms_param vrms_ocf_trace_params[] = {
    {"trace_ra", VRMS_PARAM_BOOLEAN, .reloadable = true, .shortdesc = "Trace each action",
     .longdesc = "Each action writes its parameters and steps into a file, without passwords."},
    {"trace_dir", .reloadable = true, .shortdesc = "Directory for the traces",
     .longdesc = "The default is /var/lib/heartbeat/trace_ra."},
    {"trace_file", .reloadable = true, .shortdesc = "One file for all traces",
     .longdesc = "By default each action creates AGENT/RESOURCE.ACTION.TIME in trace_dir."},
};

/* Returns whether this action is traced.  A fast path then leaves the action to the main agent. */
static inline bool vrms_ocf_is_traced(void)
{
	const char *text = vrms_getenv("OCF_TRACE_RA", vrms_getenv("OCF_RESKEY_trace_ra", "no"));
	bool is_on = false;

	return vrms_bool_parse(text, &is_on, NULL) == 0 && is_on;
}

/* Opens the trace and writes the parameters.  A failure is only logged, and the action goes on. */
void vrms_ocf_trace_begin(const struct vrms_ocf_agent *agent, const struct vrms_ocf_call *call);

#endif
