/* divert.h - sends a command's progress messages to standard error while --json is given, so that
 * standard output carries nothing but the JSON value that is printed at the end.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_DIVERT_H
#define VRMS_COMMON_DIVERT_H

#include <stdbool.h>

/* If `is_wanted`, what this process and its children print on standard output goes to standard
 * error until vrms_divert_end() is called with the returned value. */
int vrms_divert_begin(bool is_wanted);
void vrms_divert_end(int saved);

#endif
