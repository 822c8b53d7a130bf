/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_follow.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/clock.h"
#include "common/file.h"
#include "pacemaker/cib_copy.h"
#include "pacemaker/cib_current.h"

enum { MAX_AGE_MS = 2000, REST_FACTOR = 2, REST_MS_MIN = 20 };

static void unsubscribe(struct vrms_cib_follower *follower)
{
	if (follower->is_subscribed) {
		vrms_closep(&follower->fd);
		follower->is_subscribed = false;
	}
}

void vrms_cib_follower_done(struct vrms_cib_follower *follower)
{
	unsubscribe(follower);
	free(follower->text);
	*follower = (struct vrms_cib_follower){0};
}

bool vrms_cib_follower_confirm(struct vrms_cib_follower *follower)
{
	if (!follower->is_copy) {
		return true;
	}
	vrms_cib_follower_done(follower);
	return false;
}

/* The subscription comes before the caller reads, so that no change can fall between the two. */
bool vrms_cib_follower_has_news(struct vrms_cib_follower *follower, int64_t max_age_ms)
{
	bool has_changed = !follower->is_subscribed ||
			   poll(&(struct pollfd){.fd = follower->fd, .events = POLLIN}, 1, 0) != 0;

	if (has_changed) {
		unsubscribe(follower);
		follower->fd = vrms_cib_copy_subscribe();
		follower->is_subscribed = follower->fd >= 0;
	} else if (vrms_now_ms() - follower->subscribed_ms < max_age_ms) {
		return false;
	}
	follower->subscribed_ms = vrms_now_ms();
	return true;
}

/* Returns the start of an attribute's value in the first tag of a CIB, or NULL. */
static const char *find_value(const char *text, const char *opening)
{
	const char *at = memmem(text, strcspn(text, ">"), opening, strlen(opening));

	return at == NULL ? NULL : at + strlen(opening);
}

/* vm-watch may lag behind the answer that Pacemaker has given.  A CIB without a DC may be the one
 * from this host's disk, which vrms_cib_fetch_joined() waits out. */
static bool may_replace(const char *copy, const char *known)
{
	static const char *const version[] = {" admin_epoch=\"", " epoch=\"", " num_updates=\""};

	if (find_value(copy, " dc-uuid=\"") == NULL) {
		return false;
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(version); i++) {
		long long of_copy = strtoll(find_value(copy, version[i]) ?: "", NULL, 10);
		long long of_known = strtoll(find_value(known, version[i]) ?: "", NULL, 10);

		if (of_copy != of_known) {
			return of_copy > of_known;
		}
	}
	return true;
}

int vrms_cib_follower_read(struct vrms_cib_follower *follower, int (*on_wait)(void *context),
			   void *context, struct vrms_error *error)
{
	follower->read_ms = vrms_now_ms();
	if (!vrms_cib_follower_has_news(follower, MAX_AGE_MS)) {
		return 0;
	}
	char *text VRMS_CLEANUP(vrms_freep) = follower->text != NULL && follower->is_subscribed
						  ? vrms_cib_copy_text(VRMS_CIB_SOCKET_WHOLE)
						  : NULL;

	follower->is_copy = text != NULL && may_replace(text, follower->text);
	if (!follower->is_copy) {
		free(VRMS_TAKE(text));
		int rc = vrms_cib_fetch_joined(on_wait, context, &text, error);

		if (rc < 0) {
			vrms_cib_follower_done(follower);
			return rc;
		}
	}
	free(follower->text);
	follower->text = VRMS_TAKE(text);
	return 1;
}

void vrms_cib_follower_wait(const struct vrms_cib_follower *follower, int64_t ms, int other_fd)
{
	struct pollfd fds[] = {
	    {.fd = other_fd, .events = POLLIN},
	    {.fd = follower->is_subscribed ? follower->fd : -1, .events = POLLIN},
	};
	int64_t worked_ms = vrms_now_ms() - follower->read_ms;
	int64_t rest_ms = MIN(ms, MAX(REST_MS_MIN, REST_FACTOR * worked_ms));

	if (poll(fds, 1, (int)rest_ms) == 0) {
		(void)poll(fds, VRMS_COUNT_OF(fds), (int)(ms - rest_ms));
	}
}
