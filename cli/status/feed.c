/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/feed.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include "cli/status/rows.h"
#include "cli/status/snapshot.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/fork.h"
#include "common/format.h"

enum { PERIOD_MS = 2000, PAUSE_MS_MIN = 500, SNAPSHOT_LIMIT_S = 60, CHANGES_MAX = 50 };

static json_t *failure(const char *why)
{
	return json_pack("{s:b, s:I, s:s, s:s}", "ok", false, "at_s", (json_int_t)time(NULL),
			 "health", "error", "verdict", vrms_format("%s", why).text);
}

static void write_snapshot(const struct vrms_feed *feed)
{
	struct vrms_error error;
	json_t *status = NULL;
	FILE *out = fdopen(feed->fd, "w");

	/* The signal handlers that curses has installed must run only in the parent. */
	signal(SIGINT, SIG_DFL);
	signal(SIGTERM, SIG_DFL);
	signal(SIGTSTP, SIG_DFL);
	signal(SIGWINCH, SIG_DFL);
	alarm(SNAPSHOT_LIMIT_S);
	if (vrms_snapshot_take(feed->status, &status, &error) < 0) {
		status = failure(error.text);
	}
	_exit(out == NULL || json_dumpf(status, out, JSON_COMPACT) < 0 || fclose(out) != 0);
}

/* Returns a set such as {"node1 is online": true, "web is running on node1": true}. */
static json_t *describe_states(const json_t *status)
{
	json_t *states = json_object();
	json_auto_t *rows = json_array();

	json_array_extend(rows, json_object_get(status, "hosts"));
	json_array_extend(rows, json_object_get(status, "vms"));
	VRMS_EACH (row, rows) {
		struct vrms_format description =
		    vrms_format("%s is %s%s%s", vrms_field_text(row, "name"),
				vrms_host_state_shown(row),
				vrms_field_has(row, "host") ? " on " : "",
				vrms_field_text(row, "host"));

		vrms_field_set_bool(states, description.text, true);
	}
	return states;
}

static void set_status(struct vrms_feed *feed, json_t *status)
{
	json_auto_t *old = describe_states(feed->status), *new = describe_states(status);

	feed->changes = feed->changes ?: json_array();
	VRMS_EACH_MEMBER (text, value, new) {
		if (json_object_size(old) > 0 && !vrms_field_has(old, text)) {
			json_array_insert_new(feed->changes, 0,
					      json_pack("{s:I, s:s}", "at_s",
							vrms_field_int(status, "at_s"), "text",
							text));
			json_array_remove(feed->changes, CHANGES_MAX);
		}
	}
	json_decref(feed->status);
	feed->status = status;
}

static size_t read_some(void *buffer, size_t bytes, void *feed)
{
	return (size_t)TEMP_FAILURE_RETRY(read(((struct vrms_feed *)feed)->fd, buffer, bytes));
}

static void end_child(struct vrms_feed *feed)
{
	if (feed->pid > 0) {
		close(feed->fd);
		vrms_fork_end(feed->pid, 0, VRMS_FORK_NO_LIMIT);
	}
	feed->pid = 0;
}

bool vrms_feed_wait(struct vrms_feed *feed, int fd)
{
	int64_t now_ms = vrms_now_ms();
	struct vrms_error error;

	if (feed->pid <= 0 && now_ms >= feed->due_ms) {
		feed->due_ms = now_ms + PERIOD_MS;
		feed->pid = vrms_fork(VRMS_FORK_PIPE_FROM_CHILD, &feed->fd, &error);
		if (feed->pid == 0) {
			write_snapshot(feed);
		}
		if (feed->pid < 0) {
			set_status(feed, failure(error.text));
			return true;
		}
	}
	struct pollfd fds[] = {{.fd = feed->pid > 0 ? feed->fd : -1, .events = POLLIN},
			       {.fd = fd, .events = POLLIN}};

	if (poll(fds, VRMS_COUNT_OF(fds), feed->pid > 0 ? -1 : (int)(feed->due_ms - now_ms)) <= 0 ||
	    fds[0].revents == 0) {
		return false;
	}
	json_t *status = json_load_callback(read_some, feed, 0, NULL);

	end_child(feed);
	set_status(feed, status ?: failure("the query of the cluster's status did not finish"));
	now_ms = vrms_now_ms();
	feed->due_ms = feed->due_ms > now_ms + PAUSE_MS_MIN ? feed->due_ms : now_ms + PAUSE_MS_MIN;
	return true;
}

void vrms_feed_done(struct vrms_feed *feed)
{
	end_child(feed);
	json_decref(feed->status);
	json_decref(feed->changes);
}
