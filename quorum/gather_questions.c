/* What a host can be asked: one row a question.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <string.h>

#include "quorum/daemon_gather.h"

static const struct vrms_gather_row rows[] = {
    {.name = "definitions", .is_roots = true},
    {.name = "facts"},
    {.name = "host"},
    {.name = "links"},
    {.name = "losses"},
    {.name = "vm", .is_roots = true},
};

int vrms_gather_find_row(const char *name, bool is_root, const struct vrms_gather_row **ret_row,
			 struct vrms_error *error)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		if (strcmp(rows[i].name, name) != 0) {
			continue;
		}
		if (rows[i].is_roots && !is_root) {
			return vrms_error_set(error, -EPERM, "only root may ask \"%s\"", name);
		}
		*ret_row = &rows[i];
		return 0;
	}
	return vrms_error_set(error, -ENOENT, "vrmsd knows no question \"%s\"", name);
}
