/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/import/record.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/import/convert.h"
#include "cli/import/source.h"
#include "cli/vm/disks.h"
#include "common/alloc.h"
#include "common/file.h"
#include "lvm/domain.h"
#include "lvm/group.h"

enum { VERSION = 1 };

int vrms_import_lock(struct vrms_task *task, const char *directory, const char *refusal,
		     int *ret_fd)
{
	vrms_interrupt_defer();
	if (task->options.dry_run) {
		return 0;
	}
	int rc = vrms_file_mkdir_all(directory, 0755, task->error);

	if (rc < 0) {
		return rc;
	}
	int fd VRMS_CLEANUP(vrms_closep) = open(directory, O_RDONLY | O_CLOEXEC);

	if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) < 0) {
		if (errno == EWOULDBLOCK) {
			return vrms_error_set(task->error, -EBUSY, "%s", refusal);
		}
		return vrms_error_errno(task->error, -errno, "%s", directory);
	}
	*ret_fd = fd;
	fd = -1;
	return 0;
}

int vrms_import_record_open(struct vrms_import_record *record, struct vrms_task *task,
			    const char *name)
{
	record->task = task;
	record->directory = vrms_task_text(task, "%s/%s", vrms_vm_options(task)->state_dir, name);
	record->path = vrms_task_text(task, "%s/record.json", record->directory);
	int rc = vrms_import_lock(task, record->directory, "another import of this VM is running",
				  &record->lock_fd);

	if (rc < 0) {
		return rc;
	}
	json_t *stored = vrms_task_own(task, json_load_file(record->path, 0, NULL));

	if (vrms_field_int(stored, "version") != VERSION && access(record->path, R_OK) == 0) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "%s is damaged or of a newer version; delete it and the disks "
		    "that it names",
		    record->path);
	}
	record->disks = json_object_get(stored, "disks") ?: vrms_task_own(task, json_object());
	return 0;
}

/* The directory stays while it has a record. */
void vrms_import_record_done(struct vrms_import_record *record)
{
	if (record->lock_fd > 0) {
		rmdir(record->directory);
		close(record->lock_fd);
	}
}

/* A new file may get the inode of a deleted one.  The result is 0 where the time is not kept. */
static json_int_t birth_ns(const char *path)
{
	struct statx status;

	return statx(AT_FDCWD, path, 0, STATX_BTIME, &status) < 0 ||
		       (status.stx_mask & STATX_BTIME) == 0
		   ? 0
		   : status.stx_btime.tv_sec * 1000000000 + status.stx_btime.tv_nsec;
}

/* A volume's name is never used again.  A file counts if it is as the earlier run has left it, or
 * if that run was still writing to it. */
static bool is_ours(struct vrms_task *task, const json_t *entry)
{
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	const char *path = vrms_field_text(entry, "to");
	const json_t *mark = json_object_get(entry, "mark");
	json_auto_t *now = vrms_import_mark(path);

	if (vrms_lv_is(path)) {
		return vrms_lv_use_image(&use, path, "qcow2", task->error) == 0;
	}
	return vrms_field_has(entry, "files") && !vrms_field_has(entry, "whole")
		   ? json_equal(mark, now)
		   : vrms_field_int(mark, "inode") == vrms_field_int(now, "inode") &&
			 vrms_field_int(entry, "birth_ns") == birth_ns(path);
}

static bool are_neighbours(const char *a, const char *b)
{
	size_t length = (size_t)(strrchr(a, '/') - a) + 1;

	return strncmp(a, b, length) == 0 && strchr(b + length, '/') == NULL;
}

void vrms_import_record_resume(struct vrms_import_record *record,
			       const struct vrms_import_disk *disk, struct vrms_import_copy *copy)
{
	const json_t *entry = json_object_get(record->disks, disk->key);
	const json_t *layers = json_object_get(entry, "files");
	const char *path = vrms_field_text(entry, "to");

	VRMS_EACH (files, layers) {
		if (!json_equal(files,
				json_object_get(json_array_get(copy->chain, files_at), "files"))) {
			return;
		}
		/* Nothing tells whether a device has been written to since. */
		VRMS_EACH_MEMBER (file, mark, files) {
			if (vrms_field_int(mark, "size") == 0) {
				return;
			}
		}
	}
	if (json_array_size(layers) >= vrms_import_count_inseparable(copy->chain) &&
	    vrms_field_int(entry, "bytes") == disk->bytes && are_neighbours(copy->to, path) &&
	    is_ours(record->task, entry) && vrms_disks_check_unowned(record->task, path) == 0) {
		copy->to = vrms_task_text(record->task, "%s", path);
		copy->kept_count =
		    (size_t)vrms_field_int(entry, "whole") ?: json_array_size(layers);
	}
}

int vrms_import_record_store(struct vrms_import_record *record)
{
	json_auto_t *stored = json_pack("{si sO}", "version", VERSION, "disks", record->disks);
	char *text VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(json_dumps(stored, JSON_INDENT(1)));

	if (record->task->options.dry_run) {
		return 0;
	}
	return vrms_file_write_text(record->path, text, 0600, record->task->error);
}

static int delete_disk(struct vrms_task *task, const char *path)
{
	json_auto_t *paths = json_pack("[s]", path);
	int rc = vrms_disks_check_unowned(task, path);

	if (rc < 0) {
		return rc;
	}
	VRMS_SAY(task, "%s is left from an earlier import, and cannot be used any more", path);
	return vrms_disks_delete(task, paths);
}

/* A base has taken hours to copy, and another --to may be only a slip. */
static int confirm_other_place(const struct vrms_import_record *record,
			       const struct vrms_import_copy *copies, size_t count)
{
	VRMS_EACH_MEMBER (key, entry, record->disks) {
		const char *path = vrms_field_text(entry, "to");
		bool is_elsewhere = vrms_field_has(entry, "files");

		for (size_t i = 0; i < count; i++) {
			is_elsewhere &= copies[i].to == NULL || !are_neighbours(copies[i].to, path);
		}
		if (is_elsewhere && is_ours(record->task, entry)) {
			return vrms_task_confirm(record->task,
						 "an earlier import has copied %s, which would be "
						 "deleted because --to names another place now",
						 path);
		}
	}
	return 0;
}

int vrms_import_record_sweep(struct vrms_import_record *record,
			     const struct vrms_import_copy *copies, size_t count)
{
	json_t *kept = vrms_task_own(record->task, json_object());

	if (confirm_other_place(record, copies, count) < 0) {
		return -ECANCELED;
	}
	VRMS_EACH_MEMBER (key, entry, record->disks) {
		const char *path = vrms_field_text(entry, "to");

		for (size_t i = 0; i < count; i++) {
			if (copies[i].kept_count > 0 && strcmp(copies[i].to, path) == 0) {
				json_object_set(kept, key, entry);
			}
		}
		if (vrms_field_has(kept, key) || !is_ours(record->task, entry)) {
			continue;
		}
		int rc = delete_disk(record->task, path);

		if (rc < 0) {
			return rc;
		}
	}
	record->disks = kept;
	if (json_object_size(kept) > 0) {
		return vrms_import_record_store(record);
	}
	return vrms_import_record_remove(record->task, record->path, NULL);
}

int vrms_import_record_put(struct vrms_import_record *record, const struct vrms_import_disk *disk,
			   const struct vrms_import_copy *copy, bool is_complete)
{
	json_t *entry =
	    json_pack("{ss sI sI so}", "to", copy->to, "birth_ns", birth_ns(copy->to), "bytes",
		      (json_int_t)disk->bytes, "mark", vrms_import_mark(copy->to));

	if (!is_complete && copy->kept_count > 0) {
		vrms_field_set_int(entry, "whole", (json_int_t)copy->kept_count);
	}
	VRMS_EACH (layer, is_complete || copy->kept_count > 0 ? copy->chain : NULL) {
		json_array_append(vrms_field_need(entry, "files", json_array),
				  json_object_get(layer, "files"));
	}
	json_object_set_new(record->disks, disk->key, entry);
	return vrms_import_record_store(record);
}

int vrms_import_record_remove(struct vrms_task *task, const char *path, const char *unused)
{
	(void)unused;
	if (task->options.dry_run) {
		return 0;
	}
	int rc = vrms_file_remove(path, task->error);

	/* As an undo step this runs after vrms_import_record_done(). */
	if (rc == 0 && task->is_undoing) {
		rmdir(vrms_task_slice(task, path, strrchr(path, '/')));
	}
	return rc;
}

/* The guest may have written to the disk, and a volume does not show whether it has. */
static int delete_if_written(struct vrms_task *task, const char *path, const char *mark)
{
	json_auto_t *paths = json_pack("[s]", path);
	json_auto_t *before = json_loads(mark, 0, NULL);
	json_auto_t *now = vrms_import_mark(path);

	return !vrms_lv_is(path) && json_equal(before, now) ? 0 : vrms_disks_delete(task, paths);
}

void vrms_import_record_watch(struct vrms_task *task, const char *path)
{
	json_auto_t *mark = vrms_import_mark(path);
	const char *text = vrms_task_adopt(task, VRMS_ALLOCATED(json_dumps(mark, 0)));

	vrms_task_push_undo(task, delete_if_written, path, text, "%s %s",
			    vrms_lv_is(path) ? "vrms storage delete" : "rm",
			    vrms_task_quote(task, path));
}
