/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "vrms notify run" is the periodic job of vrmsd.  A message is stored on all hosts before it is
 * sent, and is marked as sent afterwards.  If the sender dies in between, the next sender repeats
 * the message with the same id. */
#include <errno.h>
#include <sys/resource.h>

#include "cli/notify/commands.h"
#include "cli/notify/heartbeat.h"
#include "cli/notify/ledger.h"
#include "cli/notify/records.h"
#include "cli/notify/send.h"
#include "cli/status/snapshot.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"

enum { NICE = 10 };

/* If this host cannot reach the target, one other host tries, and they take turns by the minute. */
static int send_from_any(const struct vrms_notify_records *records, json_t *target, json_t *message,
			 struct vrms_error *error)
{
	size_t others = json_array_size(records->hosts) - 1;
	int rc = vrms_notify_send(target, message, error);

	if (rc == 0 || others == 0) {
		return rc;
	}
	const json_t *host =
	    json_array_get(records->hosts, 1 + (size_t)vrms_clock_date_s() / 60 % others);
	json_auto_t *arguments = json_pack("{s:O, s:O*}", "target", target, "message", message);
	const struct vrms_question question = {"notify-send", arguments, VRMS_NOTIFY_SEND_ANSWER_MS,
					       json_string_value(host)};

	return vrms_gather_one(&question, NULL, NULL) < 0 ? rc : 0;
}

/* Stores the ledger if it differs from the stored one. */
static int save(struct vrms_notify_records *records, const char *key, json_t *ledger,
		struct vrms_error *error)
{
	const json_t *stored = json_object_get(records->all, key);

	vrms_field_copy(ledger, stored, "changed_ms");
	if (json_equal(ledger, stored)) {
		return 0;
	}
	return vrms_notify_records_set(records, key, ledger, error);
}

/* Sends one message, and notes the result in it.  Returns the result of vrms_notify_send(). */
static int attempt(const struct vrms_notify_records *records, const char *name, json_t *target,
		   json_t *message)
{
	json_t *fate = vrms_field_inner(message, "to", name);
	struct vrms_error why;
	int rc = send_from_any(records, target, message, &why);

	if (rc == 0) {
		json_object_del(fate, "error");
		vrms_field_set_int(fate, "sent_s", vrms_clock_date_s());
	} else if (!vrms_field_is(fate, "error", why.text)) {
		fprintf(stderr, "vrms notify: a message to %s has to wait: %s\n", name, why.text);
		vrms_field_set_text(fate, "error", why.text);
	}
	return rc;
}

/* Sends a target its messages in their order, up to the first that fails.  A receiver may refuse
 * one message for its content and take the others, so after a refusal the newest is tried too. */
static int deliver(struct vrms_notify_records *records, const char *key, json_t *ledger,
		   const char *name, json_t *target, struct vrms_error *error)
{
	json_auto_t *pending = json_array();
	bool has_refused = false;

	VRMS_EACH (message, json_object_get(ledger, "messages")) {
		if (vrms_notify_is_pending(message, name)) {
			json_array_append(pending, message);
		}
	}
	VRMS_EACH (message, pending) {
		if (has_refused && message_at + 1 < json_array_size(pending)) {
			continue;
		}
		int result = attempt(records, name, target, message);
		int rc = save(records, key, ledger, error);

		has_refused = result == -EBADMSG;
		if (rc < 0 || (result < 0 && !has_refused)) {
			return rc;
		}
	}
	return 0;
}

static bool has_failed(const json_t *ledger, const char *name)
{
	VRMS_EACH (message, json_object_get(ledger, "messages")) {
		if (vrms_field_has(vrms_field_inner(message, "to", name), "error")) {
			return true;
		}
	}
	return false;
}

/* Updates one ledger and delivers its messages.  Returns an exit status or a negative errno. */
static int run_ledger(struct vrms_notify_records *records, const char *key, const json_t *status,
		      struct vrms_error *error)
{
	json_auto_t *targets = vrms_notify_records_targets(records), *queue = json_array();
	json_auto_t *ledger = json_deep_copy(json_object_get(records->all, key)) ?: json_object();
	const struct vrms_notify_moment moment = {status, targets,
						  vrms_notify_records_muted_s(records) > 0};
	bool is_waiting = vrms_notify_ledger_update(ledger, &moment);
	int rc = save(records, key, ledger, error);

	/* A target that has failed may take long to fail again, so it comes last. */
	VRMS_EACH_MEMBER (name, target, targets) {
		json_array_insert_new(queue, has_failed(ledger, name) ? json_array_size(queue) : 0,
				      json_string(name));
	}
	for (size_t i = 0; rc == 0 && !moment.is_muted && i < json_array_size(queue); i++) {
		const char *name = json_string_value(json_array_get(queue, i));

		rc = deliver(records, key, ledger, name, json_object_get(targets, name), error);
	}
	return rc < 0 ? rc : is_waiting ? VRMS_EXIT_NOT_SO : VRMS_EXIT_OK;
}

/* Hosts without quorum report only that, because other hosts may have quorum and report the rest.
 * After "vrms site off" they report instead for which hosts they wait. */
static json_t *keep_only_quorum(const json_t *status)
{
	json_t *none = vrms_field_find(json_object_get(status, "problems"), "id", "quorum.none");

	if (!vrms_field_true(status, "quorate") && none == NULL) {
		none = vrms_field_find(json_object_get(status, "problems"), "id", "site.waiting");
	}
	json_t *kept = json_pack("{s:[O*]}", "problems", none);

	VRMS_FIELD_COPY(kept, status, "at_s", "cluster", "node", "verdict");
	return kept;
}

static int call_heartbeats(struct vrms_notify_records *records, const json_t *targets,
			   struct vrms_error *error)
{
	json_auto_t *record = json_pack("{s:{}}", "failed");
	bool is_withheld = vrms_notify_records_muted_s(records) == 0 &&
			   vrms_notify_heartbeat_is_withheld(records->all, vrms_clock_date_s());

	VRMS_EACH_MEMBER (name, target, targets) {
		const json_t *before = vrms_notify_heartbeat_failure(records->all, name);
		struct vrms_error why = {"the heartbeat is withheld while no message gets out"};

		if (!vrms_field_is(target, "kind", "heartbeat") ||
		    (!is_withheld && send_from_any(records, target, NULL, &why) == 0)) {
			continue;
		}
		json_t *failure =
		    vrms_field_need(json_object_get(record, "failed"), name, json_object);

		vrms_field_copy(failure, target, "added_s");
		vrms_field_set_int(failure, "at_s",
				   vrms_field_int(before, "at_s") ?: vrms_clock_date_s());
		vrms_field_set_text(failure, "error", why.text);
		if (!vrms_field_is(before, "error", why.text)) {
			fprintf(stderr, "vrms notify: %s was not reached: %s\n", name, why.text);
		}
	}
	return save(records, "heartbeats", record, error);
}

/* A host that has just booted is the sender of its own partition, and can gain quorum while it
 * collects the status.  The previous sender may also have finished meanwhile.  So this exchanges
 * the records again.  Returns VRMS_EXIT_NOT_SO if the sender has to be chosen anew. */
static int confirm_sender(struct vrms_notify_records *records, struct vrms_error *error)
{
	size_t host_count = json_array_size(records->hosts);

	vrms_notify_records_done(records);
	int rc = vrms_notify_records_open(records, error);

	if (rc < 0) {
		return rc;
	}
	return records->is_sender && json_array_size(records->hosts) <= host_count
		   ? 0
		   : VRMS_EXIT_NOT_SO;
}

static int run_as_sender(struct vrms_notify_records *records, const json_t *targets,
			 struct vrms_error *error)
{
	struct vrms_snapshot snapshot VRMS_CLEANUP(vrms_snapshot_done) = {.boots_s =
									      VRMS_NOTIFY_MEMORY_S};
	int rc = vrms_snapshot_read(&snapshot, NULL, error);
	const json_t *status = snapshot.status;

	if (rc < 0) {
		return rc;
	}
	rc = confirm_sender(records, error);
	if (rc != 0) {
		return rc;
	}
	json_auto_t *quorum = keep_only_quorum(status);

	rc = run_ledger(records, "ledger-quorum", quorum, error);
	if (rc < 0 || !vrms_field_true(status, "quorate")) {
		return rc;
	}
	rc = run_ledger(records, "ledger", status, error);
	/* While an outcome is awaited, a slow receiver of a heartbeat must not delay the next run.
	 */
	return rc == VRMS_EXIT_OK ? call_heartbeats(records, targets, error) : rc;
}

int vrms_command_notify_run(const struct vrms_call *call, struct vrms_error *error)
{
	struct vrms_notify_records records VRMS_CLEANUP(vrms_notify_records_done) = {0};

	(void)call;
	(void)setpriority(PRIO_PROCESS, 0, NICE);
	int rc = vrms_notify_records_open(&records, error);

	if (rc < 0) {
		return rc;
	}
	json_auto_t *targets = vrms_notify_records_targets(&records);

	if (!records.is_sender || json_object_size(targets) == 0) {
		return VRMS_EXIT_OK;
	}
	/* The previous sender may not have finished, for example when this host has just joined. */
	int lock VRMS_CLEANUP(vrms_closep) =
	    records.is_busy ? -EAGAIN : vrms_notify_lock_sender(error);

	if (lock == -EAGAIN) {
		vrms_error_clear(error);
		return VRMS_EXIT_NOT_SO;
	}
	return lock < 0 ? lock : run_as_sender(&records, targets, error);
}
