/* confirm.h - asks the administrator before a command changes something.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_CONFIRM_H
#define VRMS_COMMON_CONFIRM_H

#include <stdbool.h>

#include "common/error.h"

/* Asks for confirmation on the terminal, unless `yes` is set.  Returns 0, or -ECANCELED when the
 * answer is no or when there is no terminal. */
VRMS_MUST_CHECK int vrms_confirm(const char *question, bool yes, struct vrms_error *error);

#endif
