/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/announce.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <time.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/thread.h"
#include "common/alloc.h"

enum { ASK_MS = 5000, SETTLE_MS = 2000, AGAIN_S = 60 };
static const char lasts[] = "150s"; /* two tries within it */

struct vrms_announce {
	char *what;
	pthread_t thread;
	sem_t end; /* It is posted when the thread has to end. */
};

static int announce(const char *what)
{
	return VRMS_CHILD_CHECK(ASK_MS, NULL, "vrms", "announce", lasts, what);
}

static void *announce_thread(void *argument)
{
	struct vrms_announce *own = argument;
	struct timespec until = vrms_thread_in_ms(AGAIN_S * 1000);

	while (sem_clockwait(&own->end, CLOCK_MONOTONIC, &until) < 0) {
		if (errno == ETIMEDOUT) {
			/* A daemon that is away is asked again next time. */
			(void)!announce(own->what);
			until.tv_sec += AGAIN_S;
		}
	}
	return NULL;
}

static void free_announce(struct vrms_announce *own)
{
	sem_destroy(&own->end);
	free(own->what);
	free(own);
}

struct vrms_announce *vrms_announce_begin(const char *what)
{
	struct vrms_announce *own;

	if (announce(what) < 0) {
		return NULL;
	}
	vrms_sleep_ms(SETTLE_MS);
	own = vrms_xcalloc(1, sizeof(*own));
	sem_init(&own->end, 0, 0);
	own->what = vrms_xstrdup(what);
	if (pthread_create(&own->thread, NULL, announce_thread, own) != 0) {
		free_announce(own);
		return NULL;
	}
	return own;
}

void vrms_announce_end(struct vrms_announce *own)
{
	if (own == NULL) {
		return;
	}
	sem_post(&own->end);
	pthread_join(own->thread, NULL);
	free_announce(own);
}
