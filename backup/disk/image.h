/* image.h - disk images of a VM that is off: what they are, their bitmaps, reading them.
 *
 * Through qemu-img and qemu-nbd.  Reading holds no lock, so that a VM can be started meanwhile; who
 * reads looks out for that (backup/disk/image_lock.h).  Only while a bitmap is made or removed is
 * the image ours.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_DISK_IMAGE_H
#define VRMS_BACKUP_DISK_IMAGE_H

#include <jansson.h>
#include <stdbool.h>

#include "backup/disk/nbd_server.h"
#include "backup/disk/source.h"

struct vrms_image {
	char *path;
	char *format; /* "raw", "qcow2", ... */
	uint64_t bytes;
	char **bitmaps;  /* good and enabled ones, NULL-terminated */
	char **broken;   /* the others: good for nothing, and in the way of snapshots */
	char **below;    /* paths of the images under it, NULL-terminated */
	char *data_file; /* holds the data of a qcow2 image that has only metadata; or NULL */
	json_t *backing; /* QEMU's options for a chain that overrules the headers; or NULL */
	bool can_bitmap;
	bool has_mixed_sizes; /* An image below it has another virtual size. */
	bool is_guessed;      /* QEMU took an image below for other than raw by its content alone */
};

void vrms_image_done(struct vrms_image *image); /* for VRMS_CLEANUP; accepts a zeroed one */

/* A disk on the network, as QEMU's programs name it: "iscsi://...", "nbd://...". */
bool vrms_image_is_uri(const char *path);

/* Whether both are the same file or device, also by a link or another name of the device. */
bool vrms_image_is_same(const char *path, const char *other);

/* The format that an image has by its name: "disk.qcow2"; NULL: none.  Its content does not say it:
 * a guest can write the header of any format into its raw disk (CVE-2008-2004). */
const char *vrms_image_format_of(const char *path);

/* Asks qemu-img, without a lock: also of an image that a VM writes. */
VRMS_MUST_CHECK int vrms_image_inspect(const char *path, const char *format,
				       struct vrms_image *ret_image, struct vrms_error *error);

/* Has the image read on these backing files, the upper one first, whatever the headers name.  It is
 * for the chain of a VM's definition.  Returns 0 or -ENOMEM. */
struct vrms_image_layer {
	const char *path, *format;
};
VRMS_MUST_CHECK int vrms_image_set_chain(struct vrms_image *image,
					 const struct vrms_image_layer *layers, size_t count);

/* How a qcow2 image was created, apart from its size, its backing file and its encryption. */
struct vrms_image_layout {
	char *options;   /* for "qemu-img create -o" */
	char *data_file; /* which the options name too; NULL: none */
};

/* Fills a zeroed layout, whose texts the caller frees in every case.  It stays empty when the image
 * is missing or damaged.  With is_upgrading, an image of version 2 (compat=0.10) gets the options
 * of version 3, which can record zeros without storing them. */
VRMS_MUST_CHECK int vrms_image_read_layout(const char *path, bool is_upgrading,
					   struct vrms_image_layout *layout,
					   struct vrms_error *error);

VRMS_MUST_CHECK int vrms_image_bitmap_add(const struct vrms_image *image, const char *bitmap,
					  struct vrms_error *error);
VRMS_MUST_CHECK int vrms_image_bitmap_remove(const struct vrms_image *image, const char *bitmap,
					     struct vrms_error *error);

/* Opens it to read; bitmap: whose changes it tells, or NULL.
 * ret_server: NULL for a raw image, else to be stopped after the source is closed. */
VRMS_MUST_CHECK int vrms_image_open(const struct vrms_image *image, const char *bitmap,
				    struct vrms_source *ret_source,
				    struct vrms_nbd_server **ret_server, struct vrms_error *error);

#endif
