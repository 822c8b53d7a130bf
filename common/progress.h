/* progress.h - how far a long command is, on the terminal that waits for it.
 *
 * There is one terminal, so there is one line: whoever moves bytes adds them, from any thread.  It
 * appears after two seconds, and only where standard error is a terminal.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_PROGRESS_H
#define VRMS_COMMON_PROGRESS_H

#include <stdint.h>

/* Shows the line from now on.  what: borrowed, such as "verify". */
void vrms_progress_begin(const char *what);
void vrms_progress_end(void);

/* So much more is to be done; without any total there is no share and no time left. */
void vrms_progress_expect(uint64_t bytes);
void vrms_progress_add(uint64_t bytes);

/* For work that has no bytes to count: the line shows `doing` (borrowed) and the seconds so far,
 * until this is called with NULL. */
void vrms_progress_doing(const char *doing);

/* Takes the line away, for other output; it comes again. */
void vrms_progress_clear(void);

/* "42 %, 310 MiB/s, 2 min left"; for tests.  text: 80 bytes. */
void vrms_progress_print(uint64_t done_bytes, uint64_t total_bytes, int64_t took_ms, char *text);

#endif
