/* key_file.h - the line by which a host tells its guests' sessions which keys are theirs.
 *
 *	NODE GUESTS WITNESS TERM KEPT		all hexadecimal; the last three may be missing
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_KEY_FILE_H
#define VRMS_SAN_KEY_FILE_H

#include <stdbool.h>
#include <stdint.h>

#define VRMS_SAN_KEY_FILE          "/run/vrms/san.key"
#define VRMS_SAN_KEY_FILE_VARIABLE "VRMS_SAN_KEY_FILE" /* in QEMU's environment: another path */

enum { VRMS_SAN_KEY_LINE_BYTES = 80 };

struct vrms_san_key_file {
	uint64_t node, guests, marker;
	unsigned
	    fence_epoch; /* grows with each fence: a guest of an earlier term never writes again */
	bool has_reregistration; /* a keeper registers the node's key again when the array has
				    forgotten it */
};

/* Returns 0, -EINVAL (no such line) or -errno of open(2). */
int vrms_san_key_file_read(const char *path, struct vrms_san_key_file *ret_keys);

/* The line, with its end. */
void vrms_san_key_file_print(const struct vrms_san_key_file *keys,
			     char line[VRMS_SAN_KEY_LINE_BYTES]);

#endif
