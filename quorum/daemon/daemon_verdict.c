/* What fence_vrms_verdict saw and decided on this node goes into the journal.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "common/field.h"
#include "common/file.h"
#include "common/log.h"
#include "lvm/call.h"
#include "quorum/daemon/daemon.h"
#include "quorum/daemon/daemon_claim.h"
#include "quorum/api/verdict_socket.h"

enum { AT_ONCE_MAX = 32 };

/* The agent's own words, and none of the journal's frame. */
static json_t *without_frame(const json_t *object)
{
	json_t *fields = json_object();

	VRMS_FIELD_COPY(fields, object, "target", "action", "state", "at_ms", "after_ms", "beat",
			"sequence", "unchanged_ms", "member", "reason", "trouble", "text");
	return fields;
}

static int32_t on_verdict(int32_t fd, int32_t revents, void *context)
{
	struct vrms_daemon *daemon = context;
	json_t *object = NULL;

	(void)revents;
	for (int i = 0; i < AT_ONCE_MAX; i++) {
		int rc = vrms_verdict_socket_receive(fd, &object);

		if (rc == 0) {
			if (!vrms_daemon_take_claim_message(daemon, object)) {
				vrms_daemon_record(daemon, "verdict", without_frame(object));
			}
			json_decref(object);
		} else if (rc != -EBADMSG) {
			break;
		}
	}
	return 0;
}

static int32_t on_lvm_note(int32_t fd, int32_t revents, void *daemon)
{
	json_auto_t *note = NULL;

	(void)revents;
	if (vrms_verdict_socket_receive(fd, &note) == 0) {
		vrms_daemon_record(daemon, "storage",
				   json_pack("{ss ss}", "state", vrms_field_text(note, "state"),
					     "text", vrms_field_text(note, "text")));
	}
	return 0;
}

/* Returns the socket, or logs that `subject` are not recorded and returns -1. */
static int listen_at(struct vrms_daemon *daemon, const char *path, enum qb_loop_priority priority,
		     qb_loop_poll_dispatch_fn take, const char *subject)
{
	struct vrms_error error = {"the event loop refused another file descriptor"};
	int fd = -1;

	if (vrms_verdict_socket_listen(path, &fd, &error) < 0 ||
	    qb_loop_poll_add(daemon->loop, priority, fd, POLLIN, daemon, take) < 0) {
		vrms_log(LOG_WARNING, "%s are not recorded: %s", subject, error.text);
		vrms_closep(&fd);
	}
	return fd;
}

void vrms_daemon_hear_lvm(struct vrms_daemon *daemon)
{
	(void)listen_at(daemon, VRMS_LVM_NOTES_PATH, QB_LOOP_MED, on_lvm_note, "calls of lvm");
}

void vrms_daemon_hear_verdicts(struct vrms_daemon *daemon, const char *path)
{
	daemon->verdict_fd = listen_at(daemon, path, QB_LOOP_HIGH, on_verdict, "verdicts");
}

void vrms_daemon_hear_no_verdicts(struct vrms_daemon *daemon)
{
	if (daemon->verdict_fd >= 0) {
		(void)qb_loop_poll_del(daemon->loop, daemon->verdict_fd);
		vrms_closep(&daemon->verdict_fd);
	}
}
