/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/key_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

int vrms_san_key_file_read(const char *path, struct vrms_san_key_file *ret_keys)
{
	struct vrms_san_key_file keys = {0};
	unsigned kept = 0;
	FILE *file = fopen(path, "re");

	if (file == NULL) {
		return -errno;
	}
	int count = fscanf(file, "%" SCNx64 " %" SCNx64 " %" SCNx64 " %x %x", &keys.node,
			   &keys.guests, &keys.marker, &keys.fence_epoch, &kept);
	fclose(file);
	if (count < 2) {
		return -EINVAL;
	}
	keys.has_reregistration = kept != 0;
	*ret_keys = keys;
	return 0;
}

void vrms_san_key_file_print(const struct vrms_san_key_file *keys,
			     char line[VRMS_SAN_KEY_LINE_BYTES])
{
	snprintf(line, VRMS_SAN_KEY_LINE_BYTES,
		 "%016" PRIx64 " %016" PRIx64 " %016" PRIx64 " %x %d\n", keys->node, keys->guests,
		 keys->marker, keys->fence_epoch, keys->has_reregistration);
}
