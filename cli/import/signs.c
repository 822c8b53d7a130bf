/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/import/signs.h"

#include <dirent.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/disk/image_lock.h"
#include "cli/import/image.h"
#include "cli/import/source.h"
#include "common/utf8.h"
#include "common/word_list.h"

VRMS_DEFINE_CLEANUP(DIR *, closedir);

/* The parts of a path.  The directory ends with a slash, and the name is the stem and the suffix.
 */
struct parts {
	const char *directory, *name, *stem, *suffix;
};

static struct parts split(struct vrms_task *task, const char *path)
{
	const char *name = basename(path), *suffix = strrchr(name, '.') ?: strchr(name, '\0');

	return (struct parts){vrms_task_slice(task, path, name), name,
			      vrms_task_slice(task, name, suffix), suffix};
}

/* Returns the first file in the directory whose name is `stem` followed by the pattern. */
static const char *find_named(struct vrms_task *task, const char *directory, const char *stem,
			      const char *pattern)
{
	DIR *entries VRMS_CLEANUP(closedirp) = opendir(directory);

	for (struct dirent *entry; entries != NULL && (entry = readdir(entries)) != NULL;) {
		if (vrms_starts_with(entry->d_name, stem) &&
		    fnmatch(pattern, entry->d_name + strlen(stem), FNM_CASEFOLD | FNM_EXTMATCH) ==
			0) {
			return vrms_task_text(task, "%s%s", directory, entry->d_name);
		}
	}
	return NULL;
}

/* ---- a running VM */

/* VMware Workstation keeps FILE.lck while a VM runs.  ESXi keeps a swap file, and on NFS a file
 * .lck-ID for each open file (VMware's knowledge base, article 10051). */
int vrms_import_check_off(struct vrms_task *task, const char *path)
{
	const struct parts file = split(task, path);
	const char *sign = find_named(task, file.directory, file.name, ".lck");

	if (sign == NULL &&
	    fnmatch(".@(vmx|vmdk)", file.suffix, FNM_CASEFOLD | FNM_EXTMATCH) == 0) {
		sign = find_named(task, file.directory, "", "@(*.vswp|*.vmdk.lck|.lck-*)");
	}
	if (sign != NULL) {
		return vrms_error_set(
		    task->error, -EBUSY,
		    "the VM still runs, as %s shows; shut it down, or delete that "
		    "file if a crash has left it.  --base copies the disks below "
		    "a snapshot while the VM runs",
		    sign);
	}
	return 0;
}

int vrms_import_check_still(struct vrms_task *task, const json_t *chain)
{
	VRMS_EACH (layer, chain) {
		VRMS_EACH_MEMBER (path, mark, json_object_get(layer, "files")) {
			json_auto_t *now = vrms_import_mark(path);

			if (vrms_image_is_written(path) || !json_equal(mark, now)) {
				return vrms_error_set(
				    task->error, -EBUSY,
				    "%s is being written to; shut the VM down first", path);
			}
		}
	}
	return 0;
}

/* ---- a newer snapshot */

/* Only the last part of the parent's name counts, because the directory may be a copy. */
static bool is_child(const char *path, const json_t *top)
{
	const char *parent = vrms_field_text(top, "path");
	struct stat status;

	if (strcmp(path, parent) == 0 || lstat(path, &status) < 0 || !S_ISREG(status.st_mode) ||
	    !vrms_utf8_is(path)) {
		return false;
	}
	json_auto_t *layer = vrms_import_peek(path);

	return strcmp(basename(vrms_field_text(layer, "parent")), basename(parent)) == 0 ||
	       json_equal(json_object_get(layer, "parent_uuid"), json_object_get(top, "uuid"));
}

/* libvirt names an external snapshot like its parent, with the snapshot's name for a suffix. */
static const char *find_child(struct vrms_task *task, const char *directory, const char *stem,
			      const json_t *top)
{
	DIR *entries VRMS_CLEANUP(closedirp) = opendir(directory);

	for (struct dirent *entry; entries != NULL && (entry = readdir(entries)) != NULL;) {
		const char *name = entry->d_name;

		if (name[0] == '.' ||
		    (vrms_import_image_suffix(name) == NULL && !vrms_starts_with(name, stem))) {
			continue;
		}
		const char *path = vrms_task_text(task, "%s%s", directory, name);

		if (is_child(path, top)) {
			return path;
		}
	}
	return NULL;
}

/* A checkpoint of Hyper-V is known by its name.  VirtualBox keeps its snapshots in the directory
 * Snapshots beside the disk. */
static const char *find_newer(struct vrms_task *task, const json_t *chain)
{
	const json_t *top = json_array_get(chain, json_array_size(chain) - 1);

	if (top == NULL || vrms_field_has(top, "offset")) {
		return NULL;
	}
	const struct parts file = split(task, vrms_field_text(top, "path"));

	if (fnmatch(".vhd*", file.suffix, FNM_CASEFOLD) == 0) {
		const char *checkpoint =
		    find_named(task, file.directory, file.stem, "_*-*-*.avhd*");

		if (checkpoint != NULL) {
			return checkpoint;
		}
	}
	return find_child(task, file.directory, file.stem, top)
		   ?: find_child(task, vrms_task_text(task, "%sSnapshots/", file.directory),
				 file.stem, top);
}

/* ---- the checks of a disk */

/* libvirt takes the chain from the XML, and the images need not name their backing files then
 * (libvirt's knowledge base, "Disk image chains").  A description knows which snapshot is in use,
 * and one of QEMU's images may be a template, so an image on top of those is no proof. */
int vrms_import_check_chain(const struct vrms_import_job *job, const struct vrms_import_disk *disk,
			    struct vrms_import_copy *copy, bool is_named)
{
	struct vrms_task *task = job->task;
	size_t count = json_array_size(copy->chain);
	const char *format = vrms_field_text(json_array_get(copy->chain, count - 1), "format");

	if (!is_named && count < disk->image_count) {
		return vrms_error_set(task->error, -ENOENT,
				      "%s does not name the backing file that the XML gives it; "
				      "\"qemu-img rebase -u\" "
				      "writes the name into the image",
				      vrms_field_text(json_array_get(copy->chain, 0), "path"));
	}
	if (vrms_vm_options(task)->base) {
		return 0;
	}
	copy->newer = find_newer(task, copy->chain);
	if (copy->newer != NULL && is_named &&
	    fnmatch("@(vmdk|vpc|vhdx|vdi)", format, FNM_EXTMATCH) == 0) {
		return vrms_error_set(task->error, -EBUSY,
				      "%s has newer writes to this disk; import the .vmx or the "
				      "newest snapshot, or merge the snapshots on the old system",
				      copy->newer);
	}
	return vrms_import_check_off(task, copy->top);
}

/* Neither QEMU's locks nor a time of change show that another host writes to a device. */
static const char *find_danger(struct vrms_task *task, const struct vrms_import_disk *disk,
			       const struct vrms_import_copy *copy)
{
	if (copy->newer != NULL) {
		return vrms_task_text(task,
				      "%s is a snapshot on top of %s, and what was written to it "
				      "does not come along",
				      copy->newer, copy->top);
	}
	if (disk->is_shared && !copy->is_left_out) {
		return vrms_task_text(task,
				      "the disk %s is shared with other VMs, and this VM gets a "
				      "copy of its own that they do not see",
				      disk->key);
	}
	VRMS_EACH (layer, copy->chain) {
		if (vrms_import_is_device(vrms_field_text(layer, "path"))) {
			return vrms_task_text(task,
					      "%s is a device, so VRMS cannot see whether the VM "
					      "still runs on another host",
					      vrms_field_text(layer, "path"));
		}
	}
	return NULL;
}

int vrms_import_confirm_disks(const struct vrms_import_job *job)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i <= job->vm.disk_count; i++) {
		const struct vrms_import_disk *disk =
		    i < job->vm.disk_count ? &job->vm.disks[i] : &job->vm.nvram;
		const char *danger = find_danger(job->task, disk, &job->copies[i]);

		rc = danger == NULL ? 0 : vrms_import_warn(job->task, danger);
	}
	return rc;
}

/* A VM that has got a snapshot runs without changing the files that were copied. */
int vrms_import_check_after_copy(struct vrms_task *task, const struct vrms_import_copy *copy)
{
	int rc = vrms_import_check_still(task, copy->chain);

	if (rc < 0 || vrms_vm_options(task)->base || copy->top == NULL) {
		return rc;
	}
	const char *newer = copy->newer == NULL ? find_newer(task, copy->chain) : NULL;

	if (newer != NULL) {
		return vrms_error_set(
		    task->error, -EBUSY,
		    "the snapshot %s was made during the copy, and may have newer "
		    "writes; import the VM again",
		    newer);
	}
	return vrms_import_check_off(task, copy->top);
}
