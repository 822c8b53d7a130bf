/* conf.h - lines of vrmsd.conf that can be taken back.  No I/O.
 *
 * A new line ends in a mark, and the line that it replaces stays as a marked comment.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SETUP_CONF_H
#define VRMS_CLI_SETUP_CONF_H

#include "cli/setup/setup.h"

/* The text with that setting; value NULL: with its default.  Kept by the pool. */
const char *vrms_setup_conf_set(const char *text, const char *name, const char *value);

/* The text as before all such changes; lines that others have written meanwhile stay. */
const char *vrms_setup_conf_undo(const char *text);

#endif
