/* key_file.h - reads and prints the file from which the iSCSI sessions inside QEMU learn their keys
 * and whether the host has been fenced.  It has one line of hexadecimal numbers, of which the last
 * three may be missing:
 *
 *	NODE GUESTS MARKER FENCE_EPOCH HAS_REREGISTRATION
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_KEY_FILE_H
#define VRMS_SAN_KEY_FILE_H

#include <stdbool.h>
#include <stdint.h>

#define VRMS_SAN_KEY_FILE "/run/vrms/san.key"
/* This variable in QEMU's environment names another file. */
#define VRMS_SAN_KEY_FILE_VARIABLE "VRMS_SAN_KEY_FILE"

enum { VRMS_SAN_KEY_LINE_BYTES = 80 };

struct vrms_san_key_file {
	uint64_t node, guests, marker;
	/* It grows with each fence.  A guest from an earlier epoch never writes again. */
	unsigned fence_epoch;
	/* A process registers the node's key again when the array has lost it. */
	bool has_reregistration;
};

/* Returns 0, -EINVAL when the file has no such line, or the negative errno of open(2). */
int vrms_san_key_file_read(const char *path, struct vrms_san_key_file *ret_keys);

/* Prints the line, including its newline. */
void vrms_san_key_file_print(const struct vrms_san_key_file *keys,
			     char line[VRMS_SAN_KEY_LINE_BYTES]);

#endif
