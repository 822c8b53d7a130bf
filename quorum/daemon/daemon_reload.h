/* daemon_reload.h - reopens vrmsd's journal, logs when events could not be written, and reloads
 * vrmsd.conf.  vrmsd.c asks for this on SIGHUP.
 *
 * vrmsd runs for years and must go on detecting failures when its disk is full or its new settings
 * are wrong.  Such troubles are therefore remembered and reported, and never end the daemon.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_DAEMON_RELOAD_H
#define VRMS_QUORUM_DAEMON_DAEMON_RELOAD_H

#include <jansson.h>

#include "common/log_lasting.h"
#include "quorum/api/settings.h"

struct vrms_daemon;

/* The lasting troubles of vrmsd, kept so that each is logged only when it begins, changes or ends.
 */
struct vrms_daemon_troubles {
	/* These say why events are not recorded and why the settings were refused, or are empty. */
	struct vrms_error unrecorded, refused;
	int64_t tried_ms;    /* the last attempt to open or write the journal */
	uint64_t lost_count; /* the number of lost lines at that time */
	struct vrms_log_trouble journal, beats, corosync, messages, token, helper, plan;
};

/* Opens the journal if it is not open, and logs when events are lost.  Call it at each tick. */
void vrms_daemon_check_journal(struct vrms_daemon *daemon, int64_t now_ms);

/* Reads the file again, and copies the values that can change at run time into `settings`, which
 * are the daemon's own.  A file that is refused changes nothing.  Returns true if another value has
 * changed, so that vrmsd has to restart itself. */
bool vrms_daemon_reload(struct vrms_daemon *daemon, struct vrms_settings *settings,
			const char *path);

/* Appends an object {level, text, mend} for each trouble to the array `problems`, and returns that
 * array. */
json_t *vrms_daemon_add_problems(const struct vrms_daemon_troubles *troubles, json_t *problems);

#endif
