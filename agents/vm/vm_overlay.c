/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_overlay.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libvirt/libvirt.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/log.h"

enum { AT_NAME_OFFSET = 8, AT_NAME_BYTES = 16, HEADER_BYTES = 20, NAME_BYTES_MAX = 1023 };

/* Reads the backing file's name from a qcow2 header.  Returns false when the file is not a qcow2
 * image or has no backing file. */
static bool read_backing_name(int fd, char name[NAME_BYTES_MAX + 1])
{
	uint8_t header[HEADER_BYTES];

	if (pread(fd, header, sizeof(header), 0) != sizeof(header) ||
	    memcmp(header, "QFI\xfb", 4) != 0) {
		return false;
	}
	uint64_t offset = vrms_be_get(header + AT_NAME_OFFSET, 8);
	uint64_t bytes = vrms_be_get(header + AT_NAME_BYTES, 4);
	if (offset == 0 || offset > INT32_MAX || bytes == 0 || bytes > NAME_BYTES_MAX ||
	    pread(fd, name, bytes, (off_t)offset) != (ssize_t)bytes) {
		return false;
	}
	name[bytes] = '\0';
	return true;
}

enum { LINK_BYTES = 2 * PATH_MAX };

/* A disk of the VM, as `config` names it. */
struct image {
	char path[PATH_MAX]; /* without symbolic links */
	struct stat status;
	char link[LINK_BYTES]; /* the path of the link to its overlay */
};

static void name_link_of_device(const struct vrms_vm *vm, const struct vrms_domain_drive *drive,
				char link[LINK_BYTES])
{
	(void)snprintf(link, LINK_BYTES, "%s.%s.vrms-overlay", vm->config->config, drive->target);
}

static bool is_storage(const struct stat *status)
{
	return S_ISREG(status->st_mode) || S_ISBLK(status->st_mode);
}

/* Returns false when the guest does not write to the drive, or the drive is not a file or a block
 * device on this host. */
static bool find_image(struct vrms_vm *vm, const struct vrms_domain_drive *drive,
		       struct image *image)
{
	char path[PATH_MAX];

	if (drive->device != VRMS_DRIVE_DISK || drive->is_readonly ||
	    !vrms_vm_find_drive(vm, drive, path) || realpath(path, image->path) == NULL ||
	    stat(image->path, &image->status) < 0 || !is_storage(&image->status)) {
		return false;
	}
	if (S_ISREG(image->status.st_mode)) {
		(void)snprintf(image->link, sizeof(image->link), "%s.vrms-overlay", image->path);
	} else {
		name_link_of_device(vm, drive, image->link);
	}
	return true;
}

static bool is_image(const char *path, const struct image *image)
{
	struct stat status;

	if (stat(path, &status) < 0) {
		return false;
	}
	return S_ISBLK(status.st_mode)
		   ? S_ISBLK(image->status.st_mode) && status.st_rdev == image->status.st_rdev
		   : status.st_dev == image->status.st_dev && status.st_ino == image->status.st_ino;
}

/* A relative name of a backing file is resolved from the overlay's directory.  The overlay's own
 * path has to be absolute. */
static bool is_based_on(const char *overlay, const struct image *image)
{
	char name[NAME_BYTES_MAX + 1], below[PATH_MAX + sizeof(name)];
	struct stat status;

	if (overlay[0] != '/' || stat(overlay, &status) < 0 || !is_storage(&status)) {
		return false;
	}
	int fd VRMS_CLEANUP(vrms_closep) = open(overlay, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	if (fd < 0 || !read_backing_name(fd, name)) {
		return false;
	}
	const char *file = strncmp(name, "file:", 5) == 0 ? name + 5 : name;
	int folder_bytes = file[0] == '/' ? 0 : (int)(strrchr(overlay, '/') + 1 - overlay);

	(void)snprintf(below, sizeof(below), "%.*s%s", folder_bytes, overlay, file);
	return is_image(below, image);
}

/* --- Before a start ------------------------------------------------------------------------- */

static bool names_raw_disk(const char *config, const char *file)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t bytes;
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;

	if (vrms_file_read(config, VRMS_DOMAIN_XML_BYTES_MAX, &text, &bytes, NULL) < 0 ||
	    vrms_domain_xml_parse(text, bytes, config, &xml, NULL) < 0) {
		return false;
	}
	for (size_t i = 0; i < xml->raw_files.count; i++) {
		if (strcmp(xml->raw_files.items[i], file) == 0) {
			return true;
		}
	}
	return false;
}

/* This reads every definition in the directory.  It runs seldom, because it is called only for a
 * file that looks like an overlay. */
static bool is_raw_disk(const char *config, const char *file)
{
	char pattern[PATH_MAX + 8];
	glob_t found VRMS_CLEANUP(globfree) = {0};
	bool is_raw = false;
	const char *slash = strrchr(config, '/');

	(void)snprintf(pattern, sizeof(pattern), "%.*s/*.xml",
		       slash == NULL ? 0 : (int)(slash - config), config);
	(void)glob(pattern, 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc && !is_raw; i++) {
		is_raw = names_raw_disk(found.gl_pathv[i], file);
	}
	return is_raw;
}

/* A block device has no modification time, so an overlay counts as in use when either of the two is
 * one. */
static bool is_in_use(const struct stat *overlay, const struct image *image)
{
	return !S_ISREG(overlay->st_mode) || !S_ISREG(image->status.st_mode) ||
	       vrms_clock_is_later(&overlay->st_mtim, &image->status.st_mtim);
}

static bool find_linked(const struct image *image, char ret_overlay[PATH_MAX])
{
	struct stat status;

	return realpath(image->link, ret_overlay) != NULL && stat(ret_overlay, &status) == 0 &&
	       is_in_use(&status, image) && is_based_on(ret_overlay, image);
}

static bool find_beside(const struct image *image, const char *config, char ret_overlay[PATH_MAX])
{
	int folder_bytes = (int)(strrchr(image->path, '/') + 1 - image->path);
	bool is_found = false;

	(void)snprintf(ret_overlay, PATH_MAX, "%.*s", folder_bytes, image->path);
	DIR *folder = S_ISREG(image->status.st_mode) ? opendir(ret_overlay) : NULL;

	if (folder == NULL) {
		return false;
	}
	for (const struct dirent *entry; !is_found && (entry = readdir(folder)) != NULL;) {
		struct stat status;

		is_found = snprintf(ret_overlay, PATH_MAX, "%.*s%s", folder_bytes, image->path,
				    entry->d_name) < PATH_MAX &&
			   lstat(ret_overlay, &status) == 0 && S_ISREG(status.st_mode) &&
			   is_in_use(&status, image) && is_based_on(ret_overlay, image) &&
			   !is_raw_disk(config, ret_overlay);
	}
	(void)closedir(folder);
	return is_found;
}

int vrms_vm_refuse_image_below(struct vrms_vm *vm, struct vrms_error *error)
{
	for (size_t i = 0; i < vm->xml->drive_count; i++) {
		struct image image;
		char overlay[PATH_MAX];

		if (!find_image(vm, &vm->xml->drives[i], &image)) {
			continue;
		}
		if (find_linked(&image, overlay) ||
		    find_beside(&image, vm->config->config, overlay)) {
			return vrms_error_set(
			    error, -EINVAL,
			    "%.200s is the image below the snapshot %.200s, which has what the "
			    "guest wrote since: name that one in %.200s, or remove it",
			    image.path, overlay, vm->config->config);
		}
		(void)unlink(image.link);
	}
	return 0;
}

/* --- While libvirt has the domain -------------------------------------------------------- */

/* Returns the member of the drive's backing chain whose backing file is the image, or NULL. */
static const char *find_in_chain(const struct vrms_domain_drive *drive, const struct image *image)
{
	if (strcmp(drive->format, "qcow2") != 0) {
		return NULL;
	}
	const char *overlay = drive->path;

	for (size_t i = 0; overlay != NULL && !is_based_on(overlay, image); i++) {
		overlay = drive->below == NULL ? NULL : drive->below[i];
	}
	return overlay;
}

static void link_overlay(const struct image *image, const char *overlay)
{
	char old[PATH_MAX] = "";

	if (readlink(image->link, old, sizeof(old) - 1) > 0 && strcmp(old, overlay) == 0) {
		return;
	}
	(void)unlink(image->link);
	if (symlink(overlay, image->link) < 0) {
		vrms_log(LOG_WARNING, "%s: %s", image->link, strerror(errno));
	}
}

static void note_drive(struct vrms_vm *vm, const struct vrms_domain_drive *named,
		       const struct vrms_domain_drive *known)
{
	struct image image;
	char beside[PATH_MAX];
	const char *overlay = find_image(vm, named, &image) ? find_in_chain(known, &image) : NULL;

	if (overlay == NULL) {
		/* The disk was copied or merged, or `config` was edited. */
		if (named->device == VRMS_DRIVE_DISK) {
			vrms_log(LOG_WARNING,
				 "%s: libvirt has %s on %s%s; %s names %s%s for a start",
				 vrms_vm_name(vm), named->target, known->path, known->volume,
				 vm->config->config, named->path, named->volume);
		}
		return;
	}
	vrms_log(LOG_WARNING, "%s: no start is possible until %s names the snapshot %s, not %s",
		 vrms_vm_name(vm), vm->config->config, known->path, image.path);
	if (!find_beside(&image, vm->config->config, beside)) {
		link_overlay(&image, overlay);
	}
}

static bool has_same_source(const struct vrms_domain_drive *a, const struct vrms_domain_drive *b)
{
	return strcmp(a->path, b->path) == 0 && strcmp(a->pool, b->pool) == 0 &&
	       strcmp(a->volume, b->volume) == 0;
}

static const struct vrms_domain_drive *find_target(const struct vrms_domain_xml *xml,
						   const char *target)
{
	for (size_t i = 0; i < xml->drive_count; i++) {
		if (strcmp(xml->drives[i].target, target) == 0) {
			return &xml->drives[i];
		}
	}
	return NULL;
}

void vrms_vm_note_overlays(struct vrms_vm *vm, const struct vrms_domain_view *domain)
{
	if (!domain->present || vm->xml == NULL || vm->xml->drive_count == 0) {
		return;
	}
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) =
	    vrms_vm_read_domain(vm, domain->id.uuid);

	for (size_t i = 0; xml != NULL && i < vm->xml->drive_count; i++) {
		const struct vrms_domain_drive *named = &vm->xml->drives[i];
		const struct vrms_domain_drive *known = find_target(xml, named->target);
		char link[LINK_BYTES];

		if (known != NULL && !has_same_source(named, known)) {
			note_drive(vm, named, known);
		} else if (known != NULL && domain->state != VIR_DOMAIN_SHUTOFF) {
			/* A block device has no modification time that would show a merge, so its
			 * link is removed here. */
			name_link_of_device(vm, named, link);
			(void)unlink(link);
		}
	}
}
