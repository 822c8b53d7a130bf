/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/progress.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/units.h"

enum { FIRST_MS = 2000, STEP_MS = 500 };

static struct {
	atomic_uint_fast64_t total_bytes, done_bytes;
	const char *what;
	pthread_t thread;
	bool has_thread;
	pthread_mutex_t lock; /* The lock protects the members below. */
	pthread_cond_t wake;
	bool is_ending, is_shown;
	const char *doing;
} line = {.lock = PTHREAD_MUTEX_INITIALIZER, .wake = PTHREAD_COND_INITIALIZER};

void vrms_progress_expect(uint64_t bytes)
{
	atomic_fetch_add(&line.total_bytes, bytes);
}

void vrms_progress_add(uint64_t bytes)
{
	atomic_fetch_add(&line.done_bytes, bytes);
}

void vrms_progress_print(uint64_t done_bytes, uint64_t total_bytes, int64_t took_ms, char *text)
{
	double mib = (double)done_bytes / (1 << 20),
	       speed = took_ms > 0 ? mib * 1000 / (double)took_ms : 0;

	if (total_bytes == 0 || done_bytes > total_bytes || speed <= 0) {
		snprintf(text, 80, "%.0f MiB, %.0f MiB/s", mib, speed);
		return;
	}
	double left_s = (double)(total_bytes - done_bytes) / (1 << 20) / speed;

	snprintf(text, 80, "%.0f %%, %.0f MiB/s, %s left",
		 100.0 * (double)done_bytes / (double)total_bytes, speed,
		 vrms_units_estimate(left_s).text);
}

/* Erases the line.  The caller holds the lock. */
static void clear(void)
{
	if (line.is_shown) {
		fputs("\r\033[K", stderr);
		line.is_shown = false;
	}
}

void vrms_progress_clear(void)
{
	pthread_mutex_lock(&line.lock);
	clear();
	pthread_mutex_unlock(&line.lock);
}

void vrms_progress_doing(const char *doing)
{
	pthread_mutex_lock(&line.lock);
	line.doing = doing;
	clear();
	pthread_mutex_unlock(&line.lock);
}

static void *show(void *argument)
{
	int64_t start_ms = vrms_now_ms(), wait_ms = FIRST_MS;

	(void)argument;
	pthread_mutex_lock(&line.lock);
	while (!line.is_ending) {
		struct timespec until = vrms_timespec_in(CLOCK_REALTIME, wait_ms);
		char text[80];

		pthread_cond_timedwait(&line.wake, &line.lock, &until);
		uint64_t done_bytes = atomic_load(&line.done_bytes);
		uint64_t total_bytes = atomic_load(&line.total_bytes);
		int64_t took_ms = vrms_now_ms() - start_ms;

		if (line.doing != NULL) {
			fprintf(stderr, "\r\033[K%s: %s, %" PRId64 " s", line.what, line.doing,
				took_ms / 1000);
			line.is_shown = true;
		} else if (done_bytes == total_bytes) {
			clear();
		} else if (!line.is_ending && done_bytes > 0) {
			vrms_progress_print(done_bytes, total_bytes, took_ms, text);
			fprintf(stderr, "\r\033[K%s: %s", line.what, text);
			line.is_shown = true;
		}
		wait_ms = STEP_MS;
	}
	clear();
	pthread_mutex_unlock(&line.lock);
	return NULL;
}

void vrms_progress_begin(const char *what)
{
	if (isatty(STDERR_FILENO) == 1 && !line.has_thread) {
		line.what = what;
		line.is_ending = false;
		atomic_store(&line.total_bytes, 0);
		atomic_store(&line.done_bytes, 0);
		line.has_thread = pthread_create(&line.thread, NULL, show, NULL) == 0;
	}
}

void vrms_progress_end(void)
{
	if (line.has_thread) {
		pthread_mutex_lock(&line.lock);
		line.is_ending = true;
		pthread_cond_signal(&line.wake);
		pthread_mutex_unlock(&line.lock);
		pthread_join(line.thread, NULL);
		line.has_thread = false;
	}
}
