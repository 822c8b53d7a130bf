/* progress.h - shows the progress of a long command on the terminal.
 *
 * A process has one terminal, so it has one progress line, to which any thread may add the bytes
 * that it has processed.  The line appears after two seconds, and only if standard error is a
 * terminal.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_PROGRESS_H
#define VRMS_COMMON_PROGRESS_H

#include <stdint.h>

/* Begins to show the line.  `what` is a borrowed label, such as "verify". */
void vrms_progress_begin(const char *what);
void vrms_progress_end(void);

/* Adds to the total amount of work.  Without a total, the line shows neither a percentage nor the
 * remaining time. */
void vrms_progress_expect(uint64_t bytes);
void vrms_progress_add(uint64_t bytes);

/* Shows the borrowed text `doing` and the elapsed seconds, until it is called with NULL.  This is
 * meant for work that has no bytes to count. */
void vrms_progress_doing(const char *doing);

/* Erases the line so that other output can be printed.  The next update draws it again. */
void vrms_progress_clear(void);

/* Formats a text such as "42 %, 310 MiB/s, 2 min left" into a buffer of 80 bytes.  It is exported
 * for the tests. */
void vrms_progress_print(uint64_t done_bytes, uint64_t total_bytes, int64_t took_ms, char *text);

#endif
