/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/image_header.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/array.h"
#include "common/bytes.h"
#include "common/cleanup.h"
#include "common/file.h"

/* QEMU writes all names right behind the header, far within these first bytes. */
enum { HEAD_BYTES = 65536, ALIGNMENT = 4096, SECTOR_BYTES = 512, QCOW2_HEADER_BYTES = 104 };

/* Gives HEAD_BYTES from the offset on.  A shorter file is filled up with zeros. */
static int read_head(const char *path, off_t offset, uint8_t **ret_head)
{
	struct stat status;

	if (stat(path, &status) < 0) {
		return -errno;
	}
	if (!S_ISREG(status.st_mode) && !S_ISBLK(status.st_mode)) {
		return -EILSEQ;
	}
	/* This host's cache of a device may be older than what another host has written to it. */
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK |
							  (S_ISBLK(status.st_mode) ? O_DIRECT : 0));

	if (fd < 0) {
		return -errno;
	}
	*ret_head = aligned_alloc(ALIGNMENT, HEAD_BYTES);
	if (*ret_head == NULL) {
		return -ENOMEM;
	}
	memset(*ret_head, 0, HEAD_BYTES);
	return pread(fd, *ret_head, HEAD_BYTES, offset) < 0 ? -errno : 0;
}

static int copy_name(const uint8_t *head, size_t size, uint64_t offset, uint64_t bytes, char **name)
{
	if (bytes == 0) {
		return 0;
	}
	if (offset > size || bytes > size - offset) {
		return -EBADMSG;
	}
	free(*name);
	*name = strndup((const char *)head + offset, bytes);
	return *name == NULL ? -ENOMEM : 0;
}

static int add_data_file(const uint8_t *head, size_t size, uint64_t offset, uint64_t bytes,
			 struct vrms_image_header *header)
{
	if (bytes == 0) {
		return 0;
	}
	char **name = VRMS_TRY_APPEND(header->data_files, header->data_file_count);

	return name == NULL ? -ENOMEM : copy_name(head, size, offset, bytes, name);
}

static int read_qcow(const uint8_t *head, size_t size, struct vrms_image_header *header)
{
	uint64_t offset = vrms_be_get(head + 8, 8);
	uint64_t bytes = offset != 0 ? vrms_be_get(head + 16, 4) : 0;

	return copy_name(head, size, offset, bytes, &header->backing);
}

static int read_qcow2(const uint8_t *head, size_t size, struct vrms_image_header *header)
{
	const uint64_t backing_format = 0xe2792aca, data_file = 0x44415441;
	bool is_version_2 = vrms_be_get(head + 4, 4) == 2;
	uint64_t at = is_version_2 ? 72 : vrms_be_get(head + 100, 4);
	/* In an old image the backing file's name follows the extensions without an end mark. */
	uint64_t end = vrms_be_get(head + 8, 8) ?: UINT64_MAX;
	int rc = read_qcow(head, size, header);

	header->needs_data_file = !is_version_2 && (vrms_be_get(head + 72, 8) & 4) != 0;
	while (rc == 0 && at < end) {
		if (at > size - 8) {
			return -EBADMSG;
		}
		uint64_t type = vrms_be_get(head + at, 4), bytes = vrms_be_get(head + at + 4, 4);

		if (type == 0) {
			break;
		}
		if (type == backing_format) {
			header->is_irregular |= bytes == 0 || header->backing_format != NULL;
			rc = copy_name(head, size, at + 8, bytes, &header->backing_format);
		} else if (type == data_file && header->needs_data_file) {
			header->is_irregular |= bytes == 0 || header->data_file_count > 0;
			rc = add_data_file(head, size, at + 8, bytes, header);
		}
		at += 8 + (bytes + 7) / 8 * 8;
	}
	return rc;
}

static int read_qed(const uint8_t *head, size_t size, struct vrms_image_header *header)
{
	enum { HAS_BACKING = 1, BACKING_IS_RAW = 4 };

	if ((head[16] & BACKING_IS_RAW) != 0 && (header->backing_format = strdup("raw")) == NULL) {
		return -ENOMEM;
	}
	if ((head[16] & HAS_BACKING) == 0) {
		return 0;
	}
	header->is_irregular = vrms_le32_get(head + 60) == 0;
	return copy_name(head, size, vrms_le32_get(head + 56), vrms_le32_get(head + 60),
			 &header->backing);
}

/* The descriptor is a text.  It is either the whole file, and then names the extents, or lies in
 * the second sector of the only extent.  The parent of a VMDK image is a VMDK image. */
static int read_vmdk(const uint8_t *head, size_t size, struct vrms_image_header *header)
{
	bool is_text = head[0] == '#';
	size_t start = is_text ? 0 : MIN(size, SECTOR_BYTES);
	char *text VRMS_CLEANUP(vrms_freep) = strndup((const char *)head + start, size - start);
	int rc = text == NULL ? -ENOMEM : 0;

	for (const char *line = text; rc == 0 && *line != '\0';
	     line += strcspn(line, "\n"), line += *line == '\n') {
		const char *quote = line + strcspn(line, "\"\n");
		size_t bytes = *quote == '"' ? strcspn(quote + 1, "\"\n") : 0;
		uint64_t offset = start + (uint64_t)(quote + 1 - text);

		if (strncmp(line, "parentFileNameHint", strlen("parentFileNameHint")) == 0) {
			rc = copy_name(head, size, offset, bytes, &header->backing);
		} else if (is_text && strncmp(line, "RW ", strlen("RW ")) == 0) {
			rc = add_data_file(head, size, offset, bytes, header);
		}
	}
	return rc == 0 && (header->backing_format = strdup("vmdk")) == NULL ? -ENOMEM : rc;
}

#define MAGIC(text) text, sizeof(text) - 1

/* The first row that fits decides. */
static const struct format {
	const char *name;
	size_t offset;
	const char *magic;
	size_t magic_bytes;
	int (*read)(const uint8_t *head, size_t size, struct vrms_image_header *header);
} formats[] = {
    {"qcow", 0, MAGIC("QFI\xfb\0\0\0\1"), read_qcow},
    {"qcow2", 0, MAGIC("QFI\xfb"), read_qcow2},
    {"qed", 0, MAGIC("QED\0"), read_qed},
    {"vmdk", 0, MAGIC("KDMV"), read_vmdk},
    {"vmdk", 0, MAGIC("COWD"), read_vmdk},
    {"vmdk", 0, MAGIC("# Disk DescriptorFile"), read_vmdk},
    {"vhdx", 0, MAGIC("vhdxfile")},
    {"vpc", 0, MAGIC("conectix")},
    {"vdi", 64, MAGIC("\x7f\x10\xda\xbe")},
    {"parallels", 0, MAGIC("WithoutFreeSpace")},
    {"parallels", 0, MAGIC("WithouFreSpacExt")},
};

const char *vrms_image_header_recognize(const uint8_t *head, size_t size)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(formats); i++) {
		if (formats[i].offset + formats[i].magic_bytes <= size &&
		    memcmp(head + formats[i].offset, formats[i].magic, formats[i].magic_bytes) ==
			0) {
			return formats[i].name;
		}
	}
	return NULL;
}

/* Returns NULL for a format that cannot name other files. */
static const struct format *find_reader(const char *format)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(formats); i++) {
		if (strcmp(formats[i].name, format) == 0 && formats[i].read != NULL) {
			return &formats[i];
		}
	}
	return NULL;
}

int vrms_image_header_parse(const uint8_t *head, size_t size, const char *format,
			    struct vrms_image_header *header)
{
	const struct format *reader = find_reader(format);

	if (size < QCOW2_HEADER_BYTES ||
	    strcmp(vrms_image_header_recognize(head, size) ?: "", format) != 0) {
		return -EILSEQ;
	}
	return reader != NULL ? reader->read(head, size, header) : 0;
}

int vrms_image_header_read_at(const char *path, off_t offset, const char *format,
			      struct vrms_image_header *header)
{
	uint8_t *head VRMS_CLEANUP(vrms_freep) = NULL;

	if (find_reader(format) == NULL) {
		return 0;
	}
	int rc = read_head(path, offset, &head);

	if (rc < 0 || head == NULL) {
		return rc;
	}
	return vrms_image_header_parse(head, HEAD_BYTES, format, header);
}

int vrms_image_header_read(const char *path, const char *format, struct vrms_image_header *header)
{
	return vrms_image_header_read_at(path, 0, format, header);
}

void vrms_image_header_done(struct vrms_image_header *header)
{
	while (header->data_file_count > 0) {
		free(header->data_files[--header->data_file_count]);
	}
	free(header->data_files);
	free(header->backing);
	free(header->backing_format);
	*header = (struct vrms_image_header){0};
}

int vrms_image_header_probe(const char *path, const char **ret_format)
{
	uint8_t *head VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = read_head(path, 0, &head);

	if (rc < 0 && rc != -EILSEQ) {
		return rc;
	}
	const char *found = head == NULL ? NULL : vrms_image_header_recognize(head, HEAD_BYTES);

	*ret_format = found ?: "raw";
	return 0;
}
