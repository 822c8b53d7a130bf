/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/libexec.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/host.h"
#include "ocf/exit.h"

void vrms_libexec_path(const char *program, char ret_path[PATH_MAX])
{
	(void)snprintf(ret_path, PATH_MAX, "%s/%s", vrms_getenv("VRMS_LIBEXECDIR", VRMS_LIBEXECDIR),
		       program);
}

void vrms_libexec_shorten_timeout(int64_t spent_ms)
{
	static const char TIMEOUT[] = "OCF_RESKEY_CRM_meta_timeout";
	const char *given = getenv(TIMEOUT);
	char text[32], *end = NULL;
	long long timeout_ms = given != NULL ? strtoll(given, &end, 10) : 0;

	if (timeout_ms <= 0 || *end != '\0' || spent_ms <= 0) {
		return;
	}
	(void)snprintf(text, sizeof(text), "%lld",
		       timeout_ms > spent_ms ? timeout_ms - spent_ms : 1);
	(void)setenv(TIMEOUT, text, 1);
}

int vrms_libexec_become(const char *program, char **argv)
{
	char path[PATH_MAX];

	vrms_libexec_path(program, path);
	execv(path, argv);
	fprintf(stderr, "ocf-exit-reason:%s: %s; the installation is incomplete\n", path,
		strerror(errno));
	return VRMS_OCF_ERR_INSTALLED;
}
