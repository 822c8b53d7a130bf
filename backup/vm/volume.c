/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/volume.h"

#include <errno.h>
#include <stdlib.h>

#include <libvirt/libvirt.h>

static char *find_path(virConnectPtr connection, const struct vrms_domain_drive *drive)
{
	virStoragePoolPtr pool = virStoragePoolLookupByName(connection, drive->pool);
	virStorageVolPtr volume =
	    pool != NULL ? virStorageVolLookupByName(pool, drive->volume) : NULL;
	char *path = volume != NULL ? virStorageVolGetPath(volume) : NULL;

	if (volume != NULL) {
		virStorageVolFree(volume);
	}
	if (pool != NULL) {
		virStoragePoolFree(pool);
	}
	return path;
}

int vrms_volumes_find(const char *uri, struct vrms_domain_xml *vm, struct vrms_error *error)
{
	virConnectPtr connection = NULL;
	int rc = 0;

	for (size_t i = 0; i < vm->drive_count && rc == 0; i++) {
		struct vrms_domain_drive *drive = &vm->drives[i];
		char *path;

		if (drive->volume[0] == '\0') {
			continue;
		}
		connection = connection != NULL ? connection : virConnectOpenReadOnly(uri);
		path = connection != NULL ? find_path(connection, drive) : NULL;
		if (path != NULL) {
			free(drive->path);
			drive->path = path;
		}
		rc = connection != NULL ? 0 : vrms_error_set(error, -ENOTCONN, "libvirt is away");
	}
	if (connection != NULL) {
		virConnectClose(connection);
	}
	return rc;
}
