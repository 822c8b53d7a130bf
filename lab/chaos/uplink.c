/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/chaos/uplink.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/file.h"
#include "common/format.h"

/* Only a tap device has tun_flags.  Source: ABI/testing/sysfs-class-net and net/tun.c of Linux. */
static bool has_uplink(pid_t pid, const char *bridge)
{
	glob_t ports VRMS_CLEANUP(globfree) = {0};

	glob(vrms_format("/proc/%d/root/sys/class/net/%s/lower_*", (int)pid, bridge).text, 0, NULL,
	     &ports);
	for (size_t i = 0; i < ports.gl_pathc; i++) {
		char *carrier VRMS_CLEANUP(vrms_freep) =
		    vrms_file_load(1 << 16, "%s/carrier", ports.gl_pathv[i]);

		if (carrier != NULL && carrier[0] == '1' &&
		    access(vrms_format("%s/tun_flags", ports.gl_pathv[i]).text, F_OK) < 0) {
			return true;
		}
	}
	return false;
}

bool vrms_lab_has_uplinks(pid_t pid, const char *xml)
{
	char bridge[16];

	for (const char *at = xml; (at = strstr(at, "<source bridge=")) != NULL; at++) {
		if (sscanf(at, "<source bridge='%15[^']", bridge) == 1 &&
		    !has_uplink(pid, bridge)) {
			return false;
		}
	}
	return true;
}
