/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/known_disks.h"

#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "backup/repository/point_name.h"
#include "common/field.h"
#include "common/file.h"
#include "common/alloc.h"

static int find_record(const char *vm, char ret_path[PATH_MAX], struct vrms_error *error)
{
	char name[VRMS_POINT_FOLDER_BYTES];
	int rc = vrms_point_folder(vm, name, error);

	if (rc == 0) {
		snprintf(ret_path, PATH_MAX, "%s/backup/%s",
			 getenv("VRMS_STATEDIR") ?: VRMS_STATEDIR, name);
	}
	return rc;
}

/* Returns an empty list when the record is missing or damaged. */
static json_t *read_record(const char *file)
{
	json_auto_t *paths = json_load_file(file, 0, NULL);

	return json_is_array(paths) ? json_incref(paths) : json_array();
}

static int write_record(const char *file, const json_t *paths, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(json_dumps(paths, JSON_INDENT(1)));
	char *folder VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(file);
	int rc = vrms_file_mkdir_all(dirname(folder), 0755, error);

	return rc < 0 ? rc : vrms_file_write_text(file, text, 0600, error);
}

int vrms_known_disks_add(const struct vrms_point *point, struct vrms_error *error)
{
	char file[PATH_MAX];
	int rc = find_record(point->vm, file, error);

	if (rc < 0) {
		return rc;
	}
	json_auto_t *paths = read_record(file);
	size_t old_count = json_array_size(paths);

	for (size_t i = 0; i < point->part_count; i++) {
		const struct vrms_point_part *part = &point->parts[i];

		if (part->is_disk && part->source[0] == '/' &&
		    !vrms_field_lists(paths, part->source)) {
			vrms_field_append(paths, part->source);
		}
	}
	return json_array_size(paths) > old_count ? write_record(file, paths, error) : 0;
}

bool vrms_known_disks_has(const char *vm, const char *path)
{
	char file[PATH_MAX];
	json_auto_t *paths = find_record(vm, file, NULL) == 0 ? read_record(file) : NULL;

	return vrms_field_lists(paths, path);
}
