/* secret.h - keeps passwords out of traces and the journal.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_SECRET_H
#define VRMS_COMMON_SECRET_H

/* A parameter or option may hold a secret if its name contains one of these words. */
#define VRMS_SECRET_WORDS "pass|secret|token|community|key|_kg"

/* Replaces these parts of a line with one asterisk each: a URL's user and password, the path of an
 * HTTP address, and all that follows "NAME=" for such a name.  It also mends invalid UTF-8.  The
 * line becomes empty if memory is short. */
void vrms_secret_mask(char *line);

#endif
