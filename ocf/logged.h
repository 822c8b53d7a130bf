/* logged.h - what a recurring monitor has logged, kept for the next one in a file of HA_RSCTMP.
 *
 * Where that file cannot be written, each monitor logs all its lines.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_OCF_LOGGED_H
#define VRMS_OCF_LOGGED_H

#include <limits.h>

#include "common/repeats.h"
#include "ocf/agent.h"

struct vrms_ocf_logged {
	struct vrms_repeats repeats;
	char path[PATH_MAX]; /* "": this action does not recur */
	int64_t began_ms;
};

/* From now on the log leaves out what the monitor before this one has logged. */
void vrms_ocf_logged_begin(struct vrms_ocf_logged *logged, const struct vrms_ocf_call *call);

/* Keeps this monitor's lines for the next one. */
void vrms_ocf_logged_end(struct vrms_ocf_logged *logged);

#endif
