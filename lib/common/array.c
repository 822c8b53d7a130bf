/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/array.h"

#include <errno.h>
#include <malloc.h>
#include <stdint.h>

/* The array may use the whole block that malloc_usable_size() reports.  With link-time optimization
 * and _FORTIFY_SOURCE=3, a caller that could see the size passed to realloc() would abort there, so
 * this function must not be inlined. */
__attribute__((noinline)) int vrms_array_reserve(void *array_pointer, size_t count, size_t size)
{
	size_t capacity = 1;
	void *array;

	if (count > SIZE_MAX / 2 / size) {
		return -ENOMEM;
	}
	if (count > 1) {
		capacity <<= 64 - __builtin_clzll(count - 1);
	}
	memcpy(&array, array_pointer, sizeof(array));
	if (malloc_usable_size(array) >= capacity * size) {
		return 0;
	}
	void *larger = realloc(array, capacity * size);

	if (larger == NULL) {
		return -ENOMEM;
	}
	memcpy(array_pointer, &larger, sizeof(larger));
	return 0;
}
