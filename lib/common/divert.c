/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/divert.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

int vrms_divert_begin(bool is_wanted)
{
	int saved = is_wanted ? fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1) : -1;

	fflush(stdout);
	if (saved >= 0) {
		dup2(STDERR_FILENO, STDOUT_FILENO);
	}
	return saved;
}

void vrms_divert_end(int saved)
{
	fflush(stdout);
	if (saved >= 0) {
		dup2(saved, STDOUT_FILENO);
		close(saved);
	}
}
