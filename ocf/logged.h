/* logged.h - keeps a recurring monitor from logging the same lines at every interval.
 *
 * Each monitor is a new process, so it stores the lines that it has logged in a file in HA_RSCTMP
 * for the next one.  If that file cannot be written, each monitor logs all its lines.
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

/* From now on the log leaves out the lines that the previous monitor has logged. */
void vrms_ocf_logged_begin(struct vrms_ocf_logged *logged, const struct vrms_ocf_call *call);

/* Keeps this monitor's lines for the next one. */
void vrms_ocf_logged_end(struct vrms_ocf_logged *logged);

#endif
