/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/records/overlay.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"
#include "hypervisor/domain_xml.h"

void vrms_overlay_name_link(const char *config, const char *target,
			    char link[VRMS_OVERLAY_LINK_BYTES])
{
	(void)snprintf(link, VRMS_OVERLAY_LINK_BYTES, "%s.%s.vrms-overlay", config, target);
}

static bool is_storage(const struct stat *status)
{
	return S_ISREG(status->st_mode) || S_ISBLK(status->st_mode);
}

bool vrms_overlay_read_base(const char *path, struct vrms_overlay_base *image)
{
	if (realpath(path, image->path) == NULL || stat(image->path, &image->status) < 0) {
		return false;
	}
	image->link[0] = '\0';
	image->clones = NULL;
	if (S_ISREG(image->status.st_mode)) {
		(void)snprintf(image->link, sizeof(image->link), "%s.vrms-overlay", image->path);
	}
	return is_storage(&image->status);
}

static bool is_image(const char *path, const struct vrms_overlay_base *image)
{
	struct stat status;

	if (stat(path, &status) < 0) {
		return strcmp(path, image->path) == 0;
	}
	return S_ISBLK(status.st_mode)
		   ? S_ISBLK(image->status.st_mode) && status.st_rdev == image->status.st_rdev
		   : status.st_dev == image->status.st_dev && status.st_ino == image->status.st_ino;
}

bool vrms_overlay_is_based_on(const char *overlay, const struct vrms_overlay_base *image)
{
	struct vrms_image_header header VRMS_CLEANUP(vrms_image_header_done) = {0};
	char below[2 * PATH_MAX];
	struct stat status;

	if (overlay[0] != '/' || stat(overlay, &status) < 0 || !is_storage(&status)) {
		return false;
	}
	if (vrms_image_header_read(overlay, "qcow2", &header) < 0 || header.backing == NULL) {
		return false;
	}
	const char *file = header.backing + (strncmp(header.backing, "file:", 5) == 0 ? 5 : 0);
	int folder_bytes = file[0] == '/' ? 0 : (int)(strrchr(overlay, '/') + 1 - overlay);

	(void)snprintf(below, sizeof(below), "%.*s%s", folder_bytes, overlay, file);
	return is_image(below, image);
}

bool vrms_overlay_has_backing_file(const char *path)
{
	struct vrms_image_header header VRMS_CLEANUP(vrms_image_header_done) = {0};

	return vrms_image_header_read(path, "qcow2", &header) == 0 && header.backing != NULL;
}

bool vrms_overlay_lies_above(const char *overlay, const char *base)
{
	struct vrms_inventory chain VRMS_CLEANUP(vrms_inventory_done) = {0};
	struct vrms_overlay_base image;

	if (!vrms_overlay_read_base(base, &image) ||
	    vrms_inventory_read_image(&chain, overlay, "qcow2") < 0) {
		return false;
	}
	VRMS_EACH_ITEM (item, &chain) {
		if (item->kind == VRMS_ITEM_BACKING && is_image(item->name, &image)) {
			return true;
		}
	}
	return false;
}

void vrms_overlay_name_marker(const char *overlay, char marker[VRMS_OVERLAY_LINK_BYTES])
{
	(void)snprintf(marker, VRMS_OVERLAY_LINK_BYTES, "%s.vrms-base", overlay);
}

bool vrms_overlay_read_link(const char *link, char ret_overlay[PATH_MAX])
{
	ssize_t length = readlink(link, ret_overlay, PATH_MAX - 1);

	ret_overlay[length > 0 ? length : 0] = '\0';
	return length > 0;
}

void vrms_overlay_forget(const char *path)
{
	struct vrms_overlay_base image;
	char overlay[PATH_MAX], marker[VRMS_OVERLAY_LINK_BYTES];

	if (vrms_overlay_read_base(path, &image) && vrms_overlay_read_link(image.link, overlay) &&
	    unlink(image.link) == 0) {
		vrms_overlay_name_marker(overlay, marker);
		(void)unlink(marker);
	}
}

static bool names_raw_disk(const char *config, const char *file)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(VRMS_DOMAIN_XML_BYTES_MAX, "%s", config);
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};

	if (text == NULL || vrms_inventory_read(&inventory, text, config, NULL, NULL) < 0) {
		return false;
	}
	VRMS_EACH_ITEM (item, &inventory) {
		if (item->kind == VRMS_ITEM_DISK && strcmp(item->name, file) == 0 &&
		    (item->format[0] == '\0' || strcmp(item->format, "raw") == 0)) {
			return true;
		}
	}
	return false;
}

/* This reads every definition in the directory.  It runs seldom, because it is called only for a
 * file that looks like an overlay. */
static bool is_raw_disk(const char *config, const char *file)
{
	bool is_raw = false;
	const char *slash = strrchr(config, '/');
	glob_t found VRMS_CLEANUP(globfree) =
	    vrms_glob(0, "%.*s/*.xml", slash == NULL ? 0 : (int)(slash - config), config);

	for (size_t i = 0; i < found.gl_pathc && !is_raw; i++) {
		is_raw = names_raw_disk(found.gl_pathv[i], file);
	}
	return is_raw;
}

/* A block device has no modification time, so an overlay counts as in use when either of the two is
 * one. */
static bool is_in_use(const struct stat *overlay, const struct vrms_overlay_base *image)
{
	return !S_ISREG(overlay->st_mode) || !S_ISREG(image->status.st_mode) ||
	       vrms_clock_is_later(&overlay->st_mtim, &image->status.st_mtim);
}

static bool is_readable(const char *overlay)
{
	const char *format;

	return vrms_image_header_probe(overlay, &format) == 0;
}

static bool has_newer_link(const struct vrms_overlay_base *image)
{
	struct stat link;

	return lstat(image->link, &link) == 0 &&
	       vrms_clock_is_later(&link.st_mtim, &image->status.st_mtim);
}

static bool lies_beside(const char *overlay, const struct vrms_overlay_base *image)
{
	size_t folder_bytes = (size_t)(strrchr(image->path, '/') + 1 - image->path);

	return S_ISREG(image->status.st_mode) && strncmp(overlay, image->path, folder_bytes) == 0 &&
	       strchr(overlay + folder_bytes, '/') == NULL;
}

/* A readable overlay counts if it or its link is newer than the image.  After a block pull it no
 * longer names the image, but it still has the guest's data.  One that this host cannot read
 * counts, unless it was deleted, or the image is a file that is newer than the link. */
static bool still_counts(const char *overlay, const struct vrms_overlay_base *image)
{
	char marker[VRMS_OVERLAY_LINK_BYTES];
	struct stat status;
	int rc = stat(overlay, &status) < 0 ? -errno : 0;

	if (rc == 0 && (!is_storage(&status) || is_readable(overlay))) {
		if (is_in_use(&status, image) && vrms_overlay_is_based_on(overlay, image)) {
			return true;
		}
		return is_storage(&status) &&
		       (S_ISREG(image->status.st_mode) ? has_newer_link(image)
						       : !vrms_overlay_has_backing_file(overlay));
	}
	vrms_overlay_name_marker(overlay, marker);
	if (rc == -ENOENT && (lies_beside(overlay, image) || lstat(marker, &status) == 0)) {
		return false;
	}
	return !S_ISREG(image->status.st_mode) || lstat(image->link, &status) < 0 ||
	       !vrms_clock_is_later(&image->status.st_mtim, &status.st_mtim);
}

/* A noted overlay may have been merged into the image, and the one above it then takes its place.
 */
static bool find_from_noted(const struct vrms_overlay_base *image, char overlay[PATH_MAX])
{
	char link[VRMS_OVERLAY_LINK_BYTES];

	if (still_counts(overlay, image)) {
		return true;
	}
	for (int depth = 0; depth < VRMS_OVERLAY_DEPTH_MAX; depth++) {
		(void)snprintf(link, sizeof(link), "%s.vrms-overlay", overlay);
		if (!vrms_overlay_read_link(link, overlay)) {
			return false;
		}
		if (vrms_overlay_is_based_on(overlay, image)) {
			return still_counts(overlay, image);
		}
	}
	return false;
}

/* A backup that has died leaves its scratch file behind (backup/vm/take_live.c).  That file has the
 * disk as its backing file, but it holds the blocks that the guest has overwritten. */
static bool is_scratch_of_backup(const char *name)
{
	return fnmatch(".vrms-*.scratch", name, 0) == 0;
}

/* Searches the image's directory for an overlay that is newer than the image. */
static bool find_beside(const struct vrms_overlay_base *image, const char *config,
			char ret_overlay[PATH_MAX])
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
			   !is_scratch_of_backup(entry->d_name) &&
			   lstat(ret_overlay, &status) == 0 && S_ISREG(status.st_mode) &&
			   is_in_use(&status, image) &&
			   vrms_overlay_is_based_on(ret_overlay, image) &&
			   !is_raw_disk(config, ret_overlay) &&
			   (image->clones == NULL ||
			    !image->clones->has(image->clones->context, ret_overlay));
	}
	(void)closedir(folder);
	return is_found;
}

/* Replaces the path by that of the highest overlay above it, which has the newest data. */
static void climb_to_top(char overlay[PATH_MAX])
{
	struct vrms_overlay_base image;
	char above[PATH_MAX];

	for (int depth = 0;
	     depth < VRMS_OVERLAY_DEPTH_MAX && vrms_overlay_read_base(overlay, &image) &&
	     vrms_overlay_read_link(image.link, above) && vrms_overlay_is_based_on(above, &image);
	     depth++) {
		strcpy(overlay, above);
	}
}

/* The target of a block copy gets no marker, which tells it from an overlay after a block pull. */
static bool is_copy(const char *successor, const struct vrms_overlay_base *image)
{
	char marker[VRMS_OVERLAY_LINK_BYTES], base[PATH_MAX];

	vrms_overlay_name_marker(successor, marker);
	return !vrms_overlay_read_link(marker, base) && !vrms_overlay_is_based_on(successor, image);
}

/* `note` says where the overlay has been noted, or is NULL. */
static int refuse(const struct vrms_overlay_base *image, const char *config, char overlay[PATH_MAX],
		  const char *note, struct vrms_error *error)
{
	/* A volume is mapped only where a definition names it, and a network disk has no path. */
	bool has_left_files =
	    S_ISREG(image->status.st_mode) &&
	    (overlay[0] != '/' || strncmp(overlay, "/dev/", strlen("/dev/")) == 0);

	if (note != NULL && !has_left_files && !is_readable(overlay)) {
		return vrms_error_set(
		    error, -EINVAL,
		    "%.110s is the image below the snapshot %.110s, which this host cannot read: "
		    "if it is gone for good, delete %.130s; otherwise make it the disk's source",
		    image->path, overlay, note);
	}
	if (note != NULL && vrms_overlay_lies_above(image->path, overlay)) {
		return vrms_error_set(
		    error, -EINVAL,
		    "%.90s is outdated, because the VM has since run on its backing image %.90s: "
		    "name that image in %.90s. Only if the overlay is new and empty, delete %.90s",
		    image->path, overlay, config, note);
	}
	if (note != NULL && is_copy(overlay, image)) {
		return vrms_overlay_refuse_moved(image->path, overlay, note, error);
	}
	bool is_pulled = !vrms_overlay_has_backing_file(overlay);

	climb_to_top(overlay);
	return vrms_error_set(
	    error, -EINVAL,
	    "%.80s is the image below the snapshot %.80s, which %s. If %sthe image was restored "
	    "since, move the overlay to another directory. Otherwise give its path and format in "
	    "%.80s",
	    image->path, overlay, is_pulled ? "has replaced it" : "may have newer data",
	    is_pulled ? "" : "its block commit has finished, it belongs to a clone, or ", config);
}

/* If the image is itself a recorded overlay, then the entries before it lie below it. */
static bool find_recorded(const struct vrms_overlay_base *image, const json_t *record,
			  const char *target, char ret_overlay[PATH_MAX])
{
	char overlay[PATH_MAX];
	bool is_found = false;

	for (unsigned i = 0; vrms_overlay_record_get(record, target, i, overlay); i++) {
		if (is_image(overlay, image)) {
			is_found = false;
		} else if (!is_found && find_from_noted(image, overlay)) {
			is_found = true;
			strcpy(ret_overlay, overlay);
		}
	}
	return is_found;
}

int vrms_overlay_refuse(const struct vrms_overlay_base *image, const char *config,
			const json_t *record, const char *target, struct vrms_error *error)
{
	char overlay[PATH_MAX];

	if (vrms_overlay_read_link(image->link, overlay) && !is_image(overlay, image) &&
	    find_from_noted(image, overlay)) {
		return refuse(image, config, overlay, image->link, error);
	}
	if (find_recorded(image, record, target, overlay)) {
		return refuse(image, config, overlay, VRMS_OVERLAY_RECORD_NAME, error);
	}
	if (find_beside(image, config, overlay)) {
		return refuse(image, config, overlay, NULL, error);
	}
	return 0;
}

int vrms_overlay_refuse_base(const struct vrms_item *disk, const char *config, const char *recorded,
			     const struct vrms_overlay_clones *clones, struct vrms_error *error)
{
	struct vrms_overlay_base image;
	json_auto_t *record = json_object();

	if (disk->kind != VRMS_ITEM_DISK || disk->use == VRMS_USE_READ) {
		return 0;
	}
	vrms_overlay_record_parse(record, recorded);
	if (vrms_overlay_record_refuse_left(record, disk->target, disk->name, error) < 0) {
		return -EINVAL;
	}
	if (!vrms_overlay_read_base(disk->name, &image)) {
		if (strncmp(disk->name, "/dev/", strlen("/dev/")) != 0) {
			return 0;
		}
		/* The volume of a stopped VM is not mapped, so only its name is known. */
		image.status = (struct stat){.st_mode = S_IFBLK};
		(void)snprintf(image.path, sizeof(image.path), "%s", disk->name);
	}
	image.clones = clones;
	if (S_ISBLK(image.status.st_mode)) {
		vrms_overlay_name_link(config, disk->target, image.link);
	} else {
		json_object_clear(record);
	}
	return vrms_overlay_refuse(&image, config, record, disk->target, error);
}

bool vrms_overlay_is_outdated(const char *overlay, const char *base)
{
	struct vrms_overlay_base image;
	struct stat status;

	return vrms_overlay_read_base(base, &image) && stat(overlay, &status) == 0 &&
	       !is_in_use(&status, &image);
}
