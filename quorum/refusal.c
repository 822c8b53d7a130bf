/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/refusal.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/log.h"

#define PATH_FORMAT "%s.refused.%s"

enum { FRESH_MS = 5000, NOTE_BYTES = 64 };

void vrms_refusal_note(const char *beside, const char *target, int level_count)
{
	char path[PATH_MAX], text[NOTE_BYTES];
	struct vrms_error error;
	int length =
	    snprintf(text, sizeof(text), "%lld %d\n",
		     (long long)vrms_clock_now_ms(vrms_clock_system()) + FRESH_MS, level_count);

	snprintf(path, sizeof(path), PATH_FORMAT, beside, target);
	(void)unlink(path); /* on a full file system an old one must not stay */
	if (level_count > 0 && vrms_file_write(path, text, (size_t)length, 0600, &error) < 0) {
		vrms_log(LOG_WARNING, "%s", error.text);
	}
}

bool vrms_refusal_take(const char *beside, const char *target)
{
	char path[PATH_MAX];
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	long long until_ms;
	int level_count;

	snprintf(path, sizeof(path), PATH_FORMAT, beside, target);
	if (vrms_file_read(path, NOTE_BYTES, &text, NULL, NULL) < 0 ||
	    sscanf(text, "%lld %d", &until_ms, &level_count) != 2 ||
	    vrms_clock_now_ms(vrms_clock_system()) > until_ms) {
		return false;
	}
	vrms_refusal_note(beside, target, level_count - 1);
	return true;
}
