/* log_lasting.h - logging what lasts: when it begins or changes, once an hour, and when it ends.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_LOG_LASTING_H
#define VRMS_COMMON_LOG_LASTING_H

#include "common/log.h"
#include "common/repeats.h"

/* One thing that can be in trouble, in a program that keeps running.  Begins as zeros. */
struct vrms_log_trouble {
	struct vrms_repeats repeats;
	bool is_on, comes_and_goes;
	int64_t seen_ms, ended_ms;
};

/* A warning, called for at each look that finds the trouble. */
void vrms_log_trouble(struct vrms_log_trouble *trouble, const char *format, ...) VRMS_PRINTF(2, 3);

/* Called at each look that finds none: `text` is logged when a trouble has ended.  One that came
 * back within five minutes has ended only when it stays away for as long. */
void vrms_log_no_trouble(struct vrms_log_trouble *trouble, const char *text);

/* For a program that is run again and again: from now on all its lines but the debug ones go
 * through `repeats` (borrowed; NULL: no more). */
void vrms_log_fold(struct vrms_repeats *repeats);

#endif
