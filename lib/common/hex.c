/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/hex.h"

#include <errno.h>
#include <string.h>

void vrms_hex_print(const uint8_t *bytes, size_t size, char *text)
{
	static const char digits[] = "0123456789abcdef";

	for (size_t i = 0; i < size; i++) {
		text[2 * i] = digits[bytes[i] >> 4];
		text[2 * i + 1] = digits[bytes[i] & 15];
	}
	text[2 * size] = '\0';
}

/* The caller has checked that the character is a hexadecimal digit. */
static int hex_digit(char c)
{
	if (c <= '9') {
		return c - '0';
	}
	return c - (c >= 'a' ? 'a' : 'A') + 10;
}

int vrms_hex_parse(const char *text, uint8_t *ret_bytes, size_t size)
{
	if (strlen(text) != 2 * size || strspn(text, "0123456789abcdefABCDEF") != 2 * size) {
		return -EINVAL;
	}
	for (size_t i = 0; i < size; i++) {
		ret_bytes[i] = (uint8_t)(hex_digit(text[2 * i]) << 4 | hex_digit(text[2 * i + 1]));
	}
	return 0;
}
