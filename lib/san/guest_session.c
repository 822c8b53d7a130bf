/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/guest_session.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "san/sense.h"

enum {
	PRIN_BYTES = 16384,
	KEY_BYTES = 8,
	KIND_SHIFT = 32,
	SOON_MS = 20,
	AGAIN_MS = 500,
	HOLD_MS = 120000, /* as open-iscsi's replacement_timeout */
	/* This applies without the re-registration process, when only a monitor of SanLun would
	 * bring the node's key back. */
	SHORT_HOLD_MS = 15000,
	QUICK_TRIES = 3,
};

struct vrms_guest_command {
	struct vrms_guest_session *session;
	struct scsi_task *task;
	iscsi_command_cb done;
	void *context;
	/* kept until the command is sent; then libiscsi puts it into the task */
	struct iscsi_data data;
	int64_t since_ms; /* when it was first held back; 0: never */
	int64_t due_ms;
	TAILQ_ENTRY(vrms_guest_command) link;
};

static const char no_key[] = "this node's key is not on the LUN";

void vrms_guest_log(const struct vrms_guest_session *session, const char *what, const char *why)
{
	fprintf(stderr, "vrms: LUN %d at %s: %s: %s\n", session->lun, session->portal, what, why);
}

static void begin_wait(struct vrms_guest_session *session, const char *cause)
{
	if (session->cause != cause) {
		vrms_guest_log(session, "waiting", cause);
	}
	session->cause = cause;
	if (session->waiting_ms == 0) {
		session->waiting_ms = vrms_now_ms();
	}
}

static void end_wait(struct vrms_guest_session *session)
{
	if (session->waiting_ms != 0) {
		char what[64];

		snprintf(what, sizeof(what), "goes on, after a wait of %.1f s",
			 (double)(vrms_now_ms() - session->waiting_ms) / 1000);
		vrms_guest_log(session, what, session->cause);
	}
	session->waiting_ms = 0;
	session->cause = NULL;
}

static struct vrms_sense sense_of(int status, const struct scsi_task *task)
{
	return task != NULL ? vrms_sense_of(status, (int)task->sense.key, task->sense.ascq)
			    : vrms_sense_of(status, 0, 0);
}

static bool is_transient(enum vrms_pr_answer answer)
{
	return answer == VRMS_PR_AGAIN || answer == VRMS_PR_STANDBY || answer == VRMS_PR_LOST;
}

/* ---- the key ---- */

static bool is_out(const struct vrms_guest_session *session)
{
	return session->state == VRMS_GUEST_LEAVING || session->state == VRMS_GUEST_OUT;
}

void vrms_guest_leave(struct vrms_guest_session *session)
{
	session->state = session->may_have_key ? VRMS_GUEST_LEAVING : VRMS_GUEST_OUT;
	session->is_answer_stale = session->is_asking;
	session->ask_ms = 0;
}

static void stop_writing(struct vrms_guest_session *session, const char *why)
{
	vrms_guest_log(session, "no writes", why);
	vrms_guest_leave(session);
}

struct found_keys {
	bool has_node, has_marker;
	bool is_blank; /* the LUN has only guests' keys, which reserve nothing */
};

/* Source: SPC-4, READ KEYS: generation, length, keys. */
static struct found_keys read_keys(const struct vrms_san_key_file *keys,
				   const struct scsi_data *data)
{
	struct found_keys found = {.is_blank = data->size >= KEY_BYTES};
	uint64_t length = found.is_blank ? vrms_be_get(data->data + 4, 4) : 0;

	for (int at = KEY_BYTES; at + KEY_BYTES <= data->size && (uint64_t)at <= length;
	     at += KEY_BYTES) {
		uint64_t key = vrms_be_get(data->data + at, KEY_BYTES);

		found.has_node = found.has_node || key == keys->node;
		found.has_marker = found.has_marker || key == keys->marker;
		found.is_blank = found.is_blank && key >> KIND_SHIFT == keys->guests >> KIND_SHIFT;
	}
	return found;
}

static void take_keys(struct vrms_guest_session *session, const struct scsi_task *task)
{
	struct vrms_san_key_file now = session->keys;

	/* The file is read after the keys, because a host that was fenced raises its fence epoch
	 * before it registers again. */
	if (vrms_san_key_file_read(session->key_path, &now) == 0 &&
	    now.fence_epoch != session->keys.fence_epoch) {
		stop_writing(session, "this node was fenced after the guest had started");
		return;
	}
	session->keys.has_reregistration = now.has_reregistration;
	struct found_keys found = read_keys(&now, &task->datain);
	if (found.has_node || (session->was_in && found.is_blank && !now.has_reregistration)) {
		session->state = session->state == VRMS_GUEST_READING_KEYS ? VRMS_GUEST_REGISTERING
									   : VRMS_GUEST_IN;
	} else if (!found.has_marker && !session->was_in && session->is_optional) {
		session->state = VRMS_GUEST_UNGUARDED;
	} else if (found.has_marker || (!session->was_in && !now.has_reregistration)) {
		stop_writing(session, "this node has no key there, it is fenced");
	} else {
		begin_wait(session, no_key);
		session->state = VRMS_GUEST_READING_KEYS;
		session->ask_ms = vrms_now_ms() + AGAIN_MS;
	}
	if (session->state == VRMS_GUEST_IN) {
		session->was_in = true;
		end_wait(session);
	}
}

static void take_refusal(struct vrms_guest_session *session, struct vrms_sense sense)
{
	if (is_transient(sense.answer) || sense.answer == VRMS_PR_UNSAVED ||
	    (session->was_in && session->state != VRMS_GUEST_LEAVING)) {
		if (++session->busy_count > QUICK_TRIES) {
			begin_wait(session, sense.text);
			session->ask_ms = vrms_now_ms() + AGAIN_MS;
		}
	} else if (session->state == VRMS_GUEST_LEAVING) {
		session->state = VRMS_GUEST_OUT;
	} else if (sense.answer == VRMS_PR_UNKNOWN) {
		vrms_guest_log(session, "no key can be registered", sense.text);
		session->state = VRMS_GUEST_UNGUARDED;
	} else {
		stop_writing(session, sense.answer == VRMS_PR_FULL
					  ? "the target has no room for more keys: raise its limit"
					  : sense.text);
	}
}

static bool is_setting_key(const struct vrms_guest_session *session)
{
	return session->state == VRMS_GUEST_REGISTERING || session->state == VRMS_GUEST_LEAVING;
}

static void on_own_answer(struct iscsi_context *iscsi, int status, void *task, void *session_)
{
	struct vrms_guest_session *session = session_;
	struct vrms_sense sense = sense_of(status, task);
	bool sets_key = is_setting_key(session);

	(void)iscsi;
	session->is_asking = false;
	if (session->is_answer_stale) {
		session->is_answer_stale = false;
	} else if (sets_key && (sense.answer == VRMS_PR_GOOD || sense.answer == VRMS_PR_UNSAVED)) {
		session->has_aptpl = !session->without_aptpl;
		session->may_have_key = session->state == VRMS_GUEST_REGISTERING;
		session->state = session->may_have_key ? VRMS_GUEST_CONFIRMING : VRMS_GUEST_OUT;
	} else if (sets_key && sense.answer == VRMS_PR_UNKNOWN && !session->without_aptpl &&
		   !session->has_aptpl) {
		session->without_aptpl = true;
	} else if (sense.answer == VRMS_PR_GOOD && task != NULL) {
		take_keys(session, task);
	} else {
		take_refusal(session, sense);
	}
	if (task != NULL) {
		scsi_free_scsi_task(task);
	}
}

static void send_own_command(struct vrms_guest_session *session)
{
	/* APTPL is also set when the key is removed, because the last REGISTER decides the
	 * persistence of all keys on the LUN. */
	struct scsi_persistent_reserve_out_basic data = {
	    .service_action_reservation_key =
		session->state == VRMS_GUEST_REGISTERING ? session->keys.guests : 0,
	    .aptpl = !session->without_aptpl,
	};
	const struct scsi_task *task;

	session->is_asking = true;
	if (is_setting_key(session)) {
		session->may_have_key = true;
		task = iscsi_persistent_reserve_out_task(
		    session->iscsi, session->lun,
		    SCSI_PERSISTENT_RESERVE_REGISTER_AND_IGNORE_EXISTING_KEY,
		    SCSI_PERSISTENT_RESERVE_SCOPE_LU, VRMS_PR_WERO, &data, on_own_answer, session);
	} else {
		task = iscsi_persistent_reserve_in_task(session->iscsi, session->lun,
							SCSI_PERSISTENT_RESERVE_READ_KEYS,
							PRIN_BYTES, on_own_answer, session);
	}
	if (task == NULL) {
		session->is_asking = false;
	}
}

void vrms_guest_reconnecting(struct vrms_guest_session *session)
{
	if (!is_out(session) && session->state != VRMS_GUEST_UNGUARDED) {
		begin_wait(session, "the connection broke");
		session->state = VRMS_GUEST_READING_KEYS;
		session->is_answer_stale = session->is_asking;
		session->busy_count = 0;
	}
}

/* ---- QEMU's commands ---- */

static void complete(struct vrms_guest_command *command, int status)
{
	command->task->status = status;
	command->done(command->session->iscsi, status, command->task, command->context);
	free(command);
}

static void hold(struct vrms_guest_command *command, int64_t pause_ms)
{
	int64_t now_ms = vrms_now_ms();

	command->since_ms = command->since_ms != 0 ? command->since_ms : now_ms;
	command->due_ms = now_ms + pause_ms;
	TAILQ_INSERT_TAIL(&command->session->held, command, link);
}

/* Resets the task as libiscsi does before it sends a task again (iscsi_reconnect_cb()). */
static void rewind_task(struct scsi_task *task)
{
	free(task->datain.data);
	task->datain = (struct scsi_data){0};
	memset(&task->sense, 0, sizeof(task->sense));
	task->iovector_in.offset = task->iovector_out.offset = 0;
	task->iovector_in.consumed = task->iovector_out.consumed = 0;
}

/* QEMU retries a command seven times, after random pauses that may add up to a few seconds.  Most
 * answers with sense data it retries without a pause or not at all (iscsi_co_generic_cb()).  The
 * first retries are left to QEMU, which is quicker. */
static bool is_for_qemu(struct vrms_guest_session *session, int status,
			const struct scsi_task *task)
{
	bool is_repeated =
	    status == SCSI_STATUS_BUSY || status == SCSI_STATUS_TASK_SET_FULL ||
	    (status == SCSI_STATUS_CHECK_CONDITION && task->sense.key == SCSI_SENSE_UNIT_ATTENTION);

	return status > UINT8_MAX || (is_repeated && ++session->busy_count <= QUICK_TRIES);
}

static void on_answer(struct iscsi_context *iscsi, int status, void *task, void *command_)
{
	struct vrms_guest_command *command = command_;
	struct vrms_guest_session *session = command->session;
	struct vrms_sense sense = sense_of(status, command->task);

	(void)iscsi;
	(void)task;
	if (is_transient(sense.answer) && !is_for_qemu(session, status, command->task) &&
	    (command->since_ms == 0 || vrms_now_ms() - command->since_ms < HOLD_MS)) {
		/* One busy answer is normal under load, and is not logged. */
		bool is_first = command->since_ms == 0;

		if (!is_first) {
			begin_wait(session, sense.text);
		}
		rewind_task(command->task);
		hold(command, is_first ? SOON_MS : AGAIN_MS);
		return;
	}
	if (sense.answer == VRMS_PR_GOOD && session->state >= VRMS_GUEST_IN) {
		session->busy_count = 0;
		end_wait(session);
	} else if (sense.answer == VRMS_PR_CONFLICT && session->state == VRMS_GUEST_IN &&
		   command->task->xfer_dir == SCSI_XFER_WRITE) {
		stop_writing(session, "the guest's key was removed, this node is fenced");
	}
	complete(command, status);
}

static bool may_send(const struct vrms_guest_command *command)
{
	enum vrms_guest_state state = command->session->state;

	return command->task->xfer_dir != SCSI_XFER_WRITE || state == VRMS_GUEST_IN ||
	       state == VRMS_GUEST_UNGUARDED;
}

static int send_now(struct vrms_guest_command *command)
{
	const struct vrms_guest_session *session = command->session;
	struct iscsi_data data = command->data;

	command->data.data = NULL;
	return session->send(session->iscsi, session->lun, command->task, on_answer,
			     data.data != NULL ? &data : NULL, command);
}

int vrms_guest_submit(struct vrms_guest_session *session, struct scsi_task *task,
		      iscsi_command_cb done, struct iscsi_data *data, void *context)
{
	if (task->cdb[0] == SCSI_OPCODE_PERSISTENT_RESERVE_IN ||
	    task->cdb[0] == SCSI_OPCODE_PERSISTENT_RESERVE_OUT) {
		return session->send(session->iscsi, session->lun, task, done, data, context);
	}
	if (done == on_answer) { /* libiscsi sends it again after a login */
		struct vrms_guest_command *again = context;

		again->since_ms = 0;
		hold(again, 0);
		return 0;
	}
	struct vrms_guest_command *command = malloc(sizeof(*command));
	if (command == NULL) {
		return -1;
	}
	*command = (struct vrms_guest_command){.session = session,
					       .task = task,
					       .done = done,
					       .context = context};
	if (data != NULL) {
		command->data = *data;
	}
	if (!may_send(command)) {
		hold(command, 0);
	} else if (send_now(command) != 0) {
		free(command);
		return -1;
	}
	return 0;
}

/* QEMU waits for ever while there is no connection, so that time does not count for a held write
 * either. */
static bool must_fail(struct vrms_guest_command *command, int64_t now_ms)
{
	const struct vrms_guest_session *session = command->session;
	bool lacks_reregistration = session->cause == no_key && !session->keys.has_reregistration;

	if (!iscsi_is_logged_in(session->iscsi)) {
		command->since_ms = now_ms;
	}
	return is_out(session) ||
	       now_ms - command->since_ms >= (lacks_reregistration ? SHORT_HOLD_MS : HOLD_MS);
}

void vrms_guest_advance(struct vrms_guest_session *session)
{
	if (session->state >= VRMS_GUEST_IN && TAILQ_EMPTY(&session->held)) {
		return;
	}
	int64_t now_ms = vrms_now_ms();
	if (session->state < VRMS_GUEST_IN && !session->is_asking && now_ms >= session->ask_ms &&
	    iscsi_is_logged_in(session->iscsi)) {
		send_own_command(session);
	}
	for (struct vrms_guest_command *command = TAILQ_FIRST(&session->held), *next;
	     command != NULL; command = next) {
		next = TAILQ_NEXT(command, link);
		if (may_send(command) ? now_ms < command->due_ms : !must_fail(command, now_ms)) {
			continue;
		}
		TAILQ_REMOVE(&session->held, command, link);
		if (!may_send(command)) {
			complete(command, SCSI_STATUS_RESERVATION_CONFLICT);
		} else if (send_now(command) != 0) {
			complete(command, SCSI_STATUS_ERROR);
		}
	}
}

bool vrms_guest_cancel(struct vrms_guest_session *session, const struct scsi_task *task)
{
	bool is_found = false;

	for (struct vrms_guest_command *command = TAILQ_FIRST(&session->held), *next;
	     command != NULL; command = next) {
		next = TAILQ_NEXT(command, link);
		if (task == NULL || command->task == task) {
			TAILQ_REMOVE(&session->held, command, link);
			complete(command, SCSI_STATUS_CANCELLED);
			is_found = true;
		}
	}
	return is_found;
}
