/* array.h - arrays on the heap that grow at their end.
 *
 * An array is a pointer, which begins as NULL, and a count of any integer type.  Its owner releases
 * it with free().  The array has no capacity field, because the allocator knows the size of the
 * block.  That size doubles, so appending takes constant time on average.
 *
 *	*VRMS_APPEND(plan->moves, plan->move_count) = move;
 *
 * The macros evaluate their arguments more than once.  The array may move, so a pointer to an
 * element is valid only until the next call.  For the same reason the value that is assigned must
 * not be read from the array or its count in the same statement.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_ARRAY_H
#define VRMS_COMMON_ARRAY_H

#include <string.h>

#include "common/alloc.h"

/* Makes the array large enough for `count` elements, and leaves the new ones uninitialized. Returns
 * 0, or -ENOMEM with the array unchanged. */
#define VRMS_TRY_RESERVE(array, count) \
	vrms_array_reserve(&(array), (size_t)(count), sizeof(*(array)))

/* Adds one zeroed element, increments the count, and evaluates to the element's address.  Without
 * memory it evaluates to NULL and changes nothing. */
#define VRMS_TRY_APPEND(array, count)                     \
	(VRMS_TRY_RESERVE(array, (size_t)(count) + 1) < 0 \
	     ? NULL                                       \
	     : (__typeof__(array))memset(&(array)[(count)++], 0, sizeof(*(array))))

/* These two do the same, but end the program when no memory is left (common/alloc.h). */
#define VRMS_RESERVE(array, count) \
	(VRMS_TRY_RESERVE(array, count) < 0 ? vrms_out_of_memory() : (void)0)
#define VRMS_APPEND(array, count) VRMS_ALLOCATED(VRMS_TRY_APPEND(array, count))

/* Loops over the array with `row` as a pointer to each element.  The body must not append. */
#define VRMS_EACH_IN(row, array, count) \
	for (__typeof__(*(array)) *row = (array); (count) > 0 && row < (array) + (count); row++)

/* The function behind the macros.  `array_pointer` is the address of the array's pointer. */
VRMS_MUST_CHECK int vrms_array_reserve(void *array_pointer, size_t count, size_t size);

#endif
