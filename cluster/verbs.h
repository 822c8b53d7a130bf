/* verbs.h - finds and runs the handler for the "verb" of a request.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_VERBS_H
#define VRMS_CLUSTER_VERBS_H

#include <jansson.h>

#include "common/error.h"

struct vrms_verb {
	const char *name;
	/* This is NULL for a verb that has nothing to do. */
	int (*run)(const json_t *request, json_t *answer, struct vrms_error *error);
};

/* Returns the row with that name from an array of structs whose first member is their name.  If
 * there is none, it returns NULL with the message by which other hosts recognize an old release. */
#define VRMS_VERB_FIND(rows, name, error) \
	vrms_verb_find(rows, VRMS_COUNT_OF(rows), sizeof((rows)[0]), name, error)
const void *vrms_verb_find(const void *rows, size_t count, size_t row_bytes, const char *name,
			   struct vrms_error *error);

/* Lets the verb fill a new object, which becomes the answer unless the verb fails. */
VRMS_MUST_CHECK int vrms_verb_run(const struct vrms_verb *verb, const json_t *request,
				  json_t **ret_answer, struct vrms_error *error);

#endif
