/* log_lasting.h - logs a persistent problem without flooding the log.
 *
 * A daemon or a monitor operation finds the same problem at every poll.  The problem is logged when
 * it begins or changes, once an hour while it lasts, and when it ends.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_LOG_LASTING_H
#define VRMS_COMMON_LOG_LASTING_H

#include "common/log.h"
#include "common/repeats.h"

/* The state of one problem that a long-running program checks for.  It begins zeroed. */
struct vrms_log_trouble {
	struct vrms_repeats repeats;
	bool is_on, comes_and_goes;
	int64_t seen_ms, ended_ms;
};

/* Call this at each poll that finds the problem.  It logs a warning when one is due. */
void vrms_log_trouble(struct vrms_log_trouble *trouble, const char *format, ...) VRMS_PRINTF(2, 3);

/* Call this at each poll that does not find the problem.  It logs `text` when the problem has
 * ended.  A problem that came back within five minutes counts as ended only after it has stayed
 * away for five minutes. */
void vrms_log_no_trouble(struct vrms_log_trouble *trouble, const char *text);

/* Filters all further messages, except debug messages, through `repeats`.  This is meant for a
 * program that runs again and again, such as an agent.  The pointer is borrowed, and NULL turns the
 * filter off. */
void vrms_log_fold(struct vrms_repeats *repeats);

#endif
