/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/verbs.h"

#include <errno.h>
#include <string.h>

const void *vrms_verb_find(const void *rows, size_t count, size_t row_bytes, const char *name,
			   struct vrms_error *error)
{
	for (size_t i = 0; i < count; i++) {
		const void *row = (const char *)rows + i * row_bytes;

		if (strcmp(*(const char *const *)row, name) == 0) {
			return row;
		}
	}
	vrms_error_set(error, -ENOSYS, "this vrms does not know the request '%s'", name);
	return NULL;
}

int vrms_verb_run(const struct vrms_verb *verb, const json_t *request, json_t **ret_answer,
		  struct vrms_error *error)
{
	json_auto_t *answer = json_object();
	int rc = verb->run != NULL ? verb->run(request, answer, error) : 0;

	if (rc >= 0) {
		*ret_answer = VRMS_TAKE(answer);
	}
	return rc;
}
