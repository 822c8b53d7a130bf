/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/iscsi.h"

#include <errno.h>
#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/random.h>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/trace.h"
#include "san/sense.h"

enum {
	PRIN_BYTES = 4096,
	PRIN_HEADER_BYTES = 8,
	PRIN_TYPE_AT = 21,
	VPD_BYTES = 1024,
	VPD_HEADER_BYTES = 4, /* of the page, and of each of its designators */
	LOGOUT_MS = 200,
	POLL_MS = 100,
	ATTENTIONS_MAX = 20,
};

struct vrms_iscsi {
	struct iscsi_context *context;
	int lun;
	int64_t timeout_ms, deadline_ms;
	bool is_broken;
	/* What the one call under way waits for; filled by the library's callback, which may come
	 * as late as when the context is destroyed. */
	bool is_over;
	int status;
	char
	    trouble[160]; /* the library's words about a failed call, before it goes on to others */
};

static void note_end(struct iscsi_context *context, int status, void *command_data, void *session_)
{
	struct vrms_iscsi *session = session_;

	(void)command_data;
	session->status = status;
	if (status != SCSI_STATUS_GOOD) {
		snprintf(session->trouble, sizeof(session->trouble), "%s",
			 iscsi_get_error(context));
		session->trouble[strcspn(session->trouble, "\r\n")] = '\0';
	}
	session->is_over = true;
}

/* The context of the next call. */
static struct vrms_iscsi *begin(struct vrms_iscsi *session)
{
	session->is_over = false;
	session->trouble[0] = '\0';
	return session;
}

/* Serves the connection until the answer is there.  0, -ETIMEDOUT, -EIO. */
static int wait_for(struct vrms_iscsi *session, int64_t timeout_ms)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, timeout_ms);

	if (session->deadline_ms != 0 && session->deadline_ms < deadline.end_ms) {
		deadline.end_ms = session->deadline_ms;
	}
	while (!session->is_over) {
		struct pollfd fd = {.fd = iscsi_get_fd(session->context),
				    .events = (short)iscsi_which_events(session->context)};

		if (vrms_deadline_has_passed(&deadline)) {
			session->is_broken = true;
			return -ETIMEDOUT;
		}
		if (poll(&fd, 1, POLL_MS) < 0 && errno != EINTR) {
			session->is_broken = true;
			return -errno;
		}
		if (iscsi_service(session->context, fd.revents) < 0) {
			session->is_broken = true;
			return session->is_over ? 0 : -EIO;
		}
	}
	return 0;
}

void vrms_iscsi_close(struct vrms_iscsi *session)
{

	if (session == NULL) {
		return;
	}
	if (session->context != NULL) {
		if (!session->is_broken && iscsi_is_logged_in(session->context) &&
		    iscsi_logout_async(session->context, note_end, begin(session)) == 0) {
			wait_for(session, LOGOUT_MS);
		}
		iscsi_destroy_context(session->context);
	}
	free(session);
}

static int set_up(struct vrms_iscsi *session, const struct vrms_iscsi_login *login,
		  const struct iscsi_url *url)
{
	struct iscsi_context *context = session->context;
	const char *user = login->user != NULL ? login->user : url->user;
	const char *password = login->user != NULL ? login->password : url->passwd;
	uint32_t random = 0;

	if (getrandom(&random, sizeof(random), 0) != sizeof(random)) {
		return -EIO;
	}
	iscsi_set_isid_random(context, random & 0xffffff, random >> 24);
	iscsi_set_session_type(context, ISCSI_SESSION_NORMAL);
	iscsi_set_header_digest(context, ISCSI_HEADER_DIGEST_NONE_CRC32C);
	iscsi_set_noautoreconnect(context, 1);
	session->lun = url->lun;
	if (user != NULL && user[0] != '\0' &&
	    iscsi_set_initiator_username_pwd(context, user, password != NULL ? password : "") !=
		0) {
		return -EINVAL;
	}
	return iscsi_set_targetname(context, url->target) == 0 ? 0 : -EINVAL;
}

/* libiscsi says it in words only. */
static int errno_of(const char *text)
{
	static const struct {
		const char *part;
		int error;
	} table[] = {
	    {"Authentication", -EACCES},
	    {"authentication", -EACCES},
	    {"Authorization", -EACCES},
	    {"authorization", -EACCES},
	    {"AUTH", -EACCES},
	    {"CHAP", -EACCES},
	    {"Target not found", -ENODEV},
	    {"refused", -ECONNREFUSED},
	    {"unreachable", -EHOSTUNREACH},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(table); i++) {
		if (strstr(text, table[i].part) != NULL) {
			return table[i].error;
		}
	}
	return -ECONNRESET;
}

/* Passwords may be in the url: messages name portal, target and LUN only. */
static int complain(struct vrms_iscsi *session, const struct iscsi_url *url, int rc,
		    struct vrms_error *error)
{
	if (rc == -ETIMEDOUT) {
		return vrms_error_set(error, rc, "%s/%s/%d: no answer within %lld ms", url->portal,
				      url->target, url->lun, (long long)session->timeout_ms);
	}
	const char *text = session->trouble;
	return vrms_error_set(error, errno_of(text), "%s/%s/%d: %s", url->portal, url->target,
			      url->lun, text[0] != '\0' ? text : "the connection broke");
}

static enum vrms_pr_answer send_bare(struct vrms_iscsi *session, unsigned char opcode,
				     int cdb_bytes, struct vrms_error *error);

/* libiscsi fails a login for the answer to its TEST UNIT READY, and keeps that answer to itself
 * (iscsi_testunitready_cb()). */
static int ask_why_not_ready(struct vrms_iscsi *session, const struct iscsi_url *url,
			     struct vrms_error *error)
{
	int rc = vrms_iscsi_errno_of(send_bare(session, SCSI_OPCODE_TESTUNITREADY, 6, error));

	return rc < 0 ? vrms_error_wrap(error, rc, "%s/%s/%d", url->portal, url->target, url->lun)
		      : 0;
}

static int connect_session(struct vrms_iscsi *session, const struct vrms_iscsi_login *login,
			   struct vrms_error *error)
{
	struct iscsi_url *url = iscsi_parse_full_url(session->context, login->url);

	if (url == NULL) {
		return vrms_error_set(error, -EINVAL,
				      "a LUN is not of the form iscsi://host[:port]/target/lun");
	}
	vrms_trace("iSCSI login to %s/%s/%d", url->portal, url->target, url->lun);
	session->timeout_ms = login->timeout_ms;
	session->deadline_ms = login->deadline_ms;
	int rc = set_up(session, login, url);
	if (rc == 0) {
		rc = iscsi_full_connect_async(session->context, url->portal, url->lun, note_end,
					      begin(session)) == 0
			 ? wait_for(session, login->timeout_ms)
			 : -EIO;
	}
	bool is_refused = rc == 0 && session->status != SCSI_STATUS_GOOD;
	if (is_refused && !session->is_broken && iscsi_is_logged_in(session->context)) {
		rc = ask_why_not_ready(session, url, error);
	} else if (rc < 0 || is_refused) {
		session->is_broken = true;
		rc = complain(session, url, rc, error);
	}
	if (login->command_timeout_ms != 0) {
		session->timeout_ms = login->command_timeout_ms;
	}
	iscsi_destroy_url(url);
	return rc;
}

int vrms_iscsi_open(const struct vrms_iscsi_login *login, struct vrms_iscsi **ret_session,
		    struct vrms_error *error)
{
	struct vrms_iscsi *session VRMS_CLEANUP(vrms_iscsi_closep) = calloc(1, sizeof(*session));

	if (session == NULL ||
	    (session->context = iscsi_create_context(login->initiator)) == NULL) {
		return vrms_error_set(error, -ENOMEM, "no memory for a session");
	}
	int rc = connect_session(session, login, error);
	if (rc < 0) {
		return rc;
	}
	*ret_session = VRMS_TAKE(session);
	return 0;
}

int vrms_iscsi_errno_of(enum vrms_pr_answer answer)
{
	static const int errors[] = {
	    [VRMS_PR_GOOD] = 0,
	    [VRMS_PR_CONFLICT] = -EIO,
	    [VRMS_PR_UNKNOWN] = -ENOTSUP,
	    [VRMS_PR_AGAIN] = -EAGAIN,
	    [VRMS_PR_LOST] = -ECONNRESET,
	    [VRMS_PR_OTHER] = -EIO,
	    [VRMS_PR_STANDBY] = -EHOSTDOWN,
	    [VRMS_PR_FULL] = -EIO,
	    [VRMS_PR_UNSAVED] = -EAGAIN,
	    [VRMS_PR_ABSENT] = -ENODEV,
	};

	return errors[answer];
}

static enum vrms_pr_answer answer_of(const struct vrms_iscsi *session, const struct scsi_task *task,
				     struct vrms_error *error)
{
	struct vrms_sense sense =
	    vrms_sense_of(session->status, (int)task->sense.key, task->sense.ascq);

	vrms_trace("SCSI command %02x/%02x: %s", task->cdb[0], task->cdb[1], sense.text);
	if (sense.answer == VRMS_PR_GOOD) {
		vrms_error_set(error, 0, "%s", "");
	} else if (session->status == SCSI_STATUS_CHECK_CONDITION) {
		vrms_error_set(error, 0, "%s (sense %x/%04x)", sense.text,
			       (unsigned)task->sense.key, (unsigned)task->sense.ascq);
	} else {
		vrms_error_set(error, 0, "%s", sense.text);
	}
	return sense.answer;
}

/* Runs a task that was queued with note_end() and begin(); NULL: it could not be queued. */
static enum vrms_pr_answer finish(struct vrms_iscsi *session, struct scsi_task *task,
				  struct vrms_error *error)
{
	if (task == NULL) {
		vrms_error_set(error, 0, "%s", iscsi_get_error(session->context));
		return VRMS_PR_LOST;
	}
	int rc = wait_for(session, session->timeout_ms);
	if (rc < 0 && !session->is_over) {
		vrms_error_set(error, 0,
			       rc == -ETIMEDOUT ? "no answer in time" : "the connection broke");
		/* The task is about to be freed. */
		iscsi_scsi_cancel_all_tasks(session->context);
		return VRMS_PR_LOST;
	}
	return answer_of(session, task, error);
}

static enum vrms_pr_answer read_once(struct vrms_iscsi *session, int service_action,
				     struct scsi_task **ret_task, struct vrms_error *error)
{

	if (session->is_broken) {
		return VRMS_PR_LOST;
	}
	*ret_task = iscsi_persistent_reserve_in_task(session->context, session->lun, service_action,
						     PRIN_BYTES, note_end, begin(session));
	return finish(session, *ret_task, error);
}

static void free_task(struct scsi_task *task)
{
	if (task != NULL) {
		scsi_free_scsi_task(task);
	}
}
VRMS_DEFINE_CLEANUP(struct scsi_task *, free_task);

/* Source: SPC-4, READ KEYS.  scsi_datain_unmarshall() would allocate whatever length the answer
 * claims. */
static enum vrms_pr_answer take_keys(struct scsi_task *task, struct vrms_pr_view *view,
				     struct vrms_error *error)
{
	const uint8_t *data = task->datain.data;
	uint64_t length = task->datain.size >= PRIN_HEADER_BYTES ? vrms_be_get(data + 4, 4) : 0;

	/* A key that was not returned might be the victim's. */
	if (length > sizeof(view->keys) || task->datain.size < PRIN_HEADER_BYTES + (int)length) {
		vrms_error_set(error, 0, "READ KEYS: not readable, or more than %d keys",
			       VRMS_PR_KEYS_MAX);
		return VRMS_PR_OTHER;
	}
	view->key_count = length / 8;
	view->generation = (uint32_t)vrms_be_get(data, 4);
	for (size_t i = 0; i < view->key_count; i++) {
		view->keys[i] = vrms_be_get(data + PRIN_HEADER_BYTES + 8 * i, 8);
	}
	return VRMS_PR_GOOD;
}

/* Source: SPC-4, READ RESERVATION.  scsi_datain_unmarshall() would fill a short answer with zeros,
 * which say that nobody holds the LUN. */
static enum vrms_pr_answer take_reservation(struct scsi_task *task, struct vrms_pr_view *view,
					    struct vrms_error *error)
{
	const uint8_t *data = task->datain.data;
	uint64_t length = task->datain.size >= PRIN_HEADER_BYTES ? vrms_be_get(data + 4, 4) : 0;
	bool is_reserved = length > 0;

	if (length > PRIN_BYTES ||
	    task->datain.size < (is_reserved ? PRIN_TYPE_AT + 1 : PRIN_HEADER_BYTES)) {
		vrms_error_set(error, 0, "READ RESERVATION: not readable");
		return VRMS_PR_OTHER;
	}
	view->is_reserved = is_reserved;
	view->holder = is_reserved ? vrms_be_get(data + PRIN_HEADER_BYTES, 8) : 0;
	view->type = is_reserved ? data[PRIN_TYPE_AT] & 0xf : 0;
	return VRMS_PR_GOOD;
}

/* A target need not know REPORT CAPABILITIES.  PTPL_A is bit 0 of byte 3 (SPC-4). */
static enum vrms_pr_answer read_persistence(struct vrms_iscsi *session, struct vrms_pr_view *view,
					    struct vrms_error *error)
{
	struct scsi_task *task VRMS_CLEANUP(free_taskp) = NULL;
	enum vrms_pr_answer answer =
	    read_once(session, SCSI_PERSISTENT_RESERVE_REPORT_CAPABILITIES, &task, error);

	view->is_persistent =
	    answer == VRMS_PR_GOOD && task->datain.size > 3 && (task->datain.data[3] & 1) != 0;
	return answer == VRMS_PR_UNKNOWN || answer == VRMS_PR_OTHER ? VRMS_PR_GOOD : answer;
}

enum vrms_pr_answer vrms_iscsi_pr_read(struct vrms_iscsi *session, struct vrms_pr_view *ret_view,
				       struct vrms_error *error)
{
	static enum vrms_pr_answer (*const takers[])(struct scsi_task *, struct vrms_pr_view *,
						     struct vrms_error *) = {
	    [SCSI_PERSISTENT_RESERVE_READ_KEYS] = take_keys,
	    [SCSI_PERSISTENT_RESERVE_READ_RESERVATION] = take_reservation,
	};
	struct vrms_pr_view view = {.key_count = 0};
	enum vrms_pr_answer answer = read_persistence(session, &view, error);

	if (answer != VRMS_PR_GOOD) {
		return answer;
	}
	for (int action = 0; action < (int)VRMS_COUNT_OF(takers); action++) {
		struct scsi_task *task VRMS_CLEANUP(free_taskp) = NULL;

		answer = read_once(session, action, &task, error);
		if (answer == VRMS_PR_GOOD) {
			answer = takers[action](task, &view, error);
		}
		if (answer != VRMS_PR_GOOD) {
			return answer;
		}
	}
	*ret_view = view;
	return VRMS_PR_GOOD;
}

enum vrms_pr_answer vrms_iscsi_pr_write(struct vrms_iscsi *session, const struct vrms_pr_step *step,
					struct vrms_error *error)
{
	static const int actions[] = {
	    [VRMS_PR_REGISTER] = SCSI_PERSISTENT_RESERVE_REGISTER_AND_IGNORE_EXISTING_KEY,
	    [VRMS_PR_RESERVE] = SCSI_PERSISTENT_RESERVE_RESERVE,
	    [VRMS_PR_PREEMPT] = SCSI_PERSISTENT_RESERVE_PREEMPT,
	    [VRMS_PR_UNREGISTER] = SCSI_PERSISTENT_RESERVE_REGISTER,
	};
	bool is_register = step->kind == VRMS_PR_REGISTER;
	struct scsi_persistent_reserve_out_basic data = {
	    .reservation_key = is_register ? 0 : step->key,
	    .service_action_reservation_key = is_register ? step->key : step->subject,
	    .aptpl = (is_register || step->kind == VRMS_PR_UNREGISTER) && step->aptpl,
	};
	struct scsi_task *task VRMS_CLEANUP(free_taskp) = NULL;
	int action = actions[step->kind];

	if (session->is_broken) {
		return VRMS_PR_LOST;
	}
	if (step->kind == VRMS_PR_PREEMPT && step->abort) {
		action = SCSI_PERSISTENT_RESERVE_PREEMPT_AND_ABORT;
	}
	task = iscsi_persistent_reserve_out_task(session->context, session->lun, action,
						 SCSI_PERSISTENT_RESERVE_SCOPE_LU, VRMS_PR_WERO,
						 &data, note_end, begin(session));
	return finish(session, task, error);
}

/* A command of nothing but its code. */
static enum vrms_pr_answer send_bare(struct vrms_iscsi *session, unsigned char opcode,
				     int cdb_bytes, struct vrms_error *error)
{
	unsigned char cdb[SCSI_CDB_MAX_SIZE] = {opcode};
	struct scsi_task *task VRMS_CLEANUP(free_taskp) =
	    scsi_create_task(cdb_bytes, cdb, SCSI_XFER_NONE, 0);

	if (session->is_broken || task == NULL ||
	    iscsi_scsi_command_async(session->context, session->lun, task, note_end, NULL,
				     begin(session)) != 0) {
		return VRMS_PR_LOST;
	}
	return finish(session, task, error);
}

enum vrms_pr_answer vrms_iscsi_probe(struct vrms_iscsi *session, struct vrms_error *error)
{
	return send_bare(session, SCSI_OPCODE_WRITE10, 10, error);
}

/* Returns the type of a designator, or 0 if it does not identify the LUN.  The numbers of the types
 * rise with their worth: T10 1, EUI-64 2, NAA 3. */
static int type_of(const uint8_t *designator)
{
	int association = designator[1] >> 4 & 3, type = designator[1] & 0xf;

	return association == SCSI_ASSOCIATION_LOGICAL_UNIT && type <= SCSI_DESIGNATOR_TYPE_NAA
		   ? type
		   : 0;
}

static void print_id(const uint8_t *designator, char id[VRMS_ISCSI_ID_BYTES])
{
	static const char *const prefixes[] = {
	    [SCSI_DESIGNATOR_TYPE_T10_VENDORT_ID] = "t10.",
	    [SCSI_DESIGNATOR_TYPE_EUI_64] = "eui.",
	    [SCSI_DESIGNATOR_TYPE_NAA] = "naa.",
	};
	size_t used =
	    (size_t)snprintf(id, VRMS_ISCSI_ID_BYTES, "%s", prefixes[type_of(designator)]);
	bool is_text = type_of(designator) == SCSI_DESIGNATOR_TYPE_T10_VENDORT_ID;

	for (int i = 0; i < designator[3] && used + 3 < VRMS_ISCSI_ID_BYTES; i++) {
		unsigned char byte = designator[VPD_HEADER_BYTES + i];

		if (!is_text) {
			used += (size_t)snprintf(id + used, 3, "%02x", byte);
		} else if (byte > ' ' && byte < 0x7f) {
			id[used++] = (char)byte;
		} else if (id[used - 1] != '.' && id[used - 1] != '_' && byte != '\0') {
			id[used++] = '_';
		}
	}
	while (is_text && used > 0 && id[used - 1] == '_') {
		used--;
	}
	id[used] = '\0';
}

/* Returns the last whole designator of the best type, or NULL.  Source: SPC-4, "Device
 * Identification VPD page".  scsi_datain_unmarshall() reads beyond a page that is cut short. */
static const uint8_t *best_of(const struct scsi_data *page)
{
	const uint8_t *data = page->data, *best = NULL;

	if (page->size < VPD_HEADER_BYTES) {
		return NULL;
	}
	int end = MIN(page->size, VPD_HEADER_BYTES + (int)vrms_be_get(data + 2, 2));

	for (int at = VPD_HEADER_BYTES, next; at + VPD_HEADER_BYTES <= end; at = next) {
		next = at + VPD_HEADER_BYTES + data[at + 3];
		if (next <= page->size &&
		    type_of(data + at) >= (best != NULL ? type_of(best) : 1)) {
			best = data + at;
		}
	}
	return best;
}

int vrms_iscsi_identify(struct vrms_iscsi *session, char id[VRMS_ISCSI_ID_BYTES],
			struct vrms_error *error)
{
	struct scsi_task *task VRMS_CLEANUP(free_taskp) = NULL;
	enum vrms_pr_answer answer = VRMS_PR_AGAIN;

	/* The command is sent until no unit attention comes any more. */
	for (int i = 0; i < ATTENTIONS_MAX && answer == VRMS_PR_AGAIN; i++) {
		free_task(task);
		task = iscsi_inquiry_task(session->context, session->lun, 1,
					  SCSI_INQUIRY_PAGECODE_DEVICE_IDENTIFICATION, VPD_BYTES,
					  note_end, begin(session));
		answer = finish(session, task, error);
	}
	int rc = vrms_iscsi_errno_of(answer);

	if (rc < 0) {
		return vrms_error_wrap(error, rc, "INQUIRY");
	}
	const uint8_t *best = best_of(&task->datain);

	if (best == NULL) {
		return vrms_error_set(error, -ENODATA, "the LUN has no identifier");
	}
	print_id(best, id);
	return 0;
}

int vrms_iscsi_read(struct vrms_iscsi *session, struct vrms_error *error)
{
	enum vrms_pr_answer answer = VRMS_PR_AGAIN;

	for (int i = 0; i < ATTENTIONS_MAX && answer == VRMS_PR_AGAIN; i++) {
		unsigned char cdb[10] = {SCSI_OPCODE_READ10, [8] = 1};
		struct scsi_task *task VRMS_CLEANUP(free_taskp) =
		    scsi_create_task(sizeof(cdb), cdb, SCSI_XFER_READ, VRMS_ISCSI_BLOCK_MAX);

		if (session->is_broken || task == NULL ||
		    iscsi_scsi_command_async(session->context, session->lun, task, note_end, NULL,
					     begin(session)) != 0) {
			return vrms_error_set(error, -ECONNRESET, "the connection broke");
		}
		answer = finish(session, task, error);
	}
	return answer == VRMS_PR_GOOD ? 0
				      : vrms_error_wrap(error, vrms_iscsi_errno_of(answer), "READ");
}
