/* conf.h - edits the text of vrmsd.conf so that "vrms setup --undo" can revert the edits.  Nothing
 * here does I/O.
 *
 * Each new line ends in a comment that identifies it, and the line that it replaces stays in the
 * file as a comment.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SETUP_CONF_H
#define VRMS_CLI_SETUP_CONF_H

#include "cli/setup/setup.h"

/* Returns the text with that setting, or with the setting's default if `value` is NULL. */
const char *vrms_setup_conf_set(const char *text, const char *name, const char *value);

/* Returns the text without setup's edits.  Lines that others have written in the meantime stay. */
const char *vrms_setup_conf_undo(const char *text);

#endif
