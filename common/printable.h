/* printable.h - names of others on a terminal: nothing in them is obeyed, and columns line up.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_PRINTABLE_H
#define VRMS_COMMON_PRINTABLE_H

/* A name as it may be printed, in UTF-8.  What a terminal obeys (control characters, 8-bit ones
 * too, line separators, changes of the writing direction) and bytes of no character are question
 * marks; a very long name is cut.  Source: ECMA-48; Unicode Standard Annexes 9 and 11.
 */
struct vrms_printable {
	char text[640];
	int columns; /* that it takes */
};
struct vrms_printable vrms_printable(const char *name);

/* The same in at most so many columns.  A name that is wider is cut and ends in a tilde. */
struct vrms_printable vrms_printable_cut(const char *name, int columns);

/* Returns the bytes of the whole characters at the start of the text that fit into the columns. */
int vrms_printable_fitting_bytes(const char *text, int columns);

/* Prints the name, and blanks up to so many columns. */
void vrms_printable_pad(const char *name, int columns);

#endif
