/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/move_disk_end.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "cli/vm/config_file.h"
#include "cli/vm/disks.h"
#include "cli/vm/users.h"
#include "common/bytes.h"
#include "common/child.h"
#include "common/file.h"
#include "common/word_list.h"
#include "hypervisor/image_header.h"
#include "hypervisor/records/move_record.h"
#include "lvm/domain.h"
#include "lvm/group.h"

int vrms_move_disk_store(struct vrms_task *task, const struct vrms_managed_vm *vm,
			 struct vrms_xml_edit *definition)
{
	const char *old = vrms_task_text(task, "%s", definition->text);
	int rc = vrms_xml_edit_serialize(definition, task->error);

	return rc < 0 ? rc : vrms_config_commit(task, vm, definition->text, old);
}

int vrms_move_disk_make_room(const char *copy, json_t *progress, struct vrms_error *error)
{
	enum { EMPTY_BYTES = 1 << 20, CREATE_MS = 10000 };
	struct statvfs storage;
	struct stat file;

	if (stat(copy, &file) < 0) {
		return vrms_error_errno(error, -errno,
					"this host may not have mounted the storage; if the copy "
					"was deleted, use --back");
	}
	if (file.st_blocks * 512 > EMPTY_BYTES) {
		vrms_field_set_int(progress, "needed_bytes", file.st_blocks * 512 + EMPTY_BYTES);
		/* QEMU's lock makes this fail if the guest has just been pivoted to the image. */
		if (VRMS_CHILD_CHECK(CREATE_MS, error, "qemu-img", "create", "-q", "-f", "qcow2",
				     copy, "0") < 0) {
			return -EIO;
		}
	}
	if (statvfs(copy, &storage) == 0 && storage.f_blocks > 0 &&
	    (int64_t)(storage.f_bavail * storage.f_frsize) <
		vrms_field_int(progress, "needed_bytes")) {
		return vrms_error_set(error, -ENOSPC,
				      "the copy has broken off; the storage is too full for it");
	}
	return 0;
}

int vrms_move_disk_conclude(struct vrms_task *task, const struct vrms_managed_vm *vm,
			    struct vrms_xml_edit *definition, bool is_back)
{
	vrms_xml_edit_end_move(definition, is_back);
	return vrms_move_disk_store(task, vm, definition);
}

/* The header's nb_snapshots is at byte 60 (QEMU's docs/interop/qcow2.txt). */
static int check_no_snapshots(const char *path, struct vrms_error *error)
{
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	uint8_t head[64] = {0};
	int rc = vrms_lv_use_image(&use, path, "raw", error);

	if (rc < 0) {
		return rc;
	}
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0 || read(fd, head, sizeof(head)) < 0) {
		return vrms_error_errno(error, -errno, "it cannot be read");
	}
	if (vrms_text_is(vrms_image_header_recognize(head, sizeof(head)), "qcow2") &&
	    vrms_be_get(head + 60, 4) > 0) {
		return vrms_error_set(error, -ENOTEMPTY, "its internal snapshots have not moved");
	}
	return 0;
}

bool vrms_move_disk_may_delete(struct vrms_task *task, const char *path)
{
	json_auto_t *paths = json_pack("[s]", path);
	struct stat status = {.st_mode = S_IFREG};

	if (!vrms_lv_is(path) && lstat(path, &status) < 0 && errno == ENOENT) {
		return false;
	}
	const struct vrms_users users = vrms_users_of_paths(task, paths, "");
	const char *unknown = users.unknown ?: users.silent;

	if (!S_ISREG(status.st_mode)) {
		VRMS_SAY(task, "%s stays: it is neither a plain file nor a volume", path);
	} else if (vrms_field_has(users.of_path, path)) {
		VRMS_SAY(task, "%s stays: %s uses it", path, vrms_field_text(users.of_path, path));
	} else if (unknown != NULL) {
		VRMS_SAY(task, "%s stays: it is not known which disks %s uses", path, unknown);
	} else {
		int rc = check_no_snapshots(path, task->error);

		if (rc < 0 && rc != -ENOENT) { /* vrmsd may have deleted the volume already. */
			VRMS_SAY(task, "%s stays: %s", path, task->error->text);
		}
		return rc == 0;
	}
	return false;
}

void vrms_move_disk_delete(struct vrms_task *task, const char *path)
{
	json_auto_t *paths = json_pack("[s]", path);

	if (vrms_move_disk_may_delete(task, path) && vrms_disks_delete(task, paths) < 0) {
		VRMS_SAY(task, "%s", task->error->text);
	}
}

int vrms_move_disk_end(struct vrms_task *task, const struct vrms_managed_vm *vm,
		       struct vrms_xml_edit *definition)
{
	xmlNode *record = vrms_move_record_find(definition->root);

	if (record == NULL) {
		return 0;
	}
	if (vrms_xml_has(record, "phase", "end") && vrms_xml_get(record, "delete") != NULL) {
		vrms_move_disk_delete(task, vrms_xml_get(record, "delete"));
	}
	vrms_xml_remove(record);
	return vrms_move_disk_store(task, vm, definition);
}
