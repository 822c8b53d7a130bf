/* trace.h - writes the steps of a resource agent into its trace (ocf/trace.h).
 *
 * Libraries may call vrms_trace(), because it does nothing until a program has asked for a trace.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_TRACE_H
#define VRMS_COMMON_TRACE_H

#include "common/cleanup.h"

/* Sends the trace to this descriptor from now on.  A forked child writes none, because it may have
 * reused the descriptor's number. */
void vrms_trace_to(int fd);

/* Writes one line with the time of day, without secrets (common/secret.h).  It preserves errno. */
void vrms_trace(const char *format, ...) VRMS_PRINTF(1, 2);

/* Writes a line with the arguments of a program that is about to run. */
void vrms_trace_program(const char *const *argv);

#endif
