/* guest_session.h - one of QEMU's own sessions with a LUN: its key, and the commands that wait.
 *
 * After each login, writes are held back until the session has looked for the node's key,
 * registered the guests' key, and found the node's key again.  A fence removes the node's key first
 * and the guests' keys after it, so either the fence finds this registration, or this session finds
 * that the node's key is gone.  A session that has learnt of a fence never writes again, whatever
 * the LUN says later.
 *
 * Nothing here blocks.  QEMU holds a lock of the session's around each call (block/iscsi.c).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_GUEST_SESSION_H
#define VRMS_SAN_GUEST_SESSION_H

#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>
#include <sys/queue.h>

#include "common/clock.h"
#include "san/key_file.h"

enum vrms_guest_state {
	/* These send a command of their own. */
	VRMS_GUEST_READING_KEYS,
	VRMS_GUEST_REGISTERING,
	VRMS_GUEST_CONFIRMING,
	VRMS_GUEST_LEAVING,
	/* These are at rest. */
	VRMS_GUEST_IN,
	VRMS_GUEST_OUT,
	VRMS_GUEST_UNGUARDED, /* nobody is fenced on this LUN */
};

/* iscsi_scsi_command_async() */
typedef int vrms_guest_send(struct iscsi_context *iscsi, int lun, struct scsi_task *task,
			    iscsi_command_cb done, struct iscsi_data *data, void *context);

TAILQ_HEAD(vrms_guest_commands, vrms_guest_command);

struct vrms_guest_session {
	/* Set by the caller; the rest zeroed. */
	struct iscsi_context *iscsi;
	vrms_guest_send *send; /* libiscsi's own */
	int lun;
	char portal[MAX_STRING_SIZE + 1];
	const char *key_path;
	struct vrms_san_key_file keys;
	bool is_optional; /* a LUN that has never heard of the node is written without a key */

	enum vrms_guest_state state;
	bool was_in, may_have_key, without_aptpl, has_aptpl;
	bool is_asking, is_answer_stale;
	int64_t ask_ms;      /* not before */
	int64_t waiting_ms;  /* since when; 0: nothing is waited for */
	const char *cause;   /* of that wait */
	unsigned busy_count; /* answers in a row that asked to come again */
	struct vrms_guest_commands held;
};

/* A line in QEMU's log. */
void vrms_guest_log(const struct vrms_guest_session *session, const char *what, const char *why);

/* Takes a command in the place of libiscsi; 0 or -1. */
int vrms_guest_submit(struct vrms_guest_session *session, struct scsi_task *task,
		      iscsi_command_cb done, struct iscsi_data *data, void *context);

/* Sends what is due; to be called at least once a second. */
void vrms_guest_advance(struct vrms_guest_session *session);

/* The connection broke, and libiscsi logs in again. */
void vrms_guest_reconnecting(struct vrms_guest_session *session);

/* Gives the key back; the session writes no more. */
void vrms_guest_leave(struct vrms_guest_session *session);

/* Cancels a command that is held back; NULL: all.  False when there was none. */
bool vrms_guest_cancel(struct vrms_guest_session *session, const struct scsi_task *task);

#endif
