/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/confirm.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int vrms_confirm(const char *question, bool yes, struct vrms_error *error)
{
	char answer[64];

	fflush(stdout);
	if (yes) {
		return 0;
	}
	if (!isatty(STDIN_FILENO)) {
		return vrms_error_set(error, -ECANCELED,
				      "nothing was changed: without a terminal it needs --yes");
	}
	fprintf(stderr, "%s [y/N] ", question);
	if (fgets(answer, sizeof(answer), stdin) == NULL || rpmatch(answer) != 1) {
		return vrms_error_set(error, -ECANCELED, "nothing was changed");
	}
	return 0;
}
