/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells which texts the CIB can store, and makes a resource's id from a VM's name. */
#include <stdio.h>
#include <string.h>

#include "cli/domain/delta.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS  "0123456789"

bool vrms_delta_is_storable(const char *text)
{
	while (*text != '\0' && (*text & 0x80) == 0) {
		text++;
	}
	return strpbrk(text, "\"<&") == NULL;
}

void vrms_delta_id_of(const char *name, char ret_id[VRMS_DELTA_ID_BYTES])
{
	size_t length = strlen(name), used = strlen(strcpy(ret_id, "vm-"));
	uint32_t hash = 2166136261U; /* FNV-1a */

	if (length < VRMS_DELTA_ID_BYTES && strspn(name, LETTERS) > 0 &&
	    strspn(name, LETTERS DIGITS "-_.") == length) {
		strcpy(ret_id, name);
		return;
	}
	for (size_t i = 0; i <= length; i++) {
		bool is_plain = i < length && used < VRMS_DELTA_ID_BYTES / 2 &&
				strchr(LETTERS DIGITS, name[i]) != NULL;

		if (is_plain || ret_id[used - 1] != '-') {
			ret_id[used++] = is_plain ? name[i] : '-';
		}
		hash = (hash ^ (unsigned char)name[i]) * 16777619U;
	}
	snprintf(ret_id + used, VRMS_DELTA_ID_BYTES - used, "%08x", hash);
}
