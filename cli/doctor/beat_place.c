/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/doctor/beat_place.h"

#include <fnmatch.h>

/* Returns the mount point of a mount unit.  Source: systemd.unit(5), "String Escaping". */
static const char *mount_point_of(struct vrms_check_ctx *pool, const char *unit)
{
	const char *path = "/", *end = unit + strlen(unit) - strlen(".mount");

	for (const char *at = unit; at < end; at++) {
		unsigned char byte = *at == '-' ? '/' : (unsigned char)*at;

		if (end - at >= 4 && sscanf(at, "\\x%2hhx", &byte) == 1) {
			at += 3;
		}
		path = vrms_check_text(pool, "%s%c", path, byte);
	}
	return path;
}

static bool is_inside(const char *path, const char *folder)
{
	size_t length = strlen(folder);

	while (length > 0 && folder[length - 1] == '/') {
		length--;
	}
	return length > 0 && strncmp(path, folder, length) == 0 && path[length] == '/';
}

/* A volume is /dev/GROUP/VOLUME, and /dev/mapper/GROUP-VOLUME with each hyphen of a name doubled
 * (dm_build_dm_name() of LVM). */
static bool is_volume_of(struct vrms_check_ctx *pool, const char *path, const char *group)
{
	const char *prefix = "/dev/mapper/";

	for (const char *at = group; *at != '\0'; at++) {
		prefix = vrms_check_text(pool, "%s%c%s", prefix, *at, *at == '-' ? "-" : "");
	}
	size_t length = strlen(prefix);

	return is_inside(path, vrms_check_text(pool, "/dev/%s", group)) ||
	       (strncmp(path, prefix, length) == 0 && path[length] == '-' &&
		path[length + 1] != '-');
}

const char *vrms_beat_place_find_provider(struct vrms_check_ctx *pool, const struct vrms_cib *cib,
					  int node, const char *path,
					  const char *(*resolve)(const char *path))
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		const char *type = vrms_cib_resource(cib, i)->type ?: "";
		const char *folder = NULL, *group = NULL;

		if (strcmp(type, "Filesystem") == 0) {
			folder = vrms_cib_param(cib, i, node, "directory");
		} else if (fnmatch("*.mount", type, 0) == 0) {
			folder = mount_point_of(pool, type);
		} else if (strcmp(type, "LVM-activate") == 0) {
			group = vrms_cib_param(cib, i, node, "vgname");
		} else if (strcmp(type, "LVM") == 0) {
			group = vrms_cib_param(cib, i, node, "volgrpname");
		}
		if ((group != NULL && is_volume_of(pool, path, group)) ||
		    (folder != NULL &&
		     (is_inside(path, folder) ||
		      (resolve != NULL && is_inside(resolve(path), resolve(folder)))))) {
			return vrms_cib_resource(cib, i)->id;
		}
	}
	return NULL;
}
