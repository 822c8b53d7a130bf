/* word_list.h - looks a word up in an array of strings, such as a table of allowed names.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_WORD_LIST_H
#define VRMS_COMMON_WORD_LIST_H

#include <stdbool.h>
#include <string.h>

#include "common/cleanup.h"

static inline bool vrms_word_list_has(const char *const *words, size_t count, const char *word)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(words[i], word) == 0) {
			return true;
		}
	}
	return false;
}

/* The same for an array whose size the compiler knows. */
#define VRMS_WORD_LIST_HAS(words, word) vrms_word_list_has(words, VRMS_COUNT_OF(words), word)

#endif
