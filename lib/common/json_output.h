/* json_output.h - makes the output of a command that fails under --json one object with "error".
 *
 * A command may fail before or after it has printed its result.  So vrms_program_run() holds
 * standard output back until the command has ended, and commands only return their error.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_JSON_OUTPUT_H
#define VRMS_COMMON_JSON_OUTPUT_H

#include <stdbool.h>

/* Collects what this process and its children print.  If the system has no descriptor for that, the
 * output passes unchanged.  The command must not close descriptors that it has not opened. */
void vrms_json_output_hold(void);

/* Prints what was collected, and ends the collecting.  A command that prints one object on each
 * line calls this before the first, and its failure then becomes the last line. */
void vrms_json_output_release(void);

/* Notes that the command has changed something, or would without --dry-run. */
void vrms_json_output_note_change(void);

/* Gives the collected object the member "changed", unless it has one.  That is true after a note,
 * or if the caller says so. */
void vrms_json_output_add_changed(bool has_changed);

/* Prints the object that was collected, or a new one, with this text as its "error" unless it has
 * one.  An array stays as it is, because scripts need the rows of "vrms-backup list" most when some
 * points are damaged.  Any other output goes to standard error. */
void vrms_json_output_fail(const char *text);

/* Prints the object if output is held back, and lets the signal end the process.  This is the
 * handler for interruptions and crashes until the command installs its own. */
void vrms_json_output_die(int number);

/* Returns the real standard output to a signal handler that prints the object itself and exits.
 * Returns -1 if nothing is held back. */
int vrms_json_output_take(void);

#endif
