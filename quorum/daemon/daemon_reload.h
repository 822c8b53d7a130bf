/* daemon_reload.h - what vrmsd needs to run for years: a journal that tells its losses, and new
 * settings.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_DAEMON_RELOAD_H
#define VRMS_QUORUM_DAEMON_DAEMON_RELOAD_H

#include <jansson.h>

#include "common/log_lasting.h"
#include "quorum/api/settings.h"

struct vrms_daemon;

struct vrms_daemon_troubles {
	struct vrms_error unrecorded, refused; /* why; "": all is well */
	int64_t tried_ms;                      /* to open the journal, or to write to it */
	uint64_t lost_count;                   /* of its lines, at that time */
	struct vrms_log_trouble journal, beats, corosync, messages, token, helper, plan;
};

/* Opens the journal when it is not open, and logs when events are lost.  At each tick. */
void vrms_daemon_check_journal(struct vrms_daemon *daemon, int64_t now_ms);

/* Reads the file anew and takes over into `settings`, the daemon's, what can change while it runs.
 * A file that is refused changes nothing.  Returns true when the daemon has to begin anew. */
bool vrms_daemon_reload(struct vrms_daemon *daemon, struct vrms_settings *settings,
			const char *path);

/* Appends {level, text, mend} for each trouble to an array, and returns that array. */
json_t *vrms_daemon_add_problems(const struct vrms_daemon_troubles *troubles, json_t *problems);

#endif
