/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/style.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool vrms_style_is_shown(FILE *out)
{
	const char *no = getenv("NO_COLOR"), *terminal = getenv("TERM");

	return isatty(fileno(out)) && (no == NULL || no[0] == '\0') && terminal != NULL &&
	       strcmp(terminal, "dumb") != 0;
}

void vrms_style_begin(enum vrms_style style, FILE *out)
{
	/* Source: ECMA-48, "select graphic rendition". */
	static const int codes[] = {[VRMS_STYLE_ERROR] = 31,
				    [VRMS_STYLE_GOOD] = 32,
				    [VRMS_STYLE_WARNING] = 33,
				    [VRMS_STYLE_HEAD] = 1,
				    [VRMS_STYLE_CHOSEN] = 7};

	if (style != VRMS_STYLE_PLAIN && vrms_style_is_shown(out)) {
		fprintf(out, "\033[%dm", codes[style]);
	}
}

void vrms_style_end(enum vrms_style style, FILE *out)
{
	if (style != VRMS_STYLE_PLAIN && vrms_style_is_shown(out)) {
		fputs("\033[0m", out);
	}
}
