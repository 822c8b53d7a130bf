/* interrupt.h - lets Ctrl-C end a command at once while it has changed nothing.
 *
 * A task normally notices a signal only between two steps, so that it can undo them.  Its checks,
 * however, may wait for minutes for the scheduler or for a host that is silent.  Until the first
 * change, SIGINT, SIGTERM and SIGHUP therefore end the process from their handler, with the message
 * and the exit status of any interrupted command.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_BASE_INTERRUPT_H
#define VRMS_CLI_BASE_INTERRUPT_H

#include <signal.h>
#include <stdbool.h>

struct vrms_call;

/* Begins that time.  With --json, the command ends with the report of a failed task. */
void vrms_interrupt_at_once(const struct vrms_call *call);
bool vrms_interrupt_is_at_once(void);

/* Ends that time.  Call it before anything that leaves a trace, also a temporary file.  The helpers
 * that change the CIB, a definition, a volume or a domain, or that run a program, call it. */
void vrms_interrupt_defer(void);

/* These return the three signals, and install another handler for them outside that time. */
sigset_t vrms_interrupt_signals(void);
void vrms_interrupt_catch(const struct sigaction *action);

/* Signals wait between these two calls.  That is for a check that cleans up after itself. */
sigset_t vrms_interrupt_block(void);
void vrms_interrupt_unblock(const sigset_t *before);

#endif
