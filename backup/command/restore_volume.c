/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/restore_volume.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/child.h"
#include "lvm/call.h"

enum { STORAGE_MS = 600000 };

int vrms_restore_volume_check(const struct vrms_restore_request *request,
			      const struct vrms_point_part *part, const char *path,
			      struct vrms_error *error)
{
	json_auto_t *volume = NULL;

	if (strcmp(vrms_restore_format(request, part), "qcow2") != 0) {
		return vrms_error_set(error, -EINVAL, "'%s' is a volume: say --format qcow2", path);
	}
	int rc = vrms_lvm_volume(path, &volume, error);

	if (rc < 0) {
		return rc == -ENOENT ? 0 : rc;
	}
	return request->cli->overwrite
		   ? 1
		   : vrms_error_set(error, -EEXIST, "'%s' exists; --overwrite replaces it", path);
}

int vrms_restore_volume_prepare(const struct vrms_restore_request *request,
				const struct vrms_point_part *part, const char *path,
				struct vrms_lv_use *use, struct vrms_error *error)
{
	int rc = vrms_restore_volume_check(request, part, path, error);
	char size[24];
	const struct vrms_child_spec spec = {.argv = VRMS_LVM_WORDS("vrms", "storage",
								    rc > 0 ? "prepare" : "create",
								    path, size),
					     .timeout_ms = STORAGE_MS};

	snprintf(size, sizeof(size), "%" PRIu64, MAX(part->bytes, 1 << 20));
	rc = rc < 0 ? rc : vrms_child_check(&spec, error);
	rc = rc ?: vrms_lv_use_add(use, path, error);
	return rc ?: vrms_lv_use_map(use, VRMS_LV_READY, error);
}
