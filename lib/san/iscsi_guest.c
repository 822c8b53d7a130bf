/* iscsi_guest.c - stands between QEMU and libiscsi, for the LUN sessions that QEMU opens itself.
 *
 * Preloaded into QEMU (LD_PRELOAD).  Such a session is a path of its own, and a LUN reserved for
 * registrants would refuse its writes for ever; guest_session.h gets it a key.  libiscsi calls its
 * own public functions through the dynamic linker, so its new logins and every command come by
 * here.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include "san/guest_session.h"

enum { START_MS = 35000, LEAVE_MS = 3000, POLL_MS = 100 };

/* libiscsi's own function of that name. */
#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

/* QEMU's sessions have one LUN each.  A guest with many disks has many sessions. */
struct connected {
	struct vrms_guest_session session;
	uint32_t isid[2];
	LIST_ENTRY(connected) link;
};
LIST_HEAD(all_connected, connected);
static struct all_connected sessions;
static pthread_mutex_t sessions_lock = PTHREAD_MUTEX_INITIALIZER;

/* Those that every read and write needs. */
static vrms_guest_send *real_send;
static int (*real_service)(struct iscsi_context *, int);

__attribute__((constructor)) static void find_library(void)
{
	real_send = REAL(iscsi_scsi_command_async);
	real_service = REAL(iscsi_service);
}

static struct connected *find(const struct iscsi_context *iscsi)
{
	pthread_mutex_lock(&sessions_lock);
	struct connected *one = LIST_FIRST(&sessions);
	while (one != NULL && one->session.iscsi != iscsi) {
		one = LIST_NEXT(one, link);
	}
	pthread_mutex_unlock(&sessions_lock);
	return one;
}

/* A registration belongs to the session's id (RFC 7143, "I_T nexus"), and libiscsi draws a new one
 * for each login (iscsi_reconnect()): the old key would stay on the LUN for ever. */
static void set_isid(const struct connected *one)
{
	iscsi_set_isid_random(one->session.iscsi, one->isid[0] & 0xffffff, one->isid[1] & 0xffff);
}

static void serve_until_at_rest(struct vrms_guest_session *session, int64_t end_ms)
{
	vrms_guest_advance(session);
	while (session->state < VRMS_GUEST_IN && vrms_now_ms() < end_ms) {
		struct pollfd fd = {.fd = iscsi_get_fd(session->iscsi),
				    .events = (short)iscsi_which_events(session->iscsi)};

		if ((poll(&fd, 1, POLL_MS) < 0 && errno != EINTR) ||
		    iscsi_service(session->iscsi, fd.revents) < 0) {
			return;
		}
	}
}

/* A portal that is away is waited for; one that refuses the login is not.  A LUN that is not ready
 * fails libiscsi's call, and leaves it logged in. */
static int log_in(const struct vrms_guest_session *session, int64_t end_ms)
{
	struct iscsi_context *iscsi = session->iscsi;

	for (bool is_first = true;; is_first = false) {
		struct sockaddr_storage peer;
		socklen_t size = sizeof(peer);

		if (REAL(iscsi_full_connect_sync)(iscsi, session->portal, session->lun) == 0 ||
		    iscsi_is_logged_in(iscsi)) {
			return 0;
		}
		if (getpeername(iscsi_get_fd(iscsi), (struct sockaddr *)&peer, &size) == 0 ||
		    errno != ENOTCONN || vrms_now_ms() >= end_ms) {
			return -1;
		}
		if (is_first) {
			vrms_guest_log(session, "waiting", "no connection");
		}
		iscsi_disconnect(iscsi);
		vrms_sleep_ms(1000);
	}
}

static int connect_guarded(const struct vrms_guest_session *wanted)
{
	struct connected *one = calloc(1, sizeof(*one));
	int64_t end_ms = vrms_now_ms() + START_MS;

	if (one == NULL || getrandom(one->isid, sizeof(one->isid), 0) != sizeof(one->isid)) {
		free(one);
		return -1;
	}
	struct vrms_guest_session *session = &one->session;
	*session = *wanted;
	TAILQ_INIT(&session->held);
	set_isid(one);
	if (log_in(session, end_ms) < 0) {
		free(one);
		return -1;
	}
	pthread_mutex_lock(&sessions_lock);
	LIST_INSERT_HEAD(&sessions, one, link);
	pthread_mutex_unlock(&sessions_lock);
	serve_until_at_rest(session, vrms_now_ms() + START_MS);
	return session->state == VRMS_GUEST_IN || session->state == VRMS_GUEST_UNGUARDED ? 0 : -1;
}

int iscsi_full_connect_sync(struct iscsi_context *iscsi, const char *portal, int lun)
{
	const char *path = getenv(VRMS_SAN_KEY_FILE_VARIABLE);
	struct vrms_guest_session session = {
	    .iscsi = iscsi,
	    .send = real_send,
	    .lun = lun,
	    .key_path = path != NULL ? path : VRMS_SAN_KEY_FILE,
	    .is_optional = getenv("VRMS_SAN_KEY_OPTIONAL") != NULL,
	};
	int rc = vrms_san_key_file_read(session.key_path, &session.keys);

	snprintf(session.portal, sizeof(session.portal), "%s", portal);
	if (rc == 0) {
		return connect_guarded(&session);
	}
	if (rc != -ENOENT) { /* without the file this is no host of a fenced SAN */
		fprintf(stderr, "vrms: %s: %s: LUN %d gets no key; see AppArmor in vrms_luns(7)\n",
			session.key_path, strerror(-rc), lun);
	}
	return REAL(iscsi_full_connect_sync)(iscsi, portal, lun);
}

int iscsi_full_connect_async(struct iscsi_context *iscsi, const char *portal, int lun,
			     iscsi_command_cb done, void *context)
{
	struct connected *one = find(iscsi);

	if (one != NULL) {
		set_isid(one);
		vrms_guest_reconnecting(&one->session);
	}
	return REAL(iscsi_full_connect_async)(iscsi, portal, lun, done, context);
}

int iscsi_scsi_command_async(struct iscsi_context *iscsi, int lun, struct scsi_task *task,
			     iscsi_command_cb done, struct iscsi_data *data, void *context)
{
	struct connected *one = find(iscsi);

	return one != NULL ? vrms_guest_submit(&one->session, task, done, data, context)
			   : real_send(iscsi, lun, task, done, data, context);
}

/* QEMU calls it each second, too (iscsi_timed_check_events()). */
int iscsi_service(struct iscsi_context *iscsi, int events)
{
	int rc = real_service(iscsi, events);
	struct connected *one = find(iscsi);

	if (one != NULL) {
		vrms_guest_advance(&one->session);
	}
	return rc;
}

int iscsi_scsi_cancel_task(struct iscsi_context *iscsi, struct scsi_task *task)
{
	struct connected *one = find(iscsi);

	return one != NULL && vrms_guest_cancel(&one->session, task)
		   ? 0
		   : REAL(iscsi_scsi_cancel_task)(iscsi, task);
}

int iscsi_logout_sync(struct iscsi_context *iscsi)
{
	struct connected *one = find(iscsi);

	if (one != NULL) {
		vrms_guest_leave(&one->session);
		serve_until_at_rest(&one->session, vrms_now_ms() + LEAVE_MS);
	}
	return REAL(iscsi_logout_sync)(iscsi);
}

int iscsi_destroy_context(struct iscsi_context *iscsi)
{
	struct connected *one = find(iscsi);

	if (one != NULL) {
		pthread_mutex_lock(&sessions_lock);
		LIST_REMOVE(one, link);
		pthread_mutex_unlock(&sessions_lock);
		vrms_guest_cancel(&one->session, NULL);
	}
	int rc = REAL(iscsi_destroy_context)(iscsi); /* answers what is under way */
	free(one);
	return rc;
}
