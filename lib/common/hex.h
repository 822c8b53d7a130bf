/* hex.h - converts between bytes and hexadecimal digits.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_HEX_H
#define VRMS_COMMON_HEX_H

#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

/* Reads 2 * size hexadecimal digits and nothing else.  Returns 0 or -EINVAL. */
VRMS_MUST_CHECK int vrms_hex_parse(const char *text, uint8_t *ret_bytes, size_t size);

/* Writes lower-case digits into a text that has room for 2 * size + 1 bytes. */
void vrms_hex_print(const uint8_t *bytes, size_t size, char *text);

#endif
