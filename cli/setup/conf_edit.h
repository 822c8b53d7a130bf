/* conf_edit.h - edits the texts of vrmsd.conf and backup.conf so that setup can take it back.
 *
 * The results belong to vrms_setup_pool().
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SETUP_CONF_EDIT_H
#define VRMS_CLI_SETUP_CONF_EDIT_H

/* Returns the names of the settings in a text, each preceded by a space. */
const char *vrms_setup_conf_names(const char *text);

/* Returns the first line without its newline and advances `rest`, or returns NULL at the end. */
const char *vrms_setup_conf_next_line(const char **rest);

/* Returns the line of a setting, which ends in `mark`, or "" if `value` is NULL. */
const char *vrms_setup_conf_line(const char *name, const char *value, const char *mark);

/* Returns the text with that setting, or with the setting's default if `value` is NULL. */
const char *vrms_setup_conf_set(const char *text, const char *name, const char *value);

/* Returns the text without setup's edits.  Lines that others have written in the meantime stay. */
const char *vrms_setup_conf_undo(const char *text);

#endif
