/* signals.h - ends a command of vrms-backup at SIGINT, SIGTERM and SIGHUP.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_SIGNALS_H
#define VRMS_BACKUP_COMMAND_SIGNALS_H

#include <stdatomic.h>

/* Catches the signals, and returns the flag that they set.  Long work checks the flag, and then
 * undoes what it has begun. */
const atomic_bool *vrms_signals_catch(void);

/* Lets the signals also end the process within a second, whatever it waits for.  The process
 * removes its lock on the repository, and exits with this status.  A command that has nothing else
 * to undo calls this before it starts any thread. */
void vrms_signals_allow_exit(int status);

/* Takes that back, because the command is about to write. */
void vrms_signals_forbid_exit(void);

#endif
