/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/writers.h"

#include <sys/stat.h>
#include <unistd.h>

#include "backup/disk/image_lock.h"
#include "common/field.h"
#include "common/format.h"
#include "common/process.h"

/* The mode of a link in /proc/PID/fd is that of the open file (proc(5)).  The files themselves are
 * not touched, because some may lie on storage that hangs. */
static bool writes_to_any(pid_t pid, const json_t *paths)
{
	struct vrms_format directory = vrms_format("/proc/%d/fd", (int)pid);
	struct vrms_process_walk fds VRMS_CLEANUP(vrms_process_walk_done) = {directory.text};

	while (vrms_process_next(&fds) > 0) {
		struct vrms_format link = vrms_format("%s/%d", directory.text, (int)fds.pid);
		char target[PATH_MAX] = "";
		struct stat status;

		if (readlink(link.text, target, sizeof(target) - 1) > 0 &&
		    vrms_field_has(paths, target) && lstat(link.text, &status) == 0 &&
		    (status.st_mode & S_IWUSR) != 0) {
			return true;
		}
	}
	return false;
}

void vrms_writers_report(const struct vrms_inventory *inventory, json_t *answer)
{
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};
	json_auto_t *paths = json_object();
	bool is_written = false;

	VRMS_EACH_ITEM (item, inventory) {
		bool is_image = item->kind <= VRMS_ITEM_DATA_FILE && item->use != VRMS_USE_SHARE &&
				!item->is_optional && item->name[0] == '/';
		char *path VRMS_CLEANUP(vrms_freep) = is_image ? realpath(item->name, NULL) : NULL;
		struct vrms_image_mark mark;

		if (path != NULL) {
			vrms_image_mark(path, &mark);
			vrms_field_push(answer, "marks",
					json_pack("[III]", (json_int_t)mark.size,
						  (json_int_t)mark.changed_s,
						  (json_int_t)mark.changed_ns));
			json_object_set_new_nocheck(paths, path, json_true());
			is_written = is_written || vrms_image_is_written(path);
		}
	}
	while (!is_written && vrms_process_next(&walk) > 0) {
		is_written = writes_to_any(walk.pid, paths);
	}
	vrms_field_set_bool(answer, "written", is_written);
}
