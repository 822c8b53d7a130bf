/* printable.h - makes names safe to print on a terminal, and measures their width there.
 *
 * The names of VMs and hosts come from other people and programs.  They may hold escape sequences,
 * which a terminal would execute, and characters that are two columns wide.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_PRINTABLE_H
#define VRMS_COMMON_PRINTABLE_H

#include <stdio.h>

/* A name in UTF-8 that is safe to print.  Question marks replace control characters (8-bit ones
 * too), line separators, changes of the writing direction, and bytes that are part of no character.
 * A very long name is cut.
 * Source: ECMA-48; Unicode Standard Annexes 9 and 11. */
struct vrms_printable {
	char text[640];
	int columns; /* its width on a terminal */
};
struct vrms_printable vrms_printable(const char *name);

/* Does the same in at most so many columns.  A wider name is cut and ends in a tilde. */
struct vrms_printable vrms_printable_cut(const char *name, int columns);

/* Returns the bytes of the whole characters at the start of the text that fit into the columns. */
int vrms_printable_fitting_bytes(const char *text, int columns);

/* Prints the name to standard output, and fills up with blanks to so many columns. */
void vrms_printable_pad(const char *name, int columns);

/* Prints a text of any length as one safe line. */
void vrms_printable_line(const char *text, FILE *out);

#endif
