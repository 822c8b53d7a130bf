/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/drbd/drbd_score_cache.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/drbd/drbd_judge.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/host.h"

enum { REPEAT_S = 60 };

static void path_of(const char *instance, const char *kind, char *path, size_t size)
{
	(void)snprintf(path, size, "%s/Drbd-%s.%s", vrms_host_agent_folder(), instance, kind);
}

bool vrms_drbd_was_told(const char *instance, int score)
{
	char path[PATH_MAX], expected[16];
	struct stat about;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	time_t now = vrms_clock_date_s();

	path_of(instance, "score", path, sizeof(path));
	(void)snprintf(expected, sizeof(expected), "%d", score);
	return stat(path, &about) == 0 && about.st_mtime <= now &&
	       now - about.st_mtime <= REPEAT_S &&
	       vrms_file_read(path, 64, &text, NULL, NULL) == 0 && strcmp(text, expected) == 0;
}

int vrms_drbd_remember_told(const char *instance, int score, struct vrms_error *error)
{
	char path[PATH_MAX], text[16];

	path_of(instance, "score", path, sizeof(path));
	if (score < 0) {
		return unlink(path) == 0 || errno == ENOENT ? 0 : -errno;
	}
	(void)snprintf(text, sizeof(text), "%d", score);
	return vrms_file_write(path, text, strlen(text), 0600, error);
}

void vrms_drbd_forget_left_behind(const char *instance)
{
	char path[PATH_MAX];

	path_of(instance, "behind", path, sizeof(path));
	(void)unlink(path);
}

void vrms_drbd_recall_left_behind(const char *instance, struct vrms_drbd_resource *state)
{
	char path[PATH_MAX], text[16];

	path_of(instance, "behind", path, sizeof(path));
	char *kept VRMS_CLEANUP(vrms_freep) = vrms_file_load(64, "%s", path);
	unsigned int before = kept != NULL ? (unsigned int)strtoul(kept, NULL, 16) : 0;

	state->left_behind = before;
	state->left_behind = vrms_drbd_left_behind(state);
	if (state->left_behind == before) {
		return;
	}
	(void)snprintf(text, sizeof(text), "%x", state->left_behind);
	if (state->left_behind == 0 || vrms_file_write(path, text, strlen(text), 0600, NULL) < 0) {
		(void)unlink(path);
	}
}
