/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/host.h"

#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "common/file.h"

const char *vrms_host_name(void)
{
	static _Thread_local struct utsname host;

	(void)uname(&host); /* It fails only for a bad pointer. */
	return host.nodename;
}

int vrms_host_boot_id(char ret_id[VRMS_BOOT_ID_BYTES], struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_file_read("/proc/sys/kernel/random/boot_id", 256, &text, NULL, error);

	if (rc < 0) {
		return rc;
	}
	snprintf(ret_id, VRMS_BOOT_ID_BYTES, "%.*s", (int)strcspn(text, "\n"), text);
	return 0;
}

bool vrms_host_has_systemd(void)
{
	return access("/run/systemd/system", F_OK) == 0;
}

const char *vrms_getenv(const char *name, const char *fallback)
{
	const char *value = getenv(name);

	return value != NULL && value[0] != '\0' ? value : fallback;
}

const char *vrms_host_agent_folder(void)
{
	return vrms_getenv("HA_RSCTMP", "/run/resource-agents");
}
