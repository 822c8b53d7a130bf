/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/secret.h"

#include <regex.h>
#include <string.h>

#include "common/utf8.h"

/* The second group of the pattern is the secret, and must not match an empty text. */
static void mask(char *line, const char *pattern)
{
	regex_t regex;
	regmatch_t groups[3];

	if (regcomp(&regex, pattern, REG_EXTENDED | REG_ICASE) != 0) {
		line[0] = '\0';
		return;
	}
	while (regexec(&regex, line, VRMS_COUNT_OF(groups), groups, 0) == 0) {
		const char *rest = line + groups[2].rm_eo;

		line += groups[2].rm_so;
		*line++ = '*';
		memmove(line, rest, strlen(rest) + 1);
	}
	regfree(&regex);
}

void vrms_secret_mask(char *line)
{
	vrms_utf8_mend(line);
	mask(line, "(" VRMS_SECRET_WORDS ")[-_a-z0-9]*=(.+)");
	/* libiscsi separates the user from the password with a percent sign. */
	mask(line, "(://)([^ /]*[:%][^ ]*)@");
	/* Web services also take a token in the place of the user. */
	mask(line, "(https?://)([^ /]+)@");
	mask(line, "(https?://[^ /?]*[/?])([^ ]+)");
}
