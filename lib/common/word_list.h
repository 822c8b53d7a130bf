/* word_list.h - compares words, and looks them up in an array of strings or in a text.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_WORD_LIST_H
#define VRMS_COMMON_WORD_LIST_H

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "common/cleanup.h"

/* Tells whether the text begins with the prefix.  A NULL text does not. */
static inline bool vrms_starts_with(const char *text, const char *prefix)
{
	return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Tells whether the text is that word.  A NULL text is not. */
static inline bool vrms_text_is(const char *text, const char *word)
{
	return text != NULL && strcmp(text, word) == 0;
}

/* Returns the index of the word, or -ENOENT. */
static inline int vrms_word_list_find(const char *const *words, size_t count, const char *word)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(words[i], word) == 0) {
			return (int)i;
		}
	}
	return -ENOENT;
}

static inline bool vrms_word_list_has(const char *const *words, size_t count, const char *word)
{
	return vrms_word_list_find(words, count, word) >= 0;
}

/* The same for an array whose size the compiler knows. */
#define VRMS_WORD_LIST_HAS(words, word) vrms_word_list_has(words, VRMS_COUNT_OF(words), word)

/* Tells whether the word is one of those in the text, which any of the `separators` divides. */
static inline bool vrms_text_has_word(const char *text, const char *separators, const char *word)
{
	while (*text != '\0') {
		size_t length = strcspn(text, separators);

		if (length == strlen(word) && strncmp(text, word, length) == 0) {
			return true;
		}
		text += length + strspn(text + length, separators);
	}
	return false;
}

#endif
