/* gather_questions.c - the table of the requests that a host accepts from other hosts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <string.h>

#include "quorum/daemon/daemon_gather.h"

static int answer_pulse(struct vrms_daemon *daemon, const json_t *arguments, json_t **ret_answer,
			struct vrms_error *error)
{
	(void)arguments;
	*ret_answer = json_pack("{s:b, s:I, s:I, s:I}", "trial", daemon->settings->trial, "boot",
				(json_int_t)daemon->boot, "wall_ms", (json_int_t)vrms_wall_ms(),
				"token_floor_ms", (json_int_t)daemon->settings->token_floor_ms);
	return *ret_answer != NULL ? 0 : vrms_error_set(error, -ENOMEM, "out of memory");
}

static const struct vrms_gather_row rows[] = {
    {.name = "definitions", .needs_root = true},
    {.name = "pulse", .answer = answer_pulse},
    {.name = "reboot", .needs_root = true},
    {.name = "checkup"},
    {.name = "facts"},
    {.name = "host"},
    {.name = "links"},
    {.name = "losses"},
    {.name = "storage", .needs_root = true},
    {.name = "trial"},
    {.name = "vm", .needs_root = true},
};

int vrms_gather_find_row(const char *name, bool is_root, const struct vrms_gather_row **ret_row,
			 struct vrms_error *error)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		if (strcmp(rows[i].name, name) != 0) {
			continue;
		}
		if (rows[i].needs_root && !is_root) {
			return vrms_error_set(error, -EPERM, "only root may ask \"%s\"", name);
		}
		*ret_row = &rows[i];
		return 0;
	}
	return vrms_error_set(error, -ENOENT, "vrmsd knows no question \"%s\"", name);
}
