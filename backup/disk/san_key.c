/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/disk/san_key.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PRELOAD "LD_PRELOAD="

const char *const *vrms_san_key_command(const char *disk, const char *const *argv,
					struct vrms_san_key_buffer *buffer)
{
	const char *folder = getenv("VRMS_LIBEXECDIR"); /* for runs from a build tree */
	size_t count = 0;

	snprintf(buffer->preload, sizeof(buffer->preload), PRELOAD "%s/iscsi-guest.so",
		 folder != NULL && folder[0] != '\0' ? folder : VRMS_LIBEXECDIR);
	if (strncmp(disk, "iscsi://", strlen("iscsi://")) != 0 ||
	    access(buffer->preload + strlen(PRELOAD), R_OK) < 0) {
		return argv;
	}
	buffer->argv[count++] = "env";
	buffer->argv[count++] = buffer->preload;
	/* The LUN may not belong to the cluster, and then it needs no key. */
	buffer->argv[count++] = "VRMS_SAN_KEY_OPTIONAL=1";
	do {
		assert(count < VRMS_SAN_KEY_ARGUMENTS_MAX);
		buffer->argv[count++] = *argv;
	} while (*argv++ != NULL);
	return buffer->argv;
}
