/* The part of site_host.h that finds out what this host and the others are doing.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "cli/maintenance/site_host.h"
#include "common/field.h"
#include "common/process.h"

int vrms_site_ask(const char *action, int64_t timeout_ms, struct vrms_replies *replies,
		  struct vrms_error *error)
{
	json_auto_t *arguments = json_pack("{s:s}", "action", action);

	return vrms_gather(&(struct vrms_question){"site", arguments, timeout_ms}, replies, error);
}

int vrms_site_answered_state(const struct vrms_reply *reply)
{
	return (int)vrms_field_int(reply->answer, "state");
}

bool vrms_site_runs(const char *program)
{
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};

	while (vrms_process_next(&walk) > 0) {
		if (vrms_process_is_named(walk.pid, program)) {
			return true;
		}
	}
	return false;
}
