/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/announce.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/format.h"
#include "common/thread.h"
#include "quorum/api/ipc.h"
#include "common/alloc.h"

/* An announcement is renewed after two fifths of its time, which leaves room for more tries.  The
 * times double, so that a short backup leaves no long one behind if it is killed, or if vrmsd is
 * of release 0.3 and knows no holders. */
enum { RETRY_MS = 1000, SETTLE_MS = 2000, FIRST_MS = 10000, LONGEST_MS = 150000 };

struct vrms_announce {
	char *what;
	pthread_t thread;
	sem_t end; /* It is posted when the thread has to end. */
};

static int announce(const char *what, int for_ms)
{
	json_auto_t *reply = NULL;

	return vrms_ipc_ask(json_pack("{s:s, s:i, s:s, s:i}", "command", "announce", "for_ms",
				      for_ms, "what", what, "holder", getpid()),
			    &reply, NULL);
}

static void *announce_thread(void *argument)
{
	struct vrms_announce *own = argument;
	struct timespec until = vrms_thread_in_ms(FIRST_MS * 2 / 5);
	int for_ms = FIRST_MS;

	while (sem_clockwait(&own->end, CLOCK_MONOTONIC, &until) < 0) {
		if (errno == ETIMEDOUT) {
			for_ms = MIN(2 * for_ms, LONGEST_MS);
			bool is_heard = announce(own->what, for_ms) == 0;

			until = vrms_thread_in_ms(is_heard ? for_ms * 2 / 5 : RETRY_MS);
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

	if (announce(what, FIRST_MS) < 0) {
		return NULL;
	}
	own = vrms_xcalloc(1, sizeof(*own));
	sem_init(&own->end, 0, 0);
	own->what = vrms_xstrdup(what);
	if (pthread_create(&own->thread, NULL, announce_thread, own) != 0) {
		free_announce(VRMS_TAKE(own));
	}
	vrms_sleep_ms(SETTLE_MS);
	return own;
}

void vrms_announce_end(struct vrms_announce *own)
{
	if (own == NULL) {
		return;
	}
	sem_post(&own->end);
	pthread_join(own->thread, NULL);
	/* A time of 0 would end the announcements of others too. */
	(void)!announce(vrms_format("end of the %s", own->what).text, 1);
	free_announce(own);
}
