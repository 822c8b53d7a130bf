/* style.h - prints text in the colours that all commands use for errors, warnings and good news.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_STYLE_H
#define VRMS_COMMON_STYLE_H

#include <stdbool.h>
#include <stdio.h>

enum vrms_style {
	VRMS_STYLE_PLAIN,
	VRMS_STYLE_ERROR,
	VRMS_STYLE_GOOD,
	VRMS_STYLE_WARNING,
	VRMS_STYLE_HEAD,
	VRMS_STYLE_CHOSEN,
};

/* Returns true for a terminal, unless TERM is "dumb" or NO_COLOR is set (https://no-color.org). */
bool vrms_style_is_shown(FILE *out);

/* What is printed between these two calls has the style, if `out` shows styles. */
void vrms_style_begin(enum vrms_style style, FILE *out);
void vrms_style_end(enum vrms_style style, FILE *out);

#endif
