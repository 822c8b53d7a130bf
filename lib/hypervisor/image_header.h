/* image_header.h - reads which other files a disk image names, and recognizes image formats.
 *
 * A guest can write anything into a raw disk, including the header of another format.  So a header
 * is interpreted only in the format that the caller states, and a recognized format is only good
 * for asking the administrator.
 *
 * Source: QEMU's docs/interop/qcow2.txt and qed_spec.txt, block/qcow.c and block/vmdk.c.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_IMAGE_HEADER_H
#define VRMS_HYPERVISOR_IMAGE_HEADER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/error.h"

/* The names are as the image has them, so they may be relative or have a protocol. */
struct vrms_image_header {
	char *backing;        /* NULL when the image has no backing file */
	char *backing_format; /* NULL when the image does not state it */
	char **data_files;
	size_t data_file_count;
	bool needs_data_file; /* A qcow2 image may need one without naming it. */
	/* A name is empty or is stated twice.  This is no error, because a guard still has to learn
	 * of the other names. */
	bool is_irregular;
};

/* Fills a zeroed header, which the caller releases in every case.  The header stays empty, and the
 * file is not opened, for a format that cannot name other files.
 *
 * Errors: -EILSEQ when the file does not have that format, -EBADMSG when its header is damaged,
 * -ENOMEM, and those of open() and read(). */
VRMS_MUST_CHECK int vrms_image_header_read(const char *path, const char *format,
					   struct vrms_image_header *header);
/* Does the same for an image that begins at this offset, a multiple of 4096 bytes. */
VRMS_MUST_CHECK int vrms_image_header_read_at(const char *path, off_t offset, const char *format,
					      struct vrms_image_header *header);
/* Does the same for the first bytes of an image, which the caller has read. */
VRMS_MUST_CHECK int vrms_image_header_parse(const uint8_t *head, size_t size, const char *format,
					    struct vrms_image_header *header);
void vrms_image_header_done(struct vrms_image_header *header);

/* Returns QEMU's name of the format that these first bytes suggest, or NULL. */
const char *vrms_image_header_recognize(const uint8_t *head, size_t size);

/* Gives QEMU's name of the format that the file's first bytes suggest, or "raw".  Returns 0,
 * -ENOMEM, or the error of open() or read(). */
VRMS_MUST_CHECK int vrms_image_header_probe(const char *path, const char **ret_format);

#endif
