/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/wait.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>

enum { PAUSE_MS_MIN = 50, PAUSE_MS_MAX = 800, ROUND_MS_MIN = 100, SLOWNESS_MAX = 4 };

bool vrms_san_is_transient(int rc)
{
	return rc == -EAGAIN || rc == -ETIMEDOUT || rc == -ECONNREFUSED || rc == -ECONNRESET ||
	       rc == -EHOSTUNREACH || rc == -EHOSTDOWN;
}

struct vrms_san_wait vrms_san_wait_begin(const struct vrms_san_lun *lun,
					 const struct vrms_san_access *access)
{
	int64_t now_ms = vrms_clock_now_ms(access->clock);

	return (struct vrms_san_wait){.access = *access,
				      .lun = lun,
				      .begin_ms = now_ms,
				      .round_ms = now_ms,
				      .pause_ms = PAUSE_MS_MIN};
}

static void log_wait(const struct vrms_san_wait *wait, const char *what, int64_t ms)
{
	struct vrms_error line;
	char name[VRMS_ISCSI_ID_BYTES];

	if (wait->access.tell != NULL) {
		vrms_error_set(&line, 0, "%s: %s %.1f s: %s",
			       vrms_san_lun_name(wait->lun, name, sizeof(name)), what,
			       (double)ms / 1000, wait->cause.text);
		wait->access.tell(line.text);
	}
}

/* The error of a login names its portal, and the callers put the LUN's first portal before it.
 * With a single portal the name would appear twice. */
static void drop_own_name(const struct vrms_san_lun *lun, struct vrms_error *error)
{
	const char *name = vrms_san_url_address(lun->paths[0]);
	size_t length = strlen(name);
	char *at = strstr(error->text, name);

	if (lun->path_count == 1 && at != NULL && strncmp(at + length, ": ", 2) == 0) {
		memmove(at, at + length + 2, strlen(at + length + 2) + 1);
	}
}

bool vrms_san_wait_again(struct vrms_san_wait *wait, int rc, struct vrms_error *error)
{
	struct vrms_san_access *access = &wait->access;
	int64_t now_ms = vrms_clock_now_ms(access->clock);
	int64_t left_ms = access->deadline_ms - now_ms;
	bool is_waiting = wait->cause.text[0] != '\0';

	if (rc < 0) {
		drop_own_name(wait->lun, error);
	} else if (is_waiting) {
		log_wait(wait, "answers again, after a wait of", now_ms - wait->begin_ms);
	}
	/* A target that is starting accepts logins before it has its LUNs, so -ENODEV is transient
	 * during a wait. */
	if (!vrms_san_is_transient(rc) && !(is_waiting && rc == -ENODEV)) {
		return false;
	}
	if (access->deadline_ms == 0 || left_ms <= ROUND_MS_MIN) {
		/* The last attempt was cut short, so the earlier error says more. */
		if (is_waiting) {
			vrms_error_set(error, rc, "%s, for %.1f s", wait->cause.text,
				       (double)(now_ms - wait->begin_ms) / 1000);
		}
		return false;
	}
	wait->cause = *error;
	if (!is_waiting) {
		log_wait(wait, "waiting for up to", left_ms);
	}
	if (now_ms - wait->round_ms >= access->timeout_ms && access->slowness < SLOWNESS_MAX) {
		access->slowness++;
	}
	vrms_clock_sleep_ms(access->clock, MIN(wait->pause_ms, left_ms - ROUND_MS_MIN));
	wait->pause_ms = MIN(wait->pause_ms * 2, PAUSE_MS_MAX);
	wait->round_ms = vrms_clock_now_ms(access->clock);
	return true;
}
