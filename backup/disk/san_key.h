/* san_key.h - QEMU's programs get a key for the LUNs that they write to, as a guest does.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_DISK_SAN_KEY_H
#define VRMS_BACKUP_DISK_SAN_KEY_H

#include <limits.h>

enum { VRMS_SAN_KEY_ARGUMENTS_MAX = 24 };

struct vrms_san_key_buffer {
	const char *argv[VRMS_SAN_KEY_ARGUMENTS_MAX];
	char preload[PATH_MAX];
};

/* The command line to run in the place of argv, which writes to `disk`: for "iscsi://..." one that
 * preloads iscsi-guest.so (vrms_storage(7)), kept in *room; else argv itself. */
const char *const *vrms_san_key_command(const char *disk, const char *const *argv,
					struct vrms_san_key_buffer *buffer);

#endif
