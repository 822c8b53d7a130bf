/* interrupt.h - what SIGINT, SIGTERM and SIGHUP do to a command of vrms or vrms-backup.
 *
 * A signal normally only sets a flag.  The command notices it between two steps, and undoes what it
 * has begun.  But a command may wait for minutes, for the scheduler, a silent host or an NFS
 * server.  So while it has nothing to undo, it can let the signals end the process at once.
 *
 * Only the main thread calls these functions.  A command under nohup goes on ignoring SIGHUP.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_INTERRUPT_H
#define VRMS_COMMON_INTERRUPT_H

#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* Returns the flag, which stays set. */
atomic_bool *vrms_interrupt_flag(void);

/* Catches the signals.  A signal also ends a prompt at the terminal, because no call is restarted.
 * SIGPIPE counts as one of them with `counts_sigpipe`, and is ignored otherwise. */
void vrms_interrupt_catch(bool counts_sigpipe);

/* While this is set, a caught signal kills the process as if it had no handler, after the end of
 * its JSON. */
void vrms_interrupt_set_fatal(bool is_fatal);

struct vrms_interrupt_end {
	int status;       /* of the process */
	int64_t grace_ms; /* The command has so long to notice the flag and end by itself. */
	/* Runs in another thread, for at most 600 ms.  `json_fd` takes the JSON of the command, or
	 * is negative. */
	void (*last_words)(int json_fd);
};

/* From now on a signal ends the process, whatever it waits for.  Call it before other threads
 * start. */
void vrms_interrupt_at_once(struct vrms_interrupt_end end);
bool vrms_interrupt_is_at_once(void);

/* Ends that time, and does not return if a signal has arrived in it.  Call it before anything that
 * leaves a trace, also a temporary file.  The helpers that change the CIB, a definition, a volume
 * or a domain, or that run a program, call it. */
void vrms_interrupt_defer(void);

/* Signals wait between these two calls, which may nest.  That is for a check that cleans up after
 * itself.  The first returns true.  The second does nothing unless *is_blocked, and clears it, so
 * that it suits VRMS_CLEANUP(). */
bool vrms_interrupt_block(void);
void vrms_interrupt_unblock(bool *is_blocked);

/* Returns those of the signals that wait, because this process or the one that has started it has
 * blocked them. */
sigset_t vrms_interrupt_blocked(void);

#endif
