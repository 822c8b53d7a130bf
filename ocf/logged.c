/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ocf/logged.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/file.h"
#include "common/host.h"
#include "common/log_lasting.h"

void vrms_ocf_logged_begin(struct vrms_ocf_logged *logged, const struct vrms_ocf_call *call)
{
	char *bytes VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size = 0;

	*logged = (struct vrms_ocf_logged){.began_ms = vrms_clock_now_ms(call->clock)};
	if (call->interval_ms == 0 || strchr(call->instance, '/') != NULL) {
		return;
	}
	snprintf(logged->path, sizeof(logged->path), "%s/vrms-%s.%" PRId64 ".said",
		 vrms_host_agent_folder(), call->instance, call->interval_ms);
	if (vrms_file_read(logged->path, sizeof(logged->repeats), &bytes, &size, NULL) == 0 &&
	    size == sizeof(logged->repeats)) {
		memcpy(&logged->repeats, bytes, size);
	}
	/* Older lines do not come from the previous interval: the resource was stopped in between,
	 * or the agent's fast path answered. */
	vrms_repeats_keep_since(&logged->repeats,
				logged->began_ms - call->interval_ms - call->timeout_ms);
	vrms_log_fold(&logged->repeats);
}

void vrms_ocf_logged_end(struct vrms_ocf_logged *logged)
{
	vrms_log_fold(NULL);
	if (logged->path[0] == '\0') {
		return;
	}
	if (!vrms_repeats_keep_since(&logged->repeats, logged->began_ms) ||
	    vrms_file_write(logged->path, &logged->repeats, sizeof(logged->repeats), 0600, NULL) <
		0) {
		unlink(logged->path);
	}
}
