/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/local_path.h"

#include <linux/magic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>

#include "common/cleanup.h"

enum { ZFS_MAGIC = 0x2fc12fc1 };

void vrms_path_find_existing(const char *path, char ret_path[PATH_MAX], struct stat *ret_status)
{
	snprintf(ret_path, PATH_MAX, "%s", path);
	for (char *slash; stat(ret_path, ret_status) < 0 &&
			  (slash = strrchr(ret_path, '/')) != NULL && strcmp(ret_path, "/") != 0;) {
		slash[slash == ret_path] = '\0';
	}
}

bool vrms_path_is_local(const char *path)
{
	static const uint32_t kinds[] = {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC,       BTRFS_SUPER_MAGIC,
					 TMPFS_MAGIC,      OVERLAYFS_SUPER_MAGIC, ZFS_MAGIC};
	struct statfs system;
	struct stat status = {0};
	char there[PATH_MAX];

	vrms_path_find_existing(path, there, &status);
	bool is_known = path[0] == '/' && strncmp(path, "/dev/", strlen("/dev/")) != 0 &&
			(S_ISREG(status.st_mode) || S_ISDIR(status.st_mode)) &&
			statfs(there, &system) == 0;

	for (size_t i = 0; is_known && i < VRMS_COUNT_OF(kinds); i++) {
		if ((uint32_t)system.f_type == kinds[i]) {
			return true;
		}
	}
	return false;
}

static bool lies_in(const char *path, const char *folder)
{
	if (path == NULL || folder == NULL) {
		return false;
	}
	size_t size = strlen(folder);

	return strncmp(path, folder, size) == 0 && path[size] == '/' &&
	       strchr(path + size + 1, '/') == NULL;
}

bool vrms_path_is_libvirt_definition(const char *path)
{
	static const char folder[] = "/etc/libvirt/qemu";
	char *real_path VRMS_CLEANUP(vrms_freep) = path == NULL ? NULL : realpath(path, NULL);
	char *real_folder VRMS_CLEANUP(vrms_freep) = realpath(folder, NULL);

	return lies_in(path, folder) || lies_in(real_path, real_folder);
}
