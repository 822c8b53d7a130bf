/* guest_session.h - registers a key for an iSCSI session that QEMU has opened itself, and holds
 * back the guest's commands while the session has no key or the target is not ready.
 *
 * After each login, writes wait until the session has found the node's key, registered the guests'
 * key, and found the node's key again.  A fence removes the node's key first and the guests' keys
 * after it.  So either the fence finds this registration, or this session finds that the node's key
 * is gone.  A session that has learnt of a fence never writes again, whatever the LUN reports
 * later.
 *
 * No function here blocks.  QEMU holds a lock for the session around each call (block/iscsi.c).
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
	/* In these states the session sends a command of its own. */
	VRMS_GUEST_READING_KEYS,
	VRMS_GUEST_REGISTERING,
	VRMS_GUEST_CONFIRMING,
	VRMS_GUEST_LEAVING,
	/* In these states it has nothing of its own to send. */
	VRMS_GUEST_IN,
	VRMS_GUEST_OUT,
	VRMS_GUEST_UNGUARDED, /* this LUN is not used for fencing */
};

/* The type of iscsi_scsi_command_async(). */
typedef int vrms_guest_send(struct iscsi_context *iscsi, int lun, struct scsi_task *task,
			    iscsi_command_cb done, struct iscsi_data *data, void *context);

TAILQ_HEAD(vrms_guest_commands, vrms_guest_command);

struct vrms_guest_session {
	/* The caller sets these members and zeroes the rest. */
	struct iscsi_context *iscsi;
	vrms_guest_send *send; /* libiscsi's own */
	int lun;
	char portal[MAX_STRING_SIZE + 1];
	const char *key_path;
	struct vrms_san_key_file keys;
	bool is_optional; /* a LUN without any key of the node is written without a key */

	enum vrms_guest_state state;
	bool was_in, may_have_key, without_aptpl, has_aptpl;
	bool is_asking, is_answer_stale;
	int64_t ask_ms;      /* the earliest time for the next command of its own */
	int64_t waiting_ms;  /* when the current wait began; 0: there is none */
	const char *cause;   /* of that wait */
	unsigned busy_count; /* consecutive answers that asked for a retry */
	struct vrms_guest_commands held;
};

/* Writes a line to QEMU's log. */
void vrms_guest_log(const struct vrms_guest_session *session, const char *what, const char *why);

/* Accepts a command from QEMU in place of libiscsi.  Returns 0 or -1. */
int vrms_guest_submit(struct vrms_guest_session *session, struct scsi_task *task,
		      iscsi_command_cb done, struct iscsi_data *data, void *context);

/* Sends the commands that are due.  It has to be called at least once a second. */
void vrms_guest_advance(struct vrms_guest_session *session);

/* Tells the session that its connection broke and that libiscsi is logging in again. */
void vrms_guest_reconnecting(struct vrms_guest_session *session);

/* Removes the session's key.  The session never writes again. */
void vrms_guest_leave(struct vrms_guest_session *session);

/* Cancels a command that is held back, or all of them if `task` is NULL.  Returns false when there
 * was none. */
bool vrms_guest_cancel(struct vrms_guest_session *session, const struct scsi_task *task);

#endif
